#include "nodes/api/memo.h"

#include <stdlib.h>
#include <string.h>

struct entry {
    struct lru_entry cached;
    const char *text; /* behind the key */
    char key[];
};

LRU_KIND(memos, "api_lookups");

void memo_put(struct memo *memo, const char *key, const char *text, uint64_t now_ms,
              uint64_t lifetime_ms)
{
    size_t key_size = strlen(key) + 1, text_size = strlen(text) + 1;
    struct entry *e = lru_peek(&memo->texts, key);
    if (e != NULL) {
        lru_drop(&memo->texts, &e->cached);
    }
    size_t size = sizeof(*e) + key_size + text_size;
    e = malloc(size);
    if (e == NULL) {
        return;
    }
    *e = (struct entry){.cached.expires_at = now_ms + lifetime_ms};
    memcpy(e->key, key, key_size);
    e->text = memcpy(e->key + key_size, text, text_size);
    if (memo->texts.kind == NULL) {
        lru_init(&memo->texts, &memos, LRU_UNLIMITED, MEMO_BYTES_MAX);
    }
    lru_insert(&memo->texts, &e->cached, e->key, size);
    lru_expire(&memo->texts, now_ms);
    lru_trim(&memo->texts, NULL);
}

const char *memo_get(const struct memo *memo, const char *key, uint64_t now_ms,
                     uint64_t *ret_left_ms)
{
    const struct entry *e = lru_peek(&memo->texts, key);
    if (e == NULL || e->cached.expires_at <= now_ms) {
        return NULL;
    }
    if (ret_left_ms != NULL) {
        *ret_left_ms = e->cached.expires_at - now_ms;
    }
    return e->text;
}

void memo_close(struct memo *memo)
{
    lru_clear(&memo->texts);
}
