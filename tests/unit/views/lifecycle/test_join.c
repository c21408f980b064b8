/* Sessions that join the previous one. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "lifecycle_feed.h"

#define OK(verdict) assert_int_equal(verdict, VERDICT_OK)

static struct lifecycle_feed f;

static void start(uint32_t rendition, uint64_t msn, bool joins)
{
    Weir__RenditionStart m = feed_start_of(&f, rendition, msn);
    m.joins = joins;
    OK(feed_start_record(&f, &m));
}

/* Renditions 0 and 1 have two segments, and 2 is paused. */
static void reconnect(uint32_t level)
{
    feed_open(&f);
    feed_rules(&f, level);
    feed_live(&f);
    start(1, 0, false);
    OK(feed_pause(&f, 2));
    feed_segments(&f, 0, 0, 2);
    feed_segments(&f, 1, 0, 2);
    OK(feed_claim(&f, "n2", FEED_BROADCAST));
    OK(feed_assign(&f, f.session, "n2"));
}

static const struct lifecycle_segment *newest(uint32_t rendition)
{
    const struct lifecycle_rendition *r =
        lifecycle_rendition_by_id(lifecycle_live(f.views, FEED_CHANNEL), rendition);
    return r->segments[r->n_segments - 1];
}

/* Either way, exports and reruns still see the new session. */
static void assert_all_break(bool breaks)
{
    feed_reopen(&f);
    for (uint32_t id = 0; id < 3; id++) {
        assert_true(newest(id)->discontinuity);
        assert_int_equal(lifecycle_segment_breaks(newest(id)), breaks);
        assert_int_equal(newest(id)->discontinuities, breaks);
    }
    feed_close(&f);
}

static void continue_in_order(const char *order, bool joins)
{
    for (const char *id = order; *id != '\0'; id++) {
        start((uint32_t)(*id - '0'), 2, joins);
        start((uint32_t)(*id - '0'), 2, joins); /* as for a new bitrate */
        feed_segments(&f, (uint32_t)(*id - '0'), 2, 1);
    }
}

static void renditions__agree_in_any_order(void **state)
{
    static const char *const orders[] = {"012", "021", "102", "120", "201", "210"};
    (void)state;
    for (size_t i = 0; i < 2 * sizeof(orders) / sizeof(orders[0]); i++) {
        reconnect(VIEW_RULES_16);
        continue_in_order(orders[i / 2], i % 2 == 0);
        assert_all_break(i % 2 != 0);
    }
}

static void join__is_ignored_until_all_nodes_know_it(void **state)
{
    (void)state;
    reconnect(VIEW_RULES_15);
    continue_in_order("012", true);
    assert_all_break(true);
}

static void first_worker__decides_for_its_successors(void **state)
{
    (void)state;
    reconnect(VIEW_RULES_16);
    continue_in_order("0", true);
    feed_reopen(&f);
    OK(feed_assign(&f, f.session, "n3"));
    continue_in_order("21", false);
    assert_all_break(false);
}

static void declared_discontinuity__overrides_a_join_without_segments(void **state)
{
    (void)state;
    reconnect(VIEW_RULES_16);
    start(1, 2, true);
    OK(feed_assign(&f, f.session, "n3"));
    for (uint32_t id = 0; id < 3; id++) {
        OK(feed_start(&f, id, 2, true));
        feed_segments(&f, id, 2, 1);
    }
    assert_all_break(true);
}

static void ends__are_those_of_the_last_part(void **state)
{
    (void)state;
    for (uint32_t level = VIEW_RULES_15; level <= VIEW_RULES_16; level++) {
        reconnect(level);
        start(0, 2, false);
        for (uint32_t part = 0; part < 2; part++) {
            Weir__PartCommitted m = feed_part_of(&f, 0, 2, part);
            m.init_crc32c = 7;
            m.audio_end_ticks = -900 * (int32_t)part;
            OK(feed_part_record(&f, &m));
        }
        feed_reopen(&f);
        assert_int_equal(newest(0)->ends.init_crc32c, level == VIEW_RULES_16 ? 7 : 0);
        assert_int_equal(newest(0)->ends.audio_ticks, level == VIEW_RULES_16 ? -900 : 0);
        feed_close(&f);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(renditions__agree_in_any_order),
        cmocka_unit_test(join__is_ignored_until_all_nodes_know_it),
        cmocka_unit_test(first_worker__decides_for_its_successors),
        cmocka_unit_test(declared_discontinuity__overrides_a_join_without_segments),
        cmocka_unit_test(ends__are_those_of_the_last_part),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
