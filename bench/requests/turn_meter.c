/* Preloaded into a node of any version. It keeps the most CPU time that a thread has used between
 * two polls, as nanoseconds in the 8 bytes of the file $TURN_METER. The reader resets them. */
#include <fcntl.h>
#include <signal.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static _Atomic uint64_t *longest_ns;
static _Thread_local uint64_t polled_ns;

__attribute__((constructor)) static void open_meter(void)
{
    const char *path = getenv("TURN_METER");
    int fd = path != NULL ? open(path, O_RDWR | O_CLOEXEC) : -1;
    void *shared = mmap(NULL, sizeof(*longest_ns), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    if (shared == MAP_FAILED) {
        abort();
    }
    (void)close(fd);
    longest_ns = shared;
}

static uint64_t cpu_ns(void)
{
    struct timespec t;
    (void)clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
    return (uint64_t)t.tv_sec * 1000000000u + (uint64_t)t.tv_nsec;
}

int epoll_pwait(int epfd, struct epoll_event *events, int maxevents, int timeout,
                const sigset_t *ss)
{
    uint64_t turn_ns = cpu_ns() - polled_ns;
    if (polled_ns != 0 && turn_ns > *longest_ns) {
        *longest_ns = turn_ns;
    }
    long n = syscall(SYS_epoll_pwait, epfd, events, maxevents, timeout, ss, _NSIG / 8);
    polled_ns = cpu_ns();
    return (int)n;
}

int epoll_wait(int epfd, struct epoll_event *events, int maxevents, int timeout)
{
    return epoll_pwait(epfd, events, maxevents, timeout, NULL);
}
