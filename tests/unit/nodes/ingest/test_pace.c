#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "nodes/ingest/pace.h"
#include "virtual_env.h"

static struct virtual_env env;
static struct virtual_stream *streams[2];
static struct pace paces[2];

static void on_read(struct env_stream *stream, const uint8_t *data, size_t n, int status)
{
    (void)stream;
    (void)data;
    (void)n;
    (void)status;
}

static int setup(void **state)
{
    (void)state;
    virtual_env_init(&env);
    virtual_env_run(&env, PACE_US - env.now_us % PACE_US);
    for (unsigned i = 0; i < 2; i++) {
        streams[i] = virtual_stream_new(&env);
        assert_int_equal(pace_init(&paces[i], &env.base, &streams[i]->base, on_read), 0);
        env_stream_read_start(&streams[i]->base, on_read);
    }
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 2; i++) {
        pace_close(&paces[i]);
        env_stream_close(&streams[i]->base, NULL, NULL);
    }
    virtual_env_close(&env);
    return 0;
}

static void pace__reads_all_connections_at_the_same_moment(void **state)
{
    (void)state;
    pace_received(&paces[0], 1000, true);
    assert_non_null(streams[0]->read); /* the rest of the socket is read in this turn */
    virtual_env_run(&env, PACE_US / 2);
    pace_received(&paces[1], 1000, true);
    virtual_env_run(&env, PACE_US / 2 - 1);
    assert_true(streams[0]->read == NULL && streams[1]->read == NULL);
    virtual_env_run(&env, 1);
    assert_true(streams[0]->read != NULL && streams[1]->read != NULL);
}

static void pace__does_not_delay_an_impatient_stream(void **state)
{
    (void)state;
    pace_received(&paces[0], 1000, false);
    virtual_env_run(&env, 1);
    assert_non_null(streams[0]->read);
}

static void pace__rests_only_when_the_encoder_has_caught_up(void **state)
{
    (void)state;
    pace_received(&paces[0], 65536, true);
    pace_received(&paces[0], 65536, true);
    virtual_env_run(&env, 1);
    assert_non_null(streams[0]->read);
    pace_received(&paces[0], 1000, true);
    virtual_env_run(&env, 1);
    assert_null(streams[0]->read);
}

static unsigned n_reads;

static void read_now(struct env_stream *stream, env_read_cb cb)
{
    (void)stream;
    (void)cb;
    pace_received(&paces[0], 1000, ++n_reads < 4);
}

static void pace__polls_a_steady_stream_only_once_it_is_impatient(void **state)
{
    (void)state;
    static struct env_ops ops;
    ops = *env.base.ops;
    ops.stream_read_now = read_now;
    env.base.ops = &ops;
    pace_received(&paces[0], 1000, true);
    virtual_env_run(&env, 3 * PACE_US);
    assert_int_equal(n_reads, 3);
    assert_null(streams[0]->read);
    virtual_env_run(&env, PACE_US);
    assert_non_null(streams[0]->read);
}

static void pace_close__leaves_the_stream_alone(void **state)
{
    (void)state;
    pace_received(&paces[0], 1000, true);
    virtual_env_run(&env, 1);
    pace_received(&paces[1], 1000, true);
    pace_close(&paces[0]);
    pace_close(&paces[1]);
    pace_received(&paces[1], 1000, true);
    virtual_env_run(&env, PACE_US);
    assert_true(streams[0]->read == NULL && streams[1]->read != NULL);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(pace__reads_all_connections_at_the_same_moment),
        TEST(pace__does_not_delay_an_impatient_stream),
        TEST(pace__rests_only_when_the_encoder_has_caught_up),
        TEST(pace__polls_a_steady_stream_only_once_it_is_impatient),
        TEST(pace_close__leaves_the_stream_alone),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
