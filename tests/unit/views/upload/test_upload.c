/* Uploads in the lifecycle view. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "../lifecycle/lifecycle_feed.h"
#include "proto/messages.h"
#include "views/upload/upload.h"

#define OK(verdict) assert_int_equal(verdict, VERDICT_OK)
#define ID          FEED_BROADCAST

static struct lifecycle_feed f;

static int setup(void **state)
{
    (void)state;
    feed_open(&f);
    feed_rules(&f, VIEW_RULES_13);
    assert_int_equal(feed_upload(&f, ID, 10), VERDICT_MALFORMED);
    feed_rules(&f, UPLOAD_RULES);
    OK(feed_upload(&f, ID, 10));
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    feed_close(&f);
    return 0;
}

static enum verdict claim(void)
{
    f.worker = f.next;
    return feed_task(&f, TASK_UPLOAD, TASK_CLAIM, 0);
}

static int count(void *n, const struct lifecycle_stored *stored)
{
    (void)stored;
    ++*(unsigned *)n;
    return 0;
}

/* Those that the nodes repair. */
static unsigned n_objects(void)
{
    struct lifecycle_place place = {0};
    unsigned n = 0;
    assert_int_equal(lifecycle_walk(f.views, &place, 100, count, &n), 0);
    return n;
}

static int discards(const char *file)
{
    struct recording r;
    assert_int_equal(recording_open(f.views, FEED_CHANNEL, ID, &r), 0);
    int rc = recording_discards(&r, lifecycle_live(f.views, FEED_CHANNEL), file, false);
    recording_close(&r);
    return rc;
}

static int erases(void *data, const Weir__Task *task)
{
    (void)data;
    return task->erases;
}

static int drops_audience(void)
{
    return task_find(f.views, TASK_UPLOAD, FEED_CHANNEL, ID, erases, NULL);
}

static void pieces__count_only_at_the_offset(void **state)
{
    struct upload_piece piece;
    (void)state;
    OK(feed_upload_piece(&f, 0, 4));
    assert_int_equal(feed_upload_piece(&f, 0, 4), VERDICT_ORDER);
    assert_int_equal(feed_upload_piece(&f, 5, 4), VERDICT_ORDER);
    assert_int_equal(feed_upload_piece(&f, 4, 7), VERDICT_LIMIT);
    OK(feed_upload_piece(&f, 4, 6));
    feed_reopen(&f);
    for (unsigned at = 0; at < 10; at++) {
        assert_int_equal(upload_piece_at(f.views, FEED_CHANNEL, ID, at, &piece), 0);
        assert_int_equal(piece.offset, at < 4 ? 0 : 4);
    }
    assert_int_equal(upload_piece_at(f.views, FEED_CHANNEL, ID, 10, &piece), WEIR_ENOTFOUND);
    assert_int_equal(n_objects(), 2);
}

static void uploads__share_the_room_and_are_limited_in_number(void **state)
{
    (void)state;
    assert_int_equal(feed_upload(&f, ID, 1), VERDICT_DUPLICATE);
    assert_int_equal(feed_upload(&f, 1, FEED_UPLOAD_ROOM - 9), VERDICT_LIMIT);
    for (unsigned id = 1; id < UPLOADS_OPEN_MAX; id++) {
        OK(feed_upload(&f, id, 1));
    }
    assert_int_equal(feed_upload(&f, 99, 1), VERDICT_RATE);
    OK(feed_upload_end(&f, UPLOAD_CANCELLED));
    OK(feed_upload(&f, 99, 1));
}

static void expiry__loses_against_a_piece(void **state)
{
    struct upload u;
    (void)state;
    assert_int_equal(claim(), VERDICT_FENCED);
    f.now_ms += FEED_UPLOAD_KEEP_MS;
    OK(claim());
    OK(feed_upload_piece(&f, 0, 4));
    assert_int_equal(feed_upload_end(&f, UPLOAD_EXPIRED), VERDICT_FENCED);
    f.now_ms += FEED_UPLOAD_KEEP_MS;
    OK(claim());
    OK(feed_upload_end(&f, UPLOAD_EXPIRED));
    assert_true(f.outcome.deleted && !f.outcome.removed);
    assert_int_equal(drops_audience(), 1);
    assert_int_equal(upload_get(f.views, FEED_CHANNEL, ID, &u), WEIR_ENOTFOUND);
    assert_int_equal(n_objects(), 0);
}

static void conversion__is_hidden_and_fenced_and_leaves_the_live_stream_alone(void **state)
{
    struct lifecycle_broadcast b;
    (void)state;
    OK(feed_upload_piece(&f, 0, 10));
    OK(claim());
    int64_t former = f.worker;
    assert_int_equal(feed_upload_end(&f, UPLOAD_CONVERTED), VERDICT_NOT_FOUND);
    OK(feed_upload_segment(&f, 0));
    assert_null(lifecycle_live(f.views, FEED_CHANNEL));
    assert_int_equal(lifecycle_broadcast(f.views, FEED_CHANNEL, ID, &b), WEIR_ENOTFOUND);
    assert_int_equal(feed_cut(&f, 0, 100), VERDICT_NOT_FOUND);
    OK(feed_claim(&f, "n1", 0xdef));
    assert_int_equal(discards("upload-0-0.bin") + discards("source-1-1.m4s"), 0);
    f.now_ms += task_lease_ms(TASK_UPLOAD);
    OK(claim());
    int64_t holder = f.worker;
    f.worker = former;
    assert_int_equal(feed_upload_segment(&f, 1), VERDICT_FENCED);
    assert_int_equal(feed_upload_end(&f, UPLOAD_UNUSABLE), VERDICT_FENCED);
    f.worker = holder;
    assert_int_equal(feed_upload_segment(&f, 0), VERDICT_ORDER);
    OK(feed_upload_segment(&f, 1));
    OK(feed_upload_end(&f, UPLOAD_CONVERTED));
    assert_true(f.outcome.discards && !f.outcome.removed);
    assert_int_equal(discards("upload-0-0.bin") + discards("source-1-1.m4s"), 2);
    OK(feed_upload_end(&f, UPLOAD_CANCELLED));
    assert_int_equal(lifecycle_broadcast(f.views, FEED_CHANNEL, ID, &b), 0);
    assert_int_equal(drops_audience(), WEIR_ENOTFOUND);
    assert_int_equal(b.duration_us, 2 * FEED_PART_US);
    assert_int_equal(lifecycle_live(f.views, FEED_CHANNEL)->n_renditions, 0);
}

