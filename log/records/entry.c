#include "log/records/entry.h"

#include "base/crc32c.h"
#include "log/records/batch_compress.h"
#include "log/records/batch_priv.h"

#define TRAILER_MARK    0xff
#define TRAILER_VERSION 2

enum { TRAILER_AT_VERSION = 1, TRAILER_AT_ZERO = 2, TRAILER_AT_CRC = 4, TRAILER_AT_TIME = 8 };

static uint32_t trailer_crc(const uint8_t *batch, const uint8_t *trailer)
{
    return crc32c(crc32c(0, batch + AT_CRC, 4), trailer + TRAILER_AT_TIME, 8);
}

static void write_trailer(uint8_t *batch, int64_t append_ms)
{
    uint8_t *trailer = batch + batch_size_of(batch);
    trailer[0] = TRAILER_MARK;
    trailer[TRAILER_AT_VERSION] = TRAILER_VERSION;
    store_le16(trailer + TRAILER_AT_ZERO, 0);
    store_le64(trailer + TRAILER_AT_TIME, (uint64_t)append_ms);
    store_le32(trailer + TRAILER_AT_CRC, trailer_crc(batch, trailer));
}

/* Completes an entry_info whose batch is parsed. */
static int parse_trailer(const uint8_t *batch, size_t n, struct entry_info *info, struct error *err)
{
    const uint8_t *trailer = batch + info->batch.size;
    size_t left = n - info->batch.size;
    if (left == 0 || trailer[0] != TRAILER_MARK ||
        (info->batch.attributes & BATCH_ATTRIBUTE_APPEND_TIME) != 0) {
        info->size = info->batch.size;
        info->append_ms = info->batch.max_timestamp_ms;
        return 0;
    }
    if (left < ENTRY_TRAILER_SIZE) {
        return error_set(err, WEIR_ETOOBIG, "batch: its append time is truncated");
    }
    if (trailer[TRAILER_AT_VERSION] != TRAILER_VERSION) {
        return error_set(err, WEIR_ECORRUPT, "batch: entry of version %u",
                         trailer[TRAILER_AT_VERSION]);
    }
    if (load_le16(trailer + TRAILER_AT_ZERO) != 0 ||
        load_le32(trailer + TRAILER_AT_CRC) != trailer_crc(batch, trailer)) {
        return error_set(err, WEIR_ECORRUPT, "batch: wrong checksum of its append time");
    }
    info->size = info->batch.size + ENTRY_TRAILER_SIZE;
    info->append_ms = (int64_t)load_le64(trailer + TRAILER_AT_TIME);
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

bool entry_has_client_times(const void *data, size_t len)
{
    return len == batch_size_of(data) + ENTRY_TRAILER_SIZE && !entry_asks_append_time(data);
}

int64_t entry_append_ms(const void *data, size_t len)
{
    if (!entry_has_client_times(data, len)) {
        return batch_append_ms(data);
    }
    return (int64_t)load_le64((const uint8_t *)data + len - ENTRY_TRAILER_SIZE + TRAILER_AT_TIME);
}

bool entry_is_empty(const void *data)
{
    return load_be32((const uint8_t *)data + AT_RECORD_COUNT) == 0;
}

int64_t entry_record_ms(const void *data)
{
    const uint8_t *p = data;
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

/* --- Rewriting --- */

/* Gives the last batch of `out`, at `start`, the append time of `entry`. */
static int copy_trailer(const void *entry, size_t len, struct bytes *out, size_t start,
                        struct error *err)
{
    if (!entry_has_client_times(entry, len)) {
        return 0;
    }
    if (bytes_reserve(out, ENTRY_TRAILER_SIZE) == NULL) {
        return error_set(err, bytes_error(out), "batch: no memory for a copy");
    }
    write_trailer(out->data + start, entry_append_ms(entry, len));
    out->len += ENTRY_TRAILER_SIZE;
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
