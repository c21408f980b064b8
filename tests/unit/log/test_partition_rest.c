/* Partitions with on_demand: what an idle one keeps, and that it continues from there. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/logging.h"
#include "harness.h"

#define FIRST_SEGMENT HARNESS_DIR "/00000000000000000001.log"
#define NEXT_SEGMENT  HARNESS_DIR "/next.tmp"
#define SEGMENT_BYTES 65536

static struct harness h;
static struct error err;

static int setup(void **state)
{
    (void)state;
    harness_init(&h, 1, 0);
    h.options.segment_bytes = SEGMENT_BYTES;
    h.options.on_demand = true;
    assert_int_equal(harness_open(&h, &err), 0);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    harness_close(&h);
    return 0;
}

/* 0: absent. */
static size_t size_of(const char *path)
{
    size_t size = 0;
    return fault_env_data(h.env, path, &size) != NULL ? size : 0;
}

static void append(unsigned batches)
{
    for (unsigned i = 0; i < batches; i++) {
        harness_append(&h, 1, 1000);
        harness_run(&h);
    }
}

static void rest(void)
{
    fault_env_advance(h.env, 1000000); /* the mark is written */
    partition_rest(h.p);
    partition_rest(h.p);
    assert_int_equal(fault_env_open_files(h.env), 0);
}

static void stop(void)
{
    partition_close(h.p);
    h.p = NULL;
    harness_run(&h);
}

static void segment__grows_with_its_frames(void **state)
{
    (void)state;
    assert_int_equal(size_of(FIRST_SEGMENT), 8192);
    append(5);
    assert_int_equal(size_of(FIRST_SEGMENT), 16384);
    stop();
    assert_int_equal(harness_open(&h, &err), 0);
    assert_int_equal(size_of(FIRST_SEGMENT), 16384);
    append(25);
    assert_int_equal(size_of(FIRST_SEGMENT), SEGMENT_BYTES);
    harness_check(&h);
}

static void full_disk__refuses_appends_that_need_more_space(void **state)
{
    (void)state;
    fault_env_set_free(h.env, 0);
    append(1);
    assert_int_equal(h.last_status, 0);
    harness_append(&h, 1, 5000);
    harness_run(&h);
    assert_int_equal(h.last_status, WEIR_ENOSPC);
    assert_false(partition_failed(h.p));
    fault_env_set_free(h.env, SEGMENT_BYTES);
    h.last = partition_last_index(h.p).v;
    append(5);
    assert_int_equal(h.last_status, 0);
    harness_check(&h);
}

static void files__are_open_only_while_they_are_used(void **state)
{
    (void)state;
    append(100);
    partition_rest(h.p);
    assert_int_not_equal(fault_env_open_files(h.env), 0);
    rest();
    harness_check(&h);
    rest();
    assert_int_equal(harness_set_term(&h, 5), 0);
    assert_int_equal(fault_env_open_files(h.env), 0);
    append(1);
    assert_int_equal(h.n_errors, 0);
    rest();
    stop();
    assert_int_equal(harness_open(&h, &err), 0);
    harness_check(&h);
}

static void rest__returns_the_space_that_was_reserved_ahead(void **state)
{
    (void)state;
    append(35);
    assert_int_equal(size_of(NEXT_SEGMENT), SEGMENT_BYTES);
    rest();
    append(1);
    assert_int_equal(size_of(NEXT_SEGMENT), 0);
    append(40);
    assert_int_equal(h.n_errors, 0);
    harness_check(&h);
}

static void heartbeats_and_retention__open_no_file(void **state)
{
    struct log_term term;
    struct log_offset start;
    (void)state;
    append(5);
    partition_set_commit(h.p, LOG_INDEX(h.last));
    int64_t oldest_ms = partition_time_at(h.p, LOG_OFFSET(0));
    assert_int_equal(partition_retained_from(h.p, oldest_ms, 0, &start, &err), 0);
    rest();
    assert_int_equal(partition_term_at(h.p, LOG_INDEX(h.last), &term), 0);
    assert_int_equal(partition_retained_from(h.p, oldest_ms, 0, &start, &err), 0);
    assert_int_equal(start.v, 0);
    assert_int_equal(fault_env_open_files(h.env), 0);
    assert_int_equal(partition_retained_from(h.p, INT64_MAX, 0, &start, &err), 0);
    assert_int_equal(start.v, 5);
}

static void short_segment__is_complete_also_without_the_mark(void **state)
{
    struct partition_meta meta;
    (void)state;
    append(5);
    stop();
    fault_env_remove(h.env, HARNESS_DIR "/mark");
    assert_int_equal(harness_open(&h, &err), 0);
    partition_meta(h.p, &meta);
    assert_false(meta.recovering);
    stop();
    fault_env_remove(h.env, HARNESS_DIR "/mark");
    fault_env_resize(h.env, FIRST_SEGMENT, 8192); /* loses two batches */
    assert_int_equal(harness_open(&h, &err), 0);
    partition_meta(h.p, &meta);
    assert_true(meta.recovering);
}

static void segment_that_was_deleted_at_rest__fails_the_partition(void **state)
{
    (void)state;
    append(1);
    rest();
    fault_env_remove(h.env, FIRST_SEGMENT);
    append(1);
    assert_int_equal(h.last_status, WEIR_EIO);
    assert_true(partition_failed(h.p));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    log_set_level(LOG_ERROR);
    const struct CMUnitTest tests[] = {
        TEST(segment__grows_with_its_frames),
        TEST(full_disk__refuses_appends_that_need_more_space),
        TEST(files__are_open_only_while_they_are_used),
        TEST(rest__returns_the_space_that_was_reserved_ahead),
        TEST(heartbeats_and_retention__open_no_file),
        TEST(short_segment__is_complete_also_without_the_mark),
        TEST(segment_that_was_deleted_at_rest__fails_the_partition),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
