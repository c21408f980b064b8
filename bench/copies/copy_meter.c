/* Preloaded into a node of any version, and into its workers. It counts the bytes that they copy,
 * in two numbers of 8 bytes in the file $COPY_METER/PID: in memory, and in system calls. A third
 * number counts their syncs. */
#undef _FORTIFY_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <limits.h>
#include <malloc.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <unistd.h>

enum place { IN_MEMORY, IN_KERNEL, SYNCS, PLACES };

static _Atomic uint64_t *counts;
static char **first_environment;

__attribute__((constructor)) static void open_meter(void)
{
    char path[PATH_MAX];
    const size_t size = PLACES * sizeof(*counts);
    (void)snprintf(path, sizeof(path), "%s/%d", getenv("COPY_METER"), getpid());
    int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    void *shared = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    if (shared == MAP_FAILED || ftruncate(fd, (off_t)size) != 0) {
        abort();
    }
    (void)close(fd);
    counts = shared;
    first_environment = environ;
}

/* A worker's environment would be empty. */
int execvp(const char *file, char *const argv[])
{
    return execvpe(file, argv, first_environment);
}

static void count(enum place place, ssize_t n)
{
    if (counts != NULL && n > 0) {
        counts[place] += (uint64_t)n;
    }
}

/* The disk reads a direct write from the caller's memory. */
static ssize_t unless_direct(int fd, ssize_t n)
{
    return (fcntl(fd, F_GETFL) & O_DIRECT) != 0 ? 0 : n;
}

#define FIND_REAL(name)                                                                            \
    static __typeof__(name) *real;                                                                 \
    if (real == NULL) {                                                                            \
        real = dlsym(RTLD_NEXT, #name);                                                            \
    }

#define COPY(name)                                                                                 \
    void *name(void *dest, const void *src, size_t n)                                              \
    {                                                                                              \
        FIND_REAL(name)                                                                            \
        count(IN_MEMORY, dest != src ? (ssize_t)n : 0);                                            \
        return real(dest, src, n);                                                                 \
    }

#define CALL(name, parameters, copied, ...)                                                        \
    ssize_t name parameters                                                                        \
    {                                                                                              \
        FIND_REAL(name)                                                                            \
        ssize_t done = real(__VA_ARGS__);                                                          \
        count(IN_KERNEL, copied);                                                                  \
        return done;                                                                               \
    }

#define SYNC(name)                                                                                 \
    int name(int fd)                                                                               \
    {                                                                                              \
        FIND_REAL(name)                                                                            \
        count(SYNCS, 1);                                                                           \
        return real(fd);                                                                           \
    }

SYNC(fsync)
SYNC(fdatasync)
COPY(memcpy)
COPY(memmove)
COPY(mempcpy)
CALL(read, (int fd, void *buf, size_t n), done, fd, buf, n)
CALL(recv, (int fd, void *buf, size_t n, int flags), done, fd, buf, n, flags)
CALL(recvmsg, (int fd, struct msghdr *m, int flags), done, fd, m, flags)
CALL(pread, (int fd, void *buf, size_t n, off_t at), done, fd, buf, n, at)
CALL(write, (int fd, const void *buf, size_t n), done, fd, buf, n)
CALL(writev, (int fd, const struct iovec *v, int n), done, fd, v, n)
CALL(send, (int fd, const void *buf, size_t n, int flags), done, fd, buf, n, flags)
CALL(sendmsg, (int fd, const struct msghdr *m, int flags), done, fd, m, flags)
CALL(pwrite, (int fd, const void *buf, size_t n, off_t at), done, fd, buf, n, at)
CALL(pwritev, (int fd, const struct iovec *v, int n, off_t at), unless_direct(fd, done), fd, v, n,
     at)

/* Fortified code calls this where it knows the room. */
void *checked_memcpy(void *dest, const void *src, size_t n, size_t room) __asm__("__memcpy_chk");
void *checked_memcpy(void *dest, const void *src, size_t n, size_t room)
{
    if (n > room) {
        abort();
    }
    return memcpy(dest, src, n);
}

void *realloc(void *ptr, size_t size)
{
    FIND_REAL(realloc)
    size_t had = malloc_usable_size(ptr);
    void *moved = real(ptr, size);
    count(IN_MEMORY, moved != ptr ? (ssize_t)had : 0);
    return moved;
}
