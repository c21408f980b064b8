/* Any bytes are an index or an error. As entries of version 3, they are refused, or fold to a state
 * that can be loaded again. Checksums are made valid, to reach the decoders. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/crc32c.h"
#include "log/index.h"
#include "log/state.h"

#define INDEX_HEADER_SIZE 48

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void try_index(uint8_t *data, size_t size)
{
    struct index x;
    index_init(&x, 1);
    store_le32(data + 8, crc32c(0, data + 12, size - 12));
    if (index_decode(&x, data, size, load_le64(data + 16), load_le64(data + 24),
                     load_le64(data + 32)) == 0) {
        for (uint32_t i = 0; i < x.aborted.n; i++) {
            assert(aborted_count_below(&x.aborted, x.aborted.all[i].marker) == i);
        }
    }
    index_close(&x);
}

static void settle(uint8_t *entry, const struct entry_info *before)
{
    struct entry_info after;
    size_t len = entry_settle(entry, before->size, before->append_ms % 2 == 0);
    assert(entry_parse(entry, len, &after, NULL) == 0 && after.size == len);
    len = entry_drop_transaction(entry, len);
    assert(entry_parse(entry, len, &after, NULL) == 0 && after.size == len);
    assert(after.append_ms == before->append_ms && entry_end(&after) == entry_end(before));
}

/* Returns the entry's size; 0: there is none. */
static size_t fold_entry(struct open_table *t, uint8_t *data, size_t size)
{
    struct entry_info info;
    struct entry_transaction trailer;
    if (batch_parse(data, size, &info.batch, NULL) != 0 ||
        info.batch.base_offset.v > INT64_MAX / 2) {
        return 0;
    }
    size_t len = (size_t)info.batch.size + ENTRY_TRANSACTION_SIZE;
    if (len > size || !entry_transaction_of(data, len, &trailer)) {
        return 0;
    }
    entry_set_transaction(data, info.batch.max_timestamp_ms, &trailer);
    if (entry_parse(data, size, &info, NULL) != 0 || open_table_reserve(t, 1) != 0) {
        return 0;
    }
    open_table_fold(t, data, &trailer);
    settle(data, &info);
    return len;
}

static void try_entries(uint8_t *data, size_t size)
{
    struct log_state s;
    struct bytes out;
    log_state_init(&s);
    bytes_init(&out, STATE_BYTES_MAX);
    for (size_t at = 0, len = 1; len > 0; at += len) {
        len = fold_entry(&s.transactions, data + at, size - at);
    }
    int64_t stable = open_table_stable(&s.transactions, LOG_OFFSET(INT64_MAX)).v;
    log_state_encode(&s, &out);
    assert(log_state_decode(&s, out.data, out.len, NULL) == 0);
    assert(open_table_stable(&s.transactions, LOG_OFFSET(INT64_MAX)).v == stable);
    bytes_close(&out);
    log_state_close(&s);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    uint8_t *copy = size >= INDEX_HEADER_SIZE ? malloc(size) : NULL;
    if (copy == NULL) {
        return 0;
    }
    memcpy(copy, data, size);
    try_index(copy, size);
    memcpy(copy, data, size);
    try_entries(copy, size);
    free(copy);
    return 0;
}
