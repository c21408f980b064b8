/* Recognised speech and corrections. Each test begins 20 s into a broadcast. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>

#include "../lifecycle/lifecycle_feed.h"
#include "base/text/strbuf.h"
#include "proto/messages.h"
#include "views/captions/speech.h"

#define OK(x)          assert_int_equal(x, VERDICT_OK)
#define IS(verdict, x) assert_int_equal(x, VERDICT_##verdict)

static struct lifecycle_feed feed;
static int64_t last_part_ms, epoch;
static char listed[1024];
static const char *spoken, *written; /* the languages of requests, and of files and tokens */

static void play(uint64_t msn, unsigned n)
{
    feed_segments(&feed, 0, msn, n);
    last_part_ms = lifecycle_live(feed.views, FEED_CHANNEL)->part_ms;
}

static int begin_at_15(void **state)
{
    (void)state;
    spoken = written = "en";
    feed_open(&feed);
    feed_rules(&feed, VIEW_RULES_15);
    feed_live(&feed);
    play(0, 10);
    return 0;
}

static int begin(void **state)
{
    const int rc = begin_at_15(state);
    feed_rules(&feed, CAPTION_SPEECH_RULES);
    return rc;
}

static int end(void **state)
{
    (void)state;
    feed_close(&feed);
    return 0;
}

/* --- Records --- */

static enum verdict say(const char *text, int64_t at_ms)
{
    Weir__CaptionCue m = WEIR__CAPTION_CUE__INIT;
    m.language = message_text(written);
    m.text = message_text(text);
    m.start_ms = FEED_START_MS + at_ms;
    m.duration_ms = 1000;
    feed.now_ms = last_part_ms;
    return feed_message(&feed, &m.base);
}

/* The last second of the range is the utterance, and the time of its cue. `text` may be NULL. */
static enum verdict hear_live(int64_t from_ms, int64_t to_ms, const char *text)
{
    Weir__LiveSpeech m = WEIR__LIVE_SPEECH__INIT;
    Weir__CaptionCue cue = WEIR__CAPTION_CUE__INIT, *cues = &cue;
    cue.text = message_text(text);
    cue.start_ms = FEED_START_MS + to_ms - 1000;
    cue.duration_ms = m.speech_ms = 1000;
    m.language = message_text("en");
    m.from_ms = FEED_START_MS + from_ms;
    m.to_ms = FEED_START_MS + to_ms;
    m.cues = &cues;
    m.n_cues = text != NULL;
    feed.now_ms = last_part_ms;
    return feed_message(&feed, &m.base);
}

/* The same for the recording's task. */
static enum verdict hear(int64_t from_ms, int64_t to_ms, const char *text)
{
    Weir__RecordedSpeech m = WEIR__RECORDED_SPEECH__INIT;
    struct bytes list;
    bytes_init(&list, 256);
    if (text != NULL) {
        cue_put(&list, &(struct cue){to_ms - 1000, to_ms, text});
        m.speech_ms = 1000;
    }
    m.broadcast_id = FEED_BROADCAST;
    m.epoch = epoch;
    m.from_ms = from_ms;
    m.to_ms = to_ms;
    m.cues = (ProtobufCBinaryData){list.len, list.data};
    const enum verdict verdict = feed_message(&feed, &m.base);
    bytes_close(&list);
    return verdict;
}

static enum verdict request(bool is_first)
{
    Weir__TranscriptionRequest m = WEIR__TRANSCRIPTION_REQUEST__INIT;
    m.broadcasts = (uint64_t[]){FEED_BROADCAST};
    m.n_broadcasts = 1;
    m.language = message_text(spoken);
    m.is_first = is_first;
    return feed_message(&feed, &m.base);
}

static void claim(void)
{
    epoch = feed.next;
    OK(feed_task(&feed, TASK_TRANSCRIBE, TASK_CLAIM, 0));
}

static void start_task(void)
{
    OK(feed_end(&feed, feed.session));
    OK(request(true));
    claim();
}

