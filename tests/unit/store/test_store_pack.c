/* Objects in packs behave like those in files. */
#include "base/crc32c.h"
#include "pack_fixture.h"

#define GOLDEN "tests/golden/media/pack_v1.bin"

static uint8_t before[FILE_MAX], after[FILE_MAX];

static void put_three(void)
{
    for (unsigned i = 0; i < 3; i++) {
        put_packed(i, SIZE);
    }
}

static void damage(size_t at, size_t n)
{
    size_t size = read_file(path_of(FIRST_PACK).text, after);
    memset(after + at, 'x', n);
    write_file(path_of(FIRST_PACK).text, after, size);
}

static void name__needs_a_plain_number_before_its_type(void **state)
{
    static const char *const others[] = {
        "init-9f3c.mp4", "source-7-01.m4s",       "source-7-.m4s",
        "source-7-1",    "source-7-0.m4s.pack",   "source-7-1234567890123456.m4s",
        "12.m4s",        "source-7-1.m4s.x-y.zz", "source-7-1.m4s~"};
    char object[128];
    (void)state;
    assert_true(store_can_pack(BROADCAST "/thumb-7-300.jpg"));
    for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++) {
        (void)snprintf(object, sizeof(object), BROADCAST "/%s", others[i]);
        assert_false(store_can_pack(object));
    }
    assert_false(store_object_valid(BROADCAST "/" FIRST_PACK)); /* a put would overwrite it */
}

static void pack__leaves_few_files_with_the_same_bytes(void **state)
{
    const size_t large = 600000;
    (void)state;
    for (unsigned i = 250; i < 262; i++) {
        put_packed(i, i == 255 ? large : SIZE + i);
    }
    assert_int_equal(count_files(NULL), 2);
    close_store();
    open_store(FILE_MAX, 0);
    for (unsigned i = 250; i < 262; i++) {
        assert_whole(i, i == 255 ? large : SIZE + i);
        assert_range(i, 4000, 4500);
        assert_true(is_listed(i));
    }
    struct got rest = get(251, 5000, 0);
    assert_int_equal(rest.body->len, 251);
    http_body_unref(rest.body);
    assert_int_equal(get(251, 5000, 252).status, WEIR_ENOTFOUND);
    assert_int_equal(get(249, 0, 1).status, WEIR_ENOTFOUND);
    assert_int_equal(scan(249), WEIR_ENOTFOUND);
    assert_false(is_listed(249));
    assert_int_equal(pack(250), WEIR_ENOTFOUND);
}

static void pack__leaves_suspect_and_large_objects_and_a_full_disk_alone(void **state)
{
    (void)state;
    assert_int_equal(put_range(0, 100, SIZE), 0);
    assert_int_equal(pack(0), WEIR_EBUSY);
    assert_int_equal(put_range(1, 0, SIZE), 0);
    assert_int_equal(truncate(own_path_of(1).text, STORE_PACKED_MAX + 1), 0);
    assert_int_equal(pack(1), WEIR_ETOOBIG);
    assert_int_equal(put_range(2, 0, SIZE), 0);
    close_store();
    open_store(FILE_MAX, UINT64_MAX / 2);
    assert_int_equal(pack(2), WEIR_ENOSPC);
    assert_int_not_equal(access(path_of(FIRST_PACK).text, F_OK), 0);
}

static void count_call(void *data, const char *object)
{
    assert_string_equal(object, object_of(0).text);
    ++*(unsigned *)data;
}

/* A listing that runs meanwhile may see neither its file nor its pack. */
static void pack__is_reported_to_the_watcher(void **state)
{
    unsigned n_calls = 0;
    (void)state;
    assert_int_equal(put_range(0, 0, SIZE), 0);
    store_watch(store, count_call, &n_calls);
    assert_int_equal(pack(0), 0);
    assert_int_equal(n_calls, 1);
}

static void put__repairs_and_extends_a_packed_object(void **state)
{
    (void)state;
    put_three();
    damage(PACK_HEAD_BYTES + 100, 10);
    assert_int_equal(put_range(0, 0, 1000), 0);
    assert_int_equal(put_range(1, SIZE, 9000), 0);
    assert_int_equal(count_files(NULL), 1);
    assert_whole(0, SIZE);
    assert_whole(1, 9000);
    assert_int_equal(put_range(2, SIZE + 1, 9000), 0);
    assert_int_equal(access(path_of("source-7-2.m4s~").text, F_OK), 0);
    assert_int_equal(discard(1), 0);
    assert_false(is_on_disk(1));
}

