#include "log/records/batch_compress.h"

#include <lz4frame.h>
#include <snappy-c.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <zstd.h>
#define ZLIB_CONST
#include <zlib.h>

#include "log/records/batch_priv.h"
#include "log/records/compression.h"

#define GZIP_WINDOW  (MAX_WBITS + 16) /* deflateInit2: write gzip's header */
#define GZIP_MEMORY  8
#define GZIP_DEFAULT 6
#define XERIAL_BLOCK (32U << 10U)
#define LZ4_FAST     9 /* Kafka's default level, for which it takes the fast compressor */
#define LZ4_HIGH_MIN 3

/* The highest levels would take many seconds for a large batch, and zstd's hundreds of MiB. */
static const struct level_limits {
    size_t len_max;
    int gzip, lz4, zstd;
} level_limits[] = {
    {128U << 10U, 9, 17, 22},
    {1U << 20U, 6, 8, 12},
    {SIZE_MAX, 4, 3, 6},
};

static const struct level_limits *limits_for(size_t len)
{
    const struct level_limits *row = level_limits;
    while (len > row->len_max) {
        row++;
    }
    return row;
}

struct encoding {
    const uint8_t *from;
    size_t len;
    int level;
    const struct level_limits *limits;
    uint8_t *to;
    size_t room;
};

/* More than any codec needs. Snappy needs most: a sixth more. */
static size_t room_for(size_t len)
{
    return len + len / 4 + 1024;
}

/* Each encoder returns the size of its output; 0: out of memory. */

static size_t encode_gzip(const struct encoding *e)
{
    z_stream z = {.next_in = e->from,
                  .avail_in = (uInt)e->len,
                  .next_out = e->to,
                  .avail_out = (uInt)e->room};
    int level = MIN(e->level > 0 ? e->level : GZIP_DEFAULT, e->limits->gzip);
    if (deflateInit2(&z, level, Z_DEFLATED, GZIP_WINDOW, GZIP_MEMORY, Z_DEFAULT_STRATEGY) != Z_OK) {
        return 0;
    }
    size_t size = deflate(&z, Z_FINISH) == Z_STREAM_END ? z.total_out : 0;
    (void)deflateEnd(&z);
    return size;
}

/* Behind xerial's header, each block follows its length. */
static size_t encode_snappy(const struct encoding *e)
{
    static const uint8_t header[] = {0x82, 'S', 'N', 'A', 'P', 'P', 'Y', 0, 0, 0, 0, 1, 0, 0, 0, 1};
    size_t size = sizeof(header);
    memcpy(e->to, header, size);
    for (size_t at = 0; at < e->len; at += XERIAL_BLOCK) {
        size_t len = e->room - size - 4;
        if (snappy_compress((const char *)e->from + at, MIN(e->len - at, XERIAL_BLOCK),
                            (char *)e->to + size + 4, &len) != SNAPPY_OK) {
            return 0;
        }
        store_be32(e->to + size, (uint32_t)len);
        size += 4 + len;
    }
    return size;
}

static size_t encode_lz4(const struct encoding *e)
{
    int level = MIN(e->level, e->limits->lz4);
    const LZ4F_preferences_t preferences = {
        .frameInfo = {.blockSizeID = LZ4F_max64KB, .blockMode = LZ4F_blockIndependent},
        .compressionLevel = e->level == 0 || e->level == LZ4_FAST ? 0 : MAX(level, LZ4_HIGH_MIN),
    };
    size_t size = LZ4F_compressFrame(e->to, e->room, e->from, e->len, &preferences);
    return LZ4F_isError(size) ? 0 : size;
}

static size_t encode_zstd(const struct encoding *e)
{
    size_t size = ZSTD_compress(e->to, e->room, e->from, e->len, MIN(e->level, e->limits->zstd));
    return ZSTD_isError(size) ? 0 : size;
}

static size_t (*const encoders[])(const struct encoding *e) = {
    [BATCH_CODEC_GZIP] = encode_gzip,
    [BATCH_CODEC_SNAPPY] = encode_snappy,
    [BATCH_CODEC_LZ4] = encode_lz4,
    [BATCH_CODEC_ZSTD] = encode_zstd,
};

static int put_batch(const uint8_t *header, enum batch_codec codec, const uint8_t *records,
                     size_t len, struct bytes *out)
{
    uint8_t *batch = bytes_reserve(out, BATCH_HEADER_SIZE + len);
    if (batch == NULL) {
        return bytes_error(out);
    }
    unsigned others = load_be16(header + AT_ATTRIBUTES) & ~BATCH_ATTRIBUTE_CODEC;
    memcpy(batch, header, BATCH_HEADER_SIZE);
    memcpy(batch + BATCH_HEADER_SIZE, records, len);
    store_be16(batch + AT_ATTRIBUTES, (uint16_t)(others | (unsigned)codec));
    batch_seal(batch, BATCH_HEADER_SIZE + len);
    out->len += BATCH_HEADER_SIZE + len;
    return 0;
}

static int compress_plain(const uint8_t *plain, size_t size, struct batch_compression how,
                          struct bytes *out)
{
    struct encoding e = {.from = plain + BATCH_HEADER_SIZE,
                         .len = size - BATCH_HEADER_SIZE,
                         .level = how.level,
                         .limits = limits_for(size),
                         .room = room_for(size)};
    if (how.codec == BATCH_CODEC_NONE || e.len == 0) {
        return put_batch(plain, BATCH_CODEC_NONE, e.from, e.len, out);
    }
    if (size > BATCH_PLAIN_MAX) {
        return WEIR_ETOOBIG; /* no reader would decompress it */
    }
    e.to = malloc(e.room);
    size_t len = e.to != NULL ? encoders[how.codec](&e) : 0;
    int rc = len > 0 ? put_batch(plain, how.codec, e.to, len, out) : WEIR_ENOMEM;
    free(e.to);
    return rc;
}

int batch_compress(const void *data, size_t n, struct batch_compression how, struct bytes *out,
                   struct error *err)
{
    struct bytes scratch;
    const uint8_t *plain;
    size_t size;
    /* Decompresses no more than could be kept. */
    bytes_init(&scratch,
               how.codec == BATCH_CODEC_NONE ? MIN(out->max, BATCH_PLAIN_MAX) : BATCH_PLAIN_MAX);
    int rc = batch_expand(data, n, &scratch, &plain, &size, err);
    if (rc == 0) {
        rc = compress_plain(plain, size, how, out);
        if (rc != 0) {
            rc = error_set(err, rc, "batch: can't rewrite its %zu bytes with codec %s: %s", size,
                           compression_name(how.codec), error_name(rc));
        }
    }
    bytes_close(&scratch);
    return rc;
}
