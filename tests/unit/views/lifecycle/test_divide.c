/* A stream that continues as a new broadcast. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "lifecycle_feed.h"
#include "proto/messages.h"
#include "views/lifecycle/priv.h"
#include "views/outbox.h"
#include "views/split.h"

#define SECOND 0xdefull
#define THIRD  0x123ull
#define GOLDEN "tests/golden/views/divided.txt"

static struct lifecycle_feed feed;

static void begin(uint32_t level)
{
    feed_open(&feed);
    feed_rules(&feed, level);
    feed_live(&feed);
    feed_segments(&feed, 0, 0, 3);
    feed.now_ms += 6000;
}

static int setup(void **state)
{
    (void)state;
    begin(VIEW_RULES_10);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    feed_close(&feed);
    return 0;
}

static enum verdict divide(int64_t worker, uint64_t id)
{
    Weir__BroadcastDivide m = WEIR__BROADCAST_DIVIDE__INIT;
    Weir__LifecycleRecord r = WEIR__LIFECYCLE_RECORD__INIT;
    m.worker_epoch = worker;
    m.broadcast_id = id;
    r.channel = message_text(FEED_CHANNEL);
    r.body_case = WEIR__LIFECYCLE_RECORD__BODY_BROADCAST_DIVIDE;
    r.broadcast_divide = &m;
    return feed_record(&feed, &r);
}

static const struct lifecycle_channel *live(void)
{
    return lifecycle_live(feed.views, FEED_CHANNEL);
}

static const struct lifecycle_segment *ring(unsigned i)
{
    assert_true(i < live()->renditions[0]->n_segments);
    return live()->renditions[0]->segments[i];
}

static void continue_as(uint64_t id, uint64_t msn, unsigned n_segments)
{
    assert_int_equal(divide(feed.worker, id), VERDICT_OK);
    assert_int_equal(feed_start(&feed, 0, msn, false), VERDICT_OK);
    feed_segments(&feed, 0, msn, n_segments);
}

static int ignore(void *data, const struct lifecycle_segment *s)
{
    (void)data;
    (void)s;
    return 0;
}

static uint64_t neighbour(uint64_t id, enum lifecycle_side side)
{
    return lifecycle_neighbour(feed.views, FEED_CHANNEL, id, side);
}

static void division__ends_the_broadcast_and_keeps_the_stream(void **state)
{
    struct lifecycle_broadcast first;
    struct lifecycle_object init;
    (void)state;
    continue_as(SECOND, 3, 2);
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(live()->broadcast.id, SECOND);
        assert_int_equal(live()->first_broadcast, FEED_BROADCAST);
        assert_int_equal(live()->since_ms, FEED_START_MS);
        assert_int_equal(lifecycle_live_size(live()).us, 4000000);
        assert_int_equal(ring(2)->earlier_broadcast, FEED_BROADCAST);
        assert_int_equal(ring(3)->earlier_broadcast, 0);
        assert_false(ring(3)->discontinuity);
        feed_reopen(&feed);
    }
    assert_int_equal(lifecycle_broadcast(feed.views, FEED_CHANNEL, FEED_BROADCAST, &first), 0);
    assert_int_equal(first.duration_us, 6000000);
    assert_int_equal(lifecycle_init(feed.views, FEED_CHANNEL, SECOND, 0, 0, &init), 0);
    assert_int_equal(lifecycle_segment(feed.views, FEED_CHANNEL, SECOND, 0, 2, ignore, NULL),
                     WEIR_ENOTFOUND);
}

static void division__needs_the_worker_video_and_a_new_id(void **state)
{
    (void)state;
    assert_int_equal(divide(feed.worker, 0), VERDICT_MALFORMED);
    assert_int_equal(divide(feed.worker - 1, SECOND), VERDICT_FENCED);
    assert_int_equal(divide(feed.worker, SECOND), VERDICT_OK);
    assert_int_equal(feed.outcome.divided, FEED_BROADCAST);
    assert_false(feed.outcome.began || feed.outcome.ended);
    assert_int_equal(divide(feed.worker, SECOND), VERDICT_DUPLICATE);
    assert_int_equal(divide(feed.worker, THIRD), VERDICT_ORDER);
    assert_int_equal(feed_part(&feed, 0, 3, 0, false), VERDICT_NOT_FOUND);
}

static void division__waits_for_all_nodes(void **state)
{
    (void)state;
    feed_close(&feed);
    begin(VIEW_RULES_9);
    assert_int_not_equal(divide(feed.worker, SECOND), VERDICT_OK);
}

static void division__waits_for_a_cut_that_still_grows(void **state)
{
    (void)state;
    assert_int_equal(feed_cut(&feed, 4000, 0), VERDICT_OK);
    assert_int_equal(divide(feed.worker, SECOND), VERDICT_ORDER);
    feed_segments(&feed, 0, 3, 12);
    continue_as(SECOND, 15, 1);
    assert_true(ring(2)->removed);
    assert_false(ring(15)->removed);
}

static void removals__reach_the_live_window(void **state)
{
    (void)state;
    continue_as(SECOND, 3, 1);
    assert_int_equal(feed_cut(&feed, 4000, 0), VERDICT_OK);
    assert_true(!ring(1)->removed && ring(2)->removed && !ring(3)->removed);
    assert_int_equal(feed_delete(&feed, FEED_BROADCAST, 0), VERDICT_OK);
    assert_true(ring(1)->removed && !ring(3)->removed);
    feed_reopen(&feed);
    assert_true(ring(1)->removed && !ring(3)->removed);
}

static void next_session__continues_after_a_death_at_the_division(void **state)
{
    (void)state;
    assert_int_equal(divide(feed.worker, SECOND), VERDICT_OK);
    assert_int_equal(feed_delete(&feed, FEED_BROADCAST, 0), VERDICT_OK);
    feed_reopen(&feed);
    assert_int_equal(live()->end_us, 6000000);
    assert_int_equal(feed_claim(&feed, "n2", THIRD), VERDICT_OK);
    assert_int_equal(feed_assign(&feed, feed.session, "n2"), VERDICT_OK);
    assert_int_equal(feed_start(&feed, 0, 3, false), VERDICT_OK);
    feed_segments(&feed, 0, 3, 1);
    assert_int_equal(live()->broadcast.id, SECOND);
    assert_true(ring(3)->discontinuity);
}

static void assert_late_picture_is_preview(uint64_t broadcast)
{
    char *nodes[] = {message_text("n1")};
    Weir__Thumbnail m = WEIR__THUMBNAIL__INIT;
    Weir__LifecycleRecord record = WEIR__LIFECYCLE_RECORD__INIT;
    struct recording r;
    struct lifecycle_object picture;
    m.worker_epoch = feed.worker;
    m.object = message_text("0000000000000def/thumb-2-5.jpg");
    m.size = 1;
    m.msn = 5;
    m.n_nodes = 1;
    m.nodes = nodes;
    record.channel = message_text(FEED_CHANNEL);
    record.body_case = WEIR__LIFECYCLE_RECORD__BODY_THUMBNAIL;
    record.thumbnail = &m;
    assert_int_equal(feed_record(&feed, &record), VERDICT_OK);
    assert_int_equal(recording_open(feed.views, FEED_CHANNEL, broadcast, &r), 0);
    assert_int_equal(recording_picture(&r, 0, &picture), 0);
    recording_close(&r);
    assert_string_equal(picture.name, m.object);
}

static void preview__of_the_first_seconds_is_the_first_picture(void **state)
{
    (void)state;
    continue_as(SECOND, 3, 3);
    assert_late_picture_is_preview(SECOND);
}

static void preview__is_a_later_picture_if_the_first_is_missing(void **state)
{
    (void)state;
    feed_segments(&feed, 0, 3, 3);
    assert_late_picture_is_preview(live()->broadcast.id);
}

static void neighbours__belong_to_one_stream(void **state)
{
    (void)state;
    continue_as(SECOND, 3, 1);
    continue_as(THIRD, 4, 1);
    assert_int_equal(feed_end(&feed, feed.session), VERDICT_OK);
    assert_int_equal(feed_claim(&feed, "n1", 7), VERDICT_OK);
    assert_int_equal(neighbour(SECOND, LIFECYCLE_BEFORE), FEED_BROADCAST);
    assert_int_equal(neighbour(SECOND, LIFECYCLE_AFTER), THIRD);
    assert_int_equal(neighbour(THIRD, LIFECYCLE_AFTER), 0);
    feed.now_ms += 1000;
    assert_int_equal(feed_delete(&feed, SECOND, 0), VERDICT_OK);
    assert_int_equal(neighbour(FEED_BROADCAST, LIFECYCLE_AFTER), 0);

    assert_int_equal(feed_assign(&feed, feed.session, "n1"), VERDICT_OK);
    assert_int_equal(feed_start(&feed, 0, 0, false), VERDICT_OK);
    feed_reopen(&feed);
    assert_int_equal(live()->renditions[0]->n_segments, 0);
}

static enum verdict cut_all(uint64_t id)
{
    Weir__BroadcastCut m = WEIR__BROADCAST_CUT__INIT;
    Weir__LifecycleRecord r = WEIR__LIFECYCLE_RECORD__INIT;
    m.broadcast_id = id;
    r.channel = message_text(FEED_CHANNEL);
    r.body_case = WEIR__LIFECYCLE_RECORD__BODY_BROADCAST_CUT;
    r.broadcast_cut = &m;
    return feed_record(&feed, &r);
}

/* The last part is 6 s old, so the cut takes 7 s. */
static void cut__before_the_first_part_takes_the_held_video(void **state)
{
    (void)state;
    assert_int_equal(divide(feed.worker, SECOND), VERDICT_OK);
    assert_int_equal(cut_all(SECOND), VERDICT_OK);
    assert_int_equal(cut_all(SECOND), VERDICT_OK);
    feed_reopen(&feed);
    assert_int_equal(feed_assign(&feed, feed.session, "n2"), VERDICT_OK);
    assert_int_equal(feed_start(&feed, 0, 3, false), VERDICT_OK);
    feed_segments(&feed, 0, 3, 6);
    assert_true(!ring(2)->removed && ring(3)->removed && ring(6)->removed && !ring(8)->removed);
}

