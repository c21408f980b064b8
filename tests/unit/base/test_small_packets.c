#include "../run_until.h"

#include <string.h>
#include <unistd.h>

#include "base/env_uv.h"
#include "base/system/socket_options.h"

#define SENDS      16
#define SEND_BYTES (1U << 20) /* together more than the kernel buffers */

static uv_loop_t loop;
static struct env *env;
static uint8_t message[SEND_BYTES];
static struct connection {
    struct env_listener *listener;
    struct env_stream *client, *server;
    struct env_send sends[SENDS];
    bool is_connected, is_closed;
    unsigned n_ended, n_failed;
    size_t n_received;
} c;

static void on_accept(struct env_listener *listener, struct env_stream *stream)
{
    (void)listener;
    c.server = stream;
}

static void on_connected(struct env_stream *stream, int status)
{
    (void)stream;
    assert_int_equal(status, 0);
    c.is_connected = true;
}

static void on_sent(struct env_send *send, int status)
{
    assert_ptr_equal(send, &c.sends[c.n_ended++]);
    c.n_failed += status != 0;
}

static void on_read(struct env_stream *stream, const uint8_t *data, size_t n, int status)
{
    (void)stream;
    assert_int_equal(status, 0);
    for (size_t i = 0; i < n; i++) {
        if (data[i] != message[c.n_received++ % SEND_BYTES]) {
            fail_msg("byte %zu is wrong", c.n_received);
        }
    }
}

static void on_closed(void *data)
{
    (void)data;
    assert_int_equal(c.n_ended, SENDS);
    c.is_closed = true;
}

static void connect_and_send(void)
{
    for (size_t i = 0; i < SEND_BYTES; i++) {
        message[i] = (uint8_t)(i % 251);
    }
    c = (struct connection){0};
    assert_int_equal(uv_loop_init(&loop), 0);
    assert_int_equal(env_uv_new(&loop, &env, NULL), 0);
    assert_int_equal(env_listen(env, "127.0.0.1", 0, on_accept, NULL, &c.listener, NULL), 0);
    int rc = env_connect_with_small_packets(env, "127.0.0.1", env_listener_port(c.listener),
                                            on_connected, NULL, &c.client, NULL);
    assert_int_equal(rc, 0);
    RUN_UNTIL(c.is_connected && c.server != NULL);
    const struct iovec iov[] = {{message, 700}, {message + 700, SEND_BYTES - 700}};
    for (unsigned i = 0; i < SENDS; i++) {
        env_stream_send(c.client, &c.sends[i], iov, 2, on_sent);
    }
    assert_true(env_stream_queued_bytes(c.client) > 0);
    assert_int_equal(env_stream_try_send(c.client, iov, 2), 0);
}

static void close_all(void)
{
    env_stream_close(c.client, on_closed, NULL);
    env_listener_close(c.listener);
    RUN_UNTIL(c.is_closed);
    env_uv_free(env);
    (void)uv_run(&loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&loop), 0);
}

static void sends__arrive_whole_and_in_order(void **state)
{
    (void)state;
    connect_and_send();
    env_stream_read_start(c.server, on_read);
    RUN_UNTIL(c.n_received == SENDS * SEND_BYTES && c.n_ended == SENDS);
    assert_int_equal(c.n_failed, 0);
    assert_int_equal(env_stream_queued_bytes(c.client), 0);
    int fd = env_stream_detach_fd(c.server), segment_bytes = 0;
    socklen_t size = sizeof(segment_bytes);
    assert_int_equal(getsockopt(fd, IPPROTO_TCP, TCP_MAXSEG, &segment_bytes, &size), 0);
    assert_in_range(segment_bytes, 1, 536);
    (void)close(fd);
    close_all();
}

static void close__ends_queued_sends_first(void **state)
{
    (void)state;
    connect_and_send();
    env_stream_close(c.server, NULL, NULL);
    close_all();
    assert_true(c.n_failed > 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(sends__arrive_whole_and_in_order),
        cmocka_unit_test(close__ends_queued_sends_first),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
