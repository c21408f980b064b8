#include "nodes/api/accounts/oidc.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/logging.h"
#include "base/metrics.h"
#include "base/text/url.h"
#include "net/http/relayed.h"
#include "nodes/api/accounts/password.h"
#include "nodes/api/accounts/session.h"
#include "nodes/api/site.h"
#include "nodes/runtime/cookie.h"
#include "nodes/site/secrets/pass.h"

METRIC_STATIC_ARRAY(counter, logins, "weir_logins_total", SESSION_LOGINS_HELP,
                    API_OUTCOME_LABELS("method=\"oidc\","));

#define VISIT_COOKIE    "weir_visit"
#define PERSON_COOKIE   "weir_person"
#define VISIT_S         600
#define PERSON_S        1800
#define PROVIDER_MS     3600000
#define COOKIE_LINE_MAX (SEAL_TEXT_MAX + 128)
#define LOCATION_MAX    2048
#define CODE_MAX        4096
#define RANDOM_SIZE     44 /* base64url of 32 bytes, and NUL */
#define METADATA_PLACE  "/.well-known/openid-configuration"

/* What the provider says about itself, for an hour. */
struct oidc {
    int64_t until_ms;
    char authorize[LOCATION_MAX / 2], token[LOCATION_MAX / 2];
    char userinfo[LOCATION_MAX / 2]; /* "": it has none */
    char scope[32];
    bool posts_secret;
};

/* A browser that comes back from the provider. */
struct visit {
    const char *user;  /* who connects the account; "": a log-in */
    const char *token; /* of that user's log-in; "" from an older node */
    const char *nonce, *verifier;
    const char *subject; /* of the ID token */
    char code[CODE_MAX];
    struct oidc_person person;
};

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
    *ret_oidc = calloc(1, sizeof(**ret_oidc));
    return *ret_oidc != NULL ? 0 : error_set(err, WEIR_ENOMEM, "oidc: out of memory");
}

static const char *text_of(const json_t *object, const char *name)
{
    const char *text = json_string_value(json_object_get(object, name));
    return text != NULL ? text : "";
}

/* --- Cookies that only this cluster can make and read --- */

static void make_cookie(struct api_request *req, const char *name, int seconds, json_t *content,
                        char ret_line[COOKIE_LINE_MAX])
{
    char text[SEAL_TEXT_MAX];
    const bool is_of_host = session_uses_host_cookies(req);
    (void)json_object_set_new(content, "cookie", json_string(name));
    (void)json_object_set_new(content, "expires_s", json_integer(api_now_ms(req) / 1000 + seconds));
    (void)seal_to_text(&req->api->seal, content, text);
    (void)snprintf(ret_line, COOKIE_LINE_MAX,
                   "Set-Cookie: %s%s=%s; Path=%s; Max-Age=%d; HttpOnly; SameSite=Lax%s\r\n",
                   is_of_host ? COOKIE_HOST_PREFIX : "", name, text, is_of_host ? "/" : "/api/",
                   seconds, req->ex != NULL && http_is_secure(req->ex) ? "; Secure" : "");
}

/* NULL: absent, expired or forged. */
static const json_t *read_cookie(struct api_request *req, const char *name)
{
    char text[SEAL_TEXT_MAX];
    char sent_name[32];
    (void)snprintf(sent_name, sizeof(sent_name), "%s%s",
                   session_uses_host_cookies(req) ? COOKIE_HOST_PREFIX : "", name);
    if (!node_cookie(api_header(req, "cookie"), sent_name, text, sizeof(text))) {
        return NULL;
    }
    const json_t *content = api_own_json(req, seal_from_text(&req->api->seal, text));
    bool expired =
        json_integer_value(json_object_get(content, "expires_s")) < api_now_ms(req) / 1000;
    return !expired && strcmp(text_of(content, "cookie"), name) == 0 ? content : NULL;
}

