/* Disk space of a node and of its peers, without nodes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "fault_env.h"
#include "nodes/broker/broker_priv.h"

#define MIN_MIB 100
#define MIB     (1ull << 20)

static struct config config;
static struct broker broker;

static int setup(void **state)
{
    (void)state;
    struct error err = {0};
    static const char text[] =
        "node.name = n1\nnode.data = /d\ncluster.secret = 0123456789abcdef\ntls.plain = yes\n"
        "cluster.node = n1 id=1 peer=h:11 broker=h:12 http=h:13 rtmp=h:14\n"
        "log.free_mib_min = 100\n";
    assert_int_equal(config_parse("test", text, &config, &err), 0);
    broker =
        (struct broker){.config = &config, .self = config_self(&config), .env = fault_env_new(1)};
    broker.metrics.disk_full = metric_gauge("test_disk_full", "", "");
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    fault_env_free(broker.env);
    return 0;
}

static bool full_with(uint64_t free_bytes)
{
    fault_env_set_free(broker.env, free_bytes);
    space_check(&broker);
    return broker.space.full;
}

static void disk__is_full_below_the_limit_and_until_a_quarter_more(void **state)
{
    (void)state;
    assert_false(full_with(110 * MIB));
    assert_false(full_with(MIN_MIB * MIB));
    assert_true(full_with(MIN_MIB * MIB - 1));
    assert_int_equal(broker.metrics.disk_full->value, 1);
    assert_true(full_with(MIN_MIB * MIB));
    assert_true(full_with(125 * MIB - 1));
    assert_false(full_with(125 * MIB));
    assert_int_equal(broker.metrics.disk_full->value, 0);
    assert_false(full_with(MIN_MIB * MIB));
}

static void change__is_reported_at_once(void **state)
{
    (void)state;
    (void)full_with(MIN_MIB * MIB);
    broker.space.reported_ns = broker.reported_ns = 77;
    (void)full_with(MIN_MIB * MIB);
    assert_int_equal(broker.space.reported_ns, 77);
    (void)full_with(0);
    assert_int_equal(broker.space.reported_ns, 0);
    assert_int_equal(broker.reported_ns, 0);
}

static void take(uint32_t id, bool full)
{
    Weir__Room m = WEIR__ROOM__INIT;
    m.full = m.below = full;
    space_take(&broker, id, &m);
}

static void has_space__needs_a_recent_report(void **state)
{
    (void)state;
    assert_false(has_space(&broker, 2));
    take(2, false);
    take(3, true);
    assert_true(has_space(&broker, 2));
    assert_false(has_space(&broker, 3));
    take(2, true);
    take(3, false);
    assert_false(has_space(&broker, 2));
    assert_true(has_space(&broker, 3));
    fault_env_advance(broker.env, 3000000);
    assert_false(has_space(&broker, 3));
    take(3, false);
    assert_true(has_space(&broker, 3));
}

#define V(n) {.id = (n), .role = GROUP_VOTER}

static void space__is_scarce_when_no_majority_of_the_voters_is_above_the_limit(void **state)
{
    (void)state;
    const struct group_member three[] = {V(1), V(2), V(3), {.id = 4, .role = GROUP_LEARNER}};
    take(2, true);
    take(4, true);
    assert_false(space_is_scarce(&broker, three, 4));
    (void)full_with(0);
    assert_true(space_is_scarce(&broker, three, 4));
    (void)full_with(MIN_MIB * MIB); /* full still, but not below */
    assert_false(space_is_scarce(&broker, three, 4));
    take(3, true);
    assert_true(space_is_scarce(&broker, three, 4));
    take(2, false);
    assert_false(space_is_scarce(&broker, three, 4));
    const struct group_member two[] = {V(1), V(2)}; /* a majority is both of them */
    assert_false(space_is_scarce(&broker, two, 2));
    take(2, true);
    assert_true(space_is_scarce(&broker, two, 2));
    const struct group_member one[] = {V(1)};
    assert_false(space_is_scarce(&broker, one, 1));
    assert_false(space_is_scarce(&broker, NULL, 0));
}

static void silent_peers__are_replaced(void **state)
{
    (void)state;
    for (uint32_t id = 1; id <= CLUSTER_NODES_MAX; id++) {
        take(id, true);
    }
    fault_env_advance(broker.env, 3000000);
    take(2, true);
    take(CLUSTER_NODES_MAX + 1, false);
    assert_true(has_space(&broker, CLUSTER_NODES_MAX + 1));
    assert_int_equal(broker.space.n_peers, 2);
}

static void peers__are_counted_once_each_and_within_bounds(void **state)
{
    (void)state;
    for (uint32_t id = 1; id <= 2 * CLUSTER_NODES_MAX; id++) {
        take(id, false);
        take(id, false);
    }
    assert_int_equal(broker.space.n_peers, CLUSTER_NODES_MAX);
    assert_true(has_space(&broker, CLUSTER_NODES_MAX));
    assert_false(has_space(&broker, CLUSTER_NODES_MAX + 1));
}

static void snapshots__get_half_of_the_reserve(void **state)
{
    (void)state;
    static struct topic chat = {.name = "chat", .own = true};
    static struct topic snapshots = {.name = CONFIG_TOPIC_SNAPSHOTS, .own = true};
    struct replica r = {.broker = &broker, .topic = &chat};
    assert_int_equal(space_free_bytes_min(&r), MIN_MIB * MIB);
    r.topic = &snapshots;
    assert_int_equal(space_free_bytes_min(&r), MIN_MIB * MIB / 2);
    snapshots.own = false;
    assert_int_equal(space_free_bytes_min(&r), MIN_MIB * MIB);
    r.uses_reserve = true;
    assert_int_equal(space_free_bytes_min(&r), 0);
}

static void lifecycle_events__continue_as_long_as_snapshots(void **state)
{
    (void)state;
    static struct topic events = {.name = "weir.lifecycle", .own = true};
    const struct replica r = {.broker = &broker, .topic = &events};
    assert_int_equal(space_free_bytes_min(&r), MIN_MIB * MIB / 2);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(disk__is_full_below_the_limit_and_until_a_quarter_more),
        TEST(change__is_reported_at_once),
        TEST(has_space__needs_a_recent_report),
        TEST(space__is_scarce_when_no_majority_of_the_voters_is_above_the_limit),
        TEST(peers__are_counted_once_each_and_within_bounds),
        TEST(snapshots__get_half_of_the_reserve),
        TEST(lifecycle_events__continue_as_long_as_snapshots),
        TEST(silent_peers__are_replaced),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
