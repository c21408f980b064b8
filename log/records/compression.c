#include "log/records/compression.h"

#include <lz4frame.h>
#include <snappy-c.h>
#include <string.h>
#include <sys/param.h>
#include <zstd.h>
#include <zstd_errors.h>
#define ZLIB_CONST
#include <zlib.h>

#define ROOM_MIN (16U << 10)

#define GZIP_ONLY (MAX_WBITS + 16) /* inflateInit2: expect gzip's header */

#define XERIAL_MAGIC       "\x82SNAPPY"
#define XERIAL_MAGIC_SIZE  8 /* with its terminating zero */
#define XERIAL_HEADER_SIZE 16

#define LZ4_MAGIC       0x184D2204U
#define LZ4_AT_FLAGS    4
#define LZ4_INDEPENDENT 0x20U

#define ZSTD_AT_FLAGS       4
#define ZSTD_AT_WINDOW      5
#define ZSTD_SINGLE_SEGMENT 0x20U
#define ZSTD_WINDOW_128_MIB 0x88U

/* Reserves room for about `wanted` more bytes, or what the limit leaves: maybe none. */
static int make_room(struct bytes *out, size_t wanted, size_t *ret_room)
{
    *ret_room = MIN(MAX(wanted, ROOM_MIN), out->max - out->len);
    (void)bytes_reserve(out, *ret_room);
    return bytes_error(out);
}

/* Why a streaming decoder made no progress. */
static int stalled(size_t room)
{
    return room == 0 ? WEIR_ETOOBIG : WEIR_ECORRUPT;
}

/* --- gzip --- */

static int inflate_members(z_stream *z, struct bytes *out)
{
    for (;;) {
        size_t room;
        int rc = make_room(out, MIN(out->len, UINT32_MAX), &room);
        if (rc != 0) {
            return rc;
        }
        z->next_out = out->data + out->len;
        z->avail_out = (uInt)room;
        int status = inflate(z, Z_NO_FLUSH);
        out->len += room - z->avail_out;
        if (status == Z_STREAM_END && z->avail_in == 0) {
            return 0;
        }
        if (status == Z_STREAM_END) {
            status = inflateReset(z);
        }
        if (status == Z_BUF_ERROR) {
            return stalled(room);
        }
        if (status != Z_OK) {
            return status == Z_MEM_ERROR ? WEIR_ENOMEM : WEIR_ECORRUPT;
        }
    }
}

static int decode_gzip(const uint8_t *data, size_t n, struct bytes *out)
{
    z_stream z = {.next_in = data, .avail_in = (uInt)n};
    if (inflateInit2(&z, GZIP_ONLY) != Z_OK) {
        return WEIR_ENOMEM;
    }
    int rc = inflate_members(&z, out);
    (void)inflateEnd(&z);
    return rc;
}

/* --- snappy --- */

static int decode_snappy_block(const uint8_t *data, size_t n, struct bytes *out)
{
    size_t len;
    if (snappy_uncompressed_length((const char *)data, n, &len) != SNAPPY_OK) {
        return WEIR_ECORRUPT;
    }
    uint8_t *to = bytes_reserve(out, len);
    if (bytes_error(out) != 0) {
        return bytes_error(out);
    }
    if (snappy_uncompress((const char *)data, n, (char *)to, &len) != SNAPPY_OK) {
        return WEIR_ECORRUPT;
    }
    out->len += len;
    return 0;
}

/* Behind xerial's header, each block follows its length. */
static int decode_snappy(const uint8_t *data, size_t n, struct bytes *out)
{
    if (n < XERIAL_HEADER_SIZE || memcmp(data, XERIAL_MAGIC, XERIAL_MAGIC_SIZE) != 0) {
        return decode_snappy_block(data, n, out);
    }
    struct cursor c;
    int rc = 0;
    cursor_init(&c, data + XERIAL_HEADER_SIZE, n - XERIAL_HEADER_SIZE);
    while (rc == 0 && cursor_left(&c) > 0) {
        uint32_t len = cursor_be32(&c);
        const uint8_t *block = cursor_take(&c, len);
        rc = cursor_ok(&c) ? decode_snappy_block(block, len, out) : WEIR_ECORRUPT;
    }
    return rc;
}

/* --- lz4 --- */

