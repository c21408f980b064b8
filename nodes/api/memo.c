#include "nodes/api/memo.h"

#include <stdlib.h>
#include <string.h>

struct entry {
    struct map_link link;
    struct list in_age;
    uint64_t end_ms;
    size_t size;
    const char *text; /* behind the key */
    char key[];
};

static void drop(struct memo *memo, struct entry *e)
{
    map_remove(&memo->by_key, &e->link);
    list_remove(&e->in_age);
    memo->bytes -= e->size;
    free(e);
}

static void drop_oldest(struct memo *memo, uint64_t now_ms)
{
    LIST_FOREACH_SAFE(it, next, &memo->by_age)
    {
        struct entry *e = list_entry(it, struct entry, in_age);
        if (e->end_ms > now_ms && memo->bytes <= MEMO_BYTES_MAX) {
            break;
        }
        drop(memo, e);
    }
}

void memo_put(struct memo *memo, const char *key, const char *text, uint64_t now_ms,
              uint64_t lifetime_ms)
{
    size_t key_size = strlen(key) + 1, text_size = strlen(text) + 1;
    struct entry *e = MAP_GET(&memo->by_key, key, struct entry, key);
    if (e != NULL) {
        drop(memo, e);
    }
    size_t size = sizeof(*e) + key_size + text_size;
    e = malloc(size);
    if (e == NULL) {
        return;
    }
    *e = (struct entry){.end_ms = now_ms + lifetime_ms, .size = size};
    memcpy(e->key, key, key_size);
    e->text = memcpy(e->key + key_size, text, text_size);
    if (memo->by_key.n == 0) {
        list_init(&memo->by_age);
    }
    map_add(&memo->by_key, &e->link, map_hash_text(key));
    list_push_back(&memo->by_age, &e->in_age);
    memo->bytes += size;
    drop_oldest(memo, now_ms);
}

const char *memo_get(const struct memo *memo, const char *key, uint64_t now_ms,
                     uint64_t *ret_left_ms)
{
    const struct entry *e = MAP_GET(&memo->by_key, key, struct entry, key);
    if (e == NULL || e->end_ms <= now_ms) {
        return NULL;
    }
    if (ret_left_ms != NULL) {
        *ret_left_ms = e->end_ms - now_ms;
    }
    return e->text;
}

void memo_close(struct memo *memo)
{
    MAP_FOREACH(it, &memo->by_key)
    {
        free(container_of(it, struct entry, link));
    }
    map_close(&memo->by_key);
    *memo = (struct memo){0};
}
