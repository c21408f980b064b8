#include "nodes/api/accounts/session.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/metrics.h"
#include "nodes/api/accounts/factor.h"
#include "nodes/api/accounts/mailboxes.h"
#include "nodes/api/accounts/password.h"
#include "nodes/api/accounts/tokens.h"
#include "nodes/api/sso/grant.h"
#include "nodes/runtime/cookie.h"
#include "nodes/site/secrets/pass.h"

METRIC_STATIC_ARRAY(counter, logins, "weir_logins_total", SESSION_LOGINS_HELP,
                    API_OUTCOME_LABELS("method=\"password\","));

#define DAY_S            86400
#define COOKIE_LINES_MAX 1024

void session_catch_up(struct api_request *req, const char *user)
{
    api_old_catch_up(req, VIEW_ACCOUNTS, user);
    api_old_catch_up(req, VIEW_PRIVATE, NULL);
}

static void find_by_address(struct api_request *req)
{
    mailbox_user(req->api, api_text(req, "name"), req->name);
    api_old_catch_up(req, VIEW_ACCOUNTS, req->name);
}

void session_find_account(struct api_request *req)
{
    const char *given = api_text(req, "name");
    api_name_parse(given, req->name);
    if (req->name[0] == '\0' && strchr(given, '@') != NULL) {
        API_STEPS(req, find_by_address);
    }
    session_catch_up(req, req->name);
}

/* --- Refusals --- */

/* An address that is no address of a client, so that failures of an account are counted, too. */
static void account_peer(const char *account, char out[64])
{
    uint8_t hash[16];
    crypto_generichash(hash, sizeof(hash), (const uint8_t *)account, strlen(account), NULL, 0);
    (void)snprintf(out, 64, "[fd%02x:%02x%02x:%02x%02x:%02x%02x::]:0", hash[0], hash[1], hash[2],
                   hash[3], hash[4], hash[5], hash[6]);
}

void session_refuse(struct api_request *req, const char *account, const char *code,
                    const char *text)
{
    char counted[64];
    const char *peer = req->ex != NULL ? http_peer(req->ex) : "unknown";
    account_peer(account, counted);
    uint64_t us = auth_failed_as(req->node->auth, "account", counted, peer, text);
    if (req->ex != NULL) {
        uint64_t by_address_us = auth_failed(req->node->auth, "login", peer, text);
        us = MAX(us, by_address_us);
    }
    api_error_later(req, us, 401, code, text);
}

/* --- Cookies --- */

struct new_session {
    json_t *fields;
    int status;
    char token[ACCOUNT_SECRET_MAX];
    const char *password_hash; /* against which a log-in was checked */
    const char *sso_session;   /* may be NULL */
};

/* An older node would replace or delete only one of the two cookies. */
static bool all_nodes_know_host_cookies(const struct api_request *req)
{
    return views_support_all(req->views, VIEW_ACCOUNTS, VIEW_RULES_10);
}

static bool is_secure(const struct api_request *req)
{
    return req->ex != NULL && http_is_secure(req->ex);
}

bool session_uses_host_cookies(const struct api_request *req)
{
    return is_secure(req) && all_nodes_know_host_cookies(req);
}

/* The page may read the second one, to show who is logged in. */
static void put_cookies(struct bytes *lines, const struct api_request *req, const char *prefix,
                        const char *user, const char *token)
{
    const char *secure = is_secure(req) ? "; Secure" : "";
    const int age_s = token[0] != '\0' ? SESSION_DAYS * DAY_S : 0;
    bytes_printf(
        lines, "Set-Cookie: %s" NODE_COOKIE "=%s; Path=/; Max-Age=%d; HttpOnly; SameSite=Lax%s\r\n",
        prefix, token, age_s, secure);
    bytes_printf(lines, "Set-Cookie: %sweir_user=%s; Path=/; Max-Age=%d; SameSite=Lax%s\r\n",
                 prefix, user, age_s, secure);
}

static void reply_cookies(struct api_request *req, int status, json_t *answer, const char *user,
                          const char *token)
{
    struct bytes lines;
    bytes_init(&lines, COOKIE_LINES_MAX);
    if (session_uses_host_cookies(req)) {
        put_cookies(&lines, req, COOKIE_HOST_PREFIX, user, token);
    }
    put_cookies(&lines, req, "", user, token);
    if (status == 303) {
        bytes_printf(&lines, "Location: /-/account\r\n");
    }
    bytes_put_u8(&lines, 0);
    if (api_check(req, bytes_error(&lines), "log-in")) {
        api_reply_with(req, status, answer, (const char *)lines.data);
    } else {
        json_decref(answer);
    }
    bytes_close(&lines);
}

