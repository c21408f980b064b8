/* Encoders with flawed clocks, from their 32-bit time stamps to the dates of their pictures. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/param.h>

#include <cmocka.h>

#include "media/intake/dates.h"
#include "media/intake/timeline.h"

#define WALL_MS 1700000000000
#define GOP_MS  2000
#define YEAR_MS (366 * 86400000LL)

struct run {
    struct timeline timeline;
    struct dates dates;
    struct dates_meter meter;
    int64_t stamp_ms, wall_us, step_ms, key_date_ms;
};

static void begin(struct run *r, int64_t step_ms)
{
    *r = (struct run){.wall_us = WALL_MS * 1000, .step_ms = step_ms};
    timeline_init(&r->timeline, 0);
    dates_init(&r->dates, WALL_MS);
}

/* Each ms of the stream takes `us` to arrive. Returns the largest error of a date. */
static int64_t send_for(struct run *r, int64_t ms, int64_t us)
{
    int64_t worst_ms = 0;
    for (int64_t end = r->stamp_ms + ms; r->stamp_ms < end; r->stamp_ms += r->step_ms) {
        struct wire_video frame = {.key = r->stamp_ms % GOP_MS == 0};
        timeline_video(&r->timeline, (uint32_t)r->stamp_ms, 0, &frame.dts, &frame.composition);
        (void)dates_measure(&r->dates, &r->meter, &frame, r->wall_us / 1000);
        int64_t date_ms = dates_epoch_ms(&r->dates, frame.dts) + frame.dts / 90;
        assert_true(date_ms > r->key_date_ms);
        r->key_date_ms = frame.key ? date_ms : r->key_date_ms;
        worst_ms = MAX(worst_ms, llabs(date_ms - r->wall_us / 1000));
        r->wall_us += r->step_ms * us;
    }
    return worst_ms;
}

static void dates__follow_the_node_when_the_encoder_is_fast_or_slow(void **state)
{
    struct run r;
    (void)state;
    for (int64_t us = 950; us <= 1050; us += 10) {
        begin(&r, 40);
        assert_in_range(send_for(&r, 600000, us), 0, 600);
    }
    begin(&r, TIMELINE_SLIDE_MS);
    assert_in_range(send_for(&r, YEAR_MS, 1001), 0, 200);
}

static void dates__recover_from_bursts_pauses_and_a_clock_that_is_set(void **state)
{
    struct run r;
    (void)state;
    begin(&r, 40);
    (void)send_for(&r, 60000, 20);
    for (int64_t jump_s = -5; jump_s <= 10; jump_s += 5) {
        (void)send_for(&r, 10000, 1000);
        assert_in_range(send_for(&r, 10000, 1000), 0, DATES_TOLERANCE_MS);
        r.wall_us += jump_s * 1000000;
    }
    assert_int_equal(dates_epoch_ms(&r.dates, 0), WALL_MS);
}

static void dates__ignore_a_stall_that_is_made_up(void **state)
{
    struct run r;
    (void)state;
    begin(&r, 40);
    for (int i = 0; i < 20; i++) {
        (void)send_for(&r, 5200, 1000);
        r.wall_us += 9000000;
        (void)send_for(&r, 10000, 100);
    }
    assert_int_equal(r.dates.n, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(dates__follow_the_node_when_the_encoder_is_fast_or_slow),
        cmocka_unit_test(dates__recover_from_bursts_pauses_and_a_clock_that_is_set),
        cmocka_unit_test(dates__ignore_a_stall_that_is_made_up),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
