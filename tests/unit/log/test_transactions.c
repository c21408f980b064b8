/* Transactions in one replica: its offsets, its files, and what damage and shortages do. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "../nomem_countdown.h"
#include "damage.h"
#include "log/partition_priv.h"
#include "log/records/time_search.h"
#include "log/writer.h"
#include "transaction_model.h"

#define GOLDEN "tests/golden/log/"

static struct model m;

static int setup(void **state)
{
    (void)state;
    model_open(&m, 1);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    harness_close(&m.h);
    return 0;
}

static int64_t stable(void)
{
    return partition_stable_offset(m.h.p).v;
}

static bool is_complete(void)
{
    return open_table_is_complete(partition_transactions(m.h.p));
}

static int read_all(void)
{
    return model_check(&m, m.h.p, partition_start_offset(m.h.p));
}

static void end(int64_t producer, enum entry_kind kind)
{
    assert_true(model_end(&m, producer, kind));
}

static void fill_segments(uint32_t n)
{
    for (n += m.h.p->n_segments; m.h.p->n_segments < n;) {
        model_write(&m, NO_PRODUCER, 100, 3);
    }
}

static void stop(void)
{
    partition_close(m.h.p);
    m.h.p = NULL;
    harness_run(&m.h);
}

static void start(void)
{
    assert_int_equal(harness_open(&m.h, NULL), 0);
    model_commit(&m);
}

static void remove_files(const char *suffix)
{
    char path[64];
    size_t size;
    for (unsigned i = 1; i <= m.h.last + 1; i++) {
        (void)snprintf(path, sizeof(path), HARNESS_DIR "/%020u%s", i, suffix);
        if (fault_env_data(m.h.env, path, &size) != NULL) {
            fault_env_remove(m.h.env, path);
        }
    }
}

static void stop_and_keep_only_the_log(void)
{
    stop();
    remove_files(".state");
    remove_files(".index");
}

static void compact(int64_t tombstones_ms)
{
    partition_allow_packs(m.h.p);
    model_commit(&m);
    model_decide(&m, (struct control){CONTROL_COMPACT, LOG_OFFSET(stable()), tombstones_ms});
    fault_env_advance(m.h.env, 5000000);
}

/* --- Offsets --- */

static void stable_offset__advances_only_when_the_marker_is_committed(void **state)
{
    (void)state;
    model_write(&m, NO_PRODUCER, 0, 2);
    model_write(&m, 1, 0, 3);
    model_write(&m, 2, 0, 1);
    model_commit(&m);
    end(1, ENTRY_COMMIT);
    assert_int_equal(stable(), 2);
    assert_int_equal(read_all(), 2);
    assert_int_equal(harness_truncate(&m.h, m.h.last), 0);
    end(1, ENTRY_ABORT);
    model_commit(&m);
    assert_int_equal(stable(), 5);
    assert_int_equal(read_all(), 2);
}

static void stable_offset__is_never_early_with_many_uncommitted_markers(void **state)
{
    (void)state;
    for (int64_t producer = 0; producer < 50; producer++) {
        model_write(&m, producer, 0, 1);
    }
    for (int64_t producer = 0; producer < 50; producer++) {
        end(producer, ENTRY_COMMIT);
    }
    for (uint64_t index = 1; index <= m.h.last; index++) {
        partition_set_commit(m.h.p, LOG_INDEX(index));
        assert_true(stable() <= model_stable(&m, m.h.p));
    }
    assert_int_equal(stable(), 100);
}

static void note_producer(void *data, const struct partition_producer *producer)
{
    ((struct partition_producer *)data)[producer->last.id] = *producer;
}

