/* A marker ends a transaction in one partition. It is Kafka's control batch: one offset, the
 * producer's id and epoch, no sequence, and one record, big endian:
 *
 *   key    version 2: 0; type 2: 0 abort, 1 commit
 *   value  version 2: 0; epoch of the coordinator 4
 *
 * Its entry has version 3 (log/records/entry.h). Any thread; no state. */
#ifndef LOG_TRANSACTIONS_MARKER_H
#define LOG_TRANSACTIONS_MARKER_H

#include "log/records/entry.h"

#define MARKER_BATCH_SIZE (BATCH_HEADER_SIZE + 17)
#define MARKER_ENTRY_SIZE (MARKER_BATCH_SIZE + ENTRY_TRANSACTION_SIZE)

struct marker {
    int64_t producer_id;
    int16_t epoch;   /* above that of the transaction's batches, it fences their producer */
    uint64_t serial; /* from 1 */
    bool commits;
    int32_t coordinator_epoch; /* only shown */
};

/* The batch. batch_stamp and entry_set_transaction make it an entry. */
void marker_encode(const struct marker *marker, uint8_t out[MARKER_BATCH_SIZE]);

#endif
