#include "nodes/api/accounts/session.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "nodes/api/accounts/factor.h"
#include "nodes/api/accounts/hasher.h"
#include "nodes/api/record.h"
#include "proto/accounts.pb-c.h"
#include "views/accounts/private.h"

#define PATIENCE_MS 850
#define DAY_MS      86400000ll

/* --- Fresh data --- */

static void on_private_fresh(struct view_catch_up *catch_up, int status)
{
    struct session_fresh *f = catch_up->data;
    f->cb(f->data, status);
}

static void on_accounts_fresh(struct view_catch_up *catch_up, int status)
{
    struct session_fresh *f = catch_up->data;
    struct views *views = f->api->node->views;
    if (status == 0 && views_partitions(views, VIEW_PRIVATE) > 0) {
        status = views_catch_up(views, VIEW_PRIVATE, f->user, catch_up, on_private_fresh);
        if (status == 0) {
            return;
        }
    }
    f->cb(f->data, status);
}

void session_fresh(struct api *api, struct session_fresh *f, const char *user,
                   void (*cb)(void *data, int status))
{
    f->api = api;
    f->cb = cb;
    f->catch_up = (struct view_catch_up){.data = f, .patience_ms = PATIENCE_MS};
    (void)snprintf(f->user, sizeof(f->user), "%s", user);
    int rc =
        views_catch_up(api->node->views, VIEW_ACCOUNTS, f->user, &f->catch_up, on_accounts_fresh);
    if (rc != 0) {
        cb(f->data, rc);
    }
}

int session_password(struct api *api, const char *name, struct account_user *ret_user,
                     char ret_hash[], size_t size)
{
    Weir__PrivateRecord *r = NULL;
    char private[ACCOUNT_PRIVATE_NAME];
    ret_hash[0] = '\0';
    int rc = accounts_user(api->node->views, name, ret_user);
    if (rc != 0) {
        return rc;
    }
    account_private_name(ret_user->name, ret_user->credential, private);
    rc = private_get(api->node->views, WEIR__PRIVATE_RECORD__BODY_PASSWORD, private, &r);
    if (rc == 0) {
        (void)snprintf(ret_hash, size, "%s", r->password->hash);
        weir__private_record__free_unpacked(r, NULL);
    }
    return rc == WEIR_ENOTFOUND ? 0 : rc;
}

/* --- Refusals --- */

struct refusal {
    struct env_timer timer;
    struct api *api;
    struct http_exchange *ex;
    char code[32], text[160];
};

static void refusal_end(struct refusal *r)
{
    struct api *api = r->api;
    env_timer_close(&r->timer);
    free(r);
    api->n_pending--;
    api_maybe_stopped(api);
}

static void on_due(struct env_timer *timer)
{
    struct refusal *r = timer->data;
    http_on_abort(r->ex, NULL, NULL);
    api_error(r->ex, 401, r->code, "%s", r->text);
    refusal_end(r);
}

static void on_refused_gone(void *data, struct http_exchange *ex)
{
    (void)ex;
    refusal_end(data);
}

/* An address that is no address of a client, so that failures of an account are counted, too. */
static void account_peer(const char *account, char out[64])
{
    uint8_t hash[16];
    crypto_generichash(hash, sizeof(hash), (const uint8_t *)account, strlen(account), NULL, 0);
    (void)snprintf(out, 64, "[fd%02x:%02x%02x:%02x%02x:%02x%02x::]:0", hash[0], hash[1], hash[2],
                   hash[3], hash[4], hash[5], hash[6]);
}

