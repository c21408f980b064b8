/* The real writer copies the model while it changes, and the real restore reads that backup. */
#include <string.h>

#include "clients/backup/reader_priv.h"
#include "clients/backup/transactions/check.h"
#include "nodes/commands/restore/restore.h"
#include "steps.h"

static void start_again(void **state)
{
    OK(world_teardown(state));
    OK(scene_setup(state));
}

/* --- The cut --- */

static void cluster_without_transactions__is_not_paused(void **state)
{
    size_t size = 0;
    (void)state;
    world_commit_plainly(0, 5);
    model_pass(1);
    model_pass(DAY_MS);
    assert_int_equal(scene.n_pauses, 0);
    assert_int_equal(load_le32(fault_env_data(model.env, "/backup/manifest", &size) + 8), 2);
    restore();
    assert_int_equal(world.founded[GROUPS_1].n, 1);
}

static void transaction__commits_from_its_decision_on(void **state)
{
    (void)state;
    for (unsigned aborts = 0; aborts < 2; aborts++) {
        world.programs[0].aborts = aborts;
        world.programs[0].changes_id = true;
        do {
            world_step(0);
            model_pass(1);
            EXPECT(world.programs[0].commits, 0);
        } while (world.programs[0].step != BEGIN);
    }
}

static void commit_with_new_ids(void)
{
    commit();
    world.programs[0].changes_id = true;
    commit();
    commit();
    world_run(1, BEGIN);
}

static void late_commits__are_aborted_until_the_next_pass(void **state)
{
    (void)state;
    back_up_one_commit();
    world_run(0, DECIDE);
    scene.after_cut = commit_with_new_ids;
    model_pass(1);
    EXPECT(1, 0);
    assert_int_equal(world.founded[PLAIN].n, world.logs[PLAIN].n);
    struct backup *earlier = model_open();
    model_stop();
    model_pass(1);
    EXPECT(4, 1);
    OK(try_restore(earlier));
    assert_int_equal(founded_commits(0), 1);
    backup_close(earlier);
}

static void pending_offset__yields_to_a_later_commit(void **state)
{
    (void)state;
    world_run(0, MARK_PLAIN);
    world_commit_plainly(0, 9);
    model_pass(1);
    restore();
    assert_int_equal(founded_outcome(0).offset, 9);
}

static void finish_and_begin(void)
{
    while (world.programs[1].step != DECIDE) {
        world_step(1);
    }
}

static void commit__keeps_its_offset_if_it_finishes_in_the_pause(void **state)
{
    (void)state;
    world_run(1, MARK_PLAIN);
    scene.in_pause = finish_and_begin;
    model_pass(1);
    EXPECT(0, 1);
}

static void expire_pause(void)
{
    world.programs[0].is_paused = false;
    commit();
    scene.n_calls++;
}

static void interrupted_pause__keeps_the_earlier_cut(void **state)
{
    (void)state;
    back_up_one_commit();
    for (unsigned i = 1; i <= 2; i++) {
        scene.in_pause = i == 1 ? expire_pause : change_coordinator;
        assert_int_equal(model_try_pass(), WEIR_EUNAVAILABLE);
        assert_non_null(strstr(model.err.text, "pause of commits"));
        assert_int_equal(scene.n_calls, 3 * i);
        EXPECT(1, 0);
    }
    scene.in_pause = NULL;
    model_pass(1);
    EXPECT(4, 0);
}

static void partition_without_leader__keeps_the_earlier_cut(void **state)
{
    (void)state;
    back_up_one_commit();
    scene.after_cut = commit;
    model_pass(1);
    scene.lacks_leader = true;
    for (unsigned i = 0; i < 3; i++) {
        commit();
        model.now_ms += 10 * DAY_MS;
        assert_int_equal(model_try_pass(), WEIR_EUNAVAILABLE);
        EXPECT(1, 0);
    }
    scene.lacks_leader = false;
    model_pass(1);
    EXPECT(5, 0);
}

/* --- Compaction and deletion --- */

static void commit_and_compact_table(void)
{
    commit();
    world_compact(TABLE, false);
}

static void commit_and_compact_groups(void)
{
    commit();
    world_compact(GROUPS_0, false);
    world_compact(GROUPS_1, false);
}

