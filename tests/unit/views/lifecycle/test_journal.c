/* The rules of views/lifecycle/journal.h. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "proto/messages.h"
#include "published_feed.h"
#include "views/recording/priv.h"

static enum verdict end_waiting(void)
{
    Weir__BroadcastEnd m = WEIR__BROADCAST_END__INIT;
    m.session_epoch = feed.session;
    m.waits_for_journal = true;
    return feed_message(&feed, &m.base);
}

static void open_journal__rejects_only_valid_takeovers(void **state)
{
    (void)state;
    restart();
    assert_int_equal(feed_claim(&feed, "n2", 2), VERDICT_JOURNAL_OPEN);
    assert_int_equal(feed_assign(&feed, feed.session, "n2"), VERDICT_JOURNAL_OPEN);
    assert_int_equal(end_waiting(), VERDICT_JOURNAL_OPEN);
    assert_int_equal(feed_claim_behind(&feed, "n2", 2, 1), VERDICT_FENCED);
    assert_int_equal(feed_assign(&feed, feed.session - 1, "n2"), VERDICT_FENCED);
    OK(close_journal(1, true));
    assert_int_equal(recorded()->floor_msn, 0);
    OK(end_waiting());
}

static void versions__follow_each_other_until_the_close(void **state)
{
    (void)state;
    assert_int_equal(open_journal(1, 7), VERDICT_DUPLICATE);
    assert_int_equal(open_journal(1, 8), VERDICT_FENCED);
    assert_int_equal(open_journal(3, 8), VERDICT_ORDER);
    assert_int_equal(open_journal(2, 0), VERDICT_MALFORMED);
    OK(open_journal(2, 8));
    restart();
    assert_int_equal(recorded()->journal.members[0].incarnation, 8);
    assert_int_equal(open_journal(1, 7), VERDICT_FENCED);
    assert_int_equal(close_journal(1, true), VERDICT_FENCED);
    OK(close_journal(2, true));
    restart();
    assert_int_equal(close_journal(2, false), VERDICT_DUPLICATE);
    assert_int_equal(open_journal(3, 8), VERDICT_FENCED);
    assert_int_equal(feed_start(&feed, 0, 0, false), VERDICT_FENCED);
    assert_int_equal(feed_thumbnail(&feed, "0000000000000abc/t"), VERDICT_FENCED);
}

static void steps__count_once_also_across_a_division(void **state)
{
    (void)state;
    Weir__BroadcastDivide division = WEIR__BROADCAST_DIVIDE__INIT;
    publish_start(0, false);
    publish_parts(0, 2);
    assert_int_equal(feed_record(&feed, entry_at(1)), VERDICT_ORDER);
    record_all();
    assert_int_equal(feed_part(&feed, 0, 1, 0, false), VERDICT_ORDER);
    publish_start(0, false);
    entry_at(3)->rendition_start->init_object[15]++;
    struct lifecycle_preview *early = NULL;
    assert_int_equal(lifecycle_preview_new(feed.views, recorded(), &early), 0);
    assert_int_equal(lifecycle_preview_apply(early, entry_at(3), 0), VERDICT_ORDER);
    lifecycle_preview_free(early);
    division.worker_epoch = feed.worker;
    division.broadcast_id = FEED_BROADCAST + 1;
    OK(feed_message(&feed, &division.base));
    restart();
    assert_int_equal(feed_record(&feed, entry_at(0)), VERDICT_DUPLICATE);
    assert_int_equal(feed_record(&feed, entry_at(2)), VERDICT_DUPLICATE);
    assert_int_equal(published()->renditions[0]->step, 4);
    record_all();
}

static void earlier_rules__ignore_the_new_fields(void **state)
{
    (void)state;
    feed_close(&feed);
    feed_open(&feed);
    feed_rules(&feed, VIEW_RULES_14);
    feed_live(&feed);
    assert_int_equal(open_journal(1, 7), VERDICT_MALFORMED);
    Weir__PartCommitted m = feed_part_of(&feed, 0, 0, 0);
    m.step = m.unrecorded = 1;
    OK(feed_part_record(&feed, &m));
    assert_string_equal(draw(recorded(), 0), ".");
    feed_rules(&feed, VIEW_RULES_15);
    OK(feed_part(&feed, 0, 0, 1, false));
    m = feed_part_of(&feed, 0, 0, 2);
    m.step = 1;
    assert_int_equal(feed_part_record(&feed, &m), VERDICT_ORDER);
    OK(open_journal(1, 7));
    OK(feed_part_record(&feed, &m));
}

static void incomplete_close__skips_the_numbers_of_unseen_renditions_too(void **state)
{
    (void)state;
    publish_start(0, false);
    publish_parts(0, 3);
    record_all();
    OK(close_journal(1, false));
    restart();
    assert_false(lifecycle_segment_is_playable(recorded()->renditions[0]->segments[1]));
    next_worker();
    Weir__RenditionStart early = feed_start_of(&feed, 1, JOURNAL_AHEAD_SEGMENTS);
    early.step = 1;
    assert_int_equal(feed_start_record(&feed, &early), VERDICT_ORDER);
    publish_start(0, false);
    publish_start(1, false);
    publish_pause(2);
    for (uint32_t id = 0; id < 3; id++) {
        publish_parts(id, 1);
    }
    for (uint32_t id = 3; id-- > 0;) {
        record_entries(id, 2, GAP_NONE);
        const struct lifecycle_segment *s =
            lifecycle_newest(lifecycle_rendition_by_id(recorded(), id));
        assert_int_equal(s->msn, 1 + JOURNAL_AHEAD_SEGMENTS);
        assert_true(s->discontinuity && s->init > JOURNAL_AHEAD_STARTS);
        assert_int_equal(s->discontinuities, JOURNAL_AHEAD_STARTS + 2);
    }
}

static void incomplete_closes__add_up_without_any_record(void **state)
{
    (void)state;
    OK(close_journal(1, false));
    next_worker();
    OK(close_journal(1, false));
    assert_int_equal(recorded()->floor_msn, 2 * JOURNAL_AHEAD_SEGMENTS);
    assert_true(recorded()->floor_init > 2 * JOURNAL_AHEAD_STARTS);
    next_worker();
    OK(feed_end(&feed, feed.session));
    OK(feed_claim(&feed, "n1", 2));
    restart();
    assert_true(recorded()->floor_msn == 0 && recorded()->journal.version == 0);
}

static void recovery__skips_the_numbers_of_journals_that_the_log_has_lost(void **state)
{
    (void)state;
    OK(close_journal(1, true));
    feed.next += INT64_C(1) << 32;
    OK(feed_claim(&feed, "n1", 2));
    OK(feed_claim(&feed, "n1", 2));
    restart();
    assert_int_equal(recorded()->floor_msn, 1 << 20);
}

static int put_hex(void *text, const struct stored_key *kv)
{
    for (size_t i = 0; i < kv->value_len; i++) {
        bytes_printf(text, "%02x", kv->value[i]);
    }
    bytes_printf(text, "\n");
    return 0;
}

static void stored_values__equal_the_golden_file(void **state)
{
    (void)state;
    const struct view_table *tables[] = {&broadcast_journals, &broadcast_steps, &broadcast_segments,
                                         &recording_edits, &recording_gaps};
    OK(close_journal(1, false));
    next_worker();
    publish_start(0, false);
    publish_parts(0, 4);
    feed.now_ms += 1000;
    entry_at(1)->part_committed->waited_ms = 300;
    record_entries(0, 2, GAP_NO_MEMORY);
    OK(cut_published(2000, 0));
    struct fold_txn *txn = NULL;
    struct bytes text;
    char golden[2048] = "";
    bytes_init(&text, sizeof(golden));
    assert_int_equal(lifecycle_read_begin(feed.views, FEED_CHANNEL, &txn), 0);
    for (unsigned i = 0; i < 5; i++) {
        assert_int_equal(view_scan(txn, KEY(*tables[i]), put_hex, &text), 0);
    }
    views_read_end(txn);
    bytes_put_u8(&text, 0);
    FILE *file = fopen("tests/golden/views/journal.txt", "re");
    assert_non_null(file);
    assert_true(fread(golden, 1, sizeof(golden) - 1, file) > 0);
    assert_int_equal(fclose(file), 0);
    assert_string_equal((const char *)text.data, golden);
    bytes_close(&text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(open_journal__rejects_only_valid_takeovers),
        TEST(versions__follow_each_other_until_the_close),
        TEST(steps__count_once_also_across_a_division),
        TEST(earlier_rules__ignore_the_new_fields),
        TEST(incomplete_close__skips_the_numbers_of_unseen_renditions_too),
        TEST(incomplete_closes__add_up_without_any_record),
        TEST(recovery__skips_the_numbers_of_journals_that_the_log_has_lost),
        TEST(stored_values__equal_the_golden_file),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
