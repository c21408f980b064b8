/* The internals of transactions, and their hooks for the rest of the broker. Loop thread.
 *
 *   rounds.c      the coordinator: runs the commands of an id, and stores their results
 *   markers.c     the coordinator: sends the markers of a decided transaction
 *   limits.c      the coordinator: admits ids, and deletes idle ones
 *   metrics.c     the coordinator: metrics
 *   moves.c       the coordinator: completes commands while its leadership moves
 *   verify.c      a partition's leader: asks the coordinator before it writes
 *   calls.c       both: serves those two calls
 *   offsets.c     a group's coordinator: writes pending offsets, and ends them */
#ifndef NODES_BROKER_TRANSACTIONS_PRIV_H
#define NODES_BROKER_TRANSACTIONS_PRIV_H

#include "base/map.h"
#include "base/metrics.h"
#include "log/transactions/marker.h"
#include "nodes/broker/cluster/meta_request.h"
#include "nodes/broker/transactions/transactions.h"

#define TXN_WAIT_MS        5000U
#define TXN_CALL_BYTES_MAX 1024U /* a packed TransactionCall */

struct replica;

/* Of one shard. */
struct txn_shard {
    struct map verifications;
    unsigned n_calls;  /* being served */
    size_t held_bytes; /* of the batches that wait for a verification */
    uint64_t producer_stamp;
    unsigned n_submissions; /* of moves.h, not answered yet */
    uint64_t requested_ns;  /* Kafka's last request with a transactional id; 0: none */
    struct metric *open, *oldest, *committed, *aborted, *timed_out;
    struct metric *ids, *ids_fill, *names_fill, *evicted;
};

/* Of one partition of `groups`, while it is led. An id is active while it has requests or an
 * unfinished transaction. */
struct txn_part {
    struct map active;
    struct list in_order;   /* the same ids */
    struct list unfinished; /* of those, the oldest transaction first */
    uint32_t n_unfinished;
    uint64_t n_commits;       /* decisions that were proposed */
    uint64_t paused_until_ns; /* commits wait (pause.h) */
    uint64_t loaded_ns;
    bool is_loaded, is_deleting;
};

/* --- rounds.c --- */

void part_txns_init(struct txn_part *all);
/* Takes over the unfinished transactions, once per term. WEIR_ENOMEM, WEIR_EUNAVAILABLE. */
int part_txns_load(struct groups_part *part);
/* The leadership has ended. Requests are answered later. */
void part_txns_drop(struct groups_part *part);
/* Ends a pause of commits. */
void part_txns_resume(struct groups_part *part);
bool part_txn_is_active(const struct groups_part *part, const char *id);
const struct txn *part_oldest_txn(const struct groups_part *part); /* unfinished; or NULL */

/* --- markers.c --- */

struct txn_markers;
/* Calls `done` later, when each partition has the marker or is deleted. It copies the transaction.
 * NULL: no memory. */
struct txn_markers *txn_markers_send(struct groups_part *part, const struct txn *t,
                                     void (*done)(void *data), void *data);
/* At any time, also within `done`. NULL is allowed. */
void txn_markers_free(struct txn_markers *markers);

/* --- limits.c --- */

/* The user's share of memory has room for so many bytes. */
bool part_txns_have_room(const struct groups_part *part, uint16_t user, size_t bytes);
/* The refusal of a TXN_INIT, or 0. WEIR_EBUSY, WEIR_EUNAVAILABLE: repeat it soon. */
int part_txns_admit(struct groups_part *part, const struct txn_command *init, bool is_new);
/* At each sweep of a ready partition. */
void part_txns_expire(struct groups_part *part);

/* --- metrics.c --- */

void txn_metrics_init(struct txn_shard *shard, const char *labels);
void txn_metrics_update(struct broker *b);

/* --- verify.c --- */

struct txn_waiter;
/* With status 0, it must propose its write before it returns. It returns the status for the waiters
 * behind it. The replica is still valid. WEIR_ETIMEOUT: the coordinator was silent. */
typedef int (*txn_waiter_cb)(struct txn_waiter *waiter, int status, uint64_t serial);
struct txn_waiter {
    struct list link;
    txn_waiter_cb cb;
    char id[TXN_ID_MAX + 1];
    int16_t epoch;
    bool adds;
};
/* Asks whether the partition, which this shard leads, is in the producer's open transaction. The
 * waiters of a producer are called later, in their order. An error is returned without cb. */
int txn_verify(struct replica *r, const struct txn_claim *claim, struct txn_waiter *waiter,
               txn_waiter_cb cb);
bool txn_is_verifying(const struct replica *r, int64_t producer_id);
/* A marker has arrived, so an answer that is on its way may be outdated. */
void txn_verify_again(const struct replica *r, int64_t producer_id);

/* --- calls.c --- */

struct Weir__TransactionCall;
/* meta_request_call to the leader of `to`. */
int txn_call(const struct replica *to, struct meta_request *req, enum meta_kind kind,
             const struct Weir__TransactionCall *m, meta_request_cb cb);
/* NULL: this node does not know that topic. */
struct replica *txn_replica_of(struct broker *b, const struct txn_partition *p);
void txn_serve_call(struct broker *b, const struct meta_caller *caller, enum meta_kind kind,
                    const void *body, size_t len);

/* --- offsets.c --- */

/* group_propose_marker for a partition of `groups`. */
int txn_end_offsets(struct groups_part *part, const struct marker *marker,
                    void (*done)(void *data, int status), void *data);

#endif
