/* Short cuts of the real env: they are taken, and keep the order of bytes and callbacks. */
#include <fcntl.h>
#include <pthread.h>
#include <sched.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <uv.h>

#include <cmocka.h>

#include "base/env_call.h"
#include "base/env_uv.h"
#include "base/uv/priv.h"

#define RUN_UNTIL(condition)                                                                       \
    while (!(condition)) {                                                                         \
        (void)uv_run(&loop, UV_RUN_ONCE);                                                          \
    }

static uv_loop_t loop;
static struct env *env;
static uint8_t bytes[32 << 20]; /* more than a socket takes */
static struct {
    struct env_stream *near, *far;
    struct env_file *file;
    struct env_send sends[4];
    bool connected, closed, written;
    unsigned n_sends, n_completed, n_uv_writes;
    size_t sent, received, disk_bytes;
    sem_t release;
    unsigned n_released;
    pthread_t synced_by;
    off_t uncached;
} t;

int __real_uv_write(uv_write_t *req, uv_stream_t *s, const uv_buf_t *bufs, unsigned n,
                    uv_write_cb cb);
int __wrap_uv_write(uv_write_t *req, uv_stream_t *s, const uv_buf_t *bufs, unsigned n,
                    uv_write_cb cb);
int __wrap_uv_write(uv_write_t *req, uv_stream_t *s, const uv_buf_t *bufs, unsigned n,
                    uv_write_cb cb)
{
    t.n_uv_writes++;
    return __real_uv_write(req, s, bufs, n, cb);
}

int __wrap_fdatasync(int fd);
int __wrap_fdatasync(int fd)
{
    (void)fd;
    t.synced_by = pthread_self();
    return 0;
}

int __wrap_posix_fadvise(int fd, off_t from, off_t len, int advice);
int __wrap_posix_fadvise(int fd, off_t from, off_t len, int advice)
{
    (void)fd;
    (void)advice;
    t.uncached = len == 0 ? -1 : from + len;
    return 0;
}

ssize_t __real_pwritev(int fd, const struct iovec *iov, int n, off_t at);
ssize_t __wrap_pwritev(int fd, const struct iovec *iov, int n, off_t at);
ssize_t __wrap_pwritev(int fd, const struct iovec *iov, int n, off_t at)
{
    ssize_t written = __real_pwritev(fd, iov, n, at);
    t.disk_bytes += (size_t)written;
    return written;
}

/* The file system of /tmp may refuse O_DIRECT. */
int __wrap_open(const char *path, int flags, ...);
int __wrap_open(const char *path, int flags, ...)
{
    return openat(AT_FDCWD, path, flags & ~O_DIRECT, 0600);
}

static void on_read(struct env_stream *stream, const uint8_t *data, size_t n, int status)
{
    (void)stream;
    assert_true(status < 0 || memcmp(data, bytes + t.received, n) == 0);
    t.received += n;
}

static void on_accept(struct env_listener *listener, struct env_stream *stream)
{
    t.far = stream;
    env_stream_read_start(stream, on_read);
    env_listener_close(listener);
}

static void on_connected(struct env_stream *stream, int status)
{
    (void)stream;
    assert_int_equal(status, 0);
    t.connected = true;
}

static int setup(void **state)
{
    (void)state;
    struct env_listener *listener;
    char path[] = "/tmp/weir-env-XXXXXX";
    memset(&t, 0, sizeof(t));
    assert_int_equal(uv_loop_init(&loop), 0);
    assert_int_equal(env_uv_new(&loop, &env, NULL), 0);
    assert_int_equal(close(mkstemp(path)), 0);
    assert_int_equal(env_file_open(env, path, ENV_OPEN_WRITE, &t.file, NULL), 0);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(env_listen(env, "127.0.0.1", 0, on_accept, NULL, &listener, NULL), 0);
    uint16_t port = env_listener_port(listener);
    assert_int_equal(env_connect(env, "127.0.0.1", port, on_connected, NULL, &t.near, NULL), 0);
    RUN_UNTIL(t.connected && t.far != NULL);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    if (!t.closed) {
        env_stream_close(t.near, NULL, NULL);
    }
    env_stream_close(t.far, NULL, NULL);
    env_file_close(t.file);
    env_uv_free(env);
    return uv_loop_close(&loop);
}

static void on_sent(struct env_send *send, int status)
{
    assert_int_equal(status, 0);
    assert_false(t.closed);
    assert_ptr_equal(send, &t.sends[t.n_completed++]);
}

static void send_next(size_t n, env_send_cb cb)
{
    uint8_t *from = bytes + t.sent;
    const struct iovec iov[] = {{from, 1}, {from, 0}, {from + 1, n - 2}, {from + n - 1, 1}};
    env_random(env, from, n);
    t.sent += n;
    env_stream_send(t.near, &t.sends[t.n_sends++], iov, 4, cb);
}

static void send__that_fits_is_not_queued_and_completes_later(void **state)
{
    (void)state;
    send_next(100, on_sent);
    send_next(100, on_sent);
    assert_int_equal(t.n_completed, 0);
    RUN_UNTIL(t.n_completed == 2 && t.received == t.sent);
    assert_int_equal(t.n_uv_writes, 0);
}

