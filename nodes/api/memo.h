/* Texts that this node remembers for a while, so that it need not ask another node again. Beyond
 * MEMO_BYTES_MAX, the oldest ones go. A zeroed memo is empty. Times are of one steady clock. */
#ifndef NODES_API_MEMO_H
#define NODES_API_MEMO_H

#include "base/limits/lru.h"

#define MEMO_BYTES_MAX (16u << 20)

struct memo {
    struct lru texts;
};

/* Replaces the key's text. Without memory, the key has none afterwards. */
void memo_put(struct memo *memo, const char *key, const char *text, uint64_t now_ms,
              uint64_t lifetime_ms);
/* NULL: there is none. The text is valid until the next change. `ret_left_ms` may be NULL. */
const char *memo_get(const struct memo *memo, const char *key, uint64_t now_ms,
                     uint64_t *ret_left_ms);
void memo_close(struct memo *memo);

#endif
