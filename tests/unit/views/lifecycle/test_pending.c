/* The rules of views/lifecycle/pending.h, and the gaps that came with them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "proto/messages.h"
#include "published_feed.h"
#include "views/lifecycle/pending.h"

#define SECOND_US INT64_C(1000000)

static struct recording r;

static Weir__PartCommitted *part_at(unsigned n)
{
    return entry_at(n + 1)->part_committed;
}

/* One stored segment, and then pending ones. */
static void stream(unsigned n_pending)
{
    feed_rules(&feed, PENDING_RULES);
    publish_start(0, false);
    publish_parts(0, 2 * (n_pending + 1));
    for (unsigned i = 2; i < 2 * (n_pending + 1); i++) {
        part_at(i)->is_pending = true;
    }
    record_all();
}

static enum verdict end_part(unsigned n, enum lifecycle_gap_reason unrecorded)
{
    char *disk = message_text("n7");
    Weir__PartCommitted part = *part_at(n);
    Weir__PendingEnd m = WEIR__PENDING_END__INIT;
    part.is_pending = false;
    part.unrecorded = unrecorded;
    part.nodes = &disk;
    part.n_nodes = unrecorded == GAP_NONE;
    m.part = &part;
    return feed_message(&feed, &m.base);
}

static void end_segment(unsigned msn, enum lifecycle_gap_reason unrecorded)
{
    OK(end_part(2 * msn, unrecorded));
    OK(end_part((2 * msn) + 1, unrecorded));
}

static void end_broadcast(void)
{
    OK(close_journal(1, true));
    OK(feed_end(&feed, feed.session));
}

static bool has_pending(void)
{
    return pending_in_channel(feed.views, FEED_CHANNEL);
}

static void open_recording(void)
{
    assert_int_equal(recording_open(feed.views, FEED_CHANNEL, FEED_BROADCAST, &r), 0);
}

/* -1: it is unknown. */
static int64_t gap_length_us(unsigned i)
{
    int64_t us = 0;
    assert_true(i < r.n_gaps);
    return recording_gap_length(&r.gaps[i], &us) ? us : -1;
}

static void part__is_pending_only_from_its_level_on(void **state)
{
    (void)state;
    publish_start(0, false);
    publish_parts(0, 1);
    part_at(0)->is_pending = true;
    record_all();
    assert_false(has_pending());
    assert_int_equal(end_part(0, GAP_NONE), VERDICT_MALFORMED);
}

static void end__names_the_disks_once(void **state)
{
    (void)state;
    stream(1);
    assert_int_equal(end_part(0, GAP_LOST), VERDICT_DUPLICATE);
    OK(end_part(2, GAP_NONE));
    restart();
    assert_true(has_pending());
    OK(end_part(3, GAP_NONE));
    assert_int_equal(end_part(3, GAP_LOST), VERDICT_DUPLICATE);
    assert_false(has_pending());
    const struct lifecycle_segment *s = recorded()->renditions[0]->segments[1];
    assert_int_equal(s->n_extents, 1);
    assert_string_equal(s->extents[0].nodes[0], "n7");
    assert_string_equal(draw(recorded(), 0), "..");
}

static void end__waits_for_its_part_while_the_journal_is_open(void **state)
{
    (void)state;
    stream(0);
    publish_parts(0, 1);
    assert_int_equal(end_part(2, GAP_NONE), VERDICT_ORDER);
    OK(close_journal(1, true));
    assert_int_equal(end_part(2, GAP_NONE), VERDICT_NOT_FOUND);
}

static void loss__is_a_gap_of_its_length_in_any_order(void **state)
{
    (void)state;
    int64_t bytes = 0;
    stream(5);
    end_broadcast();
    end_segment(5, GAP_LOST);
    end_segment(1, GAP_LOST);
    end_segment(3, GAP_NONE);
    end_segment(2, GAP_LOST);
    end_segment(4, GAP_NONE);
    open_recording();
    assert_int_equal(r.n_gaps, 2);
    assert_int_equal(r.gaps[0].span.from.position_us, 2 * SECOND_US);
    assert_int_equal(gap_length_us(0), 4 * SECOND_US);
    assert_int_equal(gap_length_us(1), 2 * SECOND_US);
    struct recording_span whole;
    assert_int_equal(recording_whole(&r, &whole), 0);
    assert_int_equal(recording_bytes(&r, &bytes), 0);
    assert_int_equal(bytes, whole.to.byte / 2);
    assert_int_equal(recording_kept(&r, whole).byte, bytes);
    recording_close(&r);
}

static void loss__reaches_the_live_window_after_a_division(void **state)
{
    (void)state;
    Weir__BroadcastDivide division = WEIR__BROADCAST_DIVIDE__INIT;
    stream(2);
    division.worker_epoch = feed.worker;
    division.broadcast_id = FEED_BROADCAST + 1;
    OK(feed_message(&feed, &division.base));
    end_segment(1, GAP_NO_SPACE);
    assert_string_equal(draw(recorded(), 0), "._.");
    restart();
    assert_string_equal(draw(recorded(), 0), "._.");
}

