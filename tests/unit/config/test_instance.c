/* The configuration of `weir node --instance`. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "config/instance.h"

#define COMMON                                                                                     \
    "node.data = /d\ncluster.secret = 0123456789abcdef\ntls.plain = yes\nlisten.http = *:80\n"     \
    "listen.irc = *:6667\nlisten.whip = *:1945\nwhip.public = c:1945\n"                            \
    "cluster.node = n1 id=1 peer=a:1 broker=a:2 http=a:80 rtmp=a:4 public=https://a.example\n"
#define FRONT(id)                                                                                  \
    COMMON "node.name = f\nnode.roles = edge chat\n"                                               \
           "cluster.node = f id=" id " peer=b:1 broker=b:2 http=b:80 rtmp=b:4 log=no\n"

static struct config config;
static struct error err;

static int derive(const char *text, uint32_t number, uint32_t port_base)
{
    assert_int_equal(config_parse("test", text, &config, NULL), 0);
    return config_make_instance(&config, &(struct config_instance){number, port_base}, &err);
}

static void instance__of_a_log_node_is_a_front_node_that_joins_it(void **state)
{
    (void)state;
    assert_int_equal(derive(COMMON "node.name = n1\n", 3, CONFIG_INSTANCE_PORT_BASE), 0);
    const struct config_node *self = config_self(&config);
    assert_string_equal(self->name, "n1-3");
    assert_int_equal(self->id, 3 * CONFIG_INSTANCE_ID_STEP + 1);
    assert_true(self->no_log && config.cluster_join != 0);
    assert_int_equal(config.roles, CONFIG_ROLE_ALL & ~CONFIG_ROLE_LOG);
    assert_string_equal(config.data_dir, "/d/instance-3");
    assert_string_equal(self->public_url, "");
    assert_string_equal(self->http.host, "a");
    assert_int_equal(self->http.port, 20032);
    assert_int_equal(self->https.port, 0);
    assert_string_not_equal(config.listen.http.host, "a");
    assert_int_equal(config.listen.http.port, 20032);
    assert_int_equal(config.listen.whip.port, 20033);
    assert_int_equal(config.whip_public.port, 20033);
    assert_int_equal(config.listen_irc.port, 20038);
    assert_int_equal(config.listen_ircs.port, 0);
    assert_int_equal(config_node_by_name(&config, "n1")->broker.port, 2);
}

static void instance__of_a_front_node_replaces_its_line(void **state)
{
    (void)state;
    assert_int_equal(derive(FRONT("16777215"), CONFIG_INSTANCES_MAX, 30000), 0);
    assert_int_equal(config.n_nodes, 2);
    assert_int_equal(config_self(&config)->id, INT32_MAX);
    assert_int_equal(config.roles, CONFIG_ROLE_EDGE | CONFIG_ROLE_CHAT);
}

static void instance__without_room_is_refused(void **state)
{
    (void)state;
    assert_int_equal(derive(FRONT("16777216"), 1, 30000), WEIR_ECONFIG);
    assert_non_null(strstr(err.text, "must be below 16777216"));
    assert_int_equal(derive(FRONT("7"), 1, 65517), WEIR_ECONFIG);
    assert_non_null(strstr(err.text, "ports above 65535"));
    assert_int_equal(derive(FRONT("7"), 1, 65516), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(instance__of_a_log_node_is_a_front_node_that_joins_it),
        cmocka_unit_test(instance__of_a_front_node_replaces_its_line),
        cmocka_unit_test(instance__without_room_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
