/* What a cut or a deletion does to reruns and chapters. Segments last 2 s. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "../lifecycle/lifecycle_feed.h"
#include "proto/messages.h"
#include "views/captions/captions.h"
#include "views/origin/origin.h"

#define OK(verdict) assert_int_equal(verdict, VERDICT_OK)
#define SEGMENT_MS  INT64_C(2000)
#define SEGMENT_US  (SEGMENT_MS * 1000)
#define TEXT_MAX    4096

enum { FILM = 1, OTHER, RERUN, SECOND };

static struct lifecycle_feed f;
static unsigned next_msn;
static char text[TEXT_MAX];

static void claim(uint64_t id, enum lifecycle_origin origin, Weir__RerunCue *first)
{
    Weir__SessionClaim m = WEIR__SESSION_CLAIM__INIT;
    m.node = message_text("n1");
    m.broadcast_id = id;
    m.origin = origin;
    m.first_cue = first;
    OK(feed_message(&f, &m.base));
    f.session = f.next - 1;
    OK(feed_assign(&f, f.session, "n1"));
    OK(feed_start(&f, 0, next_msn, false));
}

static void commit(unsigned n)
{
    feed_segments(&f, 0, next_msn, n);
    next_msn += n;
}

static void end(void)
{
    f.now_ms++;
    OK(feed_end(&f, f.session));
    next_msn = 0;
}

static Weir__RerunCue cue_of(uint64_t origin, unsigned msn, unsigned n)
{
    static Weir__OriginPoint point;
    Weir__RerunCue m = WEIR__RERUN_CUE__INIT;
    weir__origin_point__init(&point);
    point.broadcast_id = origin;
    point.us = msn * SEGMENT_US;
    m.session_epoch = f.session;
    m.number = next_msn + 1;
    m.from_us = (next_msn * SEGMENT_US) + 700; /* timestamps are rounded */
    m.duration_us = n * SEGMENT_US;
    m.plays = &point;
    return m;
}

static void announce(uint64_t origin, unsigned msn, unsigned n)
{
    const Weir__RerunCue m = cue_of(origin, msn, n);
    OK(feed_message(&f, &m.base));
}

static void play(uint64_t origin, unsigned msn, unsigned n)
{
    announce(origin, msn, n);
    commit(n);
}

static Weir__BroadcastCut cut_of(uint64_t id, unsigned msn, unsigned n)
{
    Weir__BroadcastCut m = WEIR__BROADCAST_CUT__INIT;
    m.broadcast_id = id;
    m.from_ms = msn * SEGMENT_MS;
    m.to_ms = (msn + n) * SEGMENT_MS;
    return m;
}

static void cut(uint64_t id, unsigned msn, unsigned n)
{
    const Weir__BroadcastCut m = cut_of(id, msn, n);
    OK(feed_message(&f, &m.base));
}

static void expire(uint64_t id)
{
    Weir__BroadcastDelete m = WEIR__BROADCAST_DELETE__INIT;
    m.broadcast_id = id;
    m.has_expired = true;
    OK(feed_message(&f, &m.base));
}

static void set_trash(uint64_t id, bool in_trash)
{
    Weir__BroadcastTrash m = WEIR__BROADCAST_TRASH__INIT;
    m.broadcast_id = id;
    m.restore = !in_trash;
    OK(feed_message(&f, &m.base));
}

static int append(const char *more)
{
    size_t len = strlen(text);
    (void)snprintf(text + len, sizeof(text) - len, "%s", more);
    return 0;
}

static int draw_segment(void *data, const struct lifecycle_segment *s)
{
    (void)data;
    return append(s->removed ? "x" : ".");
}

/* An x for each removed segment. */
static const char *segments(uint64_t id)
{
    text[0] = '\0';
    assert_int_equal(lifecycle_segments(f.views, FEED_CHANNEL, id, 0, false, draw_segment, NULL),
                     0);
    return text;
}

