#include "log/transactions/marker.h"

#include <string.h>

#include "log/records/batch_priv.h"

enum { AT_TYPE = BATCH_HEADER_SIZE + 7, AT_COORDINATOR_EPOCH = BATCH_HEADER_SIZE + 12 };

void marker_encode(const struct marker *marker, uint8_t out[MARKER_BATCH_SIZE])
{
    /* The lengths of the record, its key and its value, as zigzag varints. */
    static const uint8_t record[MARKER_BATCH_SIZE - BATCH_HEADER_SIZE] = {
        [0] = 2 * 16, [4] = 2 * 4, [9] = 2 * 6};
    batch_empty(out, 1);
    memcpy(out + BATCH_HEADER_SIZE, record, sizeof(record));
    store_be16(out + AT_ATTRIBUTES, BATCH_ATTRIBUTE_TRANSACTIONAL | BATCH_ATTRIBUTE_CONTROL);
    store_be64(out + AT_PRODUCER_ID, (uint64_t)marker->producer_id);
    store_be16(out + AT_PRODUCER_EPOCH, (uint16_t)marker->epoch);
    store_be32(out + AT_RECORD_COUNT, 1);
    store_be16(out + AT_TYPE, marker->commits);
    store_be32(out + AT_COORDINATOR_EPOCH, (uint32_t)marker->coordinator_epoch);
    batch_seal(out, MARKER_BATCH_SIZE);
}
