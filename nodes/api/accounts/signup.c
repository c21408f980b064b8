/* Sign-up: a chain of records. The password is written first, under a name that only the new user's
 * record mentions. So a crash in between leaves no user without a password, and nobody can set the
 * password of another user's name. People from the OpenID provider need no password: a link to their
 * account there is written instead. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "base/logging.h"
#include "nodes/api/accounts/email.h"
#include "nodes/api/accounts/hasher.h"
#include "nodes/api/accounts/oidc.h"
#include "nodes/api/accounts/session.h"
#include "nodes/api/record.h"
#include "proto/accounts.pb-c.h"

#define DAY_MS 86400000ll

struct signup {
    struct hasher_job job;
    struct api *api;
    struct http_exchange *ex;
    char name[NAME_LEN_MAX + 1], display_name[NAME_LEN_MAX + 1];
    char credential[ACCOUNT_CREDENTIAL_MAX + 1];
    char email[EMAIL_MAX + 1];
    uint8_t invite[ACCOUNT_HASH_SIZE];
    struct oidc_person person;
    bool known;          /* `person` is from the provider */
    bool invited, first; /* first: becomes the operator */
};

static void signup_free(struct signup *s)
{
    struct api *api = s->api;
    sodium_memzero(s, sizeof(*s));
    free(s);
    api->n_pending--;
    api_maybe_stopped(api);
}

static void on_gone(void *data, struct http_exchange *ex)
{
    struct signup *s = data;
    (void)ex;
    s->ex = NULL;
}

static void stop_watching(struct signup *s)
{
    if (s->ex != NULL) {
        http_on_abort(s->ex, NULL, NULL);
    }
}

static void fail(struct signup *s, int status, enum verdict verdict, const char *what)
{
    stop_watching(s);
    if (status != 0) {
        api_failed(s->ex, status == WEIR_ETIMEOUT ? WEIR_EUNAVAILABLE : status, what);
    } else {
        if (verdict == VERDICT_EXISTS) { /* also a deleted user's */
            api_error(s->ex, 409, "exists", "the name %s is taken", s->name);
        } else {
            api_rejected(s->ex, verdict, what);
        }
    }
    signup_free(s);
}

/* --- The steps, the last one first --- */

static void on_mail(void *data, int status)
{
    struct signup *s = data;
    if (status != 0) { /* the user exists and can ask for another one */
        log_warn("mail_failed", "user=%s reason=\"%s\"", s->name, error_name(status));
    }
    stop_watching(s);
    session_start(s->api, s->ex, s->name, 201,
                  json_pack("{s:s, s:s}", "user", s->name, "display_name", s->display_name));
    signup_free(s);
}

static void send_mail(struct signup *s)
{
    struct account_user u = {0};
    if (s->email[0] == '\0') {
        on_mail(s, 0);
        return;
    }
    (void)snprintf(u.name, sizeof(u.name), "%s", s->name);
    (void)snprintf(u.credential, sizeof(u.credential), "%s", s->credential);
    email_set(s->api, &u, s->email, s->known && strcmp(s->email, s->person.email) == 0, on_mail, s);
}

static void on_first(void *data, int status, enum verdict verdict)
{
    struct signup *s = data;
    if (status == 0 && verdict == VERDICT_OK) {
        log_info("first_operator", "user=%s", s->name);
    }
    send_mail(s);
}

static void on_created(void *data, int status, enum verdict verdict)
{
    struct signup *s = data;
    struct account_user u;
    /* EXISTS: another request took the name, or the log client sent the record twice. */
    bool own = status == 0 && verdict == VERDICT_EXISTS &&
               accounts_user(s->api->node->views, s->name, &u) == 0 &&
               strcmp(u.credential, s->credential) == 0;
    if (status != 0 || (verdict != VERDICT_OK && !own)) {
        fail(s, status, verdict, "user");
        return;
    }
    if (!s->first) {
        send_mail(s);
        return;
    }
    char role[] = "operator", by[] = "setup", nowhere[] = "";
    Weir__RoleSet m = WEIR__ROLE_SET__INIT;
    Weir__AccountsRecord r = WEIR__ACCOUNTS_RECORD__INIT;
    m.channel = nowhere;
    m.user = s->name;
    m.role = role;
    m.by = by;
    r.body_case = WEIR__ACCOUNTS_RECORD__BODY_ROLE_SET;
    r.role_set = &m;
    int rc = api_record(s->api, VIEW_ACCOUNTS, account_role_key(""), &r.base, on_first, s);
    if (rc != 0) {
        on_first(s, rc, VERDICT_OK);
    }
}

