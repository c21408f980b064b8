#include "nodes/api/sso/provider.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/url.h"
#include "net/transfer.h"
#include "nodes/api/grants/rules.h"

#define METADATA_MS    3600000
#define METADATA_PLACE "/.well-known/openid-configuration"

int oidc_new(const struct config *config, struct oidc **ret_oidc, struct error *err)
{
    *ret_oidc = NULL;
    if (config->oidc_issuer[0] == '\0') {
        return 0;
    }
    if (!transfer_url_is_secure(config->oidc_issuer)) {
        return error_set(err, WEIR_ECONFIG, "oidc.issuer: expected https://...");
    }
    if (config->oidc_client[0] == '\0') {
        return error_set(err, WEIR_ECONFIG, "oidc.client must be given with oidc.issuer");
    }
    int rc = sso_rules_check(config->oidc_roles, err);
    if (rc != 0) {
        return rc;
    }
    *ret_oidc = calloc(1, sizeof(**ret_oidc));
    return *ret_oidc != NULL ? 0 : error_set(err, WEIR_ENOMEM, "oidc: out of memory");
}

void oidc_free(struct oidc *oidc)
{
    if (oidc != NULL) {
        json_decref(oidc->keys);
        free(oidc);
    }
}

const char *provider_text(const json_t *object, const char *name)
{
    const char *text = json_string_value(json_object_get(object, name));
    return text != NULL ? text : "";
}

/* --- Metadata --- */

/* Only a provider on this machine may name addresses without TLS. */
static bool copy_url(const struct api_request *req, const json_t *metadata, const char *name,
                     char out[PROVIDER_URL_MAX])
{
    const char *url = provider_text(metadata, name);
    bool local = strncmp(req->node->config->oidc_issuer, "http:", strlen("http:")) == 0;
    bool secure =
        strncmp(url, "https://", strlen("https://")) == 0 || (local && transfer_url_is_secure(url));
    if (!secure || strlen(url) >= PROVIDER_URL_MAX || strpbrk(url, "\r\n \"") != NULL) {
        return false;
    }
    memcpy(out, url, strlen(url) + 1);
    return true;
}

static bool has(const json_t *list, const char *word)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        const char *one = json_string_value(json_array_get(list, i));
        if (one != NULL && strcmp(one, word) == 0) {
            return true;
        }
    }
    return false;
}

/* Some providers refuse a log-in that asks for a scope which they don't have. */
static void note_scopes(struct oidc *o, const json_t *supported)
{
    bool unknown = json_array_size(supported) == 0;
    o->has_email = unknown || has(supported, "email");
    o->has_profile = unknown || has(supported, "profile");
    o->has_offline_access = has(supported, "offline_access");
}

/* NULL, or why it is of no use. */
static const char *take_metadata(struct api_request *req, const json_t *metadata)
{
    struct oidc *o = req->api->oidc;
    const json_t *methods = json_object_get(metadata, "token_endpoint_auth_methods_supported");
    if (strcmp(provider_text(metadata, "issuer"), req->node->config->oidc_issuer) != 0) {
        return "it is not called oidc.issuer";
    }
    if (!copy_url(req, metadata, "authorization_endpoint", o->authorize) ||
        !copy_url(req, metadata, "token_endpoint", o->token)) {
        return "it names no addresses with https";
    }
    if (!copy_url(req, metadata, "userinfo_endpoint", o->userinfo)) {
        o->userinfo[0] = '\0';
    }
    if (!copy_url(req, metadata, "jwks_uri", o->keys_url)) {
        o->keys_url[0] = '\0';
    }
    note_scopes(o, json_object_get(metadata, "scopes_supported"));
    o->posts_secret = methods != NULL && !has(methods, "client_secret_basic");
    o->until_ms = api_now_ms(req) + METADATA_MS;
    return NULL;
}

bool provider_load_metadata(struct api_request *req, struct transfer_lane *lane,
                            struct provider_problem *ret_problem)
{
    const char *issuer = req->node->config->oidc_issuer;
    *ret_problem = (struct provider_problem){0};
    if (api_now_ms(req) < req->api->oidc->until_ms) {
        return !req->answered;
    }
    int n = (int)strlen(issuer);
    struct transfer *t =
        api_transfer(req, lane, "%.*s" METADATA_PLACE, n - (issuer[n - 1] == '/'), issuer);
    struct api_fetched fetched;
    if (!api_fetch(req, t, &fetched)) {
        return false;
    }
    ret_problem->status = fetched.status;
    ret_problem->reason =
        fetched.status == 200 ? take_metadata(req, fetched.json) : "no " METADATA_PLACE;
    return true;
}

/* --- Tokens --- */

static void add_basic_login(struct transfer *t, const struct config *config)
{
    char pair[3 * (sizeof(config->oidc_client) + sizeof(config->oidc_secret))];
    char encoded[2 * sizeof(pair)];
    struct strbuf b = strbuf_over(pair, sizeof(pair));
    url_encode(&b, config->oidc_client, "");
    strbuf_put(&b, ":");
    url_encode(&b, config->oidc_secret, "");
    sodium_bin2base64(encoded, sizeof(encoded), (const uint8_t *)pair, b.len,
                      sodium_base64_VARIANT_ORIGINAL);
    transfer_header(t, "Authorization: Basic %s", encoded);
}

struct transfer *provider_token_request(struct api_request *req, struct transfer_lane *lane,
                                        const char *grant_type)
{
    const struct config *config = req->node->config;
    bool has_secret = config->oidc_secret[0] != '\0';
    struct transfer *t = api_transfer(req, lane, "%s", req->api->oidc->token);
    if (t == NULL) {
        return NULL;
    }
    transfer_form_add(&t->body, "grant_type", grant_type);
    if (has_secret && !req->api->oidc->posts_secret) {
        add_basic_login(t, config);
        return t;
    }
    transfer_form_add(&t->body, "client_id", config->oidc_client);
    if (has_secret) {
        transfer_form_add(&t->body, "client_secret", config->oidc_secret);
    }
    return t;
}

bool provider_fetch_userinfo(struct api_request *req, struct transfer_lane *lane,
                             const json_t *tokens, struct api_fetched *ret_userinfo)
{
    const char *url = req->api->oidc->userinfo;
    const char *token = provider_text(tokens, "access_token");
    if (url[0] == '\0' || token[0] == '\0') {
        return false;
    }
    struct transfer *t = api_transfer(req, lane, "%s", url);
    if (t == NULL) {
        return false;
    }
    transfer_header(t, "Authorization: Bearer %s", token);
    return api_fetch(req, t, ret_userinfo);
}