static enum verdict edit(int64_t old_ms, const char *old_text, int64_t start_ms, int64_t end_ms,
                         const char *text)
{
    Weir__CaptionEdit m = WEIR__CAPTION_EDIT__INIT;
    m.broadcast_id = FEED_BROADCAST;
    m.language = message_text("en");
    m.old_start_ms = old_ms;
    m.old_text = message_text(old_text);
    m.start_ms = start_ms;
    m.end_ms = end_ms;
    m.text = message_text(text);
    return feed_message(&feed, &m.base);
}

/* One cue; without a text, a deletion. */
static enum verdict upload(const char *text)
{
    Weir__CaptionTrack m = WEIR__CAPTION_TRACK__INIT;
    struct bytes list;
    bytes_init(&list, 256);
    if (text != NULL) {
        cue_put(&list, &(struct cue){0, 1000, text});
    }
    m.broadcast_id = FEED_BROADCAST;
    m.language = message_text(written);
    m.cues = (ProtobufCBinaryData){list.len, list.data};
    const enum verdict verdict = feed_message(&feed, &m.base);
    bytes_close(&list);
    return verdict;
}

static enum verdict trash(bool restore)
{
    Weir__BroadcastTrash m = WEIR__BROADCAST_TRASH__INIT;
    m.broadcast_id = FEED_BROADCAST;
    m.restore = restore;
    return feed_message(&feed, &m.base);
}

/* --- Queries --- */

static int list_cue(void *b, const struct cue *cue)
{
    strbuf_printf(b, "%d-%d %s|", (int)cue->start_ms, (int)cue->end_ms, cue->text);
    return 0;
}

/* Also lists its cues. */
static struct caption_track track_of(uint64_t broadcast)
{
    struct strbuf b = strbuf_over(listed, sizeof(listed));
    struct recording r;
    struct caption_track track;
    OK(recording_open(feed.views, FEED_CHANNEL, broadcast, &r));
    (void)captions_track(&r, "en", &track);
    OK(captions_between(&track, 0, INT64_MAX, list_cue, &b));
    recording_close(&r);
    track.recording = NULL;
    return track;
}

static void assert_cues(const char *expected)
{
    (void)track_of(FEED_BROADCAST);
    assert_string_equal(listed, expected);
}

static uint64_t revision(void)
{
    const struct caption_track track = track_of(FEED_BROADCAST);
    return captions_revision(&track);
}

static const char *rest_of(uint64_t broadcast)
{
    struct strbuf b = strbuf_over(listed, sizeof(listed));
    struct recording r;
    struct speech_rest rest;
    OK(recording_open(feed.views, FEED_CHANNEL, broadcast, &r));
    OK(speech_rest(&r, spoken, &rest));
    recording_close(&r);
    strbuf_printf(&b, "%d-%d of %d", (int)rest.next.from_ms, (int)rest.next.to_ms,
                  (int)rest.left_ms);
    return listed;
}
#define REST(text) assert_string_equal(rest_of(FEED_BROADCAST), text)

static int64_t count_tasks(void)
{
    int64_t n = 0;
    OK(transcriptions_count(feed.views, FEED_CHANNEL, &n));
    return n;
}

static bool is_stream_automatic(void)
{
    struct caption_stream stream;
    OK(captions_stream(feed.views, FEED_CHANNEL, INT64_MAX, &stream));
    assert_int_equal(stream.languages.n, 1);
    return stream.languages.is_automatic[0];
}

/* --- Tests --- */

static void earlier_rules__refuse_speech_and_keep_their_tracks_safe(void **state)
{
    (void)state;
    OK(say("by hand", 1000));
    IS(MALFORMED, hear_live(0, 3000, "a"));
    play(10, 40); /* a long pause of the token */
    IS(MALFORMED, feed_task(&feed, TASK_LISTEN, TASK_CLAIM, 0));
    OK(feed_end(&feed, feed.session));
    IS(MALFORMED, request(false));
    IS(MALFORMED, edit(1000, "by hand", 1000, 0, "a"));
    feed_rules(&feed, CAPTION_SPEECH_RULES);
    IS(EXISTS, request(false));
    OK(edit(1000, "by hand", 1000, 0, "By hand"));
    IS(EXISTS, request(false));
}

