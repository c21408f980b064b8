/* Changes of passwords: by the user, with a link from a mail, and by the operator. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "nodes/api/accounts/email.h"
#include "nodes/api/accounts/hasher.h"
#include "nodes/api/accounts/session.h"
#include "nodes/api/record.h"
#include "proto/accounts.pb-c.h"

#define RESET_MINUTES  60
#define RESET_PAUSE_MS 60000

struct change {
    struct session_fresh fresh;
    struct hasher_job job;
    struct api *api;
    struct http_exchange *ex;
    struct account_user user;
    char name[NAME_LEN_MAX + 1], password[PASSWORD_MAX + 1];
    uint8_t keep[ACCOUNT_HASH_SIZE]; /* this log-in stays */
    bool keeps;
};

static void change_free(struct change *c)
{
    struct api *api = c->api;
    sodium_memzero(c, sizeof(*c));
    free(c);
    api->n_pending--;
    api_maybe_stopped(api);
}

static void on_gone(void *data, struct http_exchange *ex)
{
    struct change *c = data;
    (void)ex;
    c->ex = NULL;
}

static void finish(struct change *c, int status)
{
    if (c->ex != NULL) {
        http_on_abort(c->ex, NULL, NULL);
    }
    if (status == WEIR_EAUTH) {
        session_refuse(c->api, c->ex, c->name, "unauthorized", "the present password is wrong");
    } else if (status != 0) {
        api_failed(c->ex, status == WEIR_ETIMEOUT ? WEIR_EUNAVAILABLE : status,
                   status == WEIR_ENOTFOUND ? "user" : "password");
    } else {
        api_reply(c->ex, 200, json_pack("{s:s}", "user", c->name));
    }
    change_free(c);
}

static void on_ended(void *data, int status, enum verdict verdict)
{
    (void)verdict;
    finish(data, status);
}

/* Other people may know the old password: their log-ins end. */
static void on_stored(void *data, int status, enum verdict verdict)
{
    struct change *c = data;
    Weir__SessionsEnd m = WEIR__SESSIONS_END__INIT;
    Weir__AccountsRecord r = WEIR__ACCOUNTS_RECORD__INIT;
    (void)verdict;
    m.user = c->name;
    m.except_hash.data = c->keep;
    m.except_hash.len = c->keeps ? sizeof(c->keep) : 0;
    r.body_case = WEIR__ACCOUNTS_RECORD__BODY_SESSIONS_END;
    r.sessions_end = &m;
    int rc =
        status != 0 ? status : api_record(c->api, VIEW_ACCOUNTS, c->name, &r.base, on_ended, c);
    if (rc != 0) {
        finish(c, rc);
    }
}

static void on_hashed(struct hasher_job *job, int status)
{
    struct change *c = job->data;
    char name[ACCOUNT_PRIVATE_NAME];
    Weir__PrivatePassword m = WEIR__PRIVATE_PASSWORD__INIT;
    Weir__PrivateRecord r = WEIR__PRIVATE_RECORD__INIT;
    account_private_name(c->user.name, c->user.credential, name);
    m.hash = c->job.hash;
    r.name = name;
    r.body_case = WEIR__PRIVATE_RECORD__BODY_PASSWORD;
    r.password = &m;
    int rc = status != 0 ? status : api_record_private(c->api, &r, on_stored, c);
    if (rc != 0) {
        finish(c, rc);
    }
}

static void make_hash(struct change *c)
{
    memcpy(c->job.password, c->password, sizeof(c->password));
    sodium_memzero(c->password, sizeof(c->password));
    int rc = hasher_make(c->api->hasher, &c->job, on_hashed);
    if (rc != 0) {
        finish(c, rc);
    }
}

static void on_old_verified(struct hasher_job *job, int status)
{
    struct change *c = job->data;
    if (status != 0) {
        finish(c, status);
    } else {
        make_hash(c);
    }
}

