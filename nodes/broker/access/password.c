#include "nodes/broker/access/password.h"

#include <string.h>

#include "nodes/broker/access/login.h"
#include "nodes/broker/broker_priv.h"

#define STEP_ITERATIONS 128

static enum scram_hash hash_of(const struct access_user *user)
{
    bool has_only_sha512 =
        user != NULL && access_user_has_keys(user) && user->keys[SCRAM_SHA256 - 1].iterations == 0;
    return has_only_sha512 ? SCRAM_SHA512 : SCRAM_SHA256;
}

int access_password_begin(const struct broker *b, struct access_password *p, const uint8_t *message,
                          size_t len)
{
    const struct access_table *t = b->cluster_view.cluster.access;
    struct scram_plain plain;
    if (scram_parse_plain(message, len, &plain) != 0) {
        return WEIR_EPROTO;
    }
    const struct access_user *user = access_table_user(t, plain.user);
    enum scram_hash hash = hash_of(user);
    memcpy(p->user, plain.user, strlen(plain.user) + 1);
    p->slot = user != NULL ? (uint32_t)(user - t->users) : ACCESS_USERS_MAX;
    access_login_keys(t, p->user, hash, &p->keys);
    /* With this key, the fingerprint of a former password fits no longer. */
    crypto_generichash(p->fingerprint, sizeof(p->fingerprint), plain.password, plain.password_len,
                       p->keys.stored_key, scram_key_size(hash));
    scram_derive_begin(&p->derivation, hash, plain.password, plain.password_len, &p->keys);
    return 0;
}

bool access_password_continue(const struct broker *b, struct access_password *p)
{
    if (p->slot < ACCESS_USERS_MAX && sodium_memcmp(b->access.fingerprints[p->slot], p->fingerprint,
                                                    sizeof(p->fingerprint)) == 0) {
        return true;
    }
    if (!scram_derive_some(&p->derivation, STEP_ITERATIONS)) {
        return false;
    }
    scram_keys_from_salted(p->derivation.hash, p->derivation.salted, &p->keys);
    return true;
}

bool access_password_accept(struct broker *b, const struct access_password *p, const char *peer,
                            struct access_session *ret_session)
{
    if (!access_login_accept(b->cluster_view.cluster.access, p->user, p->derivation.hash, &p->keys,
                             peer, ret_session)) {
        return false;
    }
    memcpy(b->access.fingerprints[ret_session->slot], p->fingerprint, sizeof(p->fingerprint));
    return true;
}
