#include "nodes/api/accounts/oidc.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <curl/curl.h>
#include <sodium.h>

#include "base/logging.h"
#include "nodes/api/accounts/session.h"
#include "nodes/api/fetch.h"
#include "nodes/api/payments/payments.h"

#define VISIT_COOKIE   "weir_visit"
#define PERSON_COOKIE  "weir_person"
#define VISIT_S        600
#define PERSON_S       1800
#define PROVIDER_MS    3600000
#define COOKIE_MAX     2048
#define LOCATION_MAX   2048
#define CODE_MAX       4096
#define RANDOM_SIZE    44 /* base64url of 32 bytes, and NUL */
#define METADATA_PLACE "/.well-known/openid-configuration"

struct oidc {
    const struct config *config;
    const char *schemes;
    /* What the provider says about itself, for an hour. */
    int64_t until_ms;
    char authorize[LOCATION_MAX / 2], token[LOCATION_MAX / 2];
    bool posts_secret;
};

/* A request of a browser while the provider is asked. */
struct visit {
    struct session_fresh fresh;
    struct api *api;
    struct http_exchange *ex;
    void (*next)(struct visit *v);
    bool is_script;              /* wants JSON, no redirect */
    char user[NAME_LEN_MAX + 1]; /* who connects the account; "": a log-in */
    char nonce[RANDOM_SIZE], verifier[RANDOM_SIZE], code[CODE_MAX];
    char name[NAME_LEN_MAX + 1]; /* suggested by the provider */
    struct oidc_person person;
};

int oidc_new(const struct config *config, struct oidc **ret_oidc, struct error *err)
{
    const char *schemes = fetch_schemes(config->oidc_issuer);
    *ret_oidc = NULL;
    if (config->oidc_issuer[0] == '\0') {
        return 0;
    }
    if (schemes == NULL || config->oidc_client[0] == '\0') {
        return error_set(err, WEIR_ECONFIG,
                         schemes == NULL ? "oidc.issuer: expected https://..."
                                         : "oidc.client must be given with oidc.issuer");
    }
    struct oidc *o = calloc(1, sizeof(*o));
    if (o == NULL) {
        return error_set(err, WEIR_ENOMEM, "oidc");
    }
    o->config = config;
    o->schemes = schemes;
    *ret_oidc = o;
    return 0;
}

void oidc_free(struct oidc *o)
{
    free(o);
}

/* --- Cookies that only this cluster can make and read --- */

static void put_cookie(struct api *api, const struct http_exchange *ex, const char *name,
                       int seconds, json_t *content, struct bytes *headers)
{
    struct bytes sealed;
    char text[COOKIE_MAX] = "";
    int64_t expires_s = env_wall_ms(api->node->env) / 1000 + seconds;
    (void)json_object_set_new(content, "cookie", json_string(name));
    (void)json_object_set_new(content, "expires_s", json_integer(expires_s));
    char *json = json_dumps(content, JSON_COMPACT);
    json_decref(content);
    bytes_init(&sealed, COOKIE_MAX / 2);
    if (json != NULL) {
        seal_put(&api->seal, json, strlen(json), &sealed);
    }
    free(json);
    if (bytes_error(&sealed) == 0) {
        sodium_bin2base64(text, sizeof(text), sealed.data, sealed.len,
                          sodium_base64_VARIANT_URLSAFE_NO_PADDING);
    }
    bytes_close(&sealed);
    bytes_printf(headers, "Set-Cookie: %s=%s; Path=/api/; Max-Age=%d; HttpOnly; SameSite=Lax%s\r\n",
                 name, text, seconds, http_is_secure(ex) ? "; Secure" : "");
}

