#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "../../nomem_countdown.h"
#include "nodes/broker/broker_priv.h"
#include "proto/lag.h"

static struct replica replica;

__typeof__(broker_replica_of_group) __wrap_broker_replica_of_group;
struct replica *__wrap_broker_replica_of_group(struct broker *b, uint32_t group_id)
{
    (void)b;
    return group_id == 1024 ? &replica : NULL;
}

static void bounds__reads_the_golden_file_but_no_part_of_it(void **state)
{
    uint8_t golden[64];
    (void)state;
    FILE *file = fopen("tests/golden/broker/partition_bounds_v1.bin", "rb");
    assert_non_null(file);
    size_t len = fread(golden, 1, sizeof(golden), file);
    assert_int_equal(fclose(file), 0);
    for (size_t n = 1; n < len; n++) {
        assert_false(bounds_take_from_shard(NULL, golden, n));
    }
    countdown = 1; /* a lack of memory is not the sender's fault */
    assert_true(bounds_take_from_shard(NULL, golden, len));
    assert_int_equal(replica.bounds.end, 0);
    assert_true(bounds_take_from_shard(NULL, golden, len));
    assert_int_equal(replica.bounds.start, 5);
    assert_int_equal(replica.bounds.end, LAG_JUMP + 9);
}

static void lag_between__leaves_out_expired_records_and_jumps(void **state)
{
    (void)state;
    assert_int_equal(lag_between(10, 40, 100), 60);
    assert_int_equal(lag_between(101, 0, 100), 0);
    assert_int_equal(lag_between(0, 0, 4000000000), 4000000000);
    assert_int_equal(lag_between(100, 0, 100 + LAG_JUMP), 0);
    assert_int_equal(lag_between(90, 0, 100 + 2 * LAG_JUMP), 10);
    assert_int_equal(lag_between(105, 0, 100 + LAG_JUMP), 0); /* five records were lost */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(bounds__reads_the_golden_file_but_no_part_of_it),
        cmocka_unit_test(lag_between__leaves_out_expired_records_and_jumps),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
