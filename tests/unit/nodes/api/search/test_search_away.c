/* A list of a rare language, at a node without a search index. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "nodes/api/search/search.h"
#include "nodes/homes/homes.h"
#include "nodes/services/forwarding/forward.h"

static struct front_node directory_home = {.node.id = 2, .roles = CONFIG_ROLE_API};
static unsigned n_forwarded;

__typeof__(homes_route) __wrap_homes_route;
void __wrap_homes_route(const struct homes *h, uint32_t partition, const char *key,
                        struct home_list *ret)
{
    (void)h;
    (void)key;
    assert_int_equal(partition, HOMES_DIRECTORY);
    *ret = (struct home_list){.at = {&directory_home.node}, .n = 1};
}

__typeof__(homes_front) __wrap_homes_front;
const struct front_node *__wrap_homes_front(const struct homes *h, uint32_t node_id)
{
    (void)h;
    assert_int_equal(node_id, directory_home.node.id);
    return &directory_home;
}

__typeof__(homes_rules_known) __wrap_homes_rules_known;
uint32_t __wrap_homes_rules_known(const struct homes *h)
{
    (void)h;
    return VIEW_RULES_NEWEST;
}

__typeof__(home_is_forwarded) __wrap_home_is_forwarded;
bool __wrap_home_is_forwarded(const struct node *node, const struct http_exchange *ex)
{
    (void)node;
    (void)ex;
    return false;
}

__typeof__(api_take_exchange) __wrap_api_take_exchange;
struct http_exchange *__wrap_api_take_exchange(struct api_request *req)
{
    return req->ex;
}

__typeof__(home_forward_to_other) __wrap_home_forward_to_other;
void __wrap_home_forward_to_other(const struct node *node, struct http_exchange *ex,
                                  uint32_t partition)
{
    (void)node;
    (void)ex;
    assert_int_equal(partition, HOMES_DIRECTORY);
    n_forwarded++;
}

/* The node can read the list from its own view, in more pages. A forwarded request would fail. */
static void list__is_forwarded_only_while_a_home_of_the_directory_is_up(void **state)
{
    static struct node node;
    static struct api api = {.node = &node};
    struct api_request req = {.api = &api, .node = &node, .ex = (void *)&node};
    struct search_names names = {0};
    (void)state;
    assert_false(search_start_names_in_language(&req, "fi", "", &names));
    assert_true(names.has_failed);
    assert_int_equal(n_forwarded, 0);
    directory_home.is_live = true;
    assert_true(search_start_names_in_language(&req, "fi", "", &names));
    assert_int_equal(n_forwarded, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(list__is_forwarded_only_while_a_home_of_the_directory_is_up),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
