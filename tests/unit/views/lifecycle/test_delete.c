/* Deleting a broadcast: removed from every list, remembered for nodes that were down. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "lifecycle_feed.h"
#include "views/captions/priv.h"

static struct lifecycle_feed feed;

static int setup(void **state)
{
    (void)state;
    feed_open(&feed);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    feed_close(&feed);
    return 0;
}

/* An ended broadcast of `segments` segments. */
static void past_broadcast(unsigned segments)
{
    feed_live(&feed);
    feed_segments(&feed, 0, 0, segments);
    assert_int_equal(feed_end(&feed, feed.session), VERDICT_OK);
}

static int count_stored(void *data, const struct lifecycle_stored *stored)
{
    (void)stored;
    ++*(unsigned *)data;
    return 0;
}

static unsigned stored(void)
{
    struct lifecycle_place place = {0};
    unsigned n = 0;
    assert_int_equal(lifecycle_walk(feed.views, &place, 100000, count_stored, &n), 0);
    return n;
}

static int note_deleted(void *data, const char *channel, uint64_t broadcast, bool more)
{
    char *text = data;
    size_t n = strlen(text);
    (void)snprintf(text + n, 64 - n, "%s:%llx%s ", channel, (unsigned long long)broadcast,
                   more ? "+" : "");
    return 0;
}

static int note_listed(void *data, const char *channel, const struct lifecycle_broadcast *b)
{
    return note_deleted(data, channel, b->id, false);
}

static void delete__removes_a_past_broadcast_from_every_list(void **state)
{
    struct lifecycle_broadcast b;
    struct lifecycle_place place = {0};
    char text[64] = "";
    (void)state;
    feed_rules(&feed, VIEW_RULES_2);
    past_broadcast(3);
    assert_int_equal(lifecycle_listed(feed.views, &place, 10, note_listed, text), 0);
    assert_string_equal(text, "demo:abc ");
    assert_int_equal(feed_delete(&feed, FEED_BROADCAST, 0), VERDICT_OK);
    assert_true(feed.outcome.deleted);
    assert_false(feed.outcome.more);
    assert_int_equal(lifecycle_broadcast(feed.views, "demo", FEED_BROADCAST, &b), WEIR_ENOTFOUND);
    assert_int_equal(stored(), 0);
    text[0] = '\0';
    place = (struct lifecycle_place){0};
    assert_int_equal(lifecycle_listed(feed.views, &place, 10, note_listed, text), 0);
    assert_string_equal(text, "");
    assert_int_equal(lifecycle_deleted(feed.views, 0, 0, note_deleted, text), 0);
    assert_string_equal(text, "demo:abc ");
    text[0] = '\0';
    assert_int_equal(lifecycle_deleted(feed.views, 0, FEED_BROADCAST, note_deleted, text), 0);
    assert_string_equal(text, "");
    assert_int_equal(feed_delete(&feed, FEED_BROADCAST, 0), VERDICT_NOT_FOUND);
}

static void delete__is_rejected_until_all_nodes_support_it(void **state)
{
    struct lifecycle_broadcast b;
    (void)state;
    past_broadcast(1);
    assert_int_equal(feed_delete(&feed, FEED_BROADCAST, 0), VERDICT_MALFORMED);
    assert_int_equal(lifecycle_broadcast(feed.views, "demo", FEED_BROADCAST, &b), 0);
}

static void delete__of_a_live_or_too_young_broadcast_is_rejected(void **state)
{
    (void)state;
    feed_rules(&feed, VIEW_RULES_2);
    feed_live(&feed);
    feed_segments(&feed, 0, 0, 1);
    assert_int_equal(feed_delete(&feed, FEED_BROADCAST, 0), VERDICT_ORDER);
    assert_int_equal(feed_end(&feed, feed.session), VERDICT_OK);
    feed.now_ms += 999;
    assert_int_equal(feed_delete(&feed, FEED_BROADCAST, 1000), VERDICT_ORDER);
    feed.now_ms += 1;
    assert_int_equal(feed_delete(&feed, FEED_BROADCAST, 1000), VERDICT_OK);
}

static void delete__of_a_long_broadcast_takes_more_than_one_record(void **state)
{
    char text[64] = "";
    struct lifecycle_broadcast b;
    (void)state;
    feed_rules(&feed, VIEW_RULES_2);
    feed_live(&feed);
    for (unsigned i = 0; i < 8200; i++) {
        assert_int_equal(feed_part(&feed, 0, i, 0, true), VERDICT_OK);
    }
    assert_int_equal(feed_end(&feed, feed.session), VERDICT_OK);
    assert_int_equal(feed_delete(&feed, FEED_BROADCAST, 0), VERDICT_OK);
    assert_true(feed.outcome.more);
    assert_int_equal(lifecycle_broadcast(feed.views, "demo", FEED_BROADCAST, &b), WEIR_ENOTFOUND);
    assert_int_equal(stored(), 0); /* no reference is left */
    assert_int_equal(lifecycle_deleted(feed.views, 0, 0, note_deleted, text), 0);
    assert_string_equal(text, "demo:abc+ ");
    assert_int_equal(feed_delete(&feed, FEED_BROADCAST, 0), VERDICT_OK);
    assert_false(feed.outcome.more);
    assert_int_equal(feed_delete(&feed, FEED_BROADCAST, 0), VERDICT_NOT_FOUND);
}

