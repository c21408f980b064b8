#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "../two_nodes.h"
#include "nodes/api/keys/reseal.h"
#include "nodes/site/secrets/keyring.h"

#define USERS 70 /* more than two slices */

static struct api api;
static struct config config;
static struct seal old_seal, new_seal;

static int setup(void **state)
{
    (void)state;
    two_nodes_open(VIEW_RULES_NEWEST);
    config = *nodes[0].config;
    nodes[0].config = &config;
    seal_derive(config.secret, old_seal.key);
    seal_derive("the new key", new_seal.key);
    (void)snprintf(config.accounts_key, sizeof(config.accounts_key), "the new key");
    api = (struct api){.node = &nodes[0]};
    seal_init(&api.seal, &config);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    two_nodes_close();
    return 0;
}

/* "" erases it. */
static void submit_email(const struct seal *seal, const char *user, const char *address)
{
    Weir__PrivateEmail m = WEIR__PRIVATE_EMAIL__INIT;
    struct bytes sealed;
    bytes_init(&sealed, 256);
    if (address[0] != '\0') {
        seal_put(seal, address, strlen(address), &sealed);
    }
    m.address = m.pending = (ProtobufCBinaryData){.len = sealed.len, .data = sealed.data};
    node_submit_detached(&nodes[0], VIEW_PRIVATE, user, &m.base);
    bytes_close(&sealed);
}

static bool has_email(const struct seal *seal, const char *user, const char *address)
{
    Weir__PrivateRecord *r = NULL;
    struct bytes text;
    if (private_get(nodes[0].views, PRIVATE_BODY(EMAIL), user, &r) != 0) {
        return address[0] == '\0';
    }
    bytes_init(&text, 256);
    bool has = seal_open(seal, r->email->address.data, r->email->address.len, &text) &&
               strcmp((const char *)text.data, address) == 0 &&
               seal_key_of(seal, r->email->pending.data, r->email->pending.len) != NULL;
    bytes_close(&text);
    weir__private_record__free_unpacked(r, NULL);
    return has;
}

static void put_email(const struct seal *seal, const char *user, const char *address)
{
    submit_email(seal, user, address);
    RUN_UNTIL(has_email(seal, user, address));
}

static void finish(struct resealer *r)
{
    while (resealer_step(r) != RESEAL_COMPLETE) {
        RUN_UNTIL(api.n_holds == 0);
    }
    resealer_free(r);
}

static void resealer__leaves_nothing_for_the_old_key(void **state)
{
    char user[16];
    (void)state;
    for (unsigned i = 0; i < USERS; i++) {
        (void)snprintf(user, sizeof(user), "user%u", i);
        put_email(i % 7 == 0 ? &new_seal : &old_seal, user, user);
    }
    unsigned before = fake_log.n_produced;
    finish(resealer_new(&api));
    assert_int_equal(fake_log.n_produced - before, USERS - USERS / 7);
    for (unsigned i = 0; i < USERS; i++) {
        (void)snprintf(user, sizeof(user), "user%u", i);
        assert_true(has_email(&new_seal, user, user));
    }
}

static void resealer__keeps_the_changes_that_it_overtakes(void **state)
{
    const char *const users[] = {"changed", "erased", "later"};
    struct resealer *r = resealer_new(&api);
    (void)state;
    for (unsigned i = 0; i < 3; i++) {
        put_email(&old_seal, users[i], "first");
    }
    fake_log.hold_records = true;
    submit_email(&new_seal, "changed", "second");
    submit_email(&new_seal, "erased", "");
    submit_email(&new_seal, "later", "second");
    assert_int_equal(resealer_step(r), RESEAL_MORE);
    assert_int_equal(api.n_holds, 3);
    submit_email(&new_seal, "later", "third");
    fake_log_release();
    finish(r);
    assert_true(has_email(&new_seal, "changed", "second"));
    assert_true(has_email(&new_seal, "erased", ""));
    assert_true(has_email(&new_seal, "later", "third"));
}

static void keyring__finds_the_key_of_data_from_before_its_record(void **state)
{
    char problem[KEYRING_PROBLEM_SIZE];
    struct keyring k;
    (void)state;
    put_email(&old_seal, "ann", "first");
    keyring_check(&nodes[0], &k);
    assert_int_equal(k.state, KEYRING_UNRECORDED);
    assert_memory_equal(k.seal.hash_key, old_seal.key, SEAL_KEY_SIZE);
    assert_false(keyring_problem(&nodes[0], problem));

    memcpy(config.other_secret, config.secret, sizeof(config.secret));
    (void)snprintf(config.secret, sizeof(config.secret), "another secret");
    assert_false(keyring_problem(&nodes[0], problem));
    config.other_secret[0] = '\0';
    assert_true(keyring_problem(&nodes[0], problem));
    assert_non_null(strstr(problem, "accounts.old_key"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(resealer__leaves_nothing_for_the_old_key, setup, teardown),
        cmocka_unit_test_setup_teardown(resealer__keeps_the_changes_that_it_overtakes, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(keyring__finds_the_key_of_data_from_before_its_record,
                                        setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
