/* Minimum ages of records, without a wall clock. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "consensus/ages.h"

#define SECOND_NS UINT64_C(1000000000)

static void older__never_overstates_the_age(void **state)
{
    struct ages a = {0};
    uint64_t now_s = 0;
    (void)state;
    ages_open(&a, SECOND_NS);
    assert_int_equal(ages_older(&a, 0, SECOND_NS), 0);
    for (now_s = 1; now_s <= 100000; now_s++) { /* record k is written in second k */
        ages_note(&a, (int64_t)now_s + 1, 0, now_s * SECOND_NS);
    }
    now_s--;
    for (uint64_t age_s = 1; age_s < now_s; age_s += 1 + age_s / 7) {
        int64_t older = ages_older(&a, age_s * 1000, now_s * SECOND_NS);
        assert_true(older <= (int64_t)(now_s - age_s) + 1);
        /* Late by a quarter at most. */
        assert_true(older + (int64_t)(age_s / 4) + 2 >= (int64_t)(now_s - age_s));
    }
    ages_close(&a);
}

static void marks__are_dropped_with_their_records(void **state)
{
    struct ages a = {0};
    (void)state;
    ages_open(&a, 0);
    ages_note(&a, 10, 0, 1 * SECOND_NS);
    ages_note(&a, 10, 0, 2 * SECOND_NS); /* no new records: the mark keeps its age */
    ages_note(&a, 20, 0, 3 * SECOND_NS);
    assert_int_equal(ages_older(&a, 8000, 9 * SECOND_NS), 10);
    ages_note(&a, 30, 20, 9 * SECOND_NS);
    assert_int_equal(a.n, 1);
    ages_note(&a, 30, 30, 10 * SECOND_NS);
    assert_int_equal(a.n, 0);
    ages_close(&a);
}

static void file__keeps_ages_across_a_restart_and_detects_damage(void **state)
{
    struct ages a = {0}, b = {0};
    struct bytes out;
    (void)state;
    ages_open(&a, 7 * SECOND_NS);
    ages_note(&a, 10, 0, 8 * SECOND_NS);
    ages_note(&a, 20, 0, 12 * SECOND_NS);
    bytes_init(&out, AGES_SIZE_MAX);
    ages_encode(&a, 17 * SECOND_NS, &out);
    assert_int_equal(ages_decode(&b, out.data, out.len), 0);
    ages_open(&b, 500 * SECOND_NS);
    assert_int_equal(ages_older(&b, 9000, 500 * SECOND_NS), 10);
    assert_int_equal(ages_older(&b, 9001, 500 * SECOND_NS), 0);
    assert_int_equal(ages_older(&b, 9000, 504 * SECOND_NS), 20);
    for (size_t i = 0; i < out.len; i++) {
        out.data[i] ^= 1;
        assert_int_equal(ages_decode(&b, out.data, out.len), WEIR_ECORRUPT);
        out.data[i] ^= 1;
        assert_int_equal(ages_decode(&b, out.data, i), WEIR_ECORRUPT);
    }
    assert_int_equal(b.n, 2);
    bytes_close(&out);
    ages_close(&a);
    ages_close(&b);
}

static void file__stays_readable_at_the_largest_time(void **state)
{
    struct ages a = {.open_ms = INT64_MAX - 1};
    struct bytes out;
    (void)state;
    ages_note(&a, 10, 0, SECOND_NS);
    bytes_init(&out, AGES_SIZE_MAX);
    ages_encode(&a, 2 * SECOND_NS, &out);
    assert_int_equal(ages_decode(&a, out.data, out.len), 0);
    assert_int_equal(a.n, 1);
    bytes_close(&out);
    ages_close(&a);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(older__never_overstates_the_age),
        cmocka_unit_test(marks__are_dropped_with_their_records),
        cmocka_unit_test(file__keeps_ages_across_a_restart_and_detects_damage),
        cmocka_unit_test(file__stays_readable_at_the_largest_time),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
