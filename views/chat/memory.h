/* What the chat view keeps in memory. It only saves work: no result depends on it. */
#ifndef VIEWS_CHAT_MEMORY_H
#define VIEWS_CHAT_MEMORY_H

#include "base/bytes.h"
#include "views/chat/tag_filter.h"

/* The block that was read last. The next item is often in it too, and then needs no cursor. */
struct chat_block_hint {
    int64_t first, last, key_offset;
};

struct chat_memory {
    struct lru filters;
    struct chat_block_hint hint;
    struct bytes value, page; /* reused by each access to an item, and to a page of tags */
};

#endif