/* NULL: absent, expired or forged. */
static json_t *take_cookie(struct api *api, const struct http_exchange *ex, const char *name)
{
    char text[COOKIE_MAX];
    uint8_t sealed[COOKIE_MAX];
    size_t n = 0;
    struct bytes json;
    json_t *content = NULL;
    if (!node_cookie(http_header(ex, "cookie"), name, text, sizeof(text)) ||
        sodium_base642bin(sealed, sizeof(sealed), text, strlen(text), NULL, &n, NULL,
                          sodium_base64_VARIANT_URLSAFE_NO_PADDING) != 0) {
        return NULL;
    }
    bytes_init(&json, COOKIE_MAX);
    if (seal_open(&api->seal, sealed, n, &json)) {
        content = json_loads((const char *)json.data, 0, NULL);
    }
    bytes_close(&json);
    const char *of = json_string_value(json_object_get(content, "cookie"));
    if (of == NULL || strcmp(of, name) != 0 ||
        json_integer_value(json_object_get(content, "expires_s")) <
            env_wall_ms(api->node->env) / 1000) {
        json_decref(content);
        return NULL;
    }
    return content;
}

bool oidc_person(struct api *api, const struct http_exchange *ex, struct oidc_person *ret)
{
    json_t *content = take_cookie(api, ex, PERSON_COOKIE);
    const char *identity = NULL, *email = NULL;
    bool good = json_unpack(content, "{s:s, s:s}", "identity", &identity, "email", &email) == 0;
    if (good) {
        (void)snprintf(ret->identity, sizeof(ret->identity), "%s", identity);
        (void)snprintf(ret->email, sizeof(ret->email), "%s", email);
    }
    json_decref(content);
    return good;
}

/* --- Visits --- */

static void on_gone(void *data, struct http_exchange *ex)
{
    struct visit *v = data;
    (void)ex;
    v->ex = NULL;
}

static struct visit *visit_new(const struct api_call *call)
{
    struct api *api = call->api;
    struct visit *v =
        api->stopping || api->n_pending >= API_PENDING_MAX ? NULL : calloc(1, sizeof(*v));
    if (v == NULL) {
        api_failed(call->ex, WEIR_EBUSY, "log-in");
        return NULL;
    }
    v->api = api;
    v->ex = call->ex;
    v->fresh.data = v;
    api->n_pending++;
    http_on_abort(call->ex, on_gone, v);
    return v;
}

/* The exchange for the answer, or NULL. */
static struct http_exchange *visit_end(struct visit *v)
{
    struct http_exchange *ex = v->ex;
    struct api *api = v->api;
    if (ex != NULL) {
        http_on_abort(ex, NULL, NULL);
    }
    sodium_memzero(v, sizeof(*v));
    free(v);
    api->n_pending--;
    api_maybe_stopped(api);
    return ex;
}

/* Owns `headers`. */
static void redirect(struct http_exchange *ex, const char *place, struct bytes *headers)
{
    bytes_printf(headers, "Location: %s\r\nCache-Control: no-store\r\n", place);
    bytes_put_u8(headers, 0);
    if (ex != NULL && bytes_error(headers) == 0) {
        http_respond(ex, 303, "text/plain", (const char *)headers->data, NULL);
    } else {
        api_failed(ex, WEIR_ENOMEM, "log-in");
    }
    bytes_close(headers);
}

/* The page explains the problem (clients/web/src/screens/login.tsx). */
static void visit_fail(struct visit *v, const char *problem, const char *reason)
{
    char place[64];
    struct bytes headers;
    bool is_script = v->is_script;
    struct http_exchange *ex = visit_end(v);
    log_warn("oidc_failed", "problem=%s reason=\"%s\"", problem, reason);
    if (is_script) {
        api_error(ex, 503, "provider", "the provider does not answer");
        return;
    }
    bytes_init(&headers, 256);
    (void)snprintf(place, sizeof(place), "/-/login?problem=%s", problem);
    redirect(ex, place, &headers);
}

/* --- The provider --- */

static bool take_url(const json_t *answer, const char *name, char *out, size_t size)
{
    const char *url = json_string_value(json_object_get(answer, name));
    bool good = url != NULL && strlen(url) < size && strpbrk(url, "\r\n \"") == NULL;
    if (good) {
        memcpy(out, url, strlen(url) + 1);
    }
    return good;
}