static void cut__before_the_first_part_spares_the_next_session(void **state)
{
    (void)state;
    assert_int_equal(divide(feed.worker, SECOND), VERDICT_OK);
    assert_int_equal(cut_all(SECOND), VERDICT_OK);
    assert_int_equal(feed_claim(&feed, "n2", THIRD), VERDICT_OK);
    assert_int_equal(feed_assign(&feed, feed.session, "n2"), VERDICT_OK);
    assert_int_equal(feed_start(&feed, 0, 3, false), VERDICT_OK);
    feed_segments(&feed, 0, 3, 1);
    assert_false(ring(3)->removed);
}

static void stream__keeps_its_id_and_start_without_its_first_broadcast(void **state)
{
    struct lifecycle_broadcast last;
    Weir__ChatRecord *start = NULL, *end = NULL;
    (void)state;
    continue_as(SECOND, 3, 1);
    assert_int_equal(feed_delete(&feed, FEED_BROADCAST, 0), VERDICT_OK);
    feed_reopen(&feed);
    continue_as(THIRD, 4, 1);
    assert_int_equal(feed_end(&feed, feed.session), VERDICT_OK);
    assert_int_equal(lifecycle_broadcast(feed.views, FEED_CHANNEL, THIRD, &last), 0);
    assert_int_equal(last.since_ms, FEED_START_MS);

    assert_int_equal(outbox_from(feed.views, VIEW_LIFECYCLE, 0, 0, &start), 0);
    assert_int_equal(outbox_from(feed.views, VIEW_LIFECYCLE, 0, start->copy->number + 1, &end), 0);
    assert_string_equal(end->copy->kind, "stream_end");
    assert_string_equal(end->copy->broadcast, start->copy->broadcast);
    weir__chat_record__free_unpacked(start, NULL);
    weir__chat_record__free_unpacked(end, NULL);
}