void session_refuse(struct api *api, struct http_exchange *ex, const char *account,
                    const char *code, const char *text)
{
    char peer[64];
    if (ex == NULL) {
        return;
    }
    account_peer(account, peer);
    uint64_t by_account_us = auth_failed(api->node->auth, "account", peer, text);
    uint64_t us = auth_failed(api->node->auth, "login", http_peer(ex), text);
    us = us > by_account_us ? us : by_account_us;
    struct refusal *r = us > 0 && !api->stopping ? calloc(1, sizeof(*r)) : NULL;
    if (r == NULL || env_timer_init(api->node->env, &r->timer) != 0) {
        free(r);
        api_error(ex, 401, code, "%s", text);
        return;
    }
    r->timer.data = r;
    r->api = api;
    r->ex = ex;
    (void)snprintf(r->code, sizeof(r->code), "%s", code);
    (void)snprintf(r->text, sizeof(r->text), "%s", text);
    api->n_pending++;
    http_on_abort(ex, on_refused_gone, r);
    env_timer_start(&r->timer, us, on_due);
}

/* --- Starting --- */

struct start {
    struct api *api;
    struct http_exchange *ex;
    json_t *answer;
    int status;
    char user[NAME_LEN_MAX + 1], token[ACCOUNT_SECRET_MAX];
};

static void on_start_gone(void *data, struct http_exchange *ex)
{
    struct start *s = data;
    (void)ex;
    s->ex = NULL;
}

void api_reply_session(struct http_exchange *ex, int status, json_t *answer, const char *user,
                       const char *token)
{
    char cookies[2 * ACCOUNT_SECRET_MAX + 320];
    const char *secure = ex != NULL && http_is_secure(ex) ? "; Secure" : "";
    const int age_s = token[0] != '\0' ? SESSION_DAYS * 86400 : 0;
    /* The page may read the second one, to show who is logged in. */
    (void)snprintf(
        cookies, sizeof(cookies),
        "Set-Cookie: " NODE_COOKIE "=%s; Path=/; Max-Age=%d; HttpOnly; SameSite=Lax%s\r\n"
        "Set-Cookie: weir_user=%s; Path=/; Max-Age=%d; SameSite=Lax%s\r\n%s",
        token, age_s, secure, user, age_s, secure, status == 303 ? "Location: /-/account\r\n" : "");
    api_reply_with(ex, status, answer, cookies);
}

static void on_started(void *data, int status, enum verdict verdict)
{
    struct start *s = data;
    if (s->ex != NULL) {
        http_on_abort(s->ex, NULL, NULL);
    }
    if (status != 0) {
        api_failed(s->ex, status, "log-in");
    } else if (verdict != VERDICT_OK && verdict != VERDICT_EXISTS) {
        api_rejected(s->ex, verdict, "log-in");
    } else {
        api_reply_session(s->ex, s->status, s->answer, s->user, s->token);
        s->answer = NULL;
    }
    json_decref(s->answer);
    sodium_memzero(s->token, sizeof(s->token));
    free(s);
}

/* "Firefox, Linux": so that users recognise their devices. The first mark that fits counts, because
 * browsers also name those that they resemble. */
static void device_name(const struct http_exchange *ex, char ret[ACCOUNT_TOKEN_NAME_MAX + 1])
{
    static const char *const browsers[][2] = {
        {"Edg", "Edge"},      {"OPR/", "Opera"},     {"Firefox/", "Firefox"}, {"FxiOS/", "Firefox"},
        {"CriOS/", "Chrome"}, {"Chrome/", "Chrome"}, {"Safari/", "Safari"},   {"", ""}};
    static const char *const systems[][2] = {{"iPhone", "iPhone"},
                                             {"iPad", "iPad"},
                                             {"Android", "Android"},
                                             {"Windows", "Windows"},
                                             {"Mac OS X", "macOS"},
                                             {"Linux", "Linux"},
                                             {"", ""}};
    const char *agent = ex != NULL ? http_header(ex, "user-agent") : NULL;
    unsigned b = 0, s = 0;
    agent = agent != NULL ? agent : "";
    while (strstr(agent, browsers[b][0]) == NULL) {
        b++;
    }
    while (strstr(agent, systems[s][0]) == NULL) {
        s++;
    }
    const char *between = browsers[b][1][0] != '\0' && systems[s][1][0] != '\0' ? ", " : "";
    (void)snprintf(ret, ACCOUNT_TOKEN_NAME_MAX + 1, "%s%s%s", browsers[b][1], between,
                   systems[s][1]);
}

