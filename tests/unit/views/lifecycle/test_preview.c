/* Published video that the log lacks: its preview, and records that refer to it. */
#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "proto/messages.h"
#include "published_feed.h"
#include "views/captions/captions.h"
#include "views/origin/origin.h"

#define SEEDS    12
#define SEGMENTS 90 /* more than a ring */

/* --- Any order --- */

static unsigned short random_state[3];
static bool is_cut[SEGMENTS + 1];

static unsigned below(unsigned n)
{
    return (unsigned)nrand48(random_state) % n;
}

/* All that a playlist shows. The caller frees it. */
static char *describe(const struct lifecycle_channel *c)
{
    struct bytes b;
    bytes_init(&b, SIZE_MAX);
    bytes_printf(&b, "%" PRId64 " %" PRId64, c->end_us, c->cut_us);
    for (unsigned i = 0; i < c->n_renditions; i++) {
        const struct lifecycle_rendition *r = c->renditions[i];
        bytes_printf(&b, "\n%" PRIu64 " %" PRIu64 ".%u %u %d %u:", r->step, r->next_msn,
                     r->next_part, r->init, r->is_paused, r->peak_bandwidth);
        for (unsigned k = 0; k < r->n_segments; k++) {
            const struct lifecycle_segment *s = r->segments[k];
            bytes_printf(&b, " %" PRIu64 ",%" PRId64 ",%" PRIu64 ",%u,%u,%u,%d%d%d", s->msn,
                         s->us_before, s->size, s->n_parts, s->init, s->discontinuities,
                         s->discontinuity, s->complete, s->removed);
        }
    }
    bytes_put_u8(&b, 0);
    return (char *)b.data;
}

static void expect_same(char *before, const struct lifecycle_channel *c)
{
    char *after = describe(c);
    assert_string_equal(before, after);
    free(before);
    free(after);
}

static void publish_second(unsigned second, bool is_paused[3])
{
    const bool begins = second % 2 == 0, jumps = second == 0 || (begins && below(6) == 0);
    for (uint32_t id = 0; id < 3; id++) {
        if (jumps) {
            publish_start(id, true);
        }
        if (id > 0 && begins && below(5) == 0) {
            is_paused[id] = !is_paused[id];
            if (is_paused[id]) {
                publish_pause(id);
            }
        }
        if (!is_paused[id]) {
            publish_parts(id, 1);
        }
    }
}

static void cut_some(unsigned length_ms)
{
    const unsigned from_ms = length_ms - 1 - below(length_ms < 9000 ? length_ms : 9000);
    const unsigned to_ms = below(3) == 0 ? 0 : from_ms + 1 + below(length_ms - from_ms);
    const unsigned end_ms = to_ms != 0 ? to_ms : length_ms + 1000; /* in flight */
    OK(cut_published(from_ms, to_ms));
    for (unsigned msn = from_ms / 2000; msn * 2000 < end_ms; msn++) {
        is_cut[msn] = true;
    }
}

static int check_cut(void *data, const struct lifecycle_segment *s)
{
    (void)data;
    assert_int_equal(s->removed, is_cut[s->msn]);
    return 0;
}

static void record_some(uint32_t stuck)
{
    char *before = describe(published());
    for (unsigned i = 0; i < 4; i++) {
        const uint32_t id = below(3);
        record_entries(id, id == stuck ? 0 : below(20), below(5) == 0 ? GAP_NO_SPACE : GAP_NONE);
    }
    expect_same(before, published());
}

static void run_seed(unsigned seed)
{
    bool is_paused[3] = {false};
    random_state[0] = random_state[1] = random_state[2] = (unsigned short)seed;
    memset(is_cut, 0, sizeof(is_cut));
    for (unsigned second = 0; second < 2 * SEGMENTS; second++) {
        publish_second(second, is_paused);
        if (below(20) == 0) {
            cut_some((second + 1) * 1000);
        }
        if (below(8) == 0) {
            record_some(seed % 6);
        }
    }
    char *last = describe(published());
    restart();
    record_all();
    expect_same(last, recorded());
    for (uint32_t id = 0; id < 3; id++) {
        assert_int_equal(lifecycle_segments(feed.views, FEED_CHANNEL, FEED_BROADCAST, id, false,
                                            check_cut, NULL),
                         0);
    }
}

static void preview__equals_the_later_fold_in_any_order(void **state)
{
    const char *wanted = getenv("SEEDS");
    const unsigned long n = wanted != NULL ? strtoul(wanted, NULL, 10) : SEEDS;
    for (unsigned seed = 0; seed < n; seed++) {
        print_message("seed %u\n", seed);
        run_seed(seed);
        (void)published_teardown(state);
        (void)published_setup(state);
    }
}

/* --- Examples --- */

static void preview__leaves_the_view_alone(void **state)
{
    (void)state;
    uint8_t before[32], after[32];
    struct lifecycle_object init;
    publish_start(0, false);
    publish_parts(0, 1);
    record_all();
    feed_hash(&feed, before);
    const uint64_t version = published()->version;
    publish_parts(0, 1);
    publish_start(0, true);
    assert_true(published()->version != version && version != recorded()->version);
    assert_int_equal(lifecycle_preview_init(preview(), 0, 1, &init), 0);
    assert_int_equal(lifecycle_preview_init(preview(), 0, 2, &init), WEIR_ENOTFOUND);
    assert_int_equal(recorded()->renditions[0]->segments[0]->n_parts, 1);
    feed_hash(&feed, after);
    assert_memory_equal(before, after, sizeof(before));
}