void session_reply_ended(struct api_request *req, int status, json_t *answer)
{
    reply_cookies(req, status, answer, "", "");
}

/* "Firefox, Linux": so that users recognise their devices. The first mark that fits counts, because
 * browsers also name those that they resemble. */
static void device_name(const struct api_request *req, char ret[ACCOUNT_TOKEN_NAME_MAX + 1])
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
    const char *agent = api_header(req, "user-agent");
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

/* Returns `answer`. */
static json_t *add_pass(struct api_request *req, json_t *answer, const char *token,
                        bool replaces_cookie)
{
    char text[PASS_TEXT_MAX];
    struct pass pass = {.expires_ms = api_now_ms(req) + PASS_LIFETIME_MS,
                        .replaces_cookie = replaces_cookie};
    (void)snprintf(pass.token, sizeof(pass.token), "%s", token);
    if (api_check(req, pass_write(req->node->config, &pass, text) ? 0 : WEIR_ENOMEM, "pass")) {
        (void)json_object_set_new(answer, "pass", json_string(text));
    }
    return answer;
}

static void reply_started(struct api_request *req)
{
    const struct new_session *s = req->state;
    json_t *answer =
        json_pack("{s:s, s:s}", "user", req->user.name, "display_name", req->user.display_name);
    if (s->fields != NULL) {
        (void)json_object_update(answer, s->fields);
    }
    if (s->status != 303 && api_is_from_elsewhere(req)) { /* the browser would drop a cookie */
        api_reply(req, s->status, add_pass(req, answer, s->token, true));
    } else {
        reply_cookies(req, s->status, answer, req->user.name, s->token);
    }
}

static void refuse_suspended(struct api_request *req, int status)
{
    char reason[ACCOUNT_REASON_MAX + 1];
    accounts_suspension_reason(req->views, req->user.name, false, reason);
    if (status == 303) {
        api_count(req, API_REFUSED);
        api_redirect(req, "/-/login?problem=suspended", "");
    } else {
        api_error(req, 403, "suspended", "this account is suspended%s%s",
                  reason[0] != '\0' ? ": " : "", reason);
    }
}

static void issue_token(struct api_request *req)
{
    char *scopes[] = {message_text(ACCOUNT_SESSION)}, name[ACCOUNT_TOKEN_NAME_MAX + 1];
    Weir__TokenIssue m = WEIR__TOKEN_ISSUE__INIT;
    struct new_session *s = req->state;
    if (req->user.suspended) {
        refuse_suspended(req, s->status);
    }
    device_name(req, name);
    m.user = req->user.name;
    m.name = name;
    m.scopes = scopes;
    m.n_scopes = 1;
    m.expires_ms = api_now_ms(req) + SESSION_DAYS * (DAY_S * 1000ll);
    req->tolerant = false;
    token_make(req, m.user, s->token);
    if (all_nodes_know_host_cookies(req)) {
        cookie_mark_token(s->token);
    }
    uint8_t sso_session[ACCOUNT_HASH_SIZE];
    if (s->sso_session != NULL && views_support(req->views, VIEW_ACCOUNTS, m.user, SSO_RULES)) {
        sso_session_hash(req->api, s->sso_session, sso_session);
        m.sso_session = (ProtobufCBinaryData){sizeof(sso_session), sso_session};
    }
    token_issue(req, &m, s->token);
}

/* The provider has just confirmed the user, or does not decide about the account. */
static void unlock(struct api_request *req)
{
    sso_set_state(req, SSO_CONFIRMED);
}

void session_start(struct api_request *req, int status)
{
    session_start_with(req, status, NULL, "");
}

void session_start_with(struct api_request *req, int status, json_t *fields,
                        const char *sso_session)
{
    struct new_session *s = api_old_state(req, sizeof(*s));
    if (s != NULL) {
        s->status = status;
        s->fields = fields;
        s->sso_session = sso_session[0] != '\0' ? sso_session : NULL;
        API_STEPS(req, unlock, issue_token, reply_started);
    }
}

