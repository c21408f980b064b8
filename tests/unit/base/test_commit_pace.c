#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/limits/commit_pace.h"

#define MS_NS UINT64_C(1000000)

static void commit(struct commit_pace *pace, uint64_t sent_ms, uint64_t ended_ms)
{
    commit_pace_see(pace, sent_ms * MS_NS, ended_ms * MS_NS);
}

static void single_stall__is_not_slow(void **state)
{
    (void)state;
    struct commit_pace pace = {0};
    for (uint64_t sent_ms = 1000; sent_ms < 6000; sent_ms += 500) {
        commit(&pace, sent_ms, 7000);
    }
    assert_false(commit_pace_is_slow(&pace, 7000 * MS_NS));
    commit(&pace, 60000, 61000);
    assert_false(commit_pace_is_slow(&pace, 61000 * MS_NS));
}

static void series__is_slow_until_a_fast_commit_or_a_pause(void **state)
{
    (void)state;
    struct commit_pace pace = {0};
    for (uint64_t sent_ms = 0; sent_ms <= 3000; sent_ms += 1500) {
        commit(&pace, sent_ms, sent_ms + 1500);
    }
    assert_true(commit_pace_is_slow(&pace, 5000 * MS_NS));
    assert_false(commit_pace_is_slow(&pace, 15000 * MS_NS));
    commit(&pace, 5000, 5020);
    assert_false(commit_pace_is_slow(&pace, 5020 * MS_NS));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(single_stall__is_not_slow),
        cmocka_unit_test(series__is_slow_until_a_fast_commit_or_a_pause),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
