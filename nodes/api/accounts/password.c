/* Passwords, and their changes: by the user, with a link from a mail, and by the operator. */
#include "nodes/api/accounts/password.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "nodes/api/accounts/email.h"
#include "nodes/api/accounts/hasher.h"
#include "nodes/api/accounts/language.h"
#include "nodes/api/accounts/link.h"
#include "nodes/api/accounts/session.h"
#include "nodes/api/limits.h"
#include "nodes/api/moderation/staff.h"
#include "nodes/api/notify/mailer.h"
#include "nodes/api/sso/grant.h"
#include "nodes/site/gate/words.h"
#include "nodes/site/shown_name.h"

#define RESET_MINUTES   60
#define RESET_ANSWER_US 300000 /* longer than the work for an account */
#define RECENT_MS       300000
#define FORMS           3
#define RESET_PAUSE_MS  60000

static void release_password(void *password)
{
    sodium_memzero(password, strlen(password));
    free(password);
}

/* Keyboards differ in how they send accents. The text belongs to the request. */
static const char *in_form(struct api_request *req, const char *password, bool composed)
{
    const char *text = api_own(req, words_composed(password, composed), release_password);
    return text != NULL ? text : password;
}

void password_check(struct api_request *req)
{
    (void)api_check_text(req, "password", in_form(req, api_text_or(req, "password", NULL), true));
}

const char *password_hash_of(struct api_request *req)
{
    const Weir__PrivateRecord *r = api_personal(req, PRIVATE_BODY(PASSWORD));
    return r != NULL ? r->password->hash : "";
}

bool password_is_in_use(struct api_request *req)
{
    return password_hash_of(req)[0] != '\0' && sso_control(req) != SSO_MANAGED;
}

/* --- Hashing --- */

struct hashing {
    struct hasher_job job;
    const char *refusal;
    /* New hashes are of the composed form. Older ones are of the text as it was sent. */
    const char *forms[FORMS];
    unsigned n_forms;
};

/* NULL: it was answered. */
static struct hashing *hashing_begin(struct api_request *req)
{
    struct hashing *h = api_alloc(req, sizeof(*h));
    if (h == NULL || !api_wait(req)) {
        return NULL;
    }
    h->job.data = req;
    return h;
}

static void on_verified(struct hasher_job *job, int status)
{
    struct api_request *req = job->data;
    struct hashing *h = container_of(job, struct hashing, job);
    if (status == WEIR_EAUTH && h->n_forms > 0) {
        (void)snprintf(job->password, sizeof(job->password), "%s", h->forms[--h->n_forms]);
        status =
            req->api->stopping ? WEIR_ECLOSED : hasher_verify(req->api->hasher, job, on_verified);
        if (status == 0) {
            return;
        }
    }
    if (status == WEIR_EAUTH) {
        session_refuse(req, req->user.name, "unauthorized", h->refusal);
    } else {
        (void)api_check(req, status, "password");
    }
    api_resume(req);
}

/* A longer text is no password, even if it begins with one. */
static void add_form(struct hashing *h, const char *form)
{
    if (strlen(form) < sizeof(h->job.password)) {
        h->forms[h->n_forms++] = form;
    }
}

void password_verify(struct api_request *req, const char *hash, const char *password,
                     const char *refusal)
{
    const char *composed = in_form(req, password, true), *separate = in_form(req, password, false);
    struct hashing *h = hashing_begin(req);
    if (h == NULL) {
        return;
    }
    h->refusal = refusal;
    (void)snprintf(h->job.hash, sizeof(h->job.hash), "%s", hash);
    if (strcmp(separate, composed) != 0) {
        add_form(h, separate);
    }
    if (strcmp(password, composed) != 0 && strcmp(password, separate) != 0) {
        add_form(h, password);
    }
    add_form(h, composed);
    on_verified(&h->job, WEIR_EAUTH);
}

static void on_hashed(struct hasher_job *job, int status)
{
    struct api_request *req = job->data;
    Weir__PrivatePassword m = WEIR__PRIVATE_PASSWORD__INIT;
    m.hash = job->hash;
    if (api_check(req, status, "password")) {
        api_old_put_personal(req, &m.base);
    }
    api_resume(req);
}

void password_store(struct api_request *req, const char *password)
{
    const char *composed = in_form(req, password, true);
    struct hashing *h = hashing_begin(req);
    if (h == NULL) {
        return;
    }
    (void)snprintf(h->job.password, sizeof(h->job.password), "%s", composed);
    int rc = hasher_make(req->api->hasher, &h->job, on_hashed);
    if (rc != 0) {
        on_hashed(&h->job, rc);
    }
}

