#include "log/records/entry.h"

#include <string.h>

#include "base/crc32c.h"
#include "log/records/batch_compress.h"
#include "log/records/batch_priv.h"

#define TRAILER_MARK 0xff
/* Below every timestamp, so that only a search for any batch with records finds a marker. */
#define MARKER_RECORD_MS (ENTRY_NO_RECORDS + 1)

enum { VERSION_CLIENT_TIMES = 2, VERSION_TRANSACTION = 3 };

enum {
    TRAILER_AT_VERSION = 1,
    TRAILER_AT_KIND = 2,
    TRAILER_AT_FENCES = 3,
    TRAILER_AT_CRC = 4,
    TRAILER_AT_TIME = 8,
    TRAILER_AT_SERIAL = 16,
    TRAILER_AT_FIRST = 24,
    TRAILER_AT_STABLE = 32,
};

static uint32_t trailer_size(const uint8_t *trailer)
{
    return trailer[TRAILER_AT_VERSION] == VERSION_TRANSACTION ? ENTRY_TRANSACTION_SIZE
                                                              : ENTRY_TRAILER_SIZE;
}

static uint32_t trailer_crc(const uint8_t *batch, const uint8_t *trailer)
{
    uint32_t crc = crc32c(0, batch + AT_CRC, 4);
    if (trailer[TRAILER_AT_VERSION] == VERSION_TRANSACTION) {
        crc = crc32c(crc, trailer + TRAILER_AT_KIND, 2);
    }
    return crc32c(crc, trailer + TRAILER_AT_TIME, trailer_size(trailer) - TRAILER_AT_TIME);
}

static void seal_trailer(uint8_t *batch)
{
    uint8_t *trailer = batch + batch_size_of(batch);
    store_le32(trailer + TRAILER_AT_CRC, trailer_crc(batch, trailer));
}

static void write_trailer(uint8_t *batch, int64_t append_ms)
{
    uint8_t *trailer = batch + batch_size_of(batch);
    trailer[0] = TRAILER_MARK;
    trailer[TRAILER_AT_VERSION] = VERSION_CLIENT_TIMES;
    store_le16(trailer + TRAILER_AT_KIND, 0);
    store_le64(trailer + TRAILER_AT_TIME, (uint64_t)append_ms);
    seal_trailer(batch);
}

static struct entry_transaction read_transaction(const uint8_t *trailer)
{
    return (struct entry_transaction){
        .kind = (enum entry_kind)trailer[TRAILER_AT_KIND],
        .fences = trailer[TRAILER_AT_FENCES] != 0,
        .serial = load_le64(trailer + TRAILER_AT_SERIAL),
        .first = (int64_t)load_le64(trailer + TRAILER_AT_FIRST),
        .stable = (int64_t)load_le64(trailer + TRAILER_AT_STABLE),
    };
}

static bool trailer_fits(const struct batch_info *batch, const uint8_t *trailer)
{
    if (trailer[TRAILER_AT_VERSION] == VERSION_CLIENT_TIMES) {
        return load_le16(trailer + TRAILER_AT_KIND) == 0 &&
               (batch->attributes & BATCH_ATTRIBUTE_APPEND_TIME) == 0;
    }
    struct entry_transaction t = read_transaction(trailer);
    return batch->producer_id >= 0 && batch->producer_epoch >= 0 && t.kind <= ENTRY_ABORT &&
           trailer[TRAILER_AT_FENCES] <= 1 && t.serial > 0 && t.first >= 0 &&
           t.first <= batch->base_offset.v && t.stable >= 0 && t.stable - 1 <= batch->base_offset.v;
}

