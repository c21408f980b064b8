/* Which replicas of a partition have caught up, in its leader's view. Commits don't depend on it.
 *
 * A connected voter enters the set when it has what was committed at the previous review. It leaves
 * when it disconnects, or still lacks what was committed IN_SYNC_LAG_NS ago. Pure. */
#ifndef NODES_BROKER_TOPICS_IN_SYNC_H
#define NODES_BROKER_TOPICS_IN_SYNC_H

#include "log/types.h"
#include "nodes/broker/cluster/cluster.h"

#define IN_SYNC_LAG_NS 10000000000ULL

struct group_member;

/* Zero-initialise it. */
struct in_sync {
    struct cluster_ids nodes; /* a new leader continues with those of the former one */
    uint64_t term;
    struct log_index reviewed; /* the commit index at the previous review */
    struct log_index due;      /* members must have it at due_ns */
    uint64_t due_ns;
    bool has_dropped; /* since the previous review */
};

struct in_sync_leader {
    uint32_t id;
    uint64_t term;
    struct log_index commit;
    bool has_records;
    const struct group_member *members;
    unsigned n_members;
};

/* Call it several times a second while the commit index grows or a member lags. True: the other
 * nodes need an announcement. */
bool in_sync_review(struct in_sync *s, const struct in_sync_leader *leader, uint64_t now_ns);
/* Its link is down. It may return with less, even before the next review. */
void in_sync_drop(struct in_sync *s, uint32_t node_id);

#endif
