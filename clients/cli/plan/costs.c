#include "clients/cli/plan/costs.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "clients/cli/plan/amount.h"
#include "config/text.h"

#define PREFIX     "costs."
#define SEPARATORS " \t="
#define VALUE_MAX  1e9

void plan_costs_init(struct plan_costs *ret_costs)
{
    for (size_t i = 0; i < COST_COUNT; i++) {
        ret_costs->of[i] = plan_cost_table[i].value;
        ret_costs->is_from_file[i] = false;
    }
}

/* COST_COUNT: none. */
static size_t cost_named(const char *name)
{
    if (strncasecmp(name, PREFIX, strlen(PREFIX)) == 0) {
        name += strlen(PREFIX);
    }
    size_t i = 0;
    while (i < COST_COUNT && strcasecmp(name, plan_cost_table[i].name) != 0) {
        i++;
    }
    return i;
}

static int parse_line(struct plan_costs *costs, char *line, struct error *err)
{
    const char *name = strsep(&line, SEPARATORS);
    size_t i = cost_named(name);
    if (i == COST_COUNT) {
        return error_set(err, WEIR_ECONFIG, "no cost '%.40s'; `weir plan --show-costs` lists them",
                         name);
    }
    const struct plan_cost_row *row = &plan_cost_table[i];
    double value = 0;
    if (line == NULL || !amount_parse(line + strspn(line, SEPARATORS), row->unit, &value) ||
        value > VALUE_MAX) {
        return error_set(err, WEIR_ECONFIG, "expected a line such as '" PREFIX "%s %g %s'",
                         row->name, row->value, row->unit);
    }
    if (i == COST_LOG_IO_SHARE && value > 1) {
        return error_set(err, WEIR_ECONFIG, "%s must be from 0 to 1", row->name);
    }
    costs->of[i] = value;
    costs->is_from_file[i] = true;
    return 0;
}

int plan_costs_parse(struct plan_costs *costs, const char *file, char *text, struct error *err)
{
    struct plan_costs read = *costs;
    bool has_costs = false;
    for (unsigned number = 1; text != NULL; number++) {
        struct error why = {0};
        char *line = strsep(&text, "\n");
        (void)config_text_comment(line);
        line = config_text_trim(line, true);
        if (line[0] == '\0') {
            continue;
        }
        if (parse_line(&read, line, &why) != 0) {
            return error_set(err, why.code, "%s:%u: %s", file, number, why.text);
        }
        has_costs = true;
    }
    if (!has_costs) {
        return error_set(err, WEIR_ECONFIG, "%s has no costs; `./dev bench costs` prints them",
                         file);
    }
    *costs = read;
    return 0;
}

int plan_costs_read(struct plan_costs *costs, const char *path, struct error *err)
{
    char *text = NULL;
    int rc = config_text_read(path, &text, err);
    if (rc == 0) {
        rc = plan_costs_parse(costs, path, text, err);
        free(text);
    }
    return rc;
}
