/* How accounts share slots and worker time. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <string.h>

#include "base/limits/shares.h"
#include "base/limits/worker_time.h"

enum { SLOTS = 32, SHARE = 4, HOLDERS = 256 };
enum use { USED, IDLE };

static struct shares shares;
static struct holder {
    struct share_slot slot;
    enum use use;
    bool is_displaced;
} holders[HOLDERS];
static unsigned n_holders;

static bool is_idle(struct share_slot *slot)
{
    return container_of(slot, struct holder, slot)->use == IDLE;
}

static void on_displaced(struct share_slot *slot)
{
    assert_false(share_is_held(slot));
    container_of(slot, struct holder, slot)->is_displaced = true;
}

static int setup(void **state)
{
    static const struct share_kind kind = {is_idle, on_displaced};
    (void)state;
    memset(holders, 0, sizeof(holders));
    n_holders = 0;
    shares_init(&shares, &kind, SLOTS);
    return 0;
}

/* Returns how many it has got. */
static unsigned take(const char *account, unsigned n, enum use use)
{
    for (unsigned i = 0; i < n; i++) {
        bool has_room = shares_have_room(&shares, account);
        holders[n_holders].use = use;
        assert_int_equal(shares_take(&shares, &holders[n_holders].slot, account), has_room);
        shares_check_trial(&shares);
        assert_true(shares.n <= SLOTS || (shares.n == SLOTS + 1 && is_idle(shares.trial)));
        if (!has_room) {
            return i;
        }
        n_holders++;
    }
    return n;
}

static void one_account__gets_all_slots(void **state)
{
    (void)state;
    assert_int_equal(take("ann", SLOTS + 1, USED), SLOTS);
    share_release(&holders[0].slot);
    share_release(&holders[0].slot);
    assert_int_equal(take("ann", 2, USED), 1);
    assert_int_equal(take("", 1, USED), 0);
}

static void newcomer__gets_its_share_from_the_newest_of_the_largest(void **state)
{
    (void)state;
    (void)take("ann", 22, USED);
    (void)take("bob", 10, USED);
    assert_int_equal(take("eve", SLOTS, USED), SHARE);
    for (unsigned i = 0; i < SLOTS; i++) {
        assert_int_equal(holders[i].is_displaced, i >= 22 - SHARE && i < 22);
    }
    assert_int_equal(take("ann", 1, USED), 0);
}

static void idle_slots__go_first_and_take_no_more_that_are_in_use(void **state)
{
    (void)state;
    (void)take("bob", 4, IDLE);
    (void)take("ann", SLOTS - 4, USED);
    assert_int_equal(take("eve", SLOTS, IDLE), 2);
    assert_int_equal(shares_count(&shares, "ann"), SLOTS - 4);
}

static void take_from_many_accounts(enum use use)
{
    char account[SHARES_ACCOUNT_SIZE];
    for (unsigned i = 0; i < 100; i++) {
        (void)snprintf(account, sizeof(account), "eve%u", i);
        (void)take(account, 1, use);
    }
}

static void many_accounts__leave_half_of_the_slots_alone(void **state)
{
    (void)state;
    (void)take("ann", SLOTS, USED);
    take_from_many_accounts(USED);
    assert_int_equal(shares_count(&shares, "ann"), SLOTS / 2);
}

static void idle_accounts__end_no_work_by_filling_the_slots(void **state)
{
    (void)state;
    (void)take("ann", SLOTS - 1, USED);
    take_from_many_accounts(IDLE);
    assert_int_equal(shares_count(&shares, "ann"), SLOTS - 1);
}

static void newcomer__ends_no_work_until_it_uses_its_slot(void **state)
{
    (void)state;
    (void)take("ann", SLOTS, USED);
    take_from_many_accounts(IDLE);
    assert_int_equal(n_holders, SLOTS + 1);
    assert_int_equal(shares_count(&shares, "ann"), SLOTS);
    holders[SLOTS].use = USED;
    assert_false(shares_have_room(&shares, "bob"));
    shares_check_trial(&shares);
    assert_true(holders[SLOTS - 1].is_displaced);
    assert_int_equal(shares.n, SLOTS);
}

static void trial__ends_when_a_slot_is_released(void **state)
{
    (void)state;
    (void)take("ann", SLOTS, USED);
    (void)take("bob", 1, IDLE);
    share_release(&holders[0].slot);
    holders[SLOTS].use = USED;
    shares_check_trial(&shares);
    assert_int_equal(shares.n, SLOTS);
}

static void trial__passes_to_a_smaller_account(void **state)
{
    (void)state;
    (void)take("ann", SLOTS - 1, USED);
    (void)take("bob", 1, USED);
    (void)take("bob", 1, IDLE);
    assert_int_equal(take("eve", 1, USED), 1);
    assert_int_equal(shares_count(&shares, "bob"), 1);
    assert_int_equal(shares_count(&shares, "ann"), SLOTS - 2);
}

static void worker_time__adds_up_and_fades(void **state)
{
    struct worker_time times;
    (void)state;
    worker_time_init(&times);
    worker_time_charge(&times, "ann", 0, 30);
    worker_time_charge(&times, "ann", 90, 100);
    assert_int_equal(worker_time_used_ns(&times, "ann", 100), 40);
    assert_int_equal(worker_time_used_ns(&times, "bob", 100), 0);
    assert_int_equal(worker_time_used_ns(&times, "ann", 2 * WORKER_TIME_HALF_LIFE_NS), 10);
    assert_int_equal(worker_time_used_ns(&times, "ann", 64 * WORKER_TIME_HALF_LIFE_NS), 0);
    worker_time_close(&times);
}

#define TEST(name) cmocka_unit_test_setup(name, setup)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(newcomer__ends_no_work_until_it_uses_its_slot, setup),
        cmocka_unit_test_setup(trial__ends_when_a_slot_is_released, setup),
        cmocka_unit_test_setup(trial__passes_to_a_smaller_account, setup),
        TEST(one_account__gets_all_slots),
        TEST(newcomer__gets_its_share_from_the_newest_of_the_largest),
        TEST(idle_slots__go_first_and_take_no_more_that_are_in_use),
        TEST(many_accounts__leave_half_of_the_slots_alone),
        TEST(idle_accounts__end_no_work_by_filling_the_slots),
        TEST(worker_time__adds_up_and_fades),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
