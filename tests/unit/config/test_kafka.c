/* The options of the port for Kafka's clients. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "config/instance.h"

#define COMMON                                                                                     \
    "node.name = n1\nnode.data = /d\ncluster.secret = 0123456789abcdef\ntls.plain = yes\n"
#define N1(words) "cluster.node = n1 id=1 peer=a:1 broker=a:2 http=a:80 rtmp=a:4 " words "\n"
#define N2(words) "cluster.node = n2 id=2 peer=b:1 broker=b:2 http=b:80 rtmp=b:4 " words "\n"

static struct config config;

static void assert_refused(const char *text, const char *cause)
{
    struct error err = {0};
    assert_int_equal(config_parse("test", text, &config, &err), WEIR_ECONFIG);
    assert_non_null(strstr(err.text, cause));
}

static bool warns(const char *text, const char *risk)
{
    assert_int_equal(config_parse("test", text, &config, NULL), 0);
    for (uint32_t i = 0; i < config.n_warnings; i++) {
        if (strstr(config.warnings[i], risk) != NULL) {
            return true;
        }
    }
    return false;
}

static void port__is_off_without_an_address(void **state)
{
    (void)state;
    assert_int_equal(config_parse("test", COMMON N1(""), &config, NULL), 0);
    assert_int_equal(config.listen.kafka.port, 0);
    assert_false(config.kafka_events);
    assert_false(config_has_kafka_tls(&config));
}

static void port__needs_tls_and_a_login_by_default(void **state)
{
    (void)state;
    assert_int_equal(config_parse("test", COMMON N1("kafka=a:9092"), &config, NULL), 0);
    assert_int_equal(config.listen.kafka.port, 9092);
    assert_true(config_has_kafka_tls(&config));
    assert_true(config.kafka_login);
    assert_true(config.kafka_events);
    assert_int_equal(config.kafka_auto_partitions, 0);
}

static void group_timeouts__must_suit_each_other(void **state)
{
    (void)state;
    assert_refused(COMMON N1("") "kafka.group_heartbeat_ms = 45000\n", "must be less");
    assert_refused(COMMON N1("") "kafka.group_session_ms = 1800001\n", "must not exceed");
}

static void address__that_clients_cannot_use_is_refused(void **state)
{
    (void)state;
    assert_refused(COMMON N1("kafka=0.0.0.0:9092"), "listen.kafka = *:9092");
    assert_refused(COMMON N1("") "listen.kafka = *:9092\n", "needs kafka=HOST:PORT");
    assert_refused(COMMON N1("") N2("kafka=b:9092 log=no"), "only nodes with the log");
    assert_refused(COMMON N1("kafka=a:80"), "used twice");
}

static void risks__are_named(void **state)
{
    (void)state;
    assert_true(warns(COMMON N1("kafka=a:9092") N2(""), "only some nodes"));
    assert_false(warns(COMMON N1("kafka=a:9092") N2("log=no"), "only some nodes"));
    assert_true(warns(COMMON N1("kafka=a:9092") "kafka.login = no\n", "whoever reaches"));
    assert_false(warns(COMMON N1("kafka=127.0.0.1:9092") "kafka.login = no\n", "whoever reaches"));
}

static void instance__has_no_port(void **state)
{
    (void)state;
    const struct config_instance instance = {1, CONFIG_INSTANCE_PORT_BASE};
    assert_int_equal(config_parse("test", COMMON N1("kafka=a:9092"), &config, NULL), 0);
    assert_int_equal(config_make_instance(&config, &instance, NULL), 0);
    assert_int_equal(config_self(&config)->kafka.port, 0);
    assert_int_equal(config.listen.kafka.port, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(port__is_off_without_an_address),
        cmocka_unit_test(port__needs_tls_and_a_login_by_default),
        cmocka_unit_test(group_timeouts__must_suit_each_other),
        cmocka_unit_test(address__that_clients_cannot_use_is_refused),
        cmocka_unit_test(risks__are_named),
        cmocka_unit_test(instance__has_no_port),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