static void live_speech__is_stored_once_and_leaves_its_gaps(void **state)
{
    (void)state;
    OK(hear_live(0, 3000, "one"));
    assert_true(feed.outcome.changed_cues && is_stream_automatic());
    IS(DUPLICATE, hear_live(0, 3000, "one"));
    OK(hear_live(3050, 6000, NULL));
    OK(hear_live(12000, 18000, "three"));
    IS(ORDER, hear_live(90000, 92000, "later"));
    start_task();
    REST("6000-12000 of 8000");
    OK(hear(6000, 12000, "two"));
    REST("18000-20000 of 2000");
    OK(hear(18000, 20000, NULL));
    REST("0-0 of 0");
    assert_cues("2000-3000 one|11000-12000 two|17000-18000 three|");
    assert_true(track_of(FEED_BROADCAST).is_automatic);
    IS(NOT_FOUND, hear_live(18000, 19000, "after the end"));
}

static void live_speech__pauses_for_a_token(void **state)
{
    Weir__LiveSpeech announcement = WEIR__LIVE_SPEECH__INIT;
    (void)state;
    announcement.language = message_text("en");
    OK(feed_message(&feed, &announcement.base));
    assert_true(is_stream_automatic());
    OK(say("by hand", 19000));
    assert_false(is_stream_automatic());
    assert_true(captions_has_live_author(feed.views, FEED_CHANNEL, "en"));
    assert_false(captions_has_live_author(feed.views, FEED_CHANNEL, "de"));
    IS(PAUSED, hear_live(18000, 20000, "machine"));
    play(10, 30);
    OK(hear_live(78000, 80000, "machine"));
    start_task();
    REST("50000-78000 of 28000");
    assert_cues("19000-20000 by hand|79000-80000 machine|");
}

static void token__leaves_only_its_long_pauses_to_recognition(void **state)
{
    (void)state;
    OK(say("one", 19000));
    play(10, 30);
    OK(say("two", 79000));
    play(40, 60);
    OK(say("three", 179000));
    play(100, 20);
    OK(say("", 239000)); /* it only announces the language */
    start_task();
    REST("110000-149000 of 69000");
    IS(DUPLICATE, hear(20000, 79000, "short pause"));
    OK(hear(110000, 149000, "machine"));
    REST("210000-240000 of 30000");
    assert_cues("19000-20000 one|79000-80000 two|148000-149000 machine|179000-180000 three|");
}

static void token__counts_for_other_regions_until_its_track_is_deleted(void **state)
{
    (void)state;
    spoken = "en-gb";
    OK(say("one", 19000));
    play(10, 80);
    OK(say("two", 179000));
    play(90, 30);
    start_task();
    REST("50000-149000 of 129000");
    IS(DUPLICATE, hear(0, 20000, "again"));
    OK(hear(50000, 149000, "machine"));
    REST("210000-240000 of 30000");
    OK(upload(NULL));
    REST("0-50000 of 141000");
}

static void token__without_long_pauses_needs_no_task(void **state)
{
    (void)state;
    written = "en-gb";
    OK(say("by hand", 19000));
    IS(PAUSED, hear_live(18000, 20000, "machine"));
    OK(feed_end(&feed, feed.session));
    IS(EXISTS, request(true));
    spoken = written;
    IS(EXISTS, request(true));
}

static void recognised_time__adds_up_and_outlasts_its_recording(void **state)
{
    int64_t ms = -1;
    (void)state;
    OK(speech_recognised_ms(feed.views, FEED_CHANNEL, &ms));
    assert_int_equal(ms, 0);
    OK(hear_live(0, 3000, "one"));
    IS(DUPLICATE, hear_live(0, 3000, "one"));
    start_task();
    OK(hear(3000, 6000, "two"));
    IS(DUPLICATE, hear(3000, 6000, "two"));
    OK(hear(6000, 20000, NULL));
    OK(feed_delete(&feed, FEED_BROADCAST, 0));
    OK(speech_recognised_ms(feed.views, FEED_CHANNEL, &ms));
    assert_int_equal(ms, 2000);
}

