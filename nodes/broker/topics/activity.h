/* The replicas that the broker's periodic work visits: reconciling, reporting, disk space, leaders.
 *
 * Those of configured topics always are active. A replica of a created topic is active for a few
 * seconds after something has happened to it, and briefly once in every round. So a thousand idle
 * partitions cost little, and a lost message is still replaced.
 *
 * A pass visits all active replicas, slice by slice. Loop thread. */
#ifndef NODES_BROKER_TOPICS_ACTIVITY_H
#define NODES_BROKER_TOPICS_ACTIVITY_H

#include <stdint.h>

#include "base/list.h"

#define ACTIVITY_ROUND_NS       30000000000ULL
#define ACTIVITY_SLICE_REPLICAS 512U

struct broker;
struct replica;

struct activity {
    /* struct replica.active_link. Stirring during an iteration is allowed. */
    struct list replicas;           /* the current slice; between two passes, all */
    struct list visited, unvisited; /* by this pass */
    unsigned slice;                 /* its number in the pass, from 0 */
    uint64_t now_ns;                /* start of the last pass */
    uint32_t round_at;              /* index of a replica */
    uint64_t round_credit;
    bool stirs_all;
};

void activity_init(struct activity *a);
/* Something has happened to it. No effect on another shard's. */
void replica_stir(struct replica *r);
/* Links, nodes or the controller have changed. Takes effect with the next pass. */
void activity_stir_all(struct broker *b);
/* False for a replica that is active only because its topic is configured. */
bool replica_is_stirred(const struct replica *r);
/* Once a second: stirs it if it is not in order. */
void activity_check(struct replica *r);
/* At each sweep, before that work. Starts a pass, unless one is still running. */
void activity_tick(struct broker *b, uint64_t now_ns);
/* After that work. False: the pass is over. */
bool activity_next_slice(struct activity *a);

#endif
