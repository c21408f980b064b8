/* A harness's partition that is written as a leader would, and what its readers must get. Each
 * record's value begins with its offset. */
#ifndef TESTS_UNIT_LOG_TRANSACTION_MODEL_H
#define TESTS_UNIT_LOG_TRANSACTION_MODEL_H

#include "harness.h"
#include "log/control.h"
#include "log/transactions/stable.h"

#define NO_PRODUCER (-1)

struct model_record {
    int64_t producer; /* NO_PRODUCER: outside of transactions */
    enum entry_kind kind;
    uint8_t key;
    int64_t batch; /* its base offset */
};

struct model {
    struct harness h;
    struct model_record records[4 * MODEL_MAX]; /* by offset */
    uint64_t serial;
    int64_t now_ms;
    int64_t compacted; /* the highest limit of a committed compaction */
};

void model_open(struct model *m, uint64_t seed);
/* These append one entry and run the loop. The records of a batch have the keys from `key` on. */
void model_write(struct model *m, int64_t producer, uint8_t key, unsigned records);
/* False: no transaction is open. */
bool model_end(struct model *m, int64_t producer, enum entry_kind kind);
/* Also commits and applies it. */
void model_decide(struct model *m, struct control control);
void model_commit(struct model *m);

/* Checks the last stable offset of a replica, and both kinds of reads from `from` up to it. Returns
 * the number of records, or the error of a read. */
int model_check(const struct model *m, struct partition *p, struct log_offset from);
/* The exact last stable offset of a replica. */
int64_t model_stable(const struct model *m, const struct partition *p);

#endif
