#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "net/http/budget.h"

#define MS 1000000ull
#define S  1000000000ull

static void address__identifies_one_customer(void **state)
{
    (void)state;
    uint64_t v4 = http_budget_address("192.0.2.1:5000");
    assert_true(v4 != 0 && v4 == http_budget_address("192.0.2.1:5001"));
    assert_true(v4 == http_budget_address("[::ffff:192.0.2.1]:80"));
    assert_true(v4 != http_budget_address("192.0.2.2:5000"));
    uint64_t v6 = http_budget_address("[2001:db8:1:2::1]:80");
    assert_true(v6 == http_budget_address("[2001:db8:1:2:ffff::9]:80"));
    assert_true(v6 != http_budget_address("[2001:db8:1:3::1]:80"));
    assert_true(http_budget_address("[::1]:80") != 0);
    assert_true(http_budget_address("gone") != 0);
}

static void budget__is_refused_above_its_burst_and_comes_back_with_time(void **state)
{
    struct http_budget *b = calloc(1, sizeof(*b));
    uint64_t now = 5 * S;
    (void)state;
    assert_non_null(b);
    http_budget_charge(b, 7, 1000 * S, now); /* no limit yet */
    b->ms_per_s = 100;
    assert_true(http_budget_left(b, 7, now));
    http_budget_charge(b, 7, 200 * MS, now);
    assert_true(http_budget_left(b, 7, now));
    http_budget_charge(b, 7, 1 * MS, now);
    assert_false(http_budget_left(b, 7, now));
    assert_true(http_budget_left(b, 8, now));
    assert_false(http_budget_left(b, 7, now + 9 * MS));
    assert_true(http_budget_left(b, 7, now + 10 * MS)); /* a tenth of it is paid */
    /* Uses exactly its share, permanently. */
    now += 10 * S;
    for (unsigned i = 0; i < 1000; i++) {
        now += S;
        http_budget_charge(b, 7, 100 * MS, now);
        assert_true(http_budget_left(b, 7, now));
    }
    free(b);
}

static void budget__of_the_heaviest_is_remembered_among_many_addresses(void **state)
{
    struct http_budget *b = calloc(1, sizeof(*b));
    (void)state;
    assert_non_null(b);
    b->ms_per_s = 100;
    http_budget_charge(b, 7, 900 * MS, S);
    for (uint64_t other = 100; other < 100000; other++) {
        http_budget_charge(b, other, MS, S);
    }
    assert_false(http_budget_left(b, 7, S));
    free(b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(address__identifies_one_customer),
        cmocka_unit_test(budget__is_refused_above_its_burst_and_comes_back_with_time),
        cmocka_unit_test(budget__of_the_heaviest_is_remembered_among_many_addresses),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
