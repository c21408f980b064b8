#include "nodes/api/accounts/identity.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "nodes/api/record.h"
#include "views/accounts/private.h"

#define ID_BYTES 20

void identity_make(const struct seal *seal, const char *issuer, const char *subject,
                   char ret[IDENTITY_SIZE])
{
    uint8_t hash[ID_BYTES];
    crypto_generichash_state state;
    crypto_generichash_init(&state, seal->key, sizeof(seal->key), sizeof(hash));
    crypto_generichash_update(&state, (const uint8_t *)issuer, strlen(issuer) + 1);
    crypto_generichash_update(&state, (const uint8_t *)subject, strlen(subject));
    crypto_generichash_final(&state, hash, sizeof(hash));
    ret[0] = '_'; /* longer than any name of a user */
    sodium_bin2hex(ret + 1, IDENTITY_SIZE - 1, hash, sizeof(hash));
}

/* --- Reading --- */

static int partner(struct api *api, const char *name, char *ret, size_t size)
{
    Weir__PrivateRecord *r = NULL;
    int rc = private_get(api->node->views, WEIR__PRIVATE_RECORD__BODY_LINK, name, &r);
    if (rc == 0) {
        (void)snprintf(ret, size, "%s", r->link->to);
        weir__private_record__free_unpacked(r, NULL);
    }
    return rc;
}

int identity_user(struct api *api, const char *identity, struct account_user *ret_user)
{
    char name[ACCOUNT_PRIVATE_NAME], now[ACCOUNT_PRIVATE_NAME], user[NAME_LEN_MAX + 1];
    int rc = partner(api, identity, name, sizeof(name));
    if (rc != 0) {
        return rc;
    }
    (void)snprintf(user, sizeof(user), "%.*s", (int)strcspn(name, "."), name);
    rc = accounts_user(api->node->views, user, ret_user);
    if (rc == 0) {
        account_private_name(ret_user->name, ret_user->credential, now);
        rc = strcmp(now, name) == 0 ? 0 : WEIR_ENOTFOUND;
    }
    return rc;
}

bool identity_of(struct api *api, const struct account_user *user, char ret[IDENTITY_SIZE])
{
    char name[ACCOUNT_PRIVATE_NAME];
    account_private_name(user->name, user->credential, name);
    return partner(api, name, ret, IDENTITY_SIZE) == 0;
}

/* --- Writing --- */

struct change {
    struct api *api;
    char identity[IDENTITY_SIZE], name[ACCOUNT_PRIVATE_NAME];
    bool erase;
    unsigned step;
    identity_cb cb;
    void *data;
};

static void on_record(void *data, int status, enum verdict verdict);

/* The account's record comes first and goes last: so it always knows what to erase. */
static void next(struct change *c, int status)
{
    bool by_name = (c->step == 0) != c->erase;
    Weir__PrivateLink link = WEIR__PRIVATE_LINK__INIT;
    Weir__PrivateRecord r = WEIR__PRIVATE_RECORD__INIT;
    int rc = status;
    if (rc == 0 && c->step++ < 2) {
        r.name = by_name ? c->name : c->identity;
        r.body_case = WEIR__PRIVATE_RECORD__BODY_LINK;
        r.link = &link;
        if (!c->erase) {
            link.to = by_name ? c->identity : c->name;
        }
        rc = api_record_private(c->api, &r, on_record, c);
        if (rc == 0) {
            return;
        }
    }
    c->cb(c->data, rc);
    free(c);
}

static void on_record(void *data, int status, enum verdict verdict)
{
    (void)verdict;
    next(data, status);
}

static void change(struct api *api, const struct account_user *user, const char *identity,
                   bool erase, identity_cb cb, void *data)
{
    struct change *c = calloc(1, sizeof(*c));
    if (c == NULL) {
        cb(data, WEIR_ENOMEM);
        return;
    }
    *c = (struct change){.api = api, .erase = erase, .cb = cb, .data = data};
    (void)snprintf(c->identity, sizeof(c->identity), "%s", identity);
    account_private_name(user->name, user->credential, c->name);
    next(c, 0);
}

void identity_link(struct api *api, const struct account_user *user, const char *identity,
                   identity_cb cb, void *data)
{
    change(api, user, identity, false, cb, data);
}

void identity_erase(struct api *api, const struct account_user *user, identity_cb cb, void *data)
{
    char identity[IDENTITY_SIZE];
    if (identity_of(api, user, identity)) {
        change(api, user, identity, true, cb, data);
    } else {
        cb(data, 0);
    }
}
