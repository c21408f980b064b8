/* Each change of a pack meets each fault at each of its steps. No object is lost, and a later
 * removal leaves none of its bytes. */
#include <errno.h>

#include "../nomem_countdown.h"
#include "base/logging.h"
#include "pack_fixture.h"

#define TARGET 1 /* the object that is changed; its neighbours are 0 and 2 */
#define GROWN  9000u

/* --- A disk that fails, and remembers what is durable --- */

/* Which of the changes that are not durable a power failure undoes. */
enum { LOSE_TABLE_1 = 1, LOSE_TABLE_2 = 2, LOSE_BYTES = 4, LOSE_CREATION = 8, LOSE_UNLINK = 16 };
#define LOSSES 32u

static struct disk {
    unsigned steps_left; /* until the fault; 0: none */
    int error;
    bool stays_failed; /* the process has died */
    bool has_failed;
    int punch_error;
    bool is_full;          /* writes into blocks of zeros fail, as they do into holes */
    unsigned dirty_tables; /* LOSE_TABLE_x: written since the last sync */
    bool had_both_tables_dirty;
    size_t unreadable_bytes;  /* from the start of every file */
    uint64_t bad_block_end;   /* in every file, until all of the block is written; 0: none */
    bool own_file_may_return; /* its removal is not durable */
    bool is_pack_name_durable;
    size_t durable_size;
    uint8_t durable[FILE_MAX]; /* of the pack */
} disk;

static int step(void)
{
    if (disk.steps_left > 0 && --disk.steps_left == 0) {
        disk.has_failed = true;
        return disk.error;
    }
    return disk.has_failed && disk.stays_failed ? disk.error : 0;
}

#define WRAP(name, ...)                                                                            \
    int __real_##name(__VA_ARGS__);                                                                \
    int __wrap_##name(__VA_ARGS__);                                                                \
    int __wrap_##name(__VA_ARGS__)

WRAP(env_file_open, struct env *e, const char *path, int flags, struct env_file **ret_file,
     struct error *err)
{
    int rc = step();
    return rc != 0 ? rc : __real_env_file_open(e, path, flags, ret_file, err);
}

static bool touches_bad_block(uint64_t offset, size_t n)
{
    return offset < disk.bad_block_end && offset + n + PACK_BLOCK_BYTES > disk.bad_block_end;
}

WRAP(env_file_pread, struct env_file *file, void *buf, size_t n, uint64_t offset, size_t *ret_n,
     struct error *err)
{
    int rc = offset < disk.unreadable_bytes || touches_bad_block(offset, n) ? WEIR_EIO : step();
    return rc != 0 ? rc : __real_env_file_pread(file, buf, n, offset, ret_n, err);
}

static bool hits_hole(struct env_file *file, uint64_t offset, size_t n)
{
    static const uint8_t zeros[PACK_BLOCK_BYTES];
    for (uint64_t at = offset - offset % PACK_BLOCK_BYTES; at < offset + n;
         at += PACK_BLOCK_BYTES) {
        uint8_t block[PACK_BLOCK_BYTES];
        size_t got = 0;
        if (__real_env_file_pread(file, block, sizeof(block), at, &got, NULL) == 0 &&
            memcmp(block, zeros, got) == 0) {
            return true;
        }
    }
    return false;
}

/* The write that fails is torn. */
WRAP(env_file_pwrite, struct env_file *file, const void *buf, size_t n, uint64_t offset,
     struct error *err)
{
    if (disk.is_full && hits_hole(file, offset, n)) {
        return WEIR_ENOSPC;
    }
    if (touches_bad_block(offset, n)) {
        if (offset + PACK_BLOCK_BYTES > disk.bad_block_end || offset + n < disk.bad_block_end) {
            return WEIR_EIO;
        }
        disk.bad_block_end = 0;
    }
    disk.dirty_tables |= offset < PACK_BLOCK_BYTES ? LOSE_TABLE_1 : 0;
    disk.dirty_tables |=
        offset < PACK_HEAD_BYTES && offset + n > PACK_SECOND_TABLE_AT ? LOSE_TABLE_2 : 0;
    disk.had_both_tables_dirty |= disk.dirty_tables == (LOSE_TABLE_1 | LOSE_TABLE_2);
    bool had_failed = disk.has_failed;
    int rc = step();
    if (rc != 0 && !had_failed) {
        (void)__real_env_file_pwrite(file, buf, n / 2, offset, err);
    }
    return rc != 0 ? rc : __real_env_file_pwrite(file, buf, n, offset, err);
}

