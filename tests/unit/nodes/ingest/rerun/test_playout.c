/* Which picture a rerun shows, and when. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "studio.h"

#define LOOP_MS INT64_C(6000)
#define HOUR_S  INT64_C(3600)

static void expect_picture(int64_t at_ms, int64_t source_ms)
{
    assert_int_equal(play_until(at_ms), PLAYOUT_RUNS);
    assert_int_equal(studio.picture.source_us, source_ms * 1000);
}

static struct programme programme_after(int64_t seconds)
{
    struct programme p;
    assert_int_equal(
        programme_at(&studio.node, NULL, FEED_CHANNEL, (STUDIO_START_S + seconds) * SECOND_US, &p),
        0);
    return p;
}

static struct schedule_event *add_single_run(int64_t after_s)
{
    struct schedule_event *e = &studio.events[1];
    *e = studio.events[0];
    e->id = 2;
    e->local_s += after_s;
    e->loops = false;
    return e;
}

static void loop__keeps_sound_in_sync_and_its_schedule_for_1000_rounds(void **state)
{
    int64_t worst_us = 0;
    (void)state;
    for (int64_t round = 0; round <= 1000; round++) {
        expect_picture((round * LOOP_MS) + 500, 500);
        int64_t began_us = studio.picture.stream_us - studio.picture.source_us;
        int64_t apart_us = llabs(studio.sound.stream_us - studio.sound.source_us - began_us);
        assert_int_equal(began_us, SECOND_US + (round * LOOP_MS * 1000));
        worst_us = apart_us > worst_us ? apart_us : worst_us;
    }
    print_message("sound and picture differ by up to %lld us\n", (long long)worst_us);
    assert_in_range(worst_us, 0, 15000);
    assert_int_equal(studio.picture.n, (1000 * 60) + 6);
}

static void single_run__shows_every_picture_and_skips_missing_recordings(void **state)
{
    struct schedule_event *e = &studio.events[0];
    (void)state;
    e->loops = false;
    e->n_recordings = 3;
    e->recordings[1] = 0x404;
    e->recordings[2] = FEED_BROADCAST;
    assert_int_equal(play_until(13000), PLAYOUT_ENDED);
    assert_int_equal(studio.picture.n, 120);
    assert_int_equal(programme_after(12).until_us, EVENT_NEVER);
}

static void late_start__begins_at_the_key_frame_before_the_clock(void **state)
{
    (void)state;
    studio.env.now_us = (STUDIO_START_S + 603) * SECOND_US;
    expect_picture(603100, 3100);
    assert_int_equal(studio.picture.n, 12);
}

static void cut__is_left_out_though_it_was_read_ahead(void **state)
{
    (void)state;
    expect_picture(1000, 1000);
    assert_int_equal(feed_cut(&studio.feed, 2500, 3500), VERDICT_OK);
    studio.playout.is_outdated = true;
    expect_picture(1900, 1000);
    expect_picture(2000, 4000);
    expect_picture(4000, 0);
}

static void deletion__ends_it_without_another_picture(void **state)
{
    (void)state;
    expect_picture(1000, 1000);
    assert_int_equal(feed_delete(&studio.feed, FEED_BROADCAST, 0), VERDICT_OK);
    studio.playout.is_outdated = true;
    assert_int_equal(play_until(2000), PLAYOUT_ENDED);
    assert_int_equal(studio.picture.n, 11);
    assert_non_null(strstr(programme_after(2).problem, "nothing to play"));
}

static void change__that_keeps_the_position_loses_no_picture(void **state)
{
    (void)state;
    expect_picture(1000, 1000);
    studio.events[0].minutes = 1;
    for (int64_t ms = 2000; ms <= 60000; ms += 1000) {
        studio.playout.is_outdated = true;
        assert_int_equal(play_until(ms), PLAYOUT_RUNS);
    }
    assert_int_equal(play_until(61000), PLAYOUT_ENDED);
    assert_int_equal(studio.picture.n, 600);
}

static void event__can_be_extended_in_its_last_seconds(void **state)
{
    (void)state;
    studio.events[0].minutes = 1;
    expect_picture(59000, 5000);
    studio.events[0].minutes = 2;
    studio.playout.is_outdated = true;
    expect_picture(63000, 3000);
}

static void later_event__interrupts_a_loop(void **state)
{
    (void)state;
    (void)add_single_run(9);
    expect_picture(8900, 2900);
    expect_picture(9000, 0);
    expect_picture(14900, 5900);
    expect_picture(16000, 4000);
}

static void later_event__that_is_recorded_needs_its_own_session(void **state)
{
    (void)state;
    add_single_run(9)->is_recorded = true;
    assert_int_equal(play_until(10000), PLAYOUT_REPLACED);
    assert_int_equal(studio.picture.n, 90);
}

static void weekly_event__starts_again_unless_that_week_is_left_out(void **state)
{
    struct schedule_event *e = &studio.events[0];
    (void)state;
    e->weekly = true;
    assert_int_equal(programme_after(EVENT_WEEK_S - 1).n_items, 0);
    assert_int_equal(programme_after(EVENT_WEEK_S + 5).start_us,
                     (STUDIO_START_S + EVENT_WEEK_S) * SECOND_US);
    e->exceptions[e->n_exceptions++].usual_s = STUDIO_START_S + EVENT_WEEK_S;
    assert_int_equal(programme_after(EVENT_WEEK_S + 5).n_items, 0);
}

static void endless_loop__has_no_gap_when_the_clocks_go_back(void **state)
{
    (void)state;
    studio.events[0].weekly = true;
    studio.events[0].minutes = EVENT_LOOP_MINUTES_MAX;
    studio.zone.last_s = -HOUR_S;
    studio.zone.changes[studio.zone.n_changes++] =
        (struct zone_change){STUDIO_START_S + (72 * HOUR_S), 0, -HOUR_S};
    for (int64_t s = EVENT_WEEK_S - HOUR_S; s < EVENT_WEEK_S + (4 * HOUR_S); s += 600) {
        assert_int_equal(programme_after(s).n_items, 1);
    }
}

static void protected_recording__plays_only_for_viewers_with_its_right(void **state)
{
    static const struct {
        enum audience_level own, live;
        unsigned n_items;
    } cases[] = {
        {AUDIENCE_UNLISTED, AUDIENCE_PUBLIC, 1},    {AUDIENCE_USERS, AUDIENCE_PASSWORD, 0},
        {AUDIENCE_USERS, AUDIENCE_INVITED, 1},      {AUDIENCE_PASSWORD, AUDIENCE_PASSWORD, 0},
        {AUDIENCE_SUBSCRIBERS, AUDIENCE_PUBLIC, 0}, {AUDIENCE_SUBSCRIBERS, AUDIENCE_SUBSCRIBERS, 1},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        studio.audience.level = cases[i].own;
        studio.live_audience.level = cases[i].live;
        assert_int_equal(programme_after(0).n_items, cases[i].n_items);
    }
    studio.audience.tier = 2;
    assert_int_equal(programme_after(0).n_items, 0);
}

static void paused_loop__stays_off_after_a_newer_event(void **state)
{
    (void)state;
    studio.hold = (struct hold){.broadcast = 1, .ended_ms = 5};
    add_single_run(1)->changed_ms = 6;
    assert_string_equal(programme_after(-HOUR_S).problem, HOLD_PAUSE_TEXT);
    assert_int_equal(play_until(8000), PLAYOUT_ENDED);
    assert_int_equal(studio.picture.n, 60);
}

static void recording_without_sound__gets_silence(void **state)
{
    (void)state;
    studio.is_mute = true;
    expect_picture(10000, 4000);
    assert_true(studio.sound.n > 400);
}

static void failed_reads__cost_video_only_when_they_last(void **state)
{
    (void)state;
    expect_picture(1000, 1000);
    studio.read_status = -EIO;
    expect_picture(4000, 4000);
    studio.read_status = 0;
    expect_picture(13000, 1000);
    assert_int_equal(studio.picture.n, 131);
    studio.read_status = WEIR_EUNAVAILABLE;
    assert_int_equal(play_until(30000), PLAYOUT_RUNS);
    studio.read_status = 0;
    expect_picture(35000, 5000);
    assert_true(studio.playout.n_losses > 0);
}

static void damaged_segment__is_left_out(void **state)
{
    (void)state;
    expect_picture(1000, 1000);
    studio.is_damaged = true;
    expect_picture(3000, 3000);
    studio.is_damaged = false;
    expect_picture(13000, 1000);
    assert_int_equal(studio.playout.n_losses, 1);
    assert_int_equal(studio.picture.n, 111);
}

static void lack_of_memory__ends_the_playout(void **state)
{
    (void)state;
    studio.write_status = WEIR_ENOMEM;
    assert_int_equal(play_until(0), WEIR_ENOMEM);
}

static void playout__can_end_during_a_read(void **state)
{
    (void)state;
    assert_int_equal(playout_open(&studio.playout), 0);
    assert_int_equal(playout_advance(&studio.playout), PLAYOUT_RUNS);
    assert_false(reel_is_ready(studio.playout.reel));
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(loop__keeps_sound_in_sync_and_its_schedule_for_1000_rounds),
        TEST(single_run__shows_every_picture_and_skips_missing_recordings),
        TEST(late_start__begins_at_the_key_frame_before_the_clock),
        TEST(cut__is_left_out_though_it_was_read_ahead),
        TEST(deletion__ends_it_without_another_picture),
        TEST(change__that_keeps_the_position_loses_no_picture),
        TEST(event__can_be_extended_in_its_last_seconds),
        TEST(later_event__interrupts_a_loop),
        TEST(later_event__that_is_recorded_needs_its_own_session),
        TEST(weekly_event__starts_again_unless_that_week_is_left_out),
        TEST(endless_loop__has_no_gap_when_the_clocks_go_back),
        TEST(protected_recording__plays_only_for_viewers_with_its_right),
        TEST(paused_loop__stays_off_after_a_newer_event),
        TEST(recording_without_sound__gets_silence),
        TEST(failed_reads__cost_video_only_when_they_last),
        TEST(damaged_segment__is_left_out),
        TEST(lack_of_memory__ends_the_playout),
        TEST(playout__can_end_during_a_read),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
