/* Passes, merging, retention and gaps. */
#include <string.h>

#include "clients/backup/files.h"
#include "model.h"

static void append_everywhere(void)
{
    model_append(CHAT, "room", 40);
    model_append(LEDGER, "mara", 20);
    model_append(PRIVATE, "email/mara", 30);
}

static struct manifest stored_manifest(void)
{
    struct manifest m = {0};
    assert_int_equal(files_load_manifest(model.target, &m, &model.err), 0);
    return m;
}

/* The first offset in the partition's own files, whatever the reader would skip. */
static int64_t first_stored(enum model_topic topic)
{
    struct manifest m = stored_manifest();
    const struct stream *s = manifest_stream(&m, model_topics[topic], 0);
    int64_t first = s->extents.n > 0 ? s->extents.at[0].from : s->copied;
    manifest_close(&m);
    return first;
}

static void pass__copies_only_what_is_new(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 20; i++) {
        model_append(CHAT, "room", 1u << 20);
    }
    model_pass(0);
    size_t before = model_files("/data")->bytes;
    model_stop();
    append_everywhere();
    model_pass(10000);
    assert_in_range(writer_progress(model.writer)->record_bytes, 1, 1000);
    assert_in_range(model_files("/data")->bytes, before, before + 1000);
    assert_non_null(strstr(model.report, "\"chat\":[21]"));
    assert_non_null(strstr(model.report, "\"complete_age_ms\":0"));
    model_check_all();
}

static void many_passes__leave_few_files_and_a_small_manifest(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 1500; i++) {
        size_t size = 0;
        append_everywhere();
        model_pass(i < 1000 ? 10000 : 36 * HOUR_MS); /* two years */
        model.logs[CHAT].start = i > 1000 ? i - 5 : 0;
        assert_in_range(model_files("")->n, 3, 80);
        assert_non_null(fault_env_data(model.env, "/backup/manifest", &size));
        assert_in_range(size, 1, 6000);
    }
    model_check_all();
    assert_int_equal(first_stored(LEDGER), 0);
    assert_in_range(first_stored(CHAT), 1480, 1495);
}

static int64_t end_of(const char *topic, uint32_t partition)
{
    struct backup *b = model_open();
    const struct backup_partition *p = backup_partition(b, topic, partition);
    int64_t end = p != NULL ? p->end : -1;
    backup_close(b);
    return end;
}

static void created_topics__grow_and_leave_within_the_retention(void **state)
{
    (void)state;
    model.created[0] = (struct source_topic){.name = "a@1", .partitions = 1, .compacted = true};
    model.created[1] = (struct source_topic){.name = "b@2", .partitions = 1};
    model.n_created = model.last_number = 2;
    append_everywhere();
    model_pass(0);
    model.created[0].partitions = 2;
    append_everywhere();
    model_pass(DAY_MS);
    assert_int_equal(end_of("a@1", 1), 2);
    assert_int_equal(end_of("b@2", 0), 2);

    model.created[0] = (struct source_topic){.name = "a@3", .partitions = 1};
    model.last_number = 3;
    for (unsigned day = 1; day <= 16; day++) {
        append_everywhere();
        model_pass(DAY_MS);
        assert_true(day > 12 || end_of("a@1", 1) == 2);
    }
    assert_int_equal(end_of("a@1", 0), -1);
    assert_int_equal(end_of("a@3", 0), 18);
    assert_int_equal(end_of("b@2", 0), 18);
    model_check_all();
}

