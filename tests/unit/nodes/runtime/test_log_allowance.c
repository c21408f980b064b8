/* When unrecorded streams stop on a full disk. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "nodes/runtime/log_allowance.h"

#define MIB           (UINT64_C(1) << 20U)
#define PARTS_PER_MIB 4766

static struct log_space space;

static int setup(void **state)
{
    (void)state;
    space = (struct log_space){
        .free_bytes = 1024 * MIB, .limit_bytes = 256 * MIB, .reserved_bytes = 2 * MIB};
    log_allowance_tick(&space);
    return 0;
}

static bool stops(uint64_t free_mib, unsigned more_records_mib)
{
    space.free_bytes = free_mib * MIB;
    for (unsigned i = 0; i < more_records_mib * PARTS_PER_MIB; i++) {
        log_allowance_count_part();
    }
    for (unsigned i = 0; i <= LOG_ALLOWANCE_NOTICE_S; i++) {
        log_allowance_tick(&space);
    }
    return log_allowance_is_spent();
}

static void streams__run_while_trimming_keeps_space_for_chat(void **state)
{
    (void)state;
    assert_false(log_allowance_is_tight());
    assert_false(stops(400, 500));
    assert_true(log_allowance_is_tight());
    assert_false(stops(300, 20));
    assert_true(stops(280, 20));
    assert_false(stops(320, 0));
}

static void streams__leave_half_of_the_last_space(void **state)
{
    (void)state;
    assert_false(stops(9, 7));
    assert_true(stops(7, 2));
    assert_false(stops(50, 0));
}

static void streams__use_the_reserved_segments_but_leave_room_for_deletions(void **state)
{
    (void)state;
    assert_false(stops(0, 30));
    space.reserved_bytes = MIB - 1;
    log_allowance_tick(&space);
    assert_false(log_allowance_is_spent());
    space.reserved_bytes = MIB / 2 - 1;
    log_allowance_tick(&space);
    assert_true(log_allowance_is_spent());
    assert_false(stops(50, 0));
}

static void streams__stop_before_the_views_need_the_disk(void **state)
{
    (void)state;
    space.must_flush_soon = true;
    assert_false(stops(100, 1));
    assert_true(stops(0, 0));
}

static void streams__continue_while_other_homes_record_them(void **state)
{
    (void)state;
    space.reserved_bytes = 1;
    assert_false(stops(0, 0));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup(name, setup)
    const struct CMUnitTest tests[] = {
        TEST(streams__run_while_trimming_keeps_space_for_chat),
        TEST(streams__leave_half_of_the_last_space),
        TEST(streams__use_the_reserved_segments_but_leave_room_for_deletions),
        TEST(streams__stop_before_the_views_need_the_disk),
        TEST(streams__continue_while_other_homes_record_them),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
