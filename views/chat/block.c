#include "views/chat/block.h"

#include "base/error.h"

#define MARK       0xff
#define VERSION    1
#define ENTRY_HEAD 16

bool chat_is_block(const uint8_t *value, size_t len)
{
    return len > 0 && value[0] == MARK;
}

int chat_block_decode(const uint8_t *value, size_t len, int64_t key_offset,
                      struct chat_block *ret_block)
{
    struct cursor c;
    unsigned n = 0;
    int64_t previous = -1;
    if (!chat_is_block(value, len)) {
        ret_block->n = 1;
        ret_block->entries[0] =
            (struct chat_entry){.offset = key_offset, .item = value, .len = len};
        return 0;
    }
    cursor_init(&c, value + 1, len - 1);
    if (cursor_u8(&c) != VERSION) {
        return WEIR_ECORRUPT;
    }
    while (n == 0 || cursor_left(&c) > 0) {
        const uint8_t *head = cursor_take(&c, ENTRY_HEAD);
        if (head == NULL || n == CHAT_BLOCK_ITEMS) {
            return WEIR_ECORRUPT;
        }
        struct chat_entry *e = &ret_block->entries[n++];
        e->offset = (int64_t)load_be64(head);
        e->tag = load_be32(head + 8);
        e->len = load_be32(head + 12);
        e->item = cursor_take(&c, e->len);
        if (!cursor_ok(&c) || e->len == 0 || e->offset <= previous || e->offset > key_offset) {
            return WEIR_ECORRUPT;
        }
        previous = e->offset;
    }
    ret_block->n = n;
    return 0;
}

void chat_block_begin(struct bytes *block)
{
    bytes_put_u8(block, MARK);
    bytes_put_u8(block, VERSION);
}

void chat_block_add(struct bytes *block, const struct chat_entry *entry)
{
    uint8_t head[ENTRY_HEAD];
    store_be64(head, (uint64_t)entry->offset);
    store_be32(head + 8, entry->tag);
    store_be32(head + 12, (uint32_t)entry->len);
    bytes_put(block, head, sizeof(head));
    bytes_put(block, entry->item, entry->len);
}

struct chat_entry *chat_block_find(struct chat_block *block, int64_t offset)
{
    for (unsigned i = 0; i < block->n; i++) {
        if (block->entries[i].offset == offset) {
            return &block->entries[i];
        }
    }
    return NULL;
}
