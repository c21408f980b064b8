/* The supervisor of sandboxed children, with a fake clock and a fake process. */
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "../fake_process.h"
#include "base/metrics.h"
#include "media/input/wire.h"
#include "nodes/runtime/children/child.h"
#include "virtual_env.h"

#define SECOND_US  UINT64_C(1000000)
#define DEADLINE_S (child_table[CHILD_HASHER].deadline_s)
#define LIMIT      1000

static struct virtual_env env;
static struct child child;
static unsigned n_ends;

static void on_ended(void *data)
{
    (void)data;
    n_ends++;
}

static int start(bool restarts)
{
    const struct child_options options = {CHILD_HASHER, .restarts = restarts, .queued_max = LIMIT,
                                          .output_max = LIMIT, .ended = on_ended};
    return child_start(&child, &env.base, &options);
}

static int setup(void **state)
{
    (void)state;
    process = (struct fake_process){0};
    n_ends = 0;
    virtual_env_init(&env);
    return start(false);
}

static int teardown(void **state)
{
    (void)state;
    child_close(&child);
    virtual_env_close(&env);
    return child_keeps_failing(CHILD_HASHER) ? -1 : 0;
}

/* The process uses `cpu_us` in each second. */
static void pass(unsigned seconds, uint64_t cpu_us)
{
    for (unsigned i = 0; i < seconds; i++) {
        process.cpu_us += cpu_us;
        virtual_env_run(&env, SECOND_US);
    }
}

static void assert_ends_after(unsigned seconds, uint64_t cpu_us, int error)
{
    pass(seconds - 1, cpu_us);
    assert_int_equal(n_ends, 0);
    pass(1, cpu_us);
    assert_int_equal(n_ends, 1);
    assert_int_equal(child.end.error, error);
    assert_int_equal(process.n_freed, 1);
}

static void receive(const void *data, size_t n)
{
    process.events.read(process.events.data, data, n);
}

static void deadline__begins_with_unread_input(void **state)
{
    (void)state;
    pass(1000, 0);
    child_send(&child, "job", 3);
    assert_ends_after(DEADLINE_S, 0, WEIR_ETIMEOUT);
}

static void deadline__ends_an_endless_loop_of_many_threads(void **state)
{
    (void)state;
    child.is_awaited = true;
    assert_ends_after(DEADLINE_S, 8 * SECOND_US, WEIR_ETIMEOUT);
}

static void deadline__restarts_with_each_read_or_write(void **state)
{
    (void)state;
    child_send(&child, "job", 3);
    pass(DEADLINE_S - 1, 0);
    process.unread--;
    pass(DEADLINE_S, 0);
    receive("x", 1);
    assert_ends_after(DEADLINE_S, 0, WEIR_ETIMEOUT);
}

static void deadline__counts_cpu_time_on_a_busy_machine(void **state)
{
    (void)state;
    child.is_awaited = true;
    assert_ends_after(10 * DEADLINE_S, SECOND_US / 10, WEIR_ETIMEOUT);
}

static void deadline__is_longest_for_a_child_that_gets_no_cpu(void **state)
{
    (void)state;
    child.is_awaited = process.is_runnable = true;
    assert_ends_after(16 * DEADLINE_S, 0, WEIR_ETIMEOUT);
}

static void deadline__ignores_a_pause_of_the_node(void **state)
{
    (void)state;
    child.is_awaited = process.is_stopped = true;
    virtual_env_stall(&env, 3600 * SECOND_US);
    process.is_stopped = false;
    assert_ends_after(DEADLINE_S, 0, WEIR_ETIMEOUT);
}

static void deadline__waits_during_backpressure(void **state)
{
    (void)state;
    child_send(&child, "job", 3);
    child_hold(&child, true);
    pass(1000, 0);
    assert_true(process.is_held);
    child_hold(&child, false);
    assert_false(process.is_held);
    assert_ends_after(DEADLINE_S, 0, WEIR_ETIMEOUT);
}

static void stopped_child__ends_even_without_work(void **state)
{
    (void)state;
    process.is_stopped = true;
    assert_ends_after(4, 0, WEIR_ETIMEOUT);
}

