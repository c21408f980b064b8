/* Pauses of commits and of compaction, for the cut of a backup. Loop thread.
 *
 * A pause promises nothing: it ends by itself, with the leadership, and when any backup ends it.
 * The backup compares `term` and `progress` of its two requests instead. */
#ifndef NODES_BROKER_TRANSACTIONS_PAUSE_H
#define NODES_BROKER_TRANSACTIONS_PAUSE_H

#include "nodes/broker/groups/coordinator_priv.h"

#define TXN_PAUSE_MS 1000U

struct txn_pause;
typedef void (*txn_pause_cb)(struct txn_pause *pause, int status);
struct txn_pause {
    /* Out, with status 0 */
    uint64_t term, progress;
    int64_t tombstones_ms;
    /* Private */
    struct replica *replica;
    txn_pause_cb cb;
    bool resumes; /* compaction */
    struct groups_read read;
};
/* Calls back when a majority has confirmed this leader, and the commits that it has begun are
 * stored. Errors as of group_read_index. WEIR_EINVAL: the step does not fit the partition. */
int txn_pause(struct replica *r, Weir__BrokerOffsetsRequest__Pause step, struct txn_pause *pause,
              txn_pause_cb cb);
/* The open replica has seen a transaction, or has transactional ids. */
bool txn_is_used_in(const struct replica *r);

#endif
