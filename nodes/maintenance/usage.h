/* Measures this node's resources for its reports to the controller. Front loop. */
#ifndef NODES_MAINTENANCE_USAGE_H
#define NODES_MAINTENANCE_USAGE_H

#include "nodes/runtime/role.h"

/* Starts zeroed. */
struct usage {
    bool is_full;
    uint64_t sampled_ns;                    /* of the load */
    int64_t offsets[CONFIG_PARTITIONS_MAX]; /* summed over a partition's views; 0: not counted */
};

/* The free bytes below which a disk counts as too full for video. Pure. */
uint64_t usage_full_below(uint64_t limit_bytes, bool was_full);
/* At the start, and at least once a second. */
void usage_measure(struct usage *u, const struct node *node);

#endif
