/* When a node considers itself cut off. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "nodes/ingest/reach.h"

#define MS    1000000ull
#define LOOKS (2000 / REACH_CHECK_MS)

/* Runs n checks while the silence continues. */
static void look(struct reach *r, uint64_t *silent_ns, unsigned n)
{
    for (unsigned i = 0; i < n; i++) {
        *silent_ns += REACH_CHECK_MS * MS;
        (void)reach_check(r, *silent_ns);
    }
}

static void reach__is_lost_after_three_seconds_without_a_majority(void **state)
{
    (void)state;
    struct reach r = {0};
    uint64_t silent_ns = 0;
    look(&r, &silent_ns, 4 + LOOKS); /* the first second, and two more */
    assert_false(r.cut_off);
    assert_true(reach_check(&r, silent_ns + 1));
    assert_true(r.cut_off);
    assert_false(reach_check(&r, silent_ns + 2)); /* reported only once */
    assert_true(reach_check(&r, 10 * MS));
    assert_false(r.cut_off);
}

static void late_answers__are_used(void **state)
{
    (void)state;
    struct reach r = {0};
    for (unsigned i = 0; i < 20; i++) {
        uint64_t silent_ns = 0;
        look(&r, &silent_ns, 3 + LOOKS);
        assert_false(reach_check(&r, 0));
    }
    assert_false(r.cut_off);
}

static void reach__ignores_time_in_which_the_node_itself_was_stopped(void **state)
{
    (void)state;
    struct reach r = {0};
    for (unsigned i = 0; i < 20; i++) {
        assert_false(reach_check(&r, 60000 * MS)); /* the node was stopped in this minute */
        assert_false(reach_check(&r, 100 * MS));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(reach__is_lost_after_three_seconds_without_a_majority),
        cmocka_unit_test(late_answers__are_used),
        cmocka_unit_test(reach__ignores_time_in_which_the_node_itself_was_stopped),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