static void backup_partition__finds_each_partition_and_no_other(void **state)
{
    (void)state;
    model.created[0] = (struct source_topic){.name = "a@1", .partitions = 3};
    model.created[1] = (struct source_topic){.name = "b@2", .partitions = 2};
    model.n_created = model.last_number = 2;
    model_pass(0);
    struct backup *b = model_open();
    const struct backup_info *info = backup_info(b);
    assert_int_equal(info->n_partitions, MODEL_TOPICS + 5);
    for (unsigned i = 0; i < info->n_partitions; i++) {
        const struct backup_partition *p = &info->partitions[i];
        assert_ptr_equal(backup_partition(b, p->topic, p->partition), p);
        assert_null(backup_partition(b, p->topic, p->n_partitions));
    }
    assert_null(backup_partition(b, "a", 0));
    backup_close(b);
}

static int count_records(void *data, const struct batch_record *records, unsigned n)
{
    (void)records;
    *(unsigned *)data += n;
    return 0;
}

static unsigned records_of(const char *topic)
{
    unsigned n = 0;
    struct backup *b = model_open();
    const struct backup_partition *p = backup_partition(b, topic, 0);
    assert_int_equal(backup_records(b, p, p->start, count_records, &n, NULL), 0);
    backup_close(b);
    return n;
}

static void created_partition_without_a_leader__stays_behind_and_is_named(void **state)
{
    (void)state;
    model.created[0] = (struct source_topic){.name = "a@1", .partitions = 2, .compacted = true};
    model.n_created = model.last_number = 1;
    append_everywhere();
    model_pass(0);
    model.leaderless_topic = "a@1";
    model.report[0] = '\0';
    for (unsigned day = 1; day <= 16; day++) { /* longer than the retention */
        append_everywhere();
        model.now_ms += DAY_MS;
        assert_int_equal(model_try_pass(), WEIR_EUNAVAILABLE);
        assert_non_null(strstr(model.err.text, "1 of 6 partitions were not copied; a@1-0: "));
        assert_int_equal(end_of("ledger", 0), day + 1);
        assert_int_equal(end_of("a@1", 1), day + 1);
        assert_int_equal(end_of("a@1", 0), 1);
    }
    assert_int_equal(records_of("a@1"), 1);
    assert_string_equal(model.report, "");
    model_check_all();

    model.leaderless_topic = NULL;
    model_pass(10000);
    assert_int_equal(records_of("a@1"), 17);
    assert_non_null(strstr(model.report, "\"complete_age_ms\":0"));
    assert_string_equal(model.warning, "");
}

static void create_topic(bool compacted, unsigned records)
{
    model.created[0] =
        (struct source_topic){.name = "orders@1", .partitions = 1, .compacted = compacted};
    model.n_created = model.last_number = 1;
    for (unsigned i = 0; i < records; i++) {
        char key[16];
        (void)snprintf(key, sizeof(key), "key%u", i);
        model_append(CHAT, key, 10);
    }
}

static void created_topic_whose_start_keeps_moving__is_copied_from_there(void **state)
{
    (void)state;
    model_pass(0);
    create_topic(false, 30);
    model.expiries = 20;
    model_pass(10000);
    assert_non_null(strstr(model.warning, "orders@1-0: the log deleted offsets"));
    assert_int_equal(end_of("orders@1", 0), 30);
    assert_int_equal(records_of("orders@1"), 10);
    model_check_all();
}

static void fresh_copy_whose_start_keeps_moving__has_the_remaining_records(void **state)
{
    (void)state;
    create_topic(true, 30);
    model_pass(0);
    model.expiries = 20;
    model_pass(2 * DAY_MS);
    assert_int_equal(records_of("orders@1"), 10);
    model_check_all();
}

static void created_topic_deleted_during_a_pass__keeps_its_earlier_records(void **state)
{
    (void)state;
    create_topic(true, 5);
    model_pass(0);
    for (unsigned read = 1; read <= 4; read++) { /* history, new records, keys, fresh copy */
        model_stop();
        append_everywhere();
        model.created_are_deleted = false;
        model.reads_to_deletion = read;
        model_pass(2 * DAY_MS);
        assert_true(model.created_are_deleted);
        assert_true(records_of("orders@1") >= 5);
        model_check_all();
    }
}

