/* With which chunk an edge begins in instant mode. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "nodes/transcode/relay.h"

static unsigned n_sent;

__typeof__(env_stream_set_data) __wrap_env_stream_set_data;
__typeof__(env_stream_read_start) __wrap_env_stream_read_start;
__typeof__(env_stream_send) __wrap_env_stream_send;
__typeof__(env_stream_queued_bytes) __wrap_env_stream_queued_bytes;
__typeof__(env_stream_close) __wrap_env_stream_close;

void __wrap_env_stream_set_data(struct env_stream *stream, void *data)
{
    (void)stream;
    (void)data;
}

void __wrap_env_stream_read_start(struct env_stream *stream, env_read_cb cb)
{
    (void)stream;
    (void)cb;
}

void __wrap_env_stream_send(struct env_stream *stream, struct env_send *send,
                            const struct iovec *iov, unsigned n_iov, env_send_cb cb)
{
    (void)stream;
    (void)iov;
    n_sent += n_iov;
    cb(send, 0);
}

size_t __wrap_env_stream_queued_bytes(const struct env_stream *stream)
{
    (void)stream;
    return 0;
}

void __wrap_env_stream_close(struct env_stream *stream, env_close_cb cb, void *data)
{
    (void)stream;
    (void)cb;
    (void)data;
}

static void ignore_watch(void *data, const struct wire_watch *watch)
{
    (void)data;
    (void)watch;
}

static bool is_sent(struct relay *r, struct wire_chunk chunk)
{
    struct bytes b;
    struct wire_frame frame;
    bytes_init(&b, 1024);
    wire_put_chunk(&b, &chunk);
    assert_int_equal(wire_next(b.data, b.len, &frame, NULL), 1);
    n_sent = 0;
    assert_int_equal(relay_chunk(r, &frame, b.data), 0);
    bytes_close(&b);
    return n_sent > 0;
}

static void new_edge__gets_no_frame_from_before_a_division(void **state)
{
    struct relay r;
    (void)state;
    relay_init(&r, ignore_watch, NULL);
    r.first_pts = 1000;
    relay_add(&r, NULL, 0);
    assert_false(is_sent(&r, (struct wire_chunk){.key = true, .dts = 900, .composition = 99}));
    assert_false(is_sent(&r, (struct wire_chunk){.dts = 910, .composition = 90}));
    assert_true(is_sent(&r, (struct wire_chunk){.key = true, .dts = 920, .composition = 80}));
    r.first_pts = 2000; /* an edge that has begun goes on */
    assert_true(is_sent(&r, (struct wire_chunk){.dts = 930}));
    relay_close(&r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(new_edge__gets_no_frame_from_before_a_division),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
