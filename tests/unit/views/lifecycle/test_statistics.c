/* The sums of broadcasts and months. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "lifecycle_feed.h"
#include "proto/messages.h"
#include "views/migrate.h"
#include "views/statistics/priv.h"

#define MINUTE_MS 60000ll
#define JANUARY   (2026 * 12)

static struct lifecycle_feed feed;
static int64_t started_ms;
static uint64_t msn;

static int setup(void **state)
{
    (void)state;
    feed_open(&feed);
    feed_rules(&feed, VIEW_RULES_9);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    feed_close(&feed);
    return 0;
}

static void begin(void)
{
    started_ms = feed.now_ms;
    msn = 0;
    feed_live(&feed);
}

static void send_video(int64_t minute)
{
    feed.now_ms = started_ms + minute * MINUTE_MS;
    assert_int_equal(feed_part(&feed, 0, msn++, 0, true), VERDICT_OK);
}

static void report(uint32_t viewers, uint32_t peak)
{
    Weir__BroadcastInfo m = WEIR__BROADCAST_INFO__INIT;
    Weir__LifecycleRecord r = WEIR__LIFECYCLE_RECORD__INIT;
    m.broadcast_id = FEED_BROADCAST;
    m.viewers = viewers;
    m.peak_viewers = peak;
    r.channel = message_text(FEED_CHANNEL);
    r.body_case = WEIR__LIFECYCLE_RECORD__BODY_BROADCAST_INFO;
    r.broadcast_info = &m;
    assert_int_equal(feed_record(&feed, &r), VERDICT_OK);
}

static void end_at(int64_t minute)
{
    feed.now_ms = started_ms + minute * MINUTE_MS;
    assert_int_equal(feed_end(&feed, feed.session), VERDICT_OK);
}

static enum verdict erase(void)
{
    Weir__StatisticsErase m = WEIR__STATISTICS_ERASE__INIT;
    Weir__LifecycleRecord r = WEIR__LIFECYCLE_RECORD__INIT;
    r.channel = message_text(FEED_CHANNEL);
    r.body_case = WEIR__LIFECYCLE_RECORD__BODY_STATISTICS_ERASE;
    r.statistics_erase = &m;
    return feed_record(&feed, &r);
}

static void expect_sums(const struct statistics_sums *s, int64_t live, int64_t watched,
                        uint32_t peak)
{
    assert_int_equal(s->live_ms, live * MINUTE_MS);
    assert_int_equal(s->watch_ms, watched * MINUTE_MS);
    assert_int_equal(s->peak_viewers, peak);
}

static int take_first(void *data, const struct statistics_broadcast *b)
{
    *(struct statistics_broadcast *)data = *b;
    return 1;
}

/* Times are minutes. */
static void expect_broadcast(int64_t live, int64_t watched, uint32_t peak)
{
    struct statistics_broadcast b = {0};
    assert_int_equal(statistics_broadcasts(feed.views, FEED_CHANNEL, INT64_MAX, take_first, &b), 1);
    expect_sums(&b.sums, live, watched, peak);
}

static void expect_month(uint32_t month, uint32_t broadcasts, int64_t live, int64_t watched,
                         uint32_t peak)
{
    struct statistics_month m = {0};
    assert_int_equal(statistics_month(feed.views, FEED_CHANNEL, month, &m), 0);
    assert_int_equal(m.broadcasts, broadcasts);
    expect_sums(&m.sums, live, watched, peak);
}

static void watch_time__adds_each_count_until_the_last_video(void **state)
{
    (void)state;
    feed_rules(&feed, VIEW_RULES_10);
    begin();
    send_video(1);
    report(3, 3);
    send_video(11);
    report(5, 7);
    feed_reopen(&feed);
    send_video(13);
    expect_broadcast(13, 40, 7);
    expect_month(JANUARY, 1, 13, 40, 7);
    assert_int_equal(statistics_viewers_now(feed.views, FEED_CHANNEL), 5);
    end_at(600);  /* the encoder was lost long ago */
    report(2, 9); /* the last count comes after the end */
    expect_broadcast(13, 40, 9);
    expect_month(JANUARY, 1, 13, 40, 9);
}

