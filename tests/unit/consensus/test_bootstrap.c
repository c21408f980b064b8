/* Bootstrap of a group, and amnesiac replicas that rejoin. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/metrics.h"
#include "cluster.h"
#include "log/damage.h"

static struct cluster c;
static struct error err;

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

static void wipe(uint32_t id)
{
    char command[128];
    (void)snprintf(command, sizeof(command), "rm -rf %s/%u", c.dir, id);
    assert_int_equal(system(command), 0);
}

static bool some_time_has_passed(struct cluster *cl)
{
    static uint64_t since;
    uint64_t now = uv_now(&cl->loop);
    since = since == 0 || now - since > 10000 ? now : since;
    bool over = now - since > 1500;
    since = over ? 0 : since;
    return over;
}

static bool all_are_voters_again(struct cluster *cl)
{
    struct group_member members[16];
    for (uint32_t id = 1; id <= CLUSTER_NODES; id++) {
        if (cl->nodes[id].group == NULL || group_recovering(cl->nodes[id].group)) {
            return false;
        }
        unsigned n = group_members(cl->nodes[id].group, members, 16), voters = 0;
        for (unsigned i = 0; i < n; i++) {
            voters += members[i].role == GROUP_VOTER;
        }
        if (voters != CLUSTER_NODES) {
            return false;
        }
    }
    return cluster_leader(cl) != 0;
}

static void await_all_voters(void)
{
    assert_true(cluster_run_until(&c, all_are_voters_again));
}

static void group__bootstraps_when_all_founders_have_connected(void **state)
{
    (void)state;
    assert_int_equal(cluster_start(&c, 3, &err), 0);
    assert_int_equal(cluster_start(&c, 2, &err), 0);
    assert_true(cluster_run_until(&c, some_time_has_passed));
    assert_int_equal(cluster_leader(&c), 0);
    assert_int_equal(partition_last_index(group_partition(c.nodes[2].group)).v, 0);
    cluster_stop(&c, 2);
    cluster_stop(&c, 3);
    cluster_start_all(&c);
    cluster_propose_many(&c, 10, 1, 100);
    await_all_voters();
}

static void replica_with_an_empty_disk__rejoins_and_regains_acknowledged_records(void **state)
{
    (void)state;
    struct metric *rejoins = metric_counter("weir_raft_rejoins_total", "", "");
    int64_t before = rejoins->value;
    cluster_start_all(&c);
    for (int round = 0; round < 3; round++) {
        uint32_t victim = cluster_await_leader(&c) % CLUSTER_NODES + 1;
        cluster_propose_many(&c, 300, 30, 1000);
        cluster_stop(&c, victim);
        wipe(victim);
        cluster_propose_many(&c, 50, 10, 100);
        assert_int_equal(cluster_start(&c, victim, &err), 0);
        cluster_propose_many(&c, 50, 10, 100);
        await_all_voters();
        cluster_await_equal(&c);
    }
    assert_int_equal(rejoins->value, before + 3);
}

static bool one_is_recovering(struct cluster *cl)
{
    for (uint32_t id = 1; id <= CLUSTER_NODES; id++) {
        if (cl->nodes[id].group != NULL && group_recovering(cl->nodes[id].group)) {
            return true;
        }
    }
    return false;
}

static void replica_with_an_empty_disk__does_not_vote(void **state)
{
    (void)state;
    cluster_start_all(&c);
    uint32_t leader = cluster_await_leader(&c);
    cluster_propose_many(&c, 50, 10, 100);
    uint32_t victim = leader % CLUSTER_NODES + 1, third = victim % CLUSTER_NODES + 1;
    cluster_stop(&c, victim);
    wipe(victim);
    cluster_propose_many(&c, 50, 10, 100);
    cluster_stop(&c, leader);
    assert_int_equal(cluster_start(&c, victim, &err), 0);
    assert_true(cluster_run_until(&c, one_is_recovering));
    /* The third may lack entries that the leader and the victim's earlier run acknowledged. */
    assert_true(cluster_run_until(&c, some_time_has_passed));
    assert_int_equal(cluster_leader(&c), 0);
    assert_true(group_recovering(c.nodes[victim].group));
    assert_false(group_recovering(c.nodes[third].group));
    assert_int_equal(cluster_start(&c, leader, &err), 0);
    await_all_voters();
    cluster_propose_many(&c, 50, 10, 100);
    cluster_await_equal(&c);
}

