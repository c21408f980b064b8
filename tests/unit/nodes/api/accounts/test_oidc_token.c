#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>
#include <sodium.h>

#include "nodes/api/sso/oidc.h"

#define NOW_S 1700000000

static const struct oidc_expected expected = {
    .issuer = "https://id.example.org", .client = "weir", .nonce = "n1", .now_s = NOW_S};

/* "" for a good token, else what is wrong. */
static const char *problem_of(const char *claims)
{
    static struct error err;
    char body[1024], token[1100];
    sodium_bin2base64(body, sizeof(body), (const uint8_t *)claims, strlen(claims),
                      sodium_base64_VARIANT_URLSAFE_NO_PADDING);
    (void)snprintf(token, sizeof(token), "e30.%s.c2ln", body);
    json_t *have = oidc_claims(token, &expected, &err);
    bool good = have != NULL;
    json_decref(have);
    return good ? "" : err.text;
}

#define CLAIMS(iss, aud, nonce, exp)                                                               \
    "{\"sub\":\"1\",\"iss\":\"" iss "\",\"aud\":" aud ",\"nonce\":\"" nonce "\",\"exp\":" exp "}"

static void token_of_this_login_is_accepted(void **state)
{
    (void)state;
    assert_string_equal(
        problem_of(CLAIMS("https://id.example.org", "\"weir\"", "n1", "1700000300")), "");
    assert_string_equal(
        problem_of(CLAIMS("https://id.example.org", "[\"a\",\"weir\"]", "n1", "1699999990")), "");
}

static void others_are_refused(void **state)
{
    static const char *const bad[][2] = {
        {CLAIMS("https://id.example.com", "\"weir\"", "n1", "1700000300"), "issuer"},
        {CLAIMS("https://id.example.org", "\"other\"", "n1", "1700000300"), "client"},
        {CLAIMS("https://id.example.org", "[]", "n1", "1700000300"), "client"},
        {CLAIMS("https://id.example.org", "\"weir\"", "n2", "1700000300"), "another log-in"},
        {CLAIMS("https://id.example.org", "\"weir\"", "n1", "1699990000"), "expired"},
        {"{\"sub\":\"\",\"iss\":\"https://id.example.org\",\"aud\":\"weir\",\"nonce\":\"n1\","
         "\"exp\":1700000300}",
         "nobody"},
        {"{\"sub\":\"1\",\"iss\":\"https://id.example.org\",\"aud\":[\"weir\",\"b\"],\"azp\":\"b\","
         "\"nonce\":\"n1\",\"exp\":1700000300}",
         "client"},
        {"[]", "JSON Web Token"},
        {"no JSON", "JSON Web Token"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
        const char *problem = problem_of(bad[i][0]);
        if (strstr(problem, bad[i][1]) == NULL) {
            fail_msg("%s: '%s'", bad[i][0], problem);
        }
    }
}

static void text_that_is_no_token_is_refused(void **state)
{
    static const char *const texts[] = {"", ".", "..", "a.b", "e30.****.c2ln", "e30.e30"};
    struct error err;
    (void)state;
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        assert_null(oidc_claims(texts[i], &expected, &err));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(token_of_this_login_is_accepted),
        cmocka_unit_test(others_are_refused),
        cmocka_unit_test(text_that_is_no_token_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
