#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "net/http/networks.h"

static struct http_networks networks;
static struct error err;

static void networks__match_addresses_in_every_form(void **state)
{
    (void)state;
    assert_int_equal(http_networks_parse("10.0.0.0/8, 192.168.1.7\tfd00::/9 ::1", &networks, &err),
                     0);
    static const char *const in[] = {"10.1.2.3", "10.255.0.1:80", "192.168.1.7:1",  "[::1]:5",
                                     "::1",      "fd12::5",       "::ffff:10.0.0.1"};
    static const char *const out[] = {"11.0.0.1", "192.168.1.8:7", "[::2]:5", "fe80::1", "gone"};
    for (unsigned i = 0; i < sizeof(in) / sizeof(in[0]); i++) {
        assert_true(http_networks_have(&networks, in[i]));
    }
    for (unsigned i = 0; i < sizeof(out) / sizeof(out[0]); i++) {
        assert_false(http_networks_have(&networks, out[i]));
    }
    assert_int_equal(http_networks_parse("", &networks, &err), 0);
    assert_false(http_networks_have(&networks, "10.1.2.3"));
}

static void wrong_networks__are_named(void **state)
{
    static const char *const wrong[] = {"localhost", "10.0.0.0/33", "::/129", "10.0.0.0/8x", "1.2"};
    (void)state;
    for (unsigned i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
        assert_int_equal(http_networks_parse(wrong[i], &networks, &err), WEIR_ECONFIG);
        assert_non_null(strstr(err.text, wrong[i]));
    }
}

static void client__is_the_last_address_that_no_trusted_proxy_has(void **state)
{
    static const struct {
        const char *fields, *client;
    } cases[] = {
        {"X-Forwarded-For: 8.8.8.8\r\n", "8.8.8.8:0"},
        {"X-Forwarded-For: 6.6.6.6, 8.8.8.8, 10.0.0.2\r\n", "8.8.8.8:0"},
        {"X-Forwarded-For: 8.8.8.8:1234\r\n", "8.8.8.8:0"},
        {"X-Forwarded-For: 6.6.6.6\r\nx-forwarded-for: 2001:db8::1\r\n", "[2001:db8::1]:0"},
        {"X-Forwarded-For: 10.0.0.3, 10.0.0.2\r\n", "10.0.0.3:0"},
        {"X-Forwarded-For: unknown\r\n", NULL},
        {"X-Forwarded-For: \r\n", NULL},
        {"", NULL},
    };
    (void)state;
    assert_int_equal(http_networks_parse("10.0.0.0/8", &networks, &err), 0);
    for (unsigned i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        char text[512];
        struct http_head head;
        const char *why = "";
        int n =
            snprintf(text, sizeof(text), "GET / HTTP/1.1\r\nHost: h\r\n%s\r\n", cases[i].fields);
        assert_int_equal(http_request_parse(text, (size_t)n, &head, &why), 0);
        char *client = http_networks_client(&networks, &head);
        if (cases[i].client == NULL) {
            assert_null(client);
        } else {
            assert_string_equal(client, cases[i].client);
        }
        free(client);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(networks__match_addresses_in_every_form),
        cmocka_unit_test(wrong_networks__are_named),
        cmocka_unit_test(client__is_the_last_address_that_no_trusted_proxy_has),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
