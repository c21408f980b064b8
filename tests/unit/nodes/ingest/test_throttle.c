#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "nodes/ingest/progress/throttle.h"

#define FRAME_MS 40
#define HOUR_MS  3600000

/* Offers `speed` frames in each frame's time for an hour, and returns how much was read. The disks
 * record `disk_speed` times as fast as real time. */
static int64_t read_ms(unsigned speed, unsigned disk_speed, int64_t *ret_unrecorded_max_ms)
{
    struct throttle t = {0};
    int64_t sent_ms = 0;
    int64_t recorded_ms = 0;
    *ret_unrecorded_max_ms = 0;
    for (uint64_t now_ms = 0; now_ms < HOUR_MS; now_ms += FRAME_MS) {
        for (unsigned i = 0; i < speed && !throttle_holds(&t, recorded_ms, false, now_ms); i++) {
            sent_ms += FRAME_MS;
            throttle_see_media(&t, sent_ms, now_ms);
        }
        if (sent_ms - recorded_ms > *ret_unrecorded_max_ms) {
            *ret_unrecorded_max_ms = sent_ms - recorded_ms;
        }
        recorded_ms += (int64_t)disk_speed * FRAME_MS;
        recorded_ms = recorded_ms < sent_ms ? recorded_ms : sent_ms;
    }
    return sent_ms;
}

static void live_source__is_never_held(void **state)
{
    (void)state;
    int64_t unrecorded_ms = 0;
    assert_int_equal(read_ms(1, 0, &unrecorded_ms), HOUR_MS);
}

static void file__follows_the_disks(void **state)
{
    (void)state;
    int64_t unrecorded_ms = 0;
    assert_in_range(read_ms(50, 10, &unrecorded_ms), 10 * HOUR_MS, (10 * HOUR_MS) + 31000);
    assert_in_range(unrecorded_ms, 29000, 31000);
    assert_int_equal(read_ms(5, 10, &unrecorded_ms), 5 * HOUR_MS);
}

static void file__plays_on_while_the_disks_hang(void **state)
{
    (void)state;
    int64_t unrecorded_ms = 0;
    assert_in_range(read_ms(50, 0, &unrecorded_ms), HOUR_MS, HOUR_MS / 10 * 11);
}

static void burst__waits_only_for_a_congested_worker(void **state)
{
    (void)state;
    struct throttle t = {0};
    for (int64_t ms = 0; ms < 14000; ms += FRAME_MS) {
        throttle_see_media(&t, ms, 0);
    }
    assert_false(throttle_holds(&t, -HOUR_MS, false, 0));
    assert_true(throttle_holds(&t, 0, true, 0));
}

static void resent_video__is_no_lead(void **state)
{
    (void)state;
    struct throttle t = {.resent_ms = 35000};
    for (int64_t ms = 0; ms < 33000; ms += FRAME_MS) {
        throttle_see_media(&t, ms, 0);
    }
    assert_false(throttle_holds(&t, -HOUR_MS, true, 0));
    for (int64_t ms = 33000; ms < 60000; ms += FRAME_MS) {
        throttle_see_media(&t, ms, 0);
    }
    assert_true(throttle_holds(&t, 0, false, 0));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(live_source__is_never_held),
        cmocka_unit_test(resent_video__is_no_lead),
        cmocka_unit_test(file__follows_the_disks),
        cmocka_unit_test(file__plays_on_while_the_disks_hang),
        cmocka_unit_test(burst__waits_only_for_a_congested_worker),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
