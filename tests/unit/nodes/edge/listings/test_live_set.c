#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/text/strbuf.h"
#include "nodes/services/directory/live_set.h"

#define WALL_MS 1700000000000
#define OLD_MS  (WALL_MS - LIVE_SET_RECENT_MS)

static struct live_set set;

static int setup(void **state)
{
    (void)state;
    live_set_init(&set);
    live_set_advance(&set, 0, WALL_MS);
    live_set_begin_filling(&set);
    assert_int_equal(live_set_put(&set, "river", 1, OLD_MS), 0);
    assert_int_equal(live_set_put(&set, "lake", 2, WALL_MS), 0);
    assert_int_equal(live_set_put(&set, "sea", 3, OLD_MS), 0);
    live_set_finish_filling(&set);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    live_set_close(&set);
    return 0;
}

static void describe(struct strbuf *out, const struct live_channel *ch)
{
    strbuf_printf(out, "%c%s", ch->has_ended ? '-' : '+', ch->name);
}

static void assert_recent(const char *expected)
{
    char text[128];
    struct strbuf out = strbuf_over(text, sizeof(text));
    const struct live_channel *ch = NULL;
    while ((ch = live_set_recent(&set, ch)) != NULL) {
        describe(&out, ch);
    }
    assert_string_equal(text, expected);
}

static void assert_after(uint64_t position, const char *expected)
{
    char text[128];
    struct strbuf out = strbuf_over(text, sizeof(text));
    const struct live_channel *ch = live_set_after(&set, position);
    for (; ch != NULL; ch = live_set_after(&set, ch->position)) {
        describe(&out, ch);
    }
    assert_string_equal(text, expected);
}

static void first_filling__reports_only_new_streams(void **state)
{
    (void)state;
    assert_recent("+lake");
    assert_int_equal(live_set_put(&set, "pond", 4, OLD_MS), 0); /* it has become listed */
    assert_recent("+pond+lake");
}

static void another_source__reports_only_the_differences(void **state)
{
    (void)state;
    live_set_advance(&set, LIVE_SET_RECENT_MS, WALL_MS);
    const uint64_t position = set.newest;
    live_set_begin_filling(&set);
    assert_int_equal(live_set_put(&set, "sea", 3, OLD_MS), 0);
    assert_int_equal(live_set_put(&set, "lake", 9, WALL_MS), 0); /* a divided stream */
    assert_non_null(live_set_find(&set, "river"));
    live_set_finish_filling(&set);
    assert_null(live_set_find(&set, "river"));
    assert_int_equal(live_set_find(&set, "lake")->broadcast, 9);
    assert_recent("-river");
    assert_after(position, "+lake-river");
}

static void reader__continues_behind_a_channel_that_has_changed_again(void **state)
{
    (void)state;
    const uint64_t position = live_set_find(&set, "lake")->position;
    assert_after(0, "+river+lake+sea");
    assert_after(position, "+sea");
    live_set_end(&set, "lake");
    live_set_end(&set, "nobody");
    assert_after(position, "+sea-lake");
    assert_after(set.newest, "");
}

static void end__is_kept_while_it_is_recent(void **state)
{
    (void)state;
    live_set_advance(&set, 1, WALL_MS);
    live_set_end(&set, "river");
    live_set_end(&set, "sea");
    assert_int_equal(live_set_put(&set, "sea", 5, WALL_MS), 0);
    const uint64_t version = set.version;
    live_set_advance(&set, LIVE_SET_RECENT_MS, WALL_MS);
    assert_recent("+sea-river");
    assert_true(set.version > version);
    live_set_advance(&set, LIVE_SET_RECENT_MS + 1, WALL_MS);
    assert_recent("");
    assert_after(0, "+lake+sea");
}

#define TEST(t) cmocka_unit_test_setup_teardown(t, setup, teardown)
int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(first_filling__reports_only_new_streams),
        TEST(another_source__reports_only_the_differences),
        TEST(reader__continues_behind_a_channel_that_has_changed_again),
        TEST(end__is_kept_while_it_is_recent),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
