#include "clients/log/user.h"

#include <stdlib.h>
#include <string.h>

#include "clients/log/client_priv.h"
#include "proto/access_rule.h"
#include "proto/scram.h"

struct link_user {
    char name[SCRAM_USER_SIZE];
    char password[SCRAM_PASSWORD_MAX + 1];
    struct scram_cache caches[SCRAM_HASHES];
};

struct link_login {
    struct scram exchanges[SCRAM_HASHES];
    struct scram_message finals[SCRAM_HASHES], expected[SCRAM_HASHES];
};

int link_user_new(const char *name, const char *password, struct link_user **ret_user,
                  struct error *err)
{
    int rv = access_user_name_check(name, err);
    if (rv != 0) {
        return rv;
    }
    if (password[0] == '\0' || strlen(password) > SCRAM_PASSWORD_MAX) {
        return error_set(err, WEIR_EINVAL, "a password has 1 to %d bytes", SCRAM_PASSWORD_MAX);
    }
    struct link_user *user = calloc(1, sizeof(*user));
    if (user == NULL) {
        return error_set(err, WEIR_ENOMEM, "no memory for a user");
    }
    memcpy(user->name, name, strlen(name) + 1);
    memcpy(user->password, password, strlen(password) + 1);
    *ret_user = user;
    return 0;
}

void link_user_free(struct link_user *user)
{
    if (user != NULL) {
        sodium_memzero(user, sizeof(*user));
        free(user);
    }
}

static ProtobufCBinaryData borrow(struct scram_message *m)
{
    return (ProtobufCBinaryData){.len = m->len, .data = (uint8_t *)m->text};
}

struct link_login *link_login_begin(struct env *env, const struct link_user *user,
                                    Weir__AccessLogin *ret_first)
{
    struct link_login *login = calloc(1, sizeof(*login));
    if (login == NULL) {
        return NULL;
    }
    for (enum scram_hash hash = SCRAM_SHA256; hash <= SCRAM_SHA512; hash++) {
        uint8_t random[SCRAM_RANDOM_SIZE];
        env_random(env, random, sizeof(random));
        scram_client_begin(&login->exchanges[hash - 1], hash, user->name, random);
    }
    ret_first->sha256 = borrow(&login->exchanges[SCRAM_SHA256 - 1].client_first);
    ret_first->sha512 = borrow(&login->exchanges[SCRAM_SHA512 - 1].client_first);
    return login;
}

int link_login_prove(struct link_login *login, struct link_user *user,
                     const Weir__AccessLogin *challenge, Weir__AccessLogin *ret_final)
{
    const ProtobufCBinaryData firsts[SCRAM_HASHES] = {challenge->sha256, challenge->sha512};
    for (unsigned i = 0; i < SCRAM_HASHES; i++) {
        int rv = scram_client_prove(&login->exchanges[i], user->password, &user->caches[i],
                                    firsts[i].data, firsts[i].len, &login->finals[i],
                                    &login->expected[i]);
        if (rv != 0) {
            return rv;
        }
    }
    ret_final->sha256 = borrow(&login->finals[SCRAM_SHA256 - 1]);
    ret_final->sha512 = borrow(&login->finals[SCRAM_SHA512 - 1]);
    return 0;
}

bool link_login_trusts(const struct link_login *login, const Weir__BrokerWelcome *welcome)
{
    for (unsigned i = 0; i < SCRAM_HASHES; i++) {
        const struct scram_message *expected = &login->expected[i];
        if (expected->len > 0 && welcome->proof.len == expected->len &&
            sodium_memcmp(welcome->proof.data, expected->text, expected->len) == 0) {
            return true;
        }
    }
    return false;
}

int weir_client_new_as(struct env *env, const struct weir_client_options *options, const char *user,
                       const char *password, struct weir_client **ret_client, struct error *err)
{
    struct weir_client_options without_secret = *options;
    struct link_user *made = NULL;
    struct weir_client *c = NULL;
    without_secret.secret = "";
    int rv = link_user_new(user, password, &made, err);
    rv = rv == 0 ? weir_client_new(env, &without_secret, &c, err) : rv;
    if (rv != 0) {
        link_user_free(made);
        return rv;
    }
    c->user = made;
    for (unsigned i = 0; i < c->n_brokers; i++) {
        if (c->brokers[i]->link != NULL) { /* a seed that is being dialled */
            broker_link_log_in(c->brokers[i]->link, made);
        }
    }
    *ret_client = c;
    return 0;
}
