/* A partition with producers' timestamps and compressed batches.
 * WEIR_MAKE_GOLDEN=1 writes tests/golden/log/v2 again. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/logging.h"
#include "compress.h"
#include "damage.h"
#include "log/partition_priv.h"
#include "log/records/time_search.h"
#include "log/records/validate.h"
#include "log/writer.h"

#define GOLDEN      "tests/golden/log/v2"
#define NOW_MS      INT64_C(1700000000000)
#define DAY_MS      INT64_C(86400000)
#define PER_BATCH   3
#define RECORDS_MAX (PER_BATCH * MODEL_MAX)

static struct harness h;
static struct error err;
static struct bytes scratch, out;

/* All records, by offset. */
static struct sent {
    int64_t time_ms;
    unsigned key;
    size_t size; /* of the value; 0: a tombstone */
    bool is_removed;
} sent[RECORDS_MAX];

static int setup(void **state)
{
    (void)state;
    bytes_init(&scratch, BATCH_PLAIN_MAX);
    bytes_init(&out, 1 << 20);
    harness_init(&h, 1, 0);
    h.options.segment_bytes = 8192;
    h.options.index_bytes = 512;
    return harness_open(&h, &err);
}

static int teardown(void **state)
{
    (void)state;
    harness_close(&h);
    bytes_close(&scratch);
    bytes_close(&out);
    return 0;
}

static int64_t end_offset(void)
{
    return partition_end_offset(h.p).v;
}

static void close_partition(void)
{
    partition_close(h.p);
    h.p = NULL;
    harness_run(&h);
}

static void open_partition(void)
{
    assert_int_equal(harness_open(&h, &err), 0);
    partition_set_commit(h.p, partition_last_index(h.p));
}

/* Appends the next PER_BATCH records of `sent`, as a leader does. */
static void append(enum encoder encoder, int64_t append_ms, int64_t producer)
{
    static const uint8_t value[20000] = {1};
    const struct sent *s = &sent[end_offset()];
    struct bytes entry;
    struct batch_builder b;
    struct batch_summary summary;
    bytes_init(&entry, SIZE_MAX);
    batch_begin(&b, &entry, 0);
    for (unsigned i = 0; i < PER_BATCH; i++) {
        uint8_t key[4];
        store_le32(key, s[i].key);
        batch_add(&b, s[i].time_ms, key, sizeof(key), s[i].size > 0 ? value : NULL, s[i].size);
    }
    b.producer = (struct batch_producer){.id = producer};
    assert_true(batch_finish(&b) > 0);
    compress_batch(encoder, &entry);
    assert_int_equal(batch_validate(entry.data, entry.len, BATCH_PLAIN_MAX, &summary, &err), 0);
    assert_non_null(bytes_reserve(&entry, ENTRY_TRAILER_SIZE));
    entry_stamp(entry.data, &(struct entry_stamp){partition_end_offset(h.p), LOG_TERM(1), append_ms,
                                                  summary.max_timestamp_ms});
    harness_append_raw(&h, 1, LOG_ENTRY_BATCH, entry.data,
                       (uint32_t)entry.len + ENTRY_TRAILER_SIZE);
    bytes_close(&entry);
    harness_run(&h);
    partition_set_commit(h.p, partition_last_index(h.p));
}

static void append_at(int64_t time_ms, int64_t append_ms, int64_t producer)
{
    for (int64_t i = end_offset(); i < end_offset() + PER_BATCH; i++) {
        sent[i] = (struct sent){.time_ms = time_ms, .key = (unsigned)i, .size = 200};
    }
    append(ENCODER_NONE, append_ms, producer);
}

/* Times that rise roughly, with some absent or far away. Batch i is appended at NOW_MS + i. */
static void invent(unsigned batches)
{
    for (unsigned i = 0; i < batches * PER_BATCH; i++) {
        sent[i] = (struct sent){.time_ms = DAY_MS + (int64_t)i * 300 + i * 7919 % 2000,
                                .key = i * 31 % 97,
                                .size = 150};
        sent[i].time_ms = i % 23 == 0 ? BATCH_NO_TIME : sent[i].time_ms;
    }
    sent[batches * PER_BATCH * 2 / 3].time_ms = INT64_MAX - 1;
}

static void append_invented(unsigned batches)
{
    for (unsigned i = 0; i < batches; i++) {
        append((enum encoder)(i % ENCODERS), NOW_MS + i, -1);
    }
}

