/* The producer and the consumer of one process of `log-txn`. All functions block. One thread at a
 * time may use a client. */
#ifndef JEPSEN_WORKLOADS_TXN_CLIENT_H
#define JEPSEN_WORKLOADS_TXN_CLIENT_H

#include "jepsen/workloads/kafka_clients.h"

#define TXN_STEPS_MAX LOG_KEYS
#define TXN_POLL_MAX  200 /* records */

enum txn_role {
    TXN_MEMBER, /* shares the keys with the other members of its group */
    TXN_OWNER,  /* reads all keys, from the offsets of a group of its own */
    TXN_READER, /* reads all keys from the start, without transactions */
};

enum txn_ending {
    TXN_COMMIT,
    TXN_ABORT,
    TXN_CRASH,  /* the next producer of the id has to abort it */
    TXN_VANISH, /* the id is never used again, so the timeout has to abort it */
    TXN_HASTY,  /* the producer ends during its commit */
    TXN_ZOMBIE, /* it commits after another producer has taken the id */
};

struct txn_step {
    bool is_poll;
    bool has_run;
    struct log_record sent; /* its offset is negative until it is reported */
    struct log_record polled[TXN_POLL_MAX];
    unsigned n_polled;
};

struct txn_operation {
    struct txn_step steps[TXN_STEPS_MAX];
    unsigned n_steps;
    enum txn_ending ending;
    /* Results */
    enum history_type outcome;
    char error[96];         /* the first one */
    unsigned rebalanced;    /* a bit per key */
    int64_t next[LOG_KEYS]; /* the offset after the last polled record; 0: none */
};

struct txn_client {
    const struct kafka_clients *all;
    enum txn_role role;
    unsigned slot;
    char group[16];
    struct txn_operation op;
    struct error failure;            /* with a text: the run must end */
    const char *finding;             /* NULL: that failure is the test's own */
    rd_kafka_t *producer, *consumer; /* NULL: not open */
    /* Private */
    unsigned n_vanished;
    bool is_stalled; /* the consumer has given up fetching its offsets */
    rd_kafka_consumer_group_metadata_t *membership; /* in which it got its keys */
    int64_t first[LOG_KEYS]; /* polled in this operation and this assignment; negative: none */
};

/* Tries to get a producer, unless it has one. */
void txn_client_connect(struct txn_client *c);
/* Opens the consumer, and subscribes or assigns it. */
void txn_client_join(struct txn_client *c);
/* Performs c->op. A failure rewinds or closes the consumer. An unknown outcome closes it. */
void txn_client_perform(struct txn_client *c);
void txn_client_close(struct txn_client *c);

#endif
