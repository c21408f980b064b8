#include "nodes/api/accounts/email.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "base/address.h"
#include "nodes/api/accounts/session.h"
#include "nodes/api/record.h"
#include "views/accounts/private.h"

#define VERIFY_MINUTES (3 * 24 * 60)
#define CONTENT_MAX    4096

bool email_is_address(const char *address)
{
    const char *at = strchr(address, '@');
    size_t n = strlen(address);
    bool good = at != NULL && at != address && strchr(at + 1, '@') == NULL &&
                strchr(at + 1, '.') != NULL && at[1] != '.' && address[n - 1] != '.' &&
                n <= EMAIL_MAX && strpbrk(address, " \t\r\n<>()[]\\,;:\"") == NULL;
    for (size_t i = 0; i < n; i++) {
        good = good && (unsigned char)address[i] > 32 && address[i] != 127;
    }
    return good;
}

bool email_good(struct http_exchange *ex, const char *address)
{
    bool good = email_is_address(address);
    if (!good) {
        api_error(ex, 400, "email", "an e-mail address looks like alice@example.org");
    }
    return good;
}

void site_url(const struct node *node, char ret_url[CONFIG_URL_MAX])
{
    const struct config_node *self = node->self;
    bool https = self->https.port != 0;
    if (self->public_url[0] != '\0') {
        (void)snprintf(ret_url, CONFIG_URL_MAX, "%s", self->public_url);
    } else {
        (void)snprintf(ret_url, CONFIG_URL_MAX, "%s://%s", https ? "https" : "http",
                       https ? ADDRESS_TEXT(self->https.host, self->https.port)
                             : ADDRESS_TEXT(self->http.host, self->http.port));
    }
}

/* --- Links --- */

static void link_code(const struct api *api, const char *purpose, const char *name,
                      const char *state, long long expires_s, char ret[SEAL_CODE_SIZE])
{
    char text[NAME_LEN_MAX + 512];
    (void)snprintf(text, sizeof(text), "%s|%lld|%s", name, expires_s, state);
    seal_code(&api->seal, purpose, text, ret);
}

void link_make(struct api *api, const char *purpose, const char *name, const char *state,
               uint32_t minutes, char ret_code[LINK_CODE_MAX])
{
    char code[SEAL_CODE_SIZE];
    long long expires_s = env_wall_ms(api->node->env) / 1000 + 60ll * minutes;
    link_code(api, purpose, name, state, expires_s, code);
    (void)snprintf(ret_code, LINK_CODE_MAX, "%s.%lld.%s", name, expires_s, code);
}

bool link_name(const char *code, char ret_name[NAME_LEN_MAX + 1])
{
    size_t n = strcspn(code, ".");
    if (n > NAME_LEN_MAX || code[n] != '.') {
        return false;
    }
    memcpy(ret_name, code, n);
    ret_name[n] = '\0';
    return name_valid(ret_name);
}

bool link_good(struct api *api, const char *purpose, const char *state, const char *code)
{
    char name[NAME_LEN_MAX + 1], want[SEAL_CODE_SIZE];
    char *end = NULL;
    if (!link_name(code, name)) {
        return false;
    }
    long long expires_s = strtoll(code + strlen(name) + 1, &end, 10);
    link_code(api, purpose, name, state, expires_s, want);
    return *end == '.' && strlen(end + 1) == strlen(want) &&
           sodium_memcmp(end + 1, want, strlen(want)) == 0 &&
           expires_s > env_wall_ms(api->node->env) / 1000;
}

/* --- Mails --- */

struct sending {
    email_cb cb;
    void *data;
};

static void on_queued(void *data, int status, enum verdict verdict)
{
    struct sending *s = data;
    (void)verdict;
    s->cb(s->data, status);
    free(s);
}

