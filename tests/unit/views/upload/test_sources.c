/* Uploads that are created with their details and a source. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "../lifecycle/lifecycle_feed.h"
#include "base/text/strbuf.h"
#include "proto/messages.h"
#include "views/recording/details.h"
#include "views/upload/upload.h"

#define OK(verdict) assert_int_equal(verdict, VERDICT_OK)
#define ID          FEED_BROADCAST
#define SOURCE      "youtube:a-B_c"
#define DATE_MS     1555070400000
#define ALL_STEPS   ((1U << IMPORT_STEPS) - 1)

static struct lifecycle_feed f;

static int setup(void **state)
{
    (void)state;
    feed_open(&f);
    feed_rules(&f, UPLOAD_DETAILS_RULES);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    feed_close(&f);
    return 0;
}

static enum verdict create(uint64_t id, const char *source, Weir__RecordingEdit *edit)
{
    Weir__UploadCreate m = WEIR__UPLOAD_CREATE__INIT;
    m.id = id;
    m.length = 1;
    m.keep_ms = FEED_UPLOAD_KEEP_MS;
    m.room_bytes = FEED_UPLOAD_ROOM;
    m.segment_ms = 2000;
    m.source = message_text(source);
    m.pending = source[0] != '\0' ? ALL_STEPS : 0;
    m.edit = edit;
    return feed_message(&f, &m.base);
}

/* The second chapter starts after the video's end. */
static enum verdict create_with(uint32_t which, int64_t date_ms)
{
    Weir__Chapter early = WEIR__CHAPTER__INIT, late = WEIR__CHAPTER__INIT;
    Weir__Chapter *chapters[] = {&early, &late};
    Weir__RecordingDetails details = WEIR__RECORDING_DETAILS__INIT;
    Weir__RecordingEdit edit = WEIR__RECORDING_EDIT__INIT;
    early.title = message_text("given");
    late.title = message_text("late");
    late.at_ms = 60000;
    details.date_ms = date_ms;
    details.description = message_text("given\ntext");
    edit.which = which;
    edit.details = &details;
    edit.chapters = chapters;
    edit.n_chapters = 2;
    return create(ID, SOURCE, &edit);
}

static void claim(void)
{
    f.worker = f.next;
    OK(feed_task(&f, TASK_UPLOAD, TASK_CLAIM, 0));
}

static void begin_conversion(void)
{
    OK(feed_upload_piece(&f, 0, 1));
    claim();
    OK(feed_upload_segment(&f, 0));
}

static enum verdict feed_contents(Weir__UploadMedia m)
{
    m.id = ID;
    m.epoch = f.worker;
    return feed_message(&f, &m.base);
}

static enum verdict feed_description(const char *text)
{
    Weir__UploadMedia m = WEIR__UPLOAD_MEDIA__INIT;
    m.description = message_text(text);
    return feed_contents(m);
}

static void convert_tagged_file(void)
{
    Weir__UploadMedia tagged = WEIR__UPLOAD_MEDIA__INIT, chaptered = WEIR__UPLOAD_MEDIA__INIT;
    Weir__UploadTags tags = WEIR__UPLOAD_TAGS__INIT;
    Weir__Chapter chapter = WEIR__CHAPTER__INIT;
    tags.date_ms = 1;
    tagged.tags = &tags;
    chapter.at_ms = 100;
    chapter.title = message_text("file");
    chaptered.chapter = &chapter;
    begin_conversion();
    OK(feed_contents(tagged));
    OK(feed_contents(chaptered));
    OK(feed_description("file"));
    OK(feed_upload_end(&f, UPLOAD_CONVERTED));
}

static int put_title(void *titles, int64_t at_ms, const char *title, const char *category)
{
    (void)at_ms;
    (void)category;
    strbuf_put(titles, title);
    return 0;
}

static void assert_details(int64_t date_ms, const char *description, const char *chapters)
{
    char text[64] = "";
    struct strbuf titles = strbuf_over(text, sizeof(text));
    Weir__RecordingDetails *details = NULL;
    struct recording r;
    assert_int_equal(recording_open(f.views, FEED_CHANNEL, ID, &r), 0);
    assert_int_equal(recording_details_get(&r, &details), 0);
    assert_int_equal(details->date_ms, date_ms);
    assert_string_equal(details->description, description);
    assert_int_equal(recording_chapters(&r, put_title, &titles), 0);
    assert_string_equal(text, chapters);
    recording_close(&r);
}

static struct upload_source known(void)
{
    struct upload_source source = {0};
    assert_int_equal(upload_source_find(f.views, FEED_CHANNEL, SOURCE, &source), 0);
    return source;
}