static void on_invited(void *data, int status, enum verdict verdict)
{
    struct signup *s = data;
    if (status == 0 && verdict != VERDICT_OK) {
        stop_watching(s);
        api_error(s->ex, 403, "invitation",
                  verdict == VERDICT_EXISTS ? "this invitation was used already"
                                            : "this invitation is unknown or has expired");
        signup_free(s);
        return;
    }
    Weir__UserCreate m = WEIR__USER_CREATE__INIT;
    Weir__AccountsRecord r = WEIR__ACCOUNTS_RECORD__INIT;
    m.name = s->name;
    m.display_name = s->display_name;
    m.credential = s->credential;
    r.body_case = WEIR__ACCOUNTS_RECORD__BODY_USER_CREATE;
    r.user_create = &m;
    int rc =
        status != 0 ? status : api_record(s->api, VIEW_ACCOUNTS, s->name, &r.base, on_created, s);
    if (rc != 0) {
        fail(s, rc, VERDICT_OK, "sign-up");
    }
}

static void on_password(void *data, int status, enum verdict verdict)
{
    struct signup *s = data;
    char key[ACCOUNT_INVITE_KEY];
    if (status != 0 || !s->invited) {
        on_invited(s, status, verdict);
        return;
    }
    Weir__InviteUse m = WEIR__INVITE_USE__INIT;
    Weir__AccountsRecord r = WEIR__ACCOUNTS_RECORD__INIT;
    m.hash.data = s->invite;
    m.hash.len = sizeof(s->invite);
    m.user = s->name;
    r.body_case = WEIR__ACCOUNTS_RECORD__BODY_INVITE_USE;
    r.invite_use = &m;
    account_invite_key(s->invite, key);
    int rc = api_record(s->api, VIEW_ACCOUNTS, key, &r.base, on_invited, s);
    if (rc != 0) {
        fail(s, rc, VERDICT_OK, "sign-up");
    }
}

static void on_linked(void *data, int status)
{
    on_password(data, status, VERDICT_OK);
}

static void on_hashed(struct hasher_job *job, int status)
{
    struct signup *s = job->data;
    char name[ACCOUNT_PRIVATE_NAME];
    Weir__PrivatePassword m = WEIR__PRIVATE_PASSWORD__INIT;
    Weir__PrivateRecord r = WEIR__PRIVATE_RECORD__INIT;
    account_private_name(s->name, s->credential, name);
    m.hash = s->job.hash;
    r.name = name;
    r.body_case = WEIR__PRIVATE_RECORD__BODY_PASSWORD;
    r.password = &m;
    int rc = status != 0 ? status : api_record_private(s->api, &r, on_password, s);
    if (rc != 0) {
        fail(s, rc, VERDICT_OK, "sign-up");
    }
}

static void start(struct signup *s)
{
    struct account_user u = {0};
    if (s->job.password[0] == '\0') {
        (void)snprintf(u.name, sizeof(u.name), "%s", s->name);
        (void)snprintf(u.credential, sizeof(u.credential), "%s", s->credential);
        identity_link(s->api, &u, s->person.identity, on_linked, s);
        return;
    }
    int rc = hasher_make(s->api->hasher, &s->job, on_hashed);
    if (rc != 0) {
        fail(s, rc, VERDICT_OK, "sign-up");
    }
}

/* --- The request --- */

bool api_password_good(struct http_exchange *ex, const char *password)
{
    size_t points = 0, n = strlen(password);
    for (size_t i = 0; i < n; i++) {
        points += ((unsigned char)password[i] & 0xc0) != 0x80;
    }
    if (points < PASSWORD_MIN || n > PASSWORD_MAX) {
        api_error(ex, 400, "password", "a password has %d to %d characters", PASSWORD_MIN,
                  PASSWORD_MAX);
        return false;
    }
    return true;
}

