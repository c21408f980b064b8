#include "nodes/broker/access/login.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

static_assert(ACCESS_DECOY_SIZE == crypto_generichash_KEYBYTES, "it is the hash's key");

/* Makes the false keys in any case, so that both cases take the same time. */
void access_login_keys(const struct access_table *t, const char *user, enum scram_hash hash,
                       struct scram_keys *ret_keys)
{
    static const uint8_t none[ACCESS_DECOY_SIZE];
    char subject[ACCESS_USER_SIZE + 16];
    (void)snprintf(subject, sizeof(subject), "%s %s", scram_name(hash), user);
    *ret_keys =
        (struct scram_keys){.iterations = SCRAM_ITERATIONS_MIN, .salt_len = SCRAM_SALT_SIZE};
    crypto_generichash(ret_keys->salt, SCRAM_SALT_SIZE, (const uint8_t *)subject, strlen(subject),
                       t != NULL ? t->decoy : none, ACCESS_DECOY_SIZE);
    const struct access_user *known = access_table_user(t, user);
    if (known != NULL && known->keys[hash - 1].iterations != 0) {
        *ret_keys = known->keys[hash - 1];
    }
}

/* "10.0.0.1:5000" or "[::1]:5000" */
static void take_host(const char *peer, char ret_host[ACCESS_HOST_SIZE])
{
    bool has_brackets = peer[0] == '[';
    const char *host = has_brackets ? peer + 1 : peer;
    (void)snprintf(ret_host, ACCESS_HOST_SIZE, "%.*s",
                   (int)strcspn(host, has_brackets ? "%]" : ":"), host);
}

bool access_login_accept(const struct access_table *t, const char *user, enum scram_hash hash,
                         const struct scram_keys *keys, const char *peer,
                         struct access_session *ret_session)
{
    const struct access_user *known = access_table_user(t, user);
    if (known == NULL || known->keys[hash - 1].iterations == 0 ||
        sodium_memcmp(known->keys[hash - 1].stored_key, keys->stored_key, scram_key_size(hash)) !=
            0) {
        return false;
    }
    *ret_session = (struct access_session){
        .kind = ACCESS_USER, .slot = (uint32_t)(known - t->users), .hash = hash};
    memcpy(ret_session->user, known->name, sizeof(known->name));
    memcpy(ret_session->stored_key, known->keys[hash - 1].stored_key, SCRAM_KEY_MAX);
    take_host(peer, ret_session->host);
    return true;
}

void access_login_anonymous(const char *peer, struct access_session *ret_session)
{
    *ret_session = (struct access_session){.kind = ACCESS_ANONYMOUS};
    take_host(peer, ret_session->host);
}

int access_login_check_connections(const struct access_session *s, struct access_connections others,
                                   struct access_connections most, struct error *err)
{
    if (others.of_user >= most.of_user) {
        return error_set(err, WEIR_EBUSY, "user %s has %u connections, which is the limit", s->user,
                         most.of_user);
    }
    if (others.of_all >= most.of_all) {
        return error_set(err, WEIR_EBUSY, "all users have %u connections, which is the limit",
                         most.of_all);
    }
    return 0;
}