static bool has(const json_t *list, const char *word)
{
    bool found = false;
    for (size_t i = 0; i < json_array_size(list); i++) {
        const char *one = json_string_value(json_array_get(list, i));
        found = found || (one != NULL && strcmp(one, word) == 0);
    }
    return found;
}

static void on_metadata(void *data, int status, const json_t *answer)
{
    struct visit *v = data;
    struct oidc *o = v->api->oidc;
    const char *issuer = json_string_value(json_object_get(answer, "issuer"));
    const json_t *methods = json_object_get(answer, "token_endpoint_auth_methods_supported");
    if (status != 200 || issuer == NULL || strcmp(issuer, o->config->oidc_issuer) != 0) {
        visit_fail(v, "provider",
                   status != 200 ? "no " METADATA_PLACE : "it is not called oidc.issuer");
        return;
    }
    if (!take_url(answer, "authorization_endpoint", o->authorize, sizeof(o->authorize)) ||
        !take_url(answer, "token_endpoint", o->token, sizeof(o->token))) {
        visit_fail(v, "provider", "it names no addresses");
        return;
    }
    o->posts_secret = methods != NULL && !has(methods, "client_secret_basic");
    o->until_ms = env_wall_ms(v->api->node->env) + PROVIDER_MS;
    v->next(v);
}

/* Continues with `next` once the provider's addresses are known. */
static void ask_provider(struct visit *v, void (*next)(struct visit *v))
{
    struct oidc *o = v->api->oidc;
    char url[CONFIG_URL_MAX + sizeof(METADATA_PLACE)];
    v->next = next;
    if (env_wall_ms(v->api->node->env) < o->until_ms) {
        next(v);
        return;
    }
    size_t n = strlen(o->config->oidc_issuer);
    n -= o->config->oidc_issuer[n - 1] == '/';
    (void)snprintf(url, sizeof(url), "%.*s" METADATA_PLACE, (int)n, o->config->oidc_issuer);
    const struct fetch_request request = {.url = url, .user = "", .schemes = o->schemes};
    int rc = fetch_start(v->api, &request, on_metadata, v);
    if (rc != 0) {
        visit_fail(v, "provider", error_name(rc));
    }
}

static void put_parameter(struct bytes *out, const char *name, const char *value)
{
    char *escaped = curl_easy_escape(NULL, value, 0);
    if (escaped != NULL) {
        bytes_printf(out, "&%s=%s", name, escaped);
    }
    curl_free(escaped);
}

static void put_return(struct bytes *out, const struct api *api)
{
    char site[CONFIG_URL_MAX], url[CONFIG_URL_MAX + 32];
    site_url(api->node, site);
    (void)snprintf(url, sizeof(url), "%s/api/oidc/return", site);
    put_parameter(out, "redirect_uri", url);
}

/* --- To the provider --- */

static void make_random(struct api *api, char out[RANDOM_SIZE])
{
    uint8_t random[32];
    env_random(api->node->env, random, sizeof(random));
    sodium_bin2base64(out, RANDOM_SIZE, random, sizeof(random),
                      sodium_base64_VARIANT_URLSAFE_NO_PADDING);
}

