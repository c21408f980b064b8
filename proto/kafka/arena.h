/* Memory for one request and its response: many small allocations that are freed together.
 *
 * An allocation beyond the limit returns NULL and sets `failed`, which stays set. The owner can so
 * test once, before it sends the response. One thread at a time. */
#ifndef PROTO_KAFKA_ARENA_H
#define PROTO_KAFKA_ARENA_H

#include <stdbool.h>
#include <stddef.h>

struct kafka_arena {
    struct kafka_arena_block *blocks; /* the first one is being filled */
    size_t size, max;                 /* bytes taken from malloc, and their limit */
    bool failed;
};

/* Allocates nothing yet. */
void kafka_arena_init(struct kafka_arena *arena, size_t max);
/* Frees everything. The arena can be used again. */
void kafka_arena_close(struct kafka_arena *arena);

/* `count` zeroed elements, aligned to 8 bytes. Not NULL for a count of 0. */
void *kafka_arena_alloc(struct kafka_arena *arena, size_t count, size_t size);
/* A copy with a NUL behind it. */
void *kafka_arena_copy(struct kafka_arena *arena, const void *data, size_t len);
/* NULL for NULL. */
char *kafka_arena_strdup(struct kafka_arena *arena, const char *text);
char *kafka_arena_printf(struct kafka_arena *arena, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

#endif