static void own_partition_without_a_leader__fails_the_pass(void **state)
{
    (void)state;
    append_everywhere();
    model_pass(0);
    append_everywhere();
    model.leaderless_topic = "ledger";
    assert_int_equal(model_try_pass(), WEIR_EUNAVAILABLE);
    assert_non_null(strstr(model.err.text, "ledger-0: its leader does not answer"));
    assert_int_equal(end_of("chat", 0), 1);
}

static void erased_data__leaves_within_the_retention(void **state)
{
    (void)state;
    append_everywhere();
    model_pass(0);
    model.now_ms += 2 * HOUR_MS;
    model_append(CHAT, "weir.rules", 2);
    model_append(PRIVATE, "email/mara", 1);
    model_append(PRIVATE, "email/other", 1);
    model_pass(0);
    model.logs[CHAT].start = 1;
    const int64_t erased_ms = model.now_ms;
    while (model.now_ms < MODEL_START_MS + 14 * DAY_MS) {
        model_append(CHAT, "room", 40);
        model_pass(HOUR_MS);
    }
    struct backup *b = model_open();
    assert_int_equal(backup_info(b)->oldest_ms, 0);
    assert_int_equal(model_check(b, PRIVATE), 2);
    backup_choose_time(b, MODEL_START_MS);
    assert_int_equal(model_check(b, PRIVATE), 3);
    assert_int_equal(model_check(b, CHAT), model.logs[CHAT].end);
    backup_close(b);

    model_pass(erased_ms + 14 * DAY_MS - model.now_ms);
    assert_int_equal(first_stored(CHAT), 1);
    assert_int_equal(first_stored(PRIVATE), 3);
    assert_int_equal(first_stored(LEDGER), 0);
    b = model_open();
    assert_in_range(model.now_ms - backup_info(b)->oldest_ms, 13 * DAY_MS, 14 * DAY_MS);
    backup_choose_time(b, MODEL_START_MS);
    assert_int_equal(model_check(b, PRIVATE), 2);
    backup_close(b);
    model_check_all();
}

static int check_entry(void *data, const uint8_t *entry, const struct entry_info *info)
{
    const struct model_log *log = data;
    assert_true(entry_has_client_times(entry, info->size));
    assert_int_equal(info->append_ms, log->records[info->batch.base_offset.v].ms);
    assert_int_not_equal(batch_codec_of(&info->batch), BATCH_CODEC_NONE);
    return 0;
}

static void compressed_entries__keep_both_times_and_are_compacted(void **state)
{
    (void)state;
    model.client_ms = MODEL_START_MS + 3650 * DAY_MS;
    append_everywhere();
    model_append(PRIVATE, "email/other", 500);
    model_pass(0);
    for (unsigned day = 0; day < 16; day++) {
        model_append(PRIVATE, "email/mara", 500);
        model_pass(DAY_MS);
        model_stop();
    }
    model_check_all();
    struct backup *b = model_open();
    assert_int_equal(model_check(b, PRIVATE), 2);
    assert_int_equal(backup_batches(b, backup_partition(b, "private", 0), 0, check_entry,
                                    &model.logs[PRIVATE], &model.err),
                     0);
    backup_close(b);
}

static void topic_that_is_not_listed__keeps_its_records(void **state)
{
    (void)state;
    append_everywhere();
    model_pass(0);
    model_pass(DAY_MS);
    for (unsigned day = 0; day < 40; day++) {
        model.hidden_topic = model_topics[day < 20 ? PRIVATE : LEDGER];
        model_pass(DAY_MS);
        struct backup *b = model_open();
        assert_int_equal(model_check(b, PRIVATE), 1);
        assert_int_equal(model_check(b, LEDGER), 1);
        backup_close(b);
    }
}

