/* OpenID Connect Back-Channel Logout 1.0: the provider says that a person's session has ended.
 *
 * The sessions here end. The message does not say whether the person was removed or has only logged
 * out, and a log-out must not end a broadcast or a bot. So a managed account is doubted, and the
 * sweep (sweep.h) asks the provider at once. It is locked unless the provider vouches for it. */
#include <string.h>

#include "base/logging.h"
#include "base/text/url.h"
#include "net/jose/jws.h"
#include "nodes/api/accounts/oidc.h"
#include "nodes/api/accounts/session.h"
#include "nodes/api/accounts/tokens.h"
#include "nodes/api/sso/provider.h"
#include "views/limits/reservations.h"

#define FORM_TYPE     "application/x-www-form-urlencoded"
#define FIELD         "logout_token="
#define KEYS_MS       3600000
#define KEYS_PAUSE_MS 10000 /* between fetches for unknown keys, which anybody can name */
#define DOUBT_MS      1500  /* providers wait a few seconds for the response */
#define POLL_US       50000

struct logout {
    const char *token;
    const json_t *claims;
    char id[SEAL_HASH_SIZE]; /* of its jti */
    bool has_session;
    uint8_t session[ACCOUNT_HASH_SIZE];
    int64_t doubted_ms;
};

static void refuse(struct api_request *req, const char *reason)
{
    api_error(req, 400, "invalid_request", "logout_token: %s", reason);
}

/* --- The token --- */

/* NULL: the form has none. */
static const char *token_of_form(struct api_request *req)
{
    size_t n = 0;
    const uint8_t *body = http_request_body(req->ex, &n);
    char *form = n > 0 ? api_alloc(req, n + 1) : NULL;
    if (form == NULL) {
        return NULL;
    }
    memcpy(form, body, n);
    while (*form != '\0' && strncmp(form, FIELD, strlen(FIELD)) != 0) {
        form += strcspn(form, "&");
        form += *form == '&';
    }
    if (*form == '\0') {
        return NULL;
    }
    form += strlen(FIELD);
    return url_decode(form, form, strcspn(form, "&"), true) > 0 ? form : NULL;
}

static void refuse_without_keys(struct api_request *req, const char *reason)
{
    log_warn("oidc_failed", "problem=provider reason=\"%s\"", reason);
    api_error(req, 503, "provider", "the provider's keys can't be fetched; try again");
}

static void check_signature(struct api_request *req)
{
    const struct logout *l = req->state;
    struct error err = {0};
    if (jws_verify(l->token, req->api->oidc->keys, &err) != 0) {
        refuse(req, err.text);
    }
}

static void store_keys(struct api_request *req)
{
    struct oidc *o = req->api->oidc;
    if (req->remote_status != 200 || !json_is_array(json_object_get(req->remote, "keys"))) {
        refuse_without_keys(req, "no keys at its jwks_uri");
        return;
    }
    json_decref(o->keys);
    o->keys = json_incref(req->remote);
    o->keys_ms = api_now_ms(req);
    check_signature(req);
}

static void fetch_keys(struct api_request *req)
{
    const char *url = req->api->oidc->keys_url;
    if (url[0] == '\0') {
        refuse_without_keys(req, "it names no jwks_uri with https");
        return;
    }
    API_STEPS(req, store_keys);
    api_old_fetch(req, api_transfer(req, req->api->logout_provider, "%s", url));
}

static void take_metadata(struct api_request *req)
{
    const char *problem = provider_take_metadata(req);
    if (problem != NULL) {
        refuse_without_keys(req, problem);
    } else {
        fetch_keys(req);
    }
}

/* The provider may have a new key. */
static void verify(struct api_request *req)
{
    const struct logout *l = req->state;
    const struct oidc *o = req->api->oidc;
    struct error err = {0};
    int64_t age_ms = api_now_ms(req) - o->keys_ms;
    int rc = jws_verify(l->token, age_ms < KEYS_MS ? o->keys : NULL, &err);
    if (rc == WEIR_EINVAL || (rc != 0 && age_ms < KEYS_PAUSE_MS)) {
        refuse(req, err.text);
    } else if (rc != 0) {
        bool fetches = provider_fetch_metadata(req, req->api->logout_provider);
        API_STEPS(req, fetches ? take_metadata : fetch_keys);
    }
}

/* --- Each token counts once --- */

static Weir__Reservation use_of(struct logout *l, const char *item)
{
    Weir__Reservation m = WEIR__RESERVATION__INIT;
    m.subject = l->id;
    m.kind = message_text("logout");
    m.item = message_text(item);
    m.max = 1;
    m.seconds = OIDC_LOGOUT_VALID_S;
    return m;
}

static void refuse_replay(struct api_request *req)
{
    const Weir__Reservation m = use_of(req->state, "again");
    if (reservation_wait_ms(req->views, VIEW_ACCOUNTS, &m, api_now_ms(req)) != 0) {
        refuse(req, "it was used before");
    }
}

/* After its effects, so that the provider can repeat a log-out that has failed. */
static void note_use(struct api_request *req)
{
    const Weir__Reservation m = use_of(req->state, "used");
    api_old_submit(req, "log-out", VIEW_ACCOUNTS, m.subject, &m.base, ACCEPT(LIMIT));
}