WRAP(env_file_truncate, struct env_file *file, uint64_t size, struct error *err)
{
    int rc = step();
    return rc != 0 ? rc : __real_env_file_truncate(file, size, err);
}

WRAP(env_file_punch, struct env_file *file, uint64_t offset, uint64_t n)
{
    int rc = disk.punch_error != 0 ? disk.punch_error : step();
    return rc != 0 ? rc : __real_env_file_punch(file, offset, n);
}

WRAP(env_file_sync, struct env_file *file, struct error *err)
{
    (void)file;
    (void)err;
    int rc = step();
    if (rc == 0) {
        disk.dirty_tables = 0;
        disk.durable_size = read_file(path_of(FIRST_PACK).text, disk.durable);
    }
    return rc;
}

WRAP(env_dir_sync, struct env *e, const char *path, struct error *err)
{
    (void)e;
    (void)path;
    (void)err;
    int rc = step();
    if (rc == 0) {
        disk.own_file_may_return = false;
        disk.is_pack_name_durable = access(path_of(FIRST_PACK).text, F_OK) == 0;
    }
    return rc;
}

WRAP(env_unlink, struct env *e, const char *path, struct error *err)
{
    int rc = step();
    if (rc == 0) {
        rc = __real_env_unlink(e, path, err);
    }
    disk.own_file_may_return |= rc == 0 && strcmp(path, own_path_of(TARGET).text) == 0;
    return rc;
}

static void cut_power(unsigned losses)
{
    static uint8_t bytes[FILE_MAX];
    const struct text path = path_of(FIRST_PACK);
    if ((losses & LOSE_UNLINK) != 0 && disk.own_file_may_return) {
        write_file(own_path_of(TARGET).text, bytes_of(TARGET, SIZE), SIZE);
    }
    if ((losses & LOSE_CREATION) != 0 && !disk.is_pack_name_durable) {
        (void)unlink(path.text);
    }
    size_t size = read_file(path.text, bytes);
    if (size == 0) {
        return;
    }
    if (disk.durable_size == 0) {
        memset(disk.durable, 0, PACK_HEAD_BYTES);
    }
    if ((losses & LOSE_TABLE_1) != 0) {
        memcpy(bytes, disk.durable, PACK_BLOCK_BYTES);
    }
    if ((losses & LOSE_TABLE_2) != 0) {
        memcpy(bytes + PACK_SECOND_TABLE_AT, disk.durable + PACK_SECOND_TABLE_AT, PACK_BLOCK_BYTES);
    }
    if ((losses & LOSE_BYTES) != 0) {
        /* A file that has grown keeps its new size, with zeros. */
        size = size > disk.durable_size ? size : disk.durable_size;
        for (size_t at = PACK_HEAD_BYTES; at < size; at++) {
            bytes[at] = at < disk.durable_size ? disk.durable[at] : 0;
        }
    }
    write_file(path.text, bytes, size);
}

/* --- The changes --- */

enum change_kind { CREATE, APPEND, GROW, REMOVE };

static void prepare(enum change_kind kind)
{
    for (unsigned i = 0; i < 3; i++) {
        (void)discard(i);
    }
    for (unsigned i = 0; i < 3; i++) {
        assert_int_equal(put_range(i, 0, SIZE), 0);
    }
    for (unsigned i = 0; i < 3 && kind != CREATE; i++) {
        assert_int_equal(i == TARGET && kind == APPEND ? 0 : pack(i), 0);
    }
}

static int run(enum change_kind kind)
{
    switch (kind) {
    case GROW:
        return put_range(TARGET, SIZE, GROWN);
    case REMOVE:
        return discard(TARGET);
    default:
        return pack(TARGET);
    }
}

