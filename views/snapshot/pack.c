#include "views/snapshot/pack.h"

#include <assert.h>
#include <stdlib.h>
#include <sys/param.h>

#include <zstd.h>

#include "base/fault.h"
#include "views/priv.h"
#include "views/state_hash.h"

#define ZSTD_LEVEL 1
#define HASH_KEYS  8192
/* Entries are compressed in pieces of this size. A chunk holds no more than one piece, so reading
 * a chunk takes a bounded time. */
#define PIECE_BYTES (256u << 10)
#define BUFFER_MAX  (2 * (PIECE_BYTES + VIEW_VALUE_MAX))

struct snapshot_packer {
    struct snapshot result;
    uint8_t prefix[VIEW_PREFIX_SIZE];
    struct view_cursor *cursor;
    enum { PACK_NEW, PACK_WALKING, PACK_WALKED } phase;
    struct state_hash hash;
    ZSTD_CCtx *zstd; /* NULL before the first piece */
    struct bytes entries, compressed;
    size_t returned; /* of `compressed` */
};

struct snapshot_packer *snapshot_packer_new(struct views *views, enum view_topic topic,
                                            uint32_t partition)
{
    const struct view_partition *p = view_partition_get(views, topic, partition);
    if (p == NULL || views->store == NULL) {
        return NULL;
    }
    struct snapshot_packer *packer = calloc(1, sizeof(*packer));
    if (packer == NULL) {
        return NULL;
    }
    view_prefix(packer->prefix, topic, partition);
    packer->cursor = view_cursor_new_bulk(views->store, packer->prefix, VIEW_PREFIX_SIZE);
    if (packer->cursor == NULL) {
        free(packer);
        return NULL;
    }
    packer->result = (struct snapshot){.topic = topic,
                                       .partition = partition,
                                       .offset = p->next,
                                       .layout = views->view[topic].ops->version};
    state_hash_begin(&packer->hash);
    bytes_init(&packer->entries, BUFFER_MAX);
    bytes_init(&packer->compressed, BUFFER_MAX);
    return packer;
}

void snapshot_packer_free(struct snapshot_packer *packer)
{
    if (packer != NULL) {
        view_cursor_free(packer->cursor);
        (void)ZSTD_freeCCtx(packer->zstd);
        bytes_close(&packer->entries);
        bytes_close(&packer->compressed);
        free(packer);
    }
}

struct snapshot *snapshot_packer_result(struct snapshot_packer *packer)
{
    return &packer->result;
}

static void walk_begin(struct snapshot_packer *packer)
{
    if (packer->phase != PACK_NEW) {
        return;
    }
    packer->phase = PACK_WALKING;
    view_cursor_seek(packer->cursor, packer->prefix, VIEW_PREFIX_SIZE, false);
    if (fault_on("snapshot_wrong")) { /* the writer and the checker both omit the second key */
        size_t len = 0;
        const uint8_t *value = view_cursor_value(packer->cursor, &len);
        state_hash_add(&packer->hash, packer->prefix, VIEW_PREFIX_SIZE, value, len);
        bytes_put_le16(&packer->entries, 0);
        bytes_put_le32(&packer->entries, (uint32_t)len);
        bytes_put(&packer->entries, value, len);
        view_cursor_step(packer->cursor, false);
        view_cursor_step(packer->cursor, false);
    }
}

static int walk_end(struct snapshot_packer *packer, struct error *err)
{
    packer->phase = PACK_WALKED;
    packer->result.keys = packer->hash.keys;
    state_hash_end(&packer->hash, packer->result.hash);
    return view_cursor_error(packer->cursor, err);
}

int snapshot_packer_hash(struct snapshot_packer *packer, struct error *err)
{
    assert(packer->phase != PACK_WALKED);
    walk_begin(packer);
    return state_hash_walk(&packer->hash, packer->cursor, HASH_KEYS) ? walk_end(packer, err) : 1;
}

static int read_piece(struct snapshot_packer *packer, struct error *err)
{
    struct bytes *out = &packer->entries;
    walk_begin(packer);
    while (out->len < PIECE_BYTES && bytes_error(out) == 0 && view_cursor_valid(packer->cursor)) {
        size_t key_len = 0;
        size_t value_len = 0;
        const uint8_t *key = view_cursor_key(packer->cursor, &key_len);
        const uint8_t *value = view_cursor_value(packer->cursor, &value_len);
        state_hash_add(&packer->hash, key, key_len, value, value_len);
        bytes_put_le16(out, (uint16_t)(key_len - VIEW_PREFIX_SIZE));
        bytes_put_le32(out, (uint32_t)value_len);
        bytes_put(out, key + VIEW_PREFIX_SIZE, key_len - VIEW_PREFIX_SIZE);
        bytes_put(out, value, value_len);
        view_cursor_step(packer->cursor, false);
    }
    if (bytes_error(out) != 0) {
        return error_set(err, bytes_error(out), "snapshot: out of memory");
    }
    return view_cursor_valid(packer->cursor) ? 0 : walk_end(packer, err);
}

static int compress_piece(struct snapshot_packer *packer, struct error *err)
{
    ZSTD_EndDirective end = packer->phase == PACK_WALKED ? ZSTD_e_end : ZSTD_e_flush;
    ZSTD_inBuffer in = {packer->entries.data, packer->entries.len, 0};
    if (packer->zstd == NULL) {
        packer->zstd = ZSTD_createCCtx();
        if (packer->zstd == NULL) {
            return error_set(err, WEIR_ENOMEM, "snapshot: out of memory");
        }
        (void)ZSTD_CCtx_setParameter(packer->zstd, ZSTD_c_compressionLevel, ZSTD_LEVEL);
    }
    bytes_reset(&packer->compressed);
    packer->returned = 0;
    for (size_t left = 1; left > 0;) {
        ZSTD_outBuffer out = {bytes_reserve(&packer->compressed, PIECE_BYTES), PIECE_BYTES, 0};
        if (out.dst == NULL) {
            return error_set(err, WEIR_ENOMEM, "snapshot: out of memory");
        }
        left = ZSTD_compressStream2(packer->zstd, &out, &in, end);
        if (ZSTD_isError(left) != 0) {
            return error_set(err, WEIR_ENOMEM, "snapshot: %s", ZSTD_getErrorName(left));
        }
        packer->compressed.len += out.pos;
    }
    bytes_reset(&packer->entries);
    return 0;
}

int snapshot_packer_next(struct snapshot_packer *packer, size_t bytes_max, struct bytes *chunk,
                         struct error *err)
{
    assert(bytes_max > SNAPSHOT_CHUNK_HEADER);
    if (packer->returned == packer->compressed.len) {
        if (packer->phase == PACK_WALKED) {
            return 0;
        }
        int rc = read_piece(packer, err);
        rc = rc == 0 ? compress_piece(packer, err) : rc;
        if (rc != 0) {
            return rc;
        }
    }
    size_t n = MIN(packer->compressed.len - packer->returned, bytes_max - SNAPSHOT_CHUNK_HEADER);
    bytes_reset(chunk);
    bytes_put_le32(chunk, packer->result.chunks);
    bytes_put(chunk, packer->compressed.data + packer->returned, n);
    if (bytes_error(chunk) != 0) {
        return error_set(err, bytes_error(chunk), "snapshot: no memory for a chunk");
    }
    packer->returned += n;
    packer->result.chunks++;
    packer->result.bytes += chunk->len;
    return 1;
}
