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
#include "nodes/api/grants/grant.h"
#include "nodes/api/limits.h"
#include "nodes/api/mail/mailer.h"
#include "nodes/api/staff/staff.h"
#include "nodes/runtime/json/build.h"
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
    int status;
};

static void on_hashed(struct hasher_job *job, int status)
{
    container_of(job, struct hashing, job)->status = status;
    api_resume(job->data);
}

/* Waits for hasher_make or hasher_verify, and sets h->status. */
static bool run_hasher(struct api_request *req, struct hashing *h, const char *password,
                       int (*start)(struct hasher *hasher, struct hasher_job *job, hasher_cb cb))
{
    h->job.data = req;
    (void)snprintf(h->job.password, sizeof(h->job.password), "%s", password);
    if (api_wait(req)) {
        int rc = start(req->api->hasher, &h->job, on_hashed);
        if (rc != 0) {
            on_hashed(&h->job, rc);
        }
    }
    return api_await(req, "hasher");
}

/* New hashes are of the composed form. Older ones are of the text as it was sent. Returns the
 * number of different forms, in the order in which they are tried. */
static unsigned list_forms(struct api_request *req, const char *password,
                           const char *ret_forms[FORMS])
{
    const char *composed = in_form(req, password, true), *separate = in_form(req, password, false);
    unsigned n = 0;
    ret_forms[n++] = composed;
    if (strcmp(password, composed) != 0 && strcmp(password, separate) != 0) {
        ret_forms[n++] = password;
    }
    if (strcmp(separate, composed) != 0) {
        ret_forms[n++] = separate;
    }
    return n;
}

bool password_verify(struct api_request *req, const char *hash, const char *password,
                     const char *refusal)
{
    const char *forms[FORMS];
    const unsigned n_forms = list_forms(req, password, forms);
    struct hashing *h = api_alloc(req, sizeof(*h));
    if (h == NULL || req->answered) {
        return false;
    }
    (void)snprintf(h->job.hash, sizeof(h->job.hash), "%s", hash);
    for (unsigned i = 0; i < n_forms; i++) {
        if (strlen(forms[i]) >= sizeof(h->job.password)) {
            continue; /* it is no password, even if it begins with one */
        }
        if (!run_hasher(req, h, forms[i], hasher_verify)) {
            return false;
        }
        if (h->status != WEIR_EAUTH) {
            return api_check(req, h->status, "password");
        }
    }
    session_refuse(req, req->user.name, "unauthorized", refusal);
    return false;
}

bool password_store(struct api_request *req, const char *password)
{
    const char *composed = in_form(req, password, true);
    struct hashing *h = api_alloc(req, sizeof(*h));
    if (h == NULL || !run_hasher(req, h, composed, hasher_make) ||
        !api_check(req, h->status, "password")) {
        return false;
    }
    Weir__PrivatePassword m = WEIR__PRIVATE_PASSWORD__INIT;
    m.hash = h->job.hash;
    return api_put_personal(req, &m.base);
}

/* --- Proofs --- */

static bool prove(struct api_request *req, enum proof proof, const char *password)
{
    (void)api_require_session(req);
    const char *hash = api_find_self(req) && password_is_in_use(req) ? password_hash_of(req) : "";
    bool is_recent = api_now_ms(req) - req->who.since_ms < RECENT_MS;
    if (hash[0] != '\0' && password[0] != '\0') {
        return password_verify(req, hash, password, "the present password is wrong");
    }
    if (hash[0] != '\0' && (proof == PROOF_PASSWORD || !is_recent)) {
        api_error(req, 401, "password_required", "enter your present password");
    } else if (!is_recent) {
        api_error(req, 401, "log_in_again", "log in again, then repeat this within five minutes");
    }
    return !req->answered;
}

