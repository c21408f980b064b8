#include "nodes/api/sso/confirm.h"

#include <string.h>
#include <sys/param.h>

#include "base/logging.h"
#include "base/metrics.h"
#include "net/transfer.h"
#include "nodes/api/accounts/oidc.h"
#include "nodes/api/accounts/session.h"
#include "nodes/api/sso/provider.h"
#include "nodes/api/sso/rights.h"
#include "nodes/api/sso/rules.h"
#include "nodes/site/policy/sso.h"
#include "views/text.h"

METRIC_STATIC_ARRAY(counter, confirmations, "weir_sso_confirmations_total",
                    "Requests to the SSO provider whether an account still exists. Failed: it is "
                    "unavailable, or refuses this site.",
                    API_OUTCOME_LABELS(""));

/* A sign-up writes its grant after the account, and an adoption must not replace that. */
#define SIGNUP_MS 10000

enum need {
    NEEDS_NOTHING,
    NEEDS_ADOPTION, /* it has just become managed: its time without a confirmation starts now */
    NEEDS_ASKING,
    NEEDS_LOCK,
    NEEDS_UNLOCK,  /* it is not managed */
    NEEDS_RELEASE, /* no account is, so its refresh token has no use */
};

struct check {
    struct confirmation *confirmation;
    struct grant grant;   /* as it was before the provider was asked */
    const json_t *answer; /* of the token endpoint */
    struct sso_claims claims;
};

/* --- What an account needs --- */

uint32_t confirm_interval_ms(const struct config *config)
{
    return MIN(config->oidc_confirm_ms, config->oidc_unconfirmed_ms / 2);
}

static int64_t age_ms(const struct node *node, const struct grant *grant)
{
    return env_wall_ms(node->env) - grant->confirmed_ms;
}

static bool is_due(const struct node *node, const struct grant *grant)
{
    const struct config *config = node->config;
    int64_t ms = grant->is_idle ? config->oidc_unconfirmed_ms / 2 : confirm_interval_ms(config);
    return age_ms(node, grant) >= ms / CONFIRM_PARTS * (CONFIRM_PARTS - 2);
}

/* For an account about which the provider says nothing. */
static bool must_lock(const struct node *node, const struct account_user *user,
                      const struct grant *grant)
{
    bool is_overdue = age_ms(node, grant) >= node->config->oidc_unconfirmed_ms;
    return user->sso == SSO_DOUBTED || (user->sso == SSO_CONFIRMED && is_overdue);
}

static enum need need_of_managed(const struct node *node, const struct account_user *user,
                                 const struct grant *grant, bool spares_provider)
{
    if (grant->confirmed_ms == 0) {
        bool signs_up = env_wall_ms(node->env) - user->created_ms < SIGNUP_MS;
        return signs_up ? NEEDS_NOTHING : NEEDS_ADOPTION;
    }
    if (grant->refresh_token[0] == '\0' || spares_provider) {
        return must_lock(node, user, grant) ? NEEDS_LOCK : NEEDS_NOTHING;
    }
    return user->sso != SSO_CONFIRMED || is_due(node, grant) ? NEEDS_ASKING : NEEDS_NOTHING;
}

/* A need, or an error of the views. */
static int find_need(struct api *api, const struct account_user *user, bool spares_provider,
                     struct grant *ret_grant)
{
    enum sso_control control = SSO_INDEPENDENT;
    int rc = sso_control_of(api, user, &control);
    if (rc == 0) {
        rc = grant_read(api, user, ret_grant);
    }
    if (rc != 0) {
        return rc;
    }
    if (control != SSO_INDEPENDENT) {
        return (int)need_of_managed(api->node, user, ret_grant, spares_provider);
    }
    if (user->sso != SSO_CONFIRMED) {
        return NEEDS_UNLOCK;
    }
    bool is_left_over =
        ret_grant->confirmed_ms != 0 && policy_sso_mode(api->node) == SSO_ACCOUNTS_INDEPENDENT;
    return is_left_over ? NEEDS_RELEASE : NEEDS_NOTHING;
}

int confirm_is_needed(struct api *api, const char *user, bool spares_provider)
{
    struct account_user u;
    struct grant grant;
    int rc = accounts_user(api->node->views, user, &u);
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? 0 : rc;
    }
    int need = find_need(api, &u, spares_provider, &grant);
    return need < 0 ? need : need != NEEDS_NOTHING;
}

/* --- Writing --- */

static void catch_up_personal(struct api_request *req, Weir__PrivateRecord__BodyCase kind)
{
    char name[ACCOUNT_PRIVATE_NAME];
    char key[PRIVATE_KEY_MAX];
    account_private_name(req->user.name, req->user.credential, name);
    private_key(kind, name, key);
    api_old_catch_up(req, VIEW_PRIVATE, key);
}

