/* Any text gives a configuration that meets its guarantees, or an error with a text. The same
 * holds for it as the costs of `weir plan`. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "clients/cli/plan/costs.h"
#include "config/config.h"
#include "config/languages.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Cuts the text. */
static void read_as_costs(char *text)
{
    struct plan_costs costs;
    struct error err = {0};
    plan_costs_init(&costs);
    int rc = plan_costs_parse(&costs, "fuzz", text, &err);
    assert(rc == 0 || (rc == WEIR_ECONFIG && strncmp(err.text, "fuzz", 4) == 0));
    for (size_t i = 0; i < COST_COUNT; i++) {
        assert(costs.of[i] >= 0 && costs.of[i] <= 1e9);
        assert(rc == 0 || !costs.is_from_file[i]);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct config config;
    struct error err = {0};
    char *text = malloc(size + 1);
    if (text == NULL) {
        return 0;
    }
    memcpy(text, data, size);
    text[size] = '\0';
    int rc = config_parse("fuzz", text, &config, &err);
    if (rc == 0) {
        assert(config_self(&config) != NULL && config.n_topics > 0);
    } else {
        assert(rc == WEIR_ECONFIG && strncmp(err.text, "fuzz:", 5) == 0);
    }
    struct config_languages languages, again;
    if (config_languages_parse(text, &languages, NULL) == 0) {
        rc = config_languages_parse(languages.text, &again, NULL);
        assert(rc == 0 && strcmp(languages.text, again.text) == 0);
    }
    memcpy(text, data, size);
    read_as_costs(text);
    free(text);
    return 0;
}