void session_start(struct api *api, struct http_exchange *ex, const char *user, int status,
                   json_t *answer)
{
    uint8_t random[ACCOUNT_RANDOM_SIZE], hash[ACCOUNT_HASH_SIZE];
    char session[] = ACCOUNT_SESSION, *scopes[] = {session}, name[ACCOUNT_TOKEN_NAME_MAX + 1];
    Weir__TokenIssue m = WEIR__TOKEN_ISSUE__INIT;
    Weir__AccountsRecord r = WEIR__ACCOUNTS_RECORD__INIT;
    struct start *s = calloc(1, sizeof(*s));
    if (s == NULL) {
        json_decref(answer);
        api_failed(ex, WEIR_ENOMEM, "log-in");
        return;
    }
    *s = (struct start){.api = api, .ex = ex, .answer = answer, .status = status};
    (void)snprintf(s->user, sizeof(s->user), "%s", user);
    env_random(api->node->env, random, sizeof(random));
    account_token_make(user, random, s->token, hash);
    m.user = message_text(user);
    m.token_hash.data = hash;
    m.token_hash.len = sizeof(hash);
    m.scopes = scopes;
    m.n_scopes = 1;
    device_name(ex, name);
    m.name = name;
    m.expires_ms = env_wall_ms(api->node->env) + SESSION_DAYS * DAY_MS;
    r.body_case = WEIR__ACCOUNTS_RECORD__BODY_TOKEN_ISSUE;
    r.token_issue = &m;
    int rc = api_record(api, VIEW_ACCOUNTS, user, &r.base, on_started, s);
    if (rc != 0) {
        on_started(s, rc, VERDICT_OK);
    } else if (ex != NULL) {
        http_on_abort(ex, on_start_gone, s);
    }
}

/* --- Log in --- */

static const char wrong[] = "wrong name or password";

struct login {
    struct session_fresh fresh;
    struct hasher_job job;
    struct api *api;
    struct http_exchange *ex;
    char name[NAME_LEN_MAX + 1], code[16];
    struct account_user user;
};

static void login_free(struct login *l)
{
    struct api *api = l->api;
    sodium_memzero(l, sizeof(*l));
    free(l);
    api->n_pending--;
    api_maybe_stopped(api);
}

static void on_login_gone(void *data, struct http_exchange *ex)
{
    struct login *l = data;
    (void)ex;
    l->ex = NULL;
}

static void on_factor(void *data, int status)
{
    struct login *l = data;
    if (l->ex != NULL) {
        http_on_abort(l->ex, NULL, NULL);
    }
    if (status == WEIR_ENOTFOUND) { /* the password is right, so this may be said */
        api_error(l->ex, 401, "code_required", "enter the code of your authenticator app");
    } else if (status == WEIR_EAUTH) {
        session_refuse(l->api, l->ex, l->name, "wrong_code", "this code is wrong or was used");
    } else if (status != 0) {
        api_failed(l->ex, status, "second factor");
    } else {
        session_start(
            l->api, l->ex, l->user.name, 200,
            json_pack("{s:s, s:s}", "user", l->user.name, "display_name", l->user.display_name));
    }
    login_free(l);
}

static void on_verified(struct hasher_job *job, int status)
{
    struct login *l = job->data;
    if (status == 0) {
        factor_check(l->api, &l->user, l->code, on_factor, l);
        return;
    }
    if (l->ex != NULL) {
        http_on_abort(l->ex, NULL, NULL);
    }
    if (status == WEIR_EAUTH) {
        session_refuse(l->api, l->ex, l->name, "unauthorized", wrong);
    } else {
        api_failed(l->ex, status, "log-in");
    }
    login_free(l);
}

