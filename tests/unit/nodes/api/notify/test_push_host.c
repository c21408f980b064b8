#include <arpa/inet.h>
#include <netinet/in.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "net/public_socket.h"
#include "nodes/api/notify/push_host.h"

static bool is_public(const char *text)
{
    struct sockaddr_in v4 = {.sin_family = AF_INET};
    struct sockaddr_in6 v6 = {.sin6_family = AF_INET6};
    if (inet_pton(AF_INET, text, &v4.sin_addr) == 1) {
        return address_is_public((const struct sockaddr *)&v4);
    }
    assert_int_equal(inet_pton(AF_INET6, text, &v6.sin6_addr), 1);
    return address_is_public((const struct sockaddr *)&v6);
}

static void push_address__is_public_or_not(void **state)
{
    static const char *const inside[] = {
        "0.0.0.0",
        "10.1.2.3",
        "100.64.0.1",
        "100.100.100.200",
        "127.0.0.1",
        "127.255.0.9",
        "168.63.129.16",
        "169.254.169.254",
        "172.16.0.1",
        "172.31.255.255",
        "192.0.0.192",
        "192.168.1.1",
        "198.19.0.1",
        "224.0.0.1",
        "255.255.255.255",
        "::",
        "::1",
        "fe80::1",
        "fc00::1",
        "fd00:ec2::254",
        "::ffff:10.0.0.1",
        "::127.0.0.1",
        "64:ff9b::192.168.0.1",
        "64:ff9b:1::1",
        "2001::1",
        "2001:db8::1",
        "2002:a00:1::1",
        "3fff::1",
        "ff02::1",
    };
    static const char *const outside[] = {
        "1.1.1.1",          "9.255.255.255", "11.0.0.1",      "100.63.255.255",
        "100.128.0.1",      "126.0.0.1",     "168.63.129.17", "172.15.255.255",
        "172.32.0.1",       "192.167.0.1",   "223.0.0.1",     "::ffff:1.1.1.1",
        "64:ff9b::1.1.1.1", "2001:200::1",   "2606:4700::1",  "2a00:1450::1",
    };
    (void)state;
    for (size_t i = 0; i < sizeof(inside) / sizeof(inside[0]); i++) {
        if (is_public(inside[i])) {
            fail_msg("%s: not refused", inside[i]);
        }
    }
    for (size_t i = 0; i < sizeof(outside) / sizeof(outside[0]); i++) {
        if (!is_public(outside[i])) {
            fail_msg("%s: refused", outside[i]);
        }
    }
}

static const char *problem(const char *hosts, const char *url)
{
    static struct push_url u;
    const char *text = push_url_problem(hosts, url, &u);
    return text != NULL ? text : u.origin;
}

static void push_url__needs_https_and_a_public_host(void **state)
{
    static const char *const bad[][2] = {
        {"http://push.example.org/a", "https"},
        {"push.example.org/a", "https"},
        {"file:///etc/passwd", "https"},
        {"https://user:word@push.example.org/a", "https"},
        {"", "https"},
        {"https://push.example.org:8443/a", "443"},
        {"https://localhost/a", "public"},
        {"https://127.0.0.1/a", "public"},
        {"https://2130706433/a", "public"},
        {"https://0x7f.1/a", "public"},
        {"https://[::1]/a", "public"},
        {"https://[fe80::1]/a", "public"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
        const char *text = problem("", bad[i][0]);
        if (strstr(text, bad[i][1]) == NULL) {
            fail_msg("%s: '%s'", bad[i][0], text);
        }
    }
    assert_string_equal(problem("", "https://push.example.org/a?b"), "https://push.example.org");
    assert_string_equal(problem("", "https://push.example.org:443/a"), "https://push.example.org");
}

static void push_url__of_a_named_host_is_accepted(void **state)
{
    static const char hosts[] = "push.lan, 127.0.0.1:8443";
    (void)state;
    assert_string_equal(problem(hosts, "https://push.lan/a"), "https://push.lan");
    assert_string_equal(problem(hosts, "https://127.0.0.1:8443/a"), "https://127.0.0.1:8443");
    assert_non_null(strstr(problem(hosts, "https://127.0.0.1/a"), "public"));
    assert_non_null(strstr(problem(hosts, "https://push.lan:8443/a"), "443"));
    assert_non_null(strstr(problem(hosts, "https://push.la/a"), "/push.la"));
    assert_string_equal(problem("127.0.0.1:443", "https://127.0.0.1/a"), "https://127.0.0.1");
    assert_non_null(strstr(problem("127.0.0.1:80", "https://127.0.0.1/a"), "public"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(push_address__is_public_or_not),
        cmocka_unit_test(push_url__needs_https_and_a_public_host),
        cmocka_unit_test(push_url__of_a_named_host_is_accepted),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