static void go(struct visit *v)
{
    const struct oidc *o = v->api->oidc;
    char state[RANDOM_SIZE], nonce[RANDOM_SIZE], verifier[RANDOM_SIZE], challenge[RANDOM_SIZE];
    uint8_t hash[crypto_hash_sha256_BYTES];
    struct bytes place, headers;
    if (v->ex == NULL) {
        (void)visit_end(v);
        return;
    }
    make_random(v->api, state);
    make_random(v->api, nonce);
    make_random(v->api, verifier);
    crypto_hash_sha256(hash, (const uint8_t *)verifier, strlen(verifier));
    sodium_bin2base64(challenge, sizeof(challenge), hash, sizeof(hash),
                      sodium_base64_VARIANT_URLSAFE_NO_PADDING);
    bytes_init(&place, LOCATION_MAX);
    bytes_printf(&place, "%s%cresponse_type=code&scope=openid%%20email%%20profile", o->authorize,
                 strchr(o->authorize, '?') != NULL ? '&' : '?');
    put_parameter(&place, "client_id", o->config->oidc_client);
    put_return(&place, v->api);
    put_parameter(&place, "state", state);
    put_parameter(&place, "nonce", nonce);
    put_parameter(&place, "code_challenge", challenge);
    bytes_printf(&place, "&code_challenge_method=S256");
    bytes_put_u8(&place, 0);
    bytes_init(&headers, LOCATION_MAX + COOKIE_MAX + 256);
    put_cookie(v->api, v->ex, VISIT_COOKIE, VISIT_S,
               json_pack("{s:s, s:s, s:s, s:s}", "state", state, "nonce", nonce, "verifier",
                         verifier, "user", v->user),
               &headers);
    bool is_script = v->is_script;
    struct http_exchange *ex = visit_end(v);
    if (bytes_error(&place) != 0 || bytes_error(&headers) != 0) {
        api_failed(ex, WEIR_ENOMEM, "log-in");
        bytes_close(&headers);
    } else if (is_script) {
        bytes_put_u8(&headers, 0);
        api_reply_with(ex, 200, json_pack("{s:s}", "location", (const char *)place.data),
                       (const char *)headers.data);
        bytes_close(&headers);
    } else {
        redirect(ex, (const char *)place.data, &headers);
    }
    bytes_close(&place);
}

static bool is_configured(const struct api_call *call)
{
    if (call->api->oidc == NULL) {
        api_error(call->ex, 404, "not_found", "this site has no OpenID provider");
    }
    return call->api->oidc != NULL;
}

static void get_login(const struct api_call *call)
{
    struct visit *v = is_configured(call) ? visit_new(call) : NULL;
    if (v != NULL) {
        ask_provider(v, go);
    }
}

/* No GET: another site could send a user here while logged in to the provider as another person. */
static void post_connect(const struct api_call *call)
{
    struct visit *v = is_configured(call) ? visit_new(call) : NULL;
    if (v != NULL) {
        v->is_script = true;
        memcpy(v->user, call->who.user, sizeof(v->user));
        ask_provider(v, go);
    }
}

/* --- And back --- */

static void to_account(struct visit *v)
{
    struct bytes headers;
    bytes_init(&headers, 256);
    redirect(visit_end(v), "/-/account/security", &headers);
}

static void on_linked(void *data, int status)
{
    struct visit *v = data;
    if (status != 0) {
        visit_fail(v, "unavailable", error_name(status));
    } else {
        to_account(v);
    }
}

static void on_unlinked(void *data, int status)
{
    struct visit *v = data;
    struct account_user u;
    int rc = status == 0 ? accounts_user(v->api->node->views, v->user, &u) : status;
    if (rc != 0) {
        visit_fail(v, "unavailable", error_name(rc));
    } else {
        identity_link(v->api, &u, v->person.identity, on_linked, v);
    }
}

static void connect_account(struct visit *v, const struct account_user *known)
{
    struct account_user u;
    if (known != NULL && strcmp(known->name, v->user) != 0) {
        visit_fail(v, "taken", "the person has another account");
    } else if (known != NULL) {
        to_account(v);
    } else if (accounts_user(v->api->node->views, v->user, &u) != 0) {
        visit_fail(v, "unavailable", "the account is gone");
    } else {
        identity_erase(v->api, &u, on_unlinked, v);
    }
}

static void to_signup(struct visit *v)
{
    char place[128];
    struct bytes headers;
    bytes_init(&headers, COOKIE_MAX + 512);
    if (v->ex != NULL) {
        put_cookie(
            v->api, v->ex, PERSON_COOKIE, PERSON_S,
            json_pack("{s:s, s:s}", "identity", v->person.identity, "email", v->person.email),
            &headers);
    }
    (void)snprintf(place, sizeof(place), "/-/signup?provider=1&name=%s", v->name);
    redirect(visit_end(v), place, &headers);
}