static void live_speech__counts_on_both_sides_of_a_division(void **state)
{
    Weir__BroadcastDivide m = WEIR__BROADCAST_DIVIDE__INIT;
    (void)state;
    m.worker_epoch = feed.worker;
    m.broadcast_id = 2;
    OK(feed_message(&feed, &m.base));
    OK(feed_start(&feed, 0, 10, false));
    play(10, 2);
    OK(hear_live(15000, 22000, "across"));
    REST("0-15000 of 15000");
    assert_string_equal(rest_of(2), "2000-4000 of 2000");
    assert_int_equal(track_of(2).n_cues, 1);
    OK(request(true));
    OK(upload(NULL));
    IS(DUPLICATE, hear_live(10000, 12000, "late"));
    OK(upload("by hand"));
    IS(DUPLICATE, hear_live(10000, 12000, "late"));
    assert_cues("0-1000 by hand|");
}

static void cue__that_moves_over_a_division_names_both_broadcasts(void **state)
{
    Weir__BroadcastDivide divide = WEIR__BROADCAST_DIVIDE__INIT;
    Weir__CaptionCue m = WEIR__CAPTION_CUE__INIT;
    (void)state;
    m.language = m.id = m.text = message_text("en");
    m.start_ms = FEED_START_MS + 18000;
    OK(feed_message(&feed, &m.base));
    assert_int_equal(feed.outcome.other_with_cues, 0);
    divide.worker_epoch = feed.worker;
    divide.broadcast_id = 2;
    OK(feed_message(&feed, &divide.base));
    OK(feed_start(&feed, 0, 10, false));
    play(10, 2);
    m.start_ms = FEED_START_MS + 22000;
    OK(feed_message(&feed, &m.base));
    assert_int_equal(feed.outcome.broadcast, 2);
    assert_int_equal(feed.outcome.other_with_cues, FEED_BROADCAST);
}

static void speech__that_touches_a_cut_is_refused(void **state)
{
    (void)state;
    OK(feed_cut(&feed, 4000, 6000));
    IS(FENCED, hear_live(0, 6500, "secret"));
    start_task();
    REST("0-4000 of 18000");
    OK(hear(0, 4000, "before"));
    OK(feed_cut(&feed, 8000, 10000));
    IS(ORDER, hear(6000, 14000, "secret"));
    REST("6000-8000 of 12000");
    OK(hear(6000, 8000, "between"));
    OK(hear(10000, 20000, "after"));
    OK(feed_cut(&feed, 14000, 16000));
    REST("0-0 of 0");
    assert_cues("3000-4000 before|7000-8000 between|19000-20000 after|");
}

static void task__continues_after_a_takeover_without_repeats(void **state)
{
    (void)state;
    IS(NOT_FOUND, request(true));
    IS(NOT_FOUND, feed_task(&feed, TASK_TRANSCRIBE, TASK_CLAIM, 0));
    start_task();
    IS(DUPLICATE, request(false));
    OK(hear(0, 5000, "one"));
    IS(DUPLICATE, hear(0, 5000, "one"));
    const int64_t first = epoch;
    feed_reopen(&feed);
    feed.now_ms += task_lease_ms(TASK_TRANSCRIBE);
    claim();
    const int64_t second = epoch;
    epoch = first;
    IS(FENCED, hear(5000, 9000, "stale"));
    epoch = second;
    REST("5000-20000 of 15000");
    OK(hear(5000, 20000, "two"));
    OK(feed_task(&feed, TASK_TRANSCRIBE, TASK_DONE, epoch));
    assert_cues("4000-5000 one|19000-20000 two|");
    IS(DUPLICATE, request(false));
    assert_int_equal(count_tasks(), 0);
}

