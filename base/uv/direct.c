#include "base/uv/direct.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/system/blocks.h"

#define BLOCK        BLOCKS_SIZE
#define BOUNCE_BYTES (1u << 20)
#define ZERO_BYTES   (256u << 10)
#define BULK_BYTES   (32u << 10) /* from here on, zeros cost a busy disk more than they save */
#define RANGES_MAX   32          /* of one system call */
#define NOWHERE      UINT64_MAX

static const uint8_t zeros[ZERO_BYTES] __attribute__((aligned(BLOCK)));

struct direct {
    int fd;              /* the file's own */
    int direct_fd;       /* -1: not opened yet */
    bool refused;        /* by the file system */
    uint64_t size;       /* of the file; 0: unknown */
    uint64_t written_to; /* every block below it has been written by us; grows only */
    uint64_t block_at;   /* position of `block`; NOWHERE: unknown */
    uint64_t n_writes;   /* since the file was opened, or had a bulk write on a busy disk */
    uint8_t *block;      /* the last one written, with which the next write starts */
};

struct direct *direct_new(int fd)
{
    struct direct *d = calloc(1, sizeof(*d));
    if (d != NULL) {
        *d = (struct direct){.fd = fd, .direct_fd = -1, .block_at = NOWHERE};
    }
    return d;
}

void direct_free(struct direct *d)
{
    if (d != NULL) {
        if (d->direct_fd >= 0) {
            (void)close(d->direct_fd);
        }
        free(d->block);
        free(d);
    }
}

void direct_forget(struct direct *d)
{
    if (d != NULL) {
        d->block_at = NOWHERE;
        d->written_to = d->size = 0;
    }
}

/* Opened with the first write: on a node with many partitions most files are never written. */
static bool ready(struct direct *d)
{
    char path[64];
    struct stat st;
    if (d->refused) {
        return false;
    }
    if (d->block == NULL && posix_memalign((void **)&d->block, BLOCK, BLOCK) != 0) {
        d->block = NULL;
        return false;
    }
    if (d->direct_fd < 0) {
        (void)snprintf(path, sizeof(path), "/proc/self/fd/%d", d->fd);
        d->direct_fd = open(path, O_WRONLY | O_DIRECT | O_CLOEXEC);
        d->refused = d->direct_fd < 0;
    }
    if (d->size == 0 && fstat(d->fd, &st) == 0) {
        d->size = (uint64_t)st.st_size;
    }
    return !d->refused;
}

static __thread uint8_t *buffer; /* one per thread */

void direct_thread_end(void)
{
    free(buffer);
    buffer = NULL;
}

static uint8_t *bounce_buffer(void)
{
    if (buffer == NULL && posix_memalign((void **)&buffer, BLOCK, BOUNCE_BYTES) != 0) {
        buffer = NULL;
    }
    return buffer;
}

/* Position in a request's memory. */
struct source {
    const struct iovec *iov;
    unsigned n;
    size_t at; /* in iov[0] */
};

/* At most the rest of iov[0]. */
static void source_skip(struct source *s, size_t n)
{
    s->at += n;
    if (s->at == s->iov->iov_len) {
        s->iov++;
        s->n--;
        s->at = 0;
    }
}

static size_t source_take(struct source *s, uint8_t *out, size_t room)
{
    size_t done = 0;
    while (s->n > 0 && done < room) {
        size_t left = s->iov->iov_len - s->at, n = left < room - done ? left : room - done;
        memcpy(out + done, (const uint8_t *)s->iov->iov_base + s->at, n);
        done += n;
        source_skip(s, n);
    }
    return done;
}

/* Reads the bytes before `offset` in its block. */
static int head_read(struct direct *d, uint64_t offset, uint8_t *out)
{
    size_t want = offset % BLOCK, done = 0;
    uint64_t at = offset - want;
    if (d->block != NULL && d->block_at == at) {
        memcpy(out, d->block, want);
        return 0;
    }
    while (done < want) {
        ssize_t n = pread(d->fd, out + done, want - done, (off_t)(at + done));
        if (n < 0 && errno == EINTR) {
            continue;
        }
        if (n <= 0) {
            return n < 0 ? error_from_errno(errno) : WEIR_EIO;
        }
        done += (size_t)n;
    }
    return 0;
}

/* Bytes for one write. Each range is aligned by the time it is written. */
struct ranges {
    struct iovec at[RANGES_MAX];
    unsigned n;
};

static void ranges_add(struct ranges *r, const uint8_t *data, size_t len)
{
    struct iovec *last = r->n > 0 ? &r->at[r->n - 1] : NULL;
    if (last != NULL && (uint8_t *)last->iov_base + last->iov_len == data) {
        last->iov_len += len;
    } else if (len > 0) {
        r->at[r->n++] = (struct iovec){(void *)(uintptr_t)data, len};
    }
}