static int decode_lz4_frame(LZ4F_dctx *context, const uint8_t *data, size_t n, struct bytes *out)
{
    for (;;) {
        size_t room;
        int rc = make_room(out, out->len, &room);
        if (rc != 0) {
            return rc;
        }
        size_t written = room, read = n;
        size_t more = LZ4F_decompress(context, out->data + out->len, &written, data, &read, NULL);
        if (LZ4F_isError(more)) {
            return WEIR_ECORRUPT;
        }
        out->len += written;
        data += read;
        n -= read;
        if (more == 0) {
            return n == 0 ? 0 : WEIR_ECORRUPT;
        }
        if (written == 0 && read == 0) {
            return stalled(room);
        }
    }
}

static int decode_lz4(const uint8_t *data, size_t n, struct bytes *out)
{
    LZ4F_dctx *context;
    if (n <= LZ4_AT_FLAGS || load_le32(data) != LZ4_MAGIC ||
        (data[LZ4_AT_FLAGS] & LZ4_INDEPENDENT) == 0) {
        return WEIR_ECORRUPT;
    }
    if (LZ4F_isError(LZ4F_createDecompressionContext(&context, LZ4F_VERSION))) {
        return WEIR_ENOMEM;
    }
    int rc = decode_lz4_frame(context, data, n, out);
    (void)LZ4F_freeDecompressionContext(context);
    return rc;
}

/* --- zstd --- */

/* In one step, which needs no memory for the frame's window. A frame that does not state its size
 * is decoded again with more room. */
static int decode_zstd_frame(ZSTD_DCtx *context, const uint8_t *data, size_t n, struct bytes *out)
{
    unsigned long long stated = ZSTD_getFrameContentSize(data, n);
    if (stated != ZSTD_CONTENTSIZE_UNKNOWN && stated > out->max - out->len) {
        return stated == ZSTD_CONTENTSIZE_ERROR ? WEIR_ECORRUPT : WEIR_ETOOBIG;
    }
    size_t room = stated == ZSTD_CONTENTSIZE_UNKNOWN ? 8 * n : (size_t)stated;
    for (;; room *= 4) {
        int rc = make_room(out, room, &room);
        if (rc != 0) {
            return rc;
        }
        size_t len = ZSTD_decompressDCtx(context, out->data + out->len, room, data, n);
        if (!ZSTD_isError(len)) {
            out->len += len;
            return 0;
        }
        if (ZSTD_getErrorCode(len) != ZSTD_error_dstSize_tooSmall) {
            return WEIR_ECORRUPT;
        }
        if (room == out->max - out->len) {
            return WEIR_ETOOBIG;
        }
    }
}

/* Readers that decode a stream refuse larger windows. */
static bool is_usual_zstd_frame(const uint8_t *data, size_t n)
{
    return n > ZSTD_AT_WINDOW && load_le32(data) == ZSTD_MAGICNUMBER &&
           ((data[ZSTD_AT_FLAGS] & ZSTD_SINGLE_SEGMENT) != 0 ||
            data[ZSTD_AT_WINDOW] <= ZSTD_WINDOW_128_MIB);
}

static int decode_zstd(const uint8_t *data, size_t n, struct bytes *out)
{
    ZSTD_DCtx *context = ZSTD_createDCtx();
    int rc = context != NULL ? 0 : WEIR_ENOMEM;
    while (rc == 0 && n > 0) {
        size_t len = is_usual_zstd_frame(data, n) ? ZSTD_findFrameCompressedSize(data, n) : 0;
        if (len == 0 || ZSTD_isError(len)) {
            rc = WEIR_ECORRUPT;
            break;
        }
        rc = decode_zstd_frame(context, data, len, out);
        data += len;
        n -= len;
    }
    (void)ZSTD_freeDCtx(context);
    return rc;
}

/* --- All codecs --- */

static const struct {
    const char *name;
    int (*decode)(const uint8_t *data, size_t n, struct bytes *out);
} codecs[] = {
    [BATCH_CODEC_NONE] = {"none", NULL},
    [BATCH_CODEC_GZIP] = {"gzip", decode_gzip},
    [BATCH_CODEC_SNAPPY] = {"snappy", decode_snappy},
    [BATCH_CODEC_LZ4] = {"lz4", decode_lz4},
    [BATCH_CODEC_ZSTD] = {"zstd", decode_zstd},
};

const char *compression_name(enum batch_codec codec)
{
    return codecs[codec].name;
}

int compression_decode(enum batch_codec codec, const void *data, size_t n, struct bytes *out)
{
    if (codecs[codec].decode == NULL) {
        bytes_put(out, data, n);
        return bytes_error(out);
    }
    return codecs[codec].decode(data, n, out);
}
