#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "consensus/group.h"
#include "nodes/broker/topics/in_sync.h"

static struct in_sync set;
static struct group_member members[2];
static struct in_sync_leader leader;

static int setup(void **state)
{
    (void)state;
    set = (struct in_sync){0};
    for (uint32_t i = 0; i < 2; i++) {
        members[i] = (struct group_member){.id = i + 1, .role = GROUP_VOTER, .connected = true};
    }
    leader = (struct in_sync_leader){
        .id = 1, .term = 1, .has_records = true, .members = members, .n_members = 2};
    return 0;
}

static bool is_listed(uint64_t match, uint64_t commit, uint64_t now_ns)
{
    members[1].match = LOG_INDEX(match);
    leader.commit = LOG_INDEX(commit);
    (void)in_sync_review(&set, &leader, now_ns);
    assert_true(cluster_ids_have(&set.nodes, 1));
    return cluster_ids_have(&set.nodes, 2);
}

static void follower__enters_under_load_and_leaves_when_it_stalls(void **state)
{
    (void)state;
    assert_false(is_listed(99, 100, 0));
    assert_true(is_listed(190, 200, 1));
    assert_true(is_listed(190, 300, IN_SYNC_LAG_NS));
    assert_true(is_listed(190, 300, 2 * IN_SYNC_LAG_NS - 1));
    assert_false(is_listed(299, 300, 2 * IN_SYNC_LAG_NS));
    assert_true(is_listed(300, 300, 2 * IN_SYNC_LAG_NS + 1));
}

static void follower__stays_with_a_new_leader_but_not_with_a_new_link(void **state)
{
    (void)state;
    assert_true(is_listed(100, 100, 0));
    leader.term++;
    assert_true(is_listed(0, 101, IN_SYNC_LAG_NS));
    assert_false(in_sync_review(&set, &leader, IN_SYNC_LAG_NS));
    in_sync_drop(&set, 2);
    assert_true(in_sync_review(&set, &leader, IN_SYNC_LAG_NS));
    assert_false(is_listed(100, 101, IN_SYNC_LAG_NS));
    members[1].is_unconfirmed = true;
    assert_false(is_listed(101, 101, IN_SYNC_LAG_NS));
}

static void empty_partition__has_all_connected_voters(void **state)
{
    (void)state;
    leader.has_records = false;
    assert_true(is_listed(0, 2, 0));
    members[1].role = GROUP_LEARNER;
    assert_false(is_listed(2, 2, 1));
    members[1] = (struct group_member){.id = 2, .role = GROUP_VOTER};
    assert_false(is_listed(2, 2, 2));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(follower__enters_under_load_and_leaves_when_it_stalls, setup),
        cmocka_unit_test_setup(follower__stays_with_a_new_leader_but_not_with_a_new_link, setup),
        cmocka_unit_test_setup(empty_partition__has_all_connected_voters, setup),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
