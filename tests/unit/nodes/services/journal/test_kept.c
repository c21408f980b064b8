/* The file `backlog/video`: its format, and what damage and failures cost. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <string.h>

#include "../../../nomem_countdown.h"
#include "base/crc32c.h"
#include "base/logging.h"
#include "restarted.h"
#include "store/held.h"

#define CHANNEL     "demo"
#define INIT        "00000000000000b1/init.mp4"
#define SEGMENT     "00000000000000b1/7.m4s"
#define INCARNATION 9
#define BASE        5 /* of both tails, and the step there */
#define TEST(name)  cmocka_unit_test_setup_teardown(name, setup, teardown)

/* The golden file has a member's tail of two parts, a writer's tail of a start and a part without
 * its bytes, and then a pending part with its init segment. */
enum { MEMBER_EPOCH = 41, WRITER_EPOCH = 42, TAIL_ENTRIES = 2 };
static const char *const parts[] = {"pending part", "first of the member", "second of the member"};

static uint8_t golden[2048];
static size_t golden_len;
static struct restarted node;
static bool has_tails; /* the next stop saves those of the golden file */

/* --- What the node has before its stop --- */

static struct journal_item *item_of(const ProtobufCMessage *message, const char *bytes)
{
    struct journal_item *item = NULL;
    assert_int_equal(journal_item_of(CHANNEL, message, &item), 0);
    item->body = bytes != NULL ? http_body_copy(bytes, strlen(bytes)) : NULL;
    return item;
}

static struct journal_item *start_at(uint64_t step)
{
    static char object[] = INIT;
    Weir__RenditionStart m = WEIR__RENDITION_START__INIT;
    m.step = step;
    m.init_object = object;
    m.init_size = 4;
    m.init_crc32c = crc32c(0, "init", 4);
    return item_of(&m.base, "init");
}

static struct journal_item *part_at(uint64_t step, unsigned i, bool has_bytes)
{
    static char object[] = SEGMENT;
    Weir__PartCommitted m = WEIR__PART_COMMITTED__INIT;
    m.step = step;
    m.msn = 7;
    m.part = i;
    m.object = object;
    m.position = UINT64_C(100) * i;
    m.size = (uint32_t)strlen(parts[i]);
    m.crc32c = crc32c(0, parts[i], m.size);
    return item_of(&m.base, has_bytes ? parts[i] : NULL);
}

static void put_tail(struct journal_file *file, int64_t epoch, struct journal_item *first,
                     struct journal_item *second)
{
    const struct journal_id id = journal_id_of(CHANNEL, epoch);
    struct journal_tail tail = {.base = BASE, .last = BASE, .release = journal_item_free};
    assert_true(journal_steps_set(&tail.base_steps, 0, BASE));
    tail.last_steps = tail.base_steps;
    assert_int_equal(journal_tail_push(&tail, &first->entry), 0);
    assert_int_equal(journal_tail_push(&tail, &second->entry), 0);
    journal_file_put_tail(file, &id, &tail, INCARNATION, epoch == WRITER_EPOCH);
    journal_tail_close(&tail);
}

__typeof__(journal_writers_save) __wrap_journal_writers_save;

void __wrap_journal_writers_save(struct journals *j, struct journal_file *file)
{
    (void)j;
    if (has_tails) {
        put_tail(file, MEMBER_EPOCH, part_at(BASE + 1, 1, true), part_at(BASE + 2, 2, true));
        put_tail(file, WRITER_EPOCH, start_at(BASE + 1), part_at(BASE + 2, 1, false));
    }
}

static void hold_pending(struct journal_item *item)
{
    journal_memory_restore(&node.journals, item);
    journal_item_free(item);
}

static void stop_with_backlog(void)
{
    hold_pending(start_at(1));
    hold_pending(part_at(2, 0, true));
    has_tails = true;
    restarted_stop(&node);
    has_tails = false;
}

/* --- What it has after its start --- */

/* Zero: it has no such tail. */
static struct journal_report seal(int64_t epoch)
{
    const struct journal_id id = journal_id_of(CHANNEL, epoch);
    struct journal_report report = {0};
    (void)journal_kept_seal(&node.journals, &id, &report);
    return report;
}

/* Bytes are right or missing. */
static bool holds(const char *object, uint64_t position, const char *bytes)
{
    struct store_pieces pieces;
    if (!store_held_pieces(node.node.store, object, position, strlen(bytes), &pieces)) {
        return false;
    }
    assert_memory_equal(pieces.at[0]->data, bytes, strlen(bytes));
    return true;
}

/* A tail that lacks entries must not count as a member's, or as complete. */
static bool has_tail(int64_t epoch)
{
    const struct journal_report report = seal(epoch);
    if (report.incarnation == 0) {
        assert_false(report.is_whole);
        return false;
    }
    assert_int_equal(report.incarnation, INCARNATION);
    assert_int_equal(report.last, BASE + TAIL_ENTRIES);
    assert_int_equal(report.is_whole, epoch == WRITER_EPOCH);
    return true;
}

/* Returns how many of its seven things it has found. */
#define ALL 7
static unsigned count_loaded(void)
{
    unsigned n = has_tail(MEMBER_EPOCH);
    n += has_tail(WRITER_EPOCH);
    n += holds(INIT, 0, "init");
    for (unsigned i = 0; i < 3; i++) {
        n += holds(SEGMENT, UINT64_C(100) * i, parts[i]);
    }
    return n + journal_memory_has_pending(&node.journals);
}