static void broadcast__is_divided_at_the_end_of_a_month(void **state)
{
    (void)state;
    feed_rules(&feed, VIEW_RULES_10);
    feed.now_ms = statistics_month_start_ms(JANUARY + 12) - 10 * MINUTE_MS;
    begin();
    report(4, 50);
    send_video(15);
    expect_month(JANUARY + 11, 1, 10, 40, 50);
    expect_month(JANUARY + 12, 0, 5, 20, 4);
    report(6, 50);
    send_video(16);
    end_at(16);
    expect_broadcast(16, 66, 50);
    expect_month(JANUARY + 11, 1, 10, 40, 50);
    expect_month(JANUARY + 12, 0, 6, 26, 6);
    expect_month(JANUARY + 13, 0, 0, 0, 0);
}

static void sums__outlive_the_recording_until_they_are_erased(void **state)
{
    struct statistics_broadcast b;
    (void)state;
    assert_int_equal(erase(), VERDICT_MALFORMED);
    feed_rules(&feed, VIEW_RULES_10);
    begin();
    report(2, 2);
    send_video(5);
    end_at(5);
    assert_int_equal(feed_delete(&feed, FEED_BROADCAST, 0), VERDICT_OK);
    expect_broadcast(5, 10, 2);
    expect_month(JANUARY, 1, 5, 10, 2);
    assert_int_equal(erase(), VERDICT_OK);
    assert_int_equal(statistics_broadcasts(feed.views, FEED_CHANNEL, INT64_MAX, take_first, &b), 0);
    expect_month(JANUARY, 0, 0, 0, 0);
}

static void earlier_broadcast__is_estimated_from_its_minutes(void **state)
{
    (void)state;
    begin();
    send_video(2);
    report(3, 4);
    send_video(10);
    end_at(10);
    expect_month(JANUARY, 0, 0, 0, 0);
    feed_rules(&feed, VIEW_RULES_10);
    expect_broadcast(10, 24, 4);
    expect_month(JANUARY, 1, 10, 24, 4);
}

static void running_broadcast__continues_over_the_upgrade(void **state)
{
    (void)state;
    begin();
    report(3, 3);
    send_video(4);
    report(1, 3);
    feed_rules(&feed, VIEW_RULES_10);
    send_video(10);
    end_at(10);
    expect_broadcast(10, 18, 3);
    expect_month(JANUARY, 1, 10, 18, 3);
}

static void deletion__during_the_migration_keeps_the_sums(void **state)
{
    const uint64_t last = MIGRATE_KEYS_MAX;
    struct statistics_broadcast b = {0};
    (void)state;
    for (uint64_t id = 1; id <= last; id++) {
        assert_int_equal(feed_claim(&feed, "n1", id), VERDICT_OK);
        assert_int_equal(feed_end(&feed, feed.session), VERDICT_OK);
    }
    feed_rules(&feed, VIEW_RULES_10);
    feed.now_ms += MINUTE_MS;
    assert_true(views_migrating(feed.views, VIEW_LIFECYCLE, 0));
    assert_int_equal(feed_delete(&feed, last, 0), VERDICT_OK);
    assert_int_equal(statistics_broadcasts(feed.views, FEED_CHANNEL, INT64_MAX, take_first, &b), 1);
    assert_int_equal(b.id, last);
}

/* One start of about 125 ms, and a second in that quality. */
static enum verdict report_playback(uint32_t lines, uint64_t stalled_ms)
{
    Weir__BroadcastPlayback m = WEIR__BROADCAST_PLAYBACK__INIT;
    Weir__LifecycleRecord r = WEIR__LIFECYCLE_RECORD__INIT;
    uint64_t starts[] = {0, 1};
    m.broadcast_id = FEED_BROADCAST;
    m.viewing_ms = 1000;
    m.stalled_ms = stalled_ms;
    m.n_starts = 2;
    m.starts = starts;
    m.n_quality_lines = m.n_quality_ms = 1;
    m.quality_lines = &lines;
    m.quality_ms = &m.viewing_ms;
    r.channel = message_text(FEED_CHANNEL);
    r.body_case = WEIR__LIFECYCLE_RECORD__BODY_BROADCAST_PLAYBACK;
    r.broadcast_playback = &m;
    return feed_record(&feed, &r);
}

