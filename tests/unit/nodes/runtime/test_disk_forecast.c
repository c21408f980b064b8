/* When a disk counts as low or full, and the time that is left. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "nodes/runtime/disk_space.h"
#include "nodes/services/health/disk_forecast.h"

static void check(uint64_t free_mib, enum disk_level level, int64_t full_in_s)
{
    static const struct config config = {.media_free_mib_min = 100};
    disk_space_set(&(struct disk_space){.free_bytes = free_mib << 20U});
    const struct disk_forecast forecast = disk_forecast_get(&config);
    assert_int_equal(forecast.level, level);
    assert_int_equal(forecast.full_in_s, full_in_s);
}

static void level__follows_the_space_and_a_settled_rate(void **state)
{
    (void)state;
    disk_forecast_set(600, false);
    check(200, DISK_LEVEL_ENOUGH, 600);
    check(199, DISK_LEVEL_LOW, 600);
    check(99, DISK_LEVEL_FULL, -1);
    disk_forecast_set(600, true);
    check(200, DISK_LEVEL_LOW, 600);
    disk_forecast_set(DISK_FORECAST_WARNING_S, true);
    check(200, DISK_LEVEL_ENOUGH, DISK_FORECAST_WARNING_S);
    disk_forecast_set(-1, true);
    check(200, DISK_LEVEL_ENOUGH, -1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(level__follows_the_space_and_a_settled_rate),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
