/* Where a pass ends while programs write, and what it uploads while none does. */
#include <stdio.h>
#include <string.h>

#include "clients/backup/lease.h"
#include "model.h"

/* --- Ends --- */

/* `groups` and the created topics all have the records of `chat`, and one is added before each
 * answer. So a position skips work if its partition ends behind that of the results. */
static struct busy_site {
    const struct source_ops *model_ops;
    struct source_ops ops;
    int64_t clock_error_ms;
    void (*during_pass)(void);
} busy;

static struct source_range in_model(struct source_range range)
{
    if (strcmp(range.topic, "groups") == 0) {
        range.topic = "chat";
    }
    return range;
}

static int busy_describe(struct source *s, struct source_cluster *ret_cluster, struct error *err)
{
    int rc = busy.model_ops->describe(s, ret_cluster, err);
    ret_cluster->time_ms = model.now_ms + busy.clock_error_ms;
    ret_cluster->topics[ret_cluster->n_topics++] =
        (struct source_topic){.name = "groups", .partitions = 1, .compacted = true};
    return rc;
}

static int busy_bounds(struct source *s, struct source_range *ranges, size_t n, struct error *err)
{
    if (busy.during_pass != NULL) {
        busy.during_pass();
    }
    for (size_t i = 0; i < n; i++) {
        struct source_range range = in_model(ranges[i]);
        model.now_ms++;
        model_append(CHAT, "key", 10);
        assert_int_equal(busy.model_ops->bounds(s, &range, 1, err), 0);
        range.topic = ranges[i].topic;
        ranges[i] = range;
    }
    return 0;
}

static int busy_read(struct source *s, const struct source_range *range, struct bytes *out,
                     struct error *err)
{
    const struct source_range mapped = in_model(*range);
    return busy.model_ops->read(s, &mapped, out, err);
}

static int busy_setup(void **state)
{
    int rc = model_setup(state);
    busy = (struct busy_site){.model_ops = model.source.ops, .ops = *model.source.ops};
    busy.ops.describe = busy_describe;
    busy.ops.bounds = busy_bounds;
    busy.ops.read = busy_read;
    model.source.ops = &busy.ops;
    model.created[0] = (struct source_topic){.name = "results@1", .partitions = 1};
    model.created[1] =
        (struct source_topic){.name = "offsets@2", .partitions = 1, .compacted = true};
    model.n_created = model.last_number = 2;
    return rc;
}

static struct backup_partition stored(const char *topic, uint32_t partition)
{
    struct backup *b = model_open();
    assert_non_null(backup_partition(b, topic, partition));
    const struct backup_partition p = *backup_partition(b, topic, partition);
    backup_close(b);
    return p;
}

static void expect_no_skipped_work(void)
{
    assert_true(stored("groups", 0).end <= stored("offsets@2", 0).end);
    assert_true(stored("offsets@2", 0).end <= stored("results@1", 0).end);
    assert_true(stored("results@1", 0).end <= stored("chat", 0).end);
}

static void positions__end_before_results_whatever_the_clock_says(void **state)
{
    (void)state;
    for (busy.clock_error_ms = -5000; busy.clock_error_ms <= 5000; busy.clock_error_ms += 5000) {
        int64_t acknowledged = model.logs[CHAT].end;
        model_pass(10000);
        assert_true(stored("groups", 0).end > acknowledged);
        expect_no_skipped_work();
    }
}

static void topics_of_one_kind__end_at_one_time(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 2; i++) {
        model.created[0].compacted = model.created[1].compacted = i == 0;
        model_pass(10000);
        assert_int_equal(stored("results@1", 0).end, stored("offsets@2", 0).end);
        expect_no_skipped_work();
    }
}