bool proof_require(struct api_request *req, enum proof proof)
{
    return prove(req, proof, api_text(req, "password"));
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

/* Stores the member `password`, and ends all sessions. Others may know the old password, or have
 * the cookie or a pass of this very log-in. */
static bool replace_password(struct api_request *req)
{
    if (!sso_require_password_use(req)) {
        return false;
    }
    /* A link for a first password is no sign of a stolen account. */
    bool is_reset = req->endpoint->right == API_ANYONE && password_hash_of(req)[0] != '\0';
    bool ends_tokens = api_flag(req, "end_tokens", is_reset);
    uint32_t level = api_flag(req, "end_tokens", false) ? VIEW_RULES_8 : VIEW_RULES_3;
    return api_require_rules(req, VIEW_ACCOUNTS, req->user.name, level) &&
           password_store(req, api_text(req, "password")) &&
           sessions_end(req, req->user.name, ends_tokens);
}

static void reply_user(struct api_request *req)
{
    api_reply(req, 200, JSON_OBJECT(JSON_TEXT("user", req->user.name)));
}

static void post_own(struct api_request *req)
{
    password_check(req);
    if (!api_require_session(req) || !api_find_self(req) || !sso_require_password_use(req)) {
        return;
    }
    if (prove(req, PROOF_PASSWORD, api_text(req, "old")) && replace_password(req)) {
        session_start(req, 200);
    }
}

static void post_any(struct api_request *req)
{
    password_check(req);
    (void)api_flag(req, "end_tokens", false);
    if (!session_catch_up(req, req->name) || !proof_find_other(req) ||
        !sso_require_password_use(req)) {
        return;
    }
    if (staff_record(req, "set_password", req->name, "", "") && replace_password(req)) {
        reply_user(req);
    }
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

/* Sets req->user. */
static bool check_link(struct api_request *req, const char *code)
{
    int rc = accounts_user(req->views, req->name, &req->user);
    if (rc != WEIR_ENOTFOUND && !api_check(req, rc, "user")) {
        return false;
    }
    char state[LINK_STATE_MAX];
    link_state(req, state);
    if (rc != 0 || !link_good(req->api, "reset", state, code)) {
        api_error(req, 400, "link", "this link has expired or was used; ask for a new one");
        return false;
    }
    return require_link_use(req);
}

static void post_confirm(struct api_request *req)
{
    const char *code = api_text(req, "code");
    password_check(req);
    if (!link_name(code, req->name)) {
        api_error(req, 400, "link", "this is no link of this site");
        return;
    }
    if (session_catch_up(req, req->name) && check_link(req, code) && replace_password(req)) {
        reply_user(req);
    }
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

static void mail_link(struct api_request *req, const char *address)
{
    char link[LINK_URL_MAX], user[SHOWN_NAME_LABEL_SIZE];
    make_link(req, link);
    shown_name_label_of(req->views, req->name, user);
    mailer_start_queue(req->api, NULL, address, language_of_request(req).code, "reset",
                       MAIL_VALUES({"user", user}, {"link", link}));
}

/* Sets req->user. False: the account req->name gets no link. */
static bool find_address(struct api_request *req, char ret_address[EMAIL_MAX + 1])
{
    return accounts_user(req->views, req->name, &req->user) == 0 &&
           email_verified(req->api, &req->user, ret_address) && sso_control(req) == SSO_INDEPENDENT;
}

/* The answer and its time are always the same: they tell nobody who has an account. */
static void post_reset(struct api_request *req)
{
    char address[EMAIL_MAX + 1];
    if (req->api->mailer == NULL) {
        api_error(req, 409, "no_mail", "this site sends no mails; ask its operator for a link");
        return;
    }
    if (!session_find_account(req)) {
        return;
    }
    req->tolerant = true;
    api_start_sleep(req, RESET_ANSWER_US);
    const bool mails = find_address(req, address) && may_mail(req->api, req->name);
    if (mails) {
        email_start_limit(req, LIMIT_RESETS_TO, address);
    }
    if (!api_await(req, "time")) {
        return;
    }
    if (mails && !req->over_limit) {
        mail_link(req, address);
    }
    api_reply(req, 202,
              JSON_OBJECT(JSON_TEXT(
                  "message", "if this account has a confirmed address, a mail is on its way")));
}

/* Without a mail server the operator passes the link on. */
static void post_link(struct api_request *req)
{
    char link[LINK_URL_MAX];
    if (!proof_find_other(req) || !require_link_use(req)) {
        return;
    }
    make_link(req, link);
    if (staff_record(req, "reset_link", req->name, "", "")) {
        api_reply(req, 201, JSON_OBJECT(JSON_TEXT("user", req->name), JSON_TEXT("link", link)));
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
