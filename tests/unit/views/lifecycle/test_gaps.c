/* Recordings with unrecorded segments and skipped numbers. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "published_feed.h"

static struct recording r;

/* A dot is a recorded segment, s and m are unrecorded ones, and / is an incomplete close. */
static void stream(const char *plan)
{
    publish_start(0, false);
    for (; *plan != '\0'; plan++) {
        record_all();
        if (*plan == '/') {
            OK(close_journal(1, false));
            next_worker();
            publish_start(0, true);
            continue;
        }
        const enum lifecycle_gap_reason reason = *plan == 's' ? GAP_NO_SPACE : GAP_NO_MEMORY;
        feed.now_ms += 2000;
        publish_parts(0, 2);
        record_entries(0, 2, *plan == '.' ? GAP_NONE : reason);
    }
}

static void open_recording(void)
{
    assert_int_equal(recording_open(feed.views, FEED_CHANNEL, FEED_BROADCAST, &r), 0);
}

static void expect_gap(unsigned i, int64_t from_s, int64_t to_s, enum lifecycle_gap_reason reason)
{
    assert_true(i < r.n_gaps);
    assert_int_equal(r.gaps[i].span.from.position_us, from_s * 1000000);
    assert_int_equal(r.gaps[i].span.to.position_us, to_s * 1000000);
    assert_int_equal(r.gaps[i].reason, reason);
}

static int count_file(void *n, const struct lifecycle_stored *stored)
{
    (void)stored;
    ++*(unsigned *)n;
    return 0;
}

/* That repairs, backups and the bucket expect. */
static unsigned count_files(void)
{
    struct lifecycle_place place = {0};
    unsigned n = 0;
    assert_int_equal(lifecycle_walk(feed.views, &place, 100, count_file, &n), 0);
    return n;
}

static void unstored_init__is_expected_once_recorded_video_needs_it(void **state)
{
    (void)state;
    publish_start(0, false);
    entry_at(0)->rendition_start->is_unstored = true;
    publish_parts(0, 4);
    record_entries(0, 3, GAP_NO_SPACE);
    assert_int_equal(count_files(), 0);
    record_all();
    assert_int_equal(count_files(), 2);
}

static void gaps__keep_positions_and_have_no_size_or_files(void **state)
{
    (void)state;
    struct recording_span whole;
    int64_t bytes = 0;
    stream("..ssm./..s");
    assert_int_equal(lifecycle_live_size(recorded()).bytes, 10000);
    OK(feed_cut(&feed, 2000, 6000));
    restart();
    open_recording();
    assert_int_equal(r.n_gaps, 4);
    expect_gap(0, 4, 8, GAP_NO_SPACE);
    expect_gap(1, 8, 10, GAP_NO_MEMORY);
    expect_gap(2, 12, 12, GAP_LOST);
    expect_gap(3, 16, 18, GAP_NO_SPACE);
    assert_int_equal(recording_whole(&r, &whole), 0);
    assert_int_equal(recording_bytes(&r, &bytes), 0);
    const struct recording_point kept = recording_kept(&r, whole);
    recording_close(&r);
    assert_true(kept.msn == 4 && kept.position_us == 8000000 && kept.byte == 8000);
    assert_int_equal(bytes, 8000);
    assert_int_equal(count_files(), 4 + 2); /* with two init segments */
}

static void gap__lasts_until_a_key_frame(void **state)
{
    (void)state;
    stream("s");
    publish_parts(0, 4);
    entry_at(3)->part_committed->independent = false;
    record_all();
    open_recording();
    expect_gap(0, 0, 4, GAP_NO_SPACE);
    recording_close(&r);
}

static void seeks__cross_skipped_numbers(void **state)
{
    (void)state;
    stream("/..././/....");
    open_recording();
    for (int64_t ms = 0; ms < 16000; ms += 500) {
        struct recording_row row;
        int64_t time_ms = 0;
        assert_int_equal(recording_seek(&r, RECORDING_POSITION, ms * 1000, &row), 0);
        assert_int_equal(row.span.from.position_us, ms / 2000 * 2000000);
        assert_int_equal(recording_time_of(&r, ms, &time_ms), 0);
        assert_int_equal(time_ms, FEED_START_MS + ms);
    }
    recording_close(&r);
}

static void backlog__keeps_the_times_of_the_chat(void **state)
{
    (void)state;
    int64_t ms = 0;
    publish_start(0, false);
    publish_parts(0, 20);
    feed.now_ms += 60000;
    for (unsigned i = 1; i <= 20; i++) {
        entry_at(i)->part_committed->waited_ms = 60000 - (i * 1000);
    }
    record_all();
    open_recording();
    assert_int_equal(recording_position_of(&r, FEED_START_MS + 7000, &ms), 0);
    recording_close(&r);
    assert_int_equal(ms, 7000);
}