static void open_transaction__outlives_its_producers_expiry(void **state)
{
    (void)state;
    struct partition_producer found[2] = {0};
    struct entry_transaction trailer;
    const struct batch_producer repeat = {.id = 1, .records = 3};
    model_write(&m, NO_PRODUCER, 0, 1);
    model_write(&m, 1, 0, 3);
    m.now_ms += 2 * PRODUCER_EXPIRY_MS;
    model_write(&m, 0, 0, 2);
    end(0, ENTRY_COMMIT);
    stop();
    start();
    assert_true(producers_unknown(partition_producers(m.h.p), &repeat));
    assert_int_equal(stable(), 1);
    assert_int_equal(
        open_table_admit(partition_transactions(m.h.p), &repeat, 0, LOG_OFFSET(7), &trailer),
        WEIR_ESEQUENCE);
    partition_each_producer(m.h.p, note_producer, found);
    assert_true(found[0].transaction_first == -1 && found[0].last.sequence == 1);
    assert_true(found[1].transaction_first == 1 && found[1].last.sequence == 2);
}

static void log_that_starts_within_a_transaction__knows_its_outcome(void **state)
{
    (void)state;
    model_write(&m, 1, 0, 1);
    model_write(&m, 2, 0, 1);
    fill_segments(2);
    struct log_offset middle = partition_end_offset(m.h.p);
    model_write(&m, 1, 0, 2);
    model_write(&m, 2, 0, 3);
    end(1, ENTRY_ABORT);
    end(2, ENTRY_COMMIT);
    model_decide(&m, (struct control){.kind = CONTROL_START, .offset = middle});
    stop_and_keep_only_the_log();
    start();
    assert_true(partition_first_index(m.h.p).v > 2);
    assert_int_equal(stable(), middle.v + 7);
    assert_int_equal(read_all(), 3);
}

static void search_by_time__finds_no_marker(void **state)
{
    (void)state;
    struct time_search search;
    struct partition_record found;
    model_write(&m, 1, 0, 1);
    end(1, ENTRY_COMMIT);
    model_commit(&m);
    time_search_init(&search, m.now_ms);
    assert_int_equal(time_search_step(&search, m.h.p, &found, NULL), 0);
    time_search_init_newest(&search);
    assert_int_equal(time_search_step(&search, m.h.p, &found, NULL), 1);
    assert_int_equal(found.offset.v, 0);
}

static void search_for_aborts__ends_with_the_transactions_that_were_read(void **state)
{
    (void)state;
    struct bytes out;
    struct log_offset next;
    model_write(&m, 1, 0, 1);
    fill_segments(1);
    end(1, ENTRY_COMMIT);
    fill_segments(5);
    stop();
    start();
    bytes_init(&out, PAYLOAD_MAX);
    assert_int_equal(
        partition_fetch_committed(m.h.p, FETCH_BATCHES, LOG_OFFSET(0), 1, &out, &next, NULL), 0);
    assert_false(entry_is_empty(out.data));
    assert_true(m.h.p->segments[1]->loaded);
    assert_false(m.h.p->segments[2]->loaded);
    bytes_close(&out);
}

/* --- Compaction --- */

static bool has_records_at(int64_t offset)
{
    struct bytes out;
    struct log_offset next;
    bytes_init(&out, PAYLOAD_MAX);
    assert_int_equal(partition_fetch(m.h.p, LOG_OFFSET(offset), 1, &out, &next, NULL), 0);
    bool has_records = !entry_is_empty(out.data);
    bytes_close(&out);
    return has_records;
}

static void reader__reaches_the_end_after_markers_are_compacted(void **state)
{
    (void)state;
    model_write(&m, 1, 0, 2);
    end(1, ENTRY_COMMIT);
    model_write(&m, 1, 0, 2);
    end(1, ENTRY_ABORT);
    compact(0);
    assert_true(has_records_at(2) && !has_records_at(3) && has_records_at(5));
    assert_int_equal(read_all(), 2);
    compact(m.now_ms + 1);
    assert_false(has_records_at(2) || has_records_at(5));
    stop_and_keep_only_the_log();
    start();
    assert_int_equal(stable(), 6);
    assert_int_equal(read_all(), 2);
}