static void expect_three_reports(const struct statistics_playback *p)
{
    assert_int_equal(p->viewing_ms, 3000);
    assert_int_equal(p->stalled_ms, 60);
    assert_int_equal(statistics_playback_starts(p), 3);
    assert_int_equal(statistics_playback_start_ms(p, 50), 125);
    assert_int_equal(p->n_qualities, 2);
    assert_int_equal(p->quality_lines[0], 720);
    assert_int_equal(p->quality_ms[0], 2000);
}

static void playback__is_added_to_the_broadcast_and_its_month(void **state)
{
    struct statistics_broadcast b = {0};
    struct statistics_month m = {0};
    (void)state;
    begin();
    assert_int_equal(report_playback(720, 0), VERDICT_MALFORMED);
    feed_rules(&feed, VIEW_RULES_10);
    assert_int_equal(report_playback(720, 1001), VERDICT_MALFORMED);
    assert_int_equal(report_playback(720, 10), VERDICT_OK);
    assert_int_equal(report_playback(0, 20), VERDICT_OK);
    send_video(5);
    end_at(5);
    feed_reopen(&feed);
    feed.now_ms = statistics_month_start_ms(JANUARY + 1);
    assert_int_equal(report_playback(720, 30), VERDICT_OK);
    assert_int_equal(statistics_broadcasts(feed.views, FEED_CHANNEL, INT64_MAX, take_first, &b), 1);
    expect_three_reports(&b.sums.playback);
    assert_int_equal(statistics_month(feed.views, FEED_CHANNEL, JANUARY, &m), 0);
    expect_three_reports(&m.sums.playback);
    assert_int_equal(erase(), VERDICT_OK);
    assert_int_equal(report_playback(720, 0), VERDICT_NOT_FOUND);
}

static void playback__bears_extreme_values(void **state)
{
    struct statistics_playback p = {0};
    (void)state;
    statistics_playback_add_starts(&p, 350, 40);
    statistics_playback_add_starts(&p, UINT32_MAX, 4);
    assert_in_range(statistics_playback_start_ms(&p, 90), 300, 400);
    for (uint32_t i = 0; i < STATISTICS_QUALITIES_MAX; i++) {
        statistics_playback_add_quality(&p, 100 * i, 1);
    }
    statistics_playback_add_quality(&p, 290, UINT64_MAX);
    assert_int_equal(p.n_qualities, STATISTICS_QUALITIES_MAX);
    assert_int_equal(p.quality_ms[3], UINT64_C(1) << 53);
}

static void stored_playback__keeps_its_layout(void **state)
{
    static const uint8_t value[286] = {
        [0] = 2, [72] = 9, [80] = 4, [96] = 3, [273] = 1, [277] = 160, [285] = 5};
    struct statistics_broadcast b;
    const struct statistics_playback *p = &b.sums.playback;
    (void)state;
    for (size_t len = 0; len < sizeof(value); len++) {
        assert_int_equal(statistics_broadcast_decode(0, value, len, &b), WEIR_ECORRUPT);
    }
    assert_int_equal(statistics_broadcast_decode(0, value, sizeof(value), &b), 0);
    assert_true(p->viewing_ms == 9 && p->stalled_ms == 4 && p->starts[1] == 3);
    assert_true(p->quality_lines[0] == 160 && p->quality_ms[0] == 5);
}

int main(void)
{
#define T(t) cmocka_unit_test_setup_teardown(t, setup, teardown)
    const struct CMUnitTest tests[] = {
        T(watch_time__adds_each_count_until_the_last_video),
        T(broadcast__is_divided_at_the_end_of_a_month),
        T(sums__outlive_the_recording_until_they_are_erased),
        T(earlier_broadcast__is_estimated_from_its_minutes),
        T(running_broadcast__continues_over_the_upgrade),
        T(deletion__during_the_migration_keeps_the_sums),
        T(playback__is_added_to_the_broadcast_and_its_month),
        cmocka_unit_test(playback__bears_extreme_values),
        cmocka_unit_test(stored_playback__keeps_its_layout),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
