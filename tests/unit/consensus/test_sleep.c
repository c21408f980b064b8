/* Idle groups on three real nodes. The simulator checks how soon they notice a missing leader. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "cluster.h"
#include "consensus/contact.h"
#include "consensus/group_impl.h"
#include "consensus/transport_impl.h"

static struct cluster c;
static uint32_t leader;
static uint64_t until_ns;

static struct group *group_of(uint32_t id)
{
    return c.nodes[id].group;
}

static uint32_t follower(void)
{
    return leader % CLUSTER_NODES + 1;
}

static unsigned count_sleeping(void)
{
    unsigned n = 0;
    for (uint32_t id = 1; id <= CLUSTER_NODES; id++) {
        n += group_of(id) != NULL && group_sleeps(group_of(id));
    }
    return n;
}

static bool all_sleep(struct cluster *cl)
{
    for (uint32_t id = 1; id <= CLUSTER_NODES; id++) {
        if (cl->nodes[id].group != NULL && !group_sleeps(cl->nodes[id].group)) {
            return false;
        }
    }
    return true;
}

static void await_sleep(void)
{
    assert_true(cluster_run_until(&c, all_sleep));
    leader = cluster_leader(&c);
    assert_int_not_equal(leader, 0);
}

static bool another_leads(struct cluster *cl)
{
    return cluster_leader(cl) != 0 && cluster_leader(cl) != leader;
}

static bool time_is_up(struct cluster *cl)
{
    return cl->clock_ns >= until_ns;
}

static bool one_sleeps_or_time_is_up(struct cluster *cl)
{
    return count_sleeping() > 0 || time_is_up(cl);
}

static void set_timeouts(unsigned elections)
{
    until_ns = c.clock_ns + (uint64_t)elections * group_of(leader)->options.election_ms * 1000000;
}

static void start(void)
{
    c.may_sleep = true;
    cluster_start_all(&c);
    cluster_await_leader(&c);
    cluster_propose_many(&c, 20, 10, 100);
    await_sleep();
}

static int setup(void **state)
{
    (void)state;
    cluster_init(&c);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    cluster_close(&c);
    return 0;
}

static int read_status;

static void on_read(struct group_read *req, int status)
{
    (void)req;
    read_status = status;
}

static bool read_has_ended(struct cluster *cl)
{
    (void)cl;
    return read_status != 1;
}

static int read_index(void)
{
    struct group_read req = {0};
    read_status = 1;
    assert_int_equal(group_read_index(group_of(leader), &req, on_read), 0);
    assert_true(cluster_run_until(&c, read_has_ended));
    return read_status;
}

static void idle_group__keeps_its_leader_and_serves_every_request(void **state)
{
    (void)state;
    start();
    uint64_t term = group_term(group_of(leader)).v;
    set_timeouts(4);
    assert_true(cluster_run_until(&c, time_is_up));
    assert_false(group_behind(group_of(follower())));
    assert_int_equal(read_index(), 0);
    await_sleep();
    cluster_propose_many(&c, 5, 1, 100);
    cluster_await_equal(&c);
    await_sleep();
    assert_int_equal(group_term(group_of(leader)).v, term);
    assert_int_equal(cluster_transfer(&c, follower()), 0);
    await_sleep();
    assert_int_equal(cluster_change(&c, follower(), GROUP_LEARNER), 0);
    await_sleep();
}

static void linearizable_read__wakes_nobody(void **state)
{
    (void)state;
    start();
    for (unsigned i = 0; i < 5; i++) {
        assert_int_equal(read_index(), 0);
        assert_int_equal(count_sleeping(), CLUSTER_NODES);
    }
}

static void linearizable_read__wakes_the_leader_when_its_question_is_lost(void **state)
{
    struct group_read req = {0};
    (void)state;
    start();
    struct group *g = group_of(leader);
    read_status = 1;
    assert_int_equal(group_read_index(g, &req, on_read), 0);
    g->reads.stamp = req.stamp; /* as if this round had been sent */
    g->reads.asked_ns = env_now_ns(g->env);
    assert_true(cluster_run_until(&c, read_has_ended));
    assert_int_equal(read_status, 0);
}

static void idle_group__sleeps_without_a_member_and_wakes_for_its_return(void **state)
{
    struct error err = {0};
    (void)state;
    start();
    uint32_t absent = follower();
    cluster_stop(&c, absent);
    cluster_propose_many(&c, 5, 1, 100);
    await_sleep();
    assert_int_equal(cluster_start(&c, absent, &err), 0);
    cluster_await_equal(&c);
    await_sleep();
}

static bool nobody_leads(struct cluster *cl)
{
    return cluster_leader(cl) == 0;
}