/* Compares a value with the next line of the file, and ends the scan. */
static int compare_value(void *golden, const struct stored_key *kv)
{
    char expected[1024] = "";
    struct bytes line;
    bytes_init(&line, sizeof(expected));
    bytes_printf(&line, "%c ", kv->parts->table->tag[0]);
    for (size_t i = 0; i < kv->value_len; i++) {
        bytes_printf(&line, "%02x", kv->value[i]);
    }
    bytes_put_u8(&line, '\n');
    bytes_put_u8(&line, 0);
    assert_non_null(fgets(expected, sizeof(expected), golden));
    assert_string_equal((const char *)line.data, expected);
    bytes_close(&line);
    return 1;
}

static void expect_golden(const char *path, const struct table_key *const *keys, unsigned n)
{
    struct fold_txn *txn = NULL;
    FILE *golden = fopen(path, "re");
    assert_non_null(golden);
    assert_int_equal(lifecycle_read_begin(feed.views, FEED_CHANNEL, &txn), 0);
    for (unsigned i = 0; i < n; i++) {
        assert_int_equal(view_scan(txn, keys[i], compare_value, golden), 1);
    }
    views_read_end(txn);
    assert_int_equal(fclose(golden), 0);
}

static void stored_values__equal_the_golden_file(void **state)
{
    const struct table_key *keys[] = {KEY(broadcast_sessions, FEED_CHANNEL),
                                      KEY(broadcast_summaries, FEED_CHANNEL, (uint64_t)SECOND),
                                      KEY(broadcast_tails, FEED_CHANNEL)};
    (void)state;
    continue_as(SECOND, 3, 1);
    expect_golden(GOLDEN, keys, 3);
}

