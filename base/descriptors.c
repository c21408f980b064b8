#include "base/descriptors.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <sys/resource.h>
#include <unistd.h>

#define RESERVED 32

static struct {
    pthread_mutex_t lock;
    int fds[RESERVED];
    unsigned n, max; /* current and wanted number */
    bool all_lent;   /* only descriptors_take_back refills it */
} reserve = {.lock = PTHREAD_MUTEX_INITIALIZER};

uint64_t descriptors_choose(uint64_t soft, uint64_t hard)
{
    uint64_t most = hard < DESCRIPTORS_MAX ? hard : DESCRIPTORS_MAX;
    return most == 0 ? soft : most;
}

void descriptors_raise(void)
{
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit) == 0) {
        limit.rlim_cur = descriptors_choose(limit.rlim_cur, limit.rlim_max);
        (void)setrlimit(RLIMIT_NOFILE, &limit);
    }
}

static void refill(void)
{
    while (reserve.n < reserve.max) {
        int fd = open("/dev/null", O_RDONLY | O_CLOEXEC);
        if (fd < 0) {
            return;
        }
        reserve.fds[reserve.n++] = fd;
    }
}

void descriptors_reserve(void)
{
    pthread_mutex_lock(&reserve.lock);
    reserve.max = RESERVED;
    refill();
    pthread_mutex_unlock(&reserve.lock);
}

int descriptors_open(const char *path, int flags, mode_t mode)
{
    /* Without the lock, which the loops need while this waits for a disk. */
    int fd = open(path, flags, mode);
    int saved = errno;
    pthread_mutex_lock(&reserve.lock);
    while (fd < 0 && saved == EMFILE && reserve.n > 0) {
        (void)close(reserve.fds[--reserve.n]);
        fd = open(path, flags, mode);
        saved = errno;
    }
    if (fd >= 0 && !reserve.all_lent) {
        refill();
    }
    pthread_mutex_unlock(&reserve.lock);
    errno = saved;
    return fd;
}

bool descriptors_lend(void)
{
    pthread_mutex_lock(&reserve.lock);
    bool any = reserve.n > 0;
    if (any) {
        (void)close(reserve.fds[--reserve.n]);
        reserve.all_lent = reserve.n == 0;
    }
    pthread_mutex_unlock(&reserve.lock);
    return any;
}

bool descriptors_take_back(void)
{
    pthread_mutex_lock(&reserve.lock);
    reserve.all_lent = false;
    refill();
    bool all = reserve.n == reserve.max;
    pthread_mutex_unlock(&reserve.lock);
    return all;
}

bool descriptors_ran_out(int status)
{
    return status == -EMFILE || status == -ENFILE;
}

uint32_t descriptors_share(enum descriptor_use use)
{
    static const unsigned reserves[] = {
        [DESCRIPTORS_HTTP] = 4,
        [DESCRIPTORS_RTMP] = 3,
        [DESCRIPTORS_LOG] = 2,
    };
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur > UINT32_MAX) {
        return UINT32_MAX;
    }
    rlim_t n = limit.rlim_cur, step = n <= 4096 ? n / 16 : 256 + (n - 4096) / 128;
    return (uint32_t)(n - reserves[use] * step);
}