static void new_cues__share_their_purges(void **state)
{
    (void)state;
    start_task();
    OK(hear(0, 2000, "one"));
    assert_true(feed.outcome.changed_track);
    OK(hear(2000, 4000, "two"));
    assert_true(feed.outcome.changed_cues && !feed.outcome.changed_track);
    OK(feed_task(&feed, TASK_TRANSCRIBE, TASK_PROGRESS, epoch));
    assert_false(feed.outcome.changed_track);
    feed.now_ms += 10000;
    OK(feed_task(&feed, TASK_TRANSCRIBE, TASK_PROGRESS, epoch));
    assert_true(feed.outcome.changed_track);
    OK(hear(4000, 6000, "three"));
    OK(feed_task(&feed, TASK_TRANSCRIBE, TASK_DONE, epoch));
    assert_true(feed.outcome.changed_track);
}

static void file__ends_the_task_and_is_never_replaced(void **state)
{
    (void)state;
    start_task();
    OK(hear(0, 5000, "machine"));
    OK(upload("by hand"));
    IS(NOT_FOUND, hear(5000, 9000, "machine"));
    IS(EXISTS, request(false));
    assert_false(track_of(FEED_BROADCAST).is_automatic);
    OK(upload(NULL));
    IS(DUPLICATE, request(true));
    OK(request(false));
    REST("0-20000 of 20000");
    OK(upload(NULL));
    assert_int_equal(count_tasks(), 0);
    IS(NOT_FOUND, upload(NULL));
}

static void file__counts_for_other_regions_but_not_for_other_scripts(void **state)
{
    (void)state;
    start_task();
    OK(hear(0, 5000, "machine"));
    written = "enm";
    OK(upload("another language"));
    assert_int_equal(count_tasks(), 1);
    written = "en-gb";
    OK(upload("by hand"));
    assert_cues("");
    assert_int_equal(count_tasks(), 0);
    IS(EXISTS, request(false));
    written = "zh-hant-tw";
    OK(upload("by hand"));
    spoken = "zh";
    IS(EXISTS, request(false));
    spoken = "zh-hans";
    OK(request(false));
}

static void chinese_regions__imply_their_script(void **state)
{
    static const char *const same[] = {"zh", "zh-hk", "zh-mo", "zh-hant", "zh-hant-cn"};
    static const char *const others[] = {"zh-cn", "zh-sg", "zh-hans-tw"};
    (void)state;
    OK(feed_end(&feed, feed.session));
    written = "zh-tw";
    OK(upload("by hand"));
    for (size_t i = 0; i < sizeof(same) / sizeof(same[0]); i++) {
        spoken = same[i];
        IS(EXISTS, request(false));
    }
    for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++) {
        spoken = others[i];
        assert_int_equal(request(false), i == 0 ? VERDICT_OK : VERDICT_DUPLICATE);
    }
}

static void file__of_another_region_leaves_a_corrected_track(void **state)
{
    (void)state;
    start_task();
    OK(hear(0, 5000, "won"));
    OK(edit(4000, "won", 4000, 0, "one"));
    written = "en-gb";
    OK(upload("by hand"));
    assert_int_equal(count_tasks(), 0);
    assert_cues("4000-5000 one|");
}

static void file__of_another_region_leaves_the_cues_of_a_token(void **state)
{
    (void)state;
    OK(hear_live(0, 3000, "machine"));
    OK(say("by hand", 19000));
    OK(feed_end(&feed, feed.session));
    written = "en-gb";
    OK(upload("file"));
    assert_cues("2000-3000 machine|19000-20000 by hand|");
}

static void task__rests_in_the_trash_and_ends_with_its_recording(void **state)
{
    (void)state;
    start_task();
    OK(hear(0, 5000, "one"));
    OK(trash(false));
    assert_int_equal(count_tasks(), 0);
    IS(NOT_FOUND, request(false));
    IS(NOT_FOUND, edit(4000, "one", 4000, 0, "One"));
    OK(trash(true));
    IS(FENCED, hear(5000, 9000, "stale"));
    claim();
    REST("5000-20000 of 15000");
    OK(feed_delete(&feed, FEED_BROADCAST, 0));
    assert_int_equal(count_tasks(), 0);
    IS(NOT_FOUND, hear(5000, 9000, "late"));
}

