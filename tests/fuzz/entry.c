/* Any bytes from a client are refused, or become an entry that every reader accepts. Any bytes from
 * a disk are an entry or an error. Length and checksum are made valid, to reach the decoders. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "log/records/batch_priv.h"
#include "log/records/entry.h"
#include "log/records/validate.h"

#define PLAIN_MAX (256U << 10) /* a bomb takes little time */
#define APPEND_MS 1000

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static bool is_even(void *data, const struct batch_record *r)
{
    (void)data;
    return r->offset.v % 2 == 0;
}

static void read_records(const struct bytes *entry, const struct batch_summary *summary)
{
    struct batch_iter it;
    struct batch_record r;
    struct batch_headers headers;
    struct batch_header h;
    struct entry_info info;
    assert(entry_check(entry->data, entry->len, &info, NULL) == 0);
    assert(info.size == entry->len && info.append_ms == APPEND_MS);
    assert(batch_iter_init(&it, entry->data, entry->len, NULL) == 0);
    while (batch_iter_next_with_headers(&it, &r, &headers, NULL) == 1) {
        assert(r.timestamp_ms == APPEND_MS || r.timestamp_ms <= summary->max_timestamp_ms);
        while (batch_headers_next(&headers, &h)) {
            assert(h.key != NULL && h.key + h.key_len <= entry->data + entry->len);
        }
        assert(headers.len == 0);
    }
}

static void store_and_read(uint8_t *batch, size_t size, const struct batch_summary *summary)
{
    struct bytes scratch;
    struct bytes out;
    const struct entry_filter filter = {is_even, NULL, &scratch, .keeps_codec = true};
    uint32_t removed;
    if (entry_asks_append_time(batch)) {
        batch_stamp(batch, LOG_OFFSET(8), LOG_TERM(9), APPEND_MS);
    } else {
        entry_stamp(batch, &(struct entry_stamp){LOG_OFFSET(8), LOG_TERM(9), APPEND_MS,
                                                 summary->max_timestamp_ms});
        size += ENTRY_TRAILER_SIZE;
    }
    bytes_init(&scratch, BATCH_PLAIN_MAX);
    bytes_init(&out, BATCH_PLAIN_MAX);
    assert(entry_thin(batch, size, &filter, &out, &removed, NULL) == 0);
    assert(removed == summary->info.record_count / 2);
    bytes_reset(&scratch);
    assert(entry_expand(out.data, out.len, &scratch, NULL) == 0);
    read_records(&scratch, summary);
    bytes_reset(&out);
    assert(batch_make_basic(batch, size, &out, NULL) == (int)summary->plain_size);
    read_records(&out, summary);
    bytes_close(&out);
    bytes_close(&scratch);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct entry_info info;
    struct batch_summary summary;
    if (entry_parse(data, size, &info, NULL) == 0) {
        assert(info.size <= size && entry_append_ms(data, info.size) == info.append_ms);
    }
    uint8_t *batch = size >= BATCH_HEADER_SIZE ? malloc(size + ENTRY_TRAILER_SIZE) : NULL;
    if (batch == NULL) {
        return 0;
    }
    memcpy(batch, data, size);
    batch_seal(batch, size);
    if (batch_validate(batch, size, PLAIN_MAX, &summary, NULL) == 0) {
        store_and_read(batch, size, &summary);
    }
    free(batch);
    return 0;
}