static void say(const char *words)
{
    Weir__CaptionCue m = WEIR__CAPTION_CUE__INIT;
    m.language = message_text("en");
    m.text = message_text(words);
    m.duration_ms = 500;
    m.published = published_end();
    OK(feed_message(&feed, &m.base));
}

static int take_cue(void *sum_ms, const struct cue *cue)
{
    *(int64_t *)sum_ms += cue->start_ms;
    return 0;
}

static int take_chapter(void *sum_ms, int64_t position_ms, const char *title, const char *category)
{
    (void)title;
    (void)category;
    *(int64_t *)sum_ms += position_ms;
    return 0;
}

static int64_t sum_of_cues_and_chapters(void)
{
    struct recording r;
    struct caption_track track;
    int64_t sum_ms = 0;
    assert_int_equal(recording_open(feed.views, FEED_CHANNEL, FEED_BROADCAST, &r), 0);
    assert_int_equal(captions_track(&r, "en", &track), 0);
    assert_int_equal(captions_between(&track, 0, 60000, take_cue, &sum_ms), 0);
    assert_int_equal(recording_chapters(&r, take_chapter, &sum_ms), 0);
    recording_close(&r);
    return sum_ms;
}

static void cut__takes_cues_chapters_and_pictures_before_any_segment_is_recorded(void **state)
{
    (void)state;
    Weir__BroadcastInfo info = WEIR__BROADCAST_INFO__INIT;
    publish_start(0, false);
    publish_parts(0, 3);
    say("Hello");
    publish_parts(0, 4);
    say("Secret");
    info.broadcast_id = FEED_BROADCAST;
    info.title = message_text("Secret");
    info.published = published_end();
    OK(feed_message(&feed, &info.base));
    publish_parts(0, 1);
    OK(feed_thumbnail(&feed, "0000000000000abc/t"));
    assert_int_equal(sum_of_cues_and_chapters(), 3000 + 7000 + 7000);
    assert_int_equal(cut_published(8000, 0), VERDICT_ORDER);
    OK(cut_published(6000, 0));
    assert_true(feed.outcome.removed);
    OK(feed_thumbnail(&feed, "0000000000000abc/t"));
    assert_int_equal(recorded()->broadcast.thumbnail.object.size, 0);
    assert_int_equal(sum_of_cues_and_chapters(), 3000);
    assert_string_equal(draw(published(), 0), "...x");
}

static void cut__outlasts_the_loss_of_its_source(void **state)
{
    (void)state;
    for (uint32_t id = 0; id < 2; id++) {
        publish_start(id, false);
        publish_parts(id, 8);
    }
    record_entries(0, 5, GAP_NONE);
    record_entries(1, 7, GAP_NONE);
    OK(cut_published(4000, 8000));
    assert_false(lifecycle_can_divide(recorded()));
    OK(close_journal(1, false));
    assert_string_equal(draw(recorded(), 1), "..x");
    next_worker(); /* it replays the fourth segment */
    publish_start(0, true);
    publish_parts(0, 4);
    record_all();
    assert_string_equal(draw(recorded(), 0), "..x.");
}

static void cut_of_lost_video__spares_the_next_session(void **state)
{
    (void)state;
    publish_start(0, false);
    publish_parts(0, 20);
    record_entries(0, 3, GAP_NONE);
    OK(cut_published(4000, 0));
    OK(close_journal(1, false));
    OK(feed_claim(&feed, "n1", 2));
    next_worker();
    publish_start(0, true);
    publish_parts(0, 6);
    assert_string_equal(draw(published(), 0), "....");
}

static int is_first_broadcast(void *data, const struct copy_origin *origin)
{
    (void)data;
    return origin->broadcast == FEED_BROADCAST;
}

static void rerun__has_its_origin_and_its_cuts_before_it_is_recorded(void **state)
{
    (void)state;
    Weir__SessionClaim claim = WEIR__SESSION_CLAIM__INIT;
    Weir__RerunCue cue = WEIR__RERUN_CUE__INIT;
    Weir__OriginPoint point = WEIR__ORIGIN_POINT__INIT;
    publish_start(0, false);
    publish_parts(0, 8);
    record_all();
    OK(close_journal(1, true));
    point.broadcast_id = FEED_BROADCAST;
    cue.plays = &point;
    cue.duration_us = 8000000;
    claim.node = message_text("n1");
    claim.broadcast_id = 2;
    claim.origin = ORIGIN_RERUN;
    claim.first_cue = &cue;
    feed.session = feed.next;
    OK(feed_message(&feed, &claim.base));
    next_worker();
    publish_start(0, true);
    publish_parts(0, 8);
    assert_int_equal(origins_of_copy(feed.views, FEED_CHANNEL, 2, is_first_broadcast, NULL), 1);
    assert_string_equal(draw(published(), 0), "........");
    OK(feed_cut(&feed, 2000, 4000));
    assert_string_equal(draw(published(), 0), ".x...x..");
    record_entries(0, 9, GAP_NO_SPACE);
    OK(feed_cut(&feed, 6000, 8000));
    assert_string_equal(draw(recorded(), 0), ".x.x_x_x");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(preview__equals_the_later_fold_in_any_order),
        TEST(preview__leaves_the_view_alone),
        TEST(cut__takes_cues_chapters_and_pictures_before_any_segment_is_recorded),
        TEST(cut__outlasts_the_loss_of_its_source),
        TEST(cut_of_lost_video__spares_the_next_session),
        TEST(rerun__has_its_origin_and_its_cuts_before_it_is_recorded),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
