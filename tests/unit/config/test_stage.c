/* The options stage.* and whip.tcp. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "config/stage.h"
#include "config/whip_tcp.h"

#define NODE                                                                                       \
    "node.name = n1\nnode.data = /data\ncluster.secret = a-secret-of-the-tests\n"                  \
    "cluster.node = n1 id=1 peer=[::1]:1 broker=[::1]:2 http=[::1]:3 rtmp=[::1]:4\n"
#define SECRET "\nstage.turn_secret = hunter2"

static struct config config;

static int parse(const char *lines, struct error *err)
{
    char text[1024];
    (void)snprintf(text, sizeof(text), NODE "%s\n", lines);
    return config_parse("weir.conf", text, &config, err);
}

static void turn__takes_several_urls(void **state)
{
    struct turn_urls urls;
    (void)state;
    assert_int_equal(
        parse("stage.turn = turn:a.example, turns:[2001:db8::1]:443?transport=tcp" SECRET, NULL),
        0);
    assert_int_equal(turn_urls_parse(config.stage_turn, &urls, NULL), 0);
    assert_int_equal(urls.n, 2);
    assert_string_equal(urls.at[0], "turn:a.example");
    assert_string_equal(urls.at[1], "turns:[2001:db8::1]:443?transport=tcp");
}

static void turn__names_a_mistake_without_the_password(void **state)
{
    static const char *const cases[][2] = {
        {"stage.turn = a.example" SECRET, "does not begin with turn:"},
        {"stage.turn = stun:a.example" SECRET, "does not begin with turn:"},
        {"stage.turn = turn://a.example" SECRET, "no valid host"},
        {"stage.turn = turn:" SECRET, "no valid host"},
        {"stage.turn = turn:a.example:70000" SECRET, "no valid host"},
        {"stage.turn = turn:2001:db8::a" SECRET, "no valid host"},
        {"stage.turn = turn:a.example?transport=tls" SECRET, "transport=udp or"},
        {"stage.turn = turn:me:hunter2@a.example", "it has a log-in"},
        {"stage.turn = turn:a turn:b turn:c turn:d turn:e" SECRET, "at most 4 URLs"},
        {"stage.turn = turn:a", "expected either"},
        {"stage.turn = turn:a\nstage.turn_password = hunter2", "expected either"},
        {"stage.turn = turn:a\nstage.turn_user = me\nstage.turn_password = x" SECRET, "either"},
        {"stage.turn_user = m\xc3\xa9", "expected ASCII"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct error err = {0};
        assert_int_equal(parse(cases[i][0], &err), WEIR_ECONFIG);
        if (strstr(err.text, cases[i][1]) == NULL || strstr(err.text, "hunter2") != NULL) {
            fail_msg("%s: %s", cases[i][0], err.text);
        }
    }
}

static bool tries_tcp(const char *lines)
{
    assert_int_equal(parse(lines, NULL), 0);
    return config_whip_tcp_obstacle(&config) == NULL;
}

static void whip_tcp__leaves_ports_to_others_by_default(void **state)
{
    (void)state;
    assert_true(tries_tcp("listen.whip = *:1945"));
    assert_true(tries_tcp("listen.whip = 127.0.0.1:4"));
    assert_false(tries_tcp("listen.whip = *:443"));
    assert_false(tries_tcp("listen.whip = *:3"));
    assert_false(tries_tcp("listen.whip = *:8080\nlisten.http = 127.0.0.1:8080"));
    assert_false(tries_tcp("listen.whip = *:6667\nlisten.irc = *:6667"));
    assert_false(tries_tcp("listen.whip = *:1002\nlog.shards = 2"));
    assert_false(tries_tcp("listen.whip = *:8\ncluster.node = n2 id=2 peer=[::1]:5 broker=[::1]:6 "
                           "http=[::1]:7 rtmp=[::1]:8"));
    assert_true(tries_tcp("listen.whip = *:1945\nwhip.public = :1946"));
    assert_false(tries_tcp("listen.whip = *:1945\nwhip.public = :443"));
    assert_false(tries_tcp("listen.whip = *:1945\nwhip.public = a.example:4"));
    assert_false(tries_tcp("listen.whip = *:1945\nwhip.tcp = no"));
    assert_true(tries_tcp("listen.whip = *:443\nwhip.tcp = yes"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(turn__takes_several_urls),
        cmocka_unit_test(turn__names_a_mistake_without_the_password),
        cmocka_unit_test(whip_tcp__leaves_ports_to_others_by_default),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
