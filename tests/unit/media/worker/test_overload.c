/* The decisions about rungs, on a simulated machine. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "media/worker/overload.h"

#define FRAME_US 20000

struct machine {
    struct overload overload;
    int64_t now_us, frames, burst; /* burst: frames that came at once at the start */
    int64_t longest_wait_us;
    unsigned changes;
};

/* `percent` of the time is needed with 0, 1, 2 and 3 rungs. The cheap preset saves a fifth. */
static void run(struct machine *m, int64_t seconds, const int64_t percent[4])
{
    for (int64_t end = m->frames + seconds * 1000000 / FRAME_US; m->frames < end; m->frames++) {
        int64_t came_us = m->frames > m->burst ? (m->frames - m->burst) * FRAME_US : 0;
        int64_t idle_us = came_us > m->now_us ? came_us - m->now_us : 0;
        unsigned before = m->overload.active;
        m->now_us += idle_us;
        const struct overload_frame f = {m->now_us, m->frames * FRAME_US, m->now_us - came_us,
                                         idle_us, m->frames % 100 == 0};
        overload_frame(&m->overload, &f);
        m->longest_wait_us = f.waited_us > m->longest_wait_us ? f.waited_us : m->longest_wait_us;
        m->changes += m->overload.active != before;
        m->now_us += FRAME_US * percent[m->overload.active] / (m->overload.is_cheap ? 125 : 100);
    }
}

static const int64_t fast[] = {1, 10, 20, 50};

static void backlog__of_a_new_worker_drops_nothing(void **state)
{
    struct machine m = {.burst = 200};
    (void)state;
    overload_init(&m.overload, 3);
    run(&m, 60, fast);
    assert_int_equal(m.changes, 0);
}

static void preset__steps_down_before_a_rung_is_dropped_and_up_again(void **state)
{
    (void)state;
    for (unsigned rungs = 1; rungs <= 3; rungs++) {
        struct machine m = {0};
        overload_init(&m.overload, rungs);
        run(&m, 60, fast);
        assert_false(m.overload.is_cheap);
        run(&m, 600, (const int64_t[]){1, 115, 115, 115});
        assert_true(m.overload.is_cheap);
        assert_true(m.longest_wait_us < 500000);
        run(&m, 30, fast);
        assert_false(m.overload.is_cheap);
        assert_int_equal(m.changes, 0);
    }
}

static void worker_with_a_budget__reports_before_it_drops_a_rung(void **state)
{
    static const int64_t slow[] = {1, 40, 80, 160};
    struct machine m = {0};
    (void)state;
    overload_init(&m.overload, 3);
    m.overload.has_budget = true;
    run(&m, 3, slow);
    assert_true(m.overload.is_behind);
    assert_int_equal(m.overload.active, 3);
    run(&m, 5, slow); /* the budget has not helped */
    assert_int_equal(m.overload.active, 2);
}

static void worker_with_a_budget__restores_a_rung_soon_once_it_has_helped(void **state)
{
    struct machine m = {0};
    (void)state;
    overload_init(&m.overload, 1);
    m.overload.has_budget = true;
    run(&m, 3, (const int64_t[]){1, 400, 400, 400});
    assert_int_equal(m.overload.active, 0);
    run(&m, 4, fast);
    assert_int_equal(m.overload.active, 1);
}

static void rung__is_dropped_soon_and_restored_when_there_is_time(void **state)
{
    struct machine m = {0};
    (void)state;
    overload_init(&m.overload, 3);
    run(&m, 600, (const int64_t[]){1, 30, 90, 150});
    assert_true(m.overload.active == 2 && m.changes == 1);
    assert_true(m.longest_wait_us < 500000);
    run(&m, 30, fast);
    assert_int_equal(m.overload.active, 3);
}

static void rung__that_never_fits_is_tried_less_and_less(void **state)
{
    struct machine m = {0};
    (void)state;
    overload_init(&m.overload, 3);
    run(&m, 600, (const int64_t[]){1, 10, 30, 130});
    assert_in_range(m.changes, 3, 11);
}

static void all_rungs__are_dropped_after_a_long_halt(void **state)
{
    struct machine m = {.now_us = OVERLOAD_WAIT_US_MAX + 1};
    (void)state;
    overload_init(&m.overload, 3);
    run(&m, 1, fast);
    assert_int_equal(m.overload.active, 0);
    run(&m, 60, fast);
    assert_int_equal(m.overload.active, 3);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(backlog__of_a_new_worker_drops_nothing),
        cmocka_unit_test(preset__steps_down_before_a_rung_is_dropped_and_up_again),
        cmocka_unit_test(worker_with_a_budget__reports_before_it_drops_a_rung),
        cmocka_unit_test(worker_with_a_budget__restores_a_rung_soon_once_it_has_helped),
        cmocka_unit_test(rung__is_dropped_soon_and_restored_when_there_is_time),
        cmocka_unit_test(rung__that_never_fits_is_tried_less_and_less),
        cmocka_unit_test(all_rungs__are_dropped_after_a_long_halt),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
