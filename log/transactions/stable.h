/* The transactions of a partition, and reads that see only committed ones. Loop thread only. */
#ifndef LOG_TRANSACTIONS_STABLE_H
#define LOG_TRANSACTIONS_STABLE_H

#include "log/partition.h"
#include "log/transactions/aborted.h"
#include "log/transactions/open.h"

/* Of all appended entries, committed or not. */
const struct open_table *partition_transactions(const struct partition *p);
/* Reads the log again if a shortage, not damage, has left that table incomplete. */
void partition_complete_transactions(struct partition *p);

/* The last stable offset: every transaction that begins below it has a committed marker. From the
 * start offset to the high watermark. It never moves back while the partition is open and its
 * table complete. On a follower it may lag. */
struct log_offset partition_stable_offset(const struct partition *p);
/* The high watermark, or the last stable offset. */
struct log_offset partition_readable_end(const struct partition *p, bool reads_uncommitted);
/* The highest offset for a CONTROL_START: the last stable offset, unless a marker may be lost. */
struct log_offset partition_deletable_offset(const struct partition *p);

/* As partition_fetch_as, but only up to the last stable offset; from there to the high watermark it
 * gives 0 bytes. Fills the empty list `aborted` with the ranges that overlap the batches; the
 * caller closes it, also after an error. WEIR_ECORRUPT also if damage hides an outcome. */
int partition_fetch_stable(struct partition *p, enum fetch_form form, struct log_offset offset,
                           uint32_t bytes_max, struct bytes *out, struct aborted_ranges *aborted,
                           struct log_offset *ret_next, struct error *err);
/* The same for readers that know no transactions. Markers and aborted batches come without
 * records, and committed batches as ordinary ones. No entry has version 3. */
int partition_fetch_committed(struct partition *p, enum fetch_form form, struct log_offset offset,
                              uint32_t bytes_max, struct bytes *out, struct log_offset *ret_next,
                              struct error *err);

struct partition_producer {
    struct producer_summary last;
    int64_t transaction_first; /* offset; -1: it has no open transaction */
};
typedef void (*partition_producer_cb)(void *data, const struct partition_producer *producer);
/* Calls back, before it returns, for each producer that is known or has an open transaction. */
void partition_each_producer(const struct partition *p, partition_producer_cb cb, void *data);

#endif
