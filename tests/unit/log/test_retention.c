/* Retention: the start offset moves, and earlier segments are deleted. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/logging.h"
#include "harness.h"

static struct harness h;
static struct error err;

static void die(void)
{
    harness_run(&h);
    partition_close(h.p);
    h.p = NULL;
    harness_run(&h);
}

static void settle(void)
{
    for (int i = 0; i < 40; i++) {
        fault_env_advance(h.env, 20000);
    }
}

static void live(void)
{
    harness_init(&h, 21, 0);
    h.options.segment_bytes = 12288;
    h.forgetful = true; /* a restart may forget the producers of deleted segments */
    assert_int_equal(harness_open(&h, &err), 0);
    harness_append_some(&h, 60, 3);
    partition_set_commit(h.p, partition_last_index(h.p));
}

static unsigned count_files(void)
{
    unsigned n = 0;
    for (unsigned i = 1; i <= 80; i++) {
        char path[64];
        size_t size;
        (void)snprintf(path, sizeof(path), HARNESS_DIR "/%020u.log", i);
        n += fault_env_data(h.env, path, &size) != NULL;
    }
    return n;
}

static void hold__keeps_deleted_records_for_a_while(void **state)
{
    (void)state;
    struct bytes out;
    struct log_offset next;
    live();
    bytes_init(&out, 1 << 20);
    const struct log_offset end = partition_high_watermark(h.p);
    const struct log_offset held = LOG_OFFSET(end.v / 2);
    partition_hold(h.p, held);
    partition_set_start(h.p, end);
    settle();
    for (unsigned i = 0; i < 3; i++) {
        partition_hold(h.p, end); /* of another backup */
        partition_set_keep(h.p, partition_last_index(h.p));
        settle();
        assert_true(partition_first_offset(h.p).v > 0);
        assert_int_equal(partition_fetch(h.p, held, 1, &out, &next, &err), WEIR_ERANGE);
        assert_int_equal(partition_fetch_deleted(h.p, held, 1, &out, &next, &err),
                         i < 2 ? 0 : WEIR_ERANGE);
        fault_env_advance(h.env, PARTITION_HOLD_MS * (i == 0 ? 900 : 1100));
    }
    bytes_close(&out);
    harness_close(&h);
}

static void set_start__hides_records_at_once_and_removes_segments(void **state)
{
    (void)state;
    struct bytes out;
    struct log_offset next;
    struct log_term term;
    live();
    unsigned files = count_files();
    assert_true(files > 4);
    int64_t start = partition_high_watermark(h.p).v / 2;
    partition_set_start(h.p, LOG_OFFSET(start));
    assert_int_equal(partition_start_offset(h.p).v, start);
    bytes_init(&out, 1 << 20);
    assert_int_equal(partition_fetch(h.p, LOG_OFFSET(start - 1), 1, &out, &next, &err),
                     WEIR_ERANGE);
    assert_int_equal(partition_fetch(h.p, LOG_OFFSET(start), 1, &out, &next, &err), 0);
    bytes_close(&out);
    settle();
    assert_int_equal(partition_first_index(h.p).v, 1); /* raft still needs all entries */
    uint64_t removable = partition_removable(h.p).v;
    assert_true(removable > 10);
    partition_set_keep(h.p, LOG_INDEX(removable / 2));
    settle();
    uint64_t first = partition_first_index(h.p).v;
    assert_true(first > 1 && first <= removable / 2 + 1);
    partition_set_keep(h.p, partition_last_index(h.p));
    settle();
    first = partition_first_index(h.p).v;
    assert_int_equal(first, removable + 1);
    assert_true(count_files() < files);
    assert_int_equal(partition_term_at(h.p, LOG_INDEX(first - 1), &term), 0);
    assert_int_equal(term.v, h.model[first - 1].term);
    assert_int_equal(partition_term_at(h.p, LOG_INDEX(first - 2), &term), WEIR_ENOTFOUND);
    harness_check(&h);
    harness_append_some(&h, 20, 5);
    harness_check(&h);
    die();
    fault_env_restart(h.env, FAULT_LOSE_ALL);
    assert_int_equal(harness_open(&h, &err), 0);
    assert_int_equal(partition_first_index(h.p).v, first);
    assert_int_equal(partition_start_offset(h.p).v, start);
    assert_int_equal(partition_last_index(h.p).v, h.last);
    harness_check(&h);
    harness_close(&h);
}