static void old_copy_of_the_state__reopens_no_transaction_whose_marker_is_packed(void **state)
{
    (void)state;
    model_write(&m, 1, 0, 1);
    stop();
    start(); /* makes the copy */
    end(1, ENTRY_COMMIT);
    compact(m.now_ms + 1);
    assert_false(has_records_at(1));
    model_write(&m, NO_PRODUCER, 0, 1);
    assert_int_equal(harness_truncate(&m.h, m.h.last), 0);
    assert_int_equal(partition_transactions(m.h.p)->n, 0);
}

/* As on a follower, which learns both limits before it has the marker. */
static void start_within_a_batch__does_not_settle_it_before_its_marker(void **state)
{
    (void)state;
    model_write(&m, 1, 0, 3);
    fill_segments(1);
    model_commit(&m);
    partition_set_start(m.h.p, LOG_OFFSET(1));
    partition_compact(m.h.p, LOG_OFFSET(3), 0);
    fault_env_advance(m.h.env, 5000000);
    end(1, ENTRY_ABORT);
    model_commit(&m);
    fault_env_advance(m.h.env, 5000000);
    assert_int_equal(read_all(), stable() - 4);
    assert_false(has_records_at(1));
}

/* --- Damage and shortages --- */

/* Segment 1 has the marker of an abort, and all of a transaction that stays open. */
static int64_t write_three_segments(void)
{
    model_write(&m, 1, 0, 2);
    fill_segments(1);
    end(1, ENTRY_ABORT);
    int64_t first = partition_end_offset(m.h.p).v;
    model_write(&m, 2, 0, 1);
    fill_segments(2);
    return first;
}

static void lost_segment__hides_outcomes_until_it_is_repaired(void **state)
{
    (void)state;
    struct bytes out;
    int64_t first = write_three_segments();
    stop_and_keep_only_the_log();
    fault_env_remove(m.h.env, damage_segment(&m.h, 1));
    start();
    stop(); /* saves no state */
    start();
    assert_false(is_complete());
    assert_int_equal(stable(), 0);
    bytes_init(&out, STATE_BYTES_MAX);
    assert_int_equal(partition_export_state(m.h.p, &out, NULL), WEIR_ECORRUPT);
    bytes_close(&out);
    m.h.no_commit = true;
    assert_true(damage_repair_all(&m.h, 2) > 0);
    assert_true(is_complete());
    assert_int_equal(stable(), first);
    assert_int_equal(read_all(), first - 3);
}

static bool is_declared_transactional(void)
{
    size_t size;
    return fault_env_data(m.h.env, HARNESS_DIR "/transactional", &size) != NULL;
}

/* Loses segment 1, with the only batch of this producer. Returns its first offset. */
static int64_t lose_batch_of(int64_t producer)
{
    fill_segments(1);
    int64_t first = partition_active(m.h.p)->first_offset.v;
    model_write(&m, producer, 0, 1);
    fill_segments(2);
    stop_and_keep_only_the_log();
    fault_env_remove(m.h.env, damage_segment(&m.h, 1));
    start();
    return first;
}

static void damage_that_hides_all_transactions__holds_the_stable_offset(void **state)
{
    (void)state;
    int64_t first = lose_batch_of(1);
    assert_int_equal(stable(), first);
    assert_int_equal(read_all(), first);
    model_write(&m, NO_PRODUCER, 0, 1);
    assert_int_equal(harness_truncate(&m.h, m.h.last), 0); /* loads a copy of the state */
    assert_int_equal(stable(), first);
    m.h.no_commit = true;
    assert_true(damage_repair_all(&m.h, 2) > 0);
    assert_int_equal(stable(), model_stable(&m, m.h.p));
}

