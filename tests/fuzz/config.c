/* Any text gives a configuration that meets its guarantees, or an error with a text. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "config/config.h"
#include "config/languages.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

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
    free(text);
    return 0;
}
