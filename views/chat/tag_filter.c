#include "views/chat/tag_filter.h"

#include <stdalign.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "views/name.h"
#include "views/text.h"

/* A tag sets one bit in each word of one cache line. */
#define LINE_WORDS 8
#define LINE_BYTES 64
/* A full filter lets 0.1 % of the missing tags pass. With many rooms filters shrink, up to 8 %. */
#define TAGS_PER_LINE     32
#define TAGS_PER_LINE_MAX 80
#define USES_PER_MOVE     16 /* a move in the list touches three other filters */
#define SPARE_TAGS        1024
#define FIBONACCI         0x9e3779b97f4a7c15U

struct tag_filter {
    struct lru_entry cached;
    uint32_t partition, n_lines, n_tags, n_tags_max, n_uses;
    char room[NAME_LEN_MAX + 1];
    alignas(LINE_BYTES) uint64_t words[];
};

LRU_KIND(filters, "chat_nonce_filters");

static size_t size_of(size_t n_lines)
{
    return sizeof(struct tag_filter) + n_lines * LINE_BYTES;
}

void tag_filters_init(struct lru *all, size_t bytes_max)
{
    lru_init(all, &filters, LRU_UNLIMITED, bytes_max);
}

void tag_filter_free(struct lru *all, struct tag_filter *f)
{
    lru_drop(all, &f->cached);
}

struct tag_filter *tag_filter_find(struct lru *all, uint32_t partition, const char *room)
{
    MAP_FIND(it, &all->by_key, map_hash_text(room))
    {
        struct tag_filter *f = container_of(it, struct tag_filter, cached.link);
        if (f->partition == partition && strcmp(f->room, room) == 0) {
            if (++f->n_uses % USES_PER_MOVE == 0) {
                lru_touch(all, &f->cached);
            }
            return f;
        }
    }
    return NULL;
}

struct tag_filter *tag_filter_new(struct lru *all, uint32_t partition, const char *room,
                                  uint32_t n_tags)
{
    uint32_t hash = map_hash_text(room);
    /* The hash lets equally busy rooms fill up at different times. */
    uint32_t n_tags_max = n_tags + n_tags / 4 + SPARE_TAGS + hash % SPARE_TAGS;
    size_t share = all->bytes_max / 4 * 3 / (all->n + 1) / LINE_BYTES;
    size_t n_lines = MIN(n_tags_max / TAGS_PER_LINE, share);
    n_lines = MAX(n_lines, n_tags_max / TAGS_PER_LINE_MAX);
    size_t size = size_of(n_lines);
    struct tag_filter *f = size <= all->bytes_max ? aligned_alloc(LINE_BYTES, size) : NULL;
    if (f == NULL) {
        return NULL;
    }
    memset(f, 0, size);
    f->partition = partition;
    f->n_lines = (uint32_t)n_lines;
    f->n_tags_max = n_tags_max;
    text_copy(f->room, sizeof(f->room), room);
    lru_add(all, &f->cached, f->room, size);
    return f;
}

static uint64_t mix(uint32_t tag)
{
    uint64_t x = tag * FIBONACCI;
    x = (x ^ x >> 32) * FIBONACCI;
    return x ^ x >> 32;
}

static size_t first_word(const struct tag_filter *f, uint64_t mixed)
{
    return ((mixed >> 48) * f->n_lines >> 16) * LINE_WORDS;
}

void tag_filter_add(struct tag_filter *f, uint32_t tag)
{
    uint64_t mixed = mix(tag);
    uint64_t *line = f->words + first_word(f, mixed);
    for (unsigned i = 0; i < LINE_WORDS; i++, mixed >>= 6) {
        line[i] |= 1ULL << (mixed & 63);
    }
    f->n_tags++;
}

bool tag_filter_may_have(const struct tag_filter *f, uint32_t tag)
{
    uint64_t mixed = mix(tag), all_set = 1;
    const uint64_t *line = f->words + first_word(f, mixed);
    for (unsigned i = 0; i < LINE_WORDS; i++, mixed >>= 6) {
        all_set &= line[i] >> (mixed & 63);
    }
    return all_set != 0;
}

bool tag_filter_is_full(const struct tag_filter *f)
{
    return f->n_tags >= f->n_tags_max;
}