static void damage_without_transactions__holds_nothing(void **state)
{
    (void)state;
    (void)lose_batch_of(NO_PRODUCER);
    assert_false(is_complete() || is_declared_transactional());
    assert_int_equal(stable(), partition_end_offset(m.h.p).v);
}

static void damage_without_transactions__still_exports_the_state(void **state)
{
    (void)state;
    struct bytes out;
    struct log_state exported;
    (void)lose_batch_of(NO_PRODUCER);
    bytes_init(&out, STATE_BYTES_MAX);
    log_state_init(&exported);
    assert_int_equal(partition_export_state(m.h.p, &out, NULL), 0);
    assert_int_equal(log_state_decode(&exported, out.data, out.len, NULL), 0);
    assert_int_equal(exported.index.v, m.h.last);
    assert_true(exported.producers.forgotten_ms > 0);
    log_state_close(&exported);
    bytes_close(&out);
}

/* Writes the last entry to another disk, which then loses power. False: no step has failed. */
static bool write_copy(unsigned failing_step, int status, bool has_transaction)
{
    const struct log_writer_options options = {
        .term = LOG_TERM(1), .config = "members", .config_len = 7, .segment_bytes = 8192};
    struct env *env = fault_env_new(1);
    struct log_writer *w = NULL;
    size_t size;
    assert_int_equal(log_writer_open(env, "/copy", &options, &w, NULL), 0);
    assert_int_equal(
        log_writer_batch(w, m.h.model[m.h.last].payload, m.h.model[m.h.last].len, NULL), 0);
    failing_step += fault_env_steps(env);
    fault_env_fail_at(env, failing_step, status);
    int rc = log_writer_finish(w, NULL);
    assert_int_equal(rc, fault_env_steps(env) >= failing_step ? status : 0);
    fault_env_fail_at(env, 0, 0);
    fault_env_restart(env, FAULT_LOSE_ALL);
    if (rc == 0 || log_writer_has_finished(env, "/copy")) {
        assert_int_equal(fault_env_data(env, "/copy/transactional", &size) != NULL,
                         has_transaction);
    }
    fault_env_free(env);
    return rc != 0;
}

static void writer__declares_transactions_before_it_finishes(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 2; i++) {
        model_write(&m, i == 1 ? 1 : NO_PRODUCER, 0, 1);
        for (unsigned n = 0; write_copy(1 + n / 2, n % 2 == 0 ? WEIR_EIO : WEIR_ENOSPC, i == 1);
             n++) {}
    }
}

static void first_transaction__is_stored_only_after_its_declaration(void **state)
{
    bool has_failed = true;
    for (unsigned n = 0; has_failed; n++) {
        unsigned step = fault_env_steps(m.h.env) + 1 + n / 2;
        fault_env_fail_at(m.h.env, step, n % 2 == 0 ? WEIR_EIO : WEIR_ENOSPC);
        model_write(&m, 1, 0, 1);
        has_failed = fault_env_steps(m.h.env) >= step;
        fault_env_fail_at(m.h.env, 0, 0);
        stop();
        fault_env_restart(m.h.env, FAULT_TEAR);
        assert_int_equal(harness_open(&m.h, NULL), 0);
        assert_true(partition_end_offset(m.h.p).v == 0 ? has_failed : is_declared_transactional());
        (void)teardown(state);
        (void)setup(state);
    }
}

static void truncation_behind_damage__reads_no_old_segment_and_remembers_the_gap(void **state)
{
    (void)state;
    fill_segments(4);
    stop_and_keep_only_the_log();
    fault_env_remove(m.h.env, damage_segment(&m.h, 1));
    start();
    model_write(&m, NO_PRODUCER, 0, 1);
    const struct open_table before = *partition_transactions(m.h.p);
    fault_env_resize(m.h.env, damage_segment(&m.h, 0), SEGMENT_HEADER_SIZE); /* a read would fail */
    assert_int_equal(harness_truncate(&m.h, m.h.last), 0);
    assert_false(is_complete());
    assert_int_equal(partition_transactions(m.h.p)->unread_from, before.unread_from);
    assert_int_equal(partition_transactions(m.h.p)->unread_end, before.unread_end);
}

