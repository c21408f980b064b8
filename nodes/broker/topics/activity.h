/* The replicas that the broker's periodic work visits: reconciling, reporting, disk space, leaders.
 *
 * Those of configured topics always are active. A replica of a created topic is active for a few
 * seconds after something has happened to it, and briefly once in every round. So a thousand idle
 * partitions cost little, and a lost message is still replaced. Loop thread. */
#ifndef NODES_BROKER_TOPICS_ACTIVITY_H
#define NODES_BROKER_TOPICS_ACTIVITY_H

#include <stdint.h>

#include "base/list.h"

#define ACTIVITY_ROUND_NS 30000000000ULL

struct broker;
struct replica;

struct activity {
    struct list replicas; /* struct replica.active_link; stirring during an iteration is allowed */
    uint64_t now_ns;      /* of the last tick */
    uint32_t round_at;    /* index of a replica */
    uint64_t round_credit;
    bool stirs_all;
};

/* Something has happened to it. No effect on another shard's. */
void replica_stir(struct replica *r);
/* Links, nodes or the controller have changed. Takes effect with the next tick. */
void activity_stir_all(struct broker *b);
/* Once a second: stirs it if it is not in order. */
void activity_check(struct replica *r);
/* Ten times a second, before that work. */
void activity_tick(struct broker *b, uint64_t now_ns);

#endif
