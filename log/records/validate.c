#include "log/records/validate.h"

#include <sys/param.h>

#include "log/records/batch_priv.h"
#include "log/records/entry.h"

static int check_header(const struct batch_info *info, size_t n, struct error *err)
{
    if (info->size != n) {
        return error_set(err, WEIR_EINVAL, "%zu extra bytes after a batch of %u", n - info->size,
                         info->size);
    }
    if (info->record_count != batch_offsets(info)) { /* only compaction removes records */
        return error_set(err, WEIR_EINVAL, "%u records, last offset delta %d", info->record_count,
                         info->last_offset_delta);
    }
    if (info->producer_id >= 0 && (info->producer_epoch < 0 || info->base_sequence < 0)) {
        return error_set(err, WEIR_EINVAL, "producer %lld with epoch %d and sequence %d",
                         (long long)info->producer_id, info->producer_epoch, info->base_sequence);
    }
    unsigned allowed =
        BATCH_ATTRIBUTE_CODEC | BATCH_ATTRIBUTE_APPEND_TIME | BATCH_ATTRIBUTE_TRANSACTIONAL;
    if ((info->attributes & ~allowed) != 0) {
        return error_set(err, WEIR_EINVAL, "batch attributes %#x: only brokers may set them",
                         info->attributes);
    }
    if ((info->attributes & BATCH_ATTRIBUTE_TRANSACTIONAL) != 0 && info->producer_id < 0) {
        return error_set(err, WEIR_EINVAL, "a transactional batch without a producer id");
    }
    return 0;
}

static int summarize(struct batch_iter *it, struct batch_summary *s, struct error *err)
{
    struct batch_record r;
    struct batch_headers headers;
    int64_t min_ms = INT64_MAX, max_ms = BATCH_NO_TIME;
    int rc;
    while ((rc = batch_iter_next_with_headers(it, &r, &headers, err)) == 1) {
        s->has_keyless |= r.key == NULL;
        s->has_many_headers |= headers.count > BATCH_HEADERS_MAX;
        if (r.timestamp_ms != BATCH_NO_TIME) {
            min_ms = MIN(min_ms, r.timestamp_ms);
            max_ms = MAX(max_ms, r.timestamp_ms);
        }
    }
    s->plain_size = it->info.size;
    s->min_timestamp_ms = MIN(min_ms, max_ms);
    s->max_timestamp_ms = max_ms;
    return rc;
}

int batch_validate(const void *data, size_t n, size_t plain_max, struct batch_summary *ret_summary,
                   struct error *err)
{
    const uint8_t *p = data;
    struct batch_summary summary = {0};
    struct error why = {0};
    if (n > AT_MAGIC && p[AT_MAGIC] < BATCH_MAGIC) {
        return error_set(err, WEIR_EVERSION, "batch: magic %u, expected %d", p[AT_MAGIC],
                         BATCH_MAGIC);
    }
    if (batch_parse(data, n, &summary.info, &why) != 0) {
        return error_set(err, WEIR_ECORRUPT, "%s", why.text);
    }
    int rc = batch_check_crc(data, &summary.info, err);
    rc = rc == 0 ? check_header(&summary.info, n, err) : rc;
    if (rc != 0) {
        return rc;
    }
    struct batch_iter it;
    struct bytes scratch;
    bytes_init(&scratch, MIN(plain_max, BATCH_PLAIN_MAX));
    rc = batch_iter_expand(&it, data, n, &scratch, err);
    rc = rc == 0 ? summarize(&it, &summary, err) : rc;
    bytes_close(&scratch);
    if (rc == 0) {
        *ret_summary = summary;
    }
    return rc;
}

bool batch_is_basic(const struct batch_summary *summary)
{
    return batch_codec_of(&summary->info) == BATCH_CODEC_NONE && !summary->has_many_headers;
}

/* --- Converting --- */

static void skip_blob(struct cursor *c)
{
    int64_t len = cursor_varint(c);
    (void)cursor_take(c, (size_t)MAX(len, 0));
}

/* Copies a well-formed record, with an empty list instead of its headers. */
static void put_without_headers(const uint8_t *record, size_t len, struct bytes *out)
{
    struct cursor c;
    cursor_init(&c, record, len);
    (void)cursor_varint(&c); /* length */
    size_t from = c.pos;
    (void)cursor_u8(&c);     /* attributes */
    (void)cursor_varint(&c); /* timestamp delta */
    (void)cursor_varint(&c); /* offset delta */
    skip_blob(&c);           /* key */
    skip_blob(&c);           /* value */
    bytes_put_varint(out, (int64_t)(c.pos - from) + 1);
    bytes_put(out, record + from, c.pos - from);
    bytes_put_varint(out, 0);
}

static int put_basic(const uint8_t *plain, size_t len, struct bytes *out, struct error *err)
{
    struct batch_iter it;
    struct batch_record r;
    struct batch_headers headers;
    size_t start = out->len, from = 0;
    int rc = batch_iter_init(&it, plain, len, err);
    if (rc != 0) {
        return rc;
    }
    bytes_put(out, plain, BATCH_HEADER_SIZE);
    while ((rc = batch_iter_next_with_headers(&it, &r, &headers, err)) == 1) {
        if (headers.count > BATCH_HEADERS_MAX) {
            put_without_headers(it.c.data + from, it.c.pos - from, out);
        } else {
            bytes_put(out, it.c.data + from, it.c.pos - from);
        }
        from = it.c.pos;
    }
    if (rc == 0 && bytes_error(out) != 0) {
        rc = error_set(err, bytes_error(out), "batch: no room for a copy");
    }
    if (rc != 0) {
        out->len = start;
        return rc;
    }
    batch_seal(out->data + start, out->len - start);
    return 0;
}

int batch_make_basic(const void *entry, size_t n, struct bytes *out, struct error *err)
{
    struct bytes scratch;
    const uint8_t *plain;
    size_t len = 0;
    size_t start = out->len;
    bytes_init(&scratch, BATCH_PLAIN_MAX);
    int rc = batch_expand(entry, n, &scratch, &plain, &len, err);
    rc = rc == 0 ? put_basic(plain, len, out, err) : rc;
    bytes_close(&scratch);
    if (rc == 0 && entry_has_client_times(entry, n)) {
        uint8_t *batch = out->data + start;
        batch_stamp(batch, batch_base_offset(batch), LOG_TERM(load_be32(batch + AT_LEADER_EPOCH)),
                    entry_append_ms(entry, n));
    }
    return rc == 0 ? (int)len : rc;
}