int email_send(struct api *api, const char *to, const char *subject, const char *text, email_cb cb,
               void *data)
{
    char id[24];
    struct bytes sealed;
    Weir__PrivateMail m = WEIR__PRIVATE_MAIL__INIT;
    Weir__PrivateRecord r = WEIR__PRIVATE_RECORD__INIT;
    if (api->node->config->mail_server[0] == '\0') {
        return WEIR_ENOTFOUND;
    }
    json_t *json = json_pack("{s:s, s:s, s:s}", "to", to, "subject", subject, "text", text);
    char *content = json != NULL ? json_dumps(json, JSON_COMPACT) : NULL;
    struct sending *s = malloc(sizeof(*s));
    json_decref(json);
    if (content == NULL || s == NULL) {
        free(content);
        free(s);
        return WEIR_ENOMEM;
    }
    *s = (struct sending){cb, data};
    bytes_init(&sealed, CONTENT_MAX);
    seal_put(&api->seal, content, strlen(content), &sealed);
    free(content);
    (void)snprintf(id, sizeof(id), "%016llx", (unsigned long long)env_random_u64(api->node->env));
    m.content.data = sealed.data;
    m.content.len = sealed.len;
    m.created_ms = env_wall_ms(api->node->env);
    r.name = id;
    r.body_case = WEIR__PRIVATE_RECORD__BODY_MAIL;
    r.mail = &m;
    int rc = bytes_error(&sealed);
    rc = rc == 0 ? api_record_private(api, &r, on_queued, s) : rc;
    bytes_close(&sealed);
    if (rc != 0) {
        free(s);
    }
    return rc;
}

/* --- Addresses --- */

struct setting {
    struct api *api;
    char name[NAME_LEN_MAX + 1], address[EMAIL_MAX + 1];
    email_cb cb;
    void *data;
};

static void setting_done(void *data, int status)
{
    struct setting *s = data;
    s->cb(s->data, status == WEIR_ENOTFOUND ? 0 : status); /* without a server none are sent */
    free(s);
}

static void on_stored(void *data, int status, enum verdict verdict)
{
    struct setting *s = data;
    char url[CONFIG_URL_MAX], code[LINK_CODE_MAX], text[1024];
    (void)verdict;
    if (status != 0 || s->address[0] == '\0') {
        setting_done(s, status);
        return;
    }
    site_url(s->api->node, url);
    link_make(s->api, "verify", s->name, s->address, VERIFY_MINUTES, code);
    (void)snprintf(text, sizeof(text),
                   "Hello %s,\n\nplease confirm this e-mail address:\n\n%s/-/verify?code=%s\n\n"
                   "The link works for three days. If you did not ask for it, ignore this mail.\n",
                   s->name, url, code);
    int rc = email_send(s->api, s->address, "Confirm your e-mail address", text, setting_done, s);
    if (rc != 0) {
        setting_done(s, rc);
    }
}

void email_set(struct api *api, const struct account_user *user, const char *address, bool verified,
               email_cb cb, void *data)
{
    char name[ACCOUNT_PRIVATE_NAME];
    struct bytes sealed;
    Weir__PrivateEmail m = WEIR__PRIVATE_EMAIL__INIT;
    Weir__PrivateRecord r = WEIR__PRIVATE_RECORD__INIT;
    struct setting *s = calloc(1, sizeof(*s));
    if (s == NULL) {
        cb(data, WEIR_ENOMEM);
        return;
    }
    *s = (struct setting){.api = api, .cb = cb, .data = data};
    (void)snprintf(s->name, sizeof(s->name), "%s", user->name);
    (void)snprintf(s->address, sizeof(s->address), "%s", verified ? "" : address);
    bytes_init(&sealed, 1024);
    if (address[0] != '\0') {
        seal_put(&api->seal, address, strlen(address), &sealed);
    }
    account_private_name(user->name, user->credential, name);
    m.address.data = sealed.data;
    m.address.len = sealed.len;
    m.verified = verified;
    r.name = name;
    r.body_case = WEIR__PRIVATE_RECORD__BODY_EMAIL;
    r.email = &m;
    int rc = api_record_private(api, &r, on_stored, s);
    bytes_close(&sealed);
    if (rc != 0) {
        setting_done(s, rc);
    }
}

void email_erase(struct api *api, const struct account_user *user, email_cb cb, void *data)
{
    email_set(api, user, "", true, cb, data);
}

