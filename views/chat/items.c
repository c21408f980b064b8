#include "views/chat/items.h"

#include <string.h>

#include "views/chat/memory.h"

int chat_block_get(struct fold_txn *txn, const char *room, int64_t key_offset, struct bytes *value,
                   struct chat_block *ret_block)
{
    int rc = view_read_into(txn, KEY(chat_items, room, key_offset), value);
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? WEIR_ECORRUPT : rc;
    }
    return chat_block_decode(value->data, value->len, key_offset, ret_block);
}

int chat_block_put(struct fold_txn *txn, const char *room, int64_t key_offset,
                   const struct chat_entry *entries, unsigned n)
{
    struct bytes value;
    bytes_init(&value, FOLD_VALUE_MAX);
    chat_block_begin(&value);
    for (unsigned i = 0; i < n; i++) {
        chat_block_add(&value, &entries[i]);
    }
    return view_put_bytes(txn, KEY(chat_items, room, key_offset), &value);
}

/* --- One item --- */

static int take_offset(void *offset, const struct stored_key *kv)
{
    *(int64_t *)offset = stored_number(kv, "offset");
    return 1;
}

/* The offset in the only key that may have this item, which is below the end of the blocks. */
static int find_block(struct fold_txn *txn, const char *room, int64_t offset, int64_t *ret_offset)
{
    int rc = chat_scan_from(txn, KEY(chat_items, room, offset), take_offset, ret_offset);
    if (rc == 0) {
        return WEIR_ECORRUPT;
    }
    return rc < 0 ? rc : 0;
}

/* Looks only at one key, which becomes the place's. WEIR_ENOTFOUND. */
static int read_at(struct fold_txn *txn, int64_t key_offset, int64_t offset,
                   struct chat_place *place)
{
    struct chat_memory *memory = fold_state(txn);
    struct bytes *value = &memory->value;
    struct chat_block block;
    place->key_offset = key_offset;
    int rc = view_read_into(txn, KEY(*place->table, place->room, key_offset), value);
    if (rc == 0) {
        rc = chat_block_decode(value->data, value->len, key_offset, &block);
    }
    if (rc != 0) {
        return rc;
    }
    const struct chat_entry *entry = chat_block_find(&block, offset);
    if (entry == NULL) {
        return WEIR_ENOTFOUND;
    }
    uint8_t *copy = fold_alloc(txn, entry->len);
    if (copy == NULL) {
        return WEIR_ENOMEM;
    }
    place->entry = *entry;
    place->entry.item = memcpy(copy, entry->item, entry->len);
    place->is_in_block = chat_is_block(value->data, value->len);
    if (place->is_in_block) {
        memory->hint = (struct chat_block_hint){.first = block.entries[0].offset,
                                                .last = block.entries[block.n - 1].offset,
                                                .key_offset = key_offset};
    }
    return 0;
}

static int read_newest(struct fold_txn *txn, const char *room, int64_t offset,
                       struct chat_place *place)
{
    const struct chat_memory *memory = fold_state(txn);
    struct chat_room state;
    int64_t key_offset = offset;
    int rc = chat_room_get(txn, room, &state);
    if (rc != 0) {
        return rc;
    }
    bool may_be_in_block = offset >= state.kept_from && offset < state.blocks.end;
    if (may_be_in_block && offset >= memory->hint.first && offset <= memory->hint.last) {
        key_offset = memory->hint.key_offset;
    }
    rc = read_at(txn, key_offset, offset, place);
    if (rc == WEIR_ENOTFOUND && may_be_in_block && state.blocks.n_open > 0) {
        rc = read_at(txn, CHAT_OPEN_BLOCK, offset, place); /* most reads are of new items */
    }
    if (rc != WEIR_ENOTFOUND || !may_be_in_block) {
        return rc;
    }
    rc = find_block(txn, room, offset, &key_offset);
    return rc == 0 ? read_at(txn, key_offset, offset, place) : rc;
}

int chat_item_read(struct fold_txn *txn, const char *room, int64_t offset,
                   struct chat_place *ret_place)
{
    *ret_place = (struct chat_place){.table = &chat_items, .room = room};
    int rc = read_newest(txn, room, offset, ret_place);
    if (rc != WEIR_ENOTFOUND) {
        return rc;
    }
    ret_place->table = &chat_old_items;
    return read_at(txn, offset, offset, ret_place);
}

int chat_item_get(struct fold_txn *txn, const char *room, int64_t offset,
                  struct chat_item *ret_item)
{
    struct chat_place place;
    *ret_item = (struct chat_item){0};
    int rc = chat_item_read(txn, room, offset, &place);
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? 0 : rc;
    }
    return chat_item_decode(txn, &place.entry, ret_item);
}

int chat_item_put(struct fold_txn *txn, const struct chat_place *place,
                  const struct chat_item *item, const uint8_t *raw, size_t raw_len)
{
    struct chat_memory *memory = fold_state(txn);
    struct chat_entry entry;
    struct chat_block block;
    int rc = chat_item_encode(txn, item, raw, raw_len, &entry);
    if (rc != 0) {
        return rc;
    }
    if (!place->is_in_block) {
        return view_write(txn, KEY(*place->table, place->room, place->key_offset), entry.item,
                          entry.len);
    }
    rc = chat_block_get(txn, place->room, place->key_offset, &memory->value, &block);
    if (rc != 0) {
        return rc;
    }
    struct chat_entry *old = chat_block_find(&block, item->offset);
    if (old == NULL) {
        return WEIR_ECORRUPT;
    }
    entry.tag = old->tag;
    *old = entry;
    return chat_block_put(txn, place->room, place->key_offset, block.entries, block.n);
}

/* --- Scans --- */

struct item_scan {
    int64_t from;
    bool reverse;
    chat_entry_cb cb;
    void *data;
};

static int scan_value(void *data, const struct stored_key *kv)
{
    const struct item_scan *s = data;
    struct chat_block block;
    int rc = chat_block_decode(kv->value, kv->value_len, stored_number(kv, "offset"), &block);
    for (unsigned i = 0; rc == 0 && i < block.n; i++) {
        const struct chat_entry *e = &block.entries[s->reverse ? block.n - 1 - i : i];
        if (s->reverse ? e->offset <= s->from : e->offset >= s->from) {
            rc = s->cb(s->data, e);
        }
    }
    return rc;
}

int chat_items_scan(struct fold_txn *txn, const char *room, int64_t from, bool reverse,
                    chat_entry_cb cb, void *data)
{
    struct item_scan s = {.from = from, .reverse = reverse, .cb = cb, .data = data};
    struct chat_room state = {0};
    int rc = reverse ? chat_room_get(txn, room, &state) : 0;
    if (rc != 0) {
        return rc;
    }
    /* The first item of a reverse scan may be in a block with a higher key. */
    if (from >= state.kept_from && from < state.blocks.end) {
        rc = find_block(txn, room, from, &from);
    } else if (from >= state.blocks.end && state.blocks.n_open > 0) {
        from = CHAT_OPEN_BLOCK;
    }
    if (rc != 0) {
        return rc;
    }
    const struct view_range range = {
        .prefix = KEY(chat_items, room), .from = KEY(chat_items, room, from), .reverse = reverse};
    return view_scan_range(txn, range, scan_value, &s);
}