static void remove__clears_only_that_object_and_at_last_the_pack(void **state)
{
    (void)state;
    put_three();
    assert_int_equal(change(store_remove, object_of(1).text), 0);
    assert_false(is_on_disk(1));
    assert_int_equal(get(1, 0, 1).status, WEIR_ENOTFOUND);
    assert_int_equal(scan(1), WEIR_ENOTFOUND);
    assert_whole(0, SIZE);
    assert_whole(2, SIZE);
    assert_int_equal(discard(1), WEIR_ENOTFOUND);
    assert_false(is_listed(1));

    put_packed(1, 100);
    assert_whole(1, 100);
    close_store();
    open_store(FILE_MAX, UINT64_MAX / 2); /* a full disk */
    for (unsigned i = 0; i < 3; i++) {
        assert_int_equal(discard(i), 0);
        assert_false(is_on_disk(i));
    }
    assert_int_equal(count_files(NULL), 0);
}

static void scan__mends_each_table_from_the_other(void **state)
{
    (void)state;
    put_three();
    size_t size = read_file(path_of(FIRST_PACK).text, before);
    damage(0, 20);                           /* slots 0 and 1 */
    damage(PACK_SECOND_TABLE_AT + 32, 4000); /* from slot 2 on */
    for (unsigned i = 0; i < 3; i++) {
        assert_range(i, 0, SIZE);
    }
    assert_int_equal(scan(0), SIZE);
    assert_int_equal(read_file(path_of(FIRST_PACK).text, after), size);
    assert_memory_equal(before, after, size);
}

static void tables__survive_one_fault_of_many_blocks(void **state)
{
    (void)state;
    put_three();
    damage(0, 64 << 10);
    for (unsigned i = 0; i < 3; i++) {
        assert_whole(i, SIZE);
    }
}

static void lose_slot(size_t slot)
{
    damage(16 * slot, 1);
    damage(PACK_SECOND_TABLE_AT + 16 * slot, 1);
}

static void slot__that_is_lost_hides_no_bytes_from_a_removal(void **state)
{
    (void)state;
    put_three();
    lose_slot(1);
    assert_int_equal(scan(1), WEIR_ENOTFOUND);
    assert_true(is_listed(1));
    assert_int_equal(discard(1), WEIR_ECORRUPT);
    assert_int_equal(put_range(1, 0, SIZE), 0); /* its repair */
    assert_int_equal(discard(1), 0);
    assert_false(is_on_disk(1));
    assert_whole(0, SIZE);
    assert_whole(2, SIZE);
}

static void slot__that_is_lost_keeps_its_bytes_while_its_neighbours_change(void **state)
{
    (void)state;
    put_three();
    lose_slot(2);
    assert_int_equal(discard(0), 0);
    assert_false(is_on_disk(0));
    assert_int_equal(put_range(1, SIZE, 9000), 0);
    assert_whole(1, 9000);
    assert_int_equal(discard(1), WEIR_ECORRUPT); /* its former copy is left */
    assert_true(is_on_disk(2));
}

static void slot__that_is_lost_and_had_no_object_is_mended(void **state)
{
    (void)state;
    put_three();
    lose_slot(9);
    assert_whole(0, SIZE);
    put_packed(3, SIZE);
    assert_int_equal(discard(9), WEIR_ENOTFOUND);
}