/* Counts the steps that leave no batch to scan. */
static int run_search(struct time_search *search, struct partition_record *ret_found,
                      unsigned *steps)
{
    int rc = WEIR_EBUSY;
    while (rc == WEIR_EBUSY) {
        rc = time_search_step(search, h.p, ret_found, &err);
        if (time_search_needs_scan(search)) {
            time_search_scan(search);
        } else {
            ++*steps;
        }
    }
    time_search_close(search);
    return rc;
}

static int find_by_time(int64_t ms, struct partition_record *ret_found)
{
    struct time_search search;
    unsigned steps = 0;
    time_search_init(&search, ms);
    return run_search(&search, ret_found, &steps);
}

static void check_search(int64_t ms)
{
    struct partition_record found;
    int64_t expected = partition_start_offset(h.p).v;
    while (expected < end_offset() && (sent[expected].is_removed || sent[expected].time_ms < ms)) {
        expected++;
    }
    assert_int_equal(find_by_time(ms, &found), expected < end_offset());
    if (expected < end_offset()) {
        assert_int_equal(found.offset.v, expected);
        assert_int_equal(found.timestamp_ms, sent[expected].time_ms);
    }
}

/* Returns the number of steps. */
static unsigned check_newest(void)
{
    struct time_search search;
    struct partition_record found = {.offset = LOG_OFFSET(-1), .timestamp_ms = BATCH_NO_TIME};
    struct partition_record expected = found;
    for (int64_t i = partition_start_offset(h.p).v; i < partition_high_watermark(h.p).v; i++) {
        if (!sent[i].is_removed && sent[i].time_ms > expected.timestamp_ms) {
            expected.offset = LOG_OFFSET(i);
            expected.timestamp_ms = sent[i].time_ms;
        }
    }
    unsigned steps = 0;
    time_search_init_newest(&search);
    int rc = run_search(&search, &found, &steps);
    assert_int_equal(rc, expected.offset.v >= 0);
    assert_int_equal(found.offset.v, expected.offset.v);
    assert_int_equal(found.timestamp_ms, expected.timestamp_ms);
    return steps;
}

static void check_searches(void)
{
    (void)check_newest();
    assert_true(partition_has_client_times(h.p));
    check_search(0);
    check_search(INT64_MAX);
    for (int64_t i = 0; i < end_offset(); i++) {
        check_search(sent[i].time_ms < 0 ? NOW_MS : sent[i].time_ms + i % 2);
    }
}

/* --- Searching --- */

static void search__finds_the_exact_record_also_after_restarts(void **state)
{
    (void)state;
    assert_false(partition_has_client_times(h.p));
    invent(150);
    append_invented(150);
    assert_true(h.p->n_segments > 5);
    check_searches();
    close_partition();
    open_partition();
    check_searches();
    close_partition();
    fault_env_remove(h.env, HARNESS_DIR "/00000000000000000001.index");
    open_partition();
    check_searches();
}

static void search__ignores_truncated_and_uncommitted_records(void **state)
{
    (void)state;
    struct partition_record found;
    append_at(1000, NOW_MS, -1);
    append_at(9000, NOW_MS, -1);
    close_partition();
    assert_int_equal(harness_open(&h, &err), 0);
    partition_set_commit(h.p, LOG_INDEX(1));
    assert_int_equal(find_by_time(2000, &found), 0);
    (void)check_newest();
    assert_int_equal(harness_truncate(&h, 2), 0);
    append_at(3000, NOW_MS, -1);
    (void)check_newest();
    check_search(2000);
    check_search(4000);
}

static void newest_record__is_not_below_the_start(void **state)
{
    (void)state;
    (void)check_newest();
    invent(60);
    for (unsigned i = 0; i < 60 * PER_BATCH; i++) {
        sent[i].time_ms = i < 170 ? DAY_MS - sent[i].time_ms % 7 * 400 - (int64_t)i * 300 : -1;
    }
    append_invented(60);
    for (int64_t start = 0; start <= end_offset(); start++) {
        partition_set_start(h.p, LOG_OFFSET(start));
        (void)check_newest();
    }
}

static void newest_record__takes_more_steps_only_where_times_fall(void **state)
{
    (void)state;
    for (int64_t i = 0; i < 200; i++) {
        append_at(DAY_MS + i * 1000, NOW_MS, -1);
    }
    close_partition();
    open_partition();
    assert_true(check_newest() <= 2);
    for (int64_t i = 0; i < 200; i++) {
        append_at(2 * DAY_MS - i * 1000, NOW_MS, -1);
    }
    close_partition();
    open_partition();
    assert_true(check_newest() > 5);
}