static void on_fresh(void *data, int status)
{
    struct login *l = data;
    int rc = status != 0
                 ? status
                 : session_password(l->api, l->name, &l->user, l->job.hash, sizeof(l->job.hash));
    if (rc == 0 || rc == WEIR_ENOTFOUND) {
        rc = hasher_verify(l->api->hasher, &l->job, on_verified);
    }
    if (rc != 0) {
        on_verified(&l->job, rc == WEIR_ETIMEOUT ? WEIR_EUNAVAILABLE : rc);
    }
}

static void post_login(const struct api_call *call)
{
    struct api *api = call->api;
    const char *name = NULL, *password = NULL, *code = NULL;
    json_t *body = api_is_elsewhere(call->ex) ? NULL : api_body(call->ex);
    if (body == NULL) {
        return;
    }
    if (api_string(call->ex, body, "name", NULL, &name) &&
        api_string(call->ex, body, "password", NULL, &password) &&
        api_string(call->ex, body, "code", "", &code)) {
        struct login *l =
            api->stopping || api->n_pending >= API_PENDING_MAX ? NULL : calloc(1, sizeof(*l));
        if (l == NULL) {
            api_failed(call->ex, WEIR_EBUSY, "log-in");
        } else {
            l->api = api;
            l->ex = call->ex;
            l->fresh.data = l->job.data = l;
            api_name_take(name, l->name);
            (void)snprintf(l->code, sizeof(l->code), "%s", code);
            (void)snprintf(l->job.password, sizeof(l->job.password), "%s", password);
            api->n_pending++;
            http_on_abort(call->ex, on_login_gone, l);
            session_fresh(api, &l->fresh, l->name, on_fresh);
        }
    }
    json_decref(body);
}

/* --- Log out --- */

static void logged_out(struct api_request *req, enum verdict verdict)
{
    if (verdict == VERDICT_OK || verdict == VERDICT_NOT_FOUND) {
        api_reply_session(req->ex, 200, api_take_answer(req), "", "");
    } else {
        api_rejected(req->ex, verdict, "log-out");
    }
}

static void post_logout(const struct api_call *call)
{
    bool everywhere = false;
    json_t *body = api_body(call->ex);
    if (body == NULL || !api_bool(call->ex, body, "everywhere", &everywhere)) {
        json_decref(body);
        return;
    }
    json_decref(body);
    Weir__SessionsEnd all = WEIR__SESSIONS_END__INIT;
    Weir__TokenRevoke one = WEIR__TOKEN_REVOKE__INIT;
    Weir__AccountsRecord r = WEIR__ACCOUNTS_RECORD__INIT;
    struct api_request *req = api_request_new(call->api, call->ex);
    if (req == NULL) {
        return;
    }
    all.user = one.user = message_text(call->who.user);
    one.token_hash.data = (uint8_t *)(uintptr_t)call->who.token;
    one.token_hash.len = ACCOUNT_HASH_SIZE;
    r.body_case = everywhere ? WEIR__ACCOUNTS_RECORD__BODY_SESSIONS_END
                             : WEIR__ACCOUNTS_RECORD__BODY_TOKEN_REVOKE;
    if (everywhere) {
        r.sessions_end = &all;
    } else {
        r.token_revoke = &one;
    }
    req->answer = json_pack("{s:s}", "user", call->who.user);
    api_submit(req, VIEW_ACCOUNTS, call->who.user, &r.base, logged_out);
}

const struct api_endpoint api_session[] = {
    {"POST", "/api/login", API_ANYONE, post_login, "name, password, code?",
     "logs in: sets the cookie `" NODE_COOKIE "`"},
    {"POST", "/api/logout", API_USER, post_logout, "everywhere?",
     "ends this log-in, or all of the user's"},
    {0},
};