static enum verdict claim_by(const char *encoder, uint32_t origin, uint64_t id)
{
    Weir__SessionClaim m = WEIR__SESSION_CLAIM__INIT;
    Weir__LifecycleRecord r = WEIR__LIFECYCLE_RECORD__INIT;
    m.node = message_text("n1");
    m.broadcast_id = id;
    m.origin = origin;
    m.encoder = message_text(encoder);
    r.channel = message_text(FEED_CHANNEL);
    r.body_case = WEIR__LIFECYCLE_RECORD__BODY_SESSION_CLAIM;
    r.session_claim = &m;
    return feed_record(&feed, &r);
}

static enum verdict claim_as(uint32_t origin, uint64_t id)
{
    return claim_by("", origin, id);
}

static void expect_post(int64_t *number, const char *kind, uint64_t show, bool is_rerun)
{
    Weir__ChatRecord *r = NULL;
    assert_int_equal(outbox_from(feed.views, VIEW_LIFECYCLE, 0, *number, &r), 0);
    assert_string_equal(r->copy->kind, kind);
    assert_int_equal(strtoull(r->copy->broadcast, NULL, 16), show);
    assert_int_equal(r->copy->rerun, is_rerun);
    *number = r->copy->number + 1;
    weir__chat_record__free_unpacked(r, NULL);
}

static void rerun__never_shares_a_broadcast_with_live_video(void **state)
{
    struct lifecycle_broadcast b;
    int64_t number = 0;
    (void)state;
    feed_rules(&feed, VIEW_RULES_14);
    assert_int_equal(claim_as(LIFECYCLE_ORIGINS, SECOND), VERDICT_MALFORMED);
    assert_int_equal(claim_as(ORIGIN_RERUN, FEED_BROADCAST), VERDICT_DUPLICATE);
    assert_int_equal(claim_as(ORIGIN_RERUN, SECOND), VERDICT_OK);
    assert_int_equal(claim_as(ORIGIN_RERUN, THIRD), VERDICT_OK); /* another node continues */
    feed_reopen(&feed);
    assert_int_equal(live()->broadcast.id, SECOND);
    assert_int_equal(claim_as(ORIGIN_LIVE, THIRD), VERDICT_OK);
    assert_int_equal(live()->first_broadcast, FEED_BROADCAST);
    assert_int_equal(lifecycle_broadcast(feed.views, FEED_CHANNEL, FEED_BROADCAST, &b), 0);
    assert_true(lifecycle_is_recording(&b));
    assert_int_equal(lifecycle_broadcast(feed.views, FEED_CHANNEL, SECOND, &b), 0);
    assert_int_equal(b.origin, ORIGIN_RERUN);
    expect_post(&number, "stream_start", FEED_BROADCAST, false);
    expect_post(&number, "stream_end", FEED_BROADCAST, false);
    expect_post(&number, "stream_start", SECOND, true);
    expect_post(&number, "stream_end", SECOND, true);
    expect_post(&number, "stream_start", THIRD, false);
}

static void rerun__is_live_video_until_all_nodes_know_it(void **state)
{
    (void)state;
    assert_int_equal(claim_as(ORIGIN_RERUN, SECOND), VERDICT_OK);
    assert_int_equal(live()->broadcast.id, FEED_BROADCAST);
    assert_false(lifecycle_is_rerun(&live()->broadcast));
}

