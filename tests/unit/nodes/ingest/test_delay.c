/* When video counts as late, and when a stream skips ahead. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include <sys/param.h>

#include "nodes/ingest/progress/delay.h"

#define TICK_US (DELAY_TICK_MS * INT64_C(1000))

static struct world {
    struct delay delay;
    int64_t sent_us, published_us, key_us;
    unsigned skips, late_ms;
} w;

static int setup(void **state)
{
    (void)state;
    w = (struct world){.delay = {.part_ms = 500, .segment_ms = 2000}, .key_us = 2000000};
    delay_see_picture(&w.delay, 0, true);
    return 0;
}

/* The speeds are in percent of real time. The open part is never published. */
static void run(unsigned seconds, int sending, int storing)
{
    for (unsigned ms = 0; ms < seconds * 1000; ms += DELAY_TICK_MS) {
        w.sent_us += TICK_US * sending / 100;
        delay_see_picture(&w.delay, w.sent_us, w.sent_us % w.key_us == 0);
        w.published_us = MIN(w.published_us + TICK_US * storing / 100, w.sent_us - 500000);
        w.skips += delay_tick(&w.delay, w.published_us);
        w.late_ms += w.delay.age_ms > DELAY_LATE_MS ? DELAY_TICK_MS : 0;
    }
}

static void delay__ignores_the_first_segment_and_a_paused_or_fast_encoder(void **state)
{
    (void)state;
    w.key_us = 10000000;
    run(10, 100, 0);
    run(10, 100, 10000);
    run(14, 0, 100);
    assert_int_equal(w.delay.stalled_ms, 0);
    run(2, 6000, 4000);
    assert_int_equal(w.late_ms + w.skips, 0);
}

static void stall__is_late_but_skips_nothing_that_fast_disks_catch_up(void **state)
{
    (void)state;
    run(10, 100, 100);
    run(60, 100, 0);
    assert_in_range(w.late_ms, 57000, 58000);
    assert_int_equal(delay_unpublished_us(&w.delay), 60500000);
    run(30, 100, 600);
    assert_int_equal(w.delay.age_ms + w.skips, 0);
}

static void short_stall__skips_nothing_on_busy_disks(void **state)
{
    (void)state;
    run(10, 100, 100);
    run(8, 100, 0);
    run(100, 100, 110);
    assert_int_equal(w.delay.age_ms + w.skips, 0);
}

static void long_stall__skips_once_when_busy_disks_are_back(void **state)
{
    (void)state;
    run(10, 100, 100);
    run(40, 100, 0);
    run(4, 100, 150);
    assert_int_equal(w.skips, 1);
    run(25, 100, 100);
    assert_int_equal(w.skips, 1);
}

static void slow_disks__skip_at_the_bound_of_the_backlog(void **state)
{
    (void)state;
    run(88, 100, 50);
    assert_int_equal(w.skips, 0);
    run(10, 100, 50);
    assert_int_equal(w.skips, 1);
}

static void recording__is_late_from_a_long_wait_until_it_has_caught_up(void **state)
{
    (void)state;
    struct delay timed = {0};
    for (uint64_t msn = 1; msn < 100; msn++) {
        (void)delay_tick(&timed, 0);
        delay_see_recording(&timed, msn, msn - 1);
        assert_false(timed.is_recording_late);
    }
    for (unsigned ms = 0; ms <= DELAY_RECORDING_MS; ms += DELAY_TICK_MS) {
        (void)delay_tick(&timed, 0);
        delay_see_recording(&timed, 110, 98);
    }
    assert_true(timed.is_recording_late);
    delay_see_recording(&timed, 110, 105);
    assert_true(timed.is_recording_late);
    delay_see_recording(&timed, 110, 110);
    assert_false(timed.is_recording_late);
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, NULL)
    const struct CMUnitTest tests[] = {
        TEST(recording__is_late_from_a_long_wait_until_it_has_caught_up),
        TEST(delay__ignores_the_first_segment_and_a_paused_or_fast_encoder),
        TEST(stall__is_late_but_skips_nothing_that_fast_disks_catch_up),
        TEST(short_stall__skips_nothing_on_busy_disks),
        TEST(long_stall__skips_once_when_busy_disks_are_back),
        TEST(slow_disks__skip_at_the_bound_of_the_backlog),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