static int withholds(void *data, const struct copy_origin *origin)
{
    (void)data;
    return origin->withholds;
}

static bool is_withheld(uint64_t id)
{
    return origins_of_copy(f.views, FEED_CHANNEL, id, withholds, NULL) == 1;
}

/* Two recordings of four segments, and a running rerun. */
static int setup(void **state)
{
    (void)state;
    feed_open(&f);
    feed_rules(&f, ORIGIN_RULES);
    next_msn = 0;
    for (uint64_t id = FILM; id <= OTHER; id++) {
        claim(id, ORIGIN_LIVE, NULL);
        commit(4);
        end();
    }
    claim(RERUN, ORIGIN_RECORDED_RERUN, NULL);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    feed_close(&f);
    return 0;
}

static void cut__reaches_each_round_and_nothing_else(void **state)
{
    (void)state;
    play(FILM, 1, 3);
    play(OTHER, 0, 4);
    play(FILM, 0, 4);
    end();
    cut(FILM, 3, 1);
    assert_string_equal(segments(RERUN), "..x.......x");
    cut(FILM, 0, 1);
    assert_string_equal(segments(RERUN), "..x....x..x");
    assert_false(is_withheld(RERUN));
}

/* One in each segment. */
static void add_captions(uint64_t id, unsigned n)
{
    Weir__CaptionTrack m = WEIR__CAPTION_TRACK__INIT;
    struct bytes list;
    bytes_init(&list, TEXT_MAX);
    for (unsigned i = 0; i < n; i++) {
        cue_put(&list, &(struct cue){(i * SEGMENT_MS) + 500, (i * SEGMENT_MS) + 1500, "Hello"});
    }
    m.broadcast_id = m.upload = id;
    m.language = message_text("en");
    m.cues = (ProtobufCBinaryData){list.len, list.data};
    OK(feed_message(&f, &m.base));
    bytes_close(&list);
}

static void cut__reaches_the_captions_thumbnail_and_export_of_a_copy(void **state)
{
    struct recording r;
    struct caption_track track;
    (void)state;
    play(FILM, 2, 2);
    OK(feed_thumbnail(&f, "0000000000000003/thumb-0-1.jpg"));
    end();
    add_captions(RERUN, 2);
    cut(FILM, 2, 1);
    assert_int_equal(recording_open(f.views, FEED_CHANNEL, RERUN, &r), 0);
    assert_int_equal(captions_track(&r, "en", &track), 0);
    assert_int_equal(track.n_cues, 1);
    assert_int_equal(r.broadcast.thumbnail.object.size, 0);
    assert_int_equal(r.export_epoch, f.next - 1); /* earlier exports are void */
    recording_close(&r);
}

static void removal__takes_video_in_flight_also_after_a_restart(void **state)
{
    (void)state;
    announce(FILM, 0, 4);
    commit(1);
    cut(FILM, 2, 1);
    feed_reopen(&f);
    commit(3);
    announce(OTHER, 0, 4);
    OK(feed_delete(&f, OTHER, 0));
    commit(1);
    play(FILM, 0, 2);
    assert_string_equal(segments(RERUN), "..x.x..");
}

static void cut__takes_a_frozen_keyframe(void **state)
{
    Weir__OriginPoint still = WEIR__ORIGIN_POINT__INIT;
    (void)state;
    play(FILM, 0, 2);
    Weir__RerunCue m = cue_of(OTHER, 0, 4);
    still.broadcast_id = FILM;
    still.us = SEGMENT_US;
    m.still = &still;
    OK(feed_message(&f, &m.base));
    commit(2);
    play(OTHER, 2, 2);
    cut(FILM, 1, 1);
    assert_string_equal(segments(RERUN), ".xxx..");
}