static void on_fresh(void *data, int status)
{
    struct visit *v = data;
    struct account_user u;
    int rc = status == 0 ? identity_user(v->api, v->person.identity, &u) : status;
    if (rc != 0 && rc != WEIR_ENOTFOUND) {
        visit_fail(v, "unavailable", error_name(rc));
    } else if (v->user[0] != '\0') {
        connect_account(v, rc == 0 ? &u : NULL);
    } else if (rc == WEIR_ENOTFOUND) {
        to_signup(v);
    } else {
        struct api *api = v->api;
        session_start(api, visit_end(v), u.name, 303, json_pack("{s:s}", "user", u.name));
    }
}

static void on_token(void *data, int status, const json_t *answer)
{
    struct visit *v = data;
    const struct config *config = v->api->node->config;
    const char *token = json_string_value(json_object_get(answer, "id_token"));
    struct error err = {0};
    const struct oidc_expected expected = {.issuer = config->oidc_issuer,
                                           .client = config->oidc_client,
                                           .nonce = v->nonce,
                                           .now_s = env_wall_ms(v->api->node->env) / 1000};
    if (status != 200 || token == NULL) {
        const char *why = json_string_value(json_object_get(answer, "error"));
        visit_fail(v, status == 400 ? "expired" : "provider", why != NULL ? why : "no ID token");
        return;
    }
    json_t *claims = oidc_claims(token, &expected, &err);
    if (claims == NULL) {
        visit_fail(v, "provider", err.text);
        return;
    }
    const char *name = json_string_value(json_object_get(claims, "preferred_username"));
    const char *email = json_string_value(json_object_get(claims, "email"));
    identity_make(&v->api->seal, config->oidc_issuer,
                  json_string_value(json_object_get(claims, "sub")), v->person.identity);
    api_name_take(name != NULL ? name : "", v->name);
    if (email != NULL && json_is_true(json_object_get(claims, "email_verified")) &&
        email_is_address(email)) {
        (void)snprintf(v->person.email, sizeof(v->person.email), "%s", email);
    }
    json_decref(claims);
    session_fresh(v->api, &v->fresh, "", on_fresh);
}

static void fetch_token(struct visit *v)
{
    const struct oidc *o = v->api->oidc;
    const struct config *config = o->config;
    struct bytes form, user;
    char *id = curl_easy_escape(NULL, config->oidc_client, 0);
    char *secret = curl_easy_escape(NULL, config->oidc_secret, 0);
    bool basic = config->oidc_secret[0] != '\0' && !o->posts_secret;
    bytes_init(&form, 4 * CODE_MAX);
    bytes_init(&user, 8 * CONFIG_URL_MAX);
    bytes_printf(&form, "grant_type=authorization_code");
    put_parameter(&form, "code", v->code);
    put_parameter(&form, "code_verifier", v->verifier);
    put_return(&form, v->api);
    if (basic && id != NULL && secret != NULL) {
        bytes_printf(&user, "%s:%s", id, secret);
    } else {
        put_parameter(&form, "client_id", config->oidc_client);
        if (config->oidc_secret[0] != '\0') {
            put_parameter(&form, "client_secret", config->oidc_secret);
        }
    }
    bytes_put_u8(&form, 0);
    bytes_put_u8(&user, 0);
    const struct fetch_request request = {.url = o->token,
                                          .form = (const char *)form.data,
                                          .user = (const char *)user.data,
                                          .schemes = o->schemes};
    int rc = bytes_error(&form) != 0 || bytes_error(&user) != 0
                 ? WEIR_ENOMEM
                 : fetch_start(v->api, &request, on_token, v);
    curl_free(id);
    curl_free(secret);
    bytes_close(&form);
    bytes_close(&user);
    if (rc != 0) {
        visit_fail(v, "provider", error_name(rc));
    }
}

