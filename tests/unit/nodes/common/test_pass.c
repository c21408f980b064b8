/* Passes, and the origins that may ask for one. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "nodes/common/pass.h"

static void pass__is_read_only_by_its_cluster_and_in_time(void **state)
{
    static const struct config config = {.secret = "one secret"}, other = {.secret = "another"};
    struct pass pass = {.expires_ms = 5000, .replaces_cookie = true}, read;
    char text[PASS_TEXT_MAX];
    (void)state;
    memset(pass.token, 'x', sizeof(pass.token) - 1);
    assert_true(pass_write(&config, &pass, text));
    assert_null(strstr(text, pass.token));
    assert_true(pass_read(&config, text, 4999, &read));
    assert_string_equal(read.token, pass.token);
    assert_true(read.replaces_cookie);
    assert_false(pass_read(&config, text, 5000, &read));
    assert_false(pass_read(&other, text, 0, &read));
    assert_false(pass_read(&config, pass.token, 0, &read));
    for (size_t n = strlen(text); n-- > 0;) {
        text[n] = '\0';
        assert_false(pass_read(&config, text, 0, &read));
    }
}

static void origin__is_known_as_browsers_write_it(void **state)
{
    static const struct config config = {
        .site_url = "https://live.example.org",
        .n_nodes = 3,
        .nodes = {{.http = {"127.0.0.1", 8081}, .https = {"n1.example.org", 443}},
                  {.http = {"::1", 80}, .public_url = "https://N2.example.org:443"},
                  {.http = {"n3.example.org", 80}, .standing = CONFIG_NODE_GONE}}};
    static const char *const known[] = {"http://127.0.0.1:8081",  "http://localhost:8081",
                                        "https://n1.example.org", "http://[::1]",
                                        "https://n2.example.org", "https://live.example.org"};
    static const char *const unknown[] = {NULL,
                                          "",
                                          "null",
                                          "http://127.0.0.1:808",
                                          "http://n1.example.org",
                                          "https://n1.example.org.example.com",
                                          "http://n3.example.org"};
    (void)state;
    for (size_t i = 0; i < sizeof(known) / sizeof(known[0]); i++) {
        assert_true(pass_origin_is_known(&config, known[i]));
    }
    for (size_t i = 0; i < sizeof(unknown) / sizeof(unknown[0]); i++) {
        assert_false(pass_origin_is_known(&config, unknown[i]));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(pass__is_read_only_by_its_cluster_and_in_time),
        cmocka_unit_test(origin__is_known_as_browsers_write_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
