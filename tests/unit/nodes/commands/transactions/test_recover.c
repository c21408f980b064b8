/* Recoveries from partitions that end at different moments. */
#include "nodes/commands/recover/recover.h"
#include "world.h"

static struct survivor_partition partitions[INPUT];
static struct torn_range torn; /* of the last recovery; all zero: none */

static int setup(void **state)
{
    for (unsigned i = 0; i < INPUT; i++) {
        partitions[i] = (struct survivor_partition){.topic = world_topics[i],
                                                    .partition = i == GROUPS_1,
                                                    .partitions = i <= GROUPS_1 ? 2 : 1};
    }
    return world_setup(state);
}

/* The survivor gets no more records of it. */
static void cut_off(enum world_log which)
{
    struct survivor_partition *p = &partitions[which];
    if (p->folder == NULL) {
        p->folder = "/survivor";
        p->end = world.logs[which].n;
        p->newest_ms = model.now_ms;
    }
}

static int recover(void)
{
    struct survivors s = {.env = model.env, .partitions = partitions, .n_partitions = INPUT};
    struct remains *remains = NULL;
    size_t cursor = 0;
    for (enum world_log i = 0; i < INPUT; i++) {
        cut_off(i);
    }
    torn = (struct torn_range){0};
    int rc = remains_read(&s, &remains, &model.err);
    if (rc != 0) {
        return rc;
    }
    if (remains_next_torn(remains, &cursor, &torn)) {
        assert_string_equal(torn.id, partitions[GROUPS_0].end > 0 ? "a" : "");
    }
    assert_false(remains_next_torn(remains, &cursor, &torn));
    rc = recover_copy(&(struct recovery){.survivors = &s, .transactions = remains}, NULL,
                      &model.err);
    remains_free(remains);
    return rc;
}

static void open_transaction__is_aborted_and_not_listed(void **state)
{
    (void)state;
    world_run(0, BEGIN);
    world_run(0, DECIDE);
    OK(recover());
    assert_int_equal(founded_commits(0), 1);
    assert_int_equal(torn.first, 0);
}

static void one_sign_of_a_commit__commits_it_everywhere(void **state)
{
    for (enum world_log witness = 0; witness < INPUT; witness++) {
        world_run(0, DECIDE);
        for (enum world_log i = 0; i < INPUT; i++) {
            if (i != witness) {
                cut_off(i);
            }
        }
        world_run(0, BEGIN);
        if (witness == TABLE) {
            world_compact(TABLE, true);
        }
        OK(recover());
        assert_int_equal(founded_commits(0), 1);
        assert_true(torn.first == 1 && torn.last == 1);
        OK(world_teardown(state));
        OK(setup(state));
    }
}

static void commits_that_a_partition_has_missed__are_listed(void **state)
{
    for (unsigned n = 0; n < 2 * INPUT; n++) {
        const unsigned n_whole = n / INPUT;
        for (unsigned i = 0; i < 3; i++) {
            if (i == n_whole) {
                cut_off((enum world_log)(n % INPUT));
            }
            world_run(0, BEGIN);
        }
        OK(recover());
        assert_int_equal(founded_outcome(0).plain, n % INPUT == PLAIN ? n_whole : 3);
        assert_int_equal(torn.first, n_whole + 1);
        assert_int_equal(torn.last, 3);
        OK(world_teardown(state));
        OK(setup(state));
    }
}

static void damage_markers(void)
{
    world.programs[1].aborts = true;
    world_run(0, DECIDE);
    world_run(1, BEGIN);
    world_run(0, BEGIN);
    world_run(0, MARK_TABLE);
    partitions[PLAIN].first_missing = 2;
    partitions[PLAIN].missing = 2;
}

static void damaged_markers__are_found_elsewhere_despite_failed_allocations(void **state)
{
    (void)state;
    damage_markers();
    for (unsigned n = 1, left = 0; left == 0; n++) {
        (void)world_fail_allocation(n);
        int rc = recover();
        left = world_fail_allocation(0);
        if (rc != WEIR_ENOMEM || left > 0) {
            OK(rc);
            assert_int_equal(founded_commits(0), 2);
            assert_int_equal(founded_commits(1), 0);
        }
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, world_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(open_transaction__is_aborted_and_not_listed),
        TEST(one_sign_of_a_commit__commits_it_everywhere),
        TEST(commits_that_a_partition_has_missed__are_listed),
        TEST(damaged_markers__are_found_elsewhere_despite_failed_allocations),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