static void damaged_entries__fail_a_search_until_they_are_repaired(void **state)
{
    (void)state;
    struct partition_record found;
    size_t size;
    invent(60);
    append_invented(60);
    close_partition();
    fault_env_data(h.env, damage_segment(&h, 0), &size)[SEGMENT_HEADER_SIZE + 100] ^= 1;
    fault_env_remove(h.env, damage_segment(&h, 2));
    open_partition();
    assert_int_equal(find_by_time(0, &found), WEIR_ECORRUPT);
    h.no_commit = true; /* the harness fetches only entries of version 1 */
    assert_true(damage_repair_all(&h, 2) >= 2);
    partition_set_commit(h.p, partition_last_index(h.p));
    check_searches();
    close_partition();
    open_partition();
    check_searches();
}

/* --- Clocks --- */

static void retention__follows_the_append_time(void **state)
{
    (void)state;
    static const int64_t times[] = {BATCH_NO_TIME, NOW_MS + 3650 * DAY_MS, 0, INT64_MAX};
    for (unsigned i = 0; i < 40; i++) {
        append_at(times[i % 4], NOW_MS + i, -1);
    }
    for (unsigned round = 0; round < 2; round++) {
        for (unsigned i = 0; i <= 40; i++) {
            struct log_offset start;
            assert_int_equal(partition_retained_from(h.p, NOW_MS + i, 0, &start, &err), 0);
            assert_int_equal(start.v, i * PER_BATCH);
        }
        assert_int_equal(partition_time_at(h.p, LOG_OFFSET(PER_BATCH)), NOW_MS + 1);
        close_partition();
        open_partition();
    }
}

static bool is_known(int64_t id)
{
    const struct batch_producer b = {.id = id, .records = 1};
    return !producers_unknown(partition_producers(h.p), &b);
}

static void producer_expiry__follows_the_append_time(void **state)
{
    (void)state;
    append_at(BATCH_NO_TIME, NOW_MS, 1);
    append_at(NOW_MS + 3650 * DAY_MS, NOW_MS + 1, 2);
    append_at(0, NOW_MS + DAY_MS - 1, 3);
    assert_true(is_known(1) && is_known(2));
    append_at(0, NOW_MS + DAY_MS + 2, 4);
    for (unsigned round = 0; round < 2; round++) {
        assert_false(is_known(1) || is_known(2));
        assert_true(is_known(3));
        close_partition();
        open_partition();
    }
}

static void forgotten_producer__may_resume_but_a_new_one_starts_at_zero(void **state)
{
    (void)state;
    struct batch_producer b = {.id = producer_id_make(NOW_MS, 5), .sequence = 7, .records = 1};
    append_at(0, NOW_MS, b.id);
    assert_false(producers_may_resume(partition_producers(h.p), &b));
    append_at(0, NOW_MS + 2 * DAY_MS, 9);
    assert_true(producers_may_resume(partition_producers(h.p), &b));
    b.id = producer_id_make(NOW_MS + 2 * DAY_MS, 5);
    assert_false(producers_may_resume(partition_producers(h.p), &b));
}

/* --- Compaction --- */

/* Compacts the closed segments, and `sent` like them. */
static void compact(int64_t tombstones_ms)
{
    int64_t upto = partition_active(h.p)->first_offset.v;
    struct partition_compaction c = {.running = true};
    partition_compact(h.p, LOG_OFFSET(upto), tombstones_ms);
    for (unsigned i = 0; c.running; i++) {
        assert_true(i < 100000);
        fault_env_advance(h.env, 20000);
        partition_compaction(h.p, &c);
    }
    for (int64_t i = 0; i < upto; i++) {
        sent[i].is_removed = sent[i].size == 0 && NOW_MS + i / PER_BATCH < tombstones_ms;
        for (int64_t k = i + 1; k < upto; k++) {
            sent[i].is_removed |= sent[k].key == sent[i].key;
        }
    }
}

/* Returns the number of compressed batches. */
static unsigned check_records(void)
{
    unsigned compressed = 0;
    for (struct log_offset at = LOG_OFFSET(0); at.v < end_offset();) {
        struct batch_info info;
        struct batch_iter it;
        struct batch_record r;
        int64_t i = at.v;
        bytes_reset(&out);
        assert_int_equal(partition_fetch(h.p, at, 1, &out, &at, &err), 0);
        assert_int_equal(batch_check(out.data, out.len, &info, &err), 0);
        assert_int_equal(info.size, out.len);
        compressed += batch_codec_of(&info) != BATCH_CODEC_NONE;
        assert_int_equal(batch_iter_expand(&it, out.data, out.len, &scratch, &err), 0);
        for (; i < at.v; i++) {
            if (!sent[i].is_removed) {
                assert_int_equal(batch_iter_next(&it, &r, &err), 1);
                assert_int_equal(r.offset.v, i);
                assert_int_equal(r.timestamp_ms, sent[i].time_ms);
                assert_int_equal(r.value_len, sent[i].size > 0 ? (int32_t)sent[i].size : -1);
            }
        }
        assert_int_equal(batch_iter_next(&it, &r, &err), 0);
    }
    return compressed;
}

