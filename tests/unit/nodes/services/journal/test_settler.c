#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "nodes/services/journal/protocol/settler.h"

/* The writer's node 1 is dead, node 2 is sealed, and node 3 is silent. */
static struct journal_settler after_one_death(void)
{
    const struct journal_membership members = {
        .version = 1, .quorum = 2, .n = 3, .at = {{1, 11}, {2, 22}, {3, 33}}};
    struct journal_settler s;
    journal_settler_init(&s, &members, 1, 0);
    journal_settler_stopped(&s, 1);
    journal_settler_unreachable(&s, 1);
    journal_settler_unreachable(&s, 3);
    assert_false(journal_settler_report(&s, 2, &(struct journal_report){.incarnation = 22}, 0));
    return s;
}

static void settler__waits_for_a_slow_member(void **state)
{
    (void)state;
    struct journal_settler s = after_one_death();
    assert_int_equal(journal_settler_action(&s, 10000), JOURNAL_SETTLE_WAIT);
    assert_false(journal_settler_report(&s, 3, &(struct journal_report){.incarnation = 33}, 10000));
    assert_int_equal(journal_settler_action(&s, 10000), JOURNAL_SETTLE_CLOSE_COMPLETE);
}

static void settler__gives_up_sooner_when_a_quorum_has_stopped(void **state)
{
    (void)state;
    struct journal_settler s = after_one_death();
    assert_int_equal(journal_settler_action(&s, JOURNAL_SLOW_PATIENCE_MS),
                     JOURNAL_SETTLE_CLOSE_INCOMPLETE);
    journal_settler_stopped(&s, 3);
    assert_int_equal(journal_settler_action(&s, JOURNAL_SETTLE_PATIENCE_MS),
                     JOURNAL_SETTLE_CLOSE_INCOMPLETE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(settler__waits_for_a_slow_member),
        cmocka_unit_test(settler__gives_up_sooner_when_a_quorum_has_stopped),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
