#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/error.h"
#include "proto/scram.h"

#define TEXT(s) (s), sizeof(s) - 1

/* The example of RFC 7677. */
#define RFC_NONCE        "rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0"
#define RFC_CLIENT_FIRST "n,,n=user,r=rOprNGfwEbeRWgbNEkqO"
#define RFC_SERVER_FIRST "r=" RFC_NONCE ",s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096"
#define RFC_PROOF        ",p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ="
#define RFC_CLIENT_FINAL "c=biws,r=" RFC_NONCE RFC_PROOF
#define RFC_SERVER_FINAL "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4="

static const uint8_t random_bytes[SCRAM_RANDOM_SIZE] = {1, 2, 3};

static void set_message(struct scram_message *m, const char *text)
{
    m->len = strlen(text);
    memcpy(m->text, text, m->len + 1);
}

static void both_sides__match_the_example_of_the_standard(void **state)
{
    struct scram client = {.hash = SCRAM_SHA256, .header_len = 3}, server;
    struct scram_cache cache = {0};
    struct scram_message final, expected;
    (void)state;
    set_message(&client.client_first, RFC_CLIENT_FIRST);
    assert_int_equal(
        scram_client_prove(&client, "pencil", &cache, TEXT(RFC_SERVER_FIRST), &final, &expected),
        0);
    assert_string_equal(final.text, RFC_CLIENT_FINAL);
    assert_string_equal(expected.text, RFC_SERVER_FINAL);

    assert_int_equal(scram_server_begin(&server, SCRAM_SHA256, TEXT(RFC_CLIENT_FIRST)), 0);
    assert_string_equal(server.user, "user");
    server.keys = client.keys;
    set_message(&server.server_first, RFC_SERVER_FIRST);
    assert_int_equal(scram_server_finish(&server, TEXT(RFC_CLIENT_FINAL), &final), 0);
    assert_string_equal(final.text, RFC_SERVER_FINAL);
    assert_int_equal(scram_server_finish(&server, TEXT("c=eSws,r=" RFC_NONCE RFC_PROOF), &final),
                     WEIR_EPROTO);
    assert_int_equal(scram_server_finish(&server, TEXT("c=biws,r=other" RFC_PROOF), &final),
                     WEIR_EPROTO);
    assert_int_equal(scram_server_finish(&server, TEXT("c=biws,r=" RFC_NONCE), &final),
                     WEIR_EPROTO);
}

static void exchange__accepts_only_the_password_and_only_once(void **state)
{
    struct scram_keys keys = {.iterations = SCRAM_ITERATIONS_MIN, .salt_len = 3, .salt = "abc"};
    struct scram client, server;
    struct scram_message final, expected, signature;
    (void)state;
    scram_keys_from_password(SCRAM_SHA512, "right", &keys);
    scram_client_begin(&client, SCRAM_SHA512, "a=b,c", random_bytes);
    assert_int_equal(scram_server_begin(&server, SCRAM_SHA512, client.client_first.text,
                                        client.client_first.len),
                     0);
    assert_string_equal(server.user, "a=b,c");
    scram_server_challenge(&server, &keys, random_bytes);
    const char *const passwords[] = {"wrong", "right"};
    for (size_t i = 0; i < 2; i++) {
        struct scram_cache cache = {0};
        assert_int_equal(scram_client_prove(&client, passwords[i], &cache, server.server_first.text,
                                            server.server_first.len, &final, &expected),
                         0);
        assert_int_equal(scram_server_finish(&server, final.text, final.len, &signature),
                         i == 0 ? WEIR_EAUTH : 0);
    }
    assert_string_equal(signature.text, expected.text);
    scram_server_challenge(&server, &keys, (const uint8_t[SCRAM_RANDOM_SIZE]){9});
    assert_int_equal(scram_server_finish(&server, final.text, final.len, &signature), WEIR_EPROTO);
}

static void server__refuses_malformed_first_messages(void **state)
{
    static const char *const bad[] = {
        "",          "n",          "n,,",         "n,,n=,r=x",     "n,,n=u",
        "n,,n=u,r=", "n,,r=x,n=u", "n,,n=u=,r=x", "n,a=v,n=u,r=x", "p=tls-unique,,n=u,r=x",
    };
    char large[2 * SCRAM_MESSAGE_MAX];
    struct scram s;
    (void)state;
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
        assert_int_equal(scram_server_begin(&s, SCRAM_SHA256, bad[i], strlen(bad[i])), WEIR_EPROTO);
    }
    memset(large, 'x', sizeof(large));
    memcpy(large, TEXT("n,,n=u,r="));
    assert_int_equal(scram_server_begin(&s, SCRAM_SHA256, large, SCRAM_MESSAGE_MAX), WEIR_EPROTO);
    assert_int_equal(scram_server_begin(&s, SCRAM_SHA256, large, sizeof(large)), WEIR_EPROTO);
    assert_int_equal(scram_server_begin(&s, SCRAM_SHA256, TEXT("y,a=u,n=u,r=x,more=1")), 0);
}

static void client__refuses_weak_and_endless_challenges(void **state)
{
    static const char *const bad[] = {
        "r=" RFC_NONCE ",s=YWJj,i=1",
        "r=" RFC_NONCE ",s=YWJj,i=1000000000",
        "r=" RFC_NONCE ",s=,i=4096",
        "r=the nonce of another client,s=YWJj,i=4096",
    };
    struct scram client = {.hash = SCRAM_SHA256, .header_len = 3};
    struct scram_cache cache = {0};
    struct scram_message final, expected;
    (void)state;
    set_message(&client.client_first, RFC_CLIENT_FIRST);
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
        assert_int_equal(
            scram_client_prove(&client, "p", &cache, bad[i], strlen(bad[i]), &final, &expected),
            WEIR_EPROTO);
    }
}

#define PARSE_PLAIN(s, ret) scram_parse_plain((const uint8_t *)(s), sizeof(s) - 1, ret)

static void plain__has_one_user_and_a_password(void **state)
{
    struct scram_plain plain;
    (void)state;
    assert_int_equal(PARSE_PLAIN("\0user\0word", &plain), 0);
    assert_string_equal(plain.user, "user");
    assert_int_equal(plain.password_len, 4);
    assert_memory_equal(plain.password, "word", 4);
    assert_int_equal(PARSE_PLAIN("user\0user\0word", &plain), 0);
    assert_int_equal(PARSE_PLAIN("root\0user\0word", &plain), WEIR_EPROTO);
    assert_int_equal(PARSE_PLAIN("", &plain), WEIR_EPROTO);
    assert_int_equal(PARSE_PLAIN("user", &plain), WEIR_EPROTO);
    assert_int_equal(PARSE_PLAIN("\0user", &plain), WEIR_EPROTO);
    assert_int_equal(PARSE_PLAIN("\0user\0", &plain), WEIR_EPROTO);
    assert_int_equal(PARSE_PLAIN("\0\0word", &plain), WEIR_EPROTO);
    assert_int_equal(PARSE_PLAIN("\0user\0word\0", &plain), WEIR_EPROTO);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(both_sides__match_the_example_of_the_standard),
        cmocka_unit_test(exchange__accepts_only_the_password_and_only_once),
        cmocka_unit_test(server__refuses_malformed_first_messages),
        cmocka_unit_test(client__refuses_weak_and_endless_challenges),
        cmocka_unit_test(plain__has_one_user_and_a_password),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