static void assert_free(void)
{
    assert_false(upload_source_is_known(f.views, FEED_CHANNEL, ID));
    OK(create(2, SOURCE, NULL));
    assert_int_equal(known().broadcast.id, 2);
}

/* --- Details --- */

static void details__win_over_the_file(void **state)
{
    (void)state;
    OK(create_with(DETAIL_DATE | DETAIL_DESCRIPTION | DETAIL_CHAPTERS, DATE_MS));
    feed_reopen(&f);
    convert_tagged_file();
    assert_details(DATE_MS, "given\ntext", "given");
}

static void details__leave_the_others_to_the_file(void **state)
{
    (void)state;
    OK(create_with(DETAIL_DATE, DATE_MS));
    convert_tagged_file();
    assert_details(DATE_MS, "file", "file");
}

static void invalid_details__create_nothing(void **state)
{
    char long_source[UPLOAD_SOURCE_MAX + 2] = "";
    (void)state;
    memset(long_source, 'a', UPLOAD_SOURCE_MAX + 1);
    assert_int_equal(create_with(DETAIL_DATE, INT64_MAX), VERDICT_MALFORMED);
    assert_int_equal(create_with(DETAIL_THUMBNAIL, 0), VERDICT_MALFORMED);
    assert_int_equal(create(ID, "a b", NULL), VERDICT_MALFORMED);
    assert_int_equal(create(ID, long_source, NULL), VERDICT_MALFORMED);
    OK(create(ID, long_source + 1, NULL));
    begin_conversion();
    assert_int_equal(feed_description("a\x01"), VERDICT_MALFORMED);
}

static int take_due_ms(void *ret_ms, const Weir__Task *task)
{
    *(int64_t *)ret_ms = task->due_ms;
    return 0;
}

static void cover__is_erased_after_the_last_record_of_a_cancelled_conversion(void **state)
{
    Weir__UploadMedia m = WEIR__UPLOAD_MEDIA__INIT;
    const int64_t produce_timeout_ms = 30000;
    int64_t due_ms = 0;
    (void)state;
    m.cover = 7;
    OK(create(ID, "", NULL));
    begin_conversion();
    OK(feed_contents(m));
    OK(feed_upload_end(&f, UPLOAD_CANCELLED));
    assert_int_equal(
        task_find(f.views, TASK_ERASE_THUMBNAIL, FEED_CHANNEL, ID, take_due_ms, &due_ms), 0);
    assert_true(due_ms > f.now_ms + task_lease_ms(TASK_UPLOAD) + produce_timeout_ms);
}

static int stop_at_first(void *data, const struct upload *upload)
{
    (void)data;
    (void)upload;
    return 1;
}

static void flawless_upload__leaves_the_scans_until_it_ends(void **state)
{
    struct upload u;
    (void)state;
    OK(create(ID, "", NULL));
    assert_int_equal(uploads_each(f.views, FEED_CHANNEL, stop_at_first, NULL), 1);
    convert_tagged_file();
    assert_int_equal(uploads_each(f.views, FEED_CHANNEL, stop_at_first, NULL), 0);
    assert_int_equal(upload_get(f.views, FEED_CHANNEL, ID, &u), 0);
    assert_int_equal(u.state, UPLOAD_DONE);
    f.now_ms += FEED_UPLOAD_KEEP_MS;
    claim();
    OK(feed_upload_end(&f, UPLOAD_EXPIRED));
    assert_int_equal(upload_get(f.views, FEED_CHANNEL, ID, &u), WEIR_ENOTFOUND);
}

static void refusals__displace_the_oldest_one(void **state)
{
    Weir__UploadEnd m = WEIR__UPLOAD_END__INIT;
    struct upload u;
    (void)state;
    m.how = UPLOAD_UNSUPPORTED;
    for (m.id = UPLOADS_REFUSED_MAX + 1; m.id > 0; m.id--) {
        f.now_ms++;
        OK(create(m.id, "", NULL));
        OK(feed_message(&f, &m.base));
    }
    assert_int_equal(upload_get(f.views, FEED_CHANNEL, UPLOADS_REFUSED_MAX + 1, &u),
                     WEIR_ENOTFOUND);
    assert_int_equal(upload_get(f.views, FEED_CHANNEL, UPLOADS_REFUSED_MAX, &u), 0);
}

static void released_rules__know_no_details(void **state)
{
    (void)state;
    feed_close(&f);
    feed_open(&f);
    feed_rules(&f, UPLOAD_CONTENTS_RULES);
    OK(create_with(DETAIL_DATE, DATE_MS));
    OK(create(2, SOURCE, NULL));
    begin_conversion();
    assert_int_equal(feed_description("file"), VERDICT_MALFORMED);
    assert_false(upload_source_is_known(f.views, FEED_CHANNEL, ID));
    assert_int_equal(recording_date_ms(f.views, FEED_CHANNEL, ID), 0);
}