static void cut__ends_at_skipped_numbers_of_an_ended_broadcast(void **state)
{
    (void)state;
    stream("../..");
    OK(feed_end(&feed, feed.session));
    OK(feed_cut(&feed, 2000, 4000));
    open_recording();
    assert_int_equal(r.cuts[0].to.us, 4000000);
    recording_close(&r);
}

static int64_t clip_bytes(void)
{
    Weir__ChannelLimits limits;
    assert_int_equal(recording_limits(feed.views, FEED_CHANNEL, &limits), 0);
    return limits.clip_bytes;
}

static void clip__has_only_recorded_video(void **state)
{
    (void)state;
    struct clip clip;
    stream(".s./.sss");
    assert_int_equal(feed_clip(&feed, 1, 6000, 14000), VERDICT_TOO_SHORT);
    OK(feed_clip(&feed, 1, 0, 14000));
    assert_int_equal(clip_bytes(), 6000);
    OK(feed_cut(&feed, 0, 2000));
    assert_int_equal(clip_get(feed.views, FEED_CHANNEL, 1, &clip), 0);
    assert_int_equal(clip.span.from.position_us, 4000000);
    OK(feed_cut(&feed, 4000, 8000));
    assert_int_equal(clip_get(feed.views, FEED_CHANNEL, 1, &clip), WEIR_ENOTFOUND);
    assert_int_equal(clip_bytes(), 0);
}

static bool is_discarded(const char *word, int msn, const char *type)
{
    char file[LIFECYCLE_OBJECT_MAX];
    (void)snprintf(file, sizeof(file), "%s-%d-%d.%s", word, (int)feed.worker, msn, type);
    open_recording();
    int rc = recording_discards(&r, recorded(), file, false);
    recording_close(&r);
    assert_in_range(rc, 0, 1);
    return rc == 1;
}

static void files__go_once_no_record_or_viewer_can_need_them(void **state)
{
    (void)state;
    stream(".s");
    assert_true(feed.outcome.discards);
    publish_parts(0, 4);
    record_entries(0, 1, GAP_NONE);
    record_entries(0, 1, GAP_NO_SPACE);
    for (int msn = 0; msn < 4; msn++) {
        assert_int_equal(is_discarded("source", msn, "m4s"), msn == 1);
    }
    assert_false(is_discarded("thumb", 1, "jpg"));
    OK(close_journal(1, false));
    assert_true(feed.outcome.discards);
    for (int msn = 0; msn < 4; msn++) {
        assert_int_equal(is_discarded("source", msn, "m4s"), msn != 0);
    }
}

static void broadcast__is_no_recording_without_recorded_video(void **state)
{
    (void)state;
    stream("ss/m");
    publish_parts(0, 1);
    record_all();
    OK(feed_end(&feed, feed.session));
    open_recording();
    assert_false(lifecycle_is_recording(&r.broadcast));
    recording_close(&r);
    OK(feed_delete(&feed, FEED_BROADCAST, 0));
    open_recording();
    assert_int_equal(r.n_gaps, 0);
    recording_close(&r);
}

static void limit__joins_the_closest_gaps(void **state)
{
    (void)state;
    char plan[RECORDING_GAPS_MAX + 3] = "s.";
    for (unsigned i = 0; i < RECORDING_GAPS_MAX; i++) {
        plan[2 + i] = "sm"[i % 2];
    }
    stream(plan);
    open_recording();
    assert_int_equal(r.n_gaps, RECORDING_GAPS_MAX);
    expect_gap(0, 0, 2, GAP_NO_SPACE);
    expect_gap(1, 4, 8, GAP_NO_SPACE);
    recording_close(&r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(gaps__keep_positions_and_have_no_size_or_files),
        TEST(unstored_init__is_expected_once_recorded_video_needs_it),
        TEST(gap__lasts_until_a_key_frame),
        TEST(seeks__cross_skipped_numbers),
        TEST(backlog__keeps_the_times_of_the_chat),
        TEST(cut__ends_at_skipped_numbers_of_an_ended_broadcast),
        TEST(clip__has_only_recorded_video),
        TEST(files__go_once_no_record_or_viewer_can_need_them),
        TEST(broadcast__is_no_recording_without_recorded_video),
        TEST(limit__joins_the_closest_gaps),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
