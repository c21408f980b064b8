/* Guard 14 on three real nodes: a disk that accepts every request and completes none. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "cluster.h"
#include "consensus/group_impl.h"

static struct cluster c;
static uint32_t stuck; /* the node with the stuck disk */

static int setup(void **state)
{
    (void)state;
    cluster_init(&c);
    cluster_start_all(&c);
    cluster_await_leader(&c);
    cluster_propose_many(&c, 50, 10, 100);
    cluster_await_equal(&c);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    cluster_close(&c);
    return 0;
}

static void freeze(uint32_t id)
{
    stuck = id;
    cluster_freeze_disk(&c, id);
}

static bool another_leads(struct cluster *cl)
{
    uint32_t leader = cluster_leader(cl);
    return leader != 0 && leader != stuck;
}

static bool stall_is_noticed(struct cluster *cl)
{
    return group_disk_stalls(cl->nodes[stuck].group);
}

static unsigned wanted_acks;

static bool enough_are_acknowledged(struct cluster *cl)
{
    return cl->acked >= wanted_acks;
}

static void leader_with_a_stuck_disk__steps_down_and_follows_after_the_thaw(void **state)
{
    (void)state;
    freeze(cluster_leader(&c));
    assert_int_equal(cluster_propose(&c, 1, 100), 0);
    assert_true(cluster_run_until(&c, another_leads));
    assert_false(group_is_leader(c.nodes[stuck].group));
    assert_true(group_disk_stalls(c.nodes[stuck].group));
    wanted_acks = c.acked + 1; /* the others continue; its own entries wait for its disk */
    assert_int_equal(cluster_propose(&c, 1, 100), 0);
    assert_true(cluster_run_until(&c, enough_are_acknowledged));
    assert_true(another_leads(&c));
    struct log_term term = group_term(c.nodes[cluster_leader(&c)].group);
    cluster_thaw_disk(&c, stuck);
    cluster_await_equal(&c);
    assert_true(another_leads(&c));
    assert_int_equal(group_term(c.nodes[stuck].group).v, term.v);
    assert_false(group_disk_stalls(c.nodes[stuck].group));
    assert_int_equal(c.nodes[stuck].failures, 0);
}

static void leader_with_a_stuck_disk__steps_down_without_writes_too(void **state)
{
    (void)state;
    freeze(cluster_leader(&c));
    assert_true(cluster_run_until(&c, another_leads));
    cluster_thaw_disk(&c, stuck);
    cluster_await_equal(&c);
    assert_true(another_leads(&c));
}

static void follower_with_a_stuck_disk__refuses_leadership(void **state)
{
    (void)state;
    uint32_t leader = cluster_leader(&c);
    freeze(leader % CLUSTER_NODES + 1);
    assert_true(cluster_run_until(&c, stall_is_noticed));
    struct log_term term = group_term(c.nodes[leader].group);
    assert_int_not_equal(cluster_transfer(&c, stuck), 0);
    cluster_propose_many(&c, 20, 5, 100);
    cluster_thaw_disk(&c, stuck);
    cluster_await_equal(&c);
    /* It did not campaign: a candidate would have raised the term. */
    assert_int_equal(cluster_leader(&c), leader);
    assert_int_equal(group_term(c.nodes[leader].group).v, term.v);
    assert_int_equal(group_term(c.nodes[stuck].group).v, term.v);
}

/* Only the clock advances; nothing else runs. */
static bool stalls_after(struct group *g, unsigned percent, bool others_were_answered)
{
    c.clock_ns += (uint64_t)g->options.election_ms * 2 * 1000000 * percent / 100;
    if (others_were_answered) {
        vote_log_answered(g->options.vote_log);
    }
    return group_disk_stalls(g);
}

/* As with a thousand other groups on the disk. */
static void disk_that_completes_other_groups_requests__is_slow_and_not_stuck(void **state)
{
    (void)state;
    struct group *g = c.nodes[cluster_leader(&c)].group;
    freeze(cluster_leader(&c));
    assert_int_equal(cluster_propose(&c, 1, 100), 0);
    assert_false(stalls_after(g, 90, true));
    assert_false(stalls_after(g, 90, true));
    assert_false(stalls_after(g, 90, false));
    assert_true(stalls_after(g, 20, false)); /* no group had a request completed for this long */
    assert_false(stalls_after(g, 0, true));
    assert_false(stalls_after(g, 90, true));
    assert_true(stalls_after(g, 150, true)); /* only this group waits, and for too long */
    cluster_thaw_disk(&c, stuck);
    cluster_await_equal(&c);
    assert_false(group_disk_stalls(g));
}

