/* Relays and their tokens. */
#include "../feed.h"

#include <stdio.h>

#include "views/accounts/relays.h"
#include "views/record.h"

static enum verdict feed_body(struct feed *f, const ProtobufCMessage *body)
{
    Weir__AccountsRecord r = WEIR__ACCOUNTS_RECORD__INIT;
    record_set_body(&r.base, body);
    return feed_accounts(f, &r);
}

static enum verdict add(struct feed *f, const char *name, uint8_t seed,
                        char ret_token[ACCOUNT_RELAY_TOKEN_SIZE])
{
    Weir__RelayAdd m = WEIR__RELAY_ADD__INIT;
    const uint8_t random[ACCOUNT_RANDOM_SIZE] = {seed};
    uint8_t hash[ACCOUNT_HASH_SIZE];
    account_relay_token_make(account_relay_name_valid(name) ? name : "x", random, ret_token, hash);
    m.name = message_text(name);
    m.token_hash = (ProtobufCBinaryData){.len = sizeof(hash), .data = hash};
    m.public_url = message_text("https://relay.example.org");
    return feed_body(f, &m.base);
}

static enum verdict revoke_relay(struct feed *f, const char *name)
{
    Weir__RelayRevoke m = WEIR__RELAY_REVOKE__INIT;
    m.name = message_text(name);
    return feed_body(f, &m.base);
}

static int append_name(void *names, const Weir__RelayAdd *relay)
{
    bytes_printf(names, "%s ", relay->name);
    return 0;
}

static void assert_names(struct feed *f, const char *expected)
{
    struct bytes names;
    bytes_init(&names, 256);
    assert_int_equal(accounts_relays(f->views, append_name, &names), 0);
    bytes_put_u8(&names, 0);
    assert_string_equal((const char *)names.data, expected);
    bytes_close(&names);
}

static void relays__a_revoked_token_stays_revoked_when_its_name_returns(void **state)
{
    struct feed f;
    char first[ACCOUNT_RELAY_TOKEN_SIZE];
    char other[ACCOUNT_RELAY_TOKEN_SIZE];
    (void)state;
    feed_open(&f);
    feed_rules(&f, VIEW_ACCOUNTS, VIEW_RULES_8);
    assert_int_equal(add(&f, "fra", 1, first), VERDICT_MALFORMED);
    feed_rules(&f, VIEW_ACCOUNTS, VIEW_RULES_9);
    assert_int_equal(add(&f, "fra-1", 2, other), VERDICT_OK);
    assert_int_equal(add(&f, "fra", 1, first), VERDICT_OK);
    assert_int_equal(add(&f, "fra", 3, other), VERDICT_EXISTS);
    assert_int_equal(add(&f, "Fra", 3, other), VERDICT_MALFORMED);
    assert_names(&f, "fra fra-1 ");
    assert_false(accounts_relay_was_revoked(f.views, first));

    assert_int_equal(revoke_relay(&f, "fra"), VERDICT_OK);
    assert_int_equal(revoke_relay(&f, "fra"), VERDICT_NOT_FOUND);
    assert_names(&f, "fra-1 ");
    assert_int_equal(add(&f, "fra", 4, other), VERDICT_OK);
    feed_reopen(&f);
    assert_true(accounts_relay_was_revoked(f.views, first));
    assert_false(accounts_relay_was_revoked(f.views, other));
    feed_close(&f);
}

static void relays__have_a_limit_that_a_revocation_frees(void **state)
{
    struct feed f;
    char token[ACCOUNT_RELAY_TOKEN_SIZE];
    (void)state;
    feed_open(&f);
    feed_rules(&f, VIEW_ACCOUNTS, VIEW_RULES_9);
    for (unsigned i = 0; i < ACCOUNT_RELAYS_MAX; i++) {
        char name[16];
        (void)snprintf(name, sizeof(name), "r%u", i);
        assert_int_equal(add(&f, name, 0, token), VERDICT_OK);
    }
    assert_int_equal(add(&f, "last", 0, token), VERDICT_LIMIT);
    assert_int_equal(revoke_relay(&f, "r7"), VERDICT_OK);
    assert_int_equal(add(&f, "last", 0, token), VERDICT_OK);
    feed_close(&f);
}

static enum verdict trust(struct feed *f, const char *name, bool is_trusted)
{
    Weir__RelayTrust m = WEIR__RELAY_TRUST__INIT;
    m.name = message_text(name);
    m.trusted = is_trusted;
    return feed_body(f, &m.base);
}

