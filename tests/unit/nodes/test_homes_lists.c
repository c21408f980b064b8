/* The nodes that get a partition's media and its requests while one of its homes moves. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "fault_env.h"
#include "nodes/homes/priv.h"

enum { SELF = 1, SERVING, JOINING, LEAVING };

static struct config config = {.n_nodes = 1, .roles = CONFIG_ROLE_ALL, .nodes = {{.id = SELF}}};
static struct env *env;
static struct homes *homes;

static void add_home(struct home_partition *partition, uint32_t id, enum home_state state)
{
    struct home_front front = {.state = FRONT_ACTIVE, .slot = id};
    front.front.roles = CONFIG_ROLE_ALL;
    front.front.node.id = id;
    (void)snprintf(front.front.node.name, sizeof(front.front.node.name), "f%u", id);
    assert_int_equal(home_table_set_front(homes->table, &front), 0);
    partition->places[partition->n_places++] = (struct home_place){.id = id, .state = state};
}

static int setup(void **state)
{
    (void)state;
    struct home_partition partition = {.n_partitions = 1, .version = 1};
    env = fault_env_new(1);
    homes = homes_new_detached(env, &config, &config.nodes[0]);
    assert_non_null(homes);
    add_home(&partition, SERVING, HOME_SERVING);
    add_home(&partition, JOINING, HOME_JOINING);
    add_home(&partition, LEAVING, HOME_LEAVING);
    home_table_set_partition(homes->table, &partition);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    homes_free(homes);
    fault_env_free(env);
    return 0;
}

static bool has(const struct home_list *list, uint32_t id)
{
    for (unsigned i = 0; i < list->n; i++) {
        if (list->at[i]->id == id) {
            return true;
        }
    }
    return false;
}

/* Otherwise a channel whose homes are full would not be recorded until the move has ended. */
static void new_media__goes_to_a_joining_home_but_not_to_a_leaving_one(void **state)
{
    (void)state;
    struct home_list list;
    homes_targets(homes, 0, &list);
    assert_int_equal(list.n, 2);
    assert_true(has(&list, SERVING) && has(&list, JOINING));
}

static void requests__go_to_a_leaving_home_but_not_to_a_joining_one(void **state)
{
    (void)state;
    struct home_list list;
    homes_route(homes, 0, "alice", &list);
    assert_int_equal(list.n, 2);
    assert_true(has(&list, SERVING) && has(&list, LEAVING));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(new_media__goes_to_a_joining_home_but_not_to_a_leaving_one),
        TEST(requests__go_to_a_leaving_home_but_not_to_a_joining_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
