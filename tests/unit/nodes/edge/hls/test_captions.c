/* What an edge makes of cues. Each test begins 8 s into a rerun, with one cue. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>

#include "../edge_node.h"
#include "nodes/edge/instant/cues.h"
#include "views/captions/captions.h"
#include "views/record.h"

#define OK(x)  assert_int_equal(x, VERDICT_OK)
#define SECOND "0000000000000002"

static unsigned n_renderings;

__typeof__(captions_between) __real_captions_between, __wrap_captions_between;
int __wrap_captions_between(const struct caption_track *track, int64_t from_ms, int64_t to_ms,
                            caption_cb cb, void *data)
{
    n_renderings++;
    return __real_captions_between(track, from_ms, to_ms, cb, data);
}

static void say(const char *text, int64_t at_ms)
{
    Weir__CaptionCue m = WEIR__CAPTION_CUE__INIT;
    m.language = message_text("en");
    m.text = message_text(text);
    m.start_ms = FEED_START_MS + at_ms;
    m.duration_ms = 1000;
    OK(feed_message(&f, &m.base));
}

static void play(enum lifecycle_origin origin, uint64_t broadcast, uint64_t msn)
{
    Weir__SessionClaim m = WEIR__SESSION_CLAIM__INIT;
    m.node = message_text("n1");
    m.broadcast_id = broadcast;
    m.origin = origin;
    f.session = f.next;
    OK(feed_message(&f, &m.base));
    OK(feed_assign(&f, f.session, "n1"));
    OK(feed_start(&f, 0, msn, msn > 0));
    feed_segments(&f, 0, msn, 4);
}

static int begin(void **state)
{
    int rc = edge_setup(state);
    feed_rules(&f, VIEW_RULES_14);
    play(ORIGIN_RERUN, FEED_BROADCAST, 0);
    say("first", 500);
    return rc;
}

static void live_text__lasts_as_long_as_its_stream(void **state)
{
    (void)state;
    play(ORIGIN_LIVE, 2, 4);
    say("hello", 17000);
    feed_segments(&f, 0, 8, 1);
    assert_has(get("live-en.m3u8", 200), SECOND "/live-en/seg-8.vtt");
    assert_has(get(SECOND "/live-en/seg-8.vtt", 200), "hello");
    OK(feed_end(&f, f.session));
    assert_has(get("live-en.m3u8", 200), "ENDLIST");
    play(ORIGIN_LIVE, 3, 0);
    assert_false(has(get("master.m3u8", 200), "live-en"));
    (void)get("live-en.m3u8", 404);
}

static void live_text__is_reported_and_reports(void **state)
{
    (void)state;
    commit_part(0, 4, 0, false);
    assert_has(get("source.m3u8", 200), "REPORT:URI=\"live-en.m3u8\",LAST-MSN=3\n");
    assert_has(get("split/source.m3u8", 200), "REPORT:URI=\"../live-en.m3u8\",LAST-MSN=3\n");
    const char *text = get("live-en.m3u8", 200);
    assert_has(text, "REPORT:URI=\"source.m3u8\",LAST-MSN=4,LAST-PART=0\n");
    assert_false(has(text, "URI=\"live-en"));
    assert_has(get("source.iframes.m3u8", 200), "REPORT:URI=\"source.m3u8\"");
    assert_false(has(get("live-en.tv.m3u8", 200), "REPORT"));
}

static void playlists_without_parts__have_delta_updates(void **state)
{
    (void)state;
    feed_segments(&f, 0, 4, 8);
    assert_false(has(get("live-en.m3u8", 200), "#EXT-X-SKIP"));
    assert_has(get("live-en.m3u8?_HLS_skip=YES", 200), "#EXT-X-SKIP");
    assert_has(get("source.iframes.m3u8?_HLS_skip=YES", 200), "#EXT-X-SKIP");
    assert_false(has(get("source.iframes.m3u8", 200), "#EXT-X-SKIP"));
    assert_false(has(get("live-en.tv.m3u8?_HLS_skip=YES", 200), "#EXT-X-SKIP"));
}

static bool pushes(struct instant_cues *cues, const char *text)
{
    size_t n = 0;
    uint64_t next = 0;
    assert_true(instant_cues_read(cues, f.views, lifecycle_live(f.views, FEED_CHANNEL)));
    const uint8_t *frames = ring_span(&cues->ring, cues->ring.tail, 4096, &n, &next);
    return memmem(frames, n, text, strlen(text)) != NULL;
}

static void cue__is_served_only_with_its_broadcast(void **state)
{
    struct instant_cues cues = {0};
    (void)state;
    instant_cues_init(&cues);
    assert_true(pushes(&cues, "first"));
    play(ORIGIN_LIVE, 2, 4);
    assert_false(pushes(&cues, "first"));
    assert_false(has(get(SECOND "/live-en/seg-4.vtt", 200), "first"));
    say("late", 6500);
    feed_segments(&f, 0, 8, 1);
    assert_false(pushes(&cues, "late"));
    assert_false(has(get(SECOND "/live-en/seg-8.vtt", 200), "late"));
    assert_has(get(BROADCAST "/text-en/seg-3.vtt", 200), "late");
    instant_cues_clear(&cues);
}

static void settled_text__is_rendered_once(void **state)
{
    const char *path = BROADCAST "/text-en/seg-0.vtt";
    (void)state;
    assert_has(get(path, 200), "first");
    say("second", 1000);
    assert_has(get(path, 200), "second");
    feed_segments(&f, 0, 4, 60);
    n_renderings = 0;
    (void)get(path, 200);
    say("third", 128000);
    (void)get(path, 200);
    OK(feed_end(&f, f.session));
    play(ORIGIN_LIVE, 2, 0);
    assert_has(get(path, 200), "second");
    assert_int_equal(n_renderings, 1);
}

static void automatic_text__is_marked_in_master_playlists(void **state)
{
    Weir__LiveSpeech m = WEIR__LIVE_SPEECH__INIT;
    Weir__CaptionCue cue = WEIR__CAPTION_CUE__INIT, *cues = &cue;
    (void)state;
    cue.text = message_text("hallo");
    cue.start_ms = m.from_ms = FEED_START_MS + 1000;
    cue.duration_ms = 1000;
    m.language = message_text("de");
    m.to_ms = m.from_ms + 1000;
    m.cues = &cues;
    m.n_cues = 1;
    feed_rules(&f, CAPTION_SPEECH_RULES);
    OK(feed_message(&f, &m.base));
    for (unsigned i = 0; i < 2; i++) {
        const char *text = get(i == 0 ? "master.m3u8" : "vod/" BROADCAST ".m3u8", 200);
        assert_has(text, "NAME=\"en\",LANGUAGE=\"en\",AUTOSELECT=YES,URI");
        assert_has(text, "NAME=\"de (auto)\",LANGUAGE=\"de\",AUTOSELECT=YES,"
                         "CHARACTERISTICS=\"public.machine-generated\",URI");
    }
}

/* Only parts with the steps of a journal can be unrecorded. */
static void open_journal(void)
{
    Weir__JournalMember member = WEIR__JOURNAL_MEMBER__INIT, *members[] = {&member};
    Weir__JournalOpen m = WEIR__JOURNAL_OPEN__INIT;
    member.node = message_text("n1");
    member.incarnation = 1;
    m.worker_epoch = f.worker;
    m.version = m.quorum = 1;
    m.members = members;
    m.n_members = 1;
    OK(feed_message(&f, &m.base));
}