static struct change *change_new(const struct api_call *call, const char *name,
                                 const char *password)
{
    struct api *api = call->api;
    struct change *c =
        api->stopping || api->n_pending >= API_PENDING_MAX ? NULL : calloc(1, sizeof(*c));
    if (c == NULL) {
        api_failed(call->ex, WEIR_EBUSY, "password");
        return NULL;
    }
    c->api = api;
    c->ex = call->ex;
    c->fresh.data = c->job.data = c;
    (void)snprintf(c->name, sizeof(c->name), "%s", name);
    (void)snprintf(c->password, sizeof(c->password), "%s", password);
    api->n_pending++;
    http_on_abort(call->ex, on_gone, c);
    return c;
}

/* --- By the user --- */

static void on_fresh_own(void *data, int status)
{
    struct change *c = data;
    int rc = status != 0
                 ? status
                 : session_password(c->api, c->name, &c->user, c->job.hash, sizeof(c->job.hash));
    bool none = rc == 0 && c->job.hash[0] == '\0';
    if (none) { /* created by the operator, who gave the user a token */
        make_hash(c);
        return;
    }
    rc = rc == 0 ? hasher_verify(c->api->hasher, &c->job, on_old_verified) : rc;
    if (rc != 0) {
        finish(c, rc);
    }
}

static void post_own(const struct api_call *call)
{
    const char *old = NULL, *password = NULL;
    json_t *body = api_body(call->ex);
    if (body != NULL && api_string(call->ex, body, "old", "", &old) &&
        api_string(call->ex, body, "password", NULL, &password) &&
        api_password_good(call->ex, password)) {
        struct change *c = change_new(call, call->who.user, password);
        if (c != NULL) {
            (void)snprintf(c->job.password, sizeof(c->job.password), "%s", old);
            memcpy(c->keep, call->who.token, sizeof(c->keep));
            c->keeps = call->who.session;
            session_fresh(call->api, &c->fresh, c->name, on_fresh_own);
        }
    }
    json_decref(body);
}

/* --- By the operator --- */

static void on_fresh_any(void *data, int status)
{
    struct change *c = data;
    int rc = status != 0 ? status : accounts_user(c->api->node->views, c->name, &c->user);
    if (rc != 0) {
        finish(c, rc);
    } else {
        make_hash(c);
    }
}

static void post_any(const struct api_call *call)
{
    const char *password = NULL;
    json_t *body = api_body(call->ex);
    if (body != NULL && api_string(call->ex, body, "password", NULL, &password) &&
        api_password_good(call->ex, password)) {
        struct change *c = change_new(call, call->name, password);
        if (c != NULL) {
            session_fresh(call->api, &c->fresh, c->name, on_fresh_any);
        }
    }
    json_decref(body);
}

/* --- With a link --- */

/* The link's state is the hash of the password that it replaces: it works once. */
static void on_fresh_link(void *data, int status)
{
    struct change *c = data;
    char code[LINK_CODE_MAX];
    memcpy(code, c->job.password, sizeof(code) - 1); /* its length was checked */
    code[sizeof(code) - 1] = '\0';
    int rc = status != 0
                 ? status
                 : session_password(c->api, c->name, &c->user, c->job.hash, sizeof(c->job.hash));
    if (rc == 0 && link_good(c->api, "reset", c->job.hash, code)) {
        make_hash(c);
        return;
    }
    if (rc != 0 && rc != WEIR_ENOTFOUND) {
        finish(c, rc);
        return;
    }
    if (c->ex != NULL) {
        http_on_abort(c->ex, NULL, NULL);
        api_error(c->ex, 400, "link", "this link has expired or was used; ask for a new one");
    }
    change_free(c);
}

static void post_confirm(const struct api_call *call)
{
    const char *code = NULL, *password = NULL;
    char name[NAME_LEN_MAX + 1];
    json_t *body = api_body(call->ex);
    if (body != NULL && api_string(call->ex, body, "code", NULL, &code) &&
        api_string(call->ex, body, "password", NULL, &password) &&
        api_password_good(call->ex, password)) {
        if (!link_name(code, name) || strlen(code) >= LINK_CODE_MAX) {
            api_error(call->ex, 400, "link", "this is no link of this site");
        } else {
            struct change *c = change_new(call, name, password);
            if (c != NULL) {
                (void)snprintf(c->job.password, sizeof(c->job.password), "%s", code);
                session_fresh(call->api, &c->fresh, c->name, on_fresh_link);
            }
        }
    }
    json_decref(body);
}