/* --- Proofs --- */

static void prove(struct api_request *req, enum proof proof, const char *password)
{
    (void)api_require_session(req);
    const char *hash = api_find_self(req) && password_is_in_use(req) ? password_hash_of(req) : "";
    bool is_recent = api_now_ms(req) - req->who.since_ms < RECENT_MS;
    if (hash[0] != '\0' && password[0] != '\0') {
        password_verify(req, hash, password, "the present password is wrong");
    } else if (hash[0] != '\0' && (proof == PROOF_PASSWORD || !is_recent)) {
        api_error(req, 401, "password_required", "enter your present password");
    } else if (!is_recent) {
        api_error(req, 401, "log_in_again", "log in again, then repeat this within five minutes");
    }
}

void proof_require(struct api_request *req, enum proof proof)
{
    prove(req, proof, api_text(req, "password"));
}

bool proof_find_other(struct api_request *req)
{
    if (strcmp(req->name, req->who.user) == 0) {
        api_error(req, 403, "forbidden",
                  "change your own account in its settings, or with the command `weir user`");
    }
    return !req->answered && api_find_user(req, req->name);
}

/* --- Changes --- */

struct change {
    bool ends_tokens;
};

static void start_new_session(struct api_request *req)
{
    session_start(req, 200);
}

/* Others may know the old password, or have the cookie or a pass of this very log-in. */
static void end_sessions(struct api_request *req)
{
    const struct change *change = req->state;
    if (req->endpoint->right == API_USER) {
        API_STEPS(req, start_new_session);
    }
    api_prepare(req, 200, json_pack("{s:s}", "user", req->user.name));
    sessions_end(req, req->user.name, change->ends_tokens);
}

static void replace_password(struct api_request *req)
{
    struct change *change = api_old_state(req, sizeof(*change));
    if (change == NULL || !sso_require_password_use(req)) {
        return;
    }
    /* A link for a first password is no sign of a stolen account. */
    bool is_reset = req->endpoint->right == API_ANYONE && password_hash_of(req)[0] != '\0';
    change->ends_tokens = api_flag(req, "end_tokens", is_reset);
    uint32_t level = api_flag(req, "end_tokens", false) ? VIEW_RULES_8 : VIEW_RULES_3;
    if (api_require_rules(req, VIEW_ACCOUNTS, req->user.name, level)) {
        API_STEPS(req, end_sessions);
        password_store(req, api_text(req, "password"));
    }
}

static void post_own(struct api_request *req)
{
    password_check(req);
    if (api_require_session(req) && api_find_self(req)) {
        (void)sso_require_password_use(req);
    }
    API_STEPS(req, replace_password);
    prove(req, PROOF_PASSWORD, api_text(req, "old"));
}

static void find_named_user(struct api_request *req)
{
    if (proof_find_other(req) && sso_require_password_use(req)) {
        staff_record(req, "set_password", req->name, "", "");
    }
}

static void post_any(struct api_request *req)
{
    password_check(req);
    (void)api_flag(req, "end_tokens", false);
    API_STEPS(req, find_named_user, replace_password);
    session_catch_up(req, req->name);
}

/* --- With a link --- */

/* The link ends with the password that it replaces, and with the address that it was sent to. */
static void link_state(struct api_request *req, char ret_state[LINK_STATE_MAX])
{
    char address[EMAIL_MAX + 1];
    (void)email_verified(req->api, &req->user, address);
    (void)snprintf(ret_state, LINK_STATE_MAX, "%s%s", password_hash_of(req), address);
}

static void make_link(struct api_request *req, char ret_link[LINK_URL_MAX])
{
    char state[LINK_STATE_MAX];
    link_state(req, state);
    link_make(req->api, "reset", req->user.name, state, RESET_MINUTES, ret_link);
}

/* A mailbox may outlive the provider's account, so not even an operator gets a first password. */
static bool require_link_use(struct api_request *req)
{
    if (sso_control(req) != SSO_INDEPENDENT) {
        api_error(req, 403, "sso_only", "%s logs in with %s, and gets no password from a link",
                  req->user.name, req->node->config->oidc_name);
    }
    return !req->answered;
}

static void check_link(struct api_request *req)
{
    int rc = accounts_user(req->views, req->name, &req->user);
    if (rc != WEIR_ENOTFOUND && !api_check(req, rc, "user")) {
        return;
    }
    char state[LINK_STATE_MAX];
    link_state(req, state);
    if (rc != 0 || !link_good(req->api, "reset", state, api_text(req, "code"))) {
        api_error(req, 400, "link", "this link has expired or was used; ask for a new one");
        return;
    }
    (void)require_link_use(req);
}

