#include "proto/kafka/arena.h"

#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ALIGNMENT 8
#define BLOCK_MIN ((size_t)960) /* small enough for malloc's per-thread cache */
#define BLOCK_MAX ((size_t)64 * 1024)

struct kafka_arena_block {
    struct kafka_arena_block *next;
    size_t used, cap;
    _Alignas(ALIGNMENT) uint8_t data[];
};

void kafka_arena_init(struct kafka_arena *arena, size_t max)
{
    *arena = (struct kafka_arena){.max = max};
}

void kafka_arena_close(struct kafka_arena *arena)
{
    while (arena->blocks != NULL) {
        struct kafka_arena_block *block = arena->blocks;
        arena->blocks = block->next;
        free(block);
    }
    kafka_arena_init(arena, arena->max);
}

/* Blocks grow with the arena. A large allocation gets a block of its own, behind the one that is
 * being filled, so that at most a quarter of a block stays unused. */
static struct kafka_arena_block *add_block(struct kafka_arena *arena, size_t need)
{
    size_t room = arena->max > arena->size ? arena->max - arena->size : 0;
    if (need > room) {
        return NULL;
    }
    size_t cap = arena->size < BLOCK_MIN ? BLOCK_MIN : arena->size;
    if (cap > BLOCK_MAX) {
        cap = BLOCK_MAX;
    }
    bool is_own = need > cap / 4 || cap > room;
    if (is_own) {
        cap = need;
    }
    struct kafka_arena_block *block = malloc(sizeof(*block) + cap);
    if (block == NULL) {
        return NULL;
    }
    struct kafka_arena_block **link = &arena->blocks;
    if (is_own && *link != NULL) {
        link = &(*link)->next;
    }
    *block = (struct kafka_arena_block){.next = *link, .cap = cap};
    *link = block;
    arena->size += cap;
    return block;
}

void *kafka_arena_alloc(struct kafka_arena *arena, size_t count, size_t size)
{
    size_t len;
    if (__builtin_mul_overflow(count, size, &len) || len > SIZE_MAX / 2) {
        arena->failed = true;
        return NULL;
    }
    len = (len + ALIGNMENT - 1) / ALIGNMENT * ALIGNMENT;
    struct kafka_arena_block *block = arena->blocks;
    if (block == NULL || len > block->cap - block->used) {
        block = add_block(arena, len);
    }
    if (block == NULL) {
        arena->failed = true;
        return NULL;
    }
    uint8_t *memory = block->data + block->used;
    block->used += len;
    return memset(memory, 0, len);
}

void *kafka_arena_copy(struct kafka_arena *arena, const void *data, size_t len)
{
    void *copy = kafka_arena_alloc(arena, len + 1, 1);
    if (copy != NULL && len > 0) {
        memcpy(copy, data, len);
    }
    return copy;
}

char *kafka_arena_strdup(struct kafka_arena *arena, const char *text)
{
    return text == NULL ? NULL : kafka_arena_copy(arena, text, strlen(text));
}

char *kafka_arena_printf(struct kafka_arena *arena, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    int len = vsnprintf(NULL, 0, fmt, args);
    va_end(args);
    char *text = len < 0 ? NULL : kafka_arena_alloc(arena, (size_t)len + 1, 1);
    if (text != NULL) {
        va_start(args, fmt);
        (void)vsnprintf(text, (size_t)len + 1, fmt, args);
        va_end(args);
    }
    return text;
}
