/* Opening a store checks all its files, and reads the keys only of those that fail a fast check. */
#include <fcntl.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <rocksdb/c.h>

#include "../nomem.h"
#include "feed.h"
#include "views/store.h"
#include "views/store/table.h"

#define KEYS 2000 /* of a file: several blocks */
#define XXH3 4    /* the checksum of files before 0.4 */

static char dir[64];
static char checksum;
static unsigned n_steps;
static int allocations_left = -1; /* negative: no limit */

static bool allocation_fails(void)
{
    return allocations_left >= 0 && allocations_left-- == 0;
}

__typeof__(view_cursor_step) __real_view_cursor_step, __wrap_view_cursor_step;
void __wrap_view_cursor_step(struct view_cursor *c, bool reverse)
{
    n_steps++;
    __real_view_cursor_step(c, reverse);
}

__typeof__(rocksdb_block_based_options_set_checksum)
    __real_rocksdb_block_based_options_set_checksum,
    __wrap_rocksdb_block_based_options_set_checksum;
void __wrap_rocksdb_block_based_options_set_checksum(rocksdb_block_based_table_options_t *options,
                                                     char kind)
{
    if (checksum != 0) {
        kind = checksum;
    }
    __real_rocksdb_block_based_options_set_checksum(options, kind);
}

static int setup(void **state)
{
    (void)state;
    struct view_store *s = NULL;
    make_folder(dir);
    assert_int_equal(view_store_open(dir, &s, NULL, NULL), 0);
    view_store_close(s); /* the first file has only the format */
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    remove_folder(dir);
    return 0;
}

/* Adds a file with these keys. `kind`: of its checksums; 0: the usual one. */
static void add_file(uint32_t from, uint32_t to, char kind)
{
    struct view_store *s = NULL;
    checksum = kind;
    assert_int_equal(view_store_open(dir, &s, NULL, NULL), 0);
    checksum = 0;
    for (uint32_t i = from; i < to; i++) {
        uint8_t key[] = "Pa long beginning, which lets LZ4 shorten the index....", value[8];
        store_be32(key + sizeof(key) - 4, i);
        store_le64(value, i * 0x9e3779b97f4a7c15ULL);
        view_store_put(s, key, sizeof(key), value, sizeof(value));
    }
    assert_int_equal(view_store_write(s, NULL), 0);
    view_store_close(s);
}

/* Sets n_steps. */
static bool is_rebuilt_at_open(void)
{
    struct view_store *s = NULL;
    bool is_rebuilt = false;
    n_steps = 0;
    assert_int_equal(view_store_open(dir, &s, &is_rebuilt, NULL), 0);
    view_store_close(s);
    return is_rebuilt;
}

/* In the order of their creation. */
static FILE *open_table(size_t i, off_t *ret_size)
{
    char pattern[80];
    glob_t tables;
    struct stat st;
    (void)snprintf(pattern, sizeof(pattern), "%s/*.sst", dir);
    assert_int_equal(glob(pattern, 0, NULL, &tables), 0);
    assert_true(i < tables.gl_pathc);
    FILE *file = fopen(tables.gl_pathv[i], "r+e");
    globfree(&tables);
    assert_non_null(file);
    assert_int_equal(setvbuf(file, NULL, _IONBF, 0), 0);
    assert_int_equal(fstat(fileno(file), &st), 0);
    *ret_size = st.st_size;
    return file;
}

static void flip(FILE *file, off_t at)
{
    uint8_t byte = 0;
    assert_int_equal(pread(fileno(file), &byte, 1, at), 1);
    byte ^= 0x10;
    assert_int_equal(pwrite(fileno(file), &byte, 1, at), 1);
}

/* Per cent of the file. */
static void spoil_table(size_t i, off_t percent)
{
    off_t size = 0;
    FILE *file = open_table(i, &size);
    flip(file, size * percent / 100);
    assert_int_equal(fclose(file), 0);
}