static void post_confirm(struct api_request *req)
{
    const char *code = api_text(req, "code");
    password_check(req);
    if (!link_name(code, req->name)) {
        api_error(req, 400, "link", "this is no link of this site");
    }
    API_STEPS(req, check_link, replace_password);
    session_catch_up(req, req->name);
}

/* Nobody's mailbox is filled: one mail a minute and node. Names share places, so that the table
 * stays small. */
static bool may_mail(struct api *api, const char *name)
{
    uint8_t hash[16];
    crypto_generichash(hash, sizeof(hash), (const uint8_t *)name, strlen(name), NULL, 0);
    int64_t *last_ms = &api->reset_ms[(hash[0] | hash[1] << 8) % API_RESETS];
    int64_t now_ms = env_wall_ms(api->node->env);
    if (*last_ms != 0 && now_ms - *last_ms < RESET_PAUSE_MS) {
        return false;
    }
    *last_ms = now_ms;
    return true;
}

static void mail_link(struct api_request *req)
{
    char link[LINK_URL_MAX], user[SHOWN_NAME_LABEL_SIZE];
    if (req->over_limit) {
        return;
    }
    make_link(req, link);
    shown_name_label_of(req->views, req->name, user);
    mailer_queue(req->api, NULL, req->state, language_of_request(req).code, "reset",
                 MAIL_VALUES({"user", user}, {"link", link}));
}

/* The answer and its time are always the same: they tell nobody who has an account. */
static void find_address(struct api_request *req)
{
    char *address = api_old_state(req, EMAIL_MAX + 1);
    req->tolerant = true;
    api_prepare(req, 202,
                json_pack("{s:s}", "message",
                          "if this account has a confirmed address, a mail is on its way"));
    api_old_sleep(req, RESET_ANSWER_US);
    if (address != NULL && accounts_user(req->views, req->name, &req->user) == 0 &&
        email_verified(req->api, &req->user, address) && sso_control(req) == SSO_INDEPENDENT &&
        may_mail(req->api, req->name)) {
        API_STEPS(req, mail_link);
        email_limit(req, LIMIT_RESETS_TO, address);
    }
}

static void post_reset(struct api_request *req)
{
    if (req->api->mailer == NULL) {
        api_error(req, 409, "no_mail", "this site sends no mails; ask its operator for a link");
    }
    API_STEPS(req, find_address);
    session_find_account(req);
}

/* Without a mail server the operator passes the link on. */
static void post_link(struct api_request *req)
{
    char link[LINK_URL_MAX];
    if (proof_find_other(req) && require_link_use(req)) {
        make_link(req, link);
        api_prepare(req, 201, json_pack("{s:s, s:s}", "user", req->name, "link", link));
        staff_record(req, "reset_link", req->name, "", "");
    }
}

const struct endpoint api_password[] = {
    API_ROW("POST", "/api/me/password", API_USER, AT_ANY, NO_PURGE, post_own,
            TAKES(OPTIONAL("old", STRING), REQUIRED("password", TEXT, PASSWORD_LIMITS),
                  OPTIONAL("end_tokens", FLAG)),
            "LoggedIn",
            "changes the password, ends all sessions, and sets the cookie of a new one"),
    API_ROW("POST", "/api/reset", API_ANYONE, AT_ANY, NO_PURGE, post_reset,
            TAKES(REQUIRED("name", STRING)), "202 {message}",
            "sends a password reset link; `name` may be the e-mail address"),
    API_ROW("POST", "/api/reset/confirm", API_ANYONE, AT_ANY, NO_PURGE, post_confirm,
            TAKES(REQUIRED("code", STRING), REQUIRED("password", TEXT, PASSWORD_LIMITS),
                  OPTIONAL("end_tokens", FLAG)),
            "{user}", "sets the new password, and ends all sessions; by default also all tokens"),
    API_ROW("POST", "/api/admin/users/NAME/password", API_OPERATOR, AT_ANY, NO_PURGE, post_any,
            TAKES(REQUIRED("password", TEXT, PASSWORD_LIMITS), OPTIONAL("end_tokens", FLAG)),
            "{user}", "sets a password, which enables log-in, and ends all sessions"),
    API_ROW("POST", "/api/admin/users/NAME/reset", API_OPERATOR, AT_ANY, NO_PURGE, post_link, NULL,
            "201 ResetLink", "a password reset link"),
    {0},
};