static void sleeping_leader__steps_down_without_a_majority(void **state)
{
    (void)state;
    start();
    cluster_stop(&c, follower());
    await_sleep();
    uint32_t last = group_of(follower()) != NULL ? follower() : follower() % CLUSTER_NODES + 1;
    cluster_stop(&c, last);
    assert_true(cluster_run_until(&c, nobody_leads));
    assert_int_equal(count_sleeping(), 0);
}

static bool leader_hears_majority(struct cluster *cl)
{
    return group_hears_majority(cl->nodes[leader].group);
}

static void sleeping_leader__has_contact_while_one_follower_pings(void **state)
{
    (void)state;
    start();
    cluster_stop(&c, follower());
    await_sleep();
    assert_true(cluster_run_until(&c, leader_hears_majority));
    for (uint32_t id = 1; id <= CLUSTER_NODES; id++) {
        const struct peer *peer = transport_peer(c.nodes[leader].transport, id);
        if (peer != NULL && peer->link != NULL) {
            peer->link->heard_ns -= (uint64_t)group_of(leader)->options.election_ms * 1000000 / 2;
        }
    }
    assert_false(leader_hears_majority(&c));
    assert_true(cluster_run_until(&c, leader_hears_majority));
}

static void sleeping_leader_with_a_stuck_disk__is_replaced(void **state)
{
    (void)state;
    start();
    cluster_freeze_disk(&c, leader);
    assert_true(cluster_run_until(&c, another_leads));
    cluster_thaw_disk(&c, leader);
    cluster_await_equal(&c);
}

static void group_with_an_older_member__stays_awake(void **state)
{
    (void)state;
    c.on_demand = true;
    start();
    transport_peer(c.nodes[leader].transport, follower())->link->features = 0;
    cluster_propose_many(&c, 1, 1, 100);
    cluster_await_equal(&c);
    set_timeouts(4);
    assert_true(cluster_run_until(&c, one_sleeps_or_time_is_up));
    assert_int_equal(count_sleeping(), 0);
}

static bool follower_is_held_back(struct cluster *cl)
{
    return transport_peer_is_held_back(cl->nodes[leader].transport, follower());
}

static void hold_back_and_upgrade(uint32_t features, uint32_t level)
{
    struct error err = {0};
    start();
    uint32_t older = follower();
    for (uint32_t id = 1; id <= CLUSTER_NODES; id++) {
        if (id != older) {
            transport_peer(c.nodes[id].transport, older)->link->features = features;
        }
        transport_hold_back_older(c.nodes[id].transport, level);
    }
    uint64_t last = partition_last_index(group_partition(group_of(older))).v;
    assert_false(transport_connected(c.nodes[leader].transport, older));
    assert_true(cluster_run_until(&c, follower_is_held_back));
    cluster_propose_many(&c, 5, 1, 100);
    assert_int_equal(partition_last_index(group_partition(group_of(older))).v, last);
    cluster_stop(&c, older);
    assert_int_equal(cluster_start(&c, older, &err), 0);
    transport_hold_back_older(c.nodes[older].transport, level);
    cluster_await_equal(&c);
    assert_false(follower_is_held_back(&c));
}

static void older_member__is_held_back_until_it_is_upgraded(void **state)
{
    (void)state;
    hold_back_and_upgrade(0, 1);
}

static void member_of_level_1__is_held_back_at_level_2(void **state)
{
    (void)state;
    hold_back_and_upgrade(LINK_FEATURES_1, 2);
}

static bool all_records_are_deleted(struct cluster *cl)
{
    for (uint32_t id = 1; id <= CLUSTER_NODES; id++) {
        if (partition_start_offset(group_partition(cl->nodes[id].group)).v < cl->acked_end) {
            return false;
        }
    }
    return true;
}

static void sleeping_group__deletes_expired_records(void **state)
{
    (void)state;
    c.retain_ms = 2000;
    start();
    assert_true(cluster_run_until(&c, all_records_are_deleted));
    await_sleep();
}

static bool leader_is_awake(struct cluster *cl)
{
    return !group_sleeps(cl->nodes[leader].group);
}

static bool one_is_awake_or_time_is_up(struct cluster *cl)
{
    return count_sleeping() < CLUSTER_NODES || time_is_up(cl);
}

/* No write is late then, however slow this machine's disk is. */
static void allow_slow_writes(void)
{
    for (uint32_t id = 1; id <= CLUSTER_NODES; id++) {
        group_of(id)->options.heartbeat_ms = UINT32_MAX;
    }
}