/* As RocksDB reports it. */
static off_t data_size(void)
{
    char *error = NULL;
    rocksdb_options_t *options = rocksdb_options_create();
    rocksdb_t *db = rocksdb_open_for_read_only(options, dir, 0, &error);
    assert_null(error);
    char *text = rocksdb_property_value(db, "rocksdb.aggregated-table-properties");
    const char *label = "data block size=", *found = strstr(text, label);
    assert_non_null(found);
    off_t size = strtol(found + strlen(label), NULL, 10);
    rocksdb_free(text);
    rocksdb_close(db);
    rocksdb_options_destroy(options);
    return size;
}

static void intact_store__opens_without_reading_keys(void **state)
{
    struct view_store *s = NULL;
    (void)state;
    add_file(0, KEYS, 0);
    assert_int_equal(view_store_open(dir, &s, NULL, NULL), 0);
    view_store_delete_prefix(s, "Q", 1); /* a file without data blocks */
    assert_int_equal(view_store_write(s, NULL), 0);
    view_store_close(s);
    add_file(KEYS / 2, 2 * KEYS, 0);
    assert_false(is_rebuilt_at_open());
    assert_int_equal(n_steps, 0);
}

static void fast_check__covers_each_byte_of_the_data(void **state)
{
    off_t size = 0;
    (void)state;
    off_t before = data_size();
    add_file(0, KEYS / 2, 0);
    off_t n_bytes = data_size() - before;
    FILE *file = open_table(1, &size);
    assert_in_range(n_bytes, KEYS, size);
    for (off_t at = 0; at < n_bytes; at++) {
        flip(file, at);
        assert_false(table_is_intact(file));
        flip(file, at);
    }
    assert_true(table_is_intact(file));
    assert_int_equal(ftruncate(fileno(file), size - 1), 0);
    assert_false(table_is_intact(file));
    assert_int_equal(fclose(file), 0);
}

static void damage__in_a_data_block_rebuilds_the_store(void **state)
{
    (void)state;
    for (off_t percent = 0; percent <= 60; percent += 30) {
        add_file(0, KEYS, 0);
        add_file(KEYS, 2 * KEYS, 0);
        spoil_table(1, percent);
        assert_true(is_rebuilt_at_open());
    }
}

static void older_files__have_their_keys_read_once(void **state)
{
    (void)state;
    add_file(4 * KEYS, 5 * KEYS, XXH3);
    add_file(KEYS / 2, 2 * KEYS, XXH3);
    add_file(2 * KEYS, 4 * KEYS, 0);
    add_file(0, KEYS, XXH3);
    assert_false(is_rebuilt_at_open());
    assert_int_equal(n_steps, 3 * KEYS);
}

static void damage__in_an_older_file_rebuilds_the_store(void **state)
{
    (void)state;
    for (size_t spoilt = 1; spoilt <= 3; spoilt++) {
        add_file(4 * KEYS, 5 * KEYS, XXH3);
        add_file(KEYS / 2, 2 * KEYS, XXH3);
        add_file(0, KEYS, XXH3);
        spoil_table(spoilt, 60);
        assert_true(is_rebuilt_at_open());
    }
}

static void failed_allocation__hides_no_damage(void **state)
{
    (void)state;
    bool has_failed = true;
    for (int n = 0; has_failed; n++) {
        struct view_store *s = NULL;
        bool is_rebuilt = false;
        add_file(0, KEYS, 0);
        spoil_table(1, 50);
        allocations_left = n;
        int rc = view_store_open(dir, &s, &is_rebuilt, NULL);
        has_failed = allocations_left < 0;
        allocations_left = -1;
        view_store_close(s);
        assert_true(rc == 0 ? is_rebuilt : rc == WEIR_ENOMEM);
        (void)teardown(NULL);
        (void)setup(NULL);
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(intact_store__opens_without_reading_keys),
        TEST(fast_check__covers_each_byte_of_the_data),
        TEST(damage__in_a_data_block_rebuilds_the_store),
        TEST(older_files__have_their_keys_read_once),
        TEST(damage__in_an_older_file_rebuilds_the_store),
        TEST(failed_allocation__hides_no_damage),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
