/* Clocks of the nodes. Every Room message (report.h) carries the sender's wall clock; the first one
 * follows as soon as a link comes up. The cluster's time is derived from them
 * (consensus/cluster_clock.h): groups stamp and expire records by it. Every node logs a clock that
 * is more than CLUSTER_CLOCK_SLACK_MS off, and shows it in the metric weir_cluster_clock_skew_ms.
 * Loop thread. */
#ifndef NODES_BROKER_CLUSTER_CLOCKS_H
#define NODES_BROKER_CLUSTER_CLOCKS_H

#include "base/metrics.h"
#include "consensus/cluster_clock.h"
#include "nodes/broker/cluster/cluster.h"

struct broker;

struct clocks {
    struct cluster_clock cluster;
    struct clock_node {
        uint32_t id;
        bool skewed; /* and that was logged */
        struct metric *skew;
    } nodes[CLUSTER_NODES_MAX];
    unsigned n_nodes;
    uint64_t compared_ns;
};

/* At each sweep. */
void clocks_tick(struct broker *b, uint64_t now_ns);
/* A peer's report; 0: without a time. */
void clocks_take(struct broker *b, uint32_t peer_id, int64_t wall_ms);
/* The cluster's time. */
int64_t clocks_now_ms(const struct broker *b);
/* A time that has safely passed: data older by it than `age_ms` may be deleted. False: unknown. */
bool clocks_passed(const struct broker *b, uint64_t age_ms, int64_t *ret_ms);

#endif