static void check(enum change_kind kind, int status)
{
    int64_t size = scan(TARGET);
    if (kind == GROW) {
        assert_true(size == GROWN || (size == SIZE && status != 0));
        assert_range(TARGET, 0, (size_t)size);
    } else if (kind == CREATE || kind == APPEND || (kind == REMOVE && size > 0)) {
        assert_whole(TARGET, SIZE);
    }
    /* As the erasure after a start. */
    if (is_listed(TARGET)) {
        int rc = discard(TARGET);
        assert_true(rc == 0 || rc == WEIR_ENOTFOUND);
    }
    assert_false(is_on_disk(TARGET));
    for (unsigned i = 0; i < 3; i += 2) {
        int rc = pack(i);
        assert_true(rc == 0 || rc == WEIR_ENOTFOUND);
        assert_whole(i, SIZE);
    }
}

/* Up to the first run that ends before its fault. */
static void fail_each_step(enum change_kind kind, int error, bool stays_failed, unsigned losses)
{
    unsigned at = 0;
    for (bool has_failed = true; has_failed;) {
        prepare(kind);
        disk.steps_left = ++at;
        disk.error = error;
        disk.stays_failed = stays_failed;
        int status = run(kind);
        has_failed = disk.has_failed;
        disk.steps_left = 0;
        disk.has_failed = false;
        assert_true(status == 0 || (has_failed && status == error));
        close_store();
        cut_power(losses);
        open_store(FILE_MAX, 0);
        check(kind, status);
    }
    assert_true(at > 5);
}

static void change__survives_an_error_of_the_disk_at_every_step(void **state)
{
    (void)state;
    for (enum change_kind kind = CREATE; kind <= REMOVE; kind++) {
        fail_each_step(kind, WEIR_EIO, false, 0);
        fail_each_step(kind, WEIR_ENOSPC, false, 0);
    }
}

static void change__survives_a_crash_or_a_power_failure_at_every_step(void **state)
{
    (void)state;
    for (enum change_kind kind = CREATE; kind <= REMOVE; kind++) {
        for (unsigned losses = 0; losses < LOSSES; losses++) {
            if (kind == CREATE || (losses & LOSE_CREATION) == 0) {
                fail_each_step(kind, -ENODEV, true, losses);
            }
        }
    }
}

static void change__survives_every_failed_allocation(void **state)
{
    (void)state;
    disk.punch_error = -EOPNOTSUPP;
    for (enum change_kind kind = CREATE; kind <= REMOVE; kind++) {
        unsigned at = 0;
        for (bool has_failed = true; has_failed;) {
            prepare(kind);
            countdown = ++at;
            int status = run(kind);
            has_failed = countdown == 0;
            countdown = 0;
            assert_true(status == 0 || status == WEIR_ENOMEM);
            check(kind, status);
        }
        assert_true(at > 3);
    }
    disk.punch_error = 0;
}

static void tables__that_are_unreadable_are_never_replaced(void **state)
{
    (void)state;
    prepare(REMOVE);
    disk.unreadable_bytes = PACK_BLOCK_BYTES;
    assert_whole(TARGET, SIZE);
    disk.unreadable_bytes = PACK_HEAD_BYTES;
    assert_int_equal(get(TARGET, 0, 1).status, WEIR_ECORRUPT);
    assert_int_equal(discard(0), WEIR_ECORRUPT);
    assert_true(is_listed(0));
    assert_int_equal(scan(TARGET), WEIR_ENOTFOUND);
    assert_int_equal(put_range(TARGET, 100, SIZE), WEIR_ECORRUPT);
    assert_int_equal(put_range(TARGET, 0, SIZE), 0); /* its repair */
    assert_int_equal(scan(TARGET), SIZE);
    assert_int_equal(pack(TARGET), WEIR_ECORRUPT);
    assert_int_equal(discard(TARGET), WEIR_ECORRUPT);
    assert_int_not_equal(access(own_path_of(TARGET).text, F_OK), 0);
    assert_int_equal(put_range(TARGET, 0, SIZE), 0);
    disk.unreadable_bytes = 0;
    assert_int_equal(pack(TARGET), 0);
    check(APPEND, 0);
}

