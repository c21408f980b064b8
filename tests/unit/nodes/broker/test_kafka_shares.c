/* How the Kafka port divides its memory. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "nodes/broker/kafka/shares.h"

#define MIB      ((size_t)1 << 20)
#define FRAME    (32 * MIB)
#define START_NS 1000000000u
#define OWNERS   4

static struct kafka_shares all;
static struct kafka_share *shares[OWNERS];

static int setup(void **state)
{
    (void)state;
    kafka_shares_init(&all);
    for (unsigned i = 0; i < OWNERS; i++) { /* users and addresses with the same keys */
        shares[i] = kafka_share_join(&all, (struct kafka_owner){i % 2 == 0, i / 2});
        assert_non_null(shares[i]);
    }
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    for (unsigned i = 0; i < OWNERS; i++) {
        kafka_share_count(&all, shares[i], shares[i]->bytes, 0);
        kafka_share_leave(shares[i]);
    }
    assert_true(list_empty(&all.all));
    assert_int_equal(all.bytes, 0);
    assert_int_equal(all.claimed_bytes, 0);
    return 0;
}

/* Returns the number of frames that were admitted. */
static unsigned fill(struct kafka_share *share)
{
    unsigned n = 0;
    for (; kafka_share_admits(&all, share, FRAME, START_NS); n++) {
        kafka_share_count(&all, share, 0, FRAME);
    }
    return n;
}

static void connections__of_one_owner_have_one_share(void **state)
{
    (void)state;
    assert_ptr_equal(kafka_share_join(&all, shares[1]->owner), shares[1]);
    assert_int_equal(shares[1]->n_conns, 2);
    assert_int_equal(shares[0]->n_conns, 1);
    kafka_share_leave(shares[1]);
}

static void full_share__contends_only_with_itself(void **state)
{
    (void)state;
    assert_int_equal(fill(shares[0]), 3);
    assert_true(kafka_share_is_contended(&all, shares[0], START_NS));
    assert_true(kafka_share_is_short(&all, shares[0]));
    assert_false(kafka_share_is_contended(&all, shares[0], START_NS + KAFKA_CONTENDED_NS));
    assert_true(kafka_share_admits(&all, shares[1], FRAME, START_NS));
    assert_false(kafka_share_is_contended(&all, shares[1], START_NS));
    assert_false(kafka_share_is_short(&all, shares[1]));
}

static void full_port__contends_with_all_shares(void **state)
{
    (void)state;
    for (unsigned i = 0; i < OWNERS; i++) {
        (void)fill(shares[i]);
    }
    assert_int_equal(all.bytes, KAFKA_MEMORY_MAX);
    assert_int_equal(shares[2]->bytes, 2 * FRAME);
    assert_true(kafka_share_is_contended(&all, shares[2], START_NS));
}

static void unread_replies__cost_only_their_own_share(void **state)
{
    (void)state;
    kafka_share_count(&all, shares[0], 0, KAFKA_EXCESS_BYTES);
    assert_false(kafka_share_is_overloaded(&all, shares[0]));
    assert_int_equal(fill(shares[1]), 3);
    assert_true(kafka_share_is_overloaded(&all, shares[0]));
    assert_false(kafka_share_is_overloaded(&all, shares[1]));

    assert_int_equal(fill(shares[2]), 1);
    kafka_share_count(&all, shares[3], 0, 1);
    assert_true(kafka_share_is_overloaded(&all, shares[1]));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(connections__of_one_owner_have_one_share, setup, teardown),
        cmocka_unit_test_setup_teardown(full_share__contends_only_with_itself, setup, teardown),
        cmocka_unit_test_setup_teardown(full_port__contends_with_all_shares, setup, teardown),
        cmocka_unit_test_setup_teardown(unread_replies__cost_only_their_own_share, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
