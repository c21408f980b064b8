#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "nodes/program/handover_wait.h"

#define EXPECT(result, ...)                                                                        \
    assert_int_equal(handover_decide(&(struct handover_state){__VA_ARGS__}), HANDOVER_##result)

static void idle_node__does_not_wait(void **state)
{
    (void)state;
    EXPECT(COMPLETE, .elapsed_ms = 0);
    EXPECT(COMPLETE, .no_majority_ms = 60000);
}

static void own_work__is_awaited_within_the_limit(void **state)
{
    (void)state;
    EXPECT(WAIT, .elapsed_ms = 7000, .has_work = true);
    EXPECT(WAIT, .elapsed_ms = 7000, .has_journals = true);
    EXPECT(WAIT, .elapsed_ms = 7000, .had_journals_recently = true);
    EXPECT(INCOMPLETE, .elapsed_ms = HANDOVER_LIMIT_MS, .has_journals = true);
}

static void lost_quorum__leaves_only_time_to_tell_encoders(void **state)
{
    (void)state;
    EXPECT(WAIT, .elapsed_ms = 1000, .has_work = true, .no_majority_ms = 60000);
    EXPECT(WAIT, .elapsed_ms = 3000, .has_journals = true, .no_majority_ms = 800);
    EXPECT(INCOMPLETE, .elapsed_ms = 3000, .has_journals = true, .no_majority_ms = 3000);
}

static void other_nodes__are_awaited_only_if_they_stop_too(void **state)
{
    (void)state;
    EXPECT(WAIT, .elapsed_ms = 500, .others_have_journals = true);
    EXPECT(COMPLETE, .elapsed_ms = 1500, .others_have_journals = true);
    EXPECT(WAIT, .elapsed_ms = 7000, .others_close_journals = true);
    EXPECT(COMPLETE, .elapsed_ms = HANDOVER_LIMIT_MS, .others_close_journals = true);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(idle_node__does_not_wait),
        cmocka_unit_test(own_work__is_awaited_within_the_limit),
        cmocka_unit_test(lost_quorum__leaves_only_time_to_tell_encoders),
        cmocka_unit_test(other_nodes__are_awaited_only_if_they_stop_too),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