static void log_trimmed_past_the_backup__is_a_gap_until_it_expires(void **state)
{
    (void)state;
    append_everywhere();
    model_pass(0);
    for (unsigned i = 0; i < 5; i++) {
        append_everywhere();
    }
    model.logs[CHAT].start = 4;
    model_pass(HOUR_MS);
    assert_non_null(strstr(model.warning, "chat-0: the log deleted offsets 1 to 3"));
    struct backup *b = model_open();
    assert_int_equal(backup_info(b)->gap_ms, model.now_ms);
    assert_int_equal(backup_partition(b, "chat", 0)->whole_from, 4);
    assert_int_equal(model_check(b, CHAT), 3);
    backup_close(b);
    model_pass(14 * DAY_MS);
    b = model_open();
    assert_int_equal(backup_info(b)->gap_ms, 0);
    assert_int_equal(model_check(b, CHAT), 2);
    backup_close(b);
}

static void pass_that_trimming_overtakes__makes_it_wait(void **state)
{
    (void)state;
    append_everywhere();
    model_pass(0);
    for (unsigned i = 0; i < 50; i++) {
        append_everywhere();
    }
    model.report[0] = '\0';
    model.trims = true;
    model_pass(2 * DAY_MS);
    assert_non_null(strstr(model.report, "\"chat\":[51]"));
    assert_null(strstr(model.report, "\"started_age_ms\":0,"));
    struct backup *b = model_open();
    assert_int_equal(backup_partition(b, "chat", 0)->whole_from, model.logs[CHAT].start);
    backup_close(b);
}

static void reader__survives_a_merge_beside_it(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 10; i++) {
        append_everywhere();
        model_pass(10000);
    }
    struct backup *b = model_open();
    for (unsigned i = 0; i < 40; i++) {
        append_everywhere();
        model_pass(10000);
    }
    assert_int_equal(model_check(b, CHAT), 10);
    assert_int_equal(backup_check_files(b, NULL, NULL, &model.err), 0);
    backup_close(b);
}

static void expect_refusal(int code, const char *text)
{
    assert_int_equal(model_try_pass(), code);
    if (strstr(model.err.text, text) == NULL) {
        fail_msg("%s", model.err.text);
    }
}

static void target_of_somebody_else__is_refused(void **state)
{
    const struct target_options options = {.location = "/backup//", .env = model.env};
    struct target *second = NULL;
    (void)state;
    append_everywhere();
    model_pass(0);
    assert_int_equal(target_open(&options, &second, NULL), 0);
    assert_int_equal(target_lock(second, &model.err), WEIR_EBUSY);
    target_close(second);
    model.cluster_id++;
    expect_refusal(WEIR_ECONFIG, "/backup/manifest is of another cluster");
    model.cluster_id--;
    model.key.public_key[0]++;
    expect_refusal(WEIR_ECONFIG, "another key");
    model.key.public_key[0]--;
    model_check_all();
    size_t bytes = model_files("/data")->bytes;
    fault_env_remove(model.env, "/backup/manifest");
    expect_refusal(WEIR_ECORRUPT, "/backup/manifest is missing");
    assert_int_equal(model_files("/data")->bytes, bytes);
}

static void folder_that_was_replaced__is_loaded_again_before_a_commit(void **state)
{
    struct env_file *file = NULL;
    (void)state;
    append_everywhere();
    model_pass(0);
    fault_env_remove(model.env, "/backup/lock");
    assert_int_equal(
        env_file_open(model.env, "/backup/lock", ENV_OPEN_WRITE | ENV_OPEN_CREATE, &file, NULL), 0);
    env_file_close(file);
    append_everywhere();
    expect_refusal(WEIR_EIO, "was replaced");
    model_pass(1000);
    model_check_all();
}

static void cluster_from_old_folders__is_refused(void **state)
{
    (void)state;
    append_everywhere();
    append_everywhere();
    model_pass(0);
    model.logs[LEDGER].end = 1;
    expect_refusal(WEIR_ECONFIG, "records of ledger-0 that the cluster has lost");
    model.now_ms += 1000;
    append_everywhere();
    append_everywhere();
    expect_refusal(WEIR_ECONFIG, "records of ledger-0 that the cluster has lost");
}