static unsigned load(const uint8_t *bytes, size_t len)
{
    restarted_stop(&node);
    assert_int_equal(store_held_bytes(node.node.store), 0);
    restarted_put_file(&node, bytes, len);
    journal_kept_load(&node.journals);
    return count_loaded();
}

/* --- The format --- */

static void file__is_written_as_the_golden_one(void **state)
{
    (void)state;
    size_t len = 0;
    stop_with_backlog();
    fault_env_restart(node.node.env, FAULT_LOSE_ALL);
    const uint8_t *bytes = restarted_file(&node, &len);
    assert_int_equal(len, golden_len);
    assert_memory_equal(bytes, golden, len);
}

static void golden_file__is_read_and_survives_another_stop(void **state)
{
    (void)state;
    assert_int_equal(load(golden, golden_len), ALL);
    restarted_stop(&node);
    journal_kept_load(&node.journals);
    assert_int_equal(count_loaded(), ALL);
}

static void file__is_not_made_without_a_backlog(void **state)
{
    (void)state;
    size_t len = 0;
    restarted_stop(&node);
    assert_null(restarted_file(&node, &len));
}

/* --- Damage --- */

static void load__keeps_the_start_of_a_truncated_file(void **state)
{
    (void)state;
    unsigned n_before = 0;
    for (size_t len = 0; len < golden_len; len++) {
        const unsigned n = load(golden, len);
        assert_in_range(n, n_before, ALL - 1);
        n_before = n;
    }
    assert_int_equal(n_before, ALL - 1);
}

/* The file has the init segment twice, so damage to one copy costs nothing. */
static void load__takes_no_flipped_bit(void **state)
{
    (void)state;
    unsigned n_harmless = 0;
    for (size_t bit = 0; bit < 8 * golden_len; bit++) {
        golden[bit / 8] ^= (uint8_t)(1U << bit % 8);
        n_harmless += load(golden, golden_len) == ALL;
        golden[bit / 8] ^= (uint8_t)(1U << bit % 8);
    }
    assert_int_equal(n_harmless, strlen("init") * 2 * 8);
}

/* --- Failures --- */

static void load__survives_each_failed_allocation(void **state)
{
    (void)state;
    unsigned n = 0;
    for (bool has_failed = true; has_failed;) {
        restarted_stop(&node);
        restarted_put_file(&node, golden, golden_len);
        countdown = ++n;
        journal_kept_load(&node.journals);
        has_failed = countdown == 0;
        countdown = 0;
        assert_true(count_loaded() == ALL || has_failed);
    }
    assert_true(n > 10);
}

/* Each step of the stop fails in turn, and then the power does. Returns the least that is left. */
static unsigned fail_each_step(int error, bool has_earlier_file)
{
    unsigned least = ALL;
    bool has_failed = true;
    for (unsigned n = 1; has_failed; n++) {
        restarted_close(&node);
        restarted_open(&node);
        if (has_earlier_file) {
            assert_int_equal(load(golden, golden_len), ALL);
        }
        const unsigned step = fault_env_steps(node.node.env) + n;
        fault_env_fail_at(node.node.env, step, error);
        if (has_earlier_file) {
            restarted_stop(&node);
        } else {
            stop_with_backlog();
        }
        has_failed = fault_env_steps(node.node.env) >= step;
        fault_env_fail_at(node.node.env, 0, 0);
        fault_env_restart(node.node.env, FAULT_LOSE_ALL);
        journal_kept_load(&node.journals);
        const unsigned n_loaded = count_loaded();
        assert_true(n_loaded == ALL || has_failed);
        least = n_loaded < least ? n_loaded : least;
    }
    return least;
}

static void save__leaves_nothing_wrong_when_the_disk_fails(void **state)
{
    (void)state;
    assert_int_equal(fail_each_step(WEIR_ENOSPC, false), 0);
    assert_int_equal(fail_each_step(WEIR_EIO, false), 0);
}

static void save__keeps_the_earlier_file_when_the_disk_fails(void **state)
{
    (void)state;
    assert_int_equal(fail_each_step(WEIR_ENOSPC, true), ALL);
    assert_int_equal(fail_each_step(WEIR_EIO, true), ALL);
}

static int setup(void **state)
{
    (void)state;
    restarted_open(&node);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    restarted_close(&node);
    return 0;
}

static int read_golden(void **state)
{
    (void)state;
    FILE *file = fopen("tests/golden/journal/backlog_v1.bin", "re");
    if (file == NULL) {
        return -1;
    }
    golden_len = fread(golden, 1, sizeof(golden), file);
    return fclose(file);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(file__is_written_as_the_golden_one),
        TEST(golden_file__is_read_and_survives_another_stop),
        TEST(file__is_not_made_without_a_backlog),
        TEST(load__keeps_the_start_of_a_truncated_file),
        TEST(load__takes_no_flipped_bit),
        TEST(load__survives_each_failed_allocation),
        TEST(save__leaves_nothing_wrong_when_the_disk_fails),
        TEST(save__keeps_the_earlier_file_when_the_disk_fails),
    };
    log_set_level(LOG_ERROR);
    return cmocka_run_group_tests(tests, read_golden, NULL);
}