/* Completes an entry_info whose batch is parsed. */
static int parse_trailer(const uint8_t *batch, size_t n, struct entry_info *info, struct error *err)
{
    const uint8_t *trailer = batch + info->batch.size;
    size_t left = n - info->batch.size;
    bool has_append_time = (info->batch.attributes & BATCH_ATTRIBUTE_APPEND_TIME) != 0;
    info->size = info->batch.size;
    info->append_ms = info->batch.max_timestamp_ms;
    /* Any byte may follow the blank of a pack. */
    if (left == 0 || trailer[0] != TRAILER_MARK ||
        (has_append_time && info->batch.producer_id < 0)) {
        return 0;
    }
    if (left < ENTRY_TRAILER_SIZE || left < trailer_size(trailer)) {
        return error_set(err, WEIR_ETOOBIG, "batch: its append time is truncated");
    }
    unsigned version = trailer[TRAILER_AT_VERSION];
    if (version != VERSION_CLIENT_TIMES && version != VERSION_TRANSACTION) {
        return error_set(err, WEIR_ECORRUPT, "batch: entry of version %u", version);
    }
    if (load_le32(trailer + TRAILER_AT_CRC) != trailer_crc(batch, trailer)) {
        return error_set(err, WEIR_ECORRUPT, "batch: wrong checksum of its append time");
    }
    if (!trailer_fits(&info->batch, trailer)) {
        return error_set(err, WEIR_ECORRUPT, "batch: malformed entry of version %u", version);
    }
    info->size += trailer_size(trailer);
    if (!has_append_time) {
        info->append_ms = (int64_t)load_le64(trailer + TRAILER_AT_TIME);
    }
    return 0;
}

int entry_parse(const void *data, size_t n, struct entry_info *ret_info, struct error *err)
{
    struct entry_info info;
    int rc = batch_parse(data, n, &info.batch, err);
    rc = rc == 0 ? parse_trailer(data, n, &info, err) : rc;
    if (rc == 0) {
        *ret_info = info;
    }
    return rc;
}

int entry_check(const void *data, size_t n, struct entry_info *ret_info, struct error *err)
{
    struct batch_info batch;
    int rc = batch_check(data, n, &batch, err);
    return rc == 0 ? entry_parse(data, n, ret_info, err) : rc;
}

static bool has_transaction(const void *data, size_t len)
{
    return len == batch_size_of(data) + ENTRY_TRANSACTION_SIZE && batch_producer_of(data).id >= 0;
}

bool entry_has_client_times(const void *data, size_t len)
{
    return (len == batch_size_of(data) + ENTRY_TRAILER_SIZE || has_transaction(data, len)) &&
           !entry_asks_append_time(data);
}

int64_t entry_append_ms(const void *data, size_t len)
{
    if (!entry_has_client_times(data, len)) {
        return batch_append_ms(data);
    }
    return (int64_t)load_le64((const uint8_t *)data + batch_size_of(data) + TRAILER_AT_TIME);
}

bool entry_is_empty(const void *data)
{
    return load_be32((const uint8_t *)data + AT_RECORD_COUNT) == 0;
}

int64_t entry_record_ms(const void *data)
{
    const uint8_t *p = data;
    if ((batch_attributes(p) & BATCH_ATTRIBUTE_CONTROL) != 0) {
        return MARKER_RECORD_MS;
    }
    return load_be32(p + AT_RECORD_COUNT) == 0 ? ENTRY_NO_RECORDS
                                               : (int64_t)load_be64(p + AT_MAX_TIMESTAMP);
}

bool entry_asks_append_time(const void *batch)
{
    return (load_be16((const uint8_t *)batch + AT_ATTRIBUTES) & BATCH_ATTRIBUTE_APPEND_TIME) != 0;
}

void entry_stamp(void *data, const struct entry_stamp *stamp)
{
    uint8_t *p = data;
    store_be64(p + AT_BASE_OFFSET, (uint64_t)stamp->base.v);
    store_be32(p + AT_LEADER_EPOCH, (uint32_t)stamp->term.v);
    if ((int64_t)load_be64(p + AT_MAX_TIMESTAMP) != stamp->max_timestamp_ms) {
        store_be64(p + AT_MAX_TIMESTAMP, (uint64_t)stamp->max_timestamp_ms);
        batch_seal(p, batch_size_of(p));
    }
    write_trailer(p, stamp->append_ms);
}

/* --- Transactions --- */

bool entry_transaction_of(const void *data, size_t len, struct entry_transaction *ret_transaction)
{
    if (!has_transaction(data, len)) {
        return false;
    }
    *ret_transaction = read_transaction((const uint8_t *)data + batch_size_of(data));
    return true;
}

void entry_set_transaction(void *data, int64_t append_ms,
                           const struct entry_transaction *transaction)
{
    uint8_t *trailer = (uint8_t *)data + batch_size_of(data);
    trailer[0] = TRAILER_MARK;
    trailer[TRAILER_AT_VERSION] = VERSION_TRANSACTION;
    trailer[TRAILER_AT_KIND] = (uint8_t)transaction->kind;
    trailer[TRAILER_AT_FENCES] = transaction->fences;
    store_le64(trailer + TRAILER_AT_TIME, (uint64_t)append_ms);
    store_le64(trailer + TRAILER_AT_SERIAL, transaction->serial);
    store_le64(trailer + TRAILER_AT_FIRST, (uint64_t)transaction->first);
    store_le64(trailer + TRAILER_AT_STABLE, (uint64_t)transaction->stable);
    seal_trailer(data);
}

