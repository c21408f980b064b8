#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "../nomem_countdown.h"
#include "fault_env.h"
#include "log/partition.h"
#include "log/writer.h"

#define DIR     "/p"
#define GAP     (INT64_C(1) << 32)
#define TERM    7
#define RECORDS 40
#define START   1001

static const char members[] = "the members";

/* Pairs of records, with holes between the pairs. */
static int64_t offset_of(unsigned i)
{
    return START + 1 + (i / 2) * 5 + i % 2;
}

static int64_t time_of(unsigned i)
{
    return 5000 + i / 2;
}

static int put_record(struct log_writer *w, int64_t offset, int64_t time_ms)
{
    uint8_t value[300] = {0};
    store_le64(value, (uint64_t)offset);
    const struct batch_record r = {.offset = LOG_OFFSET(offset),
                                   .timestamp_ms = time_ms,
                                   .key_len = -1,
                                   .value = value,
                                   .value_len = sizeof(value)};
    return log_writer_record(w, &r, NULL);
}

/* A stored batch with the offsets START - 1 and START. */
static int put_batch(struct log_writer *w)
{
    struct bytes out;
    struct batch_builder b;
    bytes_init(&out, 4096);
    batch_begin(&b, &out, 0);
    batch_add(&b, 0, NULL, 0, "trimmed", 7);
    batch_add(&b, 0, NULL, 0, "first", 5);
    int rc = batch_finish(&b);
    if (rc > 0) {
        batch_stamp(out.data, LOG_OFFSET(START - 1), LOG_TERM(1), 4000);
        rc = log_writer_batch(w, out.data, out.len, NULL);
    }
    bytes_close(&out);
    return rc;
}

static int open_writer(struct env *env, int64_t start, struct log_writer **ret_writer)
{
    const struct log_writer_options options = {.start = LOG_OFFSET(start),
                                               .term = LOG_TERM(TERM),
                                               .config = members,
                                               .config_len = sizeof(members),
                                               .segment_bytes = 8192};
    return log_writer_open(env, DIR, &options, ret_writer, NULL);
}

static int write_log(struct env *env, int64_t last)
{
    struct log_writer *w = NULL;
    int rc = open_writer(env, START, &w);
    rc = rc == 0 ? put_record(w, 3, 1) : rc; /* below the start */
    rc = rc == 0 ? put_batch(w) : rc;
    for (unsigned i = 0; rc == 0 && i < RECORDS; i++) {
        rc = put_record(w, offset_of(i), time_of(i));
    }
    rc = rc == 0 ? log_writer_skip_to(w, LOG_OFFSET(last), NULL) : rc;
    rc = rc == 0 ? put_record(w, last, 9000) : rc;
    if (rc != 0) {
        log_writer_abandon(w);
        return rc;
    }
    return log_writer_finish(w, NULL);
}

static struct partition *open_committed(struct env *env)
{
    struct partition *p = NULL;
    struct partition_meta meta;
    const struct partition_options options = {.segment_bytes = 8192};
    assert_int_equal(partition_open(env, DIR, &options, &p, NULL), 0);
    partition_meta(p, &meta);
    assert_false(meta.recovering);
    assert_int_equal(meta.term.v, TERM);
    assert_int_equal(meta.snapshot_index.v, partition_last_index(p).v);
    assert_memory_equal(meta.snapshot_config, members, sizeof(members));
    partition_set_commit(p, meta.snapshot_index);
    return p;
}

/* The first record at or above the offset. */
static void expect_record(struct partition *p, int64_t from, int64_t offset, int64_t time_ms)
{
    struct bytes out;
    struct batch_iter it;
    struct batch_record r = {.offset = LOG_OFFSET(-1)};
    struct log_offset next = LOG_OFFSET(from);
    bytes_init(&out, 1 << 20);
    while (r.offset.v < from) {
        bytes_reset(&out);
        assert_int_equal(partition_fetch(p, next, 1, &out, &next, NULL), 0);
        assert_int_equal(batch_iter_init(&it, out.data, out.len, NULL), 0);
        while (r.offset.v < from && batch_iter_next(&it, &r, NULL) == 1) {}
    }
    assert_int_equal(r.offset.v, offset);
    assert_int_equal(r.timestamp_ms, time_ms);
    assert_true(offset == START || (int64_t)load_le64(r.value) == offset);
    bytes_close(&out);
}

