/* Addresses of sources, and which of them are allowed. Nothing is contacted. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "media/source/address.h"
#include "media/source/rate.h"
#include "net/outbound/allowed_hosts.h"

#define COUNT(list) (sizeof(list) / sizeof((list)[0]))

static struct source_address parsed(const char *text)
{
    struct source_address a = {0};
    assert_int_equal(source_address_parse(text, &a, NULL), 0);
    return a;
}

static void password__may_have_any_character_and_is_not_in_the_url(void **state)
{
    (void)state;
    static const char *const cases[][3] = {
        {" RTSP://admin:#@:+@Cam.lan/a b\n", "#@:+", "rtsp://cam.lan/a%20b"},
        {"rtsp://admin:%23%40%25@cam", "#@%", "rtsp://cam/"},
        {"rtsp://admin:100%@[fd00::1]:8554/x", "100%", "rtsp://[fd00::1]:8554/x"},
        {"rtsp://admin:ab/34@cam/x", "ab/34", "rtsp://cam/x"},
        {"rtsps://me@example.org:p%40ss/w?d@cam.lan/x", "p@ss/w?d", "rtsps://cam.lan/x"},
        {"https://cdn.example/i/a_1@7/m.m3u8", "", "https://cdn.example/i/a_1@7/m.m3u8"},
        {"rtsp://a:b@cam.lan?pass=x%40y.z", "b", "rtsp://cam.lan/?pass=x%40y.z"},
    };
    for (size_t i = 0; i < COUNT(cases); i++) {
        struct source_address a = parsed(cases[i][0]);
        assert_string_equal(a.password, cases[i][1]);
        assert_string_equal(a.url, cases[i][2]);
        assert_null(strpbrk(a.origin + strlen("rtsps://"), "/?@"));
    }
}

static void srt__has_its_options_in_the_query(void **state)
{
    (void)state;
    struct source_address a =
        parsed("srt://h:9?streamid=#!::r=a@b,m=request&passphrase=01234%2656789&latency=200000");
    assert_string_equal(a.stream_id, "#!::r=a@b,m=request");
    assert_string_equal(a.password, "01234&56789");
    assert_string_equal(a.origin, "srt://h:9");
    assert_int_equal(a.latency_ms, 200);
}

static void wrong_address__is_refused_without_repeating_it(void **state)
{
    (void)state;
    static const char *const wrong[] = {"",
                                        "hunter2",
                                        "file:///hunter2",
                                        "rtsp://a:hunter2",
                                        "rtsp://a:hunter2@",
                                        "rtsp://h:65536/",
                                        "rtsp://h/a\r\nb",
                                        "rtsp://a%0d:b@h/",
                                        "srt://h",
                                        "srt://h:9?passphrase=hunter2",
                                        "srt://h:9?mode=listener"};
    for (size_t i = 0; i < COUNT(wrong); i++) {
        struct source_address a;
        struct error err = {0};
        assert_int_equal(source_address_parse(wrong[i], &a, &err), WEIR_EINVAL);
        assert_null(strstr(err.text, "hunter2"));
    }
}

static void login__follows_only_to_the_same_server(void **state)
{
    (void)state;
    static const char *const others[] = {"https://b.example/", "https://a.example:8/",
                                         "http://a.example:443/"};
    struct source_address from = parsed("https://u:p@a.example/");
    struct source_address to;
    assert_int_equal(source_address_follow(&from, "https://A.example:443/x", &to), 0);
    assert_string_equal(to.password, "p");
    for (size_t i = 0; i < COUNT(others); i++) {
        assert_int_equal(source_address_follow(&from, others[i], &to), 0);
        assert_string_equal(to.password, "");
    }
    assert_int_equal(source_address_follow(&from, "rtsp://a.example/", &to), WEIR_EINVAL);
}

static void private_address__must_be_listed(void **state)
{
    (void)state;
    static const char hosts[] = "192.168.1.0/24, 10.0.0.5:554 [fd00::1]:80 fd01::/16 Cam.lan:554";
    static const char *const listed[] = {"srt://192.168.1.9:1", "rtsp://10.0.0.5",
                                         "http://[fd00::1]", "rtsp://[fd01::7]"};
    static const char *const refused[] = {"rtsp://192.168.2.9",        "http://10.0.0.5",
                                          "rtsp://[fd00::1]",          "http://0x7f.1",
                                          "http://[::ffff:127.0.0.1]", "http://0"};
    assert_int_equal(allowed_hosts_check(hosts, NULL), 0);
    for (size_t i = 0; i < COUNT(listed); i++) {
        struct source_address a = parsed(listed[i]);
        assert_false(source_address_is_refused(&a, hosts));
        assert_true(source_address_is_refused(&a, ""));
    }
    for (size_t i = 0; i < COUNT(refused); i++) {
        struct source_address a = parsed(refused[i]);
        assert_true(source_address_is_refused(&a, hosts));
    }
    assert_true(allowed_hosts_have(hosts, "cam.lan", 554));
    assert_false(allowed_hosts_have(hosts, "cam.lan", 80));
    assert_false(allowed_hosts_have(hosts, "cam.lan.example", 554));
}

static void wrong_host_in_the_option__is_named(void **state)
{
    (void)state;
    static const char *const wrong[] = {"192.168.1.*", "192.168.1", "10.0.0.0/33",
                                        "rtsp://cam",  ":554",      "cam:0"};
    for (size_t i = 0; i < COUNT(wrong); i++) {
        struct error err = {0};
        assert_int_equal(allowed_hosts_check(wrong[i], &err), WEIR_ECONFIG);
        assert_non_null(strstr(err.text, wrong[i]));
    }
}

static void two_possible_hosts__are_refused_with_advice(void **state)
{
    (void)state;
    static const char *const unclear[] = {"rtsp://admin:p@ss.word/1@cam.lan/x",
                                          "rtsp://admin:p@ss?1@cam", "rtsp://j.doe:12/34@cam/x",
                                          "rtsp://a:b@cam/x?pass=x@y.z"};
    struct source_address a = parsed("https://a.example/");
    for (size_t i = 0; i < COUNT(unclear); i++) {
        struct error err = {0};
        assert_int_equal(source_address_parse(unclear[i], &a, &err), WEIR_EINVAL);
        assert_non_null(strstr(err.text, "%40"));
    }
    assert_string_equal(parsed("rtsp://admin:p%40ss.word%2F1@cam.lan/x").password, "p@ss.word/1");
    assert_int_equal(source_address_follow(&a, "https://cdn:8443/a@7/1.ts", &a), 0);
    assert_string_equal(a.host, "cdn");
}

static void rate__allows_a_burst_and_then_100_mbit(void **state)
{
    (void)state;
    const uint64_t second_ns = 1000000000;
    struct token_bucket rate = {0};
    assert_true(source_rate_admits(&rate, 100 * second_ns, SOURCE_BURST_BYTES));
    assert_true(source_rate_admits(&rate, 101 * second_ns, 100000000 / 8));
    assert_false(source_rate_admits(&rate, 101 * second_ns, 1));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(password__may_have_any_character_and_is_not_in_the_url),
        cmocka_unit_test(srt__has_its_options_in_the_query),
        cmocka_unit_test(wrong_address__is_refused_without_repeating_it),
        cmocka_unit_test(login__follows_only_to_the_same_server),
        cmocka_unit_test(private_address__must_be_listed),
        cmocka_unit_test(wrong_host_in_the_option__is_named),
        cmocka_unit_test(two_possible_hosts__are_refused_with_advice),
        cmocka_unit_test(rate__allows_a_burst_and_then_100_mbit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
