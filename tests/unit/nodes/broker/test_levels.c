/* The finalization of an upgrade, in a simulated cluster. The tests build on each other. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "nodes/broker/cluster/levels.h"
#include "transactions/stage.h"

#define HOUR_MS  INT64_C(3600000)
#define ALL      7U
#define NODE(id) (1U << ((id) - 1))

static unsigned older = ALL; /* a bit for each node that acts as the previous release */

uint32_t __wrap_levels_of_founders(const struct controller *k);
uint32_t __wrap_levels_of_founders(const struct controller *k)
{
    (void)k;
    return releases[RELEASE_THIS - 1].log_level;
}

bool __real_levels_tick(struct controller *k);
bool __wrap_levels_tick(struct controller *k);
bool __wrap_levels_tick(struct controller *k)
{
    return (older & NODE(k->broker->self->id)) == 0 && __real_levels_tick(k);
}

void __real_controller_take(struct controller *k, uint32_t id, uint32_t shard,
                            const Weir__Report *m);
void __wrap_controller_take(struct controller *k, uint32_t id, uint32_t shard,
                            const Weir__Report *m);
void __wrap_controller_take(struct controller *k, uint32_t id, uint32_t shard,
                            const Weir__Report *m)
{
    Weir__Report report = *m;
    if ((older & NODE(id)) != 0) {
        report.level = releases[RELEASE_THIS - 1].log_level;
        report.finalize_after_ms = 0;
    }
    __real_controller_take(k, id, shard, &report);
}

static struct controller *controller(void)
{
    return &stage_leader(CONFIG_TOPIC_META, 0)->broker->controller;
}

static uint32_t follower_id(void)
{
    return controller()->broker->self->id % STAGE_NODES + 1;
}

/* After every report and clock has reached the controller. */
static struct upgrade settle(enum upgrade_phase expected)
{
    (void)controller();
    stage_run_ms(4000);
    struct upgrade upgrade = levels_describe_upgrade(controller());
    assert_int_equal(upgrade.phase, expected);
    return upgrade;
}

static void pass_hours(int hours)
{
    for (unsigned id = 1; id <= STAGE_NODES; id++) {
        sim.machines[id].wall_ms += hours * HOUR_MS;
    }
    stage_run_ms(2000);
}

static void assert_refused(const char *reason)
{
    struct error err = {0};
    assert_int_equal(levels_finalize(controller(), RELEASE_THIS, NULL, &err), WEIR_EINVAL);
    assert_non_null(strstr(err.text, reason));
}

static void older_node__prevents_the_finalization(void **state)
{
    (void)state;
    older = NODE(follower_id());
    pass_hours(30);
    struct upgrade upgrade = settle(UPGRADE_ROLLING);
    assert_string_equal(upgrade.blocker.name, sim.config[follower_id()].node_name);
    assert_int_equal(upgrade.release, RELEASE_THIS - 1);
    assert_refused("runs an older version");
}

static void wait__begins_with_the_last_node_and_outlasts_restarts(void **state)
{
    (void)state;
    int64_t now_ms = clocks_now_ms(controller()->broker);
    older = 0;
    int64_t due_ms = settle(UPGRADE_PENDING).finalize_ms;
    assert_in_range(due_ms - now_ms, 24 * HOUR_MS, 24 * HOUR_MS + 4000);
    for (unsigned i = 0; i < 2; i++) {
        pass_hours(11);
        stage_restart();
        assert_int_equal(settle(UPGRADE_PENDING).finalize_ms, due_ms);
    }
}

static void wait__begins_again_after_the_rollback_of_a_follower(void **state)
{
    (void)state;
    older = NODE(follower_id());
    (void)settle(UPGRADE_ROLLING);
    older = 0;
    pass_hours(20);
    (void)settle(UPGRADE_PENDING);
}

static void command__of_the_previous_release_does_not_finalize_this_one(void **state)
{
    (void)state;
    assert_int_equal(levels_finalize(controller(), RELEASE_THIS - 1, NULL, NULL), LEVELS_UNCHANGED);
    (void)settle(UPGRADE_PENDING);
}

