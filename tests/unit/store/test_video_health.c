#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "store/video_health.h"

static bool fails(struct video_health *h, struct video_writes writes)
{
    video_health_probed(h, 0);
    return video_health_tick(h, &writes) != NULL;
}

static void failed_write__counts_until_one_succeeds_or_time_passes(void **state)
{
    struct video_health h = {0};
    (void)state;
    assert_false(fails(&h, (struct video_writes){.bytes = 1}));
    assert_true(fails(&h, (struct video_writes){.bytes = 2, .errors = 1}));
    assert_false(fails(&h, (struct video_writes){.bytes = 3, .errors = 1}));
    for (unsigned i = 0; i < VIDEO_FAILURE_TICKS; i++) {
        assert_true(fails(&h, (struct video_writes){.bytes = 3, .errors = 2}));
    }
    assert_false(fails(&h, (struct video_writes){.bytes = 3, .errors = 2}));
}

static void full_disk__is_no_failure(void **state)
{
    struct video_health h = {0};
    (void)state;
    assert_false(fails(&h, (struct video_writes){.errors = 1, .is_full = true}));
    assert_false(fails(&h, (struct video_writes){.errors = 2}));
    assert_true(fails(&h, (struct video_writes){.errors = 3}));
}

static void read_only_or_silent_disk__fails_without_a_write(void **state)
{
    const struct video_writes none = {0};
    struct video_health h = {0};
    (void)state;
    video_health_probed(&h, EROFS);
    assert_string_equal(video_health_tick(&h, &none), "Read-only file system");
    video_health_probed(&h, 0);
    for (unsigned i = 0; i < VIDEO_SILENT_TICKS; i++) {
        assert_null(video_health_tick(&h, &none));
    }
    assert_string_equal(video_health_tick(&h, &none), "the disk does not answer");
    assert_false(fails(&h, none));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(failed_write__counts_until_one_succeeds_or_time_passes),
        cmocka_unit_test(full_disk__is_no_failure),
        cmocka_unit_test(read_only_or_silent_disk__fails_without_a_write),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