static void damaged_marker__fails_the_reads_of_its_records(void **state)
{
    (void)state;
    size_t size;
    model_write(&m, 1, 0, 2);
    fill_segments(1);
    uint64_t at = partition_active(m.h.p)->s.end;
    end(1, ENTRY_ABORT);
    fill_segments(3);
    stop();
    remove_files(".index");
    fault_env_data(m.h.env, damage_segment(&m.h, 1), &size)[at + FRAME_HEADER_SIZE] ^= 1U;
    start();
    assert_int_equal(read_all(), WEIR_ECORRUPT);
    m.h.no_commit = true;
    assert_true(damage_repair_all(&m.h, 1) > 0);
    assert_int_equal(read_all(), stable() - 3);
}

static void damage_without_a_repair__ends_with_its_deletion(void **state)
{
    (void)state;
    (void)write_three_segments();
    int64_t first = partition_end_offset(m.h.p).v;
    model_write(&m, 3, 0, 1);
    stop_and_keep_only_the_log();
    fault_env_remove(m.h.env, damage_segment(&m.h, 1));
    start();
    assert_int_equal(partition_deletable_offset(m.h.p).v, first);
    model_decide(&m, (struct control){.kind = CONTROL_START, .offset = LOG_OFFSET(first)});
    assert_true(is_complete());
    end(3, ENTRY_COMMIT);
    model_commit(&m);
    assert_int_equal(read_all(), 1);
}

static void open_and_read_without_memory(int64_t first)
{
    struct fault_image *image = fault_env_save(m.h.env);
    for (unsigned n = 1, left = 0; left == 0; n++) {
        fault_env_restore(m.h.env, image);
        countdown = n;
        if (harness_open(&m.h, NULL) == 0) {
            model_commit(&m);
            (void)read_all(); /* may fail, but gives nothing wrong */
        }
        left = countdown;
        countdown = 0;
        if (m.h.p != NULL) {
            partition_complete_transactions(m.h.p);
            assert_int_equal(stable(), first);
            assert_int_equal(read_all(), first - 3);
        }
        stop();
    }
    fault_image_free(image);
}

static void failed_allocation__forgets_no_transaction_at_a_start(void **state)
{
    (void)state;
    int64_t first = write_three_segments();
    stop();
    open_and_read_without_memory(first);
    stop_and_keep_only_the_log();
    open_and_read_without_memory(first);
}

/* Fails allocation or disk step n of an abort and a compaction. False: they need fewer. */
static bool abort_and_compact_with(int status, unsigned n)
{
    model_write(&m, 1, 0, 2);
    model_write(&m, 2, 0, 3);
    fill_segments(1);
    end(1, ENTRY_COMMIT);
    model_commit(&m);
    unsigned step = fault_env_steps(m.h.env) + n;
    countdown = status == WEIR_ENOMEM ? n : 0;
    fault_env_fail_at(m.h.env, status == WEIR_ENOMEM ? 0 : step, status);
    end(2, ENTRY_ABORT);
    if (m.h.last_status == 0) {
        compact(m.now_ms + 1);
    }
    bool has_failed = status == WEIR_ENOMEM ? countdown == 0 : fault_env_steps(m.h.env) >= step;
    countdown = 0;
    fault_env_fail_at(m.h.env, 0, 0);
    assert_true(read_all() >= 2);
    stop();
    fault_env_restart(m.h.env, FAULT_TEAR);
    start();
    harness_adopt(&m.h);
    assert_true(read_all() >= 2);
    (void)model_end(&m, 2, ENTRY_ABORT);
    compact(m.now_ms + 1);
    assert_int_equal(read_all(), 5);
    return has_failed;
}