static void last_copied_batch__may_have_been_joined_with_later_ones(void **state)
{
    (void)state;
    append_everywhere();
    model_pass(0);
    model_stop();
    model.now_ms += 1000;
    append_everywhere();
    model.logs[PRIVATE].packed_end = model.logs[PRIVATE].end;
    append_everywhere();
    model_pass(1000);
    struct backup *b = model_open();
    assert_int_equal(model_check(b, PRIVATE), 1); /* none that the cluster may have lost */
    backup_close(b);
}

static void cluster_from_old_folders__is_refused_also_after_compaction(void **state)
{
    struct model_log *log = &model.logs[PRIVATE];
    (void)state;
    append_everywhere();
    append_everywhere();
    model_pass(0);
    model_stop();
    model.now_ms += 1000;
    log->end = 0;
    model_append(PRIVATE, "rare", 1);
    model_append(PRIVATE, "often", 1);
    model_append(PRIVATE, "often", 1);
    log->packed_start = 1;
    log->packed_end = 2;
    expect_refusal(WEIR_ECONFIG, "records of private-0 that the cluster has lost");
}

static struct file_name path_of_extent(enum model_topic topic, size_t i)
{
    struct manifest m = stored_manifest();
    struct file_name path;
    uint64_t file = manifest_stream(&m, model_topics[topic], 0)->extents.at[i].file;
    (void)snprintf(path.text, sizeof(path.text), "/backup/%.40s", files_data_name(file).text);
    manifest_close(&m);
    return path;
}

static void damaged_and_missing_files__are_copied_again(void **state)
{
    size_t size = 0;
    (void)state;
    for (unsigned i = 0; i < 3; i++) {
        append_everywhere();
        model_pass(10000);
    }
    fault_env_remove(model.env, path_of_extent(CHAT, 1).text);
    fault_env_data(model.env, path_of_extent(CHAT, 2).text, &size)[150] ^= 1;
    model_stop();
    for (unsigned i = 0; i < 32; i++) {
        append_everywhere();
        model_pass(10000);
    }
    assert_non_null(strstr(model.warning, "were copied again"));
    model_check_all();

    assert_int_equal(writer_check_losses(model.writer, &model.err), 0);
    const struct file_name lost = path_of_extent(CHAT, 0);
    fault_env_remove(model.env, lost.text);
    model.logs[CHAT].start = 5;
    model_stop();
    model_pass(10000);
    assert_non_null(strstr(model.warning, lost.text));
    assert_non_null(strstr(model.warning, "no longer has its records"));
    assert_int_equal(writer_check_losses(model.writer, &model.err), WEIR_ECORRUPT);
}

static void full_target__still_deletes_what_has_expired(void **state)
{
    (void)state;
    model_append(CHAT, "room", 1u << 20);
    model_pass(0);
    model.logs[CHAT].start = 1;
    model_pass(DAY_MS);
    fault_env_set_free(model.env, 100000);
    append_everywhere();
    expect_refusal(WEIR_ENOSPC, "/backup: the target is full");
    assert_true(model_files("/data")->bytes > 1u << 20);
    model.now_ms += 14 * DAY_MS;
    expect_refusal(WEIR_ENOSPC, "/backup: the target is full");
    assert_true(model_files("/data")->bytes < 10000);
    fault_env_set_free(model.env, 1u << 20);
    model_pass(0);
    model_check_all();
}

