/* The start and end of every partition, on every shard of every node. A group's coordinator may
 * have no replica of the partitions that the group reads.
 *
 * Leaders announce them from memory, outside Raft, so idle partitions keep sleeping. Both offsets
 * only grow, so a late message of a former leader does no harm. Loop thread. */
#ifndef NODES_BROKER_LAG_BOUNDS_H
#define NODES_BROKER_LAG_BOUNDS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct broker;

struct partition_bounds {
    int64_t start, end; /* 0: empty, or not announced yet */
};

/* Those of the partitions that this shard leads: all, or the changed ones. */
void bounds_announce(struct broker *b, bool all);
/* Take a packed PartitionBounds. False: malformed. */
bool bounds_take_from_peer(struct broker *b, const void *body, size_t len);
bool bounds_take_from_shard(struct broker *b, const void *body, size_t len);

#endif