bool oidc_person(struct api_request *req, struct oidc_person *ret)
{
    const json_t *content = read_cookie(req, PERSON_COOKIE);
    (void)snprintf(ret->identity, sizeof(ret->identity), "%s", text_of(content, "identity"));
    (void)snprintf(ret->email, sizeof(ret->email), "%s", text_of(content, "email"));
    return content != NULL;
}

/* --- The provider --- */

/* A script of the page wants JSON, and no redirect. */
static bool is_script(const struct api_request *req)
{
    return req->endpoint->right == API_USER;
}

/* The page explains the problem (clients/web/src/screens/login.tsx). */
static void fail(struct api_request *req, const char *problem, const char *reason)
{
    char place[64];
    bool is_outage = strcmp(problem, "provider") == 0 || strcmp(problem, "unavailable") == 0;
    api_count(req, is_outage ? API_FAILED : API_REFUSED);
    log_warn("oidc_failed", "problem=%s reason=\"%s\"", problem, reason);
    (void)snprintf(place, sizeof(place), "/-/login?problem=%s", problem);
    if (is_script(req)) {
        api_error(req, 503, "provider", "the provider does not answer");
    } else {
        api_redirect(req, place, "");
    }
}

/* Only a provider on this machine may name addresses without TLS. */
static bool copy_url(const struct api_request *req, const char *name, char out[LOCATION_MAX / 2])
{
    const char *url = text_of(req->remote, name);
    bool local = strncmp(req->node->config->oidc_issuer, "http:", strlen("http:")) == 0;
    bool secure =
        strncmp(url, "https://", strlen("https://")) == 0 || (local && transfer_url_is_secure(url));
    if (!secure || strlen(url) >= LOCATION_MAX / 2 || strpbrk(url, "\r\n \"") != NULL) {
        return false;
    }
    memcpy(out, url, strlen(url) + 1);
    return true;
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

/* Some providers refuse a log-in that asks for a scope which they don't have. */
static void choose_scopes(struct oidc *o, const json_t *supported)
{
    bool unknown = json_array_size(supported) == 0;
    (void)snprintf(o->scope, sizeof(o->scope), "openid%s%s",
                   unknown || has(supported, "email") ? " email" : "",
                   unknown || has(supported, "profile") ? " profile" : "");
}

static void store_metadata(struct api_request *req)
{
    struct oidc *o = req->api->oidc;
    const json_t *methods = json_object_get(req->remote, "token_endpoint_auth_methods_supported");
    if (req->remote_status != 200) {
        fail(req, "provider", "no " METADATA_PLACE);
    } else if (strcmp(text_of(req->remote, "issuer"), req->node->config->oidc_issuer) != 0) {
        fail(req, "provider", "it is not called oidc.issuer");
    } else if (!copy_url(req, "authorization_endpoint", o->authorize) ||
               !copy_url(req, "token_endpoint", o->token)) {
        fail(req, "provider", "it names no addresses with https");
    } else {
        if (!copy_url(req, "userinfo_endpoint", o->userinfo)) {
            o->userinfo[0] = '\0';
        }
        choose_scopes(o, json_object_get(req->remote, "scopes_supported"));
        o->posts_secret = methods != NULL && !has(methods, "client_secret_basic");
        o->until_ms = api_now_ms(req) + PROVIDER_MS;
    }
}

static void load_metadata(struct api_request *req)
{
    const char *issuer = req->node->config->oidc_issuer;
    if (req->api->oidc == NULL) {
        api_error(req, 404, "not_found", "this site has no OpenID provider");
    } else if (api_now_ms(req) >= req->api->oidc->until_ms) {
        int n = (int)strlen(issuer);
        API_STEPS(req, store_metadata);
        api_fetch(req, api_transfer(req, req->api->login_provider, "%.*s" METADATA_PLACE,
                                    n - (issuer[n - 1] == '/'), issuer));
    }
}

static void add_return(struct bytes *out, const struct api_request *req)
{
    char site[CONFIG_URL_MAX], url[CONFIG_URL_MAX + 32];
    site_return_url(req, site);
    (void)snprintf(url, sizeof(url), "%s/api/oidc/return", site);
    transfer_form_add(out, "redirect_uri", url);
}

/* --- To the provider --- */

static void make_random(struct api *api, char out[RANDOM_SIZE])
{
    uint8_t random[32];
    env_random(api->node->env, random, sizeof(random));
    sodium_bin2base64(out, RANDOM_SIZE, random, sizeof(random),
                      sodium_base64_VARIANT_URLSAFE_NO_PADDING);
}

static void send_to_provider(struct api_request *req)
{
    const struct oidc *o = req->api->oidc;
    char state[RANDOM_SIZE], nonce[RANDOM_SIZE], verifier[RANDOM_SIZE], challenge[RANDOM_SIZE],
        cookie[COOKIE_LINE_MAX];
    uint8_t hash[crypto_hash_sha256_BYTES];
    struct bytes place;
    make_random(req->api, state);
    make_random(req->api, nonce);
    make_random(req->api, verifier);
    crypto_hash_sha256(hash, (const uint8_t *)verifier, strlen(verifier));
    sodium_bin2base64(challenge, sizeof(challenge), hash, sizeof(hash),
                      sodium_base64_VARIANT_URLSAFE_NO_PADDING);
    bytes_init(&place, LOCATION_MAX);
    bytes_printf(&place, "%s%cresponse_type=code", o->authorize,
                 strchr(o->authorize, '?') != NULL ? '&' : '?');
    transfer_form_add(&place, "scope", o->scope);
    transfer_form_add(&place, "client_id", req->node->config->oidc_client);
    add_return(&place, req);
    transfer_form_add(&place, "state", state);
    transfer_form_add(&place, "nonce", nonce);
    transfer_form_add(&place, "code_challenge", challenge);
    transfer_form_add(&place, "code_challenge_method", "S256");
    bytes_put_u8(&place, 0);
    struct pass login;
    bool connects = is_script(req) && api_credential(req, &login);
    make_cookie(req, VISIT_COOKIE, VISIT_S,
                json_pack("{s:s, s:s, s:s, s:s, s:s}", "state", state, "nonce", nonce, "verifier",
                          verifier, "user", req->who.user, "token", connects ? login.token : ""),
                cookie);
    bool made = api_check(req, bytes_error(&place), "log-in");
    if (made && is_script(req)) {
        api_reply_with(req, 200, json_pack("{s:s}", "location", (const char *)place.data), cookie);
    } else if (made) {
        api_redirect(req, (const char *)place.data, cookie);
    }
    bytes_close(&place);
}

/* A cookie of a relay's host would not reach the address to which the provider returns. So the
 * browser begins again there, once. False: it begins here. */
static bool move_from_relay(struct api_request *req)
{
    char site[CONFIG_URL_MAX], asked[CONFIG_URL_MAX], place[LOCATION_MAX];
    if (req->api->oidc == NULL || req->ex == NULL || !http_is_relayed(req->ex) ||
        api_query(req, "moved") != NULL || !http_origin(req->ex, asked, sizeof(asked))) {
        return false;
    }
    site_return_url(req, site);
    if (strcmp(site, asked) == 0) {
        return false;
    }
    (void)snprintf(place, sizeof(place), "%s/api/oidc/login?moved=1", site);
    api_redirect(req, place, "");
    return true;
}

static void get_login(struct api_request *req)
{
    if (!move_from_relay(req)) {
        req->counters = logins; /* only a failure ends the log-in here */
        API_STEPS(req, load_metadata, send_to_provider);
    }
}

/* --- And back --- */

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

static void fetch_token(struct api_request *req)
{
    const struct visit *v = req->state;
    const struct config *config = req->node->config;
    bool has_secret = config->oidc_secret[0] != '\0';
    struct transfer *t = api_transfer(req, req->api->login_provider, "%s", req->api->oidc->token);
    if (t == NULL) {
        return;
    }
    t->changes_nothing = true; /* people can log in to a restored cluster that is on hold */
    transfer_form_add(&t->body, "grant_type", "authorization_code");
    transfer_form_add(&t->body, "code", v->code);
    transfer_form_add(&t->body, "code_verifier", v->verifier);
    add_return(&t->body, req);
    if (has_secret && !req->api->oidc->posts_secret) {
        add_basic_login(t, config);
    } else {
        transfer_form_add(&t->body, "client_id", config->oidc_client);
        if (has_secret) {
            transfer_form_add(&t->body, "client_secret", config->oidc_secret);
        }
    }
    api_fetch(req, t);
}

/* Takes what is still missing. req->name gets the name that the provider suggests. */
static void take_profile(struct api_request *req, const json_t *claims)
{
    struct visit *v = req->state;
    if (req->name[0] == '\0') {
        api_name_parse(text_of(claims, "preferred_username"), req->name);
    }
    if (v->person.email[0] == '\0' && json_is_true(json_object_get(claims, "email_verified")) &&
        email_is_address(text_of(claims, "email"))) {
        (void)snprintf(v->person.email, sizeof(v->person.email), "%s", text_of(claims, "email"));
    }
}

/* An answer about another subject must not be used (section 5.3.2). The log-in works without
 * one. */
static void read_userinfo(struct api_request *req)
{
    const struct visit *v = req->state;
    if (req->remote_status == 200 && strcmp(text_of(req->remote, "sub"), v->subject) == 0) {
        take_profile(req, req->remote);
    }
}

/* A provider may give name and address only there (section 5.4). */
static void fetch_userinfo(struct api_request *req)
{
    const struct visit *v = req->state;
    const char *url = req->api->oidc->userinfo, *token = text_of(req->remote, "access_token");
    bool complete = req->name[0] != '\0' && v->person.email[0] != '\0';
    if (complete || url[0] == '\0' || token[0] == '\0') {
        return;
    }
    struct transfer *t = api_transfer(req, req->api->login_provider, "%s", url);
    if (t != NULL) {
        transfer_header(t, "Authorization: Bearer %s", token);
        API_STEPS(req, read_userinfo);
        api_fetch(req, t);
    }
}

static void catch_up(struct api_request *req)
{
    session_catch_up(req, NULL);
}

static void read_claims(struct api_request *req)
{
    struct visit *v = req->state;
    const struct config *config = req->node->config;
    const char *token = text_of(req->remote, "id_token"), *why = text_of(req->remote, "error");
    struct error err = {0};
    const struct oidc_expected expected = {.issuer = config->oidc_issuer,
                                           .client = config->oidc_client,
                                           .nonce = v->nonce,
                                           .now_s = api_now_ms(req) / 1000};
    if (req->remote_status != 200 || token[0] == '\0') {
        fail(req, req->remote_status == 400 ? "expired" : "provider",
             why[0] != '\0' ? why : "no ID token");
        return;
    }
    const json_t *claims = api_own_json(req, oidc_claims(token, &expected, &err));
    if (claims == NULL) {
        fail(req, "provider", err.text);
        return;
    }
    v->subject = text_of(claims, "sub");
    identity_make(&req->api->seal, config->oidc_issuer, v->subject, v->person.identity);
    take_profile(req, claims);
}

static void link_account(struct api_request *req)
{
    const struct visit *v = req->state;
    identity_link(req, v->person.identity);
}

static void show_account(struct api_request *req)
{
    api_redirect(req, "/-/account/security", "");
}

static void connect_account(struct api_request *req, bool known)
{
    const struct visit *v = req->state;
    struct account_identity id;
    if (v->token[0] != '\0' && accounts_by_token(req->views, v->token, &id) != 0) {
        fail(req, "expired", "the log-in that began the connection has ended");
    } else if (known && strcmp(req->user.name, v->user) != 0) {
        fail(req, "taken", "the person has another account");
    } else if (known) {
        show_account(req);
    } else if (accounts_user(req->views, v->user, &req->user) != 0) {
        fail(req, "unavailable", "the account is gone");
    } else {
        API_STEPS(req, identity_erase, link_account, show_account);
    }
}

static void show_signup(struct api_request *req)
{
    const struct visit *v = req->state;
    char place[128], cookie[COOKIE_LINE_MAX];
    make_cookie(req, PERSON_COOKIE, PERSON_S,
                json_pack("{s:s, s:s}", "identity", v->person.identity, "email", v->person.email),
                cookie);
    (void)snprintf(place, sizeof(place), "/-/signup?provider=1&name=%s", req->name);
    api_redirect(req, place, cookie);
}

static void admit_person(struct api_request *req)
{
    const struct visit *v = req->state;
    int rc = identity_user(req->api, v->person.identity, &req->user);
    if (rc != 0 && rc != WEIR_ENOTFOUND) {
        fail(req, "unavailable", error_name(rc));
    } else if (v->user[0] != '\0') {
        connect_account(req, rc == 0);
    } else if (rc == WEIR_ENOTFOUND) {
        show_signup(req);
    } else {
        session_start(req, 303);
    }
}

static void get_return(struct api_request *req)
{
    struct visit *v = api_state(req, sizeof(*v));
    const json_t *cookie = read_cookie(req, VISIT_COOKIE);
    const char *state = api_query(req, "state"), *code = api_query(req, "code"),
               *why = api_query(req, "error");
    req->error_page = "/-/login?problem=unavailable";
    req->counters = logins;
    if (req->api->oidc == NULL) {
        (void)api_check(req, WEIR_ENOTFOUND, "provider");
    } else if (cookie == NULL || state == NULL || strcmp(state, text_of(cookie, "state")) != 0) {
        fail(req, "expired", "the browser did not begin here, or too long ago");
    } else if (code == NULL || strlen(code) >= sizeof(v->code)) {
        fail(req, "denied",
             why != NULL && strcmp(why, "access_denied") == 0 ? why : "it sent no code");
    } else {
        v->nonce = text_of(cookie, "nonce");
        v->verifier = text_of(cookie, "verifier");
        v->user = text_of(cookie, "user");
        v->token = text_of(cookie, "token");
        memcpy(v->code, code, strlen(code) + 1);
        API_STEPS(req, load_metadata, fetch_token, read_claims, fetch_userinfo, catch_up,
                  admit_person);
    }
}

/* A connection is another way to log in. It is no GET: another site could send a user here while
 * logged in to the provider as another person. */
static void post_connection(struct api_request *req)
{
    API_STEPS(req, load_metadata, send_to_provider);
    proof_require(req, PROOF_RECENT);
}

static void delete_connection(struct api_request *req)
{
    if (api_require_session(req) && api_find_self(req) && password_hash_of(req)[0] == '\0') {
        api_error(req, 409, "password", "set a password first, so that you can log in");
    }
    api_prepare(req, 200, json_pack("{s:s}", "user", req->user.name));
    API_STEPS(req, identity_erase);
}

const struct endpoint api_oidc[] = {
    API_ROW("GET", "/api/oidc/login", API_ANYONE, AT_ANY, UNCACHED, get_login,
            TAKES(OPTIONAL("moved", STRING)), "303", "redirects the browser to the SSO provider",
            .guard = GUARD_NONE),
    API_ROW("GET", "/api/oidc/return", API_ANYONE, AT_ANY, UNCACHED, get_return,
            TAKES(REQUIRED("code", STRING), REQUIRED("state", STRING)), "303 LoggedIn",
            "the redirect URI to register at the SSO provider", .guard = GUARD_NONE),
    API_ROW("POST", "/api/me/oidc", API_USER, AT_ANY, NO_PURGE, post_connection,
            TAKES(OPTIONAL("password", STRING)), "Redirect",
            "connects the account to the SSO provider: `location` is the provider's page"),
    API_ROW("DELETE", "/api/me/oidc", API_USER, AT_ANY, NO_PURGE, delete_connection, NULL, "{user}",
            "disconnects the account from the SSO provider"),
    {0},
};
