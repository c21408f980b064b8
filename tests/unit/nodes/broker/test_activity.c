/* Passes over more active replicas than one slice holds. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "nodes/broker/broker_priv.h"

#define REPLICAS (3 * ACTIVITY_SLICE_REPLICAS + 1)
#define SWEEP_NS (BROKER_SWEEP_US * 1000ULL)

static struct broker b;
static const struct topic topic;
static struct replica replicas[REPLICAS];
static unsigned visits[REPLICAS];

static int setup(void **state)
{
    (void)state;
    memset(&b, 0, sizeof(b));
    memset(visits, 0, sizeof(visits));
    activity_init(&b.activity);
    for (unsigned i = 0; i < REPLICAS; i++) {
        replicas[i] = (struct replica){.broker = &b, .topic = &topic, .index = i};
        list_init(&replicas[i].active_link);
        replica_stir(&replicas[i]);
    }
    return 0;
}

/* False: it was the last one. */
static bool visit_slice(void)
{
    LIST_FOREACH(it, &b.activity.replicas)
    {
        visits[list_entry(it, struct replica, active_link)->index]++;
    }
    return activity_next_slice(&b.activity);
}

static void assert_visits(unsigned expected)
{
    for (unsigned i = 0; i < REPLICAS; i++) {
        assert_int_equal(visits[i], expected);
    }
}

static void pass__visits_each_replica_once_also_across_a_sweep(void **state)
{
    (void)state;
    for (unsigned pass = 1; pass <= 2; pass++) {
        activity_tick(&b, SWEEP_NS * 2 * pass);
        assert_true(visit_slice());
        list_remove(&replicas[1].active_link);
        replica_stir(&replicas[1]); /* as a new one, it waits for the next pass */
        activity_tick(&b, SWEEP_NS * (2 * pass + 1));
        assert_true(visit_slice());
        assert_true(visit_slice());
        assert_false(visit_slice());
        assert_visits(pass);
    }
}

static void overdue_pass__ends_with_its_next_slice(void **state)
{
    (void)state;
    activity_tick(&b, SWEEP_NS);
    assert_true(visit_slice());
    activity_tick(&b, 10 * SWEEP_NS);
    assert_false(visit_slice());
    assert_visits(1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(pass__visits_each_replica_once_also_across_a_sweep, setup),
        cmocka_unit_test_setup(overdue_pass__ends_with_its_next_slice, setup),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
