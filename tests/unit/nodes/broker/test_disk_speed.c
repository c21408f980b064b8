/* When a node gets leaders again, in a simulated cluster whose controller balances them. The tests
 * build on each other. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "nodes/broker/cluster/disk_speed.h"
#include "transactions/stage.h"

#define SLOW_FACTOR 1500 /* a sync then takes about 700 ms */
#define SHARDS      2

static uint32_t slow_id;
static uint64_t repaired_ns;

/* Of all topics, because the controller balances their sum. */
static unsigned count_leads(uint32_t node_id)
{
    unsigned n = 0;
    for (unsigned shard = 0; shard < SHARDS; shard++) {
        const struct broker *b = sim.machines[node_id].process->shards[shard];
        for (uint32_t i = 0; i < b->n_replicas; i++) {
            const struct group *group = b->replicas[i]->group;
            n += group != NULL && group_is_leader(group);
        }
    }
    return n;
}

static bool has_grade(uint32_t node_id, enum disk_grade grade)
{
    struct broker *const *shards = sim.machines[node_id].process->shards;
    return disk_speed_grade(shards[0], node_id) == grade &&
           disk_speed_grade(shards[1], node_id) == grade;
}

static uint32_t controller_id(void)
{
    return stage_leader(CONFIG_TOPIC_META, 0)->broker->self->id;
}

static void expect_no_leads_for(unsigned seconds)
{
    uint64_t end_ns = sim.now_ns + seconds * SIM_S;
    RUN_UNTIL(count_leads(slow_id) > 0 || sim.now_ns >= end_ns);
    assert_int_equal(count_leads(slow_id), 0);
}

static void healthy_node__gets_leaders_soon_after_a_restart(void **state)
{
    (void)state;
    stage_change_topic(TOPIC_CREATE, "spread", 6);
    RUN_UNTIL(count_leads(1) > 0);
    stage_restart_node(1);
    RUN_UNTIL(count_leads(1) > 0);
    assert_true(has_grade(1, DISK_HEALTHY));
}

static void slow_node__hands_its_leaders_over(void **state)
{
    (void)state;
    slow_id = controller_id() % STAGE_NODES + 1;
    RUN_UNTIL(count_leads(slow_id) > 0);
    sim.machines[slow_id].disk.slow = SLOW_FACTOR;
    RUN_UNTIL(has_grade(slow_id, DISK_SLOW) && count_leads(slow_id) == 0);
    sim.machines[slow_id].disk.slow = 1;
    repaired_ns = sim.now_ns;
    RUN_UNTIL(has_grade(slow_id, DISK_RECOVERING));
}

static void recovery__outlasts_a_change_of_the_controller(void **state)
{
    (void)state;
    uint32_t former_id = controller_id();
    stage_isolate(former_id);
    assert_int_not_equal(controller_id(), former_id);
    stage_isolate(0);
    stage_run_ms(10000); /* it may have been needed as a leader */
    expect_no_leads_for(40);
}

static void recovery__outlasts_a_restart_of_each_node(void **state)
{
    (void)state;
    for (unsigned i = 1; i <= STAGE_NODES; i++) {
        stage_restart_node((slow_id + i - 1) % STAGE_NODES + 1); /* the slow one is the last */
        stage_run_ms(5000);
    }
    expect_no_leads_for(60);
    assert_true(has_grade(slow_id, DISK_RECOVERING));
}

static void recovery__ends_five_minutes_after_the_repair(void **state)
{
    (void)state;
    while (sim.now_ns < repaired_ns + 280 * SIM_S) {
        expect_no_leads_for(10);
    }
    stage_run_ms(30000);
    assert_true(has_grade(slow_id, DISK_HEALTHY));
    RUN_UNTIL(count_leads(slow_id) > 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(healthy_node__gets_leaders_soon_after_a_restart),
        cmocka_unit_test(slow_node__hands_its_leaders_over),
        cmocka_unit_test(recovery__outlasts_a_change_of_the_controller),
        cmocka_unit_test(recovery__outlasts_a_restart_of_each_node),
        cmocka_unit_test(recovery__ends_five_minutes_after_the_repair),
    };
    return cmocka_run_group_tests(tests, stage_open, stage_close);
}