static void rerun__is_stored_as_in_the_golden_file(void **state)
{
    const struct table_key *keys[] = {KEY(broadcast_sessions, FEED_CHANNEL),
                                      KEY(broadcast_summaries, FEED_CHANNEL, (uint64_t)SECOND)};
    (void)state;
    feed_rules(&feed, VIEW_RULES_14);
    assert_int_equal(claim_as(ORIGIN_RERUN, SECOND), VERDICT_OK);
    expect_golden("tests/golden/views/rerun.txt", keys, 2);
}

static void camera__has_shows_of_its_own(void **state)
{
    const struct table_key *key = KEY(broadcast_summaries, FEED_CHANNEL, (uint64_t)SECOND);
    (void)state;
    feed_rules(&feed, VIEW_RULES_15);
    assert_int_equal(claim_by("[pull] gate", ORIGIN_LIVE, SECOND), VERDICT_OK);
    expect_golden("tests/golden/views/camera.txt", &key, 1);
    assert_int_equal(claim_by("[placeholder] ", ORIGIN_LIVE, THIRD), VERDICT_OK);
    feed_reopen(&feed);
    assert_int_equal(claim_by("[pull] gate", ORIGIN_LIVE, THIRD), VERDICT_OK);
    assert_int_equal(live()->show, SECOND);
    assert_int_equal(claim_by("[backup] OBS", ORIGIN_LIVE, THIRD), VERDICT_OK);
    assert_int_equal(claim_by("OBS", ORIGIN_LIVE, THIRD + 1), VERDICT_OK);
    assert_int_equal(live()->show, THIRD);
    assert_int_equal(live()->broadcast.since_ms, live()->broadcast.started_ms);
}

static void camera__shares_its_show_until_the_finalization(void **state)
{
    (void)state;
    feed_rules(&feed, VIEW_RULES_14);
    assert_int_equal(claim_by("[pull] gate", ORIGIN_LIVE, SECOND), VERDICT_OK);
    assert_int_equal(live()->broadcast.id, FEED_BROADCAST);
    feed_rules(&feed, VIEW_RULES_15);
    assert_int_equal(claim_by("OBS", ORIGIN_LIVE, SECOND), VERDICT_OK);
    assert_int_equal(live()->show, SECOND);
}

static void divided_stream__moves_to_more_partitions(void **state)
{
    static const uint32_t more[VIEW_TOPICS] = {[VIEW_LIFECYCLE] = 4};
    struct lifecycle_feed other = {.dir = "/tmp/weir-lifecycle-XXXXXX"};
    (void)state;
    continue_as(SECOND, 3, 1);
    assert_non_null(mkdtemp(other.dir));
    assert_int_equal(views_open_detached(NULL, other.dir, more, &other.views, NULL), 0);
    assert_int_equal(views_split(feed.views, other.views, VIEW_LIFECYCLE, 1000, NULL), 0);
    feed_close(&other);
}

int main(void)
{
#define T(t) cmocka_unit_test_setup_teardown(t, setup, teardown)
    const struct CMUnitTest tests[] = {
        T(division__ends_the_broadcast_and_keeps_the_stream),
        T(division__needs_the_worker_video_and_a_new_id),
        T(division__waits_for_all_nodes),
        T(camera__has_shows_of_its_own),
        T(camera__shares_its_show_until_the_finalization),
        T(divided_stream__moves_to_more_partitions),
        T(division__waits_for_a_cut_that_still_grows),
        T(removals__reach_the_live_window),
        T(next_session__continues_after_a_death_at_the_division),
        T(preview__of_the_first_seconds_is_the_first_picture),
        T(preview__is_a_later_picture_if_the_first_is_missing),
        T(neighbours__belong_to_one_stream),
        T(cut__before_the_first_part_takes_the_held_video),
        T(cut__before_the_first_part_spares_the_next_session),
        T(stream__keeps_its_id_and_start_without_its_first_broadcast),
        T(rerun__never_shares_a_broadcast_with_live_video),
        T(rerun__is_live_video_until_all_nodes_know_it),
        T(rerun__is_stored_as_in_the_golden_file),
        T(stored_values__equal_the_golden_file),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
