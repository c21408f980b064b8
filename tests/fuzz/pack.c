/* Any frame is refused, or is a pack whose entries follow each other and can be packed again. The
 * checksum is made valid, so that the fuzzer reaches the fields. */
#include "log/records/pack.h"

#include <assert.h>
#include <string.h>

#include "log/records/batch_priv.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void read_entries(const struct frame *f, const uint8_t *payload)
{
    struct pack_reader r;
    int64_t next = f->base_offset.v;
    pack_reader_init(&r, f, payload, f->index.v);
    while (r.left > 0) {
        struct frame entry;
        const uint8_t *blank = pack_reader_next(&r, &entry);
        if (entry.type != LOG_ENTRY_BATCH) {
            assert(entry.base_offset.v == next && pack_is_decision(&entry, blank));
            continue;
        }
        assert(entry.base_offset.v == next && batch_base_offset(blank).v == next);
        next += batch_producer_of(blank).records;
    }
    assert(next == f->base_offset.v + batch_producer_of(payload).records);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    uint8_t payload[PACK_BYTES_MAX];
    struct pack again;
    if (size < FRAME_HEADER_SIZE) {
        return 0;
    }
    struct frame f = frame_peek(data);
    f.index = LOG_INDEX(1);
    if (f.len < BATCH_HEADER_SIZE || f.len > sizeof(payload) || f.len > size - FRAME_HEADER_SIZE) {
        return 0;
    }
    memcpy(payload, data + FRAME_HEADER_SIZE, f.len);
    batch_seal(payload, BATCH_HEADER_SIZE);
    if (!pack_is_valid(&f, payload)) {
        return 0;
    }
    read_entries(&f, payload);
    pack_init(&again);
    pack_add(&again, &f, payload);
    int rc = pack_finish(&again, INT64_MIN);
    assert(rc == 0 && again.frame.more == f.more && again.frame.len <= f.len);
    pack_close(&again);
    return 0;
}