static void get_return(const struct api_call *call)
{
    struct visit *v = is_configured(call) ? visit_new(call) : NULL;
    if (v == NULL) {
        return;
    }
    const char *state = http_query(call->ex, "state"), *code = http_query(call->ex, "code");
    const char *wanted = NULL, *nonce = NULL, *verifier = NULL, *user = NULL;
    json_t *visit = take_cookie(call->api, call->ex, VISIT_COOKIE);
    if (state == NULL ||
        json_unpack(visit, "{s:s, s:s, s:s, s:s}", "state", &wanted, "nonce", &nonce, "verifier",
                    &verifier, "user", &user) != 0 ||
        strcmp(state, wanted) != 0) {
        visit_fail(v, "expired", "the browser did not begin here, or too long ago");
    } else if (code == NULL || strlen(code) >= sizeof(v->code)) {
        const char *why = http_query(call->ex, "error");
        visit_fail(v, "denied",
                   why != NULL && strcmp(why, "access_denied") == 0 ? why : "it sent no code");
    } else {
        (void)snprintf(v->nonce, sizeof(v->nonce), "%s", nonce);
        (void)snprintf(v->verifier, sizeof(v->verifier), "%s", verifier);
        (void)snprintf(v->user, sizeof(v->user), "%s", user);
        (void)snprintf(v->code, sizeof(v->code), "%s", code);
        ask_provider(v, fetch_token);
    }
    json_decref(visit);
}

/* --- Disconnecting, and what the page shows --- */

static void on_disconnected(void *data, int status)
{
    struct api_request *req = data;
    if (status != 0) {
        api_failed(req->ex, status, "provider");
    } else {
        api_reply(req->ex, 200, api_take_answer(req));
    }
    api_request_free(req);
}

static void delete_connection(const struct api_call *call)
{
    struct account_user u;
    char hash[256];
    int rc = session_password(call->api, call->who.user, &u, hash, sizeof(hash));
    if (rc != 0) {
        api_failed(call->ex, rc, "user");
        return;
    }
    if (hash[0] == '\0') {
        api_error(call->ex, 409, "password", "set a password first, so that you can log in");
        return;
    }
    struct api_request *req = api_request_new(call->api, call->ex);
    if (req != NULL) {
        req->answer = json_pack("{s:s}", "user", u.name);
        api_request_watch(req);
        identity_erase(call->api, &u, on_disconnected, req);
    }
}

static void get_site(const struct api_call *call)
{
    static const char *const signup[] = {[CONFIG_SIGNUP_CLOSED] = "closed",
                                         [CONFIG_SIGNUP_INVITATION] = "invitation",
                                         [CONFIG_SIGNUP_OPEN] = "open",
                                         [CONFIG_SIGNUP_PROVIDER] = "provider"};
    const struct config *config = call->api->node->config;
    api_reply(call->ex, 200,
              json_pack("{s:s, s:s*, s:b, s:o, s:o*}", "signup", signup[config->accounts_signup],
                        "provider", call->api->oidc != NULL ? config->oidc_name : NULL, "mail",
                        config->mail_server[0] != '\0', "servers",
                        api_ingest_urls(call->api->node->self), "payments",
                        payments_json(call->api->payments)));
}

const struct api_endpoint api_oidc[] = {
    {"GET", "/api/site", API_ANYONE, get_site, "",
     "who may sign up, the OpenID provider's name, whether mails are sent, addresses for encoders, "
     "what subscriptions cost"},
    {"GET", "/api/oidc/login", API_ANYONE, get_login, "", "sends the browser to the provider"},
    {"GET", "/api/oidc/return", API_ANYONE, get_return, "code, state",
     "where the provider sends it back"},
    {"POST", "/api/me/oidc", API_USER, post_connect, "",
     "connects the account: `location` is the provider's page"},
    {"DELETE", "/api/me/oidc", API_USER, delete_connection, "", "ends the connection"},
    {0},
};
