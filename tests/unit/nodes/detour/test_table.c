#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "nodes/detour/table.h"

static const struct config config = {.node_name = "n1",
                                     .nodes = {{.name = "n1", .id = 1}},
                                     .n_nodes = 1,
                                     .roles = CONFIG_ROLE_ALL,
                                     .log_shards = 2};

static void list(struct detour_table *t, enum detour_source source, uint32_t id, uint16_t port)
{
    const struct config_node node = {.id = id, .peer = {"host", port}};
    detour_table_list(t, source, &node);
}

static uint32_t find(struct detour_table *t, uint16_t port)
{
    return detour_table_find(t, &(struct config_address){"host", port});
}

static void ports_of_shards__belong_to_their_node(void **state)
{
    struct detour_table *t = detour_table_new(&config);
    (void)state;
    list(t, DETOUR_FROM_LOG, 2, 7101);
    assert_int_equal(find(t, 8101), 2);
    assert_int_equal(find(t, 9101), 0);
    detour_table_free(t);
}

static void node__stays_while_a_source_lists_it(void **state)
{
    struct detour_table *t = detour_table_new(&config);
    (void)state;
    list(t, DETOUR_FROM_LOG, 2, 7101);
    detour_table_end_list(t, DETOUR_FROM_LOG);
    list(t, DETOUR_FROM_FRONT, 2, 7000);
    detour_table_end_list(t, DETOUR_FROM_FRONT);
    assert_int_equal(find(t, 7000), 0);
    detour_table_end_list(t, DETOUR_FROM_LOG);
    assert_int_equal(find(t, 7101), 2);
    detour_table_end_list(t, DETOUR_FROM_FRONT);
    assert_int_equal(find(t, 7101), 0);
    detour_table_free(t);
}

static void third_nodes__are_all_chosen_in_time(void **state)
{
    struct detour_table *t = detour_table_new(&config);
    uint32_t ids[3], chosen = 0;
    (void)state;
    for (uint32_t id = 1; id < 16; id++) {
        list(t, DETOUR_FROM_FRONT, id, 0);
    }
    for (uint64_t random = 0; random < 100; random++) {
        assert_int_equal(detour_table_choose(t, 2, random, 3, ids), 3);
        assert_true(ids[0] != ids[1] && ids[1] != ids[2] && ids[0] != ids[2]);
        chosen |= 1U << ids[0] | 1U << ids[1] | 1U << ids[2];
    }
    assert_int_equal(chosen, 0xfff8);
    detour_table_free(t);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(ports_of_shards__belong_to_their_node),
        cmocka_unit_test(node__stays_while_a_source_lists_it),
        cmocka_unit_test(third_nodes__are_all_chosen_in_time),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
