/* A client's batch on its way into a partition, for both protocols. Broker's loop only. */
#ifndef NODES_BROKER_APPEND_H
#define NODES_BROKER_APPEND_H

#include "consensus/group.h"
#include "log/records/batch_compress.h"
#include "log/records/validate.h"
#include "nodes/broker/transactions/state.h"

/* The records of a user's larger batch are read off the loop. */
#define APPEND_QUICK_BYTES_MAX (512u << 10)

struct replica;
struct topic;

/* Whether this node accepts batches for the partition now. WEIR_EINVAL: clients never write there.
 * WEIR_EUNAVAILABLE, WEIR_ENOTLEADER: another node may accept them. */
int append_check_replica(const struct replica *r, struct error *err);

struct append;
/* 0: committed at propose.base. WEIR_EUNKNOWN: perhaps stored. Any other error: not stored. */
typedef void (*append_cb)(struct append *a, int status);
/* Zero-initialise it. */
struct append {
    void *data;                   /* the caller's */
    struct group_propose propose; /* the caller sets its inputs, and reads its outputs */
    /* The caller sets these two before append_check, which refuses a transactional batch without
     * an id. append_start copies the id. */
    const char *transactional_id; /* or NULL */
    bool adds_partition;          /* txn_claim.adds */
    enum txn_refusal refusal;     /* out, with WEIR_EFENCED: the reason, or 0 for an old epoch */
    /* append_plan_codec */
    struct batch_compression compression;
    struct bytes *converted; /* NULL: the batch is stored as it is */
    /* append_read */
    bool is_read;
    struct batch_summary summary;
    /* append_check */
    struct propose_options options;
    /* append_start */
    struct group_read confirm;
    struct replica *replica;
    append_cb cb;
    uint64_t started_ns;
    uint32_t bytes; /* in flight */
};

struct append_client {
    const char *peer, *name;
    bool is_kafka;  /* Kafka's rules for keys and producer ids apply */
    bool has_times; /* it has chosen the records' timestamps, and expects to read them again */
};
/* Before append_read. True: the topic has another codec than the batch. append_read must follow,
 * and writes the converted batch to `room`. The caller closes `room` after append_start. */
bool append_plan_codec(struct append *a, const struct topic *topic, const void *data, size_t n,
                       struct bytes *room);
/* Whether append_plan_codec would be true. */
bool append_needs_codec(const struct topic *topic, const void *data, size_t n);
/* The costly part of append_check, for a caller that wants it off the loop. Any thread. Errors:
 * those of batch_validate and batch_compress; pass them to append_refuse. */
int append_read(struct append *a, const void *data, size_t n, size_t plain_max, struct error *err);
/* Counts and logs an invalid batch. */
void append_refuse(const struct replica *r, const struct append_client *client, const char *reason);
/* Checks that `data` is exactly one batch that the client may write there. Counts and logs a
 * refusal. Errors: those of batch_validate; WEIR_ERANGE for a timestamp beyond the topic's
 * limits. */
int append_check(struct append *a, const struct replica *r, const void *data, size_t n,
                 const struct append_client *client, struct error *err);
/* Proposes a batch that has passed both checks; it is copied. An error is returned without calling
 * cb, and the batch is not stored. WEIR_EBUSY: the same call may succeed soon. For the others see
 * group_propose; WEIR_ESEQUENCE comes only through cb.
 *
 * A transaction's first batch waits for its coordinator, and the producer's next batches wait
 * behind it. Then cb can get any of those errors; WEIR_EBUSY also if the coordinator is silent. */
int append_start(struct append *a, struct replica *r, const void *batch, append_cb cb,
                 struct error *err);
/* Batches of the producer wait, so the partition's table of producers lacks them. */
bool append_is_waiting(const struct replica *r, int64_t producer_id);
/* In the callback of a committed batch: the time that has replaced its records' own; -1: none. */
int64_t append_record_time_ms(const struct append *a);

#endif
