/* When a stream is divided for a new audience. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "nodes/api/audiences/boundary.h"

#define ASKED_MS 100000

static struct lifecycle_segment newest[2];
static struct lifecycle_rendition renditions[2];
static struct lifecycle_channel live;
static struct boundary boundary;

static int setup(void **state)
{
    (void)state;
    live = (struct lifecycle_channel){.broadcast.id = 1, .part_ms = 1, .n_renditions = 2};
    for (unsigned i = 0; i < 2; i++) {
        newest[i] = (struct lifecycle_segment){.wall_ms = ASKED_MS};
        renditions[i] =
            (struct lifecycle_rendition){.id = i, .n_segments = 1, .segments = {&newest[i]}};
        live.renditions[i] = &renditions[i];
    }
    boundary = (struct boundary){.asked_ms = ASKED_MS};
    return 0;
}

static enum boundary_step after(int64_t waited_ms)
{
    return boundary_advance(&boundary, &live, waited_ms);
}

static void division__counts_only_behind_the_earlier_video_of_all_renditions(void **state)
{
    (void)state;
    assert_int_equal(after(0), BOUNDARY_WAIT);
    newest[1].wall_ms = ASKED_MS - 1;
    assert_int_equal(after(2000), BOUNDARY_WAIT);
    live.broadcast.id = 2;
    assert_int_equal(after(2100), BOUNDARY_WAIT);
    renditions[1].is_paused = true;
    assert_int_equal(after(2200), BOUNDARY_DIVIDE);
    assert_int_equal(after(2300), BOUNDARY_DIVIDE); /* the worker may have died */
    live.broadcast.id = 3;
    assert_int_equal(after(2400), BOUNDARY_REACHED);
}

static void stream__ends_only_if_it_stays_without_video(void **state)
{
    (void)state;
    assert_int_equal(after(0), BOUNDARY_WAIT);
    live.part_ms++;
    assert_int_equal(after(BOUNDARY_IDLE_MS), BOUNDARY_DIVIDE);
    assert_int_equal(after(BOUNDARY_IDLE_MS + BOUNDARY_IDLE_MS), BOUNDARY_END_STREAM);
    assert_int_equal(boundary_advance(&boundary, NULL, 20000), BOUNDARY_REACHED);
}

static void new_guest__waits_for_the_encoder(void **state)
{
    (void)state;
    boundary.can_wait = true;
    assert_int_equal(after(0), BOUNDARY_WAIT);
    assert_int_equal(after(BOUNDARY_IDLE_MS), BOUNDARY_WAIT);
    live.part_ms++;
    assert_int_equal(after(BOUNDARY_IDLE_MS + 1), BOUNDARY_DIVIDE);
}

static void wait__has_a_limit(void **state)
{
    (void)state;
    live.cut_us = 1;
    assert_int_equal(after(2000), BOUNDARY_WAIT);
    assert_int_equal(after(BOUNDARY_PATIENCE_MS), BOUNDARY_GIVE_UP);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(division__counts_only_behind_the_earlier_video_of_all_renditions,
                               setup),
        cmocka_unit_test_setup(stream__ends_only_if_it_stays_without_video, setup),
        cmocka_unit_test_setup(new_guest__waits_for_the_encoder, setup),
        cmocka_unit_test_setup(wait__has_a_limit, setup),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