static void compaction_behind_the_cut__repeats_the_pass(void **state)
{
    (void)state;
    back_up_one_commit();
    for (unsigned i = 1; i <= 2; i++) {
        commit();
        scene.after_cut = i == 1 ? commit_and_compact_table : commit_and_compact_groups;
        model_pass(1);
        EXPECT(1 + 2 * i, 0);
    }
}

static void fresh_copy__keeps_what_only_open_or_aborted_records_replace(void **state)
{
    (void)state;
    back_up_one_commit();
    commit();
    world.programs[0].aborts = true;
    commit();
    world_run(0, DECIDE);
    model_pass(20 * DAY_MS);
    EXPECT(2, 0);
    assert_int_equal(world.founded[TABLE].n, 2 + 4); /* batches and markers */
    struct backup *b = model_open();
    assert_int_equal(backup_info(b)->oldest_ms, model.now_ms);
    backup_close(b);
}

static void commit_and_spoil_next_cuts(void)
{
    commit();
    scene.in_pause = change_coordinator;
}

static void fresh_copy__counts_only_from_the_next_cut_on(void **state)
{
    (void)state;
    back_up_one_commit();
    scene.after_cut = commit_and_spoil_next_cuts;
    model.now_ms += 20 * DAY_MS;
    assert_int_equal(model_try_pass(), WEIR_EUNAVAILABLE);
    EXPECT(1, 0);
    scene.in_pause = NULL;
    model_stop();
    model_pass(1);
    EXPECT(2, 0);
}

static void removed_markers__lead_to_a_fresh_copy(void **state)
{
    (void)state;
    world.programs[1].aborts = true;
    world_run(0, DECIDE);
    world_run(1, DECIDE);
    model_pass(1);
    const int64_t first_ms = model.now_ms;
    commit();
    world_run(1, BEGIN);
    world_compact(TABLE, true);
    model_pass(1);
    EXPECT(1, 0);
    scene.time_ms = first_ms;
    EXPECT(1, 0);
}

static void verify__finds_a_missing_marker(void **state)
{
    (void)state;
    world_run(0, DECIDE);
    model_pass(1);
    commit();
    world_compact(TABLE, true);
    world.logs[TABLE].tombstones_ms = 0;
    back_up_one_commit();
    struct backup *b = model_open();
    assert_int_equal(backup_check_transactions(b, &model.err), WEIR_ECORRUPT);
    assert_non_null(strstr(model.err.text, "table-0: the transaction at offset 0"));
    backup_close(b);
}

static void delete_and_commit(void)
{
    world.logs[PLAIN].start = world.logs[PLAIN].n;
    commit();
}

static void deletion_behind_the_cut__loses_nothing_before_it(void **state)
{
    (void)state;
    back_up_one_commit();
    scene.after_cut = delete_and_commit;
    model_pass(1);
    EXPECT(1, 0);
    commit();
    scene.after_cut = delete_and_commit; /* now of records that the backup lacks */
    model_pass(1);
    EXPECT(4, 0);
    assert_int_equal(world.founded[PLAIN].start, 6);
}

static void exempt_records__stay_hidden_without_their_marker(void **state)
{
    (void)state;
    commit();
    world.programs[1].aborts = true;
    world_run(1, DECIDE);
    model_pass(1);
    world_run(1, BEGIN);
    delete_and_commit();
    model_pass(1);
    scene.is_exempt = true;
    EXPECT(2, 0);
    assert_int_equal(world.founded[PLAIN].start, 0);
}

static void topic_that_is_gone__commits_nothing_without_a_marker(void **state)
{
    (void)state;
    commit();
    world_run(0, WRITE_TABLE); /* more records may follow in `plain` */
    model_pass(1);
    commit();
    scene.is_plain_gone = true;
    model_pass(1);
    restore();
    assert_int_equal(founded_outcome(0).plain, 1);
    assert_int_equal(founded_outcome(0).table, 2);
    scene.is_plain_gone = false;
    world_run(0, MARK_PLAIN);
    model_pass(1);
    EXPECT(3, 0);
}

/* --- Input without transactions --- */

static const struct source_topic read_input = {.name = "in", .partitions = 1};

static void purge(void)
{
    world.logs[INPUT].start = world.programs[0].commits;
}

static void commit_and_purge(void)
{
    commit();
    purge();
}

static void decide_and_purge(void)
{
    world_run(0, MARK_PLAIN);
    purge();
}

static int count_records(void *data, const struct batch_record *records, unsigned n)
{
    (void)records;
    *(int64_t *)data += n;
    return 0;
}

