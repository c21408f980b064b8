/* Passwords, and their changes: by the user, with a link from a mail, and by the operator. */
#include "nodes/api/accounts/password.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "nodes/api/accounts/email.h"
#include "nodes/api/accounts/hasher.h"
#include "nodes/api/accounts/link.h"
#include "nodes/api/accounts/session.h"
#include "nodes/api/notify/mailer.h"

#define RESET_MINUTES  60
#define RESET_PAUSE_MS 60000

void password_check(struct api_request *req, const char *password)
{
    size_t points = 0, n = strlen(password);
    for (size_t i = 0; i < n; i++) {
        points += ((unsigned char)password[i] & 0xc0) != 0x80;
    }
    if (points < PASSWORD_MIN || n > PASSWORD_MAX) {
        api_error(req, 400, "password", "a password has %d to %d characters", PASSWORD_MIN,
                  PASSWORD_MAX);
    }
}

const char *password_hash_of(struct api_request *req)
{
    const Weir__PrivateRecord *r = api_personal(req, PRIVATE_BODY(PASSWORD));
    return r != NULL ? r->password->hash : "";
}

/* --- Hashing --- */

struct hashing {
    struct hasher_job job;
    const char *refusal;
};

/* NULL: it was answered. */
static struct hashing *hashing_begin(struct api_request *req, const char *password)
{
    struct hashing *h = api_alloc(req, sizeof(*h));
    if (h == NULL || !api_wait(req)) {
        return NULL;
    }
    h->job.data = req;
    (void)snprintf(h->job.password, sizeof(h->job.password), "%s", password);
    return h;
}

static void on_verified(struct hasher_job *job, int status)
{
    struct api_request *req = job->data;
    if (status == WEIR_EAUTH) {
        session_refuse(req, req->user.name, "unauthorized",
                       container_of(job, struct hashing, job)->refusal);
    } else {
        (void)api_check(req, status, "password");
    }
    api_resume(req);
}

void password_verify(struct api_request *req, const char *hash, const char *password,
                     const char *refusal)
{
    struct hashing *h = hashing_begin(req, password);
    if (h == NULL) {
        return;
    }
    h->refusal = refusal;
    (void)snprintf(h->job.hash, sizeof(h->job.hash), "%s", hash);
    int rc = hasher_verify(req->api->hasher, &h->job, on_verified);
    if (rc != 0) {
        on_verified(&h->job, rc);
    }
}

static void on_hashed(struct hasher_job *job, int status)
{
    struct api_request *req = job->data;
    Weir__PrivatePassword m = WEIR__PRIVATE_PASSWORD__INIT;
    m.hash = job->hash;
    if (api_check(req, status, "password")) {
        api_put_personal(req, &m.base);
    }
    api_resume(req);
}

void password_store(struct api_request *req, const char *password)
{
    struct hashing *h = hashing_begin(req, password);
    int rc = h != NULL ? hasher_make(req->api->hasher, &h->job, on_hashed) : 0;
    if (rc != 0) {
        on_hashed(&h->job, rc);
    }
}

/* --- Changes --- */

/* Other people may know the old password. */
static void end_other_sessions(struct api_request *req)
{
    bool keeps_own = req->who.session && req->endpoint->right == API_USER;
    api_prepare(req, 200, json_pack("{s:s}", "user", req->user.name));
    sessions_end(req, req->user.name, keeps_own ? req->who.token : NULL);
}

static void replace_password(struct api_request *req)
{
    API_STEPS(req, end_other_sessions);
    password_store(req, api_text(req, "password", NULL));
}

static void post_own(struct api_request *req)
{
    const char *old = api_text(req, "old", "");
    password_check(req, api_text(req, "password", NULL));
    const char *hash = api_find_self(req) ? password_hash_of(req) : "";
    API_STEPS(req, replace_password);
    if (hash[0] != '\0') { /* else the operator has created the user, with a token */
        password_verify(req, hash, old, "the present password is wrong");
    }
}

static void find_named_user(struct api_request *req)
{
    (void)api_find_user(req, req->name);
}

static void post_any(struct api_request *req)
{
    password_check(req, api_text(req, "password", NULL));
    API_STEPS(req, find_named_user, replace_password);
    session_catch_up(req, req->name);
}

/* --- With a link; its state is the hash of the password that it replaces, so it works once --- */

static void check_link(struct api_request *req)
{
    int rc = accounts_user(req->views, req->name, &req->user);
    if (rc != WEIR_ENOTFOUND && !api_check(req, rc, "user")) {
        return;
    }
    if (rc != 0 ||
        !link_good(req->api, "reset", password_hash_of(req), api_text(req, "code", NULL))) {
        api_error(req, 400, "link", "this link has expired or was used; ask for a new one");
    }
}

static void post_confirm(struct api_request *req)
{
    const char *code = api_text(req, "code", NULL);
    password_check(req, api_text(req, "password", NULL));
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

/* The answer and its time are always the same: they tell nobody who has an account. */
static void mail_link(struct api_request *req)
{
    char address[EMAIL_MAX + 1], link[LINK_URL_MAX], text[1024];
    bool verified = false;
    if (accounts_user(req->views, req->name, &req->user) == 0 &&
        email_get(req->api, &req->user, address, &verified) && verified &&
        may_mail(req->api, req->name)) {
        link_make(req->api, "reset", req->name, password_hash_of(req), RESET_MINUTES, link);
        (void)snprintf(text, sizeof(text),
                       "Hello %s,\n\nchoose a new password here:\n\n%s\n\nThe link works for an "
                       "hour. If you did not ask for it, ignore this mail.\n",
                       req->name, link);
        mailer_queue(req->api, NULL, address, "Choose a new password", text);
    }
    api_reply(req, 202,
              json_pack("{s:s}", "message",
                        "if this account has a confirmed address, a mail is on its way"));
}

static void post_reset(struct api_request *req)
{
    if (req->api->mailer == NULL) {
        api_error(req, 409, "no_mail", "this site sends no mails; ask its operator for a link");
    }
    api_name_parse(api_text(req, "name", NULL), req->name);
    API_STEPS(req, mail_link);
    session_catch_up(req, req->name);
}

/* Without a mail server the operator passes the link on. */
static void post_link(struct api_request *req)
{
    char link[LINK_URL_MAX];
    if (api_find_user(req, req->name)) {
        link_make(req->api, "reset", req->name, password_hash_of(req), RESET_MINUTES, link);
        api_reply(req, 201, json_pack("{s:s, s:s}", "user", req->name, "link", link));
    }
}

const struct endpoint api_password[] = {
    API_ROW("POST", "/api/me/password", API_USER, post_own, "old, password",
            "changes the password and ends all other log-ins"),
    API_ROW("POST", "/api/reset", API_ANYONE, post_reset, "name",
            "sends a link for a new password"),
    API_ROW("POST", "/api/reset/confirm", API_ANYONE, post_confirm, "code, password",
            "sets the new password"),
    API_ROW("POST", "/api/admin/users/NAME/password", API_OPERATOR, post_any, "password",
            "sets a password, which enables log-in"),
    API_ROW("POST", "/api/admin/users/NAME/reset", API_OPERATOR, post_link, "",
            "a link with which the user chooses a new password"),
    {0},
};
