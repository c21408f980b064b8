/* Which connections are closed when there are too many, and how failed authentications are
 * delayed. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/admission.h"
#include "base/auth_guard.h"
#include "base/descriptors.h"
#include "base/env_ops.h"
#include "base/logging.h"

#define CONNS 64

static uint64_t clock_ns;

static uint64_t now_ns(struct env *e)
{
    (void)e;
    return clock_ns;
}

static void not_random(struct env *e, void *buf, size_t n)
{
    (void)e;
    memset(buf, 7, n);
}

static const struct env_ops ops = {.now_ns = now_ns, .random = not_random};
static struct env env = {.ops = &ops};
static struct admission port;
static struct admission_entry conns[CONNS];

static int setup(void **state)
{
    (void)state;
    clock_ns = 1000000000;
    log_set_level(LOG_ERROR);
    memset(conns, 0, sizeof(conns));
    return 0;
}

static void evict(struct admission_entry *entry)
{
    admission_leave(&port, entry);
}

static void open_port(uint32_t max, uint32_t per_address_max, bool fair_only)
{
    const struct admission_options options = {.port = "test",
                                              .max = max,
                                              .per_address_max = per_address_max,
                                              .descriptors_max = 1000,
                                              .fair_only = fair_only};
    admission_init(&port, &env, &options);
}

static bool enter(unsigned i, const char *peer)
{
    return admission_enter(&port, &conns[i], peer, 10, evict);
}

static bool is_in(unsigned i)
{
    return conns[i].address != NULL;
}

static void close_port(void)
{
    for (unsigned i = 0; i < CONNS; i++) {
        admission_leave(&port, &conns[i]);
    }
    assert_int_equal(port.n, 0);
}

static void address_key__is_one_for_an_ipv4_address_or_an_ipv6_64(void **state)
{
    (void)state;
    bool loopback;
    uint64_t v4 = address_key("192.0.2.1:4000", &loopback);
    assert_false(loopback);
    assert_true(v4 == address_key("192.0.2.1:4001", &loopback));
    assert_true(v4 != address_key("192.0.2.2:4000", &loopback));
    uint64_t v6 = address_key("[2001:db8:1:2::1]:80", &loopback);
    assert_false(loopback);
    assert_true(v6 == address_key("[2001:db8:1:2:ffff:ffff:ffff:ffff]:81", &loopback));
    assert_true(v6 != address_key("[2001:db8:1:3::1]:80", &loopback));
    (void)address_key("127.8.9.10:80", &loopback);
    assert_true(loopback);
    (void)address_key("[::1]:80", &loopback);
    assert_true(loopback);
    (void)address_key("?", &loopback);
    assert_false(loopback);
}

static void admission__closes_the_oldest_of_an_address_with_too_many(void **state)
{
    (void)state;
    open_port(0, 3, false);
    assert_true(enter(0, "192.0.2.9:1"));
    for (unsigned i = 1; i <= 5; i++) {
        assert_true(enter(i, "192.0.2.1:1"));
    }
    assert_true(is_in(0));
    assert_false(is_in(1) || is_in(2));
    assert_true(is_in(3) && is_in(4) && is_in(5));
    /* Busy ones stay: there is none left to close. */
    for (unsigned i = 3; i <= 5; i++) {
        admission_set_busy(&port, &conns[i], true);
    }
    assert_false(enter(6, "192.0.2.1:1"));
    admission_set_busy(&port, &conns[4], false);
    assert_true(enter(6, "192.0.2.1:1"));
    assert_false(is_in(4));
    close_port();
}

static void admission__has_no_limit_for_loopback_and_members(void **state)
{
    (void)state;
    open_port(0, 2, false);
    for (unsigned i = 0; i < 10; i++) {
        assert_true(enter(i, "127.0.0.1:1"));
    }
    admission_trust(&port, "[2001:db8::1]:1");
    for (unsigned i = 10; i < 20; i++) {
        assert_true(enter(i, "[2001:db8::2]:1"));
    }
    assert_int_equal(port.n, 20);
    close_port();
}

static void admission__has_no_limit_for_an_exempt_address_among_many(void **state)
{
    (void)state;
    open_port(0, 2, false);
    assert_true(enter(0, "192.0.2.1:1"));
    admission_exempt(&port, &conns[0]);
    for (unsigned i = 0; i < ADMISSION_MEMBERS; i++) {
        char peer[32];
        (void)snprintf(peer, sizeof(peer), "198.51.100.%u:1", i);
        admission_trust(&port, peer);
    }
    for (unsigned i = 1; i < 10; i++) {
        assert_true(enter(i, "192.0.2.1:1"));
    }
    assert_int_equal(port.n, 10);
    close_port();
}

static void admission__frees_a_connection_of_the_address_with_the_most(void **state)
{
    (void)state;
    open_port(20, 0, false);
    assert_true(enter(0, "192.0.2.1:1")); /* the oldest of all, but the only one of its address */
    for (unsigned i = 1; i < 20; i++) {
        assert_true(enter(i, "192.0.2.2:1"));
    }
    for (unsigned i = 20; i < 30; i++) {
        assert_true(enter(i, "192.0.2.3:1"));
        assert_int_equal(port.n, 20);
    }
    assert_true(is_in(0));
    assert_false(is_in(1) || is_in(8));
    close_port();
}