static bool may_sign_up(const struct api_call *call, struct signup *s, const char *invite,
                        const char *setup)
{
    const struct config *config = call->api->node->config;
    char code[SEAL_CODE_SIZE];
    seal_code(&call->api->seal, "setup", "", code);
    s->first = setup[0] != '\0' && strlen(setup) == strlen(code) &&
               sodium_memcmp(setup, code, strlen(code)) == 0;
    s->invited = invite[0] != '\0' && !s->first;
    account_secret_hash(invite, s->invite);
    if (setup[0] != '\0' && !s->first) {
        session_refuse(call->api, call->ex, "setup", "setup_code",
                       "wrong setup code: see `weir user setup-code`");
        return false;
    }
    if (s->first && accounts_founded(call->api->node->views) != WEIR_ENOTFOUND) {
        api_error(call->ex, 403, "setup_code", "the setup code was used; ask an operator");
        return false;
    }
    if (s->first || s->invited || config->accounts_signup == CONFIG_SIGNUP_OPEN ||
        (s->known && config->accounts_signup == CONFIG_SIGNUP_PROVIDER)) {
        return true;
    }
    api_error(call->ex, 403, "closed",
              config->accounts_signup == CONFIG_SIGNUP_INVITATION
                  ? "signing up here needs an invitation"
              : config->accounts_signup == CONFIG_SIGNUP_PROVIDER
                  ? "log in with this site's OpenID provider first"
                  : "this site's operator creates all accounts");
    return false;
}

static bool is_free(const struct api_call *call, const struct signup *s)
{
    struct account_user u;
    struct views *views = call->api->node->views;
    uint32_t partition = views_partition(views, VIEW_ACCOUNTS, s->name);
    int rc = accounts_user(views, s->name, &u);
    if (rc == 0) {
        api_error(call->ex, 409, "exists", "the name %s is taken", s->name);
    } else if (rc != WEIR_ENOTFOUND) {
        api_failed(call->ex, rc, "user");
    } else if (api_name_is_reserved(s->name)) {
        api_error(call->ex, 400, "reserved", "the name %s is not available", s->name);
    } else if (views_rules(views, VIEW_ACCOUNTS, partition) < VIEW_RULES_3 ||
               views_partitions(views, VIEW_PRIVATE) == 0) {
        api_error(call->ex, 503, "unavailable",
                  "people can sign up once all nodes run this version");
    } else {
        return true;
    }
    return false;
}

/* True for a person with an account at the provider, but none here, who sets no password. */
static bool is_from_provider(const struct api_call *call, const json_t *body,
                             struct oidc_person *ret_person)
{
    struct account_user u;
    const struct http_exchange *ex = call->ex;
    if (json_object_get(body, "password") == NULL &&
        node_same_origin(http_header(ex, "origin"), http_header(ex, "host")) &&
        oidc_person(call->api, ex, ret_person) &&
        identity_user(call->api, ret_person->identity, &u) == WEIR_ENOTFOUND) {
        return true;
    }
    memset(ret_person, 0, sizeof(*ret_person));
    return false;
}

static bool take_request(const struct api_call *call, json_t *body, struct signup *s)
{
    const char *name = NULL, *password = NULL, *display = NULL, *email = NULL, *invite = NULL,
               *setup = NULL;
    struct http_exchange *ex = call->ex;
    s->known = is_from_provider(call, body, &s->person);
    if (!api_string(ex, body, "name", NULL, &name) ||
        !api_string(ex, body, "password", s->known ? "" : NULL, &password) ||
        !api_string(ex, body, "display_name", name, &display) ||
        !api_string(ex, body, "email", s->person.email, &email) ||
        !api_string(ex, body, "invitation", "", &invite) ||
        !api_string(ex, body, "setup_code", "", &setup)) {
        return false;
    }
    api_name_take(name, s->name);
    display += strspn(display, " \t\r\n@");
    (void)snprintf(s->display_name, sizeof(s->display_name), "%.*s",
                   (int)strcspn(display, " \t\r\n"), display);
    if (s->name[0] == '\0' || strcasecmp(s->name, s->display_name) != 0) {
        api_error(ex, 400, "name",
                  "a name has 2 to 25 of the letters a to z, digits and _; the display name may "
                  "only differ in capitals");
        return false;
    }
    if ((!s->known && !api_password_good(ex, password)) ||
        (email[0] != '\0' && !email_good(ex, email)) || !may_sign_up(call, s, invite, setup) ||
        !is_free(call, s)) {
        return false;
    }
    (void)snprintf(s->email, sizeof(s->email), "%s", email);
    (void)snprintf(s->job.password, sizeof(s->job.password), "%s", password);
    return true;
}