static void cues__follow_a_division_and_end_with_their_session(void **state)
{
    Weir__BroadcastDivide division = WEIR__BROADCAST_DIVIDE__INIT;
    (void)state;
    announce(FILM, 0, 4);
    commit(1);
    division.worker_epoch = f.worker;
    division.broadcast_id = SECOND;
    OK(feed_message(&f, &division.base));
    OK(feed_start(&f, 0, next_msn, false));
    commit(1);
    Weir__RerunCue first = cue_of(OTHER, 1, 3);
    claim(SECOND + 1, ORIGIN_RECORDED_RERUN, &first);
    assert_int_equal(feed_message(&f, &first.base), VERDICT_FENCED);
    commit(3);
    cut(FILM, 1, 3);
    cut(OTHER, 2, 1);
    assert_string_equal(segments(RERUN), ".");
    assert_string_equal(segments(SECOND), "x.x.");
}

static void cut__reaches_a_rerun_of_a_rerun_that_has_expired(void **state)
{
    (void)state;
    play(OTHER, 0, 2);
    play(FILM, 0, 4);
    end();
    claim(SECOND, ORIGIN_RECORDED_RERUN, NULL);
    play(RERUN, 1, 5);
    end();
    cut(RERUN, 5, 1);
    expire(RERUN);
    cut(FILM, 1, 1);
    assert_string_equal(segments(SECOND), "..x.x");
    assert_string_equal(segments(FILM), ".x..");
}

static void removal__reaches_the_clip_of_an_erased_rerun(void **state)
{
    Weir__ClipCreate m = WEIR__CLIP_CREATE__INIT;
    struct clip clip;
    (void)state;
    play(FILM, 0, 4);
    m.id = m.broadcast_id = RERUN;
    m.to_ms = 4 * SEGMENT_MS;
    m.title = message_text("Look");
    OK(feed_message(&f, &m.base));
    end();
    expire(RERUN);
    cut(FILM, 0, 1);
    assert_string_equal(segments(RERUN), "x...");
    OK(feed_delete(&f, FILM, 0));
    assert_int_equal(clip_get(f.views, FEED_CHANNEL, m.id, &clip), WEIR_ENOTFOUND);
    assert_string_equal(segments(RERUN), "");
}

static void trash__withholds_a_copy_until_its_undo_or_erasure(void **state)
{
    (void)state;
    play(FILM, 0, 2);
    play(OTHER, 0, 2);
    set_trash(FILM, true);
    assert_true(is_withheld(RERUN));
    set_trash(FILM, false);
    assert_false(is_withheld(RERUN));
    assert_string_equal(segments(RERUN), "....");
    set_trash(FILM, true);
    expire(FILM);
    assert_false(is_withheld(RERUN));
    assert_string_equal(segments(RERUN), "xx..");
}

static void loss_and_expiry__leave_a_copy_alone(void **state)
{
    Weir__BroadcastCut m = cut_of(FILM, 0, 1);
    (void)state;
    play(FILM, 0, 4);
    m.is_loss = true;
    OK(feed_message(&f, &m.base));
    expire(FILM);
    assert_string_equal(segments(RERUN), "....");
}

static void cut_loop(unsigned n_rounds)
{
    const Weir__CopiesCut more = WEIR__COPIES_CUT__INIT;
    char channel[NAME_LEN_MAX + 1];
    for (unsigned i = 0; i < n_rounds; i++) {
        play(FILM, 0, 2);
    }
    end();
    cut(FILM, 0, 1);
    assert_true(f.outcome.more);
    while (copies_find_pending(f.views, 0, channel) == 1) {
        assert_true(is_withheld(RERUN));
        OK(feed_message(&f, &more.base));
    }
    assert_false(is_withheld(RERUN));
    assert_null(strstr(segments(RERUN), ".."));
    assert_int_equal(feed_message(&f, &more.base), VERDICT_NOT_FOUND);
}

static void loop__needs_further_records(void **state)
{
    (void)state;
    cut_loop(130);
    assert_null(strstr(text, "xx"));
}

static void long_loop__is_withheld_until_all_rounds_are_cut(void **state)
{
    (void)state;
    cut_loop(RECORDING_CUTS_MAX + 2);
    assert_string_equal(strstr(text, "xx"), "xxxxx.x.");
}

