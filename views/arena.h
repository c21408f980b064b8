/* Memory for one batch: allocated in pieces, freed all at once. Loop thread only. */
#ifndef VIEWS_ARENA_H
#define VIEWS_ARENA_H

#include <stdbool.h>
#include <stddef.h>

struct arena_chunk;
struct arena {
    struct arena_chunk *chunks; /* newest first */
    size_t used;                /* bytes allocated since the reset */
    size_t chunk_size;          /* 0: the default, which suits a batch */
    bool failed;                /* an allocation failed since the reset */
};

void arena_init(struct arena *a);
void arena_close(struct arena *a);
/* Frees everything, but keeps one chunk for reuse. */
void arena_reset(struct arena *a);
/* Aligned for anything; not zeroed; NULL: out of memory. */
void *arena_alloc(struct arena *a, size_t n);
/* A copy of n bytes, with a NUL behind them. */
void *arena_copy(struct arena *a, const void *data, size_t n);

#endif