static void write__wakes_nobody(void **state)
{
    (void)state;
    start();
    allow_slow_writes();
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(cluster_propose(&c, 1, 100), 0);
        set_timeouts(1);
        assert_true(cluster_run_until(&c, one_is_awake_or_time_is_up));
        cluster_await_equal(&c);
        assert_int_equal(count_sleeping(), CLUSTER_NODES);
    }
}

static void frequent_writes__let_the_group_fall_asleep(void **state)
{
    (void)state;
    start();
    sleep_wake(group_of(leader));
    for (unsigned i = 0; i < 100 && leader_is_awake(&c); i++) {
        cluster_propose_many(&c, 1, 1, 100);
        until_ns = c.clock_ns + (uint64_t)group_of(leader)->options.election_ms * 1000000 / 3;
        assert_true(cluster_run_until(&c, time_is_up));
    }
    assert_false(leader_is_awake(&c));
}

static void dropped_entries__wake_the_leader_and_are_sent_again(void **state)
{
    (void)state;
    start();
    group_of(follower())->refused_ns = env_now_ns(c.nodes[follower()].env); /* guard 1a */
    assert_int_equal(cluster_propose(&c, 1, 100), 0);
    assert_true(cluster_run_until(&c, leader_is_awake));
    cluster_await_equal(&c);
}

static bool leaders_timer_rests(struct cluster *cl)
{
    return cl->nodes[leader].transport->rest_us != 0;
}

static void timer__rests_until_a_group_wakes(void **state)
{
    (void)state;
    start();
    const struct transport *t = c.nodes[leader].transport;
    assert_true(cluster_run_until(&c, leaders_timer_rests));
    sleep_wake(group_of(leader));
    assert_true(t->tick_due_ns <= env_now_ns(t->env) + t->tick_us * 1000);
}

static void waking_leader__counts_the_silence_of_a_majority_only(void **state)
{
    (void)state;
    start();
    for (unsigned n_silent = 1; n_silent <= 2; n_silent++) {
        await_sleep();
        struct group *g = group_of(leader);
        for (unsigned i = 0; i < n_silent; i++) {
            g->transport->peers[i].link->received_ns -= (uint64_t)g->options.election_ms * 1000000;
        }
        sleep_wake(g);
        raft_time counted_ms = group_now_ms(g) - g->raft.election_timer_start;
        assert_int_equal(counted_ms >= g->options.election_ms / 2, n_silent == 2);
    }
}

static void write_beside_a_member_of_0_3(void)
{
    start();
    allow_slow_writes();
    transport_peer(c.nodes[leader].transport, follower())->link->features = LINK_FEATURES_1;
    cluster_propose_many(&c, 1, 1, 100);
    assert_true(leader_is_awake(&c));
    cluster_await_equal(&c);
}

static void member_of_0_3__sleeps_only_between_writes(void **state)
{
    (void)state;
    c.on_demand = true;
    write_beside_a_member_of_0_3();
    await_sleep();
}

static void member_of_0_3__keeps_a_group_with_open_files_awake(void **state)
{
    (void)state;
    write_beside_a_member_of_0_3();
    set_timeouts(3);
    assert_true(cluster_run_until(&c, time_is_up));
    assert_int_equal(count_sleeping(), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(idle_group__keeps_its_leader_and_serves_every_request,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(
            idle_group__sleeps_without_a_member_and_wakes_for_its_return, setup, teardown),
        cmocka_unit_test_setup_teardown(sleeping_leader__steps_down_without_a_majority, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(sleeping_leader__has_contact_while_one_follower_pings,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(sleeping_leader_with_a_stuck_disk__is_replaced, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(group_with_an_older_member__stays_awake, setup, teardown),
        cmocka_unit_test_setup_teardown(member_of_level_1__is_held_back_at_level_2, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(older_member__is_held_back_until_it_is_upgraded, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(linearizable_read__wakes_nobody, setup, teardown),
        cmocka_unit_test_setup_teardown(
            linearizable_read__wakes_the_leader_when_its_question_is_lost, setup, teardown),
        cmocka_unit_test_setup_teardown(sleeping_group__deletes_expired_records, setup, teardown),
        cmocka_unit_test_setup_teardown(write__wakes_nobody, setup, teardown),
        cmocka_unit_test_setup_teardown(frequent_writes__let_the_group_fall_asleep, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(dropped_entries__wake_the_leader_and_are_sent_again, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(timer__rests_until_a_group_wakes, setup, teardown),
        cmocka_unit_test_setup_teardown(waking_leader__counts_the_silence_of_a_majority_only, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(member_of_0_3__sleeps_only_between_writes, setup, teardown),
        cmocka_unit_test_setup_teardown(member_of_0_3__keeps_a_group_with_open_files_awake, setup,
                                        teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