/* --- Nodes that report their disks to each other, as brokers do --- */

#define SECOND_NS UINT64_C(1000000000)

static uint64_t sampled_ns, end_ns;

static bool exchange_reports_until_end(struct cluster *cl)
{
    if (cl->clock_ns - sampled_ns < DISKS_SAMPLE_NS) {
        return false;
    }
    sampled_ns = cl->clock_ns;
    for (uint32_t id = 1; id <= CLUSTER_NODES; id++) {
        if (cl->nodes[id].group == NULL) {
            continue;
        }
        struct disks *disks = vote_log_disks(cl->nodes[id].votes);
        uint64_t waits_ns = vote_log_waits_ns(cl->nodes[id].votes);
        disks_sample(disks, waits_ns, cl->clock_ns);
        for (uint32_t to = 1; to <= CLUSTER_NODES; to++) {
            if (to != id && cl->nodes[to].group != NULL) {
                disks_take(vote_log_disks(cl->nodes[to].votes), id, &disks->own, cl->clock_ns);
            }
        }
    }
    return cl->clock_ns >= end_ns;
}

/* By the nodes' clock. `nodes` has the bit 1 << id for each. */
static void pause_disks(unsigned nodes, uint64_t duration_ns)
{
    for (uint32_t id = 1; id <= CLUSTER_NODES; id++) {
        if ((nodes >> id & 1) != 0) {
            cluster_freeze_disk(&c, id);
        }
    }
    end_ns = c.clock_ns + duration_ns;
    assert_true(cluster_run_until(&c, exchange_reports_until_end));
    for (uint32_t id = 1; id <= CLUSTER_NODES; id++) {
        if ((nodes >> id & 1) != 0) {
            cluster_thaw_disk(&c, id);
        }
    }
}

#define ALL_NODES 0xeU

static void leader__steps_down_only_for_a_majority_with_working_disks(void **state)
{
    (void)state;
    uint32_t leader = cluster_leader(&c);
    uint32_t follower = leader % CLUSTER_NODES + 1;
    struct group *g = c.nodes[leader].group;
    struct log_term term = group_term(g);
    pause_disks(1U << leader | 1U << follower, 2 * SECOND_NS);
    pause_disks(ALL_NODES, 2 * SECOND_NS);
    cluster_propose_many(&c, 5, 1, 100);
    assert_int_equal(group_term(g).v, term.v);
    cluster_freeze_disk(&c, leader);
    /* Six seconds, counted in samples: a busy machine takes fewer of them in that time. */
    for (unsigned samples = 0; samples < 6 * SECOND_NS / DISKS_SAMPLE_NS; samples++) {
        pause_disks(0, 0);
    }
    cluster_thaw_disk(&c, leader);
    assert_false(group_is_leader(g));
}

static void sole_voter__never_steps_down(void **state)
{
    (void)state;
    uint32_t leader = cluster_leader(&c);
    for (uint32_t id = 1; id <= CLUSTER_NODES; id++) {
        if (id != leader) {
            assert_int_equal(cluster_change(&c, id, GROUP_LEARNER), 0);
        }
    }
    pause_disks(1U << leader, 2 * SECOND_NS);
    assert_true(group_is_leader(c.nodes[leader].group));
}

static void election__succeeds_when_each_sync_outlasts_the_election_timeout(void **state)
{
    (void)state;
    uint32_t former = cluster_leader(&c);
    unsigned others = ALL_NODES & ~(1U << former);
    for (uint32_t id = 1; id <= CLUSTER_NODES; id++) {
        if (id != former) {
            cluster_freeze_disk(&c, id);
        }
    }
    pause_disks(0, SECOND_NS);
    cluster_stop(&c, former);
    for (unsigned syncs = 0; syncs < 30 && cluster_leader(&c) == 0; syncs++) {
        pause_disks(others, 6 * SECOND_NS / 5);
    }
    assert_int_not_equal(cluster_leader(&c), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(
            leader_with_a_stuck_disk__steps_down_and_follows_after_the_thaw, setup, teardown),
        cmocka_unit_test_setup_teardown(leader_with_a_stuck_disk__steps_down_without_writes_too,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(
            disk_that_completes_other_groups_requests__is_slow_and_not_stuck, setup, teardown),
        cmocka_unit_test_setup_teardown(follower_with_a_stuck_disk__refuses_leadership, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(leader__steps_down_only_for_a_majority_with_working_disks,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(sole_voter__never_steps_down, setup, teardown),
        cmocka_unit_test_setup_teardown(
            election__succeeds_when_each_sync_outlasts_the_election_timeout, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