static void compaction__reads_all_codecs_and_expires_tombstones_by_append_time(void **state)
{
    (void)state;
    invent(100);
    for (unsigned i = 0; i < 100 * PER_BATCH; i += 11) {
        sent[i].key = 1000 + i;
        sent[i].size = 0;
    }
    append_invented(100);
    unsigned compressed = check_records();
    compact(NOW_MS + 50);
    assert_true(sent[11].is_removed && !sent[154].is_removed);
    for (unsigned round = 0; round < 2; round++) {
        assert_in_range(check_records(), 20, compressed - 20);
        check_searches();
        assert_int_equal(partition_time_at(h.p, LOG_OFFSET(30)), NOW_MS + 10);
        close_partition();
        open_partition();
    }
}

/* Runs a compaction until a step of that phase waits for an I/O thread. */
static void compact_until_job_of(unsigned phase)
{
    fault_env_hold_calls(h.env, true);
    partition_compact(h.p, partition_active(h.p)->first_offset, 0);
    for (unsigned i = 0; h.p->compact.job == NULL || h.p->compact.phase != phase; i++) {
        assert_true(i < 1000);
        (void)fault_env_run_call(h.env);
        fault_env_advance(h.env, 20000);
    }
    fault_env_hold_calls(h.env, false);
}

static void compaction__decompresses_off_the_loop_and_can_be_interrupted_there(void **state)
{
    (void)state;
    invent(100);
    for (unsigned i = 0; i < 100; i++) {
        append(ENCODER_LZ4, NOW_MS + i, -1);
    }
    for (unsigned phase = COMPACT_MAPPING; phase <= COMPACT_COPYING; phase++) {
        compact_until_job_of(phase);
        close_partition();
        open_partition();
        compact_until_job_of(phase);
        compact_unmark(h.p, h.p->segments[0]); /* as a repair does */
        assert_true(fault_env_run_call(h.env));
        assert_int_equal(h.p->compact.phase, COMPACT_IDLE);
        (void)check_records();
    }
    compact(0);
    (void)check_records();
}

static void newest_record__is_not_one_that_compaction_removed(void **state)
{
    (void)state;
    invent(60);
    for (unsigned i = 0; i < 60 * PER_BATCH; i++) {
        sent[i].key = i % PER_BATCH == 0 ? 0 : i;
        sent[i].time_ms = (i % PER_BATCH == 0 ? 2 * DAY_MS : DAY_MS) - i;
    }
    append_invented(60);
    compact(0);
    assert_true(sent[0].is_removed);
    (void)check_newest();
}

static void compaction__may_make_a_segment_larger(void **state)
{
    (void)state;
    invent(60);
    for (unsigned i = 0; i < 60 * PER_BATCH; i++) {
        sent[i].key = i % PER_BATCH == 0 ? 0 : i;
        sent[i].size = 20000;
    }
    append(ENCODER_ZSTD, NOW_MS, -1);
    for (unsigned i = 1; i < 60; i++) {
        append(ENCODER_LZ4, NOW_MS + i, -1);
    }
    uint64_t before = partition_size_bytes(h.p);
    compact(0);
    assert_true(partition_size_bytes(h.p) > 10 * before);
    close_partition();
    open_partition();
    assert_false(partition_damaged(h.p));
    (void)check_records();
}

static void fetch__can_begin_behind_a_compacted_run(void **state)
{
    (void)state;
    struct log_offset next;
    struct batch_info info;
    invent(60);
    for (unsigned i = 0; i < 60 * PER_BATCH; i++) {
        sent[i].key = 0;
    }
    append_invented(60);
    compact(0);
    assert_int_equal(
        partition_fetch_as(h.p, FETCH_FROM_RECORDS, LOG_OFFSET(1), 1, &out, &next, &err), 0);
    assert_int_equal(batch_check(out.data, out.len, &info, &err), 0);
    assert_int_equal(info.record_count, 1);
    assert_int_equal(next.v, partition_active(h.p)->first_offset.v);
}

static void fetch_of_an_older_client__is_limited_after_decompression(void **state)
{
    (void)state;
    struct log_offset next;
    invent(10);
    append_invented(10);
    assert_int_equal(partition_fetch_as(h.p, FETCH_BASIC, LOG_OFFSET(3), 2000, &out, &next, &err),
                     0);
    assert_int_equal(next.v, 3 + 3 * PER_BATCH);
    assert_in_range(out.len, 1500, 2000);
}

