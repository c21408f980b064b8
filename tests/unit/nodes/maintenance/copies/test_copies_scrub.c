/* Background reads of media. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "../../../run_until.h"
#include "keeper.h"
#include "store/pack_format.h"

/* --- The scrub --- */

static void flip(uint64_t msn, long at)
{
    FILE *f = fopen(path_of(msn, ""), "r+e");
    assert_non_null(f);
    assert_int_equal(fseek(f, at, SEEK_SET), 0);
    assert_int_equal(fputc(byte_of(object_of(msn), (uint64_t)at) ^ 16, f),
                     byte_of(object_of(msn), (uint64_t)at) ^ 16);
    assert_int_equal(fclose(f), 0);
}

static void scrub__repairs_a_flipped_bit_from_a_good_replica(void **state)
{
    (void)state;
    commit(0, "n1", "n2");
    commit(1, "n1", "n2");
    put(0, 0, PARTS);
    put(1, 0, PARTS);
    flip(1, 2500);
    scrubs = true;
    start();
    int64_t bad = metric_value(copies->bad);
    run_scrubs(3);
    assert_true(is_whole(0));
    assert_true(is_whole(1));
    assert_int_equal(metric_value(copies->bad), bad + 1);
    assert_int_equal(peers[1].n_gets, 1); /* that part */
}

static void scrub__keeps_a_damaged_replica_suspect_until_a_good_one_exists(void **state)
{
    (void)state;
    commit(0, "n1", "n2");
    put(0, 0, PARTS);
    flip(0, 10);
    peers[1].mode = peers[2].mode = PEER_LIES;
    scrubs = true;
    start();
    run_scrubs(2);
    assert_true(is_there(0));
    assert_int_equal(access(path_of(0, "~"), F_OK), 0);
    peers[2].mode = PEER_GOOD;
    run_scans(2);
    assert_true(is_whole(0));
}

static void scrub__removes_surplus_replicas_once_all_holders_confirmed_theirs(void **state)
{
    (void)state;
    commit(0, "n2", "n3");
    put(0, 0, PARTS);
    peers[2].mode = PEER_LIES;
    scrubs = true;
    start();
    run_scrubs(2);
    assert_true(is_there(0));
    copies->shares[0].since_ns -= 2 * config.media_lost_ms * 1000000ull; /* stable for long */
    run_scrubs(2);
    assert_true(is_there(0)); /* one of the two does not have it */
    peers[2].mode = PEER_GOOD;
    run_scrubs(2);
    assert_false(is_there(0));
}

static void scrub__keeps_objects_that_the_log_does_not_list(void **state)
{
    (void)state;
    commit(0, "n2", "n3");
    put(1, 0, PARTS); /* no record lists it: maybe not yet */
    scrubs = true;
    start();
    run_scrubs(2);
    assert_true(is_there(1));
    assert_int_equal(peers[1].n_gets + peers[2].n_gets, 0);
}

/* --- Packs --- */

static void set_status(void *data, int status)
{
    *(int *)data = status;
}

/* Returns the pack's path, valid until the next call. */
static const char *put_packed(uint64_t msn)
{
    static char path[256];
    struct media_pack_name name;
    unsigned slot = 0;
    uint64_t bytes = 0;
    int status = 1;
    put(msn, 0, PARTS);
    assert_int_equal(store_pack(node.store, object_of(msn), &bytes, set_status, &status), 0);
    RUN_UNTIL(status != 1);
    assert_int_equal(status, 0);
    assert_true(media_pack_name_of(object_of(msn), &name, &slot));
    const char *own = path_of(msn, "");
    (void)snprintf(path, sizeof(path), "%.*s%s" PACK_SUFFIX, (int)(strrchr(own, '/') - own), own,
                   strchr(name.first, '/'));
    return path;
}

static void overwrite(const char *path, long at, size_t n)
{
    FILE *f = fopen(path, "r+e");
    assert_non_null(f);
    assert_int_equal(fseek(f, at, SEEK_SET), 0);
    for (size_t i = 0; i < n; i++) {
        assert_int_equal(fputc('x', f), 'x');
    }
    assert_int_equal(fclose(f), 0);
}

static void scrub__repairs_a_part_inside_a_pack(void **state)
{
    (void)state;
    commit(0, "n1", "n2");
    const char *pack = put_packed(0);
    overwrite(pack, PACK_HEAD_BYTES + 2500, 10);
    scrubs = true;
    start();
    int64_t bad = metric_value(copies->bad);
    run_scrubs(3);
    assert_int_equal(metric_value(copies->bad), bad + 1);
    assert_false(is_there(0));
    FILE *f = fopen(pack, "re");
    assert_non_null(f);
    assert_int_equal(fseek(f, PACK_HEAD_BYTES, SEEK_SET), 0);
    for (unsigned i = 0; i < PARTS * PART_BYTES; i++) {
        assert_int_equal(fgetc(f), byte_of(object_of(0), i));
    }
    assert_int_equal(fclose(f), 0);
}

static void scan__fetches_the_objects_of_a_pack_without_tables(void **state)
{
    (void)state;
    commit(0, "n1", "n2");
    overwrite(put_packed(0), 0, PACK_HEAD_BYTES);
    start();
    RUN_UNTIL(is_whole(0));
}

static void scrub__removes_a_surplus_replica_from_its_pack(void **state)
{
    (void)state;
    commit(0, "n2", "n3");
    const char *pack = put_packed(0);
    scrubs = true;
    start();
    run_scrubs(1);
    copies->shares[0].since_ns -= 2 * config.media_lost_ms * 1000000ull; /* stable for long */
    RUN_UNTIL(access(pack, F_OK) != 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(scrub__repairs_a_flipped_bit_from_a_good_replica),
        TEST(scrub__keeps_a_damaged_replica_suspect_until_a_good_one_exists),
        TEST(scrub__removes_surplus_replicas_once_all_holders_confirmed_theirs),
        TEST(scrub__keeps_objects_that_the_log_does_not_list),
        TEST(scrub__repairs_a_part_inside_a_pack),
        TEST(scan__fetches_the_objects_of_a_pack_without_tables),
        TEST(scrub__removes_a_surplus_replica_from_its_pack),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
