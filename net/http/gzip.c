/* Gzip (RFC 1952) of complete bodies, and of bodies that grow at their end: pieces are compressed
 * once and joined. A piece ends with a full flush, so that it refers to nothing before it and ends
 * at a byte boundary. The only file that uses zlib. */
#include "net/http/gzip.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <zlib.h>

#include "base/bytes.h"
#include "net/http/streamed.h"

#define HEAD_SIZE   10
#define TAIL_SIZE   10 /* an empty last block, CRC-32, length */
#define LEVEL_LARGE 1  /* above SMALL_BYTES, to block the loop less */
#define LEVEL_SMALL 6
#define SMALL_BYTES 65536
#define GZIP_WINDOW (16 + MAX_WBITS) /* zlib then checks the head, the CRC-32 and the length */

/* Memory in proportion to the input: zlib clears it for every stream. */
static int window_bits(size_t n)
{
    int bits = 9;
    while (bits < 15 && ((size_t)1 << bits) < n) {
        bits++;
    }
    return bits;
}

/* Raw deflate of all n bytes, after `room` free bytes. NULL: out of memory. */
static uint8_t *deflate_all(const void *data, size_t n, size_t room, int flush, size_t *ret_len)
{
    z_stream z = {0};
    int bits = window_bits(n);
    int level = n > SMALL_BYTES ? LEVEL_LARGE : LEVEL_SMALL;
    if (deflateInit2(&z, level, Z_DEFLATED, -bits, bits < 13 ? bits - 6 : 8, Z_DEFAULT_STRATEGY) !=
        Z_OK) {
        return NULL;
    }
    size_t max = deflateBound(&z, n) + 16; /* and the flush */
    uint8_t *out = malloc(room + max + TAIL_SIZE);
    if (out != NULL) {
        z.next_in = (Bytef *)(uintptr_t)data;
        z.avail_in = (uInt)n;
        z.next_out = out + room;
        z.avail_out = (uInt)max;
        int rc = deflate(&z, flush);
        assert(rc == (flush == Z_FINISH ? Z_STREAM_END : Z_OK) && z.avail_in == 0);
        *ret_len = max - z.avail_out;
    }
    (void)deflateEnd(&z);
    return out;
}

static void put_head(uint8_t *out)
{
    static const uint8_t head[HEAD_SIZE] = {0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 255};
    memcpy(out, head, sizeof(head));
}

struct http_body *http_gzip(const void *data, size_t n)
{
    size_t len = 0;
    assert(n < UINT32_MAX / 2);
    uint8_t *out = deflate_all(data, n, HEAD_SIZE, Z_FINISH, &len);
    if (out == NULL) {
        return NULL;
    }
    put_head(out);
    store_le32(out + HEAD_SIZE + len, (uint32_t)crc32(0, data, (uInt)n));
    store_le32(out + HEAD_SIZE + len + 4, (uint32_t)n);
    return http_body_new(out, HEAD_SIZE + len + 8);
}

struct http_body *http_gunzip(const uint8_t *data, size_t n, size_t max)
{
    if (n < HEAD_SIZE + TAIL_SIZE || n > max || load_le32(data + n - 4) > max) {
        return NULL;
    }
    uint32_t len = load_le32(data + n - 4);
    uint8_t *out = malloc((size_t)len + 1);
    z_stream z = {.next_in = (Bytef *)(uintptr_t)data,
                  .avail_in = (uInt)n,
                  .next_out = out,
                  .avail_out = len};
    if (out == NULL || inflateInit2(&z, GZIP_WINDOW) != Z_OK) {
        free(out);
        return NULL;
    }
    bool is_whole = inflate(&z, Z_FINISH) == Z_STREAM_END && z.avail_in == 0;
    (void)inflateEnd(&z);
    if (!is_whole) {
        free(out);
        return NULL;
    }
    return http_body_new(out, len);
}

int http_gzip_piece(const void *data, size_t n, struct http_gzip_piece *ret)
{
    size_t len = 0;
    uint8_t *out = deflate_all(data, n, 0, Z_FULL_FLUSH, &len);
    if (out == NULL) {
        return WEIR_ENOMEM;
    }
    *ret = (struct http_gzip_piece){
        .data = out, .len = len, .crc32 = (uint32_t)crc32(0, data, (uInt)n), .n = n};
    return 0;
}

void http_gzip_begin(struct http_gzip_joint *joint, size_t expected)
{
    uint8_t head[HEAD_SIZE];
    *joint = (struct http_gzip_joint){.crc32 = (uint32_t)crc32(0, NULL, 0)};
    bytes_init(&joint->out, UINT32_MAX);
    bytes_expect(&joint->out, HEAD_SIZE + expected + TAIL_SIZE);
    put_head(head);
    bytes_put(&joint->out, head, sizeof(head));
}

void http_gzip_append(struct http_gzip_joint *joint, const struct http_gzip_piece *piece)
{
    bytes_put(&joint->out, piece->data, piece->len);
    joint->crc32 = (uint32_t)crc32_combine(joint->crc32, piece->crc32, (z_off_t)piece->n);
    joint->n += piece->n;
}

struct http_body *http_gzip_end(struct http_gzip_joint *joint)
{
    uint8_t tail[TAIL_SIZE] = {3, 0}; /* an empty last block, with fixed codes */
    store_le32(tail + 2, joint->crc32);
    store_le32(tail + 6, (uint32_t)joint->n);
    bytes_put(&joint->out, tail, sizeof(tail));
    if (bytes_error(&joint->out) != 0) {
        bytes_close(&joint->out);
        return NULL;
    }
    struct http_body *body = http_body_new(joint->out.data, joint->out.len); /* owns the memory */
    bytes_init(&joint->out, 0);
    return body;
}

struct http_body *http_gzip_join(const struct http_gzip_piece *pieces, unsigned n)
{
    struct http_gzip_joint joint;
    size_t len = 0;
    for (unsigned i = 0; i < n; i++) {
        len += pieces[i].len;
    }
    http_gzip_begin(&joint, len);
    for (unsigned i = 0; i < n; i++) {
        http_gzip_append(&joint, &pieces[i]);
    }
    return http_gzip_end(&joint);
}
