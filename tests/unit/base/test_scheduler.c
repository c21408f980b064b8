/* The scheduler on a clock that only its slices advance. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "base/env_ops.h"

#define SLICE_NS   200000u
#define TIMERS_MAX 16

static uint64_t now;
static struct {
    struct env_timer *timer;
    uint64_t due_ns; /* UINT64_MAX: stopped */
} timers[TIMERS_MAX];
static unsigned timers_allowed;

static uint64_t clock_now(struct env *env)
{
    (void)env;
    return now;
}

static int timer_init(struct env *env, struct env_timer *timer)
{
    (void)env;
    for (unsigned i = 0; i < timers_allowed; i++) {
        if (timers[i].timer == NULL) {
            timers[i].timer = timer;
            timers[i].due_ns = UINT64_MAX;
            timer->impl = &timers[i].due_ns;
            return 0;
        }
    }
    return WEIR_ENOMEM;
}

static void timer_start(struct env_timer *timer, uint64_t delay_us)
{
    *(uint64_t *)timer->impl = now + delay_us * 1000;
}

static void timer_stop(struct env_timer *timer)
{
    *(uint64_t *)timer->impl = UINT64_MAX;
}

static void timer_close(struct env_timer *timer)
{
    for (unsigned i = 0; i < TIMERS_MAX; i++) {
        if (timers[i].timer == timer) {
            timers[i].timer = NULL;
        }
    }
}

static const struct env_ops ops = {.now_ns = clock_now,
                                   .timer_init = timer_init,
                                   .timer_start = timer_start,
                                   .timer_stop = timer_stop,
                                   .timer_close = timer_close};
static struct env env = {.ops = &ops};

/* Returns the longest callback. */
static uint64_t run_for(uint64_t ns)
{
    uint64_t longest_ns = 0;
    for (uint64_t end = now + ns; now < end; now += 1000) {
        for (unsigned i = 0; i < TIMERS_MAX; i++) {
            uint64_t before = now;
            if (timers[i].timer != NULL && timers[i].due_ns <= now) {
                timers[i].due_ns = UINT64_MAX;
                timers[i].timer->cb(timers[i].timer);
            }
            longest_ns = now - before > longest_ns ? now - before : longest_ns;
        }
    }
    return longest_ns;
}

static int setup(void **state)
{
    (void)state;
    timers_allowed = TIMERS_MAX;
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    for (unsigned i = 0; i < TIMERS_MAX; i++) {
        assert_null(timers[i].timer);
    }
    return 0;
}

static void endless(struct work *work)
{
    ++*(unsigned *)work->data;
    now += SLICE_NS;
    work_start(work, 0, endless);
}

static void last(struct work *work)
{
    ++*(unsigned *)work->data;
    work_close(work);
}

static void much_work__shares_a_third_of_the_loop_evenly(void **state)
{
    struct work works[10];
    unsigned slices[10] = {0}, all = 0;
    (void)state;
    for (unsigned i = 0; i < 10; i++) {
        works[i].data = &slices[i];
        assert_int_equal(work_init(&env, &works[i]), 0);
        work_start(&works[i], 0, endless);
    }
    assert_int_equal(run_for(300000000), SCHEDULER_TURN_NS);
    for (unsigned i = 0; i < 10; i++) {
        assert_in_range(slices[i], 49, 51);
        all += slices[i];
        work_close(&works[i]);
    }
    assert_in_range(all * SLICE_NS, 99000000, 101000000);
}

static void work__waits_for_its_delay_and_may_close_itself(void **state)
{
    unsigned slices = 0;
    struct work work = {.data = &slices};
    (void)state;
    assert_int_equal(work_init(&env, &work), 0);
    work_start(&work, 0, last);
    work_stop(&work);
    run_for(10000000);
    work_start(&work, 5000, last);
    run_for(4000000);
    assert_int_equal(slices, 0);
    run_for(2000000);
    assert_int_equal(slices, 1);
}

static void work_init__leaves_nothing_without_memory(void **state)
{
    struct work work = {0};
    (void)state;
    for (timers_allowed = 0; timers_allowed < 2; timers_allowed++) {
        assert_int_equal(work_init(&env, &work), WEIR_ENOMEM);
        work_close(&work);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(much_work__shares_a_third_of_the_loop_evenly, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(work__waits_for_its_delay_and_may_close_itself, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(work_init__leaves_nothing_without_memory, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