size_t entry_settle(void *data, size_t len, bool keeps_records)
{
    uint8_t *p = data;
    size_t size = batch_size_of(p), trailer_len = len - size;
    unsigned cleared = BATCH_ATTRIBUTE_TRANSACTIONAL | BATCH_ATTRIBUTE_CONTROL;
    if (!keeps_records) {
        memmove(p + BATCH_HEADER_SIZE, p + size, trailer_len);
        store_be32(p + AT_RECORD_COUNT, 0);
        size = BATCH_HEADER_SIZE;
        cleared |= BATCH_ATTRIBUTE_CODEC;
    }
    store_be16(p + AT_ATTRIBUTES, (uint16_t)(batch_attributes(p) & ~cleared));
    batch_seal(p, size);
    if (trailer_len > 0) {
        seal_trailer(p);
    }
    return size + trailer_len;
}

size_t entry_drop_transaction(void *data, size_t len)
{
    if (!has_transaction(data, len)) {
        return len;
    }
    if (entry_asks_append_time(data)) {
        return batch_size_of(data);
    }
    write_trailer(data, entry_append_ms(data, len));
    return batch_size_of(data) + ENTRY_TRAILER_SIZE;
}

/* --- Rewriting --- */

/* Gives the last batch of `out`, at `start`, the trailer of `entry`. */
static int copy_trailer(const void *entry, size_t len, struct bytes *out, size_t start,
                        struct error *err)
{
    if (!entry_has_client_times(entry, len) && !has_transaction(entry, len)) {
        return 0;
    }
    size_t size = batch_size_of(entry);
    bytes_put(out, (const uint8_t *)entry + size, len - size);
    if (bytes_error(out) != 0) {
        return error_set(err, bytes_error(out), "batch: no memory for a copy");
    }
    seal_trailer(out->data + start);
    return 0;
}

static int replace_last(struct bytes *out, size_t start, const void *batch, struct error *err)
{
    out->len = start;
    bytes_put(out, batch, batch_size_of(batch));
    int rc = bytes_error(out);
    return rc == 0 ? 0 : error_set(err, rc, "batch: no memory for a copy");
}

/* A batch that would grow beyond the limit of `scratch` stays uncompressed. */
static int compress_last(struct bytes *out, size_t start, enum batch_codec codec,
                         struct bytes *scratch, struct error *err)
{
    bytes_reset(scratch);
    int rc = batch_compress(out->data + start, out->len - start,
                            (struct batch_compression){.codec = codec}, scratch, err);
    if (rc != 0) {
        return rc == WEIR_ETOOBIG ? 0 : rc;
    }
    return replace_last(out, start, scratch->data, err);
}

int entry_thin(const void *entry, size_t len, const struct entry_filter *filter, struct bytes *out,
               uint32_t *ret_removed, struct error *err)
{
    const uint8_t *plain;
    size_t plain_len, start = out->len;
    int rc = batch_expand(entry, len, filter->scratch, &plain, &plain_len, err);
    if (rc == 0) {
        rc = batch_thin(plain, plain_len, filter->keep, filter->data, out, ret_removed, err);
    }
    if (rc == 0 && filter->keeps_codec && plain != entry) {
        unsigned codec = load_be16((const uint8_t *)entry + AT_ATTRIBUTES) & BATCH_ATTRIBUTE_CODEC;
        rc = *ret_removed == 0
                 ? replace_last(out, start, entry, err)
                 : compress_last(out, start, (enum batch_codec)codec, filter->scratch, err);
    }
    return rc == 0 ? copy_trailer(entry, len, out, start, err) : rc;
}

bool entry_is_recompressed(const struct entry_info *info)
{
    return batch_codec_of(&info->batch) != BATCH_CODEC_NONE &&
           info->batch.record_count < batch_offsets(&info->batch);
}

int entry_expand(const void *entry, size_t len, struct bytes *out, struct error *err)
{
    size_t start = out->len;
    int rc =
        batch_compress(entry, len, (struct batch_compression){.codec = BATCH_CODEC_NONE}, out, err);
    return rc == 0 ? copy_trailer(entry, len, out, start, err) : rc;
}
