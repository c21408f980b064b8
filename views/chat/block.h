/* A block is one stored value with several consecutive items of a room. Pure.
 *
 *   u8 0xff      an item begins with its flags, which never have this value
 *   u8 1         version
 *   1 to CHAT_BLOCK_ITEMS times, with rising offsets:
 *     u64 offset
 *     u32 tag    of its nonce (nonces.h); 0: it has none, or the nonce has a key
 *     u32 length
 *     the item (tables.c)
 *
 * Integers are big endian. The checksums are those of the store and of snapshots. */
#ifndef VIEWS_CHAT_BLOCK_H
#define VIEWS_CHAT_BLOCK_H

#include "base/bytes.h"

/* A block is full at either limit. Reading or changing one item copies its block. */
#define CHAT_BLOCK_ITEMS 32
#define CHAT_BLOCK_BYTES 4096

struct chat_entry {
    int64_t offset;
    uint32_t tag;
    const uint8_t *item; /* borrowed */
    size_t len;
};

struct chat_block {
    unsigned n;
    struct chat_entry entries[CHAT_BLOCK_ITEMS];
};

bool chat_is_block(const uint8_t *value, size_t len);
/* A single item gives one entry at `key_offset`. WEIR_ECORRUPT. */
int chat_block_decode(const uint8_t *value, size_t len, int64_t key_offset,
                      struct chat_block *ret_block);
/* Both append to `block`. */
void chat_block_begin(struct bytes *block);
void chat_block_add(struct bytes *block, const struct chat_entry *entry);
/* NULL: none. */
struct chat_entry *chat_block_find(struct chat_block *block, int64_t offset);

#endif