static void set_start__to_the_end_keeps_the_last_segment_and_its_times(void **state)
{
    (void)state;
    live();
    int64_t time_ms = partition_last_timestamp_ms(h.p);
    partition_set_keep(h.p, partition_last_index(h.p));
    partition_set_start(h.p, partition_high_watermark(h.p));
    settle();
    assert_int_equal(count_files(), 1);
    assert_int_equal(partition_last_timestamp_ms(h.p), time_ms);
    harness_check(&h);
    uint64_t config = partition_config_index(h.p, partition_last_index(h.p)).v;
    die();
    assert_int_equal(harness_open(&h, &err), 0);
    assert_int_equal(partition_last_timestamp_ms(h.p), time_ms);
    assert_int_equal(partition_config_index(h.p, partition_last_index(h.p)).v, config);
    harness_append_some(&h, 10, 7);
    assert_int_equal(h.last_status, 0);
    harness_check(&h);
    harness_close(&h);
}

static void retained_from__is_exact_to_the_batch_by_age_and_to_the_segment_by_size(void **state)
{
    (void)state;
    struct log_offset start, by_time;
    live();
    int64_t last_ms = partition_last_timestamp_ms(h.p);
    assert_int_equal(partition_retained_from(h.p, 0, 0, &start, &err), 0);
    assert_int_equal(start.v, 0);
    assert_int_equal(partition_retained_from(h.p, last_ms / 2, 0, &start, &err), 0);
    assert_int_equal(partition_offset_for_time(h.p, last_ms / 2, &by_time, &err), 0);
    assert_int_equal(start.v, by_time.v);
    assert_true(start.v > 0);
    assert_int_equal(partition_retained_from(h.p, last_ms + 1, 0, &start, &err), 0);
    assert_int_equal(start.v, partition_high_watermark(h.p).v);
    uint64_t bytes = partition_size_bytes(h.p);
    assert_int_equal(partition_retained_from(h.p, 0, bytes, &start, &err), 0);
    assert_int_equal(start.v, 0);
    assert_int_equal(partition_retained_from(h.p, 0, bytes / 2, &start, &err), 0);
    assert_true(start.v > 0);
    partition_set_keep(h.p, partition_last_index(h.p));
    partition_set_start(h.p, start);
    settle();
    assert_true(partition_size_bytes(h.p) >= bytes / 2);
    assert_true(partition_size_bytes(h.p) < bytes / 2 + 12288);
    assert_int_equal(partition_start_offset(h.p).v, start.v);
    harness_close(&h);
}

static void offset_for_time__works_across_retention_and_segments(void **state)
{
    (void)state;
    struct log_offset at;
    live();
    int64_t last_ms = partition_last_timestamp_ms(h.p);
    partition_set_keep(h.p, partition_last_index(h.p));
    partition_set_start(h.p, LOG_OFFSET(partition_high_watermark(h.p).v / 3));
    settle();
    for (int round = 0; round < 2; round++) {
        for (int64_t ms = 0; ms <= last_ms + 10; ms += 7) {
            int64_t expected = partition_high_watermark(h.p).v;
            for (uint64_t i = h.last; i >= partition_first_index(h.p).v; i--) {
                struct batch_info info;
                if (h.model[i].type == LOG_ENTRY_BATCH &&
                    batch_parse(h.model[i].payload, h.model[i].len, &info, NULL) == 0 &&
                    info.max_timestamp_ms >= ms) {
                    expected = info.base_offset.v;
                }
            }
            int64_t start = partition_start_offset(h.p).v;
            expected = expected < start ? start : expected;
            assert_int_equal(partition_offset_for_time(h.p, ms, &at, &err), 0);
            assert_int_equal(at.v, expected);
        }
        die();
        assert_int_equal(harness_open(&h, &err), 0);
        partition_set_commit(h.p, partition_last_index(h.p));
    }
    harness_close(&h);
}

static void truncation_and_reset__during_retention_leave_a_valid_log(void **state)
{
    (void)state;
    for (unsigned steps = 0; steps < 12; steps++) {
        live();
        harness_append_some(&h, 20, 9); /* not committed */
        partition_set_keep(h.p, partition_last_index(h.p));
        fault_env_crash_at(h.env, 0);
        partition_set_start(h.p, partition_high_watermark(h.p));
        for (unsigned i = 0; i < steps % 6; i++) {
            fault_env_advance(h.env, 20000);
        }
        if (steps < 6) {
            h.no_commit = true;
            assert_int_equal(harness_truncate(&h, partition_commit_index(h.p).v + 1), 0);
        } else {
            struct partition_begin to = {.first_index = {400},
                                         .prev_term = {9},
                                         .first_offset = {5000},
                                         .start_offset = {5000},
                                         .time_ms = 90000};
            assert_int_equal(harness_reset(&h, &to), 0);
            h.value = 20000;
        }
        settle();
        harness_append_some(&h, 10, 5);
        assert_int_equal(h.last_status, 0);
        harness_check(&h);
        die();
        fault_env_restart(h.env, FAULT_LOSE_ALL);
        assert_int_equal(harness_open(&h, &err), 0);
        assert_int_equal(partition_last_index(h.p).v, h.last);
        harness_check(&h);
        harness_close(&h);
    }
}

