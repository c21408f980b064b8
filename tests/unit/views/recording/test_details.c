/* The fold of a recording's details, views and collections. Segments last 2 s. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "../lifecycle/lifecycle_feed.h"
#include "base/text/strbuf.h"
#include "proto/messages.h"
#include "views/recording/collections.h"
#include "views/statistics/statistics.h"

#define OK(verdict) assert_int_equal(verdict, VERDICT_OK)
#define SERIES      7

static struct lifecycle_feed f;
static char text[256];

static void add_picture(unsigned msn)
{
    Weir__Thumbnail m = WEIR__THUMBNAIL__INIT;
    char *nodes[] = {message_text("n1")};
    m.worker_epoch = f.worker;
    m.object = message_text("0000000000000abc/thumb.jpg");
    m.size = m.width = m.height = 90;
    m.nodes = nodes;
    m.n_nodes = 1;
    m.msn = msn;
    OK(feed_message(&f, &m.base));
}

static void set_title(const char *title)
{
    Weir__BroadcastInfo m = WEIR__BROADCAST_INFO__INIT;
    m.broadcast_id = FEED_BROADCAST;
    m.title = m.category = message_text(title);
    OK(feed_message(&f, &m.base));
}

/* 20 s, with a picture for each segment. The second half has another title. */
static int setup(void **state)
{
    (void)state;
    feed_open(&f);
    feed_rules(&f, DETAILS_RULES);
    feed_live(&f);
    for (unsigned msn = 0; msn < 10; msn++) {
        set_title(msn < 5 ? "open" : "secret");
        feed_segments(&f, 0, msn, 1);
        add_picture(msn);
    }
    OK(feed_end(&f, f.session));
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    feed_close(&f);
    return 0;
}

static enum verdict edit(uint32_t which, Weir__RecordingDetails details, Weir__Chapter *chapter)
{
    Weir__RecordingEdit m = WEIR__RECORDING_EDIT__INIT;
    m.broadcast_id = FEED_BROADCAST;
    m.which = which;
    m.details = &details;
    m.chapters = &chapter;
    m.n_chapters = chapter != NULL;
    return feed_message(&f, &m.base);
}

static uint64_t thumbnail_msn(void)
{
    struct recording r;
    struct lifecycle_thumbnail t;
    OK(recording_open(f.views, FEED_CHANNEL, FEED_BROADCAST, &r));
    OK(recording_thumbnail(&r, &t));
    recording_close(&r);
    return t.msn;
}

static void thumbnail__is_the_chosen_frame_until_a_cut_takes_it(void **state)
{
    Weir__RecordingDetails d = WEIR__RECORDING_DETAILS__INIT;
    (void)state;
    assert_int_equal(thumbnail_msn(), 3);
    d.has_frame = true;
    OK(edit(DETAIL_THUMBNAIL, d, NULL));
    assert_int_equal(thumbnail_msn(), 0);
    OK(feed_cut(&f, 0, 10000));
    assert_int_equal(thumbnail_msn(), 6);
}

static int draw_chapter(void *out, int64_t position_ms, const char *title, const char *category)
{
    strbuf_printf(out, "%d %s %s;", (int)position_ms, title, category);
    return 0;
}

static void new_chapters__bring_back_no_text_of_a_cut(void **state)
{
    const Weir__RecordingDetails none = WEIR__RECORDING_DETAILS__INIT;
    Weir__Chapter chapter = WEIR__CHAPTER__INIT;
    struct strbuf out = strbuf_over(text, sizeof(text));
    struct lifecycle_info info;
    struct recording r;
    (void)state;
    OK(feed_cut(&f, 10000, 20000));
    chapter.at_ms = -1;
    chapter.title = message_text("new");
    assert_int_equal(edit(DETAIL_CHAPTERS, none, &chapter), VERDICT_MALFORMED);
    chapter.at_ms = 1000;
    OK(edit(DETAIL_CHAPTERS, none, &chapter));
    OK(recording_open(f.views, FEED_CHANNEL, FEED_BROADCAST, &r));
    OK(recording_chapters(&r, draw_chapter, &out));
    recording_close(&r);
    assert_string_equal(text, "1000 new open;");
    OK(lifecycle_info(f.views, FEED_CHANNEL, FEED_BROADCAST, &info));
    assert_string_equal(info.title, "open");
}