static int64_t records_of(struct backup *b, const struct backup_partition *p)
{
    int64_t n = 0;
    OK(backup_records(b, p, p->whole_from, count_records, &n, &model.err));
    return n;
}

static void expect_input(int64_t from, int64_t to)
{
    struct backup *b = model_open();
    const struct backup_partition *p = backup_partition(b, scene.twin.name, 0);
    assert_int_equal(p->whole_from, from);
    assert_int_equal(p->end, to);
    assert_int_equal(records_of(b, p), to - from);
    backup_close(b);
}

static void pass_without_cut(int64_t after_ms)
{
    model.now_ms += after_ms;
    scene.in_pause = change_coordinator;
    assert_int_equal(model_try_pass(), WEIR_EUNAVAILABLE);
    scene.in_pause = NULL;
}

static void input__that_a_late_commit_deletes__is_restored(void **state)
{
    (void)state;
    scene.twin = read_input;
    feed(3);
    back_up_one_commit();
    scene.after_cut = commit_and_purge;
    model_pass(1);
    EXPECT(1, 0);
    expect_input(0, 3);
    model_pass(1);
    expect_input(2, 3);
}

static void input__that_is_deleted_before_its_copy__repeats_the_pass(void **state)
{
    (void)state;
    scene.twin = read_input;
    feed(1);
    back_up_one_commit();
    for (unsigned n = 2; n <= 3; n++) {
        feed(1);
        world_run(0, DECIDE);
        scene.after_cut = n == 2 ? commit_and_purge : decide_and_purge;
        model_pass(1);
        EXPECT(n, 0);
        expect_input(n, n);
    }
}

static void input__stays_whole_for_an_earlier_cut(void **state)
{
    (void)state;
    scene.twin = read_input;
    feed(2);
    back_up_one_commit();
    commit_and_purge();
    feed(1);
    pass_without_cut(20 * DAY_MS);
    expect_input(0, 3);
    feed(2);
    commit();
    commit_and_purge(); /* a gap */
    pass_without_cut(20 * DAY_MS);
    EXPECT(1, 0);
    expect_input(0, 3);
    model_pass(1);
    expect_input(4, 5);
}

static void consume_plainly_and_purge(void)
{
    feed(2);
    world.logs[INPUT].start = world.logs[INPUT].n;
    world_commit_plainly(1, world.logs[INPUT].n);
    scene.n_calls++;
}

static void deletions__that_no_transaction_has_read__keep_the_cut(void **state)
{
    (void)state;
    scene.twin = read_input;
    feed(1);
    commit_and_purge();
    model_pass(1);
    scene.in_pause = consume_plainly_and_purge;
    model_pass(1);
    assert_int_equal(scene.n_calls, 1);
    expect_input(3, 3);
}

static void process_and_purge_all(void)
{
    feed(1);
    world.logs[PLAIN].start = world.logs[PLAIN].n;
    commit_and_purge();
}

/* As Kafka Streams: every third pass meets a deletion, before or behind its cut. */
static void regular_deletions__leave_a_cut_in_each_interval(void **state)
{
    (void)state;
    scene.twin = read_input;
    for (unsigned i = 0; i < 12; i++) {
        feed(1);
        commit();
        if (i % 6 == 3) {
            process_and_purge_all();
        }
        scene.after_cut = i % 6 == 0 ? process_and_purge_all : NULL;
        model_pass(10000);
        EXPECT(world.programs[0].commits, 0);
    }
}

static void held_records__keep_the_cut_of_a_short_or_long_pass(void **state)
{
    for (unsigned is_long = 0; is_long < 2; is_long++) {
        start_again(state);
        scene.twin = read_input;
        scene.holds = true;
        feed(1);
        back_up_one_commit();
        feed(1);
        commit();
        scene.read_ms = is_long ? 15000 : 0;
        scene.after_cut = process_and_purge_all;
        model_pass(1);
        EXPECT(2, 0); /* a repeated pass would have the third commit */
        expect_input(0, 3);
    }
}

/* --- Passes without a cut --- */

static void first_pass_without_cut__is_refused(void **state)
{
    (void)state;
    commit();
    pass_without_cut(1);
    struct backup *b = model_open();
    struct restore r = {.info = backup_info(b)};
    assert_int_equal(backup_check_transactions(b, &model.err), WEIR_ECORRUPT);
    assert_int_equal(transactions_check_cut(&r, &model.err), WEIR_ERANGE);
    r.ignores_missing_cut = true;
    OK(transactions_check_cut(&r, &model.err));
    OK(try_restore(b));
    assert_int_equal(founded_commits(0), 0);
    backup_close(b);
    model_pass(1);
    EXPECT(1, 0);
}