static int count_entry(void *data, const struct stored_key *kv)
{
    (void)kv;
    ++*(unsigned *)data;
    return 0;
}

static unsigned entries(const struct view_table *table)
{
    const struct view_range all = {.prefix = KEY(*table)};
    unsigned n = 0;
    assert_int_equal(views_scan_range(feed.views, VIEW_LIFECYCLE, 0, all, count_entry, &n), 0);
    return n;
}

/* 8,200 segments, an init segment, a rendition, a title and a cue. */
static void long_broadcast(void)
{
    Weir__BroadcastInfo info = WEIR__BROADCAST_INFO__INIT;
    Weir__CaptionCue cue = WEIR__CAPTION_CUE__INIT;
    info.broadcast_id = FEED_BROADCAST;
    info.title = cue.text = message_text("Hello");
    cue.language = message_text("en");
    feed_rules(&feed, VIEW_RULES_14);
    feed_live(&feed);
    for (unsigned i = 0; i < 8200; i++) {
        assert_int_equal(feed_part(&feed, 0, i, 0, true), VERDICT_OK);
    }
    assert_int_equal(feed_message(&feed, &info.base), VERDICT_OK);
    assert_int_equal(feed_message(&feed, &cue.base), VERDICT_OK);
    assert_int_equal(feed_end(&feed, feed.session), VERDICT_OK);
}

/* The order and the limit are fold rules. Captions don't count. */
static void delete__takes_8192_entries_and_segments_last(void **state)
{
    (void)state;
    long_broadcast();
    assert_int_equal(feed_delete(&feed, FEED_BROADCAST, 0), VERDICT_OK);
    assert_int_equal(entries(&broadcast_segments), 8200 + 3 - 8192);
    assert_int_equal(entries(&caption_tracks) + entries(&caption_cues), 0);
    assert_int_equal(feed_delete(&feed, FEED_BROADCAST, 0), VERDICT_OK);
    assert_int_equal(entries(&broadcast_segments), 0);
}

static void delete__with_a_clip_takes_the_title_at_once(void **state)
{
    (void)state;
    feed_rules(&feed, VIEW_RULES_14);
    past_broadcast(5);
    Weir__BroadcastInfo info = WEIR__BROADCAST_INFO__INIT;
    info.broadcast_id = FEED_BROADCAST;
    assert_int_equal(feed_message(&feed, &info.base), VERDICT_OK);
    assert_int_equal(feed_clip(&feed, 1, 0, 6000), VERDICT_OK);
    assert_int_equal(feed_delete(&feed, FEED_BROADCAST, 0), VERDICT_OK);
    assert_int_equal(entries(&broadcast_infos), 0);
    assert_int_equal(entries(&broadcast_segments), 5);
    assert_int_equal(feed_clip_delete(&feed, 1), VERDICT_OK);
    assert_int_equal(entries(&broadcast_segments), 0);
}

static void table__with_a_broadcast_says_what_a_deletion_does(void **state)
{
    (void)state;
    for (const struct view_table *const *table = lifecycle_tables; *table != NULL; table++) {
        const enum deletion_time time = (*table)->with_broadcast.time;
        const bool is_by_prefix = time == DELETION_AT_ONCE || time == DELETION_AFTER_CLIPS;
        for (const struct key_part *part = (*table)->key; part->type != KEY_END; part++) {
            if (strcmp(part->name, "broadcast") == 0 && time == DELETION_UNRELATED) {
                fail_msg("%s needs .with_broadcast", (*table)->name);
            }
        }
        assert_true(is_by_prefix || !(*table)->with_broadcast.is_limited);
        if (is_by_prefix || (*table)->media.format != FILES_NONE) {
            assert_string_equal((*table)->key[0].name, "channel");
            assert_string_equal((*table)->key[1].name, "broadcast");
        }
    }
}

int main(void)
{
#define T(t) cmocka_unit_test_setup_teardown(t, setup, teardown)
    const struct CMUnitTest tests[] = {
        T(delete__removes_a_past_broadcast_from_every_list),
        T(delete__is_rejected_until_all_nodes_support_it),
        T(delete__of_a_live_or_too_young_broadcast_is_rejected),
        T(delete__of_a_long_broadcast_takes_more_than_one_record),
        T(delete__takes_8192_entries_and_segments_last),
        T(delete__with_a_clip_takes_the_title_at_once),
        cmocka_unit_test(table__with_a_broadcast_says_what_a_deletion_does),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