static void results_without_a_leader__hold_the_positions_back(void **state)
{
    (void)state;
    model_pass(0);
    model.leaderless_topic = "results@1";
    model.now_ms += 2 * DAY_MS;
    assert_int_equal(model_try_pass(), WEIR_EUNAVAILABLE);
    expect_no_skipped_work();
    model.leaderless_topic = NULL;
    int64_t acknowledged = model.logs[CHAT].end;
    model_pass(10000);
    assert_true(stored("groups", 0).end > acknowledged);
    expect_no_skipped_work();
}

static void add_partition(void)
{
    model.created[0].partitions = 2;
}

static void partition_that_is_created_during_a_pass__is_in_it(void **state)
{
    (void)state;
    busy.during_pass = add_partition;
    model_pass(0);
    assert_true(stored("offsets@2", 0).end <= stored("results@1", 1).end);
}

static int count_records(void *data, const struct batch_record *records, unsigned n)
{
    (void)records;
    *(int64_t *)data += n;
    return 0;
}

static void topic_with_a_compaction_lag__keeps_its_versions(void **state)
{
    int64_t n = 0;
    (void)state;
    model.created[1].keeps_versions = true;
    model_pass(0);
    model_pass(2 * DAY_MS);
    struct backup *b = model_open();
    const struct backup_partition *p = backup_partition(b, "offsets@2", 0);
    assert_int_equal(backup_records(b, p, 0, count_records, &n, NULL), 0);
    assert_int_equal(n, p->end);
    backup_close(b);
}

/* --- An idle site --- */

/* A folder with the lock of a bucket. */
static struct counting_bucket {
    const struct target_ops *folder_ops;
    struct target_ops ops;
    unsigned uploads;
    int64_t renewed_ms;
} bucket;

static void bucket_start(struct target *t, struct target_job *job)
{
    bucket.uploads += job->verb == TARGET_PUT;
    bucket.folder_ops->start(t, job);
}

static int bucket_lock(struct target *t, struct error *err)
{
    if (model.now_ms - bucket.renewed_ms >= LEASE_MS / 6) {
        bucket.renewed_ms = model.now_ms;
        bucket.uploads++;
    }
    return bucket.folder_ops->lock(t, err);
}

static int bucket_setup(void **state)
{
    int rc = model_setup(state);
    model.created[0] = (struct source_topic){.name = "orders@1", .partitions = 1};
    model.n_created = model.last_number = 1;
    model.media = true;
    model_pass(0);
    bucket = (struct counting_bucket){.folder_ops = model.target->ops, .ops = *model.target->ops};
    bucket.ops.start = bucket_start;
    bucket.ops.lock = bucket_lock;
    model.target->ops = &bucket.ops;
    model.target->remote = true;
    return rc;
}

static void continuous_pass(void)
{
    model_append(PRIVATE, "backup/1", 100);
    model.now_ms += 10000;
    model.report[0] = '\0';
    assert_int_equal(writer_pass(model.writer, &model.err), 0);
    assert_int_equal(writer_media(model.writer, model.now_ms + 10000, &model.err), 0);
    assert_non_null(strstr(model.report, "\"complete_age_ms\":0"));
    assert_true(model.now_ms - bucket.renewed_ms < LEASE_MS - 20000);
}

static void idle_site__makes_less_than_50000_uploads_a_month(void **state)
{
    (void)state;
    while (model.now_ms < MODEL_START_MS + 2 * HOUR_MS) {
        continuous_pass();
    }
    print_message("%u uploads in 31 days\n", bucket.uploads * 12 * 31);
    assert_in_range(bucket.uploads * 12 * 31, 1, 45000);
}

static void record_or_deletion_on_an_idle_site__is_stored_by_the_next_pass(void **state)
{
    (void)state;
    for (enum model_topic t = 0; t < MODEL_TOPICS; t++) {
        continuous_pass();
        continuous_pass();
        model_append(t, "email/mara", 10);
        continuous_pass();
        model_check_all();
    }
    model.created_start = 1;
    continuous_pass();
    assert_int_equal(stored("orders@1", 0).whole_from, 1);
}

