/* Memory for the pictures of one stream, which its worker maps read-only.
 *
 * A picture is written once. The backlog, the worker and the part then refer to it in place. Bytes
 * stay while anybody holds them, and the pool while it has bytes or references. Without a pool, or
 * with a full one, pictures are copied as all other frames are. One thread. */
#ifndef MEDIA_POOL_POOL_H
#define MEDIA_POOL_POOL_H

#include "base/bytes.h"

#define POOL_BYTES (64u << 20) /* of address space; only what is in use takes memory */

struct pool;

/* With one reference. NULL: memory or descriptors are short. */
struct pool *pool_new(void);
struct pool *pool_ref(struct pool *p);
void pool_unref(struct pool *p); /* may be NULL */
/* Returns some unused memory to the system. Call it a few times a second. May be NULL. */
void pool_trim(struct pool *p);
/* Read-only; the pool keeps it. */
int pool_fd(const struct pool *p);

/* Holds `data` if it lies in the pool, else a copy. NULL: no pool, no room, or `len` is 0. */
const uint8_t *pool_hold(struct pool *p, const uint8_t *data, size_t len);
void pool_release(struct pool *p, const uint8_t *held, size_t len);

/* Room for `max` bytes: in the pool if possible, else on the heap. Only append to `bytes`. */
struct pool_buffer {
    struct bytes bytes;
    struct pool *pool; /* NULL: on the heap */
};
void pool_buffer_open(struct pool_buffer *b, struct pool *p, size_t max);
/* Idempotent, and safe on zeroed memory. */
void pool_buffer_close(struct pool_buffer *b);

/* The POOL_BYTES of a pool, in this process. Any thread. */
struct pool_view {
    const uint8_t *base; /* NULL: none */
};
struct pool_view pool_view_of(const struct pool *p);
/* Maps and closes the descriptor of a pool. Any other descriptor gives no view, and stays. */
struct pool_view pool_view_map(int fd);
bool pool_view_has(const struct pool_view *v, const uint8_t *data);

#endif