static void end__is_not_reported_during_backpressure(void **state)
{
    (void)state;
    child_hold(&child, true);
    process.write_status = WEIR_ENOMEM;
    child_send(&child, "job", 3);
    pass(100, 0);
    child_hold(&child, false);
    assert_ends_after(1, 0, WEIR_ENOMEM);
}

static void queued_input__has_a_limit(void **state)
{
    (void)state;
    for (unsigned i = 0; i < LIMIT; i++) {
        child_send(&child, "job", 3);
    }
    assert_ends_after(1, 0, WEIR_EBUSY);
}

static void output__has_a_limit(void **state)
{
    (void)state;
    receive((const uint8_t[LIMIT + 1]){0}, LIMIT + 1);
    assert_ends_after(1, 0, WEIR_ETOOBIG);
}

static void frames__arrive_whole_until_one_is_damaged(void **state)
{
    (void)state;
    enum { COUNT = 700, PIECE = 7 };
    struct bytes wire;
    struct input_message m;
    uint32_t n = 0;
    bytes_init(&wire, INPUT_WIRE_MAX);
    for (uint32_t i = 0; i < COUNT; i++) {
        input_wire_put(&wire, &(struct input_message){INPUT_WIRE_AUDIO, 0, i, "tag", 3});
    }
    wire.data[wire.len - 1]++;
    for (size_t at = 0; at < wire.len; at += PIECE) {
        receive(wire.data + at, PIECE);
        while (child_next_message(&child, &m)) {
            child_put_back(&child);
            assert_true(child_next_message(&child, &m));
            assert_int_equal(m.number, n++);
            assert_memory_equal(m.data, "tag", 3);
        }
    }
    assert_int_equal(n, COUNT - 1);
    assert_ends_after(1, 0, WEIR_ECORRUPT);
    bytes_close(&wire);
}

static void assert_restarts_after(uint64_t ms)
{
    process.events.exited(process.events.data, 0, SIGKILL);
    virtual_env_run(&env, ms * 1000 - 1);
    assert_null(child.process);
    assert_int_equal(child.end.signal, SIGKILL);
    virtual_env_run(&env, 1);
    assert_non_null(child.process);
}

static void restarts__back_off_until_the_child_is_healthy(void **state)
{
    (void)state;
    static const unsigned pauses_ms[] = {100, 200, 400, 800, 1600, 3200, 6400, 6400};
    struct metric *failures = metric_counter("weir_child_failures_total", "kind=\"hasher\"", "");
    metric_set(failures, 0);
    assert_int_equal(start(true), 0);
    for (unsigned i = 0; i < 8; i++) {
        assert_int_equal(child_keeps_failing(CHILD_HASHER), i >= 3);
        assert_restarts_after(pauses_ms[i]);
    }
    assert_int_equal(metric_value(failures), 8);
    pass(7, 0);
    assert_false(child_keeps_failing(CHILD_HASHER));
    assert_restarts_after(100);
}

static void failed_start__is_returned_or_repeated(void **state)
{
    (void)state;
    process.spawn_status = WEIR_ENOMEM;
    assert_int_equal(start(false), WEIR_ENOMEM);
    pass(10, 0);
    assert_int_equal(n_ends, 0);
    assert_int_equal(start(true), 0);
    pass(1, 0);
    assert_true(child_keeps_failing(CHILD_HASHER));
    child_stop(&child);
    process.n_started = 0;
    pass(100, 0);
    assert_int_equal(process.n_started, 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(deadline__begins_with_unread_input),
        TEST(deadline__ends_an_endless_loop_of_many_threads),
        TEST(deadline__restarts_with_each_read_or_write),
        TEST(deadline__counts_cpu_time_on_a_busy_machine),
        TEST(deadline__is_longest_for_a_child_that_gets_no_cpu),
        TEST(deadline__ignores_a_pause_of_the_node),
        TEST(deadline__waits_during_backpressure),
        TEST(stopped_child__ends_even_without_work),
        TEST(end__is_not_reported_during_backpressure),
        TEST(queued_input__has_a_limit),
        TEST(output__has_a_limit),
        TEST(frames__arrive_whole_until_one_is_damaged),
        TEST(restarts__back_off_until_the_child_is_healthy),
        TEST(failed_start__is_returned_or_repeated),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