/* Retention with a crash or failure at one step; returns the number of steps. */
static unsigned retain_once(unsigned crash_at, unsigned fail_at, int status)
{
    live();
    partition_set_keep(h.p, partition_last_index(h.p));
    unsigned first = fault_env_steps(h.env);
    fault_env_crash_at(h.env, crash_at == 0 ? 0 : first + crash_at);
    fault_env_fail_at(h.env, fail_at == 0 ? 0 : first + fail_at, status);
    partition_set_start(h.p, LOG_OFFSET(partition_high_watermark(h.p).v * 2 / 3));
    settle();
    return fault_env_steps(h.env) - first;
}

static void retention__is_finished_after_a_crash_at_every_step(void **state)
{
    (void)state;
    static const enum fault_restart hows[] = {FAULT_KILL, FAULT_LOSE_ALL, FAULT_TEAR};
    unsigned steps = retain_once(0, 0, 0);
    harness_close(&h);
    assert_true(steps > 5);
    for (unsigned i = 0; i < steps * 6; i++) {
        (void)retain_once(i % steps + 1, 0, 0);
        die();
        fault_env_restart(h.env, hows[i / steps % 3]);
        assert_int_equal(harness_open(&h, &err), 0);
        assert_int_equal(partition_last_index(h.p).v, h.last);
        harness_check(&h);
        uint64_t first = partition_first_index(h.p).v;
        for (uint64_t k = 1; k < first; k++) {
            char path[64];
            size_t size;
            (void)snprintf(path, sizeof(path), HARNESS_DIR "/%020u.log", (unsigned)k);
            assert_null(fault_env_data(h.env, path, &size));
        }
        harness_append_some(&h, 10, 5);
        assert_int_equal(h.last_status, 0);
        harness_check(&h);
        harness_close(&h);
    }
}

static void retention__with_a_failing_disk_causes_no_damage(void **state)
{
    (void)state;
    static const int statuses[] = {WEIR_EIO, WEIR_ENOSPC};
    unsigned steps = retain_once(0, 0, 0);
    harness_close(&h);
    for (unsigned i = 0; i < 2 * steps; i++) {
        (void)retain_once(0, i / 2 + 1, statuses[i % 2]);
        assert_false(partition_failed(h.p));
        harness_check(&h);
        /* It continues at the next opportunity. */
        partition_set_keep(h.p, partition_last_index(h.p));
        partition_set_start(h.p, LOG_OFFSET(partition_start_offset(h.p).v + 1));
        settle();
        harness_check(&h);
        die();
        assert_int_equal(harness_open(&h, &err), 0);
        assert_true(partition_first_index(h.p).v > 1);
        harness_check(&h);
        harness_close(&h);
    }
}

/* --- A stored snapshot and the start --- */

#define LAST_START 7
#define MINUTE_US  60000000

typedef int (*meta_writer)(struct partition *p, const struct partition_meta *meta,
                           struct error *err);

static const meta_writer meta_writers[] = {partition_save_meta, partition_set_meta};

static uint64_t stored_snapshot(void)
{
    struct partition_meta meta;
    partition_meta(h.p, &meta);
    return meta.snapshot_index.v;
}

static bool has_snapshot(void)
{
    return stored_snapshot() > 0;
}

static int write_snapshot(meta_writer write)
{
    const struct partition_meta meta = {.term = LOG_TERM(h.term),
                                        .recovering = true,
                                        .snapshot_index = LOG_INDEX(h.last),
                                        .snapshot_term = LOG_TERM(h.term),
                                        .snapshot_config = "members",
                                        .snapshot_config_len = 7};
    return write(h.p, &meta, &err);
}

/* The second start arrives while the first one is being written. */
static void move_start_twice(void)
{
    partition_set_start(h.p, LOG_OFFSET(LAST_START - 1));
    partition_set_start(h.p, LOG_OFFSET(LAST_START));
}

