/* An LD_PRELOAD library that makes one block of one file unreadable, like a disk's pending sector.
 *
 *   WEIR_BAD_SECTOR    the file's device, its inode, and a position in the block
 *
 * A write of the whole block heals it, and so does a truncation or a hole. A write of a part fails,
 * because the kernel would read the rest first. The caller keeps the file open, so that no new file
 * gets its inode. */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#define BLOCK_BYTES 4096

/* Declares `next`, the function that this library hides. */
#define NEXT(name)                                                                                 \
    __typeof__(&(name)) next;                                                                      \
    void *symbol = dlsym(RTLD_NEXT, #name);                                                        \
    memcpy((void *)&next, (const void *)&symbol, sizeof(next))

static dev_t device;
static ino_t inode;
static off_t block_at;
static atomic_bool is_bad;

__attribute__((constructor)) static void read_setting(void)
{
    char *rest = getenv("WEIR_BAD_SECTOR");
    if (rest == NULL) {
        return;
    }
    device = strtoull(rest, &rest, 10);
    inode = strtoull(rest, &rest, 10);
    block_at = strtoll(rest, &rest, 10) / BLOCK_BYTES * BLOCK_BYTES;
    is_bad = true;
}

/* The end of the bad bytes in this file, or 0. */
static off_t bad_end(int fd)
{
    struct stat file;
    if (!is_bad || fstat(fd, &file) != 0 || file.st_dev != device || file.st_ino != inode) {
        return 0;
    }
    if (file.st_size <= block_at) {
        is_bad = false;
        return 0;
    }
    return MIN(file.st_size, block_at + BLOCK_BYTES);
}

/* As in Linux, a read ends before the block, and only one that begins in it fails. */
static bool shorten_read(int fd, off_t at, size_t *n)
{
    const off_t end = bad_end(fd);
    if (at >= end || at + (off_t)*n <= block_at) {
        return true;
    }
    if (at < block_at) {
        *n = (size_t)(block_at - at);
        return true;
    }
    errno = EIO;
    return false;
}

static bool may_write(int fd, off_t at, size_t n)
{
    const off_t end = bad_end(fd);
    if (at >= end || at + (off_t)n <= block_at) {
        return true;
    }
    if (at <= block_at && at + (off_t)n >= end) {
        is_bad = false;
        return true;
    }
    errno = EIO;
    return false;
}

static off_t position_of(int fd)
{
    return bad_end(fd) > 0 ? lseek(fd, 0, SEEK_CUR) : 0;
}

static size_t length_of(const struct iovec *parts, int n)
{
    size_t length = 0;
    for (int i = 0; i < n; i++) {
        length += parts[i].iov_len;
    }
    return length;
}

ssize_t read(int fd, void *buf, size_t nbytes)
{
    NEXT(read);
    return shorten_read(fd, position_of(fd), &nbytes) ? next(fd, buf, nbytes) : -1;
}

ssize_t pread(int fd, void *buf, size_t nbytes, off_t offset)
{
    NEXT(pread);
    return shorten_read(fd, offset, &nbytes) ? next(fd, buf, nbytes, offset) : -1;
}

ssize_t preadv(int fd, const struct iovec *iovec, int count, off_t offset)
{
    NEXT(preadv);
    if (count > 0 && bad_end(fd) > 0) {
        return pread(fd, iovec[0].iov_base, iovec[0].iov_len, offset);
    }
    return next(fd, iovec, count, offset);
}

ssize_t sendfile(int out_fd, int in_fd, off_t *offset, size_t count)
{
    NEXT(sendfile);
    const off_t at = offset != NULL ? *offset : position_of(in_fd);
    return shorten_read(in_fd, at, &count) ? next(out_fd, in_fd, offset, count) : -1;
}

/* Streams call the C library's own read. RocksDB uses them for its small files. */
static bool may_read_stream(FILE *stream, size_t n)
{
    const off_t end = bad_end(fileno(stream));
    if (end == 0 || ftello(stream) >= end || ftello(stream) + (off_t)n <= block_at) {
        return true;
    }
    stream->_flags |= _IO_ERR_SEEN;
    errno = EIO;
    return false;
}

size_t fread(void *ptr, size_t size, size_t n, FILE *stream)
{
    NEXT(fread);
    return may_read_stream(stream, size * n) ? next(ptr, size, n, stream) : 0;
}

size_t(fread_unlocked)(void *ptr, size_t size, size_t n, FILE *stream)
{
    NEXT(fread_unlocked);
    return may_read_stream(stream, size * n) ? next(ptr, size, n, stream) : 0;
}

ssize_t pwrite(int fd, const void *buf, size_t n, off_t offset)
{
    NEXT(pwrite);
    return may_write(fd, offset, n) ? next(fd, buf, n, offset) : -1;
}

ssize_t pwritev(int fd, const struct iovec *iovec, int count, off_t offset)
{
    NEXT(pwritev);
    return may_write(fd, offset, length_of(iovec, count)) ? next(fd, iovec, count, offset) : -1;
}

int ftruncate(int fd, off_t length)
{
    NEXT(ftruncate);
    const int rc = next(fd, length);
    (void)bad_end(fd); /* before the file grows again */
    return rc;
}

int fallocate(int fd, int mode, off_t offset, off_t len)
{
    NEXT(fallocate);
    const bool erases = (mode & (FALLOC_FL_PUNCH_HOLE | FALLOC_FL_ZERO_RANGE)) != 0;
    return !erases || may_write(fd, offset, (size_t)len) ? next(fd, mode, offset, len) : -1;
}

#define ALSO_64(name) __typeof__(name##64) name##64 __attribute__((alias(#name)))
ALSO_64(pread);
ALSO_64(preadv);
ALSO_64(sendfile);
ALSO_64(pwrite);
ALSO_64(pwritev);
ALSO_64(ftruncate);
ALSO_64(fallocate);
