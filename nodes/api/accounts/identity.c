#include "nodes/api/accounts/identity.h"

#include <stdio.h>
#include <string.h>

#include <sodium.h>

#include "views/accounts/private.h"

#define ID_BYTES 20

void identity_make(const struct seal *seal, const char *issuer, const char *subject,
                   char ret[IDENTITY_SIZE])
{
    uint8_t hash[ID_BYTES];
    crypto_generichash_state state;
    crypto_generichash_init(&state, seal->hash_key, sizeof(seal->hash_key), sizeof(hash));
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

/* --- Writing. The account's record comes first and goes last: so it always says what to erase
 * --- */

bool identity_link(struct api_request *req, const char *identity)
{
    Weir__PrivateLink link = WEIR__PRIVATE_LINK__INIT;
    link.to = message_text(identity);
    if (!api_put_personal(req, &link.base)) {
        return false;
    }
    char stored[IDENTITY_SIZE], name[ACCOUNT_PRIVATE_NAME];
    if (!identity_of(req->api, &req->user, stored)) {
        return true;
    }
    account_private_name(req->user.name, req->user.credential, name);
    link.to = name;
    return api_submit(req, "provider", VIEW_PRIVATE, stored, &link.base, 0);
}

bool identity_erase(struct api_request *req)
{
    char identity[IDENTITY_SIZE];
    if (!identity_of(req->api, &req->user, identity)) {
        return !req->answered;
    }
    return api_erase_private(req, PRIVATE_BODY(LINK), identity) &&
           api_erase_personal(req, PRIVATE_BODY(LINK));
}