/* --- Records that the log has lost --- */

static void append_keys(enum model_topic topic, unsigned n)
{
    for (unsigned i = 0; i < n; i++) {
        char key[16];
        (void)snprintf(key, sizeof(key), "key%u", (unsigned)model.logs[topic].end);
        model_append(topic, key, 10);
    }
}

static void lose(enum model_topic topic, int64_t start, int64_t end)
{
    model.logs[topic].lost_start = start;
    model.logs[topic].lost_end = end;
}

static int64_t count_stored(enum model_topic topic)
{
    struct backup *b = model_open();
    const int64_t n = model_check(b, topic);
    backup_close(b);
    return n;
}

static void loss_in_a_topic_without_snapshots__is_named_and_left_out(void **state)
{
    (void)state;
    append_keys(PRIVATE, 10);
    lose(PRIVATE, 3, 5);
    model_pass(0);
    assert_non_null(strstr(model.warning, "private has lost records"));
    assert_int_equal(count_stored(PRIVATE), 8);
}

static void loss_of_copied_records__takes_none_from_the_backup(void **state)
{
    (void)state;
    append_keys(PRIVATE, 10);
    model_pass(0);
    lose(PRIVATE, 3, 10);
    model_stop();
    for (unsigned day = 1; day <= 20; day++) {
        append_keys(PRIVATE, 1);
        model_pass(DAY_MS);
        assert_int_equal(count_stored(PRIVATE), 10 + day);
    }
}

static void loss_that_no_snapshot_covers__completes_no_pass(void **state)
{
    (void)state;
    append_keys(LEDGER, 2);
    model_pass(0);
    append_keys(LEDGER, 8);
    lose(LEDGER, 3, 5);
    model.now_ms += 1000;
    assert_int_equal(model_try_pass(), WEIR_EUNAVAILABLE);
    assert_non_null(strstr(model.err.text, "ledger-0: no snapshot covers"));
    assert_true(writer_awaits_snapshots(model.writer));
    assert_int_equal(count_stored(LEDGER), 2);
}

static void loss_that_a_long_pass_has_stored__is_remembered_after_a_restart(void **state)
{
    (void)state;
    append_keys(LEDGER, 2);
    model_pass(0);
    append_keys(LEDGER, 8);
    lose(LEDGER, 3, 5);
    model.read_ms = 10000; /* so the pass commits before its end */
    assert_int_equal(model_try_pass(), WEIR_EUNAVAILABLE);
    model_stop();
    assert_int_equal(model_try_pass(), WEIR_EUNAVAILABLE);
    assert_non_null(strstr(model.err.text, "ledger-0: no snapshot covers"));
    assert_int_equal(count_stored(LEDGER), 2);
}

#define TEST_WITH(setup, test) cmocka_unit_test_setup_teardown(test, setup, model_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST_WITH(busy_setup, positions__end_before_results_whatever_the_clock_says),
        TEST_WITH(busy_setup, topics_of_one_kind__end_at_one_time),
        TEST_WITH(busy_setup, results_without_a_leader__hold_the_positions_back),
        TEST_WITH(busy_setup, partition_that_is_created_during_a_pass__is_in_it),
        TEST_WITH(busy_setup, topic_with_a_compaction_lag__keeps_its_versions),
        TEST_WITH(model_setup, loss_in_a_topic_without_snapshots__is_named_and_left_out),
        TEST_WITH(model_setup, loss_of_copied_records__takes_none_from_the_backup),
        TEST_WITH(model_setup, loss_that_no_snapshot_covers__completes_no_pass),
        TEST_WITH(model_setup, loss_that_a_long_pass_has_stored__is_remembered_after_a_restart),
        TEST_WITH(bucket_setup, idle_site__makes_less_than_50000_uploads_a_month),
        TEST_WITH(bucket_setup, record_or_deletion_on_an_idle_site__is_stored_by_the_next_pass),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