static void limit_of_cuts__spares_the_programme_between_two_loops(void **state)
{
    const Weir__CopiesCut more = WEIR__COPIES_CUT__INIT;
    (void)state;
    for (unsigned i = 0; i < RECORDING_CUTS_MAX; i++) {
        play(FILM, 0, 2);
    }
    play(OTHER, 0, 4);
    play(FILM, 0, 2);
    play(FILM, 0, 2);
    end();
    cut(FILM, 0, 1);
    while (f.outcome.more) {
        OK(feed_message(&f, &more.base));
    }
    assert_string_equal(strstr(segments(RERUN), "xx"), "xxxxx.....x.x.");
}

/* --- Chapters --- */

static void set_title(const char *title)
{
    Weir__BroadcastInfo m = WEIR__BROADCAST_INFO__INIT;
    m.broadcast_id = RERUN;
    m.title = m.category = message_text(title);
    OK(feed_message(&f, &m.base));
}

static int draw_chapter(void *data, int64_t position_ms, const char *title, const char *category)
{
    (void)data;
    (void)position_ms;
    (void)category;
    return append(title);
}

/* The title, the category, and the chapters from the last one on. */
static const char *titles(void)
{
    struct lifecycle_info info;
    struct recording r;
    assert_int_equal(lifecycle_info(f.views, FEED_CHANNEL, RERUN, &info), 0);
    (void)snprintf(text, sizeof(text), "%s %s ", info.title, info.category);
    assert_int_equal(recording_open(f.views, FEED_CHANNEL, RERUN, &r), 0);
    assert_int_equal(recording_chapters(&r, draw_chapter, NULL), 0);
    recording_close(&r);
    return text;
}

static void chapters__go_with_a_cut_or_a_request(void **state)
{
    Weir__ChapterDelete m = WEIR__CHAPTER_DELETE__INIT;
    (void)state;
    for (char title[] = "a"; title[0] <= 'd'; title[0]++) {
        set_title(title);
        commit(3);
    }
    end();
    cut(RERUN, 3, 4);
    assert_string_equal(titles(), "d d dca");
    m.broadcast_id = RERUN;
    m.at_ms = 6 * SEGMENT_MS;
    OK(feed_message(&f, &m.base));
    assert_int_equal(feed_message(&f, &m.base), VERDICT_NOT_FOUND);
    assert_string_equal(titles(), "d d da");
    cut(RERUN, 9, 3);
    assert_string_equal(titles(), "a a a");
    f.now_ms += RECORDING_SETTLED_MS + 1;
    set_title("d");
    assert_string_equal(titles(), "d d a");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(int argc, char **argv)
{
    const struct CMUnitTest limits[] = {
        TEST(long_loop__is_withheld_until_all_rounds_are_cut),
        TEST(limit_of_cuts__spares_the_programme_between_two_loops),
    };
    const struct CMUnitTest tests[] = {
        TEST(cut__reaches_each_round_and_nothing_else),
        TEST(cut__reaches_the_captions_thumbnail_and_export_of_a_copy),
        TEST(removal__takes_video_in_flight_also_after_a_restart),
        TEST(cut__takes_a_frozen_keyframe),
        TEST(cues__follow_a_division_and_end_with_their_session),
        TEST(cut__reaches_a_rerun_of_a_rerun_that_has_expired),
        TEST(removal__reaches_the_clip_of_an_erased_rerun),
        TEST(trash__withholds_a_copy_until_its_undo_or_erasure),
        TEST(loss_and_expiry__leave_a_copy_alone),
        TEST(loop__needs_further_records),
        TEST(chapters__go_with_a_cut_or_a_request),
    };
    if (argc > 1 && strcmp(argv[1], "limits") == 0) {
        return cmocka_run_group_tests(limits, NULL, NULL);
    }
    return cmocka_run_group_tests(tests, NULL, NULL);
}