static void group_recover__makes_a_running_replica_rejoin(void **state)
{
    (void)state;
    cluster_start_all(&c);
    for (uint32_t id = 1; id <= CLUSTER_NODES; id++) { /* including the leader */
        cluster_await_leader(&c);
        cluster_propose_many(&c, 100, 10, 100);
        assert_int_equal(group_recover(c.nodes[id].group, &err), 0);
        assert_true(group_recovering(c.nodes[id].group));
        await_all_voters();
        cluster_propose_many(&c, 100, 10, 100);
        cluster_await_equal(&c);
    }
}

static void recovering_mark__survives_a_restart(void **state)
{
    (void)state;
    cluster_start_all(&c);
    uint32_t victim = cluster_await_leader(&c) % CLUSTER_NODES + 1;
    cluster_propose_many(&c, 100, 10, 100);
    assert_int_equal(group_recover(c.nodes[victim].group, &err), 0);
    cluster_stop(&c, victim);
    assert_int_equal(cluster_start(&c, victim, &err), 0);
    assert_true(group_recovering(c.nodes[victim].group));
    await_all_voters();
    cluster_stop(&c, victim);
    assert_int_equal(cluster_start(&c, victim, &err), 0);
    assert_false(group_recovering(c.nodes[victim].group));
    cluster_await_equal(&c);
}

/* --- Smaller groups --- */

static uint32_t rejoining;

static unsigned voters_of(const struct group *g)
{
    struct group_member members[16];
    unsigned n = group_members(g, members, 16), voters = 0;
    for (unsigned i = 0; i < n; i++) {
        voters += members[i].role == GROUP_VOTER;
    }
    return voters;
}

/* In the leader's newest configuration, which is not committed yet. */
static bool becomes_a_voter(struct cluster *cl)
{
    uint32_t leader = cluster_leader(cl);
    if (leader == 0 || leader == rejoining) {
        return false;
    }
    struct partition *p = group_partition(cl->nodes[leader].group);
    return voters_of(cl->nodes[leader].group) == 2 &&
           partition_config_index(p, partition_last_index(p)).v > partition_commit_index(p).v;
}

static bool becomes_a_voter_again(struct cluster *cl)
{
    return becomes_a_voter(cl) && group_recovering(cl->nodes[rejoining].group);
}

static bool two_voters_have_recovered(struct cluster *cl)
{
    uint32_t leader = cluster_leader(cl);
    return leader != 0 && voters_of(cl->nodes[leader].group) == 2 &&
           !group_recovering(cl->nodes[1].group) && !group_recovering(cl->nodes[2].group);
}

/* Without the victim, the leader can neither commit that it is a voter again nor remove it
 * again. */
static void rejoining_replica__may_crash_while_it_becomes_the_second_of_two_voters(void **state)
{
    (void)state;
    c.n_founders = 2;
    assert_int_equal(cluster_start(&c, 2, &err), 0);
    assert_int_equal(cluster_start(&c, 1, &err), 0);
    uint32_t victim = cluster_await_leader(&c) == 1 ? 2 : 1;
    cluster_propose_many(&c, 50, 10, 100);
    cluster_stop(&c, victim);
    wipe(victim);
    rejoining = victim;
    assert_int_equal(cluster_start(&c, victim, &err), 0);
    cluster_freeze_disk_when(&c, victim, becomes_a_voter_again); /* so that it can't finish too
                                                                    early */
    assert_true(cluster_run_until(&c, becomes_a_voter_again));
    cluster_thaw_disk(&c, victim);
    cluster_stop(&c, victim);
    assert_true(becomes_a_voter(&c));
    assert_int_equal(cluster_start(&c, victim, &err), 0);
    assert_true(cluster_run_until(&c, two_voters_have_recovered));
    cluster_propose_many(&c, 50, 10, 100);
    cluster_await_equal(&c);
}

