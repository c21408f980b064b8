#include "views/schema/walk.h"

#include "views/priv.h"
#include "views/schema/catalog.h"

static int visit(const struct schema_walk *walk, const struct view_cursor *c, struct fold_txn *txn,
                 struct error *err)
{
    size_t len = 0;
    const uint8_t *key = view_cursor_key(c, &len) + VIEW_PREFIX_SIZE;
    len -= VIEW_PREFIX_SIZE;
    if (len == 0) { /* the partition's offset */
        return 0;
    }
    struct decoded_key decoded;
    struct walked_entry e = {.kv.txn = txn, .partition = fold_partition(txn), .first_byte = key[0]};
    e.kv.value = view_cursor_value(c, &e.kv.value_len);
    e.bytes = len + e.kv.value_len;
    if (schema_decode(walk->topic, key, len, &decoded)) {
        e.kv.parts = &decoded.key;
    }
    if (walk->table != NULL && (e.kv.parts == NULL || e.kv.parts->table != walk->table)) {
        return 0;
    }
    return walk->visit(walk->data, &e, err);
}

int schema_walk(const struct schema_walk *walk, uint32_t partition, struct error *err)
{
    uint8_t prefix[VIEW_PREFIX_SIZE + 1];
    size_t len = VIEW_PREFIX_SIZE;
    view_prefix(prefix, walk->topic, partition);
    if (walk->table != NULL && walk->table->tag_len > 0) {
        prefix[len++] = (uint8_t)walk->table->tag[0];
    }
    struct view_cursor *c = view_cursor_new_bulk(walk->store, prefix, len);
    if (c == NULL) {
        return error_set(err, WEIR_ENOMEM, "views: cursor");
    }
    struct fold_txn txn = {.arena = &txn.own};
    txn_init(&txn, NULL, walk->topic, partition);
    arena_init(&txn.own);
    int rc = 0;
    view_cursor_seek(c, prefix, len, false);
    for (; rc == 0 && view_cursor_valid(c); view_cursor_step(c, false)) {
        rc = visit(walk, c, &txn, err);
        arena_reset(&txn.own);
    }
    if (rc == 0) {
        rc = view_cursor_error(c, err);
    }
    arena_close(&txn.own);
    view_cursor_free(c);
    return rc;
}