/* Two starts and a snapshot, with a crash or failure at one step; returns the number of steps. */
static unsigned snapshot_once(meta_writer write, unsigned crash_at, unsigned fail_at)
{
    live();
    settle();
    unsigned first = fault_env_steps(h.env);
    fault_env_crash_at(h.env, crash_at == 0 ? 0 : first + crash_at);
    fault_env_fail_at(h.env, fail_at == 0 ? 0 : first + fail_at, WEIR_ENOSPC);
    move_start_twice();
    (void)write_snapshot(write);
    settle();
    return fault_env_steps(h.env) - first;
}

/* Entries that a snapshot covers are not applied again, so their start must be on disk. */
static void restart_and_check_start(enum fault_restart how)
{
    die();
    fault_env_restart(h.env, how);
    assert_int_equal(harness_open(&h, &err), 0);
    if (has_snapshot()) {
        assert_int_equal(partition_start_offset(h.p).v, LAST_START);
    }
}

static void snapshot__is_never_stored_before_the_start(void **state)
{
    (void)state;
    static const enum fault_restart hows[] = {FAULT_KILL, FAULT_LOSE_ALL, FAULT_TEAR};
    for (unsigned w = 0; w < 2; w++) {
        unsigned steps = snapshot_once(meta_writers[w], 0, 0);
        restart_and_check_start(FAULT_LOSE_ALL);
        assert_true(has_snapshot());
        harness_close(&h);
        for (unsigned i = 0; i < steps * 3; i++) {
            (void)snapshot_once(meta_writers[w], i % steps + 1, 0);
            restart_and_check_start(hows[i / steps]);
            harness_close(&h);
        }
        for (unsigned step = 1; step <= steps; step++) {
            (void)snapshot_once(meta_writers[w], 0, step);
            restart_and_check_start(FAULT_LOSE_ALL);
            harness_close(&h);
        }
    }
}

static void fail_next_step(void)
{
    fault_env_fail_at(h.env, fault_env_steps(h.env) + 1, WEIR_ENOSPC);
}

static void live_with_unstored_start(void)
{
    live();
    settle();
    fail_next_step();
    partition_set_start(h.p, LOG_OFFSET(LAST_START));
    settle();
}

static void snapshot__follows_a_failed_start_in_an_idle_partition(void **state)
{
    (void)state;
    live_with_unstored_start();
    assert_int_equal(write_snapshot(partition_save_meta), 0);
    settle();
    assert_false(has_snapshot());
    fault_env_advance(h.env, MINUTE_US);
    assert_true(has_snapshot());
    restart_and_check_start(FAULT_LOSE_ALL);
    harness_close(&h);
}

/* A replica must be able to mark itself as amnesiac on a full disk. */
static void set_meta__stores_the_other_fields_when_the_start_fails(void **state)
{
    (void)state;
    struct partition_meta meta;
    live_with_unstored_start();
    fail_next_step();
    assert_int_equal(write_snapshot(partition_set_meta), 0);
    restart_and_check_start(FAULT_LOSE_ALL);
    partition_meta(h.p, &meta);
    assert_true(meta.recovering);
    assert_false(has_snapshot());
    harness_close(&h);
}

/* The stored snapshot is at `index`; then a newer one comes while the start can't be stored. */
static void replace_snapshot_on_full_disk(uint64_t index)
{
    const struct partition_meta old = {.term = LOG_TERM(h.term),
                                       .snapshot_index = LOG_INDEX(index),
                                       .snapshot_term = LOG_TERM(h.model[index].term),
                                       .snapshot_config = "old",
                                       .snapshot_config_len = 3};
    assert_int_equal(partition_set_meta(h.p, &old, &err), 0);
    settle();
    fail_next_step();
    partition_set_start(h.p, LOG_OFFSET(partition_start_offset(h.p).v + 1));
    settle();
    fail_next_step();
    assert_int_equal(write_snapshot(partition_set_meta), 0);
}

static void set_meta__keeps_the_whole_stored_snapshot_when_the_start_fails(void **state)
{
    (void)state;
    struct partition_meta meta;
    live();
    replace_snapshot_on_full_disk(2);
    partition_meta(h.p, &meta);
    assert_int_equal(meta.snapshot_index.v, 2);
    assert_int_equal(meta.snapshot_term.v, h.model[2].term);
    assert_int_equal(meta.snapshot_config_len, 3);
    assert_memory_equal(meta.snapshot_config, "old", 3);
    harness_close(&h);
}

static void set_meta__replaces_a_snapshot_that_ends_before_the_log(void **state)
{
    (void)state;
    live();
    partition_set_keep(h.p, partition_last_index(h.p));
    partition_set_start(h.p, LOG_OFFSET(partition_high_watermark(h.p).v / 2));
    settle();
    assert_true(partition_first_index(h.p).v > 3);
    replace_snapshot_on_full_disk(2);
    assert_int_equal(stored_snapshot(), h.last);
    harness_close(&h);
}