static void make_a_voter(uint32_t id)
{
    int rv;
    do {
        cluster_await_leader(&c);
        rv = cluster_change(&c, id, GROUP_VOTER);
        cluster_propose_many(&c, 1, 1, 10);
    } while (rv != 0);
}

static void mark_as_recovering(uint32_t id)
{
    struct partition_options o = {
        .segment_bytes = 4 << 20, .tail_bytes = 1 << 20, .index_bytes = 4096};
    struct partition *p;
    struct partition_meta meta;
    struct env *env;
    char dir[128];
    (void)snprintf(dir, sizeof(dir), "%s/%u", c.dir, id);
    assert_int_equal(env_uv_new(&c.loop, &env, &err), 0);
    assert_int_equal(partition_open(env, dir, &o, &p, &err), 0);
    partition_meta(p, &meta);
    meta.recovering = true;
    assert_int_equal(partition_set_meta(p, &meta, &err), 0);
    partition_close(p);
    uv_run(&c.loop, UV_RUN_NOWAIT);
    env_uv_free(env);
}

static void run_in_dir(const char *what)
{
    char command[256];
    (void)snprintf(command, sizeof(command), "cd %s && %s", c.dir, what);
    assert_int_equal(system(command), 0);
}

/* Its own log shows no other voter, and libraft makes a sole voter leader at once. */
static void replica_with_a_log_from_before_the_other_members__does_not_elect_itself(void **state)
{
    (void)state;
    c.n_founders = 1;
    cluster_start_all(&c);
    cluster_propose_many(&c, 20, 10, 100);
    cluster_stop(&c, 1);
    run_in_dir("cp -a 1 old");
    assert_int_equal(cluster_start(&c, 1, &err), 0);
    make_a_voter(2);
    make_a_voter(3);
    cluster_propose_many(&c, 50, 10, 100);
    cluster_stop(&c, 1);
    run_in_dir("rm -rf 1 && mv old 1");
    mark_as_recovering(1);
    cluster_propose_many(&c, 20, 10, 100);
    assert_int_equal(cluster_start(&c, 1, &err), 0);
    await_all_voters();
    cluster_propose_many(&c, 20, 10, 100);
    cluster_await_equal(&c);
}

static void sole_voter__continues_without_its_meta_or_its_votes(void **state)
{
    (void)state;
    static const char *const faults[] = {"rm 1/meta", "rm -r votes.1"};
    c.n_founders = 1;
    assert_int_equal(cluster_start(&c, 1, &err), 0);
    for (unsigned i = 0; i < 2; i++) {
        cluster_propose_many(&c, 20, 10, 100);
        const uint64_t last = partition_last_index(group_partition(c.nodes[1].group)).v;
        const uint64_t term = group_term(c.nodes[1].group).v;
        cluster_stop(&c, 1);
        run_in_dir(faults[i]);
        assert_int_equal(cluster_start(&c, 1, &err), 0);
        assert_false(group_recovering(c.nodes[1].group));
        assert_int_equal(cluster_await_leader(&c), 1);
        assert_true(group_term(c.nodes[1].group).v > term);
        assert_true(partition_last_index(group_partition(c.nodes[1].group)).v >= last);
    }
    cluster_propose_many(&c, 20, 10, 100);
}

static unsigned n_images;

/* What a kill at this moment would leave. */
static void keep_image(void)
{
    char command[128];
    (void)snprintf(command, sizeof(command), "mkdir image.%u && cp -a 1 votes.1 image.%u", n_images,
                   n_images);
    run_in_dir(command);
    n_images++;
}