static void divided_stream__stays_joined_around_an_upload(void **state)
{
    Weir__BroadcastDivide divide = WEIR__BROADCAST_DIVIDE__INIT;
    (void)state;
    OK(feed_claim(&f, "n1", 1));
    OK(feed_assign(&f, f.session, "n1"));
    OK(feed_start(&f, 0, 0, false));
    feed_segments(&f, 0, 0, 1);
    OK(feed_upload(&f, 2, 1));
    divide.worker_epoch = f.worker;
    divide.broadcast_id = 3;
    OK(feed_message(&f, &divide.base));
    assert_int_equal(lifecycle_neighbour(f.views, FEED_CHANNEL, 1, LIFECYCLE_AFTER), 3);
    assert_int_equal(lifecycle_neighbour(f.views, FEED_CHANNEL, 3, LIFECYCLE_BEFORE), 1);
}

static void file__is_discarded_once_another_piece_has_its_offset(void **state)
{
    (void)state;
    assert_int_equal(discards("upload-7-0.bin"), 0);
    OK(feed_upload_piece(&f, 0, 4));
    assert_int_equal(discards("upload-7-0.bin"), 1);
    assert_int_equal(discards("upload-0-0.bin"), 0);
    assert_int_equal(discards("upload-7-4.bin"), 0);
}

static void outages__are_no_crashes(void **state)
{
    struct upload u;
    (void)state;
    OK(feed_upload_piece(&f, 0, 10));
    OK(claim());
    OK(feed_task(&f, TASK_UPLOAD, TASK_FAILED, f.worker));
    assert_int_equal(feed_upload_end(&f, UPLOAD_CRASHED), VERDICT_FENCED);
    f.now_ms += task_lease_ms(TASK_UPLOAD);
    OK(claim());
    OK(feed_upload_end(&f, UPLOAD_CRASHED));
    assert_int_equal(upload_get(f.views, FEED_CHANNEL, ID, &u), 0);
    assert_int_equal(u.n_crashes, 1);
    assert_int_equal(u.state, UPLOAD_CONVERTING);
}

static void refused_upload__loses_its_audience_with_its_entry(void **state)
{
    (void)state;
    OK(feed_upload_piece(&f, 0, 10));
    OK(claim());
    OK(feed_upload_end(&f, UPLOAD_UNUSABLE));
    assert_int_equal(drops_audience(), 0);
    OK(feed_upload_end(&f, UPLOAD_CANCELLED));
    assert_int_equal(drops_audience(), 1);
}

static uint64_t room_beside(enum lifecycle_origin origin)
{
    Weir__SessionClaim m = WEIR__SESSION_CLAIM__INIT;
    struct upload_room room;
    m.node = message_text("n1");
    m.broadcast_id = 1 + origin;
    m.origin = origin;
    f.session = f.next;
    OK(feed_message(&f, &m.base));
    OK(feed_assign(&f, f.session, "n1"));
    OK(feed_start(&f, 0, 0, false));
    feed_segments(&f, 0, 0, 1);
    OK(feed_end(&f, f.session));
    assert_int_equal(upload_room(f.views, FEED_CHANNEL, 1, &room), 0);
    return room.bytes;
}

static void rerun__takes_room_only_if_it_is_recorded(void **state)
{
    (void)state;
    assert_int_equal(room_beside(ORIGIN_RERUN), 1 << 20);
    assert_true(room_beside(ORIGIN_RECORDED_RERUN) < 1 << 20);
}

static void convert_with_warning(const char *stored)
{
    Weir__UploadEnd m = WEIR__UPLOAD_END__INIT;
    struct upload u;
    OK(feed_upload_piece(&f, 0, 10));
    OK(claim());
    OK(feed_upload_segment(&f, 0));
    m.id = ID;
    m.how = UPLOAD_CONVERTED;
    m.epoch = f.worker;
    m.reason = message_text("audio_disabled");
    OK(feed_message(&f, &m.base));
    assert_int_equal(upload_get(f.views, FEED_CHANNEL, ID, &u), 0);
    assert_string_equal(u.reason, stored);
}

static void warning__is_dropped_by_released_rules(void **state)
{
    (void)state;
    convert_with_warning("");
}

static void warning__is_kept(void **state)
{
    (void)state;
    feed_rules(&f, VIEW_RULES_15);
    convert_with_warning("audio_disabled");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(pieces__count_only_at_the_offset),
        TEST(uploads__share_the_room_and_are_limited_in_number),
        TEST(expiry__loses_against_a_piece),
        TEST(conversion__is_hidden_and_fenced_and_leaves_the_live_stream_alone),
        TEST(divided_stream__stays_joined_around_an_upload),
        TEST(file__is_discarded_once_another_piece_has_its_offset),
        TEST(warning__is_dropped_by_released_rules),
        TEST(warning__is_kept),
        TEST(outages__are_no_crashes),
        TEST(refused_upload__loses_its_audience_with_its_entry),
        TEST(rerun__takes_room_only_if_it_is_recorded),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
