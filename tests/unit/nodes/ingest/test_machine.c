/* How busy a machine is, and when its disk will be full. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "nodes/ingest/disk_trend.h"
#include "nodes/ingest/machine.h"

#define HOUR_MS INT64_C(3600000)
#define GIB     (UINT64_C(1) << 30)

static void machine__adds_up_processor_times(void **state)
{
    uint64_t busy = 0, all = 0;
    (void)state;
    assert_true(machine_parse_stat("cpu  10 20 30 400 50 6 7 8 0 0\ncpu0 1 2 3", &busy, &all));
    assert_int_equal(busy, 10 + 20 + 30 + 6 + 7 + 8);
    assert_int_equal(all, busy + 400 + 50);
    assert_false(machine_parse_stat("intr 1 2 3 4 5 6 7 8", &busy, &all));
}

static void machine__counts_the_allowed_processors(void **state)
{
    char text[] = "cpu  111 0 0 222 0 0 0 0\ncpu0 1 0 0 2 0 0 0 0\ncpu1 10 0 0 20 0 0 0 0\n"
                  "cpu12 100 0 0 200 0 0 0 0\nintr 1 2 3 4 5 6 7 8\n";
    FILE *stat = fmemopen(text, sizeof(text) - 1, "r");
    cpu_set_t allowed;
    (void)state;
    CPU_ZERO(&allowed);
    assert_int_equal(machine_read_stat(stat, &allowed).busy, 111);
    rewind(stat);
    CPU_SET(0, &allowed);
    CPU_SET(12, &allowed);
    struct machine_times times = machine_read_stat(stat, &allowed);
    assert_int_equal(times.busy, 101);
    assert_int_equal(times.all, 303);
    assert_int_equal(fclose(stat), 0);
}

static void disk_trend__needs_an_hour_and_growth(void **state)
{
    struct disk_trend t = {0};
    (void)state;
    assert_int_equal(disk_trend_full_hours(&t, 0, 100 * GIB, 0), -1);
    disk_trend_add(&t, 0, 100 * GIB);
    assert_int_equal(disk_trend_full_hours(&t, HOUR_MS - 1, 90 * GIB, 10 * GIB), -1);
    assert_int_equal(disk_trend_full_hours(&t, HOUR_MS, 90 * GIB, 10 * GIB), 8);
    assert_int_equal(disk_trend_full_hours(&t, HOUR_MS, 100 * GIB, 10 * GIB), -1);
    assert_int_equal(disk_trend_full_hours(&t, HOUR_MS, 5 * GIB, 10 * GIB), 0);
}

static void disk_trend__looks_back_a_week(void **state)
{
    struct disk_trend t = {0};
    int64_t now_ms = 0;
    uint64_t free_bytes = 5000 * GIB;
    (void)state;
    /* 10 GiB an hour for a week, then 1. */
    for (unsigned i = 0; i < 3 * DISK_TREND_HOURS; i++) {
        disk_trend_add(&t, now_ms, free_bytes);
        disk_trend_add(&t, now_ms + 1000, 1); /* too early to count */
        free_bytes -= i < DISK_TREND_HOURS ? 10 * GIB : GIB;
        now_ms += HOUR_MS;
    }
    assert_int_equal(disk_trend_full_hours(&t, now_ms, free_bytes, free_bytes - 100 * GIB), 100);
}

static void disk_trend__follows_the_current_rate(void **state)
{
    struct disk_trend t = {0};
    int64_t now_ms = 0;
    uint64_t free_bytes = 500 * GIB;
    (void)state;
    for (unsigned i = 0; i < DISK_TREND_RECENT; i++, now_ms += 4000) {
        assert_false(disk_trend_is_settled(&t));
        free_bytes -= i == 10 ? 100 * GIB : 0; /* one large file */
        disk_trend_add(&t, now_ms, free_bytes);
        assert_int_equal(disk_trend_full_s(&t, GIB), -1);
    }
    for (unsigned i = 0; i < DISK_TREND_RECENT; i++, now_ms += 4000) {
        free_bytes -= GIB;
        disk_trend_add(&t, now_ms, free_bytes);
    }
    assert_true(disk_trend_is_settled(&t));
    assert_int_equal(disk_trend_full_s(&t, free_bytes - 100 * GIB), 400);
    assert_int_equal(disk_trend_full_s(&t, free_bytes + 1), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(disk_trend__follows_the_current_rate),
        cmocka_unit_test(machine__adds_up_processor_times),
        cmocka_unit_test(machine__counts_the_allowed_processors),
        cmocka_unit_test(disk_trend__needs_an_hour_and_growth),
        cmocka_unit_test(disk_trend__looks_back_a_week),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