static void sole_voter__continues_after_a_kill_during_such_a_start(void **state)
{
    (void)state;
    static const char *const faults[] = {"rm 1/meta", "rm -r votes.1", "rm -r 1/meta votes.1"};
    c.n_founders = 1;
    assert_int_equal(cluster_start(&c, 1, &err), 0);
    for (unsigned i = 0; i < 3; i++) {
        cluster_propose_many(&c, 20, 10, 100);
        const uint64_t last = partition_last_index(group_partition(c.nodes[1].group)).v;
        const unsigned first_image = n_images;
        cluster_stop(&c, 1);
        run_in_dir(faults[i]);
        c.before_sync = keep_image;
        assert_int_equal(cluster_start(&c, 1, &err), 0);
        c.before_sync = NULL;
        assert_true(n_images > first_image);
        for (unsigned k = first_image; k < n_images; k++) {
            char command[128];
            cluster_stop(&c, 1);
            (void)snprintf(command, sizeof(command), "rm -r 1 votes.1 && mv image.%u/* .", k);
            run_in_dir(command);
            assert_int_equal(cluster_start(&c, 1, &err), 0);
            assert_false(group_recovering(c.nodes[1].group));
            assert_int_equal(cluster_await_leader(&c), 1);
            assert_true(partition_last_index(group_partition(c.nodes[1].group)).v >= last);
        }
    }
}

static bool has_removed_segments(struct cluster *cl)
{
    return partition_first_index(group_partition(cl->nodes[1].group)).v > 1;
}

static bool is_undamaged(struct cluster *cl)
{
    return !group_is_beyond_repair(cl->nodes[1].group);
}

/* The entry with its configuration is deleted, and so are the terms before its start. */
static void only_node__continues_a_trimmed_log_without_its_meta_or_its_begin(void **state)
{
    (void)state;
    static const char *const faults[] = {"rm 1/meta", "rm 1/begin", "rm 1/meta"};
    c.n_founders = 1;
    c.is_only_node = true;
    c.segment_bytes = 64 << 10;
    c.retain_bytes = 128 << 10;
    assert_int_equal(cluster_start(&c, 1, &err), 0);
    cluster_propose_many(&c, 500, 50, 1000);
    assert_true(cluster_run_until(&c, has_removed_segments));
    for (unsigned i = 0; i < 3; i++) {
        const int64_t start = partition_start_offset(group_partition(c.nodes[1].group)).v;
        cluster_stop(&c, 1);
        run_in_dir(faults[i]);
        assert_int_equal(cluster_start(&c, 1, &err), 0);
        assert_false(group_recovering(c.nodes[1].group));
        cluster_propose_many(&c, 1, 1, 100);
        assert_true(cluster_run_until(&c, is_undamaged));
        assert_true(partition_start_offset(group_partition(c.nodes[1].group)).v >= start);
    }
}

static void sole_voter__waits_without_the_end_of_its_log(void **state)
{
    (void)state;
    c.n_founders = 1;
    assert_int_equal(cluster_start(&c, 1, &err), 0);
    cluster_propose_many(&c, 20, 10, 1000);
    cluster_stop(&c, 1);
    run_in_dir("truncate -s 8192 1/*.log");
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(cluster_start(&c, 1, &err), 0);
        assert_true(group_recovering(c.nodes[1].group));
        cluster_stop(&c, 1);
    }
}

static void sole_voter__does_not_begin_again_without_its_folder(void **state)
{
    (void)state;
    char text[ERROR_TEXT_MAX];
    c.n_founders = 1;
    assert_int_equal(cluster_start(&c, 1, &err), 0);
    cluster_propose_many(&c, 5, 5, 100);
    cluster_stop(&c, 1);
    wipe(1);
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(cluster_start(&c, 1, &err), 0);
        assert_true(group_is_beyond_repair(c.nodes[1].group));
        assert_int_equal(group_damage(c.nodes[1].group, text, sizeof(text)), 1);
        assert_non_null(strstr(text, "/1: its log is missing"));
        cluster_stop(&c, 1);
    }
}

static uint64_t awaited_ns;