static void correction__is_safe_to_repeat_and_notices_conflicts(void **state)
{
    (void)state;
    start_task();
    IS(NOT_FOUND, edit(0, "", 0, 1000, "no track"));
    OK(hear(0, 5000, "won"));
    const uint64_t before = revision();
    OK(edit(4000, "won", 4000, 0, "one"));
    assert_true(feed.outcome.changed_track && track_of(FEED_BROADCAST).is_corrected);
    assert_int_not_equal(revision(), before);
    IS(DUPLICATE, edit(4000, "won", 4000, 0, "one"));
    IS(FENCED, edit(4000, "won", 4000, 0, "wan"));
    IS(FENCED, edit(4000, "won", 0, 0, ""));
    IS(ORDER, edit(4000, "one", 6000, 0, "one"));
    OK(edit(4000, "one", 3000, 3500, "one"));
    OK(edit(0, "", 8000, 9000, "added"));
    IS(DUPLICATE, edit(0, "", 8000, 9000, "added"));
    IS(TOO_SHORT, edit(0, "", 20000, 21000, "after the end"));
    OK(hear(5000, 9000, "machine"));
    assert_cues("3000-3500 one|8000-9000 added|");
    OK(feed_cut(&feed, 12000, 14000));
    IS(TOO_SHORT, edit(8000, "added", 8000, 12500, "added"));
    OK(edit(3000, "one", 0, 0, ""));
    IS(DUPLICATE, edit(3000, "one", 0, 0, ""));
    assert_cues("8000-9000 added|");
}

static void correction__keeps_the_limit_of_a_minute(void **state)
{
    char text[CUE_TEXT_MAX + 1] = "", other[CUE_TEXT_MAX + 1] = "";
    (void)state;
    memset(text, 'x', CUE_TEXT_MAX);
    memset(other, 'y', CUE_TEXT_MAX);
    OK(feed_end(&feed, feed.session));
    OK(upload("a"));
    for (int i = 0; i < 33; i++) {
        assert_int_equal(edit(0, "", i, 1000, text), i < 32 ? VERDICT_OK : VERDICT_LIMIT);
    }
    OK(edit(1, text, 1, 0, other));
    IS(LIMIT, edit(0, "a", 0, 0, other));
}

static void ranges__have_a_limit(void **state)
{
    (void)state;
    play(10, 130);
    start_task();
    for (int64_t i = 0; i <= SPEECH_RANGES_MAX; i++) {
        OK(hear((i * 250) - (i == 1 ? 50 : 0), (i * 250) + 50, NULL));
    }
    assert_memory_equal(rest_of(FEED_BROADCAST), "300-500 ", 8);
}

int main(void)
{
#define T(test) cmocka_unit_test_setup_teardown(test, begin, end)
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(earlier_rules__refuse_speech_and_keep_their_tracks_safe,
                                        begin_at_15, end),
        T(live_speech__is_stored_once_and_leaves_its_gaps),
        T(live_speech__pauses_for_a_token),
        T(token__leaves_only_its_long_pauses_to_recognition),
        T(token__counts_for_other_regions_until_its_track_is_deleted),
        T(token__without_long_pauses_needs_no_task),
        T(recognised_time__adds_up_and_outlasts_its_recording),
        T(live_speech__counts_on_both_sides_of_a_division),
        T(cue__that_moves_over_a_division_names_both_broadcasts),
        T(speech__that_touches_a_cut_is_refused),
        T(task__continues_after_a_takeover_without_repeats),
        T(new_cues__share_their_purges),
        T(file__ends_the_task_and_is_never_replaced),
        T(file__counts_for_other_regions_but_not_for_other_scripts),
        T(chinese_regions__imply_their_script),
        T(file__of_another_region_leaves_a_corrected_track),
        T(file__of_another_region_leaves_the_cues_of_a_token),
        T(task__rests_in_the_trash_and_ends_with_its_recording),
        T(correction__is_safe_to_repeat_and_notices_conflicts),
        T(correction__keeps_the_limit_of_a_minute),
        T(ranges__have_a_limit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
