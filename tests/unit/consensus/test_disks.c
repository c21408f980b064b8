/* The grades of three idle disks, in simulated time. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "consensus/disks.h"

#define NODES         3
#define MS            UINT64_C(1000000)
#define SAMPLES_PER_S 8
#define PAUSED        1000000

static struct node {
    struct disks disks;
    uint64_t began_ns; /* of the pending probe; 0: none */
} nodes[NODES];
static uint64_t now_ns;
static bool first_would_resign;

static int setup(void **state)
{
    (void)state;
    memset(nodes, 0, sizeof(nodes));
    now_ns = 1000 * MS;
    first_would_resign = false;
    return 0;
}

/* Nodes probe and report twice a second, at different moments. */
static void step(uint32_t index, uint32_t sync_ms)
{
    struct node *n = &nodes[index];
    uint64_t phase = (now_ns / DISKS_SAMPLE_NS + index) % 4;
    if (n->began_ns == 0 && phase == 0) {
        n->began_ns = now_ns;
    }
    if (n->began_ns != 0 && now_ns - n->began_ns >= sync_ms * MS) {
        disks_synced(&n->disks, n->began_ns, now_ns);
        n->began_ns = 0;
    }
    uint64_t waits_ns = n->began_ns != 0 ? now_ns - n->began_ns : 0;
    disks_sample(&n->disks, waits_ns, now_ns);
    if (index == 0 && waits_ns > 1000 * MS) {
        first_would_resign |= disks_peer_is_fitter(&n->disks, 2, waits_ns, now_ns);
    }
    for (uint32_t to = 0; to < NODES && phase == 3; to++) {
        if (to != index) {
            disks_take(&nodes[to].disks, index + 1, &n->disks.own, now_ns);
        }
    }
}

static enum disk_grade grade_after(unsigned seconds, uint32_t first_ms, uint32_t others_ms)
{
    for (unsigned i = 0; i < seconds * SAMPLES_PER_S; i++) {
        now_ns += DISKS_SAMPLE_NS;
        for (uint32_t index = 0; index < NODES; index++) {
            step(index, index == 0 ? first_ms : others_ms);
        }
    }
    assert_int_equal(nodes[1].disks.own.grade, DISK_HEALTHY);
    return nodes[0].disks.own.grade;
}

static void slow_disk__recovers_after_five_healthy_minutes(void **state)
{
    (void)state;
    assert_int_equal(grade_after(2, 700, 0), DISK_HEALTHY);
    assert_true(disks_is_suspect(&nodes[0].disks, now_ns));
    assert_int_equal(grade_after(4, 700, 0), DISK_SLOW);
    const struct disk_report not_graded_yet = {.peak_ms = 700};
    assert_false(disks_is_fast(&nodes[0].disks, &not_graded_yet));
    assert_true(disks_is_fast(&nodes[0].disks, &nodes[1].disks.own));
    assert_int_equal(grade_after(299, 0, 0), DISK_RECOVERING);
    assert_int_equal(grade_after(5, 0, 0), DISK_HEALTHY);
}

static void restarted_node__resumes_its_recovery_once(void **state)
{
    (void)state;
    assert_int_equal(grade_after(6, 700, 0), DISK_SLOW);
    assert_int_equal(grade_after(100, 0, 0), DISK_RECOVERING);
    memset(&nodes[0], 0, sizeof(nodes[0]));
    assert_int_equal(grade_after(1, 0, 0), DISK_HEALTHY); /* and it has reported that */
    uint32_t recovery_ms = disks_peer_recovery_ms(&nodes[1].disks, 1, now_ns);
    disks_resume_recovery(&nodes[0].disks, recovery_ms, now_ns);
    assert_int_equal(nodes[0].disks.own.grade, DISK_RECOVERING);
    assert_int_equal(grade_after(195, 0, 0), DISK_RECOVERING);
    disks_resume_recovery(&nodes[0].disks, recovery_ms, now_ns); /* a late message */
    assert_int_equal(grade_after(10, 0, 0), DISK_HEALTHY);
    assert_int_equal(disks_peer_recovery_ms(&nodes[1].disks, 1, now_ns), 0);
}

static void short_pauses__count_only_when_they_recur(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 10; i++) {
        (void)grade_after(2, PAUSED, 0);
        assert_int_equal(grade_after(200, 0, 0), DISK_HEALTHY);
    }
    assert_true(first_would_resign);
    for (unsigned i = 0; i < 50; i++) {
        (void)grade_after(2, PAUSED, 0);
        enum disk_grade grade = grade_after(18, 0, 0);
        assert_true(i < 2 || grade != DISK_HEALTHY);
    }
}

static void moderate_delay__counts_only_when_it_is_frequent(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 60; i++) {
        (void)grade_after(1, 250, 0);
        assert_int_equal(grade_after(39, 0, 0), DISK_HEALTHY);
    }
    assert_int_equal(grade_after(10, 250, 0), DISK_SLOW);
}

static void disks_that_are_slow_together__stay_healthy(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 50; i++) {
        assert_int_equal(grade_after(7, 0, 0), DISK_HEALTHY);
        assert_int_equal(grade_after(5, PAUSED, PAUSED), DISK_HEALTHY);
    }
    assert_int_equal(grade_after(600, 2000, 1000), DISK_HEALTHY);
    assert_false(first_would_resign);
}

static void peer_that_was_rolled_back__is_presumed_fit(void **state)
{
    (void)state;
    (void)grade_after(5, PAUSED, PAUSED);
    assert_false(disks_peer_is_fitter(&nodes[0].disks, 2, 4500 * MS, now_ns));
    disks_take(&nodes[0].disks, 2, NULL, now_ns);
    assert_true(disks_peer_is_fitter(&nodes[0].disks, 2, 4500 * MS, now_ns));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(slow_disk__recovers_after_five_healthy_minutes, setup),
        cmocka_unit_test_setup(restarted_node__resumes_its_recovery_once, setup),
        cmocka_unit_test_setup(short_pauses__count_only_when_they_recur, setup),
        cmocka_unit_test_setup(disks_that_are_slow_together__stay_healthy, setup),
        cmocka_unit_test_setup(peer_that_was_rolled_back__is_presumed_fit, setup),
        cmocka_unit_test_setup(moderate_delay__counts_only_when_it_is_frequent, setup),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
