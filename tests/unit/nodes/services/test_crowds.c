/* How many viewers the requests of one address count as. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "nodes/services/viewers/person.h"
#include "nodes/upstream/sketch.h"

#define SCHOOL "192.0.2.7:4000"

static struct crowds processes[2];
static struct sketch seen;

static int teardown(void **state)
{
    (void)state;
    crowds_close(&processes[0]);
    crowds_close(&processes[1]);
    sketch_close(&seen);
    return 0;
}

static struct person pupil(const char *peer, unsigned number)
{
    char name[16];
    (void)snprintf(name, sizeof(name), "_pupil%u", number);
    return person_of(&(struct person_fields){.named = name, .agent = "equal", .peer = peer});
}

static void watch(unsigned process, const char *peer, unsigned first, unsigned n)
{
    for (unsigned i = first; i < first + n; i++) {
        uint64_t number = crowds_admit(&processes[process], "mara", pupil(peer, i));
        sketch_add(&seen, sketch_hash(1, number));
    }
}

static void school__counts_exactly(void **state)
{
    (void)state;
    watch(0, SCHOOL, 0, 200);
    watch(0, SCHOOL, 0, 200);
    assert_int_equal(sketch_count(&seen), 200);
}

static void script__is_limited_over_all_processes(void **state)
{
    (void)state;
    watch(0, SCHOOL, 0, 5000);
    assert_int_equal(sketch_count(&seen), CROWD_MAX);
    watch(1, SCHOOL, 5000, 5000);
    assert_int_equal(sketch_count(&seen), CROWD_MAX + CROWD_NAMED);
    watch(0, "192.0.2.8:4000", 10000, 1);
    assert_int_equal(sketch_count(&seen), CROWD_MAX + CROWD_NAMED + 1);
}

static void ipv6__is_limited_by_its_prefix(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 1000; i++) {
        char peer[48];
        (void)snprintf(peer, sizeof(peer), "[2001:db8:1:%x::%x]:4000", i, i);
        watch(0, peer, i, 1);
    }
    assert_int_equal(sketch_count(&seen), CROWD_MAX);
    watch(0, "[2001:db8:2::1]:4000", 1000, 1);
    assert_int_equal(sketch_count(&seen), CROWD_MAX + 1);
}

static void limit__is_of_one_channel_and_ends_when_its_viewers_leave(void **state)
{
    (void)state;
    struct crowds *crowds = &processes[0];
    const struct person late = pupil(SCHOOL, CROWD_MAX);
    watch(0, SCHOOL, 0, CROWD_MAX);
    assert_int_equal(crowds_admit(crowds, "other", late), late.number);
    for (unsigned i = 0; i <= CROWD_IDLE_TURNS; i++) {
        assert_int_not_equal(crowds_admit(crowds, "mara/0123456789abcdef", late), late.number);
        crowds_end_turn(crowds);
    }
    assert_int_equal(crowds->all.n, 0);
    assert_int_equal(crowds_admit(crowds, "mara", late), late.number);
}

static void full_table__still_limits_an_address(void **state)
{
    (void)state;
    for (uint64_t address = 1; address <= CROWDS_MAX; address++) {
        (void)crowds_admit(&processes[0], "other", (struct person){1, address});
    }
    watch(0, SCHOOL, 0, 5000);
    assert_int_equal(processes[0].all.n, CROWDS_MAX);
    assert_int_equal(sketch_count(&seen), CROWD_SEATS);
}

static void person__is_the_same_by_cookie_and_by_parameter(void **state)
{
    (void)state;
    const struct person_fields fields = {.cookies = "a=b; " PERSON_COOKIE "=_pupil3",
                                         .peer = "192.0.2.9:1"};
    assert_int_equal(person_of(&fields).number, pupil(SCHOOL, 3).number);
}

#define TEST(name) cmocka_unit_test_teardown(name, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(school__counts_exactly),
        TEST(script__is_limited_over_all_processes),
        TEST(ipv6__is_limited_by_its_prefix),
        TEST(limit__is_of_one_channel_and_ends_when_its_viewers_leave),
        TEST(full_table__still_limits_an_address),
        TEST(person__is_the_same_by_cookie_and_by_parameter),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