static void erase_unless_linked(struct api_request *req)
{
    if (api_personal(req, PRIVATE_BODY(LINK)) == NULL && !req->answered) {
        api_old_clear_personal(req, PRIVATE_BODY(GRANT));
        sso_set_state(req, SSO_CONFIRMED);
    }
}

static void check_link(struct api_request *req)
{
    API_STEPS(req, erase_unless_linked);
    catch_up_personal(req, PRIVATE_BODY(LINK));
}

/* The account may be deleted or disconnected meanwhile, and nothing else would erase the record. */
static void store_grant(struct api_request *req)
{
    const struct check *c = req->state;
    API_STEPS(req, check_link);
    grant_write(req, &c->grant);
}

static void lock(struct api_request *req, const char *reason)
{
    log_info("sso_locked", "user=%s reason=%s", req->user.name, reason);
    sso_set_state(req, SSO_LOCKED);
}

static void unlock(struct api_request *req)
{
    if (req->user.sso == SSO_LOCKED) {
        log_info("sso_unlocked", "user=%s", req->user.name);
    }
    if (req->user.sso != SSO_CONFIRMED) {
        sso_set_state(req, SSO_CONFIRMED);
    }
}

/* A log-in at the provider is newer than the answer to the earlier token. */
static bool is_superseded(struct api_request *req)
{
    const struct check *c = req->state;
    struct grant now;
    return !api_check(req, grant_read(req->api, &req->user, &now), "grant") ||
           now.confirmed_ms != c->grant.confirmed_ms;
}

/* --- The provider vouches --- */

static bool is_this_person(struct api_request *req, const json_t *claims)
{
    char linked[IDENTITY_SIZE];
    char named[IDENTITY_SIZE];
    identity_make(&req->api->seal, req->node->config->oidc_issuer, provider_text(claims, "sub"),
                  named);
    return identity_of(req->api, &req->user, linked) && strcmp(linked, named) == 0;
}

static void read_userinfo(struct api_request *req)
{
    struct check *c = req->state;
    c->claims.is_whole = req->remote_status == 200 && is_this_person(req, req->remote);
    if (c->claims.is_whole) {
        sso_claims_add(req, &c->claims, SSO_USERINFO, req->remote);
    }
}

static void apply_claims(struct api_request *req)
{
    struct check *c = req->state;
    const json_t *values = sso_claims_values(&c->claims, c->grant.sources);
    if (values == NULL) {
        log_warn("sso_claims_missing", "user=%s", req->user.name);
        return;
    }
    sso_rights_apply(req, values);
    bool may_stream = sso_rules_allow_streaming(req->node->config->oidc_roles, values);
    if (may_stream != c->grant.may_stream && !is_superseded(req)) {
        c->grant.may_stream = may_stream;
        store_grant(req);
    }
}

static void read_claims(struct api_request *req)
{
    struct check *c = req->state;
    const struct config *config = req->node->config;
    const struct oidc_expected expected = {.issuer = config->oidc_issuer,
                                           .client = config->oidc_client,
                                           .now_s = api_now_ms(req) / 1000};
    struct error err = {0};
    if (config->oidc_roles[0] == '\0' || is_superseded(req)) {
        return;
    }
    const json_t *claims =
        api_own_json(req, oidc_claims(provider_text(c->answer, "id_token"), &expected, &err));
    c->claims.is_whole = claims != NULL && is_this_person(req, claims);
    if (c->claims.is_whole) {
        sso_claims_add(req, &c->claims, SSO_ID_TOKEN, claims);
    }
    API_STEPS(req, apply_claims);
    if (provider_fetch_userinfo(req, c->confirmation->lane)) {
        API_STEPS(req, read_userinfo);
    }
}

static int is_valid_token(void *now_ms, const struct account_token *token)
{
    return !account_token_expired(token, *(const int64_t *)now_ms);
}

static bool is_idle(const struct api_request *req)
{
    int64_t now_ms = api_now_ms(req);
    return accounts_tokens(req->views, req->user.name, is_valid_token, &now_ms) == 0 &&
           !sso_owns_channels(req->views, req->user.name);
}

static void unlock_unless_doubted(struct api_request *req)
{
    const struct check *c = req->state;
    if (!c->confirmation->is_doubted_again) {
        unlock(req);
    }
}

/* The new refresh token is stored first, because the old one may be used up. */
static void take_confirmation(struct api_request *req)
{
    struct check *c = req->state;
    if (is_superseded(req)) {
        return;
    }
    grant_set_token(&c->grant, provider_text(c->answer, "refresh_token"));
    c->grant.confirmed_ms = api_now_ms(req);
    c->grant.is_idle = is_idle(req);
    API_STEPS(req, store_grant, unlock_unless_doubted, read_claims);
}

/* --- It refuses, or says nothing --- */

static void forget_token(struct api_request *req)
{
    struct check *c = req->state;
    if (!is_superseded(req)) {
        c->grant.refresh_token[0] = '\0';
        c->grant.may_stream = false;
        store_grant(req);
    }
}

