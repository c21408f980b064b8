/* Live cues and tracks. Each test begins 20 s into a broadcast. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>

#include "../lifecycle/lifecycle_feed.h"
#include "base/text/strbuf.h"
#include "views/captions/captions.h"
#include "views/record.h"
#include "views/schema/catalog.h"
#include "views/schema/entry.h"

#define NOW   (-FEED_START_MS)
#define OK(x) assert_int_equal(x, VERDICT_OK)

static struct lifecycle_feed feed;
static int64_t last_part_ms;
static char listed[1024];

static void play(uint64_t msn, unsigned n)
{
    feed_segments(&feed, 0, msn, n);
    last_part_ms = lifecycle_live(feed.views, FEED_CHANNEL)->part_ms;
}

static int begin(void **state)
{
    (void)state;
    feed_open(&feed);
    feed_rules(&feed, VIEW_RULES_14);
    feed_live(&feed);
    play(0, 10);
    return 0;
}

static int end(void **state)
{
    (void)state;
    feed_close(&feed);
    return 0;
}

static enum verdict submit(const ProtobufCMessage *body)
{
    Weir__LifecycleRecord r = WEIR__LIFECYCLE_RECORD__INIT;
    r.channel = message_text(FEED_CHANNEL);
    record_set_body(&r.base, body);
    feed.now_ms = last_part_ms;
    return feed_record(&feed, &r);
}

static enum verdict say_in(const char *language, const char *id, const char *text, int64_t at_ms,
                           uint32_t ms)
{
    Weir__CaptionCue m = WEIR__CAPTION_CUE__INIT;
    m.language = message_text(language);
    m.id = message_text(id);
    m.text = message_text(text);
    m.start_ms = FEED_START_MS + at_ms;
    m.duration_ms = ms;
    return submit(&m.base);
}
#define SAY(...) say_in("en", __VA_ARGS__)

/* A piece with one cue; without a text, a deletion. */
static enum verdict upload(uint64_t id, uint32_t piece, bool more, int64_t at_ms, const char *text)
{
    Weir__CaptionTrack m = WEIR__CAPTION_TRACK__INIT;
    struct bytes list;
    bytes_init(&list, 256);
    if (text != NULL) {
        cue_put(&list, &(struct cue){at_ms, at_ms + 1000, text});
    }
    m.broadcast_id = FEED_BROADCAST;
    m.language = message_text("en");
    m.cues = (ProtobufCBinaryData){list.len, list.data};
    m.upload = id;
    m.piece = piece;
    m.more = more;
    enum verdict verdict = submit(&m.base);
    bytes_close(&list);
    return verdict;
}

static int list_cue(void *b, const struct cue *cue)
{
    strbuf_printf(b, "%d-%d %s|", (int)cue->start_ms, (int)cue->end_ms, cue->text);
    return 0;
}

static const char *track_of(uint64_t broadcast)
{
    struct strbuf b = strbuf_over(listed, sizeof(listed));
    struct recording r;
    struct caption_track track;
    OK(recording_open(feed.views, FEED_CHANNEL, broadcast, &r));
    (void)captions_track(&r, "en", &track);
    OK(captions_between(&track, 0, INT64_MAX, list_cue, &b));
    recording_close(&r);
    for (const char *c = listed; *c != '\0'; c++) {
        track.n_cues -= *c == '|';
    }
    assert_int_equal(track.n_cues, 0);
    return listed;
}
#define RECORDED(text) assert_string_equal(track_of(FEED_BROADCAST), text)

static int list_shown(void *b, const struct live_cue *cue)
{
    return cue->shown.text[0] != '\0' ? list_cue(b, &cue->shown) : 0;
}

static const char *shown(void)
{
    struct strbuf b = strbuf_over(listed, sizeof(listed));
    const struct lifecycle_channel *c = lifecycle_live(feed.views, FEED_CHANNEL);
    const struct live_cue_query query = {
        .channel = FEED_CHANNEL, .since_ms = c->since_ms, .broadcast = c->broadcast.id};
    OK(captions_recent(feed.views, &query, list_shown, &b));
    return listed;
}