static void old_cut__keeps_its_time(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 2; i++) { /* the first one is from before any transaction */
        model_pass(HOUR_MS);
        const int64_t cut_ms = model.now_ms;
        model_stop();
        commit();
        pass_without_cut(HOUR_MS);
        struct backup *b = model_open();
        assert_int_equal(backup_info(b)->cut_ms, cut_ms);
        assert_int_equal(backup_info(b)->newest_ms, model.now_ms);
        backup_close(b);
    }
}

static void expect_points(const char *topic, size_t n_points, size_t n_copies)
{
    struct backup *b = model_open();
    const struct stream *s = manifest_stream(&b->m, topic, 0);
    assert_int_equal(s->n_points, n_points);
    for (size_t i = 0; i < n_points; i++) {
        n_copies -= s->points[i].copy.n > 0;
    }
    assert_int_equal(n_copies, 0);
    backup_close(b);
}

static void commit_and_remove_markers(void)
{
    commit();
    world_compact(TABLE, true);
}

static void markers_that_keep_vanishing__cost_one_copy_of_their_partition(void **state)
{
    (void)state;
    back_up_one_commit();
    scene.before_cut = commit_and_remove_markers;
    assert_int_equal(model_try_pass(), WEIR_EUNAVAILABLE);
    expect_points("groups", 1, 0);
    expect_points("table", 2, 1);
    EXPECT(1, 0);
    scene.before_cut = NULL;
    model_pass(1);
    EXPECT(world.programs[0].commits, 0);
}

static void copy_between_checkpoints__is_no_floor(void **state)
{
    (void)state;
    back_up_one_commit();
    commit_and_compact_groups();
    world.logs[GROUPS_0].tombstones_ms = model.now_ms;
    model_pass(2 * HOUR_MS);
    expect_points("groups", 2, 1);
    model_pass(14 * DAY_MS - HOUR_MS);
    struct backup *b = model_open();
    assert_int_equal(backup_info(b)->oldest_ms, model.now_ms);
    backup_close(b);
    EXPECT(2, 0);
}

static void old_cut__delays_only_the_expiry_of_its_topics(void **state)
{
    (void)state;
    scene.twin = (struct source_topic){.name = "meta", .partitions = 1, .compacted = true};
    feed(1);
    back_up_one_commit();
    for (unsigned i = 0; i < 3; i++) {
        feed(1);
        commit();
        pass_without_cut(20 * DAY_MS);
        expect_points("meta", 1, 1);
        expect_points("table", 2 + i, 1);
        EXPECT(1, 0);
    }
    struct backup *b = model_open();
    assert_int_equal(records_of(b, backup_partition(b, "meta", 0)), 1);
    model_pass(1);
    expect_points("table", 1, 1);
    EXPECT(4, 0);
    for (unsigned i = 0; i < 2; i++) { /* before and after it has loaded the new manifest */
        assert_int_equal(try_restore(b), WEIR_EUNAVAILABLE);
    }
    backup_close(b);
}

static void deleted_topic__leaves_with_the_records_behind_its_end(void **state)
{
    (void)state;
    feed(1);
    back_up_one_commit();
    feed(2);
    commit_and_purge();
    pass_without_cut(1);
    scene.is_input_deleted = true;
    pass_without_cut(20 * DAY_MS);
    pass_without_cut(1);
    struct backup *b = model_open();
    assert_null(backup_partition(b, "input@1", 0));
    backup_close(b);
}

/* --- Faults and schedules --- */

static void failed_allocation__in_a_pass__tears_nothing(void **state)
{
    for (unsigned n = 1, left = 0; left == 0; n++) {
        start_again(state);
        back_up_one_commit();
        world_run(1, MARK_TABLE);
        scene.after_cut = commit;
        model.now_ms += 20 * DAY_MS;
        (void)world_fail_allocation(n);
        int rc = model_try_pass();
        left = world_fail_allocation(0);
        assert_true(rc == 0 || left == 0);
        restore();
        assert_in_range(founded_commits(0) + founded_commits(1), rc == 0 ? 3 : 1, 3);
    }
}