static void failure_at_any_step__shows_no_aborted_record(void **state)
{
    static const int failures[] = {WEIR_ENOMEM, WEIR_EIO, WEIR_ENOSPC};
    for (size_t i = 0; i < sizeof(failures) / sizeof(failures[0]); i++) {
        bool has_failed = true;
        for (unsigned n = 1; has_failed; n++) {
            has_failed = abort_and_compact_with(failures[i], n);
            (void)teardown(state);
            (void)setup(state);
        }
    }
}

/* --- Formats --- */

static void expect_file(const char *path, const uint8_t *data, size_t len)
{
    uint8_t golden[PAYLOAD_MAX];
    if (getenv("WEIR_MAKE_GOLDEN") != NULL) {
        FILE *made = fopen(path, "wbe");
        assert_non_null(made);
        assert_int_equal(fwrite(data, 1, len, made), len);
        assert_int_equal(fclose(made), 0);
    }
    FILE *f = fopen(path, "rbe");
    assert_non_null(f);
    assert_int_equal(fread(golden, 1, sizeof(golden), f), len);
    assert_int_equal(fclose(f), 0);
    assert_memory_equal(golden, data, len);
}

static void formats__match_their_golden_files(void **state)
{
    (void)state;
    struct bytes out;
    struct entry_info info;
    model_write(&m, NO_PRODUCER, 0, 1);
    model_write(&m, 3, 0, 1);
    model_write(&m, 4, 0, 2);
    end(3, ENTRY_ABORT);
    struct model_entry *marker = &m.h.model[4];
    expect_file(GOLDEN "entry_v3.bin", m.h.model[2].payload, m.h.model[2].len);
    expect_file(GOLDEN "entry_v3_marker.bin", marker->payload, marker->len);
    bytes_init(&out, PAYLOAD_MAX);
    log_state_encode(&m.h.p->state.now, &out);
    expect_file(GOLDEN "state_v1_transactions.bin", out.data, out.len);
    bytes_reset(&out);
    index_encode(&partition_active(m.h.p)->index, 1, 2, 3, &out);
    expect_file(GOLDEN "index_v3.bin", out.data, out.len);
    bytes_close(&out);
    for (size_t at = MARKER_BATCH_SIZE + 1; at < marker->len; at++) {
        marker->payload[at] ^= 1U;
        assert_int_equal(entry_parse(marker->payload, marker->len, &info, NULL), WEIR_ECORRUPT);
        marker->payload[at] ^= 1U;
    }
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(stable_offset__advances_only_when_the_marker_is_committed),
        TEST(stable_offset__is_never_early_with_many_uncommitted_markers),
        TEST(open_transaction__outlives_its_producers_expiry),
        TEST(log_that_starts_within_a_transaction__knows_its_outcome),
        TEST(search_by_time__finds_no_marker),
        TEST(search_for_aborts__ends_with_the_transactions_that_were_read),
        TEST(reader__reaches_the_end_after_markers_are_compacted),
        TEST(old_copy_of_the_state__reopens_no_transaction_whose_marker_is_packed),
        TEST(start_within_a_batch__does_not_settle_it_before_its_marker),
        TEST(damage_that_hides_all_transactions__holds_the_stable_offset),
        TEST(damage_without_transactions__holds_nothing),
        TEST(damage_without_transactions__still_exports_the_state),
        TEST(writer__declares_transactions_before_it_finishes),
        TEST(first_transaction__is_stored_only_after_its_declaration),
        TEST(truncation_behind_damage__reads_no_old_segment_and_remembers_the_gap),
        TEST(lost_segment__hides_outcomes_until_it_is_repaired),
        TEST(damaged_marker__fails_the_reads_of_its_records),
        TEST(damage_without_a_repair__ends_with_its_deletion),
        TEST(failed_allocation__forgets_no_transaction_at_a_start),
        TEST(failure_at_any_step__shows_no_aborted_record),
        TEST(formats__match_their_golden_files),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