/* Uses up the ranges. */
static int put(const struct direct *d, struct ranges *r, uint64_t at)
{
    struct iovec *rest = r->at;
    while (r->n > 0) {
        ssize_t rc = pwritev(d->direct_fd, rest, (int)r->n, (off_t)at);
        if (rc < 0 && errno == EINTR) {
            continue;
        }
        if (rc < 0) {
            return error_from_errno(errno);
        }
        if (rc == 0 || (size_t)rc % BLOCK != 0) { /* the next write would not be aligned */
            return WEIR_EIO;
        }
        size_t done = (size_t)rc;
        at += done;
        for (; r->n > 0 && done >= rest->iov_len; rest++, r->n--) {
            done -= rest->iov_len;
        }
        if (r->n > 0) {
            *rest = (struct iovec){(uint8_t *)rest->iov_base + done, rest->iov_len - done};
        }
    }
    return 0;
}

/* Number of zeros to add behind a write whose last block ends at `end`. It grows with the use of
 * the file, which may be opened for a single record. */
static size_t zeros_behind(struct direct *d, uint64_t end, size_t n)
{
    if (end <= d->written_to) {
        return 0;
    }
    uint64_t room = d->size > end ? (d->size - end) / BLOCK * BLOCK : 0;
    size_t want = n < ZERO_BYTES / 4 ? ZERO_BYTES : 0;
    want = want < d->n_writes * BLOCK ? want : (size_t)d->n_writes * BLOCK;
    want = want < room ? want : (size_t)room;
    d->written_to = end + want;
    return want;
}

bool direct_write(struct direct *d, const struct env_io *io, bool is_busy, int *ret_status)
{
    struct source s = {.iov = io->iov, .n = io->n_iov};
    if (bounce_buffer() == NULL || !ready(d)) {
        return false;
    }
    size_t have = io->offset % BLOCK; /* in the buffer */
    uint64_t at = io->offset - have;
    int rc = have > 0 ? head_read(d, io->offset, buffer) : 0;
    d->block_at = NOWHERE;
    while (rc == 0) {
        size_t n = source_take(&s, buffer + have, BOUNCE_BYTES - have);
        if (n == 0) {
            break;
        }
        size_t end = have + n, whole = (end + BLOCK - 1) / BLOCK * BLOCK;
        memset(buffer + end, 0, whole - end);
        if (is_busy && whole >= BULK_BYTES) {
            d->n_writes = 0;
        }
        struct ranges ranges = {0};
        ranges_add(&ranges, buffer, whole);
        ranges_add(&ranges, zeros, zeros_behind(d, at + whole, whole));
        rc = put(d, &ranges, at);
        if (rc != 0) {
            break;
        }
        if (end < whole) { /* the last piece: the next write continues in this block */
            memcpy(d->block, buffer + whole - BLOCK, BLOCK);
            d->block_at = at + whole - BLOCK;
        }
        at += whole;
        have = 0;
    }
    if (rc != 0) {
        direct_forget(d);
    }
    d->n_writes++;
    *ret_status = rc;
    return true;
}

/* The buffer starts with the bytes before `offset` in its block. Of bytes that lie in memory as
 * they will in their blocks, only the partial blocks are copied there. */
static int put_blocks(const struct direct *d, struct source *s, uint64_t offset, uint64_t end)
{
    struct ranges ranges = {0};
    size_t used = offset % BLOCK;
    uint64_t at = offset - used;
    int rc = 0;
    ranges_add(&ranges, buffer, used);
    while (rc == 0 && offset < end) {
        const uint8_t *data = (const uint8_t *)s->iov->iov_base + s->at;
        size_t n = MIN(s->iov->iov_len - s->at, end - offset);
        bool is_aligned = (uintptr_t)data % BLOCK == offset % BLOCK;
        if (is_aligned && offset % BLOCK == 0 && n >= BLOCK) {
            n = n / BLOCK * BLOCK;
            ranges_add(&ranges, data, n);
        } else {
            size_t room = is_aligned ? BLOCK - offset % BLOCK : BOUNCE_BYTES - used;
            n = MIN(n, room);
            memcpy(buffer + used, data, n);
            ranges_add(&ranges, buffer + used, n);
            used += n;
        }
        source_skip(s, n);
        offset += n;
        if (offset % BLOCK == 0 &&
            (offset == end || used == BOUNCE_BYTES || ranges.n == RANGES_MAX)) {
            rc = put(d, &ranges, at);
            at = offset;
            used = 0;
        }
    }
    return rc;
}

ssize_t direct_write_blocks(int fd, const struct iovec *iov, unsigned n, uint64_t offset)
{
    struct direct d = {.fd = fd, .direct_fd = fd, .block_at = NOWHERE};
    struct source source = {.iov = iov, .n = n};
    uint64_t end = offset;
    for (unsigned i = 0; i < n; i++) {
        end += iov[i].iov_len;
    }
    end -= end % BLOCK;
    if (end <= offset || bounce_buffer() == NULL || head_read(&d, offset, buffer) != 0 ||
        fcntl(fd, F_SETFL, O_DIRECT) != 0) {
        return 0;
    }
    int rc = put_blocks(&d, &source, offset, end);
    if (fcntl(fd, F_SETFL, 0) != 0) {
        return error_from_errno(errno);
    }
    if (rc == error_from_errno(EINVAL)) {
        return 0; /* the disk has larger blocks */
    }
    return rc == 0 ? (ssize_t)(end - offset) : rc;
}