bool email_get(struct api *api, const struct account_user *user, char ret_address[EMAIL_MAX + 1],
               bool *ret_verified)
{
    char name[ACCOUNT_PRIVATE_NAME];
    struct bytes text;
    Weir__PrivateRecord *r = NULL;
    account_private_name(user->name, user->credential, name);
    ret_address[0] = '\0';
    *ret_verified = false;
    if (private_get(api->node->views, WEIR__PRIVATE_RECORD__BODY_EMAIL, name, &r) != 0) {
        return false;
    }
    bytes_init(&text, 1024);
    if (seal_open(&api->seal, r->email->address.data, r->email->address.len, &text)) {
        (void)snprintf(ret_address, EMAIL_MAX + 1, "%s", (const char *)text.data);
        *ret_verified = r->email->verified != 0;
    }
    bytes_close(&text);
    weir__private_record__free_unpacked(r, NULL);
    return ret_address[0] != '\0';
}

/* --- Endpoints --- */

static void on_answer(void *data, int status)
{
    struct api_request *req = data;
    if (status != 0) {
        api_failed(req->ex, status, "e-mail");
    } else {
        api_reply(req->ex, 200, api_take_answer(req));
    }
    api_request_free(req);
}

static void post_email(const struct api_call *call)
{
    struct account_user u;
    const char *address = NULL;
    json_t *body = api_body(call->ex);
    int rc = accounts_user(call->api->node->views, call->who.user, &u);
    if (rc != 0) {
        api_failed(call->ex, rc, "user");
    } else if (body != NULL && api_string(call->ex, body, "email", NULL, &address) &&
               (address[0] == '\0' || email_good(call->ex, address))) {
        struct api_request *req = api_request_new(call->api, call->ex);
        if (req != NULL) {
            req->answer = json_pack("{s:s, s:b}", "email", address, "verified", 0);
            api_request_watch(req);
            email_set(call->api, &u, address, address[0] == '\0', on_answer, req);
        }
    }
    json_decref(body);
}

struct verification {
    struct session_fresh fresh;
    struct api_request *req;
    char code[LINK_CODE_MAX];
};

static void on_fresh(void *data, int status)
{
    struct verification *v = data;
    struct api_request *req = v->req;
    struct api *api = req->api;
    struct account_user u;
    char name[NAME_LEN_MAX + 1], address[EMAIL_MAX + 1];
    bool verified = false;
    bool good =
        status == 0 && link_name(v->code, name) && accounts_user(api->node->views, name, &u) == 0 &&
        email_get(api, &u, address, &verified) && link_good(api, "verify", address, v->code);
    free(v);
    if (good) {
        req->answer = json_pack("{s:s, s:b}", "user", name, "verified", 1);
        email_set(api, &u, address, true, on_answer, req);
    } else if (status != 0) {
        on_answer(req, status);
    } else {
        if (req->ex != NULL) {
            http_on_abort(req->ex, NULL, NULL);
            api_error(req->ex, 400, "link", "this link has expired or belongs to another address");
        }
        api_request_free(req);
    }
}

static void post_verify(const struct api_call *call)
{
    const char *code = NULL;
    char name[NAME_LEN_MAX + 1] = "";
    json_t *body = api_body(call->ex);
    struct verification *v = NULL;
    if (body != NULL && api_string(call->ex, body, "code", NULL, &code)) {
        v = calloc(1, sizeof(*v));
        if (v == NULL) {
            api_failed(call->ex, WEIR_ENOMEM, "link");
        } else {
            v->fresh.data = v;
            (void)snprintf(v->code, sizeof(v->code), "%s", code);
            v->req = api_request_new(call->api, call->ex);
        }
        if (!link_name(code, name)) {
            name[0] = '\0';
        }
    }
    json_decref(body);
    if (v == NULL || v->req == NULL) {
        free(v);
        return;
    }
    api_request_watch(v->req);
    session_fresh(call->api, &v->fresh, name, on_fresh);
}

const struct api_endpoint api_email[] = {
    {"POST", "/api/me/email", API_USER, post_email, "email",
     "changes the address and asks it for a confirmation; \"\" removes it"},
    {"POST", "/api/verify", API_ANYONE, post_verify, "code", "confirms an address"},
    {0},
};