/* The token goes last, so that another node repeats this after a failure. */
static void take_refusal(struct api_request *req)
{
    if (is_superseded(req)) {
        return;
    }
    API_STEPS(req, forget_token);
    lock(req, "refused");
    sessions_end(req, req->user.name, false);
    sso_rights_apply(req, api_own_json(req, json_object()));
}

static void lock_if_overdue(struct api_request *req)
{
    const struct check *c = req->state;
    if (must_lock(req->node, &req->user, &c->grant) && !is_superseded(req)) {
        lock(req, "unconfirmed");
    }
}

static void note_failure(struct api_request *req, bool is_down, const char *reason)
{
    const struct check *c = req->state;
    if (req->api->stopping) {
        return;
    }
    c->confirmation->provider = is_down ? PROVIDER_DOWN : PROVIDER_FAILED;
    metric_add(confirmations[API_FAILED], 1);
    log_warn("sso_confirmation_failed", "user=%s status=%d reason=\"%.80s\"", req->user.name,
             req->remote_status, reason);
    API_STEPS(req, lock_if_overdue);
    catch_up_personal(req, PRIVATE_BODY(GRANT));
}

/* --- Asking --- */

/* Only invalid_grant is about the person (RFC 6749 section 5.2). */
static void read_answer(struct api_request *req)
{
    struct check *c = req->state;
    const int status = req->remote_status;
    const char *error = provider_text(req->remote, "error");
    bool vouches = status == 200 && provider_text(req->remote, "access_token")[0] != '\0';
    bool refuses = status >= 400 && status <= 403 && strcmp(error, "invalid_grant") == 0;
    if (!vouches && !refuses) {
        bool is_about_all =
            status < 0 || status == 429 || status > 500 || strcmp(error, "invalid_client") == 0;
        note_failure(req, is_about_all, error);
        return;
    }
    c->answer = req->remote;
    c->confirmation->provider = PROVIDER_ANSWERED;
    metric_add(confirmations[vouches ? API_SUCCEEDED : API_REFUSED], 1);
    API_STEPS(req, vouches ? take_confirmation : take_refusal);
    catch_up_personal(req, PRIVATE_BODY(GRANT));
}

static void send_token(struct api_request *req)
{
    const struct check *c = req->state;
    if (!c->confirmation->may_ask(c->confirmation)) {
        return;
    }
    struct transfer *t = provider_token_request(req, c->confirmation->lane, "refresh_token");
    if (t != NULL) {
        transfer_form_add(&t->body, "refresh_token", c->grant.refresh_token);
        API_STEPS(req, read_answer);
        api_old_fetch(req, t);
    }
}

static void take_metadata(struct api_request *req)
{
    const char *problem = provider_take_metadata(req);
    if (problem != NULL) {
        note_failure(req, true, problem);
    } else {
        send_token(req);
    }
}

static void meet_need(struct api_request *req)
{
    struct check *c = req->state;
    if (!api_find_user(req, req->name)) {
        return;
    }
    if (c->confirmation->follows_doubt && req->user.sso == SSO_CONFIRMED) {
        req->user.sso = SSO_DOUBTED;
    }
    switch (find_need(req->api, &req->user, c->confirmation->spares_provider, &c->grant)) {
    case NEEDS_ADOPTION:
        c->grant.confirmed_ms = api_now_ms(req);
        store_grant(req);
        break;
    case NEEDS_ASKING:
        API_STEPS(req,
                  provider_fetch_metadata(req, c->confirmation->lane) ? take_metadata : send_token);
        break;
    case NEEDS_LOCK:
        lock(req, "unconfirmed");
        break;
    case NEEDS_UNLOCK:
        unlock(req);
        break;
    case NEEDS_RELEASE:
        c->grant.refresh_token[0] = '\0';
        c->grant.confirmed_ms = 0;
        store_grant(req);
        break;
    default:
        break;
    }
}

static void end(void *data)
{
    struct confirmation *confirmation = data;
    confirmation->done(confirmation);
}

static void begin(struct api_request *req)
{
    struct confirmation *confirmation = api_own(req, req->state, end);
    struct check *c = confirmation != NULL ? api_old_state(req, sizeof(*c)) : NULL;
    if (c == NULL || !api_find_user(req, req->name)) {
        return;
    }
    c->confirmation = confirmation;
    API_STEPS(req, meet_need);
    api_old_catch_up(req, VIEW_ACCOUNTS, req->name);
    catch_up_personal(req, PRIVATE_BODY(GRANT));
}

void confirm_start(struct api *api, struct confirmation *confirmation)
{
    struct api_request *req = api_request_new(api, &api_no_route);
    confirmation->provider = PROVIDER_NOT_ASKED;
    if (req == NULL) {
        confirmation->done(confirmation);
        return;
    }
    req->state = confirmation;
    text_copy(req->name, sizeof(req->name), confirmation->user);
    api_request_start(req, begin);
}