/* Two parts of the object share the block, and each is repaired by a write of its own. */
static void repair__heals_a_bad_sector_in_a_file_and_in_a_pack(void **state)
{
    (void)state;
    for (unsigned is_packed = 0; is_packed < 2; is_packed++) {
        prepare(is_packed ? REMOVE : CREATE);
        disk.bad_block_end = (is_packed ? PACK_HEAD_BYTES : 0) + PACK_BLOCK_BYTES;
        assert_int_equal(get(0, 0, 1000).status, WEIR_EIO);
        assert_int_equal(put_range(0, 0, 1000), 0);
        assert_int_equal(put_range(0, 1000, SIZE), 0);
        assert_whole(0, SIZE);
        assert_whole(TARGET, SIZE);
    }
}

/* The unfinished copy has no slot, and the failed removal takes its file. */
static void removal__that_fails_leaves_an_unfinished_copy_listed(void **state)
{
    (void)state;
    prepare(APPEND);
    FILE *f = fopen(path_of(FIRST_PACK).text, "ae");
    assert_non_null(f);
    assert_int_equal(fwrite(bytes_of(TARGET, SIZE), 1, SIZE, f), SIZE);
    assert_int_equal(fclose(f), 0);
    disk.unreadable_bytes = PACK_HEAD_BYTES;
    assert_int_equal(discard(TARGET), WEIR_ECORRUPT);
    disk.unreadable_bytes = 0;
    assert_int_not_equal(access(own_path_of(TARGET).text, F_OK), 0);
    check(REMOVE, 0);
}

/* A restore takes an object that is present for whole. */
static void removal__leaves_no_slot_over_a_hole_when_it_is_repeated(void **state)
{
    (void)state;
    unsigned at = 0;
    for (bool has_failed = true; has_failed;) {
        prepare(REMOVE);
        disk.steps_left = ++at;
        disk.error = WEIR_EIO;
        disk.stays_failed = false;
        int rc = change(store_remove, object_of(TARGET).text);
        has_failed = disk.has_failed;
        disk.steps_left = 0;
        disk.has_failed = false;
        if (rc != 0) {
            (void)discard(TARGET);
        }
        cut_power(LOSE_TABLE_1 | LOSE_TABLE_2);
        assert_int_equal(scan(TARGET), WEIR_ENOTFOUND);
    }
}

static void removal__works_on_a_disk_that_is_too_full_for_a_hole(void **state)
{
    (void)state;
    prepare(REMOVE);
    assert_int_equal(discard(0), 0);
    disk.punch_error = WEIR_ENOSPC;
    disk.is_full = true;
    int removed = discard(TARGET);
    int swept = discard(TARGET); /* that passes the hole of object 0 */
    disk.punch_error = 0;
    disk.is_full = false;
    assert_int_equal(removed, 0);
    assert_int_equal(swept, WEIR_ENOTFOUND);
    assert_false(is_on_disk(TARGET));
    assert_whole(2, SIZE);
}

static void tables__are_never_written_at_the_same_time(void **state)
{
    (void)state;
    disk.dirty_tables = 0;
    disk.had_both_tables_dirty = false;
    for (enum change_kind kind = CREATE; kind <= REMOVE; kind++) {
        prepare(kind);
        assert_int_equal(run(kind), 0);
    }
    assert_false(disk.had_both_tables_dirty);
}

int main(void)
{
#define T(t) cmocka_unit_test_setup_teardown(t, setup, teardown)
    const struct CMUnitTest tests[] = {
        T(change__survives_an_error_of_the_disk_at_every_step),
        T(change__survives_a_crash_or_a_power_failure_at_every_step),
        T(change__survives_every_failed_allocation),
        T(tables__that_are_unreadable_are_never_replaced),
        T(repair__heals_a_bad_sector_in_a_file_and_in_a_pack),
        T(removal__that_fails_leaves_an_unfinished_copy_listed),
        T(removal__leaves_no_slot_over_a_hole_when_it_is_repeated),
        T(removal__works_on_a_disk_that_is_too_full_for_a_hole),
        T(tables__are_never_written_at_the_same_time),
    };
    log_set_level(LOG_ERROR);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
