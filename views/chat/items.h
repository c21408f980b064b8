/* Finds and stores the items of a room, whether they have a key each or are in blocks (block.h).
 *
 * A block's key has the offset of its last item, so single items and blocks share one order. The
 * open block, which gets the next item, has the highest possible offset until it is closed. */
#ifndef VIEWS_CHAT_ITEMS_H
#define VIEWS_CHAT_ITEMS_H

#include "views/chat/block.h"
#include "views/chat/state.h"

#define CHAT_BLOCK_RULES VIEW_RULES_11
#define CHAT_OPEN_BLOCK  INT64_MAX

/* Where an item is stored. */
struct chat_place {
    const struct view_table *table;
    const char *room; /* borrowed */
    int64_t key_offset;
    bool is_in_block;
    struct chat_entry entry; /* in the txn's memory */
};

/* Among the newest items, or kept for replays. WEIR_ENOTFOUND: the place is one for replays. */
int chat_item_read(struct fold_txn *txn, const char *room, int64_t offset,
                   struct chat_place *ret_place);
/* An absent item has no record. */
int chat_item_get(struct fold_txn *txn, const char *room, int64_t offset,
                  struct chat_item *ret_item);
/* Stores an item at its place. Ignores item->record: `raw` is the packed record. */
int chat_item_put(struct fold_txn *txn, const struct chat_place *place,
                  const struct chat_item *item, const uint8_t *raw, size_t raw_len);

/* The newest items from an offset on, as view_scan. A callback that changes items may use only
 * the offsets. */
typedef int (*chat_entry_cb)(void *data, const struct chat_entry *entry);
int chat_items_scan(struct fold_txn *txn, const char *room, int64_t from, bool reverse,
                    chat_entry_cb cb, void *data);

/* Reads a key that must exist. The block borrows `value`. */
int chat_block_get(struct fold_txn *txn, const char *room, int64_t key_offset, struct bytes *value,
                   struct chat_block *ret_block);
int chat_block_put(struct fold_txn *txn, const char *room, int64_t key_offset,
                   const struct chat_entry *entries, unsigned n);

#endif