static void relays__trust_ends_with_the_token(void **state)
{
    struct feed f;
    char token[ACCOUNT_RELAY_TOKEN_SIZE];
    (void)state;
    feed_open(&f);
    feed_rules(&f, VIEW_ACCOUNTS, VIEW_RULES_10);
    assert_int_equal(trust(&f, "fra", true), VERDICT_NOT_FOUND);
    assert_int_equal(trust(&f, "Fra", true), VERDICT_MALFORMED);
    assert_int_equal(add(&f, "fra", 1, token), VERDICT_OK);
    assert_false(accounts_relay_is_trusted(f.views, "fra"));
    assert_int_equal(trust(&f, "fra", false), VERDICT_OK);
    assert_int_equal(trust(&f, "fra", true), VERDICT_OK);
    assert_true(accounts_relay_is_trusted(f.views, "fra"));
    assert_int_equal(trust(&f, "fra", false), VERDICT_OK);
    assert_false(accounts_relay_is_trusted(f.views, "fra"));

    assert_int_equal(trust(&f, "fra", true), VERDICT_OK);
    assert_int_equal(revoke_relay(&f, "fra"), VERDICT_OK);
    assert_int_equal(add(&f, "fra", 2, token), VERDICT_OK);
    assert_false(accounts_relay_is_trusted(f.views, "fra"));
    feed_close(&f);
}

static enum verdict drain(struct feed *f, const char *name, bool is_drained)
{
    Weir__RelayDrain m = WEIR__RELAY_DRAIN__INIT;
    m.name = message_text(name);
    m.drained = is_drained;
    return feed_body(f, &m.base);
}

static void relays__a_drain_needs_its_level_and_ends_with_the_token(void **state)
{
    struct feed f;
    char token[ACCOUNT_RELAY_TOKEN_SIZE];
    (void)state;
    feed_open(&f);
    feed_rules(&f, VIEW_ACCOUNTS, VIEW_RULES_11);
    assert_int_equal(add(&f, "fra", 1, token), VERDICT_OK);
    assert_int_not_equal(drain(&f, "fra", true), VERDICT_OK);
    feed_rules(&f, VIEW_ACCOUNTS, VIEW_RULES_12);
    assert_false(accounts_relay_is_drained(f.views, "fra"));
    assert_int_equal(drain(&f, "ams", true), VERDICT_NOT_FOUND);
    assert_int_equal(drain(&f, "Fra", true), VERDICT_MALFORMED);
    assert_int_equal(drain(&f, "fra", true), VERDICT_OK);
    assert_true(accounts_relay_is_drained(f.views, "fra"));
    assert_false(accounts_relay_is_trusted(f.views, "fra"));
    assert_int_equal(drain(&f, "fra", false), VERDICT_OK);
    assert_false(accounts_relay_is_drained(f.views, "fra"));

    assert_int_equal(drain(&f, "fra", true), VERDICT_OK);
    assert_int_equal(revoke_relay(&f, "fra"), VERDICT_OK);
    assert_int_equal(add(&f, "fra", 2, token), VERDICT_OK);
    assert_false(accounts_relay_is_drained(f.views, "fra"));
    feed_close(&f);
}

static void tokens__name_their_relay(void **state)
{
    static const char *const names[] = {"a", "fra_1.example-org",
                                        "abcdefghijklmnopqrstuvwxyz012345"};
    const uint8_t random[ACCOUNT_RANDOM_SIZE] = {0xff, 0xff, 0xff};
    uint8_t hash[ACCOUNT_HASH_SIZE];
    char token[ACCOUNT_RELAY_TOKEN_SIZE];
    char name[ACCOUNT_RELAY_NAME_MAX + 1];
    (void)state;
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        account_relay_token_make(names[i], random, token, hash);
        assert_true(account_relay_token_name(token, name));
        assert_string_equal(name, names[i]);
        assert_false(account_relay_token_name(token + 1, name));
    }
    assert_false(account_relay_token_name("", name));
    assert_false(account_relay_token_name("wr_a_short", name));
    assert_false(account_relay_name_valid("abcdefghijklmnopqrstuvwxyz0123456"));
    assert_false(account_relay_name_valid(".."));
    assert_false(account_relay_name_valid(""));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(relays__a_revoked_token_stays_revoked_when_its_name_returns),
        cmocka_unit_test(relays__have_a_limit_that_a_revocation_frees),
        cmocka_unit_test(relays__trust_ends_with_the_token),
        cmocka_unit_test(relays__a_drain_needs_its_level_and_ends_with_the_token),
        cmocka_unit_test(tokens__name_their_relay),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