/* --- Files --- */

static void writer__keeps_both_times(void **state)
{
    (void)state;
    const struct log_writer_options options = {
        .term = LOG_TERM(1), .config = "members", .config_len = 7, .segment_bytes = 8192};
    struct log_writer *w;
    invent(60);
    append_invented(60);
    harness_close(&h);
    h.env = fault_env_new(2);
    assert_int_equal(log_writer_open(h.env, HARNESS_DIR, &options, &w, &err), 0);
    for (unsigned i = 1; i <= 60; i++) {
        assert_int_equal(log_writer_batch(w, h.model[i].payload, h.model[i].len, &err), 0);
    }
    assert_int_equal(log_writer_finish(w, &err), 0);
    open_partition();
    check_searches();
    assert_true(check_records() > 0);
    assert_int_equal(partition_time_at(h.p, LOG_OFFSET(30)), NOW_MS + 10);
}

static void save_golden(const char *in_env, const char *on_disk)
{
    size_t n;
    const uint8_t *data = fault_env_data(h.env, in_env, &n);
    FILE *f = fopen(on_disk, "wbe");
    assert_true(data != NULL && f != NULL);
    assert_int_equal(fwrite(data, 1, n, f), n);
    assert_int_equal(fclose(f), 0);
}

static void load_golden(const char *in_env, const char *on_disk)
{
    static uint8_t data[65536];
    struct env_file *file;
    FILE *f = fopen(on_disk, "rbe");
    assert_non_null(f);
    size_t n = fread(data, 1, sizeof(data), f);
    assert_int_equal(fclose(f), 0);
    assert_int_equal(env_file_open(h.env, in_env, ENV_OPEN_WRITE | ENV_OPEN_CREATE, &file, &err),
                     0);
    assert_int_equal(env_file_pwrite(file, data, n, 0, &err), 0);
    env_file_close(file);
}

static void each_golden_file(void (*cb)(const char *in_env, const char *on_disk))
{
    static const char *const names[] = {"00000000000000000001.log", "00000000000000000001.index",
                                        "00000000000000000015.log", "meta", "mark"};
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        char in_env[128];
        char on_disk[128];
        (void)snprintf(in_env, sizeof(in_env), HARNESS_DIR "/%s", names[i]);
        (void)snprintf(on_disk, sizeof(on_disk), GOLDEN "/%s", names[i]);
        cb(in_env, on_disk);
    }
}

static void partition_of_version_2__opens_and_reads_the_same(void **state)
{
    (void)state;
    struct index x;
    size_t n;
    invent(20);
    if (getenv("WEIR_MAKE_GOLDEN") != NULL) {
        append_invented(20);
        assert_int_equal(harness_set_term(&h, 1), 0);
        close_partition();
        each_golden_file(save_golden);
    }
    harness_close(&h);
    h.env = fault_env_new(2);
    each_golden_file(load_golden);
    open_partition();
    const struct segment *first = h.p->segments[0];
    const uint8_t *file = fault_env_data(h.env, HARNESS_DIR "/00000000000000000001.index", &n);
    index_init(&x, 512);
    assert_int_equal(index_decode(&x, file, n, 1, first->salt, first->s.end), 0);
    assert_true(x.has_client_times);
    index_close(&x);
    assert_int_equal(end_offset(), 20 * PER_BATCH);
    check_searches();
    assert_int_equal(check_records(), 17);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(search__finds_the_exact_record_also_after_restarts),
        TEST(search__ignores_truncated_and_uncommitted_records),
        TEST(newest_record__is_not_below_the_start),
        TEST(newest_record__takes_more_steps_only_where_times_fall),
        TEST(damaged_entries__fail_a_search_until_they_are_repaired),
        TEST(retention__follows_the_append_time),
        TEST(producer_expiry__follows_the_append_time),
        TEST(forgotten_producer__may_resume_but_a_new_one_starts_at_zero),
        TEST(compaction__reads_all_codecs_and_expires_tombstones_by_append_time),
        TEST(compaction__decompresses_off_the_loop_and_can_be_interrupted_there),
        TEST(newest_record__is_not_one_that_compaction_removed),
        TEST(compaction__may_make_a_segment_larger),
        TEST(fetch__can_begin_behind_a_compacted_run),
        TEST(fetch_of_an_older_client__is_limited_after_decompression),
        TEST(writer__keeps_both_times),
        TEST(partition_of_version_2__opens_and_reads_the_same),
    };
    log_set_level(LOG_ERROR);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