static void wait__begins_again_after_a_rollback_that_no_new_node_saw(void **state)
{
    (void)state;
    older = ALL;
    stage_restart();
    pass_hours(100);
    (void)controller();
    stage_restart();
    older = 0;
    int64_t due_ms = settle(UPGRADE_PENDING).finalize_ms;
    assert_true(due_ms > clocks_now_ms(controller()->broker) + 23 * HOUR_MS);
}

static void wrong_clock__of_the_controller_finalizes_nothing(void **state)
{
    (void)state;
    struct machine *machine = &sim.machines[controller()->broker->self->id];
    machine->wall_ms += 48 * HOUR_MS;
    (void)settle(UPGRADE_PENDING);
    machine->wall_ms -= 48 * HOUR_MS;
    (void)settle(UPGRADE_PENDING);
}

static void finalization__waits_for_the_longest_delay_and_for_all_members(void **state)
{
    (void)state;
    uint32_t id = follower_id();
    sim.config[id].finalize_after_ms = 48 * HOUR_MS;
    stage_run_ms(2000);
    pass_hours(30);
    (void)settle(UPGRADE_PENDING);
    sim.config[id].finalize_after_ms = 0;
    assert_int_equal(settle(UPGRADE_PENDING).finalize_ms, 0);
    sim.config[id].finalize_after_ms = 48 * HOUR_MS;
    stage_run_ms(2000);
    stage_isolate(id);
    stage_run_ms(4000);
    pass_hours(30);
    assert_true(settle(UPGRADE_PENDING).blocker.is_down);
    assert_refused("is down");
    stage_isolate(0);
    RUN_UNTIL(sim.machines[id].process->shards[1]->cluster_view.cluster.level == CLUSTER_LEVEL);
    (void)settle(UPGRADE_FINALIZED);
    assert_int_equal(levels_finalize(controller(), RELEASE_THIS, NULL, NULL), LEVELS_UNCHANGED);
}

static void state__is_understood_between_releases(void **state)
{
    (void)state;
    struct upgrade upgrade = {.phase = UPGRADE_PENDING, .release = RELEASE_0_5};
    Weir__UpgradeState m = upgrade_to_message(&upgrade);
    assert_int_equal(m.from_level, 2);
    assert_int_equal(m.phase, UPGRADE_FINALIZED); /* for a node of 0.5 */
    assert_int_equal(upgrade_from_message(&m).phase, UPGRADE_PENDING);
    assert_int_equal(upgrade_from_message(&m).release, RELEASE_0_5);

    m.target_level = THIS_LOG_LEVEL + 1;
    assert_int_equal(upgrade_from_message(&m).phase, UPGRADE_ROLLING);
    m.level = THIS_LOG_LEVEL;
    assert_int_equal(upgrade_from_message(&m).phase, UPGRADE_FINALIZED);

    m.level = m.target_level = m.target_phase = 0; /* from a controller of 0.5 */
    assert_int_equal(upgrade_from_message(&m).phase, UPGRADE_ROLLING);
    assert_int_equal(upgrade_from_message(&m).release, RELEASE_0_5);
    m.phase = UPGRADE_PENDING;
    assert_int_equal(upgrade_from_message(&m).phase, UPGRADE_ROLLING);
    assert_int_equal(upgrade_from_message(&m).release, RELEASE_0_4);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(older_node__prevents_the_finalization),
        cmocka_unit_test(wait__begins_with_the_last_node_and_outlasts_restarts),
        cmocka_unit_test(wait__begins_again_after_the_rollback_of_a_follower),
        cmocka_unit_test(command__of_the_previous_release_does_not_finalize_this_one),
        cmocka_unit_test(wait__begins_again_after_a_rollback_that_no_new_node_saw),
        cmocka_unit_test(wrong_clock__of_the_controller_finalizes_nothing),
        cmocka_unit_test(finalization__waits_for_the_longest_delay_and_for_all_members),
        cmocka_unit_test(state__is_understood_between_releases),
    };
    return cmocka_run_group_tests(tests, stage_open, stage_close);
}
