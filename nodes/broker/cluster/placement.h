/* Places replicas and leaders on nodes: pure functions, the same result on every node. */
#ifndef NODES_BROKER_CLUSTER_PLACEMENT_H
#define NODES_BROKER_CLUSTER_PLACEMENT_H

#include "nodes/broker/cluster/cluster.h"

/* Partition k of a new cluster: nodes k, k+1, ... of `ids` (in the order of their ids), modulo n;
 * at most n replicas. */
void placement_initial(const uint32_t *ids, unsigned n, uint32_t partition, unsigned replicas,
                       struct cluster_ids *ret_replicas);

/* Whether a node may be chosen (live). A node's load counts `replicas`, not leaving ones. */
typedef bool (*placement_usable_cb)(const void *data, uint32_t node_id);

/* The number of moving partitions: those with a replica that is leaving. */
unsigned placement_moving(const struct cluster *c);

/* The next step towards a good placement: one partition's new placement. First, replicas leave
 * draining and removed nodes, and missing ones are added. Then, when nothing is moving, nodes that
 * differ by more than one replica are evened out. Skips partitions that are moving, and that of
 * `meta`. -1: nothing to do, or no node for it. */
int64_t placement_next(const struct cluster *c, placement_usable_cb usable, const void *data,
                       struct cluster_placement *ret_placement);
/* The same, but also evens out while other partitions are moving. */
int64_t placement_another(const struct cluster *c, placement_usable_cb usable, const void *data,
                          struct cluster_placement *ret_placement);

/* A partition, for the balance of leaders. */
struct placement_lead {
    uint32_t leader;               /* 0: none known */
    bool movable;                  /* settled, and `candidates` are known */
    bool coordinates;              /* a partition of `groups` */
    struct cluster_ids candidates; /* caught up, live, active: may lead; without the leader */
};
/* The transfer that balances leaders best: *ret_partition to *ret_target. Nodes that are not among
 * `ids` should lead nothing: theirs come first. False: no transfer helps. A difference of
 * `tolerance` between two nodes is ignored (1 at least, so that it ends). */
bool placement_lead_next(const struct placement_lead *leads, uint32_t n, const uint32_t *ids,
                         unsigned n_ids, unsigned tolerance, uint32_t *ret_partition,
                         uint32_t *ret_target);

#endif
