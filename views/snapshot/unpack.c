#include "views/snapshot/unpack.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include <zstd.h>
#include <zstd_errors.h>

#include "views/priv.h"
#include "views/state_hash.h"

#define WINDOW_LOG_MAX 23
#define STEP_BYTES     (128u << 10)
#define PENDING_MAX    (SNAPSHOT_ENTRY_HEADER + VIEW_KEY_MAX + VIEW_VALUE_MAX + STEP_BYTES)

struct snapshot_unpacker {
    struct snapshot snapshot;
    snapshot_entry_cb cb;
    void *data;
    ZSTD_DCtx *zstd;
    bool frame_ended;
    uint32_t chunks;
    struct bytes pending; /* decompressed, and not a whole entry yet */
    struct state_hash hash;
    uint8_t key[VIEW_KEY_MAX]; /* of the last entry, with the prefix */
    size_t key_len;
};

struct snapshot_unpacker *snapshot_unpacker_new(const struct snapshot *snapshot,
                                                snapshot_entry_cb cb, void *data)
{
    struct snapshot_unpacker *u = calloc(1, sizeof(*u));
    if (u == NULL) {
        return NULL;
    }
    u->zstd = ZSTD_createDCtx();
    if (u->zstd == NULL) {
        free(u);
        return NULL;
    }
    (void)ZSTD_DCtx_setParameter(u->zstd, ZSTD_d_windowLogMax, WINDOW_LOG_MAX);
    u->snapshot = *snapshot;
    u->cb = cb;
    u->data = data;
    bytes_init(&u->pending, PENDING_MAX);
    state_hash_begin(&u->hash);
    view_prefix(u->key, snapshot->topic, snapshot->partition);
    return u;
}

void snapshot_unpacker_free(struct snapshot_unpacker *unpacker)
{
    if (unpacker != NULL) {
        (void)ZSTD_freeDCtx(unpacker->zstd);
        bytes_close(&unpacker->pending);
        free(unpacker);
    }
}

static int corrupt(const struct snapshot_unpacker *u, const char *what, struct error *err)
{
    return error_set(err, WEIR_ECORRUPT, "snapshot of %s-%u at offset %" PRId64 ": %s",
                     view_topic_names[u->snapshot.topic], u->snapshot.partition, u->snapshot.offset,
                     what);
}

static int accept_entry(struct snapshot_unpacker *u, const uint8_t *key, size_t key_len,
                        size_t value_len, struct error *err)
{
    const uint8_t *value = key + key_len;
    bool first = u->hash.keys == 0;
    if (first &&
        (key_len != 0 || value_len != 8 || load_le64(value) != (uint64_t)u->snapshot.offset)) {
        return corrupt(u, "it does not begin with its offset", err);
    }
    if (!first &&
        key_compare(key, key_len, u->key + VIEW_PREFIX_SIZE, u->key_len - VIEW_PREFIX_SIZE) <= 0) {
        return corrupt(u, "its keys do not ascend", err);
    }
    if (u->hash.keys == u->snapshot.keys) {
        return corrupt(u, "it has more keys than its note", err);
    }
    memcpy(u->key + VIEW_PREFIX_SIZE, key, key_len);
    u->key_len = VIEW_PREFIX_SIZE + key_len;
    state_hash_add(&u->hash, u->key, u->key_len, value, value_len);
    if (!first && u->cb != NULL) {
        u->cb(u->data, u->key, u->key_len, value, value_len);
    }
    return 0;
}

/* Takes all whole entries out of `pending`. */
static int parse_entries(struct snapshot_unpacker *u, struct error *err)
{
    size_t at = 0;
    while (u->pending.len - at >= SNAPSHOT_ENTRY_HEADER) {
        const uint8_t *entry = u->pending.data + at;
        size_t key_len = load_le16(entry);
        size_t value_len = load_le32(entry + 2);
        size_t size = SNAPSHOT_ENTRY_HEADER + key_len + value_len;
        if (key_len > VIEW_KEY_MAX - VIEW_PREFIX_SIZE || value_len > VIEW_VALUE_MAX) {
            return corrupt(u, "an entry is too long", err);
        }
        if (size > u->pending.len - at) {
            break;
        }
        int rc = accept_entry(u, entry + SNAPSHOT_ENTRY_HEADER, key_len, value_len, err);
        if (rc != 0) {
            return rc;
        }
        at += size;
    }
    if (at > 0) {
        bytes_consume(&u->pending, at);
    }
    return 0;
}

int snapshot_unpacker_feed(struct snapshot_unpacker *unpacker, const uint8_t *chunk, size_t len,
                           struct error *err)
{
    struct snapshot_unpacker *u = unpacker;
    if (len < SNAPSHOT_CHUNK_HEADER || load_le32(chunk) != u->chunks) {
        return corrupt(u, "a chunk is missing", err);
    }
    u->chunks++;
    ZSTD_inBuffer in = {chunk, len, SNAPSHOT_CHUNK_HEADER};
    bool has_output = false; /* zstd may hold more than fitted */
    while (in.pos < in.size || has_output) {
        ZSTD_outBuffer out = {bytes_reserve(&u->pending, STEP_BYTES), STEP_BYTES, 0};
        if (u->frame_ended) {
            return corrupt(u, "bytes follow its end", err);
        }
        if (out.dst == NULL) {
            return error_set(err, WEIR_ENOMEM, "snapshot: out of memory");
        }
        size_t hint = ZSTD_decompressStream(u->zstd, &out, &in);
        if (ZSTD_getErrorCode(hint) == ZSTD_error_memory_allocation) {
            return error_set(err, WEIR_ENOMEM, "snapshot: out of memory");
        }
        if (ZSTD_isError(hint) != 0) {
            return corrupt(u, ZSTD_getErrorName(hint), err);
        }
        u->pending.len += out.pos;
        u->frame_ended = hint == 0;
        has_output = !u->frame_ended && out.pos == out.size;
        int rc = parse_entries(u, err);
        if (rc != 0) {
            return rc;
        }
    }
    return 0;
}

int snapshot_unpacker_end(struct snapshot_unpacker *unpacker, struct error *err)
{
    uint8_t hash[SNAPSHOT_HASH_SIZE];
    if (!unpacker->frame_ended || unpacker->pending.len > 0 || unpacker->hash.keys == 0 ||
        unpacker->chunks != unpacker->snapshot.chunks) {
        return corrupt(unpacker, "it is incomplete", err);
    }
    state_hash_end(&unpacker->hash, hash);
    if (memcmp(hash, unpacker->snapshot.hash, sizeof(hash)) != 0) {
        return corrupt(unpacker, "its hash is wrong", err);
    }
    return 0;
}
