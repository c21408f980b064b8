#include "compress.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <lz4frame.h>
#include <snappy-c.h>
#include <sys/param.h>
#include <zstd.h>
#define ZLIB_CONST
#include <zlib.h>

#include "log/records/batch_priv.h"

#define XERIAL_BLOCK_BYTES 32768

static void put_gzip(const uint8_t *data, size_t n, struct bytes *out)
{
    z_stream z = {.next_in = data, .avail_in = (uInt)n};
    assert_int_equal(deflateInit2(&z, 1, Z_DEFLATED, MAX_WBITS + 16, 8, Z_DEFAULT_STRATEGY), Z_OK);
    z.avail_out = (uInt)deflateBound(&z, n);
    z.next_out = bytes_reserve(out, z.avail_out);
    assert_int_equal(deflate(&z, Z_FINISH), Z_STREAM_END);
    out->len += z.total_out;
    assert_int_equal(deflateEnd(&z), Z_OK);
}

static void put_snappy(const uint8_t *data, size_t n, struct bytes *out)
{
    size_t len = snappy_max_compressed_length(n);
    char *to = (char *)bytes_reserve(out, len);
    assert_int_equal(snappy_compress((const char *)data, n, to, &len), SNAPPY_OK);
    out->len += len;
}

static void put_xerial(const uint8_t *data, size_t n, struct bytes *out)
{
    bytes_put(out, "\x82SNAPPY", 8);
    bytes_put_be32(out, 1);
    bytes_put_be32(out, 1);
    for (size_t at = 0; at < n; at += XERIAL_BLOCK_BYTES) {
        bytes_put_be32(out, 0);
        size_t start = out->len;
        put_snappy(data + at, MIN(n - at, XERIAL_BLOCK_BYTES), out);
        store_be32(out->data + start - 4, (uint32_t)(out->len - start));
    }
}

static void put_lz4(const uint8_t *data, size_t n, struct bytes *out)
{
    const LZ4F_preferences_t preferences = {.frameInfo.blockMode = LZ4F_blockIndependent};
    size_t room = LZ4F_compressFrameBound(n, &preferences);
    size_t len = LZ4F_compressFrame(bytes_reserve(out, room), room, data, n, &preferences);
    assert_false(LZ4F_isError(len));
    out->len += len;
}

static void put_zstd(const uint8_t *data, size_t n, bool states_size, struct bytes *out)
{
    ZSTD_CCtx *context = ZSTD_createCCtx();
    size_t room = ZSTD_compressBound(n);
    (void)ZSTD_CCtx_setParameter(context, ZSTD_c_contentSizeFlag, states_size);
    size_t len = ZSTD_compress2(context, bytes_reserve(out, room), room, data, n);
    assert_false(ZSTD_isError(len));
    out->len += len;
    (void)ZSTD_freeCCtx(context);
}

enum batch_codec encoder_codec(enum encoder encoder)
{
    static const enum batch_codec codecs[ENCODERS] = {
        BATCH_CODEC_NONE, BATCH_CODEC_GZIP, BATCH_CODEC_SNAPPY, BATCH_CODEC_SNAPPY,
        BATCH_CODEC_LZ4,  BATCH_CODEC_ZSTD, BATCH_CODEC_ZSTD,
    };
    return codecs[encoder];
}

void compress_bytes(enum encoder encoder, const uint8_t *data, size_t n, struct bytes *out)
{
    switch (encoder) {
    case ENCODER_GZIP:
        put_gzip(data, n, out);
        break;
    case ENCODER_SNAPPY:
        put_snappy(data, n, out);
        break;
    case ENCODER_XERIAL:
        put_xerial(data, n, out);
        break;
    case ENCODER_LZ4:
        put_lz4(data, n, out);
        break;
    case ENCODER_ZSTD:
    case ENCODER_ZSTD_STREAM:
        put_zstd(data, n, encoder == ENCODER_ZSTD, out);
        break;
    default:
        bytes_put(out, data, n);
    }
    assert_int_equal(bytes_error(out), 0);
}

void compress_batch(enum encoder encoder, struct bytes *batch)
{
    struct bytes out;
    bytes_init(&out, SIZE_MAX);
    bytes_put(&out, batch->data, BATCH_HEADER_SIZE);
    compress_bytes(encoder, batch->data + BATCH_HEADER_SIZE, batch->len - BATCH_HEADER_SIZE, &out);
    out.data[AT_ATTRIBUTES + 1] |= (uint8_t)encoder_codec(encoder);
    batch_seal(out.data, out.len);
    bytes_close(batch);
    *batch = out;
}
