#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/system/retry_budget.h"

static unsigned take_all(struct retry_budget *b, uint64_t now_ns)
{
    unsigned n = 0;
    while (retry_budget_take(b, now_ns)) {
        n++;
    }
    return n;
}

static void time__refills_only_the_reserve(void **state)
{
    struct retry_budget b = {0};
    (void)state;
    assert_int_equal(take_all(&b, 0), RETRY_BUDGET_RESERVE);
    assert_int_equal(take_all(&b, 3 * RETRY_BUDGET_REFILL_NS), 3);
    assert_int_equal(take_all(&b, 1000 * RETRY_BUDGET_REFILL_NS), RETRY_BUDGET_RESERVE);
}

static void work__earns_tokens_up_to_a_limit(void **state)
{
    struct retry_budget b = {0};
    (void)state;
    (void)take_all(&b, 0);
    retry_budget_earn(&b, 59);
    assert_int_equal(take_all(&b, 0), 5);
    retry_budget_reward(&b);
    assert_int_equal(take_all(&b, 0), 2);
    retry_budget_earn(&b, 1000000);
    assert_int_equal(take_all(&b, 0), RETRY_BUDGET_EARNED_MAX);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(time__refills_only_the_reserve),
        cmocka_unit_test(work__earns_tokens_up_to_a_limit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