/* --- Its effects --- */

static void lock(struct api_request *req)
{
    log_info("sso_locked", "user=%s reason=logout", req->user.name);
    sso_set_state(req, SSO_LOCKED);
}

static void await_provider(struct api_request *req)
{
    const struct logout *l = req->state;
    struct account_user now;
    if (accounts_user(req->views, req->user.name, &now) != 0 || now.sso != SSO_DOUBTED) {
        return;
    }
    if (!api_is_awaited(req)) {
        return; /* the sweep ends the doubt */
    }
    if (api_now_ms(req) - l->doubted_ms >= DOUBT_MS) {
        lock(req);
        return;
    }
    API_STEPS(req, await_provider);
    api_old_sleep(req, POLL_US);
}

static int is_open_session(void *req, const struct account_token *token)
{
    return account_token_is_session(token) && !account_token_expired(token, api_now_ms(req));
}

/* It runs after the revocations, so the last of several concurrent log-outs finds none. */
static void lock_without_sessions(struct api_request *req)
{
    int rc = accounts_tokens(req->views, req->user.name, is_open_session, req);
    if (rc <= 0 && api_check(req, rc, "log-out")) {
        lock(req);
    }
}

/* Also a locked one, which an answer from before the log-out would unlock. */
static void doubt_account(struct api_request *req)
{
    struct logout *l = req->state;
    struct grant grant;
    if (sso_control(req) == SSO_INDEPENDENT ||
        !api_check(req, grant_read(req->api, &req->user, &grant), "log-out")) {
        return;
    }
    if (grant.refresh_token[0] != '\0') {
        l->doubted_ms = api_now_ms(req);
        API_STEPS(req, await_provider);
        sso_set_state(req, SSO_DOUBTED);
    } else if (req->user.sso != SSO_LOCKED) {
        lock_without_sessions(req);
    }
}

/* A session that names none of the provider may come from this one. */
static int end_session(void *data, const struct account_token *token)
{
    struct api_request *req = data;
    const struct logout *l = req->state;
    bool is_of_other =
        token->has_sso_session && memcmp(token->sso_session, l->session, sizeof(l->session)) != 0;
    if (is_open_session(req, token) && !is_of_other) {
        token_revoke(req, req->user.name, token->hash);
    }
    return 0;
}

static int find_user(struct api_request *req)
{
    const struct logout *l = req->state;
    const char *subject = provider_text(l->claims, "sub");
    char identity[IDENTITY_SIZE];
    if (subject[0] != '\0') {
        identity_make(&req->api->seal, req->node->config->oidc_issuer, subject, identity);
        return identity_user(req->api, identity, &req->user);
    }
    int rc = accounts_by_sso_session(req->views, l->session, req->name);
    return rc == 0 ? accounts_user(req->views, req->name, &req->user) : rc;
}

/* For a person without an account or a session, the log-out has succeeded (section 2.7). */
static void log_out(struct api_request *req)
{
    const struct logout *l = req->state;
    int rc = find_user(req);
    api_prepare(req, 200, json_object());
    if (rc == WEIR_ENOTFOUND || !api_check(req, rc, "log-out")) {
        return;
    }
    log_info("sso_logout", "user=%s", req->user.name);
    API_STEPS(req, doubt_account);
    if (l->has_session) {
        (void)api_check(req, accounts_tokens(req->views, req->user.name, end_session, req),
                        "log-out");
    } else {
        sessions_end(req, req->user.name, false);
    }
}

static void catch_up(struct api_request *req)
{
    session_catch_up(req, NULL);
}

static void post_logout(struct api_request *req)
{
    const struct config *config = req->node->config;
    const struct oidc_expected expected = {.issuer = config->oidc_issuer,
                                           .client = config->oidc_client,
                                           .now_s = api_now_ms(req) / 1000};
    struct error err = {0};
    struct logout *l = api_old_state(req, sizeof(*l));
    if (l == NULL) {
        return;
    }
    if (req->api->oidc == NULL) {
        api_error(req, 404, "not_found", "this site has no OpenID provider");
        return;
    }
    l->token = token_of_form(req);
    if (l->token == NULL) {
        refuse(req, "expected this field in a body of the type " FORM_TYPE);
        return;
    }
    l->claims = api_own_json(req, oidc_logout_claims(l->token, &expected, &err));
    if (l->claims == NULL) {
        refuse(req, err.text);
        return;
    }
    const char *session = provider_text(l->claims, "sid");
    l->has_session = session[0] != '\0';
    sso_session_hash(req->api, session, l->session);
    seal_hash(&req->api->seal, "logout", provider_text(l->claims, "jti"), l->id);
    API_STEPS(req, verify, catch_up, refuse_replay, log_out, note_use);
}

const struct endpoint api_sso_logout[] = {
    API_ROW("POST", "/api/oidc/logout", API_ANYONE, AT_ANY, NO_PURGE, post_logout,
            TAKES(SMALL_FILE("a form with logout_token", FORM_TYPE)), "{}",
            "the back-channel log-out URI to register at the SSO provider", .guard = GUARD_NONE),
    {0},
};
