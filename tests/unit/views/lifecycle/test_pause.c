/* Renditions that pause, and so lack segments. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "lifecycle_feed.h"

static struct lifecycle_feed f;

static void begin_paused(uint32_t level)
{
    feed_open(&f);
    feed_rules(&f, level);
    feed_live(&f);
    assert_int_equal(feed_pause(&f, 1), VERDICT_OK);
}

static void pause__is_ignored_until_all_nodes_know_it(void **state)
{
    (void)state;
    begin_paused(VIEW_RULES_9);
    assert_int_equal(feed_part(&f, 1, 5, 0, false), VERDICT_ORDER);
    feed_close(&f);
}

static void pause__permits_one_skip_also_after_a_restart(void **state)
{
    (void)state;
    begin_paused(VIEW_RULES_10);
    feed_reopen(&f);
    assert_int_equal(feed_start(&f, 1, 4, false), VERDICT_OK);
    assert_int_equal(feed_part(&f, 1, 5, 1, false), VERDICT_ORDER);
    feed_segments(&f, 1, 5, 1);
    feed_reopen(&f);
    assert_int_equal(feed_part(&f, 1, 7, 0, false), VERDICT_ORDER);
    assert_int_equal(feed_part(&f, 1, 6, 0, false), VERDICT_OK);
    assert_int_equal(feed_pause(&f, 1), VERDICT_OK);
    assert_int_equal(feed_part(&f, 1, 6, 0, false), VERDICT_ORDER);
    assert_int_equal(feed_part(&f, 1, 6, 1, false), VERDICT_ORDER);
    assert_int_equal(feed_pause(&f, 0), VERDICT_OK);
    assert_int_equal(feed_part(&f, 0, 5, 0, false), VERDICT_ORDER);
    feed_close(&f);
}

static int number_of(void *data, const struct lifecycle_segment *s)
{
    (void)data;
    return (int)s->msn;
}

static void segments__are_found_around_pauses(void **state)
{
    struct recording r;
    struct recording_row row;
    (void)state;
    begin_paused(VIEW_RULES_10);
    feed_segments(&f, 0, 0, 30);
    for (unsigned msn = 7; msn < 30; msn += 10) {
        feed_segments(&f, 1, msn, 3);
        assert_int_equal(feed_pause(&f, 1), VERDICT_OK);
    }
    for (int msn = 0; msn < 30; msn++) {
        bool exists = msn % 10 >= 7;
        assert_int_equal(lifecycle_segment(f.views, FEED_CHANNEL, FEED_BROADCAST, 1, (uint64_t)msn,
                                           number_of, NULL),
                         exists ? msn : WEIR_ENOTFOUND);
        assert_int_equal(recording_open(f.views, FEED_CHANNEL, FEED_BROADCAST, &r), 0);
        assert_int_equal(recording_seek_in(&r, 1, (int64_t)msn * 4 * FEED_PART_US, &row), 0);
        assert_int_equal(row.span.from.msn, exists ? msn : msn - (msn % 10) + 7);
        recording_close(&r);
    }
    feed_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(pause__is_ignored_until_all_nodes_know_it),
        cmocka_unit_test(pause__permits_one_skip_also_after_a_restart),
        cmocka_unit_test(segments__are_found_around_pauses),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
