#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "base/backoff.h"
#include "base/bandwidth.h"
#include "base/logging.h"

#define SECOND_NS UINT64_C(1000000000)

static void backoff__doubles_up_to_its_limit(void **state)
{
    (void)state;
    assert_int_equal(backoff(1000, 0, 5000), 1000);
    assert_int_equal(backoff(1000, 2, 5000), 4000);
    assert_int_equal(backoff(1000, 3, 5000), 5000);
    assert_int_equal(backoff(1000, 4000000000u, 5000), 5000);
}

static void bandwidth__adds_up_the_time_of_its_bytes(void **state)
{
    (void)state;
    struct bandwidth b = {.bytes_per_s = 4 << 20};
    assert_int_equal(bandwidth_wait_ns(&b, SECOND_NS), 0);
    for (unsigned i = 0; i < 400; i++) {
        bandwidth_charge(&b, 1 << 20, SECOND_NS);
    }
    assert_int_equal(bandwidth_wait_ns(&b, SECOND_NS), 100 * SECOND_NS);
    assert_int_equal(bandwidth_wait_ns(&b, 100 * SECOND_NS), SECOND_NS);
    assert_int_equal(bandwidth_wait_ns(&b, 101 * SECOND_NS), 0);
}

static void bandwidth__earns_no_credit_while_idle(void **state)
{
    (void)state;
    struct bandwidth b = {.bytes_per_s = 1000};
    bandwidth_charge(&b, 1000, 0);
    bandwidth_charge(&b, 2000, 60 * SECOND_NS);
    assert_int_equal(bandwidth_wait_ns(&b, 60 * SECOND_NS), 2 * SECOND_NS);
}

static void bandwidth__is_unlimited_without_a_rate(void **state)
{
    (void)state;
    struct bandwidth b = {0};
    bandwidth_charge(&b, 1 << 30, 0);
    bandwidth_charge(NULL, 1 << 30, 0);
    assert_int_equal(bandwidth_wait_ns(&b, 0), 0);
    assert_int_equal(bandwidth_wait_ns(NULL, 0), 0);
}

static void bandwidth__pays_its_debt_at_a_new_rate(void **state)
{
    (void)state;
    struct bandwidth b = {.bytes_per_s = 1000};
    bandwidth_charge(&b, 9000, 0);
    bandwidth_set_rate(&b, 4000, SECOND_NS);
    assert_int_equal(bandwidth_wait_ns(&b, SECOND_NS), 2 * SECOND_NS);
    bandwidth_set_rate(&b, 0, SECOND_NS);
    bandwidth_set_rate(&b, 1000, SECOND_NS);
    assert_int_equal(bandwidth_wait_ns(&b, SECOND_NS), 0);
}

static void token_bucket__gives_its_capacity_and_then_its_rate(void **state)
{
    (void)state;
    struct token_bucket b = {0};
    for (uint64_t start = 0; start <= 5000; start += 5000) {
        assert_false(token_bucket_take(&b, 101, 100, start));
        assert_true(token_bucket_take(&b, 50, 100, start));
        assert_true(token_bucket_take(&b, 50, 100, start));
        assert_false(token_bucket_take(&b, 50, 100, start + 49));
        assert_true(token_bucket_take(&b, 50, 100, start + 50));
    }
}

static void token_bucket__repays_an_overdraft_with_time(void **state)
{
    (void)state;
    struct token_bucket b = {0};
    token_bucket_charge(&b, 130, 1000);
    assert_int_equal(token_bucket_debt(&b, 100, 1000), 30);
    assert_int_equal(token_bucket_debt(&b, 100, 1030), 0);
    assert_int_equal(token_bucket_used(&b, 1030), 100);
    assert_int_equal(token_bucket_used(&b, 2000), 0);
}

static void log_throttle__passes_one_line_per_interval(void **state)
{
    (void)state;
    struct log_throttle t = {0};
    assert_true(log_throttle_pass(&t, 0, 10));
    assert_false(log_throttle_pass(&t, 0, 10));
    assert_false(log_throttle_pass(&t, 9, 10)); /* does not extend the interval */
    assert_true(log_throttle_pass(&t, 10, 10));
    assert_true(log_throttle_pass(&t, 100, 10));
    assert_false(log_throttle_pass(&t, 109, 10));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(backoff__doubles_up_to_its_limit),
        cmocka_unit_test(bandwidth__adds_up_the_time_of_its_bytes),
        cmocka_unit_test(bandwidth__earns_no_credit_while_idle),
        cmocka_unit_test(bandwidth__is_unlimited_without_a_rate),
        cmocka_unit_test(bandwidth__pays_its_debt_at_a_new_rate),
        cmocka_unit_test(token_bucket__gives_its_capacity_and_then_its_rate),
        cmocka_unit_test(token_bucket__repays_an_overdraft_with_time),
        cmocka_unit_test(log_throttle__passes_one_line_per_interval),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
