/* A client's batch on its way into a partition, for both protocols. Broker's loop only. */
#ifndef NODES_BROKER_APPEND_H
#define NODES_BROKER_APPEND_H

#include "consensus/group.h"
#include "log/batch.h"

struct replica;

/* Whether this node accepts batches for the partition now. WEIR_EINVAL: clients never write there.
 * WEIR_EUNAVAILABLE, WEIR_ENOTLEADER: another node may accept them. */
int append_check_replica(const struct replica *r, struct error *err);
/* Checks that `data` is exactly one batch that a client may write. Counts and logs a refusal with
 * the client's address and name. WEIR_ETOOBIG, WEIR_ECORRUPT, WEIR_EINVAL. */
int append_check(const struct replica *r, const void *data, size_t n, const char *peer,
                 const char *name, struct batch_info *ret_info, struct error *err);

struct append;
/* 0: committed at propose.base. WEIR_EUNKNOWN: perhaps stored. Any other error: not stored. */
typedef void (*append_cb)(struct append *a, int status);
struct append {
    void *data;                   /* the caller's */
    struct group_propose propose; /* the caller sets its inputs, and reads its outputs */
    struct group_read confirm;
    struct replica *replica;
    append_cb cb;
    uint64_t started_ns;
    uint32_t bytes, records; /* in flight */
};
/* Proposes a batch that has passed both checks; it is copied. An error is returned without calling
 * cb, and the batch is not stored. WEIR_EBUSY: the same call may succeed soon. For the others see
 * group_propose; WEIR_ESEQUENCE comes only through cb. */
int append_start(struct append *a, struct replica *r, const void *batch,
                 const struct batch_info *info, append_cb cb, struct error *err);

#endif
