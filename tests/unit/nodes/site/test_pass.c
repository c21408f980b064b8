/* Passes, the origins that may ask for one, and cookies. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/env_ops.h"
#include "nodes/runtime/cookie.h"
#include "nodes/services/admission/watcher.h"
#include "nodes/site/secrets/pass.h"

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
        .site_move = {.earlier = {{"https://old.example", false}, {"https://gone.example", true}},
                      .n_earlier = 2},
        .n_nodes = 3,
        .nodes = {{.http = {"127.0.0.1", 8081}, .https = {"n1.example.org", 443}},
                  {.http = {"::1", 80}, .public_url = "https://N2.example.org:443"},
                  {.http = {"n3.example.org", 80}, .standing = CONFIG_NODE_GONE}}};
    static const char *const known[] = {"http://127.0.0.1:8081",  "http://localhost:8081",
                                        "https://n1.example.org", "http://[::1]",
                                        "https://n2.example.org", "https://live.example.org",
                                        "https://old.example"};
    static const char *const unknown[] = {NULL,
                                          "",
                                          "null",
                                          "https://gone.example",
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

static void cookie__of_a_sibling_name_does_not_count(void **state)
{
    static const struct {
        const char *cookies;
        bool is_https_browser;
        enum cookie_login found;
        const char *token;
    } cases[] = {
        {NULL, true, COOKIE_NONE, ""},
        {"weir_session=b; __Host-weir_session=a; weir_session=c", true, COOKIE_TRUSTED, "a"},
        {"weir_session=b; __Host-weir_session=a", false, COOKIE_TRUSTED, "a"},
        {"__Host-weir_session=a; __Host-weir_session=b; weir_session=c", true, COOKIE_NONE, ""},
        {"__host-weir_session=a; x__Host-weir_session=a", true, COOKIE_NONE, ""},
        {"x=1, __Host-weir_session=a; y= __Host-weir_session=a", true, COOKIE_NONE, ""},
        {"weir_session=a; weir_session=b", false, COOKIE_NONE, ""},
        {"weir_session=a; x=1; weir_session=a", false, COOKIE_TRUSTED, "a"},
        {"__Host-weir_session=a; __Host-weir_session=a", true, COOKIE_TRUSTED, "a"},
        {"weir_session=a; weir_session=a; weir_session=ab", false, COOKIE_NONE, ""},
        {"weir_session=ab; weir_session=a", false, COOKIE_NONE, ""},
        {"weir_session=; weir_session", true, COOKIE_NONE, ""},
        {"weir_session=a", true, COOKIE_UNTRUSTED, "a"},
        {"weir_session=ah", true, COOKIE_NONE, ""},
        {"weir_session=ah", false, COOKIE_TRUSTED, "ah"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        char token[ACCOUNT_SECRET_MAX] = "";
        assert_int_equal(cookie_login(cases[i].cookies, cases[i].is_https_browser, token),
                         cases[i].found);
        assert_string_equal(token, cases[i].token);
    }
}

static void mark__is_in_no_other_token(void **state)
{
    uint8_t random[ACCOUNT_RANDOM_SIZE], hash[ACCOUNT_HASH_SIZE];
    char token[ACCOUNT_SECRET_MAX], marked[ACCOUNT_SECRET_MAX];
    (void)state;
    for (int byte = 0; byte <= UINT8_MAX; byte++) {
        memset(random, byte, sizeof(random));
        account_token_make("ann", random, token, hash);
        memcpy(marked, token, sizeof(marked));
        cookie_mark_token(marked);
        assert_string_not_equal(marked, token);
    }
}

static int64_t fixed_wall_ms(struct env *env)
{
    (void)env;
    return 1000;
}

static void ticket__of_a_connection_ends_with_its_pass(void **state)
{
    static struct config config = {.secret = "one secret"};
    static const struct env_ops ops = {.wall_ms = fixed_wall_ms};
    static const uint8_t hash[ACCOUNT_HASH_SIZE];
    struct env env = {.ops = &ops};
    const struct node node = {.env = &env, .config = &config};
    struct watch_ticket ticket;
    char text[WATCH_TICKET_SIZE];
    (void)state;
    watcher_ticket_of_login(&node, "mara", "ann", hash, 5000, text);
    assert_true(watch_ticket_read(&config, "mara", text, 4999, &ticket));
    assert_false(watch_ticket_read(&config, "mara", text, 5000, &ticket));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(pass__is_read_only_by_its_cluster_and_in_time),
        cmocka_unit_test(origin__is_known_as_browsers_write_it),
        cmocka_unit_test(cookie__of_a_sibling_name_does_not_count),
        cmocka_unit_test(mark__is_in_no_other_token),
        cmocka_unit_test(ticket__of_a_connection_ends_with_its_pass),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
