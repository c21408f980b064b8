/* A plan, as text or as JSON. */
#ifndef CLIENTS_CLI_PLAN_REPORT_H
#define CLIENTS_CLI_PLAN_REPORT_H

#include <jansson.h>

#include "clients/cli/plan/limit.h"

struct plan_report {
    struct plan_site site;
    const struct plan_costs *costs;
    struct site_plan plan;
    struct plan_limits limits;
};

void plan_report_print(const struct plan_report *report);
/* NULL: out of memory. */
json_t *plan_report_json(const struct plan_report *report);

/* The text can be read with plan_costs_read. */
void plan_costs_print(const struct plan_costs *costs);
json_t *plan_costs_json(const struct plan_costs *costs);

#endif