static bool is_time_over(struct cluster *cl)
{
    return cl->clock_ns >= awaited_ns;
}

static void folder_from_a_backup__is_amnesiac_and_rejoins_with_an_empty_log(void **state)
{
    (void)state;
    cluster_start_all(&c);
    cluster_propose_many(&c, 10, 5, 100);
    cluster_await_equal(&c);
    cluster_stop(&c, 1);
    run_in_dir("cp -a 1 old");
    assert_int_equal(cluster_start(&c, 1, &err), 0);
    cluster_propose_many(&c, 10, 5, 100);
    cluster_await_equal(&c);
    awaited_ns = c.clock_ns + UINT64_C(7000000000);
    assert_true(cluster_run_until(&c, is_time_over));
    cluster_stop(&c, 1);
    run_in_dir("rm -rf 1 && mv old 1");
    assert_int_equal(cluster_start(&c, 1, &err), 0);
    assert_true(group_recovering(c.nodes[1].group));
    await_all_voters();
    cluster_await_equal(&c);
    assert_int_equal(partition_resets(group_partition(c.nodes[1].group)), 1);
}

/* Marks node 1, and restarts it before a leader can welcome it. */
static void restart_rejected(enum log_rejection reason)
{
    cluster_await_equal(&c);
    if (reason == LOG_OUTVOTED) {
        partition_reject(group_partition(c.nodes[1].group), reason);
    }
    assert_int_equal(group_recover(c.nodes[1].group, &err), 0);
    cluster_stop(&c, 1);
    assert_int_equal(cluster_start(&c, 1, &err), 0);
    const struct partition *p = group_partition(c.nodes[1].group);
    assert_int_equal(partition_rejection(p), reason);
    await_all_voters();
    cluster_await_equal(&c);
    assert_int_equal(partition_resets(p), 1);
    assert_int_equal(partition_rejection(p), LOG_NOT_REJECTED);
}

static void rejected_log__is_replaced_after_a_restart_and_kept_if_outvoted(void **state)
{
    (void)state;
    cluster_start_all(&c);
    cluster_propose_many(&c, 10, 5, 100);
    restart_rejected(LOG_OLD_COPY);
    run_in_dir("test ! -e 1/damaged");
    restart_rejected(LOG_OUTVOTED);
    run_in_dir("test -s 1/damaged/*.log.*");
}

static void founder_of_a_grown_group__does_not_continue_alone(void **state)
{
    (void)state;
    c.n_founders = 1;
    cluster_start_all(&c);
    make_a_voter(2);
    make_a_voter(3);
    cluster_await_equal(&c);
    cluster_stop(&c, 1);
    run_in_dir("rm 1/meta");
    assert_int_equal(cluster_start(&c, 1, &err), 0);
    assert_true(group_recovering(c.nodes[1].group));
    await_all_voters();
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(sole_voter__continues_without_its_meta_or_its_votes),
        TEST(sole_voter__continues_after_a_kill_during_such_a_start),
        TEST(only_node__continues_a_trimmed_log_without_its_meta_or_its_begin),
        TEST(sole_voter__waits_without_the_end_of_its_log),
        TEST(sole_voter__does_not_begin_again_without_its_folder),
        TEST(folder_from_a_backup__is_amnesiac_and_rejoins_with_an_empty_log),
        TEST(rejected_log__is_replaced_after_a_restart_and_kept_if_outvoted),
        TEST(founder_of_a_grown_group__does_not_continue_alone),
        TEST(group__bootstraps_when_all_founders_have_connected),
        TEST(replica_with_an_empty_disk__rejoins_and_regains_acknowledged_records),
        TEST(replica_with_an_empty_disk__does_not_vote),
        TEST(group_recover__makes_a_running_replica_rejoin),
        TEST(recovering_mark__survives_a_restart),
        TEST(rejoining_replica__may_crash_while_it_becomes_the_second_of_two_voters),
        TEST(replica_with_a_log_from_before_the_other_members__does_not_elect_itself),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