/* --- Sources --- */

static void source__is_unique_in_its_channel_before_any_limit(void **state)
{
    (void)state;
    OK(create(ID, SOURCE, NULL));
    assert_int_equal(create(ID, SOURCE, NULL), VERDICT_DUPLICATE);
    OK(create(1, "youtube:a-b_c", NULL));
    for (unsigned id = 2; id < UPLOADS_OPEN_MAX; id++) {
        OK(create(id, "", NULL));
    }
    feed_reopen(&f);
    assert_int_equal(create(99, SOURCE, NULL), VERDICT_EXISTS);
    assert_int_equal(create(99, "other", NULL), VERDICT_RATE);
    assert_int_equal(known().broadcast.id, ID);
    assert_int_equal(known().length, 1);
    f.channel = "other";
    OK(create(99, SOURCE, NULL));
}

static void source__is_freed_by_a_cancellation(void **state)
{
    (void)state;
    OK(create(ID, SOURCE, NULL));
    OK(feed_upload_end(&f, UPLOAD_CANCELLED));
    assert_free();
}

static void source__is_freed_by_an_expiry(void **state)
{
    (void)state;
    OK(create(ID, SOURCE, NULL));
    f.now_ms += FEED_UPLOAD_KEEP_MS;
    claim();
    OK(feed_upload_end(&f, UPLOAD_EXPIRED));
    assert_free();
}

static void source__is_freed_by_a_refusal_and_not_again(void **state)
{
    struct upload refused;
    (void)state;
    OK(create(ID, SOURCE, NULL));
    OK(feed_upload_end(&f, UPLOAD_UNSUPPORTED));
    assert_int_equal(upload_get(f.views, FEED_CHANNEL, ID, &refused), 0);
    assert_string_equal(refused.source, SOURCE);
    assert_free();
    OK(feed_upload_end(&f, UPLOAD_CANCELLED));
    assert_int_equal(known().broadcast.id, 2);
}

static void source__outlasts_its_upload_and_the_trash(void **state)
{
    Weir__BroadcastTrash trash = WEIR__BROADCAST_TRASH__INIT;
    (void)state;
    trash.broadcast_id = ID;
    trash.keep_ms = 60000;
    OK(create(ID, SOURCE, NULL));
    convert_tagged_file();
    OK(feed_upload_end(&f, UPLOAD_CANCELLED));
    OK(feed_message(&f, &trash.base));
    assert_int_equal(create(2, SOURCE, NULL), VERDICT_EXISTS);
    assert_int_not_equal(known().broadcast.trash.offset, 0);
    assert_int_equal(known().length, 0);
    f.now_ms += 1000;
    OK(feed_delete(&f, ID, 0));
    assert_free();
}

static int count(void *n, const struct upload_source *source)
{
    (void)source;
    ++*(unsigned *)n;
    return 0;
}

static unsigned n_sources_after(uint64_t id)
{
    unsigned n = 0;
    assert_int_equal(upload_sources_each(f.views, FEED_CHANNEL, id, count, &n), 0);
    return n;
}

static void steps__are_finished_only_for_sources(void **state)
{
    uint64_t ids[] = {ID, 1, 77};
    Weir__SourceProgress m = WEIR__SOURCE_PROGRESS__INIT;
    (void)state;
    OK(create(ID, SOURCE, NULL));
    OK(create(1, "", NULL));
    OK(create(2, "other", NULL));
    m.broadcasts = ids;
    m.n_broadcasts = 3;
    m.steps = ALL_STEPS + 1;
    assert_int_equal(feed_message(&f, &m.base), VERDICT_MALFORMED);
    m.steps = 1U << IMPORT_CAPTIONS;
    OK(feed_message(&f, &m.base));
    OK(feed_message(&f, &m.base));
    assert_int_equal(known().pending, ALL_STEPS - m.steps);
    assert_int_equal(n_sources_after(0), 2);
    assert_int_equal(n_sources_after(2), 1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(details__win_over_the_file),
        TEST(details__leave_the_others_to_the_file),
        TEST(invalid_details__create_nothing),
        TEST(cover__is_erased_after_the_last_record_of_a_cancelled_conversion),
        TEST(flawless_upload__leaves_the_scans_until_it_ends),
        TEST(refusals__displace_the_oldest_one),
        TEST(released_rules__know_no_details),
        TEST(source__is_unique_in_its_channel_before_any_limit),
        TEST(source__is_freed_by_a_cancellation),
        TEST(source__is_freed_by_an_expiry),
        TEST(source__is_freed_by_a_refusal_and_not_again),
        TEST(source__outlasts_its_upload_and_the_trash),
        TEST(steps__are_finished_only_for_sources),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