/* The start moves, and the snapshot is queued, while older metadata is being written. */
static void snapshot__behind_a_running_write_waits_for_the_start(void **state)
{
    (void)state;
    bool has_crashed = true;
    for (unsigned step = 1; has_crashed; step++) {
        live();
        settle();
        const struct partition_meta older = {.term = LOG_TERM(h.term)};
        fault_env_crash_at(h.env, fault_env_steps(h.env) + step);
        (void)partition_save_meta(h.p, &older, &err);
        move_start_twice();
        (void)write_snapshot(partition_save_meta);
        settle();
        has_crashed = fault_env_crashed(h.env);
        fault_env_crash_at(h.env, 0);
        restart_and_check_start(FAULT_KILL);
        assert_true(has_crashed || has_snapshot());
        harness_close(&h);
    }
}

static void compaction_limit__is_stored_after_a_running_write(void **state)
{
    (void)state;
    struct partition_compaction compaction;
    live();
    partition_set_start(h.p, LOG_OFFSET(1));
    partition_compact(h.p, LOG_OFFSET(2), 0);
    settle();
    restart_and_check_start(FAULT_LOSE_ALL);
    partition_compaction(h.p, &compaction);
    assert_int_equal(compaction.upto.v, 2);
    harness_close(&h);
}

static void close__drops_a_snapshot_that_waits_for_the_start(void **state)
{
    (void)state;
    live();
    settle();
    move_start_twice();
    assert_int_equal(write_snapshot(partition_save_meta), 0);
    partition_close(h.p);
    h.p = NULL;
    harness_run(&h);
    assert_int_equal(harness_open(&h, &err), 0);
    assert_false(has_snapshot());
    harness_close(&h);
}

static void span__closes_a_segment_early_and_returns_its_space(void **state)
{
    size_t size = 0;
    (void)state;
    harness_init(&h, 3, 0);
    h.options.segment_bytes = 1 << 18;
    h.options.segment_span_ms = 1; /* every batch is newer than that */
    assert_int_equal(harness_open(&h, &err), 0);
    for (unsigned i = 0; i < 6; i++) {
        harness_append(&h, 2, 100);
        harness_run(&h);
    }
    assert_int_equal(count_files(), 6);
    assert_non_null(fault_env_data(h.env, HARNESS_DIR "/00000000000000000002.log", &size));
    assert_true(size <= 8192);

    /* A truncation opens a shortened segment again. */
    assert_int_equal(harness_truncate(&h, 3), 0);
    h.term++;
    for (unsigned i = 0; i < 200; i++) {
        harness_append_type(&h, LOG_ENTRY_BARRIER);
        harness_run(&h);
    }
    assert_int_equal(h.last_status, 0);
    die();
    fault_env_restart(h.env, FAULT_LOSE_ALL);
    assert_int_equal(harness_open(&h, &err), 0);
    assert_int_equal(partition_last_index(h.p).v, h.last);
    harness_check(&h);
    harness_close(&h);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(hold__keeps_deleted_records_for_a_while),
        cmocka_unit_test(set_start__hides_records_at_once_and_removes_segments),
        cmocka_unit_test(set_start__to_the_end_keeps_the_last_segment_and_its_times),
        cmocka_unit_test(retained_from__is_exact_to_the_batch_by_age_and_to_the_segment_by_size),
        cmocka_unit_test(offset_for_time__works_across_retention_and_segments),
        cmocka_unit_test(truncation_and_reset__during_retention_leave_a_valid_log),
        cmocka_unit_test(span__closes_a_segment_early_and_returns_its_space),
        cmocka_unit_test(retention__is_finished_after_a_crash_at_every_step),
        cmocka_unit_test(retention__with_a_failing_disk_causes_no_damage),
        cmocka_unit_test(snapshot__is_never_stored_before_the_start),
        cmocka_unit_test(snapshot__follows_a_failed_start_in_an_idle_partition),
        cmocka_unit_test(set_meta__stores_the_other_fields_when_the_start_fails),
        cmocka_unit_test(set_meta__keeps_the_whole_stored_snapshot_when_the_start_fails),
        cmocka_unit_test(set_meta__replaces_a_snapshot_that_ends_before_the_log),
        cmocka_unit_test(snapshot__behind_a_running_write_waits_for_the_start),
        cmocka_unit_test(compaction_limit__is_stored_after_a_running_write),
        cmocka_unit_test(close__drops_a_snapshot_that_waits_for_the_start),
    };
    log_set_level(LOG_ERROR);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
