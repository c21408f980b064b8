/* The limits of one cluster, which no further machine lifts. */
#ifndef CLIENTS_CLI_PLAN_LIMIT_H
#define CLIENTS_CLI_PLAN_LIMIT_H

#include "clients/cli/plan/plan.h"

enum plan_limit {
    LIMIT_LOG_THREADS,
    LIMIT_LOG_SYNCS,
    LIMIT_LOG_NETWORK,
    LIMIT_LOG_DISKS,
    LIMIT_HOMES,
    LIMIT_FRONT_NODES,
    LIMIT_RELAYS,
    LIMIT_HOTTEST_CHANNEL,
    LIMIT_ACCOUNTS_SEND,
    LIMIT_ACCOUNTS_FOLD,
    LIMIT_DIRECTORY,
    LIMIT_CONTROLLER,
    LIMIT_SEARCH,
    LIMIT_BACKUP,
    LIMIT_PICTURES,
    LIMIT_COUNT,
};

struct plan_limit_row {
    const char *name, *meaning;
    bool is_measured; /* its main unit costs are; else they are derived */
};
extern const struct plan_limit_row plan_limit_table[LIMIT_COUNT];

struct plan_limits {
    double use[LIMIT_COUNT]; /* 1: the limit is reached, without any reserve */
    /* Streams, viewers, users and messages grow by this factor until `first` is reached. Below 1,
     * the site does not fit. */
    double growth;
    enum plan_limit first;
};

/* Ignores the site's `nodes`, `relays` and `partitions`: more of them can be added. */
void plan_limits_of(const struct plan_site *site, const struct plan_costs *costs,
                    struct plan_limits *ret_limits);

#endif