static void pack__without_tables_is_kept_until_all_its_objects_are_back(void **state)
{
    (void)state;
    put_three();
    damage(0, PACK_HEAD_BYTES);
    size_t size = read_file(path_of(FIRST_PACK).text, before);
    assert_int_equal(scan(0), WEIR_ENOTFOUND);
    assert_int_equal(discard(9), WEIR_ECORRUPT);
    assert_int_equal(put_range(0, 0, SIZE), 0);
    assert_int_equal(put_range(1, 0, SIZE), 0);
    assert_int_equal(pack(0), WEIR_ECORRUPT);
    assert_int_equal(put_range(2, 0, SIZE - 1), 0);
    assert_int_equal(pack(0), WEIR_ECORRUPT);
    assert_int_equal(put_range(2, SIZE - 1, SIZE), 0);
    assert_int_equal(change(store_suspect, object_of(2).text), 0);
    assert_int_equal(pack(0), WEIR_ECORRUPT);
    assert_int_equal(read_file(path_of(FIRST_PACK).text, after), size);
    assert_memory_equal(before + PACK_HEAD_BYTES, after + PACK_HEAD_BYTES, size - PACK_HEAD_BYTES);

    assert_int_equal(change(store_trust, object_of(2).text), 0);
    for (unsigned i = 0; i < 3; i++) {
        assert_int_equal(pack(i), 0);
        assert_whole(i, SIZE);
    }
    assert_int_equal(count_files(NULL), 1);
    assert_int_equal(read_file(path_of(FIRST_PACK).text, after), size);
}

static void truncation__shortens_objects_also_when_the_pack_grows_again(void **state)
{
    (void)state;
    put_three();
    assert_int_equal(truncate(path_of(FIRST_PACK).text, PACK_HEAD_BYTES + 8192 + 1000), 0);
    put_packed(3, SIZE);
    assert_whole(1, 1000);
    assert_int_equal(scan(2), WEIR_ENOTFOUND);
    assert_int_equal(put_range(1, 800, SIZE), 0);
    put_packed(2, SIZE);
    for (unsigned i = 0; i < 4; i++) {
        assert_whole(i, SIZE);
    }
}

static void format__of_a_later_version_is_left_alone(void **state)
{
    const uint8_t slot = 0;
    (void)state;
    put_three();
    size_t size = read_file(path_of(FIRST_PACK).text, before);
    before[2] = 2;
    uint32_t crc = crc32c(0, object_of(0).text, strlen(object_of(0).text));
    store_le32(before + 12, crc32c(crc32c(crc, &slot, 1), before, 12));
    write_file(path_of(FIRST_PACK).text, before, size);
    assert_int_equal(get(1, 0, 1).status, WEIR_EVERSION);
    assert_int_equal(scan(1), WEIR_EVERSION);
    assert_int_equal(discard(1), WEIR_EVERSION);
    assert_true(is_listed(1));
    assert_int_equal(read_file(path_of(FIRST_PACK).text, after), size);
    assert_memory_equal(before, after, size);
}

static void format__is_that_of_the_golden_file(void **state)
{
    static const struct {
        unsigned number;
        const char *text;
    } objects[] = {{256, "first"}, {257, "second"}, {300, "third"}};
    (void)state;
    for (size_t i = 0; i < 3; i++) {
        const char *text = objects[i].text;
        assert_int_equal(put_bytes(objects[i].number, 0, text, strlen(text)), 0);
        assert_int_equal(pack(objects[i].number), 0);
    }
    assert_int_equal(discard(257), 0);
    size_t size = read_file(GOLDEN, before);
    assert_int_equal(read_file(path_of("source-7-256.m4s.pack").text, after), size);
    assert_memory_equal(before, after, size);
    struct got got = get(300, 0, 0);
    assert_int_equal(got.body->len, 5);
    assert_memory_equal(got.body->data, "third", 5);
    http_body_unref(got.body);
}

int main(void)
{
#define T(t) cmocka_unit_test_setup_teardown(t, setup, teardown)
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(name__needs_a_plain_number_before_its_type),
        T(pack__leaves_few_files_with_the_same_bytes),
        T(pack__leaves_suspect_and_large_objects_and_a_full_disk_alone),
        T(pack__is_reported_to_the_watcher),
        T(put__repairs_and_extends_a_packed_object),
        T(remove__clears_only_that_object_and_at_last_the_pack),
        T(scan__mends_each_table_from_the_other),
        T(tables__survive_one_fault_of_many_blocks),
        T(slot__that_is_lost_hides_no_bytes_from_a_removal),
        T(slot__that_is_lost_keeps_its_bytes_while_its_neighbours_change),
        T(slot__that_is_lost_and_had_no_object_is_mended),
        T(pack__without_tables_is_kept_until_all_its_objects_are_back),
        T(truncation__shortens_objects_also_when_the_pack_grows_again),
        T(format__of_a_later_version_is_left_alone),
        T(format__is_that_of_the_golden_file),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
