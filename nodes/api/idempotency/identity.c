#include "nodes/api/idempotency/identity.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/text/strbuf.h"
#include "net/json/text.h"
#include "nodes/site/secrets/keyring.h"
#include "nodes/site/secrets/pass.h"
#include "views/accounts/private_complete.h"

#define DIGEST_SIZE 32
#define TARGET_MAX  8192 /* the longest request line */
#define SLICE_BYTES (256U << 10)

/* --- Digests of what the client has sent --- */

static void add_text(crypto_generichash_state *hash, const char *text)
{
    const char *present = text != NULL ? text : "";
    crypto_generichash_update(hash, (const uint8_t *)present, strlen(present) + 1);
}

static void begin_digest(crypto_generichash_state *hash, const struct api_request *req,
                         const char *key)
{
    crypto_generichash_init(hash, NULL, 0, DIGEST_SIZE);
    add_text(hash, req->who.user);
    add_text(hash, key);
}

/* Scopes and a recent log-in decide what a response shows, so only the same token may replay it. */
static bool add_token(crypto_generichash_state *hash, struct api_request *req)
{
    struct pass *credential = api_alloc(req, sizeof(*credential));
    if (credential == NULL) {
        return false;
    }
    const bool has_token = req->who.user[0] != '\0' && api_credential(req, credential);
    add_text(hash, has_token ? credential->token : "");
    return true;
}

static bool add_head(crypto_generichash_state *hash, struct api_request *req)
{
    char target[TARGET_MAX];
    if (http_target(req->ex, target, sizeof(target)) < 0) {
        api_error(req, 414, "too_big", "The address is too long.");
        return false;
    }
    add_text(hash, req->endpoint->method);
    add_text(hash, target);
    /* The creation of an upload has its fields in headers. */
    add_text(hash, api_header(req, "Upload-Length"));
    add_text(hash, api_header(req, "Upload-Metadata"));
    return true;
}

/* A client may write the same object in another order. */
static bool add_json(crypto_generichash_state *hash, struct api_request *req)
{
    const char *text = api_own(req, json_to_text(req->body, JSON_COMPACT | JSON_SORT_KEYS), free);
    add_text(hash, text);
    return api_check(req, text != NULL ? 0 : WEIR_ENOMEM, "request");
}

static bool add_file(crypto_generichash_state *hash, struct api_request *req)
{
    size_t len = 0;
    const uint8_t *file = http_request_body(req->ex, &len);
    for (size_t at = 0; at < len; at += SLICE_BYTES) {
        if (at > 0 && (!api_sleep(req, 0) || req->ex == NULL)) {
            return false;
        }
        crypto_generichash_update(hash, file + at, MIN(len - at, SLICE_BYTES));
    }
    return true;
}

static bool digest_request(struct api_request *req, const char *key,
                           uint8_t ret_digest[DIGEST_SIZE])
{
    crypto_generichash_state hash;
    begin_digest(&hash, req, key);
    if (!add_token(&hash, req) || !add_head(&hash, req)) {
        return false;
    }
    const bool has_body = req->body != NULL ? add_json(&hash, req) : add_file(&hash, req);
    crypto_generichash_final(&hash, ret_digest, DIGEST_SIZE);
    return has_body;
}

static void digest_key(const struct api_request *req, const char *key,
                       uint8_t ret_digest[DIGEST_SIZE])
{
    crypto_generichash_state hash;
    begin_digest(&hash, req, key);
    crypto_generichash_final(&hash, ret_digest, DIGEST_SIZE);
}

/* --- Their combination with the site's keys --- */

static void derive(const uint8_t site_key[SEAL_KEY_SIZE], const char *purpose,
                   const uint8_t digest[DIGEST_SIZE], uint8_t ret_key[SEAL_KEY_SIZE])
{
    crypto_generichash_state hash;
    crypto_generichash_init(&hash, site_key, SEAL_KEY_SIZE, SEAL_KEY_SIZE);
    add_text(&hash, purpose);
    crypto_generichash_update(&hash, digest, DIGEST_SIZE);
    crypto_generichash_final(&hash, ret_key, SEAL_KEY_SIZE);
}

static void derive_name(const struct seal *site, const char *purpose,
                        const uint8_t digest[DIGEST_SIZE], char ret_name[IDENTITY_HASH_SIZE])
{
    uint8_t name[SEAL_KEY_SIZE];
    derive(site->hash_key, purpose, digest, name);
    sodium_bin2hex(ret_name, IDENTITY_HASH_SIZE, name, IDENTITY_HASH_SIZE / 2);
}

/* During a change of the site's key, it opens the responses under both keys. */
static void derive_seal(const struct seal *site, const uint8_t digest[DIGEST_SIZE],
                        struct seal *ret_seal)
{
    static const char purpose[] = "idempotent response";
    derive(site->key, purpose, digest, ret_seal->key);
    ret_seal->n_others = site->n_others;
    for (unsigned i = 0; i < site->n_others; i++) {
        derive(site->others[i], purpose, digest, ret_seal->others[i]);
    }
}

/* A node with other hashes would not find the attempts of the other nodes. */
static const struct seal *load_site_seal(struct api_request *req)
{
    struct keyring *keyring = api_alloc(req, sizeof(*keyring));
    if (keyring == NULL) {
        return NULL;
    }
    keyring_load(req->node, keyring);
    if (!private_is_complete(req->views) || keyring->state == KEYRING_UNKNOWN) {
        api_error(req, 503, "unavailable", "this node has not read the site's keys yet");
        return NULL;
    }
    return &keyring->seal;
}

const struct request_identity *request_identify(struct api_request *req, const char *key)
{
    uint8_t of_key[DIGEST_SIZE], of_request[DIGEST_SIZE];
    struct request_identity *identity = api_alloc(req, sizeof(*identity));
    const struct seal *site = load_site_seal(req);
    if (identity == NULL || site == NULL || !digest_request(req, key, of_request)) {
        return NULL;
    }
    digest_key(req, key, of_key);
    (void)str_shorten(identity->owner, sizeof(identity->owner), "%s", api_author(req));
    derive_name(site, "idempotency key", of_key, identity->id);
    derive_name(site, "idempotent request", of_request, identity->fingerprint);
    derive_seal(site, of_request, &identity->seal);
    return identity;
}
