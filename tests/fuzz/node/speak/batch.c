/* Record batches with a valid checksum, whatever their other fields say. */
#include <lz4frame.h>
#include <snappy-c.h>
#include <string.h>
#include <zlib.h>
#include <zstd.h>

#include "base/crc32c.h"
#include "log/batch.h"
#include "speak/protocol.h"

#define LENGTH_AT     8
#define CRC_AT        17
#define ATTRIBUTES_AT 21
#define GZIP_WINDOW   (15 + 16)

static void put_sized(struct bytes *out, json_t *value)
{
    json_t *text = value_as_text(value);
    bytes_put_varint(out, value != NULL ? (int64_t)json_string_length(text) : -1);
    value_put_text(out, text);
    json_decref(text);
}

static void put_record(struct bytes *out, json_t *record, size_t index)
{
    struct bytes fields = value_buffer();
    json_t *headers = json_object_get(record, "record_headers");
    bytes_put_u8(&fields, 0);
    bytes_put_varint(&fields, get_number(record, "time_delta", 0));
    bytes_put_varint(&fields, get_number(record, "offset_delta", (int64_t)index));
    put_sized(&fields, json_object_get(record, "key"));
    put_sized(&fields, json_object_get(record, "value"));
    bytes_put_varint(&fields, (int64_t)json_array_size(headers) / 2);
    for (size_t i = 0; i < json_array_size(headers); i++) {
        put_sized(&fields, json_array_get(headers, i));
    }
    bytes_put_varint(out, (int64_t)fields.len);
    bytes_put(out, fields.data, fields.len);
    bytes_close(&fields);
}

static size_t gzip(uint8_t *to, size_t room, const struct bytes *plain)
{
    z_stream z = {.next_in = plain->data,
                  .avail_in = (uInt)plain->len,
                  .next_out = to,
                  .avail_out = (uInt)room};
    (void)deflateInit2(&z, 1, Z_DEFLATED, GZIP_WINDOW, 8, Z_DEFAULT_STRATEGY);
    (void)deflate(&z, Z_FINISH);
    (void)deflateEnd(&z);
    return room - z.avail_out;
}

static void put_compressed(struct bytes *out, unsigned codec, const struct bytes *plain)
{
    const LZ4F_preferences_t independent = {.frameInfo.blockMode = LZ4F_blockIndependent};
    size_t room = plain->len + plain->len / 4 + 1024;
    uint8_t *to = bytes_reserve(out, room);
    if (to == NULL) {
        return;
    }
    switch (codec) {
    case BATCH_CODEC_GZIP:
        out->len += gzip(to, room, plain);
        break;
    case BATCH_CODEC_SNAPPY:
        (void)snappy_compress((const char *)plain->data, plain->len, (char *)to, &room);
        out->len += room;
        break;
    case BATCH_CODEC_LZ4:
        out->len += LZ4F_compressFrame(to, room, plain->data, plain->len, &independent);
        break;
    case BATCH_CODEC_ZSTD:
        out->len += ZSTD_compress(to, room, plain->data, plain->len, 1);
        break;
    default:
        bytes_put(out, plain->data, plain->len);
    }
}

static void put_batch(struct bytes *out, json_t *batch)
{
    json_t *records = json_object_get(batch, "entries");
    int64_t count = (int64_t)json_array_size(records);
    int64_t time_ms = get_number(batch, "time", get_number(variables(), "now_s", 0) * 1000);
    uint16_t attributes = (uint16_t)get_number(batch, "attributes", 0);
    struct bytes plain = value_buffer();
    size_t start = out->len;
    for (size_t i = 0; i < json_array_size(records); i++) {
        put_record(&plain, json_array_get(records, i), i);
    }
    bytes_put_be64(out, (uint64_t)get_number(batch, "base_offset", 0));
    bytes_put_be64(out, 0); /* the length, and the leader's epoch */
    bytes_put_u8(out, (uint8_t)get_number(batch, "magic", 2));
    bytes_put_be32(out, 0);
    bytes_put_be16(out, attributes);
    bytes_put_be32(out, (uint32_t)get_number(batch, "last_offset_delta", count - 1));
    bytes_put_be64(out, (uint64_t)time_ms);
    bytes_put_be64(out, (uint64_t)get_number(batch, "max_time", time_ms));
    bytes_put_be64(out, (uint64_t)get_number(batch, "producer_id", -1));
    bytes_put_be16(out, (uint16_t)get_number(batch, "producer_epoch", -1));
    bytes_put_be32(out, (uint32_t)get_number(batch, "sequence", -1));
    bytes_put_be32(out, (uint32_t)get_number(batch, "count", count));
    put_compressed(out, attributes & BATCH_ATTRIBUTE_CODEC, &plain);
    bytes_close(&plain);
    if (bytes_error(out) == 0) {
        uint8_t *data = out->data + start;
        size_t size = out->len - start;
        store_be32(data + LENGTH_AT, (uint32_t)size - LENGTH_AT - 4);
        store_be32(data + CRC_AT, crc32c(0, data + ATTRIBUTES_AT, size - ATTRIBUTES_AT));
    }
}

void batch_put_described(struct bytes *out, json_t *description)
{
    if (json_is_object(description)) {
        put_batch(out, description);
    } else if (!json_is_array(description)) {
        value_put_text(out, description);
    }
    for (size_t i = 0; i < json_array_size(description); i++) {
        batch_put_described(out, json_array_get(description, i));
    }
}
