/* The state of one transactional id or named producer, and its changes. Pure: the caller passes the
 * time, stores the result, and sends the markers. docs/internals/transactions.md has the rules. */
#ifndef NODES_BROKER_TRANSACTIONS_STATE_H
#define NODES_BROKER_TRANSACTIONS_STATE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "nodes/broker/topics/settings.h"
#include "nodes/broker/transactions/guard.h"

#define TXN_ID_MAX         255             /* bytes of UTF-8 */
#define TXN_TOPICS_MAX     1024u           /* of one transaction */
#define TXN_PARTITIONS_MAX 16384u          /* the same */
#define TXN_EPOCH_MAX      (INT16_MAX - 1) /* of a producer; its markers may need one more */

/* Stored: never renumber. */
enum txn_phase {
    TXN_EMPTY = 0, /* no transaction since the producer has started */
    TXN_OPEN = 1,
    TXN_COMMITTING = 2, /* decided; markers are missing */
    TXN_ABORTING = 3,
    TXN_COMMITTED = 4,
    TXN_ABORTED = 5,
};

/* A status beside 0 and the negative WEIR_E codes. On the wire: never renumber. */
enum txn_refusal {
    TXN_FENCED = 1,           /* the id has another epoch */
    TXN_TIMED_OUT = 2,        /* the same, because of the timeout; this producer may start again */
    TXN_UNKNOWN_PRODUCER = 3, /* the id is unknown, or has another producer id */
    TXN_WRONG_PHASE = 4,      /* not open, ended the other way, or without this partition */
    TXN_CONCURRENT = 5,       /* the previous transaction still lacks markers: try again */
    TXN_OLD_CONNECTION = 6,   /* close the connection: a live client repeats it on a new one */
    TXN_BAD_TIMEOUT = 7,
    TXN_TOO_LARGE = 8,      /* too many partitions */
    TXN_NO_ROOM = 9,        /* the user's share of memory or of ids is full, perhaps briefly */
    TXN_NOT_FINALIZED = 10, /* this timeout needs level 3 */
};

/* Why the epoch was raised. Stored: never renumber. */
enum txn_cause { TXN_NO_FORMER = 0, TXN_BY_INIT = 1, TXN_BY_END = 2, TXN_BY_TIMEOUT = 3 };

struct txn_producer {
    int64_t id; /* -1: none */
    int16_t epoch;
};

struct txn_partition {
    const char *topic; /* topic.name */
    uint32_t number;   /* topic.number */
    uint32_t index;
};

/* A group takes part as its partition of the topic `groups`. */
struct txn_topic {
    char name[TOPIC_NAME_MAX];
    uint32_t number;
    uint64_t partitions[TOPIC_PARTITIONS_MAX / 64]; /* a bit for each */
};

/* What a shard remembers of an id between its transactions. */
struct txn_notes {
    struct end_guard guard;
    bool has_used_reserve; /* for its last record, an abort without an open transaction */
};

struct txn {
    char id[TXN_ID_MAX + 1];
    struct txn_producer producer;
    struct txn_producer former; /* the same client, which may not know `producer` yet */
    enum txn_cause cause;
    struct txn_producer marker; /* of a decided transaction */
    uint64_t serial;            /* of the newest transaction; the first has 1 */
    uint64_t owner;             /* BrokerInitProducer.owner */
    enum txn_phase phase;
    int32_t timeout_ms; /* 0: a named producer without transactions */
    int64_t started_ms; /* of the newest transaction; 0: none */
    uint16_t user;      /* group_user_of */
    uint32_t n_topics, n_partitions;
    struct txn_topic *topics;
    struct txn_notes notes; /* not stored */
};

enum txn_verb {
    TXN_INIT,   /* takes the id, and aborts its open transaction */
    TXN_NAME,   /* the same for a named producer without transactions */
    TXN_ADD,    /* adds partitions, all or none; opens a transaction if none is open */
    TXN_VERIFY, /* checks that the open transaction has the partitions */
    TXN_COMMIT,
    TXN_ABORT,
};

struct txn_command {
    enum txn_verb verb;
    struct txn_producer producer; /* TXN_INIT: the client's previous one, or id -1 */
    /* TXN_INIT, TXN_NAME */
    int32_t timeout_ms;
    uint16_t user;
    uint64_t owner; /* as in BrokerInitProducer; 0 for Kafka's clients */
    bool again;
    int refusal; /* set by txn_submit if the id or its timeout exceeds a limit */
    /* TXN_ADD, TXN_VERIFY. The caller has checked rights, existence, and topic.own. */
    const struct txn_partition *partitions;
    size_t n_partitions;
    /* TXN_COMMIT, TXN_ABORT */
    bool raises_epoch; /* KIP-890 */
    /* Those, and TXN_ADD: env_now_ns when the client's connection was accepted; 0: unknown. */
    uint64_t connected_ns;
    uint64_t serial; /* a former coordinator forwards it for this transaction only; else 0 */
};

struct txn_context {
    int64_t now_ms;
    uint64_t now_ns;
    int64_t fresh_id;    /* an unused producer id */
    bool is_out_of_room; /* no topic may be added */
    bool has_changed;    /* out; only ever set */
};

/* Of an unknown id. */
void txn_blank(struct txn *t, const char *id);
void txn_close(struct txn *t);
/* `to` is not initialised. WEIR_ENOMEM. */
int txn_copy(struct txn *to, const struct txn *from);

/* 0, an enum txn_refusal, or WEIR_ENOMEM. After TXN_CONCURRENT, store the state, and apply the
 * command again after txn_finish. Other failures change nothing. */
int txn_apply(struct txn *t, const struct txn_command *command, struct txn_context *context);
/* Aborts the open transaction. */
void txn_time_out(struct txn *t, struct txn_context *context);
/* The decided transaction has all its markers. */
void txn_finish(struct txn *t);
/* Adds a partition to one of its topics. False: beyond a limit. */
bool txn_topic_add(struct txn *t, struct txn_topic *topic, uint32_t index);
/* Removes a partition, or puts it back. Its topic stays, and so do cursors. */
void txn_set_partition(struct txn *t, const struct txn_partition *p, bool is_included);

static inline bool txn_topic_has(const struct txn_topic *topic, uint32_t index)
{
    return index < TOPIC_PARTITIONS_MAX && (topic->partitions[index / 64] >> (index % 64) & 1) != 0;
}

static inline bool txn_is_decided(const struct txn *t)
{
    return t->phase == TXN_COMMITTING || t->phase == TXN_ABORTING;
}

static inline bool txn_is_unfinished(const struct txn *t)
{
    return t->phase == TXN_OPEN || txn_is_decided(t);
}

/* Iterates topic by topic, from *cursor = 0. False: the end. */
bool txn_next_partition(const struct txn *t, uint32_t *cursor, struct txn_partition *ret_partition);
/* Of a refusal or a WEIR_E code. */
const char *txn_status_text(int status);

/* What a client states with a batch or with offsets. */
struct txn_claim {
    const char *id;
    struct txn_producer producer;
    bool adds; /* KIP-890: the partition joins the transaction, which opens if necessary */
};

#endif