static int count_record(void *counts, const ProtobufCMessage *message)
{
    ((unsigned *)counts)[message->descriptor == &weir__part_committed__descriptor]++;
    return 0;
}

static void init__is_offered_until_a_part_is_stored(void **state)
{
    (void)state;
    unsigned counts[2] = {0};
    feed_rules(&feed, PENDING_RULES);
    publish_start(0, false);
    publish_parts(0, 3);
    entry_at(0)->rendition_start->is_unstored = true;
    for (unsigned i = 0; i < 3; i++) {
        part_at(i)->is_pending = true;
    }
    record_all();
    assert_int_equal(pending_records(feed.views, FEED_CHANNEL, 9, count_record, counts), 0);
    assert_int_equal(counts[0], 1);
    assert_int_equal(counts[1], 3);
    OK(end_part(0, GAP_NONE));
    assert_int_equal(pending_records(feed.views, FEED_CHANNEL, 9, count_record, counts), 0);
    assert_int_equal(counts[0], 1);
    assert_int_equal(counts[1], 3 + 2);
}

static void removals__apply_to_pending_parts(void **state)
{
    (void)state;
    stream(2);
    end_broadcast();
    OK(feed_cut(&feed, 2000, 4000));
    assert_false(pending_has_part(feed.views, FEED_CHANNEL, part_at(2)));
    assert_true(pending_has_part(feed.views, FEED_CHANNEL, part_at(4)));
    OK(end_part(2, GAP_NONE));
    assert_true(feed.outcome.discards);
    feed.now_ms += 1000;
    OK(feed_delete(&feed, FEED_BROADCAST, 0));
    assert_false(has_pending());
    assert_int_equal(end_part(4, GAP_NONE), VERDICT_NOT_FOUND);
}

static void cut_part__becomes_no_gap_when_its_bytes_are_dropped(void **state)
{
    (void)state;
    stream(2);
    end_broadcast();
    OK(feed_cut(&feed, 2000, 4000));
    end_segment(1, GAP_LOST);
    open_recording();
    assert_false(r.has_gaps);
    assert_int_equal(r.n_gaps, 0);
    recording_close(&r);
}

static void incomplete_close__marks_the_end_as_unknown(void **state)
{
    (void)state;
    stream(0);
    OK(close_journal(1, false));
    OK(feed_end(&feed, feed.session));
    open_recording();
    assert_int_equal(r.n_gaps, 1);
    assert_int_equal(r.gaps[0].reason, GAP_LOST);
    assert_int_equal(r.gaps[0].span.from.position_us, 2 * SECOND_US);
    assert_int_equal(gap_length_us(0), -1);
    recording_close(&r);
}

static void continue_after_jump(int64_t us)
{
    next_worker();
    publish_start(0, true);
    publish_parts(0, 1);
    part_at(0)->start_us += us;
    record_entries(0, 1, GAP_NONE);
    restart();
    record_all();
    open_recording();
}

static void next_worker__measures_a_loss(void **state)
{
    (void)state;
    stream(0);
    OK(close_journal(1, false));
    continue_after_jump(7 * SECOND_US);
    assert_int_equal(r.n_gaps, 1);
    assert_int_equal(gap_length_us(0), 7 * SECOND_US);
    recording_close(&r);
}

static void next_worker__marks_skipped_video(void **state)
{
    (void)state;
    stream(0);
    OK(close_journal(1, true));
    continue_after_jump(50 * SECOND_US);
    assert_int_equal(gap_length_us(0), 50 * SECOND_US);
    assert_int_equal(r.gaps[0].reason, GAP_NO_MEMORY);
    recording_close(&r);
}

static void next_encoder__may_begin_later(void **state)
{
    (void)state;
    stream(0);
    OK(close_journal(1, true));
    OK(feed_claim(&feed, "n2", 2));
    continue_after_jump(SECOND_US);
    assert_int_equal(r.n_gaps, 0);
    recording_close(&r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(part__is_pending_only_from_its_level_on),
        TEST(end__names_the_disks_once),
        TEST(end__waits_for_its_part_while_the_journal_is_open),
        TEST(loss__is_a_gap_of_its_length_in_any_order),
        TEST(loss__reaches_the_live_window_after_a_division),
        TEST(init__is_offered_until_a_part_is_stored),
        TEST(removals__apply_to_pending_parts),
        TEST(cut_part__becomes_no_gap_when_its_bytes_are_dropped),
        TEST(incomplete_close__marks_the_end_as_unknown),
        TEST(next_worker__measures_a_loss),
        TEST(next_worker__marks_skipped_video),
        TEST(next_encoder__may_begin_later),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
