/* Transactions, for both protocols. The coordinator of an id is the leader of part_of(id), as for a
 * group. Batches take part through append.h. Loop thread.
 *
 * A status is 0, a positive enum txn_refusal, or one of these:
 *
 *   WEIR_EINVAL      the id is not group_name_valid
 *   WEIR_EVERSION    a new id needs txn_is_supported
 *   WEIR_ENOTLEADER  another node or shard coordinates it
 *   WEIR_EUNKNOWN    the leadership was lost, and it may have happened: repeat it
 *   others           repeat it later */
#ifndef NODES_BROKER_TRANSACTIONS_TRANSACTIONS_H
#define NODES_BROKER_TRANSACTIONS_TRANSACTIONS_H

#include "base/list.h"
#include "consensus/group.h"
#include "nodes/broker/transactions/state.h"

struct broker;
struct groups_batch;
struct groups_part;

/* Every node with the log is known to run a version with transactions. */
bool txn_is_supported(const struct broker *b);
/* The longest timeout that a producer may choose now. */
int32_t txn_timeout_ms_max(const struct broker *b);
/* An id that no other producer of the cluster has, with or without transactions. */
int64_t broker_issue_producer_id(struct broker *b);

/* --- On the coordinator of the id --- */

struct txn_request;
typedef void (*txn_request_cb)(struct txn_request *request, int status);
struct txn_request {
    void *data;
    struct txn_command command; /* its partitions and their names must live until the callback */
    /* Out, with status 0 */
    struct txn_producer producer; /* the client continues with it */
    uint64_t serial;
    /* Private */
    struct list link;
    struct group_read confirm;
    txn_request_cb cb;
    uint64_t deadline_ns;
    int status;
};
/* Runs the command after the earlier ones of this id. It waits up to 5 s for the markers of the
 * previous transaction. cb is called once, later, when the result is committed, and also when the
 * broker stops. A negative status is returned without calling cb.
 * A TXN_VERIFY that the committed state grants may overtake earlier commands. */
int txn_submit(struct broker *b, const char *id, struct txn_request *request, txn_request_cb cb);
/* What TXN_ADD needs for the offsets of a group. */
struct txn_partition txn_partition_of_group(struct broker *b, const char *group);

/* These need part_ready. Their results are valid until the caller returns to the loop. */
const struct txn *txn_find(struct groups_part *part, const char *id); /* or NULL */
size_t txn_count(const struct groups_part *part);
/* Calls `visit` txn_count times. */
void txn_each(struct groups_part *part, void (*visit)(void *data, const struct txn *t), void *data);

/* --- On the coordinator of the group --- */

struct txn_offsets {
    void *data;
    struct txn_claim claim; /* the id is copied */
    uint16_t user;          /* group_user_of: its share must have room */
    /* Called right before the write, on a ready partition: checks the group's member again. False
     * ends the request with WEIR_EFENCED. */
    bool (*may_write)(void *data);
    void (*done)(void *data, int status);
};
/* Replaces part_write for a batch of group_put_commit, and frees it, too. Its offsets are pending
 * until the transaction ends; negative ones are ignored. `offsets` is copied. Unless it returns 0,
 * no callback follows. WEIR_EUNAVAILABLE: the id's coordinator did not answer. */
int txn_commit_offsets(struct groups_part *part, struct groups_batch *batch,
                       const struct txn_offsets *offsets);
/* An unfinished transaction has an offset for it. Call it after part_read and part_ready. */
bool txn_has_pending_offset(const struct groups_part *part, const char *group, const char *topic,
                            uint32_t partition);
/* The same for any offset of the group. */
bool txn_has_pending_offsets(const struct groups_part *part, const char *group);

#endif