static void check_log(struct env *env, int64_t last)
{
    struct partition *p = open_committed(env);
    struct log_offset found;
    int64_t from = START + 1;
    assert_int_equal(partition_start_offset(p).v, START);
    assert_int_equal(partition_high_watermark(p).v, last + 1);
    expect_record(p, START, START, 4000);
    for (unsigned i = 0; i < RECORDS; i++) {
        expect_record(p, from, offset_of(i), time_of(i));
        from = offset_of(i) + 1;
    }
    expect_record(p, last - 1, last, 9000);
    assert_int_equal(partition_offset_for_time(p, 8000, &found, NULL), 0);
    assert_int_equal(found.v, last);
    partition_close(p);
    fault_env_run(env);
}

static void writer__keeps_offsets_and_times_across_holes_and_a_gap(void **state)
{
    struct env *env = fault_env_new(1);
    (void)state;
    assert_int_equal(write_log(env, GAP + 5000), 0);
    fault_env_restart(env, FAULT_LOSE_ALL);
    check_log(env, GAP + 5000);
    fault_env_free(env);
}

static void writer__makes_an_empty_log(void **state)
{
    struct env *env = fault_env_new(1);
    struct log_writer *w = NULL;
    (void)state;
    assert_int_equal(open_writer(env, 0, &w), 0);
    assert_int_equal(log_writer_finish(w, NULL), 0);
    struct partition *p = open_committed(env);
    assert_int_equal(partition_first_index(p).v, 1);
    assert_int_equal(partition_end_offset(p).v, 0);
    partition_close(p);
    fault_env_run(env);
    fault_env_free(env);
}

static void writer__refuses_used_offsets_and_damaged_batches(void **state)
{
    struct env *env = fault_env_new(1);
    struct log_writer *w = NULL;
    uint8_t batch[BATCH_HEADER_SIZE];
    (void)state;
    assert_int_equal(open_writer(env, 0, &w), 0);
    assert_int_equal(put_record(w, START, 1), 0);
    assert_int_equal(put_record(w, START, 1), WEIR_ERANGE);
    assert_int_equal(put_batch(w), WEIR_ERANGE);
    batch_empty(batch, 1); /* without its checksum */
    assert_int_equal(log_writer_batch(w, batch, sizeof(batch), NULL), WEIR_ECORRUPT);
    log_writer_abandon(w);
    fault_env_free(env);
}

/* `status` 0: a power loss. False: the step does not exist. */
static bool fail_at(unsigned step, int status)
{
    struct env *env = fault_env_new(step);
    if (status == 0) {
        fault_env_crash_at(env, step);
    } else {
        fault_env_fail_at(env, step, status);
    }
    int rc = write_log(env, 2000);
    bool reached = fault_env_steps(env) >= step;
    assert_int_equal(rc != 0, reached);
    fault_env_fail_at(env, 0, 0);
    fault_env_crash_at(env, 0);
    fault_env_restart(env, FAULT_TEAR);
    assert_true(reached || log_writer_has_finished(env, DIR));
    if (log_writer_has_finished(env, DIR)) {
        check_log(env, 2000);
    }
    fault_env_free(env);
    return reached;
}

static void writer__finishes_completely_or_not_at_all(void **state)
{
    const int failures[] = {0, WEIR_EIO, WEIR_ENOSPC};
    (void)state;
    for (size_t i = 0; i < sizeof(failures) / sizeof(failures[0]); i++) {
        unsigned step = 1;
        while (fail_at(step, failures[i])) {
            step++;
        }
        assert_true(step > 20);
    }
}

static void writer__reports_every_failed_allocation(void **state)
{
    unsigned n = 1;
    unsigned refused = 0;
    (void)state;
    for (bool failed = true; failed; n++) {
        struct env *env = fault_env_new(n);
        countdown = n;
        int rc = write_log(env, 2000);
        failed = countdown == 0;
        countdown = 0;
        assert_int_equal(log_writer_has_finished(env, DIR), rc == 0);
        if (rc == 0) { /* the test's disk repeats its own allocations */
            check_log(env, 2000);
        } else {
            assert_int_equal(rc, WEIR_ENOMEM);
            refused++;
        }
        fault_env_free(env);
    }
    assert_true(refused > 3);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(writer__keeps_offsets_and_times_across_holes_and_a_gap),
        cmocka_unit_test(writer__makes_an_empty_log),
        cmocka_unit_test(writer__refuses_used_offsets_and_damaged_batches),
        cmocka_unit_test(writer__finishes_completely_or_not_at_all),
        cmocka_unit_test(writer__reports_every_failed_allocation),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
