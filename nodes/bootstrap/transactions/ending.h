/* Writes a partition of a new cluster so that all its transactions have ended. Synchronous. */
#ifndef NODES_BOOTSTRAP_TRANSACTIONS_ENDING_H
#define NODES_BOOTSTRAP_TRANSACTIONS_ENDING_H

#include "log/transactions/scan.h"
#include "log/writer.h"

/* Says whether a transaction commits. */
struct txn_judge {
    bool (*commits)(const void *data, int64_t producer_id, uint64_t serial, bool has_commit_marker);
    const void *data;
};

/* The caller sets the first three members, and zeroes the others. */
struct ending_log {
    struct log_writer *writer;
    struct txn_judge judge;
    const struct transaction_scan *whole; /* of all entries, for its orphans; or an empty one */
    struct transaction_scan written;
    int64_t last_ms;
};

/* As log_writer_batch. A commit marker may become an abort marker. Orphans are settled. */
int ending_log_add(struct ending_log *log, const uint8_t *entry, size_t len, struct error *err);
/* Appends the markers that are missing. */
int ending_log_finish(struct ending_log *log, struct error *err);
/* Leaves the writer to the caller. */
void ending_log_close(struct ending_log *log);

#endif