static void make_link(struct api *api, const char *name, const char *hash, char out[])
{
    char url[CONFIG_URL_MAX], code[LINK_CODE_MAX];
    site_url(api->node, url);
    link_make(api, "reset", name, hash, RESET_MINUTES, code);
    (void)snprintf(out, CONFIG_URL_MAX + LINK_CODE_MAX + 32, "%s/-/reset?code=%s", url, code);
}

static void ignore(void *data, int status)
{
    (void)data;
    (void)status;
}

/* Nobody's mailbox is filled: one mail a minute and node. Names share places, so that the table stays
 * small. */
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

static void on_fresh_reset(void *data, int status)
{
    struct change *c = data;
    char address[EMAIL_MAX + 1], link[CONFIG_URL_MAX + LINK_CODE_MAX + 32], text[1024];
    bool verified = false;
    if (status != 0) {
        finish(c, status);
        return;
    }
    if (session_password(c->api, c->name, &c->user, c->job.hash, sizeof(c->job.hash)) == 0 &&
        email_get(c->api, &c->user, address, &verified) && verified && may_mail(c->api, c->name)) {
        make_link(c->api, c->name, c->job.hash, link);
        (void)snprintf(text, sizeof(text),
                       "Hello %s,\n\nchoose a new password here:\n\n%s\n\nThe link works for an "
                       "hour. If you did not ask for it, ignore this mail.\n",
                       c->name, link);
        (void)email_send(c->api, address, "Choose a new password", text, ignore, NULL);
    }
    if (c->ex != NULL) {
        http_on_abort(c->ex, NULL, NULL);
        api_reply(c->ex, 202,
                  json_pack("{s:s}", "message",
                            "if this account has a confirmed address, a mail is on its way"));
    }
    change_free(c);
}

/* The answer is always the same: it tells nobody who has an account. */
static void post_reset(const struct api_call *call)
{
    const char *given = NULL;
    char name[NAME_LEN_MAX + 1];
    if (call->api->node->config->mail_server[0] == '\0') {
        api_error(call->ex, 409, "no_mail",
                  "this site sends no mails; ask its operator for a link");
        return;
    }
    json_t *body = api_body(call->ex);
    if (body != NULL && api_string(call->ex, body, "name", NULL, &given)) {
        api_name_take(given, name);
        struct change *c = change_new(call, name, "");
        if (c != NULL) {
            session_fresh(call->api, &c->fresh, c->name, on_fresh_reset);
        }
    }
    json_decref(body);
}

/* Without a mail server the operator passes the link on. */
static void post_link(const struct api_call *call)
{
    struct account_user u;
    char hash[PASSWORD_HASH_SIZE], link[CONFIG_URL_MAX + LINK_CODE_MAX + 32];
    int rc = session_password(call->api, call->name, &u, hash, sizeof(hash));
    if (rc != 0) {
        api_failed(call->ex, rc, "user");
        return;
    }
    make_link(call->api, call->name, hash, link);
    api_reply(call->ex, 201, json_pack("{s:s, s:s}", "user", call->name, "link", link));
}

const struct api_endpoint api_password[] = {
    {"POST", "/api/me/password", API_USER, post_own, "old, password",
     "changes the password and ends all other log-ins"},
    {"POST", "/api/reset", API_ANYONE, post_reset, "name", "sends a link for a new password"},
    {"POST", "/api/reset/confirm", API_ANYONE, post_confirm, "code, password",
     "sets the new password"},
    {"POST", "/api/admin/users/NAME/password", API_OPERATOR, post_any, "password",
     "sets a password, which enables log-in"},
    {"POST", "/api/admin/users/NAME/reset", API_OPERATOR, post_link, "",
     "a link with which the user chooses a new password"},
    {0},
};
