/* The recordings that retention deletes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "nodes/maintenance/recordings/recordings_priv.h"

#define N   4
#define NOW 10000

/* They ended at 4000, 1000, 3000 and 2000, with 10 bytes per thousand ms. */
static void fill(struct old list[N])
{
    static const int64_t ended[N] = {4000, 1000, 3000, 2000};
    memset(list, 0, N * sizeof(list[0]));
    for (size_t i = 0; i < N; i++) {
        list[i].ended_ms = ended[i];
        list[i].bytes = (uint64_t)ended[i] / 100;
    }
}

static void retention__without_limits_keeps_everything(void **state)
{
    struct old list[N];
    (void)state;
    fill(list);
    assert_int_equal(retention_choose(list, N, NOW, 0, 0), 0);
    assert_int_equal(retention_choose(NULL, 0, NOW, 1, 1), 0);
}

static void retention__by_age_includes_the_limit(void **state)
{
    struct old list[N];
    (void)state;
    fill(list);
    assert_int_equal(retention_choose(list, N, NOW, 8000, 0), 2);
    assert_int_equal(list[0].ended_ms, 1000);
    assert_int_equal(list[1].ended_ms, 2000);
    assert_int_equal(retention_choose(list, N, NOW, 9001, 0), 0);
}

static void retention__by_size_deletes_the_oldest_until_the_rest_fits(void **state)
{
    struct old list[N];
    (void)state;
    fill(list); /* 100 bytes */
    assert_int_equal(retention_choose(list, N, NOW, 0, 100), 0);
    assert_int_equal(retention_choose(list, N, NOW, 0, 99), 1);
    assert_int_equal(retention_choose(list, N, NOW, 0, 70), 2);
    assert_int_equal(retention_choose(list, N, NOW, 0, 1), N);
}

static void retention__with_both_limits_obeys_both(void **state)
{
    struct old list[N];
    (void)state;
    fill(list);
    assert_int_equal(retention_choose(list, N, NOW, 9000, 40), 3);
    assert_int_equal(retention_choose(list, N, NOW, 7000, 99), 3);
}

static void disk_space__is_low_before_video_is_refused(void **state)
{
    (void)state;
    assert_int_equal(space_judge(200, 100), SPACE_ENOUGH);
    assert_int_equal(space_judge(199, 100), SPACE_LOW);
    assert_int_equal(space_judge(100, 100), SPACE_LOW);
    assert_int_equal(space_judge(99, 100), SPACE_FULL);
}

static void retention__counts_a_running_broadcast_and_keeps_it(void **state)
{
    struct old list[N];
    (void)state;
    fill(list);
    list[1].ended_ms = RETENTION_IN_USE;
    assert_int_equal(retention_choose(list, N, NOW, 0, 99), 1);
    assert_int_equal(retention_choose(list, N, NOW, 1, 1), N - 1);
    assert_int_equal(list[N - 1].ended_ms, RETENTION_IN_USE);
}

static bool is_due(int64_t seconds, uint64_t bytes, uint64_t bytes_max)
{
    return running_is_due(ORIGIN_LIVE, (struct lifecycle_size){seconds * 1000000, bytes},
                          bytes_max);
}

static void running__is_divided_after_a_day_or_a_quarter_of_its_limit(void **state)
{
    const struct lifecycle_size quarter_hour = {.us = 900000000};
    (void)state;
    assert_true(running_is_due(ORIGIN_RERUN, quarter_hour, 0));
    assert_false(running_is_due(ORIGIN_RECORDED_RERUN, quarter_hour, 0));
    assert_false(is_due(86399, UINT64_MAX, 0));
    assert_true(is_due(86400, 1, 0));
    assert_true(is_due(86400, 1, 100));
    assert_false(is_due(20, 24, 100));
    assert_true(is_due(20, 25, 100));
    assert_false(is_due(19, 1000, 100));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(retention__without_limits_keeps_everything),
        cmocka_unit_test(retention__by_age_includes_the_limit),
        cmocka_unit_test(retention__by_size_deletes_the_oldest_until_the_rest_fits),
        cmocka_unit_test(retention__with_both_limits_obeys_both),
        cmocka_unit_test(retention__counts_a_running_broadcast_and_keeps_it),
        cmocka_unit_test(running__is_divided_after_a_day_or_a_quarter_of_its_limit),
        cmocka_unit_test(disk_space__is_low_before_video_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
