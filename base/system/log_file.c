#include "base/system/log_file.h"

#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define SECOND_NS    INT64_C(1000000000)
#define PATIENCE_NS  (SECOND_NS / 10) /* in each second */
#define EXIT_WAIT_NS (2 * SECOND_NS)

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t queued = PTHREAD_COND_INITIALIZER;
static pthread_cond_t written = PTHREAD_COND_INITIALIZER;
static struct {
    int fd;
    struct metric *dropped;
    char bytes[LOG_FILE_QUEUE_BYTES]; /* the thread reads the start while callers append */
    size_t len;
    uint64_t written_bytes, overdue_bytes; /* positions in all output */
    int64_t second, waited_ns;
} queue;

static int64_t now_ns(void)
{
    struct timespec now;
    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * SECOND_NS + now.tv_nsec;
}

static void write_lines(size_t len)
{
    const ssize_t n = write(queue.fd, queue.bytes, len);
    for (size_t i = n > 0 ? (size_t)n : 0; i < len; i++) {
        metric_add(queue.dropped, queue.bytes[i] == '\n');
    }
}

static void *run(void *unused)
{
    (void)pthread_setname_np(pthread_self(), "weir-stderr");
    (void)pthread_mutex_lock(&lock);
    for (;;) {
        while (queue.len == 0) {
            (void)pthread_cond_wait(&queued, &lock);
        }
        const size_t len = queue.len;
        (void)pthread_mutex_unlock(&lock);
        write_lines(len);
        (void)pthread_mutex_lock(&lock);
        queue.len -= len;
        queue.written_bytes += len;
        memmove(queue.bytes, queue.bytes + len, queue.len);
        (void)pthread_cond_broadcast(&written);
    }
    return unused;
}

/* With the lock. */
static void await_lines(int64_t deadline_ns)
{
    const struct timespec deadline = {deadline_ns / SECOND_NS, deadline_ns % SECOND_NS};
    const uint64_t end = queue.written_bytes + queue.len;
    while (queue.written_bytes < end) {
        if (pthread_cond_clockwait(&written, &lock, CLOCK_MONOTONIC, &deadline) != 0) {
            queue.overdue_bytes = end;
            return;
        }
    }
}

static void await_briefly(void)
{
    const int64_t began_ns = now_ns();
    if (queue.second != began_ns / SECOND_NS) {
        queue.second = began_ns / SECOND_NS;
        queue.waited_ns = 0;
    }
    if (queue.written_bytes >= queue.overdue_bytes && queue.waited_ns < PATIENCE_NS) {
        await_lines(began_ns + PATIENCE_NS - queue.waited_ns);
        queue.waited_ns += now_ns() - began_ns;
    }
}

static void flush_at_exit(void)
{
    (void)pthread_mutex_lock(&lock);
    await_lines(now_ns() + EXIT_WAIT_NS);
    (void)pthread_mutex_unlock(&lock);
}

bool log_file_start(int fd, struct metric *dropped)
{
    pthread_t thread;
    sigset_t all;
    sigset_t before;
    queue.fd = fd;
    queue.dropped = dropped;
    /* A thread that waits for a disk would delay a signal's handler. */
    (void)sigfillset(&all);
    (void)pthread_sigmask(SIG_SETMASK, &all, &before);
    const int rc = pthread_create(&thread, NULL, run, NULL);
    (void)pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (rc != 0) {
        return false;
    }
    (void)pthread_detach(thread);
    (void)atexit(flush_at_exit);
    return true;
}

void log_file_put(const char *line, size_t len)
{
    (void)pthread_mutex_lock(&lock);
    if (len > sizeof(queue.bytes) - queue.len) {
        metric_add(queue.dropped, 1);
    } else {
        memcpy(queue.bytes + queue.len, line, len);
        queue.len += len;
        (void)pthread_cond_signal(&queued);
        await_briefly();
    }
    (void)pthread_mutex_unlock(&lock);
}
