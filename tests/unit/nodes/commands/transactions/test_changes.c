/* Backups of transactions whose topics are deleted, or get another policy. */
#include <stdio.h>

#include "clients/backup/files.h"
#include "clients/backup/reader_priv.h"
#include "clients/backup/transactions/check.h"
#include "steps.h"

/* --- Deleted topics --- */

static void delete_input_and_spoil_next_cuts(void)
{
    scene.is_input_deleted = true;
    scene.in_pause = change_coordinator;
}

static int64_t cut_ms(void)
{
    struct backup *b = model_open();
    const int64_t ms = backup_info(b)->cut_ms;
    backup_close(b);
    return ms;
}

/* True if the pass that meets the deletion gets a cut. A later one always does. */
static bool delete_in_pass(void (**hook)(void))
{
    back_up_one_commit();
    const int64_t earlier_ms = cut_ms();
    feed(2);
    commit();
    *hook = delete_input_and_spoil_next_cuts;
    int rc = model_try_pass();
    assert_int_equal(rc, cut_ms() == earlier_ms ? WEIR_EUNAVAILABLE : 0);
    scene.in_pause = NULL;
    model_pass(1000);
    assert_int_equal(cut_ms(), model.now_ms);
    return rc == 0;
}

static void deleted_output__voids_the_cut(void **state)
{
    (void)state;
    world.writes_input = true;
    assert_false(delete_in_pass(&scene.before_read));
    EXPECT(2, 0);
}

static void deleted_input__voids_the_cut(void **state)
{
    (void)state;
    world.reads_input = true;
    assert_false(delete_in_pass(&scene.before_read));
}

static void deleted_positions__void_the_cut(void **state)
{
    (void)state;
    scene.is_input_compacted = true;
    assert_false(delete_in_pass(&scene.before_read));
}

static void deleted_topic__that_no_transaction_uses__keeps_the_cut(void **state)
{
    (void)state;
    assert_true(delete_in_pass(&scene.before_read));
}

static void deletion__before_the_ends__keeps_the_cut(void **state)
{
    (void)state;
    world.writes_input = true;
    assert_true(delete_in_pass(&scene.after_cut));
}

/* --- Policies --- */

/* The backup gets a batch whose abort marker is then removed. Two commits follow. */
static void lose_marker_and_stop_compacting(void)
{
    world.programs[1].aborts = true;
    world_run(1, DECIDE);
    model_pass(1);
    world_run(1, BEGIN);
    world_compact(TABLE, true);
    scene.is_table_plain = true;
    commit();
    commit();
}

static unsigned restored_records(void)
{
    const struct log *log = &world.founded[TABLE];
    struct batch_record r;
    unsigned n = 0;
    for (int64_t i = 0; i < log->n; i++) {
        n += entry_record(&log->entries[i], &r);
    }
    return n;
}

static void former_compaction__leads_to_a_copy_with_all_versions(void **state)
{
    (void)state;
    lose_marker_and_stop_compacting();
    for (unsigned i = 0; i < 3; i++) {
        model_pass(i == 0 ? 1 : 20 * DAY_MS);
        EXPECT(2, 0);
        assert_int_equal(restored_records(), 2);
        model_stop();
    }
}

static void batch_without_marker__stays_hidden_under_any_policy(void **state)
{
    (void)state;
    lose_marker_and_stop_compacting();
    world.logs[TABLE].tombstones_ms = 0; /* so there is no fresh copy */
    model_pass(1);
    struct backup *b = model_open();
    OK(try_restore(b));
    backup_close(b);
    assert_int_equal(restored_records(), 2);
}

static void copy_of_a_plain_topic__ends_an_older_restore(void **state)
{
    (void)state;
    scene.is_table_plain = true;
    back_up_one_commit();
    struct backup *b = model_open();
    const struct backup_partition *table = backup_partition(b, "table", 0);
    struct transaction_scan scan = {0};
    commit();
    world_compact(TABLE, true);
    model_pass(20 * DAY_MS);
    for (unsigned i = 0; i < 2; i++) { /* before and after it has loaded the new manifest */
        assert_int_equal(backup_scan_transactions(b, table, 0, &scan, &model.err),
                         WEIR_EUNAVAILABLE);
    }
    transaction_scan_close(&scan);
    backup_close(b);
}

/* Of `table`: its first copy, or else its last extent. The next pass notices it. */
static void lose_file(void)
{
    char path[256];
    struct backup *b = model_open();
    const struct stream *s = manifest_stream(&b->m, "table", 0);
    const struct extents *list = s->points[0].copy.n > 0 ? &s->points[0].copy : &s->extents;
    (void)snprintf(path, sizeof(path), "/backup/%s",
                   files_data_name(list->at[list->n - 1].file).text);
    backup_close(b);
    model_stop();
    fault_env_remove(model.env, path);
}

static void lost_copy__is_replaced_under_any_policy(void **state)
{
    (void)state;
    back_up_one_commit();
    model_pass(20 * DAY_MS);
    scene.is_table_plain = true;
    lose_file();
    model_pass(HOUR_MS);
    EXPECT(1, 0);
}

static void lost_marker__leads_to_a_copy_under_any_policy(void **state)
{
    (void)state;
    world_run(0, DECIDE);
    model_pass(1);
    back_up_one_commit();
    world_compact(TABLE, true);
    scene.is_table_plain = true;
    lose_file();
    back_up_one_commit();
    EXPECT(2, 0);
}

static void commit_and_start_compacting(void)
{
    commit();
    scene.is_table_plain = false;
    world_compact(TABLE, false);
}

static void compaction__that_begins_in_a_pass__repeats_it(void **state)
{
    (void)state;
    scene.is_table_plain = true;
    back_up_one_commit();
    commit();
    scene.before_read = commit_and_start_compacting;
    model_pass(1);
    EXPECT(3, 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, scene_setup, world_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(deleted_output__voids_the_cut),
        TEST(deleted_input__voids_the_cut),
        TEST(deleted_positions__void_the_cut),
        TEST(deleted_topic__that_no_transaction_uses__keeps_the_cut),
        TEST(deletion__before_the_ends__keeps_the_cut),
        TEST(former_compaction__leads_to_a_copy_with_all_versions),
        TEST(batch_without_marker__stays_hidden_under_any_policy),
        TEST(copy_of_a_plain_topic__ends_an_older_restore),
        TEST(lost_copy__is_replaced_under_any_policy),
        TEST(lost_marker__leads_to_a_copy_under_any_policy),
        TEST(compaction__that_begins_in_a_pass__repeats_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