static void post_signup(const struct api_call *call)
{
    struct api *api = call->api;
    json_t *body = api_is_elsewhere(call->ex) ? NULL : api_body(call->ex);
    struct signup *s = body == NULL || api->stopping || api->n_pending >= API_PENDING_MAX
                           ? NULL
                           : calloc(1, sizeof(*s));
    if (s == NULL) {
        if (body != NULL) {
            api_failed(call->ex, WEIR_EBUSY, "sign-up");
        }
        json_decref(body);
        return;
    }
    api->n_pending++;
    s->api = api;
    s->job.data = s;
    bool good = take_request(call, body, s);
    json_decref(body);
    if (!good) {
        signup_free(s);
        return;
    }
    (void)snprintf(s->credential, sizeof(s->credential), "%012llx",
                   (unsigned long long)(env_random_u64(api->node->env) >> 16));
    s->ex = call->ex;
    http_on_abort(call->ex, on_gone, s);
    start(s);
}

/* --- Invitations --- */

static void invited(struct api_request *req, enum verdict verdict)
{
    if (verdict == VERDICT_OK || verdict == VERDICT_EXISTS) {
        api_reply(req->ex, 201, api_take_answer(req));
    } else {
        api_rejected(req->ex, verdict, "invitation");
    }
}

static void post_invitation(const struct api_call *call)
{
    uint32_t days = 7;
    uint8_t random[16], hash[ACCOUNT_HASH_SIZE];
    char code[2 * sizeof(random) + 1], key[ACCOUNT_INVITE_KEY];
    Weir__InviteCreate m = WEIR__INVITE_CREATE__INIT;
    Weir__AccountsRecord r = WEIR__ACCOUNTS_RECORD__INIT;
    json_t *body = api_body(call->ex);
    bool good = body != NULL && api_uint(call->ex, body, "days", days, &days);
    if (good && (days == 0 || days > 365)) {
        api_error(call->ex, 400, "malformed", "days: 1 to 365 were expected");
        good = false;
    }
    json_decref(body);
    struct api_request *req = good ? api_request_new(call->api, call->ex) : NULL;
    if (req == NULL) {
        return;
    }
    env_random(call->api->node->env, random, sizeof(random));
    sodium_bin2hex(code, sizeof(code), random, sizeof(random));
    account_secret_hash(code, hash);
    account_invite_key(hash, key);
    m.hash.data = hash;
    m.hash.len = sizeof(hash);
    m.by = message_text(call->who.user);
    m.expires_ms = env_wall_ms(call->api->node->env) + days * DAY_MS;
    r.body_case = WEIR__ACCOUNTS_RECORD__BODY_INVITE_CREATE;
    r.invite_create = &m;
    req->answer =
        json_pack("{s:s, s:I}", "invitation", code, "expires_ms", (json_int_t)m.expires_ms);
    api_submit(req, VIEW_ACCOUNTS, key, &r.base, invited);
}

static void get_setup(const struct api_call *call)
{
    char code[SEAL_CODE_SIZE];
    seal_code(&call->api->seal, "setup", "", code);
    api_reply(call->ex, 200, json_pack("{s:s}", "setup_code", code));
}

const struct api_endpoint api_signup[] = {
    {"POST", "/api/signup", API_ANYONE, post_signup,
     "name, password?, display_name?, email?, invitation?, setup_code?",
     "creates an account and logs in; with the setup code, the first one becomes the operator"},
    {"POST", "/api/admin/invitations", API_OPERATOR, post_invitation, "days?",
     "a code that lets one person sign up"},
    {"GET", "/api/admin/setup", API_OPERATOR, get_setup, "", "the setup code of a new cluster"},
    {0},
};
