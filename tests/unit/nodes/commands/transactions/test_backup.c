/* The real writer copies the model while it changes, and the real restore reads that backup. */
#include <string.h>

#include "clients/backup/transactions/check.h"
#include "nodes/commands/restore/restore.h"
#include "world.h"

static struct scene {
    void (*in_pause)(void);  /* between the ends of the two partitions of `groups` */
    void (*after_cut)(void); /* once */
    void (*at_each_call)(void);
    bool lacks_leader; /* `input` */
    unsigned n_pauses, n_calls;
    uint64_t term, random;
    int64_t time_ms; /* of the restore */
    bool is_exempt;  /* `plain` */
} scene;

/* --- The source --- */

static void call(void (*hook)(void))
{
    unsigned left = world_fail_allocation(0);
    if (hook != NULL) {
        hook();
    }
    (void)world_fail_allocation(left);
}

static int describe(struct source *s, struct source_cluster *ret_cluster, struct error *err)
{
    static const struct source_topic input = {.name = "input@1", .partitions = 1};
    (void)s;
    (void)err;
    *ret_cluster = (struct source_cluster){.id = 7,
                                           .time_ms = model.now_ms,
                                           .topics = {{"groups", 2, true, false},
                                                      {"plain", 1, false, false},
                                                      {"table", 1, true, false}},
                                           .n_topics = 3,
                                           .created = &input,
                                           .n_created = 1,
                                           .last_number = 1};
    return 0;
}

static void answer(struct source_range *range)
{
    const enum world_log which = world_log_of(range->topic, range->partition);
    const struct log *log = &world.logs[which];
    call(scene.at_each_call);
    if (which == GROUPS_1 && range->pause == PAUSE_NONE && world.programs[1].is_paused) {
        call(scene.in_pause);
    }
    range->status = which == INPUT && scene.lacks_leader ? WEIR_ETIMEOUT : 0;
    range->start = log->start;
    range->end = log->n;
    range->has_transactions =
        which <= GROUPS_1 ? world.programs[which].txn.serial > 0 : open_table_is_used(&log->open);
    range->stamp = (struct pause_stamp){scene.term, (uint64_t)log->compacted};
    range->tombstones_ms = log->tombstones_ms;
    scene.n_pauses += range->pause != PAUSE_NONE;
    if (range->pause == PAUSE_COMMITS || range->pause == RESUME_COMMITS) {
        world.programs[range->partition].is_paused = range->pause == PAUSE_COMMITS;
        range->stamp.progress = world.programs[range->partition].commits;
    }
}

static int bounds(struct source *s, struct source_range *ranges, size_t n, struct error *err)
{
    (void)s;
    (void)err;
    for (size_t i = 0; i < n; i++) {
        answer(&ranges[i]);
    }
    if (ranges[0].pause == RESUME_COMMITS) {
        call(scene.after_cut);
        scene.after_cut = NULL;
    }
    return 0;
}

static int read_entries(struct source *s, const struct source_range *range, struct bytes *out,
                        struct error *err)
{
    const struct log *log = &world.logs[world_log_of(range->topic, range->partition)];
    (void)s;
    call(scene.at_each_call);
    assert_true(range->start >= log->start && range->end <= log->n);
    bytes_reset(out);
    for (int64_t i = range->start; i < range->end && i < range->start + 32; i++) {
        bytes_put(out, log->entries[i].bytes, log->entries[i].len);
    }
    return bytes_error(out) == 0 ? 0 : error_set(err, WEIR_ENOMEM, "out of memory");
}

static int setup(void **state)
{
    static struct source_ops ops = {.describe = describe, .bounds = bounds, .read = read_entries};
    OK(world_setup(state));
    ops.now_ms = model.source.ops->now_ms;
    model.source.ops = &ops;
    fault_env_advance(model.env, 1); /* at time 0, a restore reports each batch */
    scene = (struct scene){.time_ms = BACKUP_NEWEST};
    return 0;
}

static void start_again(void **state)
{
    OK(world_teardown(state));
    OK(setup(state));
}

/* --- The restore --- */

static int try_restore(struct backup *b)
{
    struct restore r = {.env = model.env, .backup = b, .info = backup_info(b)};
    r.facts.time_ms = scene.time_ms;
    r.reported_ns = env_now_ns(model.env);
    if (scene.is_exempt) {
        OK(names_put(&r.facts.exempt, "topic:plain", 0));
    }
    int rc = transactions_read(&r, &model.err);
    for (unsigned i = 0; rc == 0 && i < INPUT; i++) {
        rc = topic_restore(&r, &r.info->partitions[i], &model.err);
    }
    transactions_close(&r);
    restore_facts_close(&r.facts);
    return rc;
}

static void restore(void)
{
    struct backup *b = model_open();
    OK(backup_check_files(b, NULL, NULL, &model.err));
    OK(backup_check_transactions(b, &model.err));
    OK(try_restore(b));
    backup_close(b);
}

#define EXPECT(a, b)                                                                               \
    do {                                                                                           \
        restore();                                                                                 \
        assert_int_equal(founded_commits(0), a);                                                   \
        assert_int_equal(founded_commits(1), b);                                                   \
    } while (0)

static void commit(void)
{
    world_run(0, BEGIN);
}

static void back_up_one_commit(void)
{
    commit();
    model_pass(1);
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

static void change_coordinator(void)
{
    scene.term++;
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

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, world_teardown)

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
        TEST(failed_allocation__in_a_pass__tears_nothing),
        TEST(failed_allocation__in_a_restore__is_reported),
        TEST(any_schedule__restores_the_commits_up_to_one_moment),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