static int has_text(void *text, const struct stored_key *kv)
{
    return memmem(kv->value, kv->value_len, text, strlen(text)) != NULL;
}

static bool is_stored(const char *text)
{
    int found = 0;
    for (size_t i = 0; found == 0 && schema_table(VIEW_LIFECYCLE, i) != NULL; i++) {
        const struct view_range all = {.prefix = KEY(*schema_table(VIEW_LIFECYCLE, i))};
        found = views_scan_range(feed.views, VIEW_LIFECYCLE, 0, all, has_text, message_text(text));
    }
    return found != 0;
}

static void late_cue__is_shown_now_and_recorded_on_time(void **state)
{
    (void)state;
    OK(SAY("", "ahead", 25000, 500));
    OK(SAY("", "late", 11000, 3000));
    RECORDED("11000-14000 late|25000-25500 ahead|");
    assert_string_equal(shown(), "20000-23000 late|25000-25500 ahead|");
}

static void cue__is_replaced_by_its_id_and_ended_by_the_next(void **state)
{
    (void)state;
    OK(SAY("a", "goo", NOW, 0));
    play(10, 1);
    feed_reopen(&feed);
    OK(SAY("a", "good", NOW, 0));
    OK(say_in("de", "a", "", NOW, 0));
    RECORDED("20000-27000 good|");
    OK(SAY("b", "day", NOW, 0));
    OK(SAY("a", "Good", NOW, 0));
    RECORDED("20000-22000 Good|22000-27000 day|");
    OK(SAY("b", "day.", 21000, 800));
    OK(SAY("a", "", NOW, 0));
    RECORDED("21000-21800 day.|");
    assert_string_equal(shown(), "22000-24000 day.|");
}

static void cue__is_refused_beyond_the_limits(void **state)
{
    (void)state;
    assert_int_equal(SAY("", "a\n\nb", NOW, 0), VERDICT_MALFORMED);
    assert_int_equal(say_in("e\"n", "", "a", NOW, 0), VERDICT_MALFORMED);
    assert_int_equal(SAY("", "a", 80001, 0), VERDICT_ORDER);
    assert_int_equal(SAY("", "a", -40001, 0), VERDICT_ORDER);
    for (int i = 0; i < CAPTION_CUES_PER_S; i++) {
        OK(say_in((char[]){'e', (char)('a' + i % CAPTION_LANGUAGES_MAX), 0}, "a", "a", NOW, 0));
    }
    assert_int_equal(SAY("", "b", NOW, 0), VERDICT_RATE);
    last_part_ms += 1000;
    assert_int_equal(say_in("fr", "", "b", NOW, 0), VERDICT_LIMIT);
    RECORDED("20000-25000 a|");
    char text[CUE_TEXT_MAX + 1] = "";
    memset(text, 'x', CUE_TEXT_MAX);
    for (int i = 0; i < 33; i++) {
        assert_int_equal(SAY("", text, NOW, 0), i < 32 ? VERDICT_OK : VERDICT_RATE);
    }
    OK(feed_end(&feed, feed.session));
    assert_int_equal(SAY("", "a", NOW, 0), VERDICT_NOT_FOUND);
}

static void cut__erases_earlier_and_later_cues(void **state)
{
    (void)state;
    OK(SAY("", "kept", 15000, 1000));
    OK(SAY("a", "secret", 15500, 1000));
    OK(SAY("", "secret in flight", 20200, 500));
    OK(feed_cut(&feed, 16000, 0));
    play(10, 3);
    OK(SAY("b", "secret, late", 17000, 1000));
    OK(SAY("a", "secret, corrected", NOW, 0));
    OK(SAY("a", "secret, shortened", NOW, 400));
    OK(SAY("b", "secret, moved", 25000, 1000));
    OK(SAY("", "after", 24000, 1000));
    RECORDED("15000-16000 kept|24000-25000 after|");
    assert_false(is_stored("secret"));
}