static void views__outlive_their_recording_only_in_the_month(void **state)
{
    Weir__RecordingViews m = WEIR__RECORDING_VIEWS__INIT;
    struct statistics_month month;
    (void)state;
    m.broadcasts = (uint64_t[]){FEED_BROADCAST, 99};
    m.views = (uint32_t[]){3, 50};
    m.n_broadcasts = m.n_views = 2;
    OK(feed_message(&f, &m.base));
    OK(feed_message(&f, &m.base));
    OK(feed_delete(&f, FEED_BROADCAST, 0));
    assert_int_equal(feed_message(&f, &m.base), VERDICT_NOT_FOUND);
    OK(statistics_month(f.views, FEED_CHANNEL, statistics_month_of(f.now_ms), &month));
    assert_int_equal(month.video_views, 6);
    m.n_views = 1;
    assert_int_equal(feed_message(&f, &m.base), VERDICT_MALFORMED);
}

/* --- Collections --- */

static enum verdict create(uint64_t id)
{
    Weir__CollectionEdit m = WEIR__COLLECTION_EDIT__INIT;
    m.id = id;
    m.creates = true;
    m.which = COLLECTION_TITLE;
    m.title = message_text("Series");
    return feed_message(&f, &m.base);
}

static void record_up_to(uint64_t last)
{
    for (uint64_t id = 1; id <= last; id++) {
        OK(feed_claim(&f, "n1", id));
        OK(feed_end(&f, f.session));
    }
}

static enum verdict add(uint64_t first, uint64_t last, uint64_t before)
{
    Weir__CollectionVideos m = WEIR__COLLECTION_VIDEOS__INIT;
    uint64_t ids[COLLECTION_CHANGE_MAX];
    m.id = SERIES;
    m.before = before;
    m.broadcasts = ids;
    for (uint64_t id = first; id <= last; id++) {
        ids[m.n_broadcasts++] = id;
    }
    return feed_message(&f, &m.base);
}

static int draw_start(void *out, uint64_t id, const Weir__Collection *c)
{
    (void)id;
    strbuf_printf(out, "%zu:", c->n_broadcasts);
    for (size_t i = 0; i < c->n_broadcasts && i < 4; i++) {
        strbuf_printf(out, " %d", (int)c->broadcasts[i]);
    }
    return 0;
}

/* Its size, and its first videos. */
static const char *series(void)
{
    struct strbuf out = strbuf_over(text, sizeof(text));
    OK(collection_find(f.views, FEED_CHANNEL, SERIES, draw_start, &out));
    return text;
}

static void collection__adds_and_moves_each_video_once(void **state)
{
    (void)state;
    record_up_to(4);
    assert_int_equal(add(1, 1, 0), VERDICT_NOT_FOUND);
    OK(create(SERIES));
    OK(add(1, 9, 0));
    assert_string_equal(series(), "4: 1 2 3 4");
    OK(add(3, 4, 1));
    assert_string_equal(series(), "4: 3 4 1 2");
    OK(add(2, 3, 3));
    assert_string_equal(series(), "4: 2 3 4 1");
    assert_int_equal(add(1, 1, 9), VERDICT_ORDER);
    assert_int_equal(create(SERIES), VERDICT_EXISTS);
}

static void collections__have_limits_that_deleted_videos_do_not_use(void **state)
{
    const uint64_t extra = COLLECTION_VIDEOS_MAX + 1;
    (void)state;
    for (uint64_t id = 1; id <= COLLECTIONS_MAX; id++) {
        OK(create(id));
    }
    assert_int_equal(create(COLLECTIONS_MAX + 1), VERDICT_LIMIT);
    record_up_to(extra);
    for (uint64_t id = 0; id < COLLECTION_VIDEOS_MAX; id += COLLECTION_CHANGE_MAX) {
        OK(add(id + 1, id + COLLECTION_CHANGE_MAX, 0));
    }
    OK(add(extra - 1, extra, 1));
    assert_string_equal(series(), "2000: 2000 1 2 3");
    f.now_ms += 60000;
    OK(feed_delete(&f, 2, 0));
    OK(add(extra, extra, 1));
    assert_string_equal(series(), "2000: 2000 2001 1 3");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(thumbnail__is_the_chosen_frame_until_a_cut_takes_it),
        TEST(new_chapters__bring_back_no_text_of_a_cut),
        TEST(views__outlive_their_recording_only_in_the_month),
        TEST(collection__adds_and_moves_each_video_once),
        TEST(collections__have_limits_that_deleted_videos_do_not_use),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