static void send__that_fits_in_part_keeps_the_order(void **state)
{
    (void)state;
    send_next(100, on_sent);
    send_next(sizeof(bytes) - 300, on_sent);
    send_next(100, on_sent);
    RUN_UNTIL(t.n_completed == 3 && t.received == t.sent);
    send_next(100, on_sent);
    RUN_UNTIL(t.n_completed == 4 && t.received == t.sent);
    assert_int_equal(t.n_uv_writes, 2);
}

static void on_closed(void *data)
{
    (void)data;
    t.closed = true;
}

static void send_and_close(struct env_send *send, int status)
{
    on_sent(send, status);
    send_next(100, t.n_sends == 1 ? send_and_close : on_sent);
    if (t.n_sends == 3) { /* at the end of a turn, right before libuv closes handles */
        env_stream_close(t.near, on_closed, NULL);
    }
}

static void send__completes_before_the_close(void **state)
{
    (void)state;
    send_next(100, send_and_close);
    RUN_UNTIL(t.closed);
    assert_int_equal(t.n_completed, 3);
}

static void read_now__passes_what_has_arrived_and_does_not_wait(void **state)
{
    (void)state;
    env_stream_read_stop(t.far);
    env_stream_read_now(t.far, on_read);
    assert_int_equal(t.received, 0);
    send_next(300000, on_sent);
    while (t.received < t.sent || t.n_completed == 0) {
        (void)uv_run(&loop, UV_RUN_NOWAIT);
        env_stream_read_now(t.far, on_read);
    }
}

static void on_written(struct env_io *io, int status)
{
    (void)io;
    assert_int_equal(status, 0);
    t.written = true;
}

static void write_file(size_t offset, size_t n, bool uncache)
{
    const struct iovec iov = {bytes, n};
    struct env_io io = {
        .iov = &iov, .n_iov = 1, .offset = offset, .sync = true, .uncache = uncache};
    t.written = false;
    env_file_write(t.file, &io, on_written);
    RUN_UNTIL(t.written);
}

static bool all_threads_sleep(void)
{
    struct io_pool *pool = &env_uv_of(env)->pool;
    pthread_mutex_lock(&pool->lock);
    bool all = pool->n_sleeping == IO_THREADS;
    pthread_mutex_unlock(&pool->lock);
    return all;
}

static void start_threads(void)
{
    write_file(0, 10, false);
    while (!all_threads_sleep()) { /* one that is still starting would take a write */
        (void)sched_yield();
    }
}

static void writes_in_turn__stay_on_one_thread(void **state)
{
    (void)state;
    start_threads();
    write_file(0, 10, false);
    pthread_t first = t.synced_by;
    for (unsigned i = 0; i < 100; i++) {
        write_file(0, 10, false);
        assert_true(pthread_equal(first, t.synced_by));
    }
}

static void uncache__spares_an_incomplete_last_page(void **state)
{
    (void)state;
    size_t page = (size_t)getpagesize();
    write_file(0, 10, true);
    write_file(10, page, false);
    assert_int_equal(t.uncached, 0);
    write_file(10 + page, page, true);
    assert_int_equal(t.uncached, 2 * page);
}

/* Appends 100 times n bytes to a new log file. Returns the bytes written, in percent of those. */
static size_t log_written_percent(size_t n)
{
    char path[] = "/tmp/weir-env-XXXXXX";
    env_file_close(t.file);
    assert_int_equal(close(mkstemp(path)), 0);
    assert_int_equal(env_file_open(env, path, ENV_OPEN_WRITE | ENV_OPEN_APPEND, &t.file, NULL), 0);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(env_file_allocate(t.file, 100 * n, NULL), 0);
    t.disk_bytes = 0;
    for (size_t i = 0; i < 100; i++) {
        write_file(i * n, n, false);
    }
    return t.disk_bytes / n;
}

static int occupy_thread(struct env_call *call)
{
    (void)call;
    return sem_wait(&t.release);
}

static void on_released(struct env_call *call, int status)
{
    (void)call;
    assert_int_equal(status, 0);
    t.n_released++;
}

static void zeros_ahead__are_left_out_only_for_bulk_writes_on_a_busy_disk(void **state)
{
    (void)state;
    struct env_call calls[IO_THREADS - 1];
    start_threads();
    assert_in_range(log_written_percent(56 << 10), 150, 200);

    assert_int_equal(sem_init(&t.release, 0, 0), 0);
    for (unsigned i = 0; i < IO_THREADS - 1; i++) {
        env_call_start(env, i, &calls[i], occupy_thread, on_released);
    }
    size_t bulk = log_written_percent(56 << 10);
    size_t small = log_written_percent(4 << 10);
    for (unsigned i = 0; i < IO_THREADS - 1; i++) {
        assert_int_equal(sem_post(&t.release), 0);
    }
    RUN_UNTIL(t.n_released == IO_THREADS - 1);
    assert_int_equal(bulk, 100);
    assert_in_range(small, 150, 200);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(send__that_fits_is_not_queued_and_completes_later),
        TEST(send__that_fits_in_part_keeps_the_order),
        TEST(send__completes_before_the_close),
        TEST(read_now__passes_what_has_arrived_and_does_not_wait),
        TEST(writes_in_turn__stay_on_one_thread),
        TEST(uncache__spares_an_incomplete_last_page),
        TEST(zeros_ahead__are_left_out_only_for_bulk_writes_on_a_busy_disk),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