static void deletion__leaves_only_the_cues_of_clips(void **state)
{
    (void)state;
    OK(SAY("", "first", 1000, 1000));
    OK(SAY("", "between", 7000, 1000));
    OK(SAY("", "second", 11000, 2000));
    OK(feed_clip(&feed, 1, 0, 6000));
    OK(feed_clip(&feed, 2, 12000, 18000));
    OK(feed_end(&feed, feed.session));
    OK(upload(1, 0, true, 0, "between"));
    OK(feed_delete(&feed, FEED_BROADCAST, 0));
    RECORDED("1000-2000 first|11000-13000 second|");
    OK(feed_clip_delete(&feed, 1));
    assert_true(!is_stored("between") && !is_stored("first") && is_stored("second"));
    OK(feed_clip_delete(&feed, 2));
    assert_false(is_stored("second"));
}

static void division__gives_each_cue_to_its_recording(void **state)
{
    Weir__BroadcastDivide m = WEIR__BROADCAST_DIVIDE__INIT;
    (void)state;
    m.worker_epoch = feed.worker;
    m.broadcast_id = 2;
    OK(submit(&m.base));
    OK(SAY("", "at once", 20500, 1000));
    OK(feed_start(&feed, 0, 10, false));
    play(10, 2);
    OK(SAY("", "before", 18000, 1000));
    OK(SAY("", "after", 22000, 1000));
    RECORDED("18000-19000 before|");
    assert_null(strstr(shown(), "before"));
    OK(feed_delete(&feed, FEED_BROADCAST, 0));
    OK(SAY("a", "before", 18000, 1000));
    OK(SAY("a", "before", NOW, 0));
    assert_false(is_stored("before"));
    assert_string_equal(track_of(2), "500-1500 at once|2000-3000 after|");
}

static void track__changes_only_with_its_last_piece(void **state)
{
    (void)state;
    OK(SAY("", "old", 1000, 1000));
    assert_int_equal(upload(1, 0, false, 0, "a"), VERDICT_ORDER);
    OK(feed_end(&feed, feed.session));
    OK(feed_cut(&feed, 8000, 10000));
    assert_int_equal(upload(1, 0, false, 20000, "a"), VERDICT_TOO_SHORT);
    OK(upload(1, 0, true, 0, "a"));
    OK(upload(2, 0, true, 2000, "b"));
    assert_int_equal(upload(1, 1, false, 3000, "a"), VERDICT_FENCED);
    assert_int_equal(upload(2, 1, false, 1000, "unsorted"), VERDICT_MALFORMED);
    OK(upload(2, 1, true, 9000, "cut"));
    RECORDED("1000-2000 old|");
    OK(upload(2, 2, false, 12000, "c"));
    assert_true(feed.outcome.changed_track && !feed.outcome.removed);
    RECORDED("2000-3000 b|12000-13000 c|");
    assert_false(is_stored("old") || is_stored("cut"));
    OK(upload(0, 0, false, 0, NULL));
    RECORDED("");
    assert_int_equal(upload(0, 0, false, 0, NULL), VERDICT_NOT_FOUND);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(late_cue__is_shown_now_and_recorded_on_time, begin, end),
        cmocka_unit_test_setup_teardown(cue__is_replaced_by_its_id_and_ended_by_the_next, begin,
                                        end),
        cmocka_unit_test_setup_teardown(cue__is_refused_beyond_the_limits, begin, end),
        cmocka_unit_test_setup_teardown(cut__erases_earlier_and_later_cues, begin, end),
        cmocka_unit_test_setup_teardown(deletion__leaves_only_the_cues_of_clips, begin, end),
        cmocka_unit_test_setup_teardown(division__gives_each_cue_to_its_recording, begin, end),
        cmocka_unit_test_setup_teardown(track__changes_only_with_its_last_piece, begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