static void clip__has_its_own_times_without_the_gap(void **state)
{
    (void)state;
    feed_rules(&f, CAPTION_SPEECH_RULES);
    play(ORIGIN_LIVE, 2, 4);
    open_journal();
    for (uint32_t i = 0; i < 16; i++) { /* the gap is from 8 to 10 s of the recording */
        Weir__PartCommitted m = feed_part_of(&f, 0, 8 + (i / 4), i % 4);
        m.step = i + 1;
        m.last = i % 4 == 3;
        if (i < 4) {
            m.unrecorded = GAP_NO_SPACE;
            m.n_nodes = 0;
        }
        OK(feed_part_record(&f, &m));
    }
    say("before", 11000);
    say("across", 15500);
    say("after", 19000);
    Weir__ClipCreate clip = WEIR__CLIP_CREATE__INIT;
    clip.broadcast_id = 2;
    clip.id = 1;
    clip.from_ms = 2000;
    clip.to_ms = 14000;
    clip.title = clip.by = message_text("demo");
    OK(feed_message(&f, &clip.base));
    const char *text = get("/api/channels/demo/clips/0000000000000001/transcript?language=en", 200);
    assert_has(text, "\"before\",\"clip_start_ms\":1000,\"clip_end_ms\":2000}");
    assert_has(text, "\"across\",\"clip_start_ms\":5500,\"clip_end_ms\":6000}");
    assert_has(text, "\"after\",\"clip_start_ms\":7000,\"clip_end_ms\":8000}");
    assert_has(text, "{\"start_ms\":11000,\"end_ms\":12000,");
}

int main(void)
{
#define T(test) cmocka_unit_test_setup_teardown(test, begin, edge_teardown)
    const struct CMUnitTest tests[] = {
        T(live_text__lasts_as_long_as_its_stream),
        T(automatic_text__is_marked_in_master_playlists),
        T(live_text__is_reported_and_reports),
        T(playlists_without_parts__have_delta_updates),
        T(cue__is_served_only_with_its_broadcast),
        T(settled_text__is_rendered_once),
        T(clip__has_its_own_times_without_the_gap),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
