#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "store/place.h"

#define N 5

static struct config config;
static const char *zones[N];

static int setup(void **state)
{
    (void)state;
    memset(&config, 0, sizeof(config));
    memset((void *)zones, 0, sizeof(zones));
    for (uint32_t i = 0; i < N; i++) {
        config.nodes[i].id = i + 1;
        (void)snprintf(config.nodes[i].name, sizeof(config.nodes[i].name), "n%u", i + 1);
    }
    config.n_nodes = N;
    return 0;
}

static store_nodes place(store_nodes able, unsigned copies, unsigned object, const char *a,
                         const char *b)
{
    const char *const named[] = {a, b};
    char name[32];
    (void)snprintf(name, sizeof(name), "%016x/s.m4s", object);
    struct store_group group = {.n = N};
    for (unsigned i = 0; i < N; i++) {
        group.at[i] = &config.nodes[i];
        group.zone[i] = zones[i];
    }
    return store_place(&group, able, copies, name, named, 2);
}

static void place__follows_the_log_while_its_nodes_can_store(void **state)
{
    (void)state;
    assert_int_equal(place(0x1f, 2, 1, "n1", "n4"), 0x09);
    assert_int_equal(place(0x0b, 2, 1, "n1", "n4"), 0x09);
    assert_int_equal(place(0x1f, 1, 1, "n1", "n4"), 0x09); /* they hold it already */
}

static void place__replacements_are_spread(void **state)
{
    (void)state;
    unsigned n[N] = {0};
    for (unsigned object = 0; object < 3000; object++) {
        store_nodes holders = place(0x1e, 2, object, "n1", "n2");
        assert_int_equal(__builtin_popcount(holders), 2);
        assert_true((holders & 0x02) != 0 && (holders & 0x01) == 0);
        for (unsigned i = 0; i < N; i++) {
            n[i] += holders >> i & 1;
        }
    }
    for (unsigned i = 2; i < N; i++) {
        assert_in_range(n[i], 850, 1150);
    }
}

static void place__changes_only_for_objects_of_a_removed_node(void **state)
{
    (void)state;
    for (unsigned object = 0; object < 1000; object++) {
        store_nodes before = place(0x1e, 2, object, "n1", "n1");
        store_nodes after = place(0x1c, 2, object, "n1", "n1"); /* without n2 */
        if ((before & 0x02) == 0) {
            assert_int_equal(after, before);
        } else {
            assert_int_equal(__builtin_popcount(after & before), 1);
        }
    }
}

static void place__does_not_depend_on_the_order_of_the_nodes(void **state)
{
    (void)state;
    for (unsigned object = 0; object < 100; object++) {
        (void)setup(NULL);
        store_nodes holders = place(0x1f, 3, object, "n1", "gone");
        struct config_node first = config.nodes[0];
        config.nodes[0] = config.nodes[4];
        config.nodes[4] = first;
        store_nodes turned = place(0x1f, 3, object, "n1", "gone");
        assert_int_equal(holders & 0x0e, turned & 0x0e);
        assert_int_equal(holders & 1, turned >> 4 & 1);
    }
}

static void place__with_too_few_nodes_is_all_of_them(void **state)
{
    (void)state;
    assert_int_equal(place(0x14, 4, 1, "n1", "n2"), 0x14);
    assert_int_equal(place(0, 2, 1, "n1", "n2"), 0);
}

static void place__adds_a_copy_in_another_zone(void **state)
{
    (void)state;
    zones[0] = zones[1] = zones[2] = "left";
    zones[3] = zones[4] = "right";
    for (unsigned object = 0; object < 100; object++) {
        store_nodes added = place(0x1f, 2, object, "n1", "n2") ^ 0x03;
        assert_true(added == 0x08 || added == 0x10);
        assert_int_equal(place(0x1f, 3, object, "n1", "n2"), 0x03 | added);
        assert_int_equal(place(0x1f, 2, object, "n1", "n4"), 0x09);
        assert_int_equal(place(0x17, 2, object, "n1", "n4"), 0x11); /* n4 is lost */
        assert_int_equal(place(0x07, 2, object, "n1", "n2"), 0x03); /* the other zone is lost */
        assert_int_equal(__builtin_popcount(place(0x07, 2, object, "n1", "n4")), 2);
    }
}

static void place__adds_none_for_unknown_zones(void **state)
{
    (void)state;
    zones[0] = zones[1] = "";
    zones[2] = "right";
    assert_int_equal(place(0x1f, 2, 1, "n1", "n2"), 0x03);
}

#define TEST(f) cmocka_unit_test_setup(f, setup)
int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(place__follows_the_log_while_its_nodes_can_store),
        TEST(place__replacements_are_spread),
        TEST(place__changes_only_for_objects_of_a_removed_node),
        TEST(place__does_not_depend_on_the_order_of_the_nodes),
        TEST(place__adds_a_copy_in_another_zone),
        TEST(place__adds_none_for_unknown_zones),
        TEST(place__with_too_few_nodes_is_all_of_them),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