static void failed_allocation__in_a_restore__is_reported(void **state)
{
    (void)state;
    world_run(0, MARK_TABLE);
    world_run(1, DECIDE);
    model_pass(1);
    struct backup *b = model_open();
    for (unsigned n = 1, left = 0; left == 0; n++) {
        (void)world_fail_allocation(n);
        int rc = try_restore(b);
        left = world_fail_allocation(0);
        if (rc != WEIR_ENOMEM || left > 0) {
            OK(rc);
            assert_true(founded_commits(0) == 1 && founded_commits(1) == 0);
        }
    }
    backup_close(b);
}

static unsigned draw(unsigned n)
{
    scene.random = scene.random * 6364136223846793005U + 1442695040888963407U;
    return (unsigned)(scene.random >> 33U) % n;
}

static void do_anything(void)
{
    for (unsigned n = draw(5); n > 0 && world.n_commits < 100; n--) {
        const unsigned i = draw(PROGRAMS);
        struct program *p = &world.programs[i];
        if (p->step == BEGIN) {
            p->aborts = draw(4) == 0;
            p->changes_id = draw(4) == 0;
        }
        p->is_paused = p->is_paused && draw(8) != 0;
        world_step(i);
    }
    if (draw(30) == 0) {
        world_compact(draw(2) == 0 ? TABLE : (enum world_log)draw(2), false);
    }
}

static void any_schedule__restores_the_commits_up_to_one_moment(void **state)
{
    for (unsigned seed = 0; seed < 12; seed++) {
        int64_t required = 0;
        start_again(state);
        scene.random = seed;
        scene.at_each_call = do_anything;
        for (unsigned pass = 0; pass < 6; pass++) {
            const unsigned before = world.n_commits;
            model.now_ms += draw(3) == 0 ? 8 * DAY_MS : 1;
            scene.lacks_leader = draw(8) == 0;
            required = model_try_pass() == 0 ? before : required;
            restore();
            int64_t of_second = founded_commits(1), all = founded_commits(0) + of_second;
            assert_in_range(all, required, world.n_commits);
            for (int64_t i = 0; i < all; i++) {
                of_second -= world.order[i];
            }
            assert_int_equal(of_second, 0);
            if (draw(3) == 0) {
                model_stop();
                world_compact(TABLE, true);
            }
        }
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, scene_setup, world_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(cluster_without_transactions__is_not_paused),
        TEST(transaction__commits_from_its_decision_on),
        TEST(late_commits__are_aborted_until_the_next_pass),
        TEST(pending_offset__yields_to_a_later_commit),
        TEST(commit__keeps_its_offset_if_it_finishes_in_the_pause),
        TEST(interrupted_pause__keeps_the_earlier_cut),
        TEST(partition_without_leader__keeps_the_earlier_cut),
        TEST(compaction_behind_the_cut__repeats_the_pass),
        TEST(fresh_copy__keeps_what_only_open_or_aborted_records_replace),
        TEST(fresh_copy__counts_only_from_the_next_cut_on),
        TEST(removed_markers__lead_to_a_fresh_copy),
        TEST(verify__finds_a_missing_marker),
        TEST(deletion_behind_the_cut__loses_nothing_before_it),
        TEST(exempt_records__stay_hidden_without_their_marker),
        TEST(topic_that_is_gone__commits_nothing_without_a_marker),
        TEST(input__that_a_late_commit_deletes__is_restored),
        TEST(input__that_is_deleted_before_its_copy__repeats_the_pass),
        TEST(input__stays_whole_for_an_earlier_cut),
        TEST(deletions__that_no_transaction_has_read__keep_the_cut),
        TEST(regular_deletions__leave_a_cut_in_each_interval),
        TEST(held_records__keep_the_cut_of_a_short_or_long_pass),
        TEST(first_pass_without_cut__is_refused),
        TEST(old_cut__keeps_its_time),
        TEST(markers_that_keep_vanishing__cost_one_copy_of_their_partition),
        TEST(copy_between_checkpoints__is_no_floor),
        TEST(old_cut__delays_only_the_expiry_of_its_topics),
        TEST(deleted_topic__leaves_with_the_records_behind_its_end),
        TEST(failed_allocation__in_a_pass__tears_nothing),
        TEST(failed_allocation__in_a_restore__is_reported),
        TEST(any_schedule__restores_the_commits_up_to_one_moment),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
