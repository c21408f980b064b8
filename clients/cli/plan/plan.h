/* The processes and machines that carry a site, and the limits that no further machine lifts. */
#ifndef CLIENTS_CLI_PLAN_PLAN_H
#define CLIENTS_CLI_PLAN_PLAN_H

#include <stddef.h>

#include "clients/cli/plan/demand.h"
#include "config/config.h"

#define PLAN_FRONTS_MAX 4096 /* rows of the table of homes */
#define PLAN_HOMES_MAX  (PLAN_HOMES * CONFIG_PARTITIONS_MAX)
#define PLAN_GROUPS_MAX 3

enum plan_kind { PLAN_ALL, PLAN_LOG_AND_FRONT, PLAN_LOG, PLAN_FRONT, PLAN_RELAY };

/* Equal machines, and what each one needs. That includes the reserve. */
struct plan_group {
    enum plan_kind kind;
    double count;
    double cores, memory_bytes, bits, disk_bytes;
};

struct plan_disks {
    double recordings, log, views; /* bytes on all machines, with their copies */
    double accounts;               /* the part of `views` that every front node has */
    double pictures;               /* as files at the homes; `log` has their records */
    double files;                  /* of `recordings` */
};

struct site_plan {
    struct plan_layout layout;
    struct plan_demand demand;
    struct plan_disks disks;
    struct plan_group groups[PLAN_GROUPS_MAX];
    size_t n_groups;
};

/* Loops, networks and syncs are at most half used, unless a limit prevents that. */
void site_plan_make(const struct plan_site *site, const struct plan_costs *costs,
                    struct site_plan *ret_plan);

#endif