/* A bucket may carry out a request long after its timeout. */
static void manifest_that_arrives_late__replaces_nothing(void **state)
{
    struct bytes late;
    (void)state;
    model_pass(0);
    model_stop();
    const struct target_options options = {.location = "/backup", .env = model.env};
    assert_int_equal(target_open(&options, &model.target, NULL), 0);
    model.target->remote = true;
    model_pass(10000);
    struct manifest m = stored_manifest();
    const struct file_name name = files_manifest_name(true, m.sequence);
    manifest_close(&m);
    bytes_init(&late, 65536);
    assert_int_equal(target_get(model.target, name.text, 0, 0, &late, NULL), 0);
    append_everywhere();
    model_pass(DAY_MS);
    assert_int_equal(model_files("/manifests")->n, 1);
    assert_int_equal(target_put(model.target, name.text, late.data, late.len, NULL), 0);
    bytes_close(&late);
    model_check_all();
    model_stop();
    append_everywhere();
    model_pass(10000);
    model_check_all();
    assert_int_equal(model_files("/manifests")->n, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(pass__copies_only_what_is_new, model_setup, model_teardown),
        cmocka_unit_test_setup_teardown(many_passes__leave_few_files_and_a_small_manifest,
                                        model_setup, model_teardown),
        cmocka_unit_test_setup_teardown(erased_data__leaves_within_the_retention, model_setup,
                                        model_teardown),
        cmocka_unit_test_setup_teardown(
            created_partition_without_a_leader__stays_behind_and_is_named, model_setup,
            model_teardown),
        cmocka_unit_test_setup_teardown(
            created_topic_whose_start_keeps_moving__is_copied_from_there, model_setup,
            model_teardown),
        cmocka_unit_test_setup_teardown(
            fresh_copy_whose_start_keeps_moving__has_the_remaining_records, model_setup,
            model_teardown),
        cmocka_unit_test_setup_teardown(
            created_topic_deleted_during_a_pass__keeps_its_earlier_records, model_setup,
            model_teardown),
        cmocka_unit_test_setup_teardown(own_partition_without_a_leader__fails_the_pass, model_setup,
                                        model_teardown),
        cmocka_unit_test_setup_teardown(backup_partition__finds_each_partition_and_no_other,
                                        model_setup, model_teardown),
        cmocka_unit_test_setup_teardown(created_topics__grow_and_leave_within_the_retention,
                                        model_setup, model_teardown),
        cmocka_unit_test_setup_teardown(compressed_entries__keep_both_times_and_are_compacted,
                                        model_setup, model_teardown),
        cmocka_unit_test_setup_teardown(topic_that_is_not_listed__keeps_its_records, model_setup,
                                        model_teardown),
        cmocka_unit_test_setup_teardown(log_trimmed_past_the_backup__is_a_gap_until_it_expires,
                                        model_setup, model_teardown),
        cmocka_unit_test_setup_teardown(pass_that_trimming_overtakes__makes_it_wait, model_setup,
                                        model_teardown),
        cmocka_unit_test_setup_teardown(reader__survives_a_merge_beside_it, model_setup,
                                        model_teardown),
        cmocka_unit_test_setup_teardown(target_of_somebody_else__is_refused, model_setup,
                                        model_teardown),
        cmocka_unit_test_setup_teardown(folder_that_was_replaced__is_loaded_again_before_a_commit,
                                        model_setup, model_teardown),
        cmocka_unit_test_setup_teardown(cluster_from_old_folders__is_refused, model_setup,
                                        model_teardown),
        cmocka_unit_test_setup_teardown(cluster_from_old_folders__is_refused_also_after_compaction,
                                        model_setup, model_teardown),
        cmocka_unit_test_setup_teardown(last_copied_batch__may_have_been_joined_with_later_ones,
                                        model_setup, model_teardown),
        cmocka_unit_test_setup_teardown(damaged_and_missing_files__are_copied_again, model_setup,
                                        model_teardown),
        cmocka_unit_test_setup_teardown(full_target__still_deletes_what_has_expired, model_setup,
                                        model_teardown),
        cmocka_unit_test_setup_teardown(manifest_that_arrives_late__replaces_nothing, model_setup,
                                        model_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
