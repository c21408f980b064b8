/* The pool is divided into blocks, which count their holders. Pictures fill a block in a row, and
 * leave in about that order. The lowest free blocks are used first, so few pages are touched. */
#include "media/pool/pool.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

#define BLOCK_BYTES  ((size_t)256 << 10)
#define BLOCKS       (POOL_BYTES / BLOCK_BYTES)
#define SPARE_BLOCKS 8
#define SEALS        (F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_SEAL)

struct pool {
    uint8_t *base;
    int fd;
    size_t refs;       /* each hold is one */
    size_t next, end;  /* the free rest of the newest block */
    size_t n_resident; /* the blocks from this one on take no memory */
    size_t n_used;
    uint32_t holders[BLOCKS];
};

/* --- The file --- */

/* -1: failed. */
static int file_new(void)
{
    struct rlimit limit;
    if (getrlimit(RLIMIT_FSIZE, &limit) != 0 || limit.rlim_cur < POOL_BYTES) {
        return -1; /* ftruncate would end the process */
    }
    int fd = memfd_create("weir-pictures", MFD_CLOEXEC | MFD_ALLOW_SEALING);
    if (fd >= 0 && (ftruncate(fd, POOL_BYTES) != 0 || fcntl(fd, F_ADD_SEALS, SEALS) != 0)) {
        (void)close(fd);
        return -1;
    }
    return fd;
}

struct pool *pool_new(void)
{
    char path[32];
    struct pool *p = calloc(1, sizeof(*p));
    int writable = p != NULL ? file_new() : -1;
    if (writable < 0) {
        free(p);
        return NULL;
    }
    /* A mapping of a read-only descriptor can never be made writable. */
    (void)snprintf(path, sizeof(path), "/proc/self/fd/%d", writable);
    p->fd = open(path, O_RDONLY | O_CLOEXEC);
    p->base = mmap(NULL, POOL_BYTES, PROT_READ | PROT_WRITE, MAP_SHARED, writable, 0);
    p->refs = 1;
    (void)close(writable);
    if (p->fd < 0 || p->base == MAP_FAILED) {
        pool_unref(p);
        return NULL;
    }
    return p;
}

struct pool *pool_ref(struct pool *p)
{
    p->refs++;
    return p;
}

void pool_unref(struct pool *p)
{
    if (p == NULL || --p->refs > 0) {
        return;
    }
    if (p->base != MAP_FAILED) {
        (void)munmap(p->base, POOL_BYTES);
    }
    if (p->fd >= 0) {
        (void)close(p->fd);
    }
    free(p);
}

int pool_fd(const struct pool *p)
{
    return p->fd;
}

/* --- Blocks --- */

/* One block a call: an encoder can't make the node take and return much memory in a loop. */
void pool_trim(struct pool *p)
{
    if (p == NULL || p->n_resident <= 2 * p->n_used + SPARE_BLOCKS ||
        p->holders[p->n_resident - 1] > 0) {
        return;
    }
    p->n_resident--;
    p->end = p->next; /* it may be the newest block */
    (void)madvise(p->base + p->n_resident * BLOCK_BYTES, BLOCK_BYTES, MADV_REMOVE);
}

/* A lack of memory shows here, and not as a signal at the first write. Linux before 5.14 does not
 * know the advice. */
static bool make_resident(struct pool *p, size_t n_blocks)
{
    for (; p->n_resident < n_blocks; p->n_resident++) {
        uint8_t *block = p->base + p->n_resident * BLOCK_BYTES;
        if (madvise(block, BLOCK_BYTES, MADV_POPULATE_WRITE) != 0 && errno != EINVAL) {
            return false;
        }
    }
    return true;
}

static bool find_room(struct pool *p, size_t len)
{
    size_t end = 0, room = 0;
    for (; end < BLOCKS && room < len; end++) {
        room = p->holders[end] == 0 ? room + BLOCK_BYTES : 0;
    }
    if (room < len || !make_resident(p, end)) {
        return false;
    }
    p->end = end * BLOCK_BYTES;
    p->next = p->end - room;
    return true;
}

static void add_holder(struct pool *p, size_t at, size_t len)
{
    assert(len <= POOL_BYTES - at);
    for (size_t i = at / BLOCK_BYTES; i * BLOCK_BYTES < at + len; i++) {
        p->n_used += p->holders[i]++ == 0;
    }
    p->refs++;
}

static uint8_t *allocate(struct pool *p, size_t len)
{
    if (p == NULL || len == 0 || (len > p->end - p->next && !find_room(p, len))) {
        return NULL;
    }
    uint8_t *room = p->base + p->next;
    add_holder(p, p->next, len);
    p->next += len;
    return room;
}

const uint8_t *pool_hold(struct pool *p, const uint8_t *data, size_t len)
{
    if (p != NULL && len > 0 && pool_view_has(&(struct pool_view){p->base}, data)) {
        add_holder(p, (size_t)(data - p->base), len);
        return data;
    }
    uint8_t *room = allocate(p, len);
    return room != NULL ? memcpy(room, data, len) : NULL;
}

void pool_release(struct pool *p, const uint8_t *held, size_t len)
{
    size_t at = (size_t)(held - p->base);
    for (size_t i = at / BLOCK_BYTES; i * BLOCK_BYTES < at + len; i++) {
        assert(p->holders[i] > 0);
        p->n_used -= --p->holders[i] == 0;
    }
    pool_unref(p);
}

/* --- Buffers --- */

void pool_buffer_open(struct pool_buffer *b, struct pool *p, size_t max)
{
    *b = (struct pool_buffer){.bytes = {.data = allocate(p, max), .max = max}};
    if (b->bytes.data != NULL) {
        b->bytes.cap = max;
        b->pool = p;
    }
}

void pool_buffer_close(struct pool_buffer *b)
{
    if (b->pool != NULL) {
        pool_release(b->pool, b->bytes.data, b->bytes.max);
    } else {
        bytes_close(&b->bytes);
    }
    *b = (struct pool_buffer){0};
}

/* --- Views --- */

struct pool_view pool_view_of(const struct pool *p)
{
    return (struct pool_view){p->base};
}

struct pool_view pool_view_map(int fd)
{
    int seals = fcntl(fd, F_GET_SEALS);
    if (seals < 0 || (seals & SEALS) != SEALS) {
        return (struct pool_view){NULL};
    }
    const uint8_t *base = mmap(NULL, POOL_BYTES, PROT_READ, MAP_SHARED, fd, 0);
    (void)close(fd);
    return (struct pool_view){base != MAP_FAILED ? base : NULL};
}

bool pool_view_has(const struct pool_view *v, const uint8_t *data)
{
    return v->base != NULL && (uintptr_t)data - (uintptr_t)v->base < POOL_BYTES;
}
