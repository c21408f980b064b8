/* Finds out how transactions have ended, from the indexes of the segments. Internal to log/. All
 * offsets are below the last stable offset. Errors: WEIR_ECORRUPT (damage hides an outcome),
 * WEIR_ENOMEM, those of opening a segment. */
#ifndef LOG_TRANSACTIONS_OUTCOMES_H
#define LOG_TRANSACTIONS_OUTCOMES_H

#include "log/partition_priv.h"

/* Adds the aborted ranges that overlap the offsets [from, end) to `found`. */
int outcomes_find_aborted(struct partition *p, int64_t from, int64_t end,
                          struct aborted_ranges *found, struct error *err);
/* For a compaction with these limits. 1: the settled entry (log/records/entry.h) has replaced the
 * contents of `out`. 0: the entry needs no settling. */
int outcomes_settle(struct partition *p, const struct segment_clean *limits, const struct frame *f,
                    const uint8_t *payload, struct bytes *out);

#endif
