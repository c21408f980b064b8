#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/bytes.h"
#include "base/env_loop.h"
#include "base/env_pair.h"

static struct bytes got;
static bool done, pausing;
static unsigned n_sent;

static void on_closed(void *data)
{
    (void)data;
    done = true;
}

static void on_read(struct env_stream *stream, const uint8_t *data, size_t n, int status)
{
    bytes_put(&got, data, n);
    if (status != 0) {
        assert_int_equal(status, WEIR_ECLOSED);
        env_stream_close(stream, on_closed, NULL);
    } else if (pausing) {
        env_stream_read_stop(stream);
        done = true;
    }
}

static void on_sent(struct env_send *send, int status)
{
    (void)send;
    (void)status;
    n_sent++;
}

static void bytes__arrive_in_order_across_a_pause_and_before_the_end(void **state)
{
    static uint8_t data[200000];
    const struct iovec iov[] = {{data, 1}, {data + 1, 149999}, {data + 150000, 50000}};
    struct env_loop *loop;
    struct env_stream *ends[2];
    struct env_send sends[2];
    (void)state;
    for (size_t i = 0; i < sizeof(data); i++) {
        data[i] = (uint8_t)(i % 251);
    }
    bytes_init(&got, sizeof(data));
    assert_int_equal(env_loop_new(&loop, NULL), 0);
    assert_int_equal(env_pair_new(env_loop_env(loop), ends), 0);
    pausing = true;
    env_stream_read_start(ends[1], on_read);
    env_stream_send(ends[0], &sends[0], iov, 2, on_sent);
    assert_int_equal(got.len + n_sent, 0);
    env_loop_run_until(loop, &done);
    assert_in_range(got.len, 1, 149999);
    assert_int_equal(env_stream_queued_bytes(ends[0]), 150000 - got.len);

    done = pausing = false;
    env_stream_send(ends[0], &sends[1], iov + 2, 1, on_sent);
    env_stream_close(ends[0], NULL, NULL);
    env_stream_read_start(ends[1], on_read);
    env_loop_run_until(loop, &done);
    assert_int_equal(n_sent, 2);
    assert_int_equal(got.len, sizeof(data));
    assert_memory_equal(got.data, data, sizeof(data));
    bytes_close(&got);
    env_loop_free(loop);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(bytes__arrive_in_order_across_a_pause_and_before_the_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