static void admission__frees_a_connection_when_descriptors_are_scarce(void **state)
{
    (void)state;
    open_port(0, 0, false);
    assert_false(admission_enter(&port, &conns[0], "192.0.2.1:1", 1000, evict));
    assert_true(enter(0, "192.0.2.1:1"));
    assert_true(admission_enter(&port, &conns[1], "192.0.2.2:1", 1000, evict));
    assert_false(is_in(0));
    close_port();
}

static void fair_port__does_not_close_a_connection_for_an_equal_one(void **state)
{
    (void)state;
    open_port(20, 0, true);
    for (unsigned i = 0; i < 9; i++) {
        assert_true(enter(i, "192.0.2.1:1"));
    }
    for (unsigned i = 9; i < 20; i++) {
        assert_true(enter(i, "192.0.2.2:1"));
    }
    assert_false(admission_has_room(&port, "192.0.2.1:1", 0));
    assert_false(enter(20, "192.0.2.1:1"));
    /* One address has more than half of the connections, until it has lost one. */
    assert_true(admission_has_room(&port, "192.0.2.3:1", 0));
    assert_true(enter(20, "192.0.2.3:1"));
    assert_false(is_in(9));
    assert_false(enter(21, "192.0.2.4:1"));
    assert_int_equal(port.n, 20);
    close_port();
}

static void fair_port__does_not_close_connections_of_a_local_proxy(void **state)
{
    (void)state;
    open_port(20, 0, true);
    for (unsigned i = 0; i < 20; i++) {
        assert_true(enter(i, "127.0.0.1:1"));
    }
    assert_false(enter(20, "192.0.2.1:1"));
    assert_int_equal(port.n, 20);
    close_port();
}

static void auth_failed__holds_back_answers_to_one_address(void **state)
{
    static struct auth_guard guard;
    (void)state;
    auth_guard_init(&guard, &env);
    for (unsigned i = 0; i < AUTH_FREE; i++) {
        assert_int_equal(auth_failed(&guard, "test", "192.0.2.1:1", "wrong"), 0);
    }
    uint64_t before = 0;
    for (unsigned i = 0; i < 20; i++) {
        uint64_t delay_us = auth_failed(&guard, "test", "192.0.2.1:2", "wrong");
        assert_true(delay_us > before || delay_us == AUTH_DELAY_MAX_US);
        before = delay_us;
    }
    assert_int_equal(before, AUTH_DELAY_MAX_US);
    assert_int_equal(auth_failed(&guard, "test", "192.0.2.2:1", "wrong"), 0);
    assert_int_equal(auth_failed(&guard, "other", "192.0.2.1:1", "wrong"), 0);
    clock_ns += AUTH_FORGET_NS + 1;
    assert_int_equal(auth_failed(&guard, "test", "192.0.2.1:1", "wrong"), 0);
    assert_int_equal(auth_failed(NULL, "test", "192.0.2.1:1", "wrong"), 0);
}

static void descriptors__limit_is_raised_up_to_what_libraries_support(void **state)
{
    (void)state;
    assert_int_equal(descriptors_choose(1024, 4096), 4096);
    assert_int_equal(descriptors_choose(1024, 1073741816), DESCRIPTORS_MAX);
    assert_int_equal(descriptors_choose(1073741816, 1073741816), DESCRIPTORS_MAX);
    assert_int_equal(descriptors_choose(1024, UINT64_MAX), DESCRIPTORS_MAX);
    assert_true(DESCRIPTORS_MAX < 10000000);
    assert_true(descriptors_share(DESCRIPTORS_HTTP) < descriptors_share(DESCRIPTORS_RTMP));
    assert_true(descriptors_share(DESCRIPTORS_RTMP) < descriptors_share(DESCRIPTORS_LOG));
}

static void evict_and_free(struct admission_entry *entry)
{
    admission_leave(&port, entry);
    free(entry);
}

static void admission__lets_the_port_free_an_evicted_entry(void **state)
{
    (void)state;
    struct admission_entry *entry = calloc(1, sizeof(*entry));
    assert_non_null(entry);
    open_port(1, 0, false);
    assert_true(admission_enter(&port, entry, "192.0.2.1:1", 10, evict_and_free));
    assert_true(admission_evict(&port));
    assert_int_equal(port.n, 0);
}

#define TEST(f) cmocka_unit_test_setup(f, setup)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(address_key__is_one_for_an_ipv4_address_or_an_ipv6_64),
        TEST(admission__closes_the_oldest_of_an_address_with_too_many),
        TEST(admission__has_no_limit_for_loopback_and_members),
        TEST(admission__has_no_limit_for_an_exempt_address_among_many),
        TEST(admission__frees_a_connection_of_the_address_with_the_most),
        TEST(admission__frees_a_connection_when_descriptors_are_scarce),
        TEST(admission__lets_the_port_free_an_evicted_entry),
        TEST(fair_port__does_not_close_a_connection_for_an_equal_one),
        TEST(fair_port__does_not_close_connections_of_a_local_proxy),
        TEST(auth_failed__holds_back_answers_to_one_address),
        TEST(descriptors__limit_is_raised_up_to_what_libraries_support),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