/* --- Log in --- */

static void check_password(struct api_request *req)
{
    struct new_session *s = api_old_state(req, sizeof(*s));
    if (s == NULL) {
        return;
    }
    s->status = 200;
    int rc = accounts_user(req->views, req->name, &req->user);
    if (rc == WEIR_ENOTFOUND) { /* it takes as long as a wrong password, and fails */
        req->user = (struct account_user){0};
        memcpy(req->user.name, req->name, sizeof(req->name));
        password_verify(req, "", api_text(req, "password"), "wrong name or password");
    } else if (api_check(req, rc, "log-in")) {
        s->password_hash = password_hash_of(req);
        password_verify(req, s->password_hash, api_text(req, "password"), "wrong name or password");
    }
}

static void compare_password(struct api_request *req)
{
    const struct new_session *s = req->state;
    if (strcmp(s->password_hash, password_hash_of(req)) != 0) {
        token_withdraw(req, s->token);
    }
}

/* A new password may have ended all log-ins while the old one was being checked. */
static void confirm_password(struct api_request *req)
{
    API_STEPS(req, compare_password);
    api_old_catch_up(req, VIEW_PRIVATE, NULL);
}

/* Before the second factor, whose codes work once. */
static void check_standing(struct api_request *req)
{
    if (req->user.suspended) {
        refuse_suspended(req, 200);
    }
}

/* After the password, so that only its holder learns how the account logs in. */
static void check_method(struct api_request *req)
{
    (void)sso_require_password_use(req);
}

static void require_password(struct api_request *req)
{
    (void)api_require_own_origin(req);
    (void)api_text(req, "name");
    (void)api_text(req, "password");
    (void)api_text(req, "code");
    API_STEPS(req, check_password, check_method);
    session_find_account(req);
}

void session_check_credentials(struct api_request *req)
{
    API_STEPS(req, factor_require);
    require_password(req);
}

static void post_login(struct api_request *req)
{
    req->counters = logins;
    API_STEPS(req, check_standing, factor_require, unlock, issue_token, confirm_password,
              reply_started);
    require_password(req);
}

/* --- Passes --- */

static void post_pass(struct api_request *req)
{
    struct pass given;
    if (!api_require_session(req) || !api_credential(req, &given)) {
        return;
    }
    json_t *answer = add_pass(req, json_pack("{s:s}", "user", req->who.user), given.token, false);
    if (given.replaces_cookie) {
        reply_cookies(req, 200, answer, req->who.user, given.token);
    } else {
        api_reply_with(req, 200, answer, "");
    }
}

/* --- Log out --- */

void sessions_end(struct api_request *req, const char *user, bool tokens_too)
{
    Weir__SessionsEnd m = WEIR__SESSIONS_END__INIT;
    m.user = message_text(user);
    m.all_tokens = tokens_too;
    api_old_submit(req, "log-out", VIEW_ACCOUNTS, user, &m.base, ACCEPT(NOT_FOUND));
}

static void reply_logged_out(struct api_request *req)
{
    session_reply_ended(req, 200, json_pack("{s:s}", "user", req->who.user));
}

static void post_logout(struct api_request *req)
{
    API_STEPS(req, reply_logged_out);
    if (api_flag(req, "everywhere", false)) {
        sessions_end(req, req->who.user, false);
    } else {
        token_revoke(req, req->who.user, req->who.token);
    }
}

const struct endpoint api_session[] = {
    API_ROW("POST", "/api/login", API_ANYONE, AT_ANY, NO_PURGE, post_login,
            TAKES(REQUIRED("name", STRING), REQUIRED("password", STRING), OPTIONAL("code", STRING)),
            "LoggedIn",
            "logs in: sets the cookie `" NODE_COOKIE "`; `name` may be the e-mail address"),
    API_ROW("POST", "/api/me/pass", API_USER, AT_ANY, NO_PURGE, post_pass, NULL, "Pass",
            "a `pass`, with which the web app uses its session at other nodes for a day",
            .ignores_private = true),
    API_ROW("POST", "/api/logout", API_USER, AT_ANY, NO_PURGE, post_logout,
            TAKES(OPTIONAL("everywhere", FLAG)), "{user}",
            "ends this session, or all of the user's", .pass = true),
    {0},
};
