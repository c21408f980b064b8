/* The table of homes that is derived from the members. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "fault_env.h"
#include "nodes/homes/members.h"

static struct config config;
static struct env *env;
static struct homes *homes;

/* The ids fall, and this node has the highest. */
static void open_with(uint32_t n)
{
    config = (struct config){.n_nodes = n, .roles = CONFIG_ROLE_ALL};
    for (uint32_t i = 0; i < n; i++) {
        config.nodes[i].id = n - i;
    }
    env = fault_env_new(1);
    homes = homes_new_detached(env, &config, &config.nodes[0]);
    assert_non_null(homes);
}

static int teardown(void **state)
{
    (void)state;
    homes_free(homes);
    fault_env_free(env);
    return 0;
}

static void learn(struct member_facts facts)
{
    homes_take_facts(homes, config.n_nodes - facts.id, &facts);
}

static void assert_homes(unsigned n_targets, unsigned n_holders)
{
    struct home_list list;
    homes_targets(homes, 0, &list);
    assert_int_equal(list.n, n_targets);
    homes_holders(homes, HOMES_DIRECTORY, &list);
    assert_int_equal(list.n, n_holders);
    homes_route(homes, 0, "alice", &list);
    assert_int_equal(list.n, n_holders - 1);
    assert_true(homes_serves(homes, 0));
}

static void members__are_all_homes_and_rank_by_id(void **state)
{
    (void)state;
    open_with(CONFIG_NODES_MAX);
    assert_homes(CONFIG_NODES_MAX, CONFIG_NODES_MAX);
    assert_int_equal(homes_rank(homes, 0, 0), CONFIG_NODES_MAX - 1);
    assert_true(homes_covers(homes, 0, 8, 7));
    assert_false(homes_covers(homes, 0, 0, 0));
    assert_false(homes_serves(homes, 1));
}

static void silent_member__loses_its_rank_but_stays_a_home(void **state)
{
    (void)state;
    open_with(3);
    uint64_t epoch = homes_epoch(homes, 0);
    learn((struct member_facts){.id = 1, .silent_ms = 3600000});
    assert_false(homes_front(homes, 1)->is_live);
    assert_int_equal(homes_rank(homes, 0, 0), 1);
    assert_int_equal(homes_epoch(homes, 0), epoch);
    assert_homes(3, 3);
}

static void member__leaves_and_its_successor_inherits_nothing(void **state)
{
    (void)state;
    open_with(3);
    uint64_t epoch = homes_epoch(homes, 0);
    config.nodes[1].standing = CONFIG_NODE_DRAINING;
    learn((struct member_facts){.id = 2, .rules = 9});
    learn((struct member_facts){.id = 1, .rules = 9});
    homes_report_rules(homes, 10, false);
    assert_int_equal(homes_rules_known(homes), 9);
    assert_homes(2, 3);
    assert_int_not_equal(homes_epoch(homes, 0), epoch);
    config.nodes[1].standing = CONFIG_NODE_GONE;
    homes_follow_members(homes);
    assert_homes(2, 2);
    config.nodes[1] = (struct config_node){.id = 4};
    homes_follow_members(homes);
    assert_homes(3, 3);
    assert_null(homes_front(homes, 2));
    assert_int_equal(homes_rules_known(homes), 0);
}

static void member_without_a_store__is_no_home_but_counts_for_the_rules(void **state)
{
    (void)state;
    open_with(3);
    homes_report_rules(homes, 10, false);
    assert_false(homes_is_alone(homes));
    learn((struct member_facts){.id = 1, .roles = CONFIG_ROLE_LOG, .rules = 8});
    assert_null(homes_front(homes, 1));
    assert_true(homes_is_alone(homes));
    assert_int_equal(homes_rules_known(homes), 0);
    learn((struct member_facts){.id = 2, .rules = 9});
    assert_false(homes_is_alone(homes));
    assert_int_equal(homes_rules_known(homes), 8);
    learn((struct member_facts){.id = 2, .rules = 1, .lacks_store = true});
    assert_non_null(homes_front(homes, 2));
    assert_homes(1, 1);
}

#define TEST(name) cmocka_unit_test_teardown(name, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(members__are_all_homes_and_rank_by_id),
        TEST(silent_member__loses_its_rank_but_stays_a_home),
        TEST(member__leaves_and_its_successor_inherits_nothing),
        TEST(member_without_a_store__is_no_home_but_counts_for_the_rules),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
