#ifndef NODES_BROKER_PLACEMENT_PRIV_H
#define NODES_BROKER_PLACEMENT_PRIV_H

#include "nodes/broker/broker_priv.h"
#include "nodes/broker/placement/assign.h"
#include "nodes/broker/placement/fronts.h"
#include "nodes/homes/wire.h"

#define FRONTS_PENDING_MAX 256 /* records that wait for one batch */
#define FRONTS_REPORT_MS   1000
#define FRONTS_RARE_MS     20000 /* between reports, while the cluster is not divided */
#define FRONTS_CACHED      8
#define FRONTS_UP_NS       UINT64_C(4000000000)

/* The last report of a node in the table. */
struct front_seen {
    uint32_t id;
    uint64_t received_ns;
    uint64_t version; /* of its table */
    uint32_t kept;
    bool is_drained; /* it has known that it is home of nothing; later moves do not concern it */
};

/* A reported node whose record is missing or differs. */
struct front_pending {
    struct home_front front;
    uint64_t received_ns;
    bool may_divide;
    struct home_usage usage;
};

#define FRONTS_STEADY_NS UINT64_C(300000000000) /* until a load counts */
#define FRONTS_DWELL_NS  UINT64_C(900000000000) /* until a new home may leave for load */

/* When this controller has last seen something, or else when it began. */
struct usage_times {
    struct node_times {
        uint64_t calm_ns;    /* a load below ASSIGN_BUSY_PERMILLE */
        uint64_t changed_ns; /* a move of its partitions, or no load */
    } nodes[HOMES_NODES_MAX];
    struct partition_times {
        struct place_time {
            uint32_t id;
            uint64_t serving_ns; /* since when it serves */
        } of[HOMES_LIST_MAX];
    } partitions[CONFIG_PARTITIONS_MAX];
};

struct fronts {
    struct controller *controller;
    const struct cluster *cluster;
    const struct config *config;
    struct front_pending *pending; /* before the division: all that have reported */
    unsigned n_pending;
    struct member_seen {
        uint32_t id, rules;
        uint64_t received_ns;
    } members[CLUSTER_NODES_MAX]; /* in the order of cluster->nodes */
    /* The rest is for a divided cluster. */
    uint64_t since_ns; /* silence counts from here; 0: not divided yet */
    struct front_seen seen[HOMES_NODES_MAX];
    enum front_health health[HOMES_NODES_MAX];
    struct home_readiness readiness[HOME_INDEXES_MAX];
    struct assign_usage usage;
    struct usage_times times;
    uint32_t usage_partitions;      /* the number that `usage` counts with */
    uint64_t weighed_ns;            /* when changing figures last caused a plan */
    uint32_t down[HOMES_NODES_MAX]; /* ids */
    uint32_t n_down, down_checksum;
    bool knows_health;        /* every node has had the time to report */
    uint64_t planned_version; /* the table needs no change; 0: something has happened since */
    uint64_t planned_changes; /* of the members */
    uint64_t too_old_log_ns;  /* no such event before this time */
    /* Nodes ask for the whole table, or for the changes since one of the last few versions. */
    struct packed_changes {
        struct bytes packed; /* a HomesChanges */
        uint64_t since, version;
    } cached[FRONTS_CACHED];
};

/* fronts.c */
bool fronts_are_divided(const struct fronts *f);
/* Why the cluster can never be divided as it is configured; NULL: it can. */
const char *fronts_obstacle(const struct fronts *f);
/* Why it is not divided now; NULL: it is due. */
const char *fronts_why_undivided(const struct fronts *f);
/* NULL: the node is no member of the log, or was removed. */
const struct cluster_node *fronts_member(const struct fronts *f, uint32_t id);
/* NULL: it has not reported within FRONTS_UP_NS. */
const struct front_seen *fronts_seen(const struct fronts *f, const struct home_front *front);
/* A removed instance has been started again. It can't choose a new id, so it gets its old one. */
bool fronts_is_returning(const struct fronts *f, const struct home_front *reported);

struct assign_input fronts_input(const struct fronts *f);

/* usage.c */
void fronts_take_usage(struct fronts *f, const struct home_front *front,
                       const Weir__HomesRequest *m);
/* Before each plan. */
void fronts_weigh_usage(struct fronts *f, uint64_t now_ns);
/* When this node stops being the controller. */
void fronts_withdraw_usage(void);
/* Both return how many they have listed. */
uint32_t fronts_list_full(const struct fronts *f, uint32_t ret_ids[HOMES_NODES_MAX]);
uint32_t fronts_list_without_space(const struct fronts *f, uint32_t ret_indexes[HOME_INDEXES_MAX]);

/* changes.c. It has not reported that it is without media of partitions that it has left. */
bool fronts_may_keep_media(const struct fronts *f, const struct home_front *front);

#endif
