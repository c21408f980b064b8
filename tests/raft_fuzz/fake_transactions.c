/* Instead of log/transactions/: no simulated batch is part of a transaction. tests/sim runs those,
 * on the real log. */
#include <stdlib.h>

#include "log/records/entry.h"
#include "log/transactions/stable.h"

uint16_t batch_attributes(const void *data)
{
    (void)data;
    return 0;
}

const struct open_table *partition_transactions(const struct partition *p)
{
    static const struct open_table empty;
    (void)p;
    return &empty;
}

void partition_complete_transactions(struct partition *p)
{
    (void)p;
}

struct log_offset partition_stable_offset(const struct partition *p)
{
    return partition_high_watermark(p);
}

struct log_offset partition_deletable_offset(const struct partition *p)
{
    return partition_high_watermark(p);
}

void entry_set_transaction(void *data, int64_t append_ms,
                           const struct entry_transaction *transaction)
{
    (void)data;
    (void)append_ms;
    (void)transaction;
    abort();
}

void marker_encode(const struct marker *marker, uint8_t out[MARKER_BATCH_SIZE])
{
    (void)marker;
    (void)out;
    abort();
}
