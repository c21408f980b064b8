#include "nodes/api/accounts/factor.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "net/totp.h"
#include "nodes/api/record.h"
#include "views/accounts/private.h"

#define STEPS_AROUND 1 /* clocks of phones differ */
#define SECRET_BYTES 20
#define BASE32_SIZE  (SECRET_BYTES * 8 / 5 + 1)

static void base32(const uint8_t *data, char out[BASE32_SIZE])
{
    static const char digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";
    for (unsigned i = 0; i < SECRET_BYTES * 8 / 5; i++) {
        unsigned bit = i * 5, at = bit / 8;
        unsigned pair = (unsigned)data[at] << 8 | (at + 1 < SECRET_BYTES ? data[at + 1] : 0u);
        out[i] = digits[pair >> (11 - bit % 8) & 31];
    }
    out[BASE32_SIZE - 1] = '\0';
}

/* The step of a valid code that was not used yet; 0: none. */
static int64_t step_of(const struct api *api, const Weir__PrivateFactor *f, const char *code)
{
    struct bytes secret;
    char *end = NULL;
    int64_t now = env_wall_ms(api->node->env) / TOTP_STEP_MS, found = 0;
    unsigned long given = strtoul(code, &end, 10);
    bytes_init(&secret, 256);
    if (strspn(code, "0123456789") == 6 && *end == '\0' &&
        seal_open(&api->seal, f->secret.data, f->secret.len, &secret)) {
        for (int64_t step = now - STEPS_AROUND; step <= now + STEPS_AROUND; step++) {
            found = step > f->last_step && totp_code(secret.data, secret.len, step) == given
                        ? step
                        : found;
        }
    }
    bytes_close(&secret);
    return found;
}

/* --- Checking --- */

struct check {
    factor_cb cb;
    void *data;
};

static void on_used(void *data, int status, enum verdict verdict)
{
    struct check *c = data;
    (void)verdict;
    c->cb(c->data, status);
    free(c);
}

static int mark_used(struct api *api, Weir__PrivateRecord *r, int64_t step, factor_cb cb,
                     void *data)
{
    struct check *c = malloc(sizeof(*c));
    if (c == NULL) {
        return WEIR_ENOMEM;
    }
    *c = (struct check){cb, data};
    r->factor->last_step = step;
    r->factor->confirmed = true;
    int rc = api_record_private(api, r, on_used, c);
    if (rc != 0) {
        free(c);
    }
    return rc;
}

static int read_factor(struct api *api, const struct account_user *user, Weir__PrivateRecord **ret)
{
    char name[ACCOUNT_PRIVATE_NAME];
    account_private_name(user->name, user->credential, name);
    return private_get(api->node->views, WEIR__PRIVATE_RECORD__BODY_FACTOR, name, ret);
}

bool factor_is_on(struct api *api, const struct account_user *user)
{
    Weir__PrivateRecord *r = NULL;
    bool on = read_factor(api, user, &r) == 0 && r->factor->confirmed;
    weir__private_record__free_unpacked(r, NULL);
    return on;
}

void factor_check(struct api *api, const struct account_user *user, const char *code, factor_cb cb,
                  void *data)
{
    Weir__PrivateRecord *r = NULL;
    int rc = read_factor(api, user, &r);
    if (rc == WEIR_ENOTFOUND || (rc == 0 && !r->factor->confirmed)) {
        rc = 0;
    } else if (rc == 0) {
        int64_t step = step_of(api, r->factor, code);
        rc = code[0] == '\0' ? WEIR_ENOTFOUND
             : step == 0     ? WEIR_EAUTH
                             : mark_used(api, r, step, cb, data);
        if (rc == 0) {
            weir__private_record__free_unpacked(r, NULL);
            return;
        }
    }
    weir__private_record__free_unpacked(r, NULL);
    cb(data, rc);
}

/* --- Endpoints --- */

static void factor_made(void *data, int status, enum verdict verdict)
{
    struct api_request *req = data;
    (void)verdict;
    if (status != 0) {
        api_failed(req->ex, status, "second factor");
    } else {
        api_reply(req->ex, 201, api_take_answer(req));
    }
    api_request_free(req);
}

/* Writes the user's record. Owns the answer. */
static void put(const struct api_call *call, const struct account_user *user,
                Weir__PrivateFactor *f, json_t *answer)
{
    char name[ACCOUNT_PRIVATE_NAME];
    Weir__PrivateRecord r = WEIR__PRIVATE_RECORD__INIT;
    struct api_request *req = api_request_new(call->api, call->ex);
    if (req == NULL) {
        json_decref(answer);
        return;
    }
    account_private_name(user->name, user->credential, name);
    r.name = name;
    r.body_case = WEIR__PRIVATE_RECORD__BODY_FACTOR;
    r.factor = f;
    req->answer = answer;
    int rc = api_record_private(call->api, &r, factor_made, req);
    if (rc != 0) {
        factor_made(req, rc, VERDICT_OK);
    } else {
        api_request_watch(req);
    }
}

static bool find_user(const struct api_call *call, struct account_user *ret)
{
    int rc = accounts_user(call->api->node->views, call->who.user, ret);
    if (rc != 0) {
        api_failed(call->ex, rc, "user");
    }
    return rc == 0;
}

static void post_factor(const struct api_call *call)
{
    uint8_t secret[SECRET_BYTES];
    char text[BASE32_SIZE], url[256];
    struct account_user u;
    struct bytes sealed;
    Weir__PrivateRecord *old = NULL;
    Weir__PrivateFactor f = WEIR__PRIVATE_FACTOR__INIT;
    if (!find_user(call, &u)) {
        return;
    }
    int rc = read_factor(call->api, &u, &old);
    bool confirmed = rc == 0 && old->factor->confirmed;
    weir__private_record__free_unpacked(old, NULL);
    if (confirmed) {
        api_error(call->ex, 409, "exists", "remove the present second factor first");
        return;
    }
    env_random(call->api->node->env, secret, sizeof(secret));
    base32(secret, text);
    (void)snprintf(url, sizeof(url), "otpauth://totp/Weir:%s?secret=%s&issuer=Weir", u.name, text);
    bytes_init(&sealed, 256);
    seal_put(&call->api->seal, secret, sizeof(secret), &sealed);
    f.secret.data = sealed.data;
    f.secret.len = sealed.len;
    put(call, &u, &f, json_pack("{s:s, s:s}", "secret", text, "url", url));
    bytes_close(&sealed);
    sodium_memzero(secret, sizeof(secret));
}

static void on_confirmed(void *data, int status)
{
    factor_made(data, status, VERDICT_OK);
}

static void post_confirm(const struct api_call *call)
{
    struct account_user u;
    const char *code = NULL;
    Weir__PrivateRecord *r = NULL;
    json_t *body = api_body(call->ex);
    if (body == NULL || !api_string(call->ex, body, "code", NULL, &code) || !find_user(call, &u)) {
        json_decref(body);
        return;
    }
    int rc = read_factor(call->api, &u, &r);
    int64_t step = rc == 0 ? step_of(call->api, r->factor, code) : 0;
    json_decref(body);
    if (rc != 0) {
        api_error(call->ex, 404, "not_found", "create a second factor first");
    } else if (step == 0) {
        api_error(call->ex, 400, "wrong_code", "this code is wrong: check the clock of your phone");
    } else {
        struct api_request *req = api_request_new(call->api, call->ex);
        if (req != NULL) {
            req->answer = json_pack("{s:b}", "enabled", 1);
            rc = mark_used(call->api, r, step, on_confirmed, req);
            if (rc != 0) {
                on_confirmed(req, rc);
            } else {
                api_request_watch(req);
            }
        }
    }
    weir__private_record__free_unpacked(r, NULL);
}

/* The code was right, or there is no second factor. */
static void on_may_remove(void *data, int status)
{
    struct api_request *req = data;
    struct account_user u;
    char name[ACCOUNT_PRIVATE_NAME];
    Weir__PrivateFactor none = WEIR__PRIVATE_FACTOR__INIT;
    Weir__PrivateRecord r = WEIR__PRIVATE_RECORD__INIT;
    status = status == 0 ? accounts_user(req->api->node->views, req->user, &u) : status;
    if (status == 0) {
        account_private_name(u.name, u.credential, name);
        r.name = name;
        r.body_case = WEIR__PRIVATE_RECORD__BODY_FACTOR;
        r.factor = &none;
        status = api_record_private(req->api, &r, factor_made, req);
    }
    if (status == 0) {
        return;
    }
    if (status == WEIR_ENOTFOUND || status == WEIR_EAUTH) {
        api_error(req->ex, 400, status == WEIR_EAUTH ? "wrong_code" : "code_required",
                  "enter the present code of your authenticator app");
    } else {
        api_failed(req->ex, status, "second factor");
    }
    api_request_free(req);
}

static void delete_factor(const struct api_call *call)
{
    struct account_user u;
    const char *code = NULL;
    json_t *body = api_body(call->ex);
    struct api_request *req =
        body != NULL && api_string(call->ex, body, "code", "", &code) && find_user(call, &u)
            ? api_request_new(call->api, call->ex)
            : NULL;
    if (req != NULL) {
        (void)snprintf(req->user, sizeof(req->user), "%s", u.name);
        req->answer = json_pack("{s:b}", "enabled", 0);
        api_request_watch(req);
        factor_check(call->api, &u, code, on_may_remove, req);
    }
    json_decref(body);
}

const struct api_endpoint api_factor[] = {
    {"POST", "/api/me/factor", API_USER, post_factor, "",
     "a secret for an authenticator app; it counts once confirmed"},
    {"POST", "/api/me/factor/confirm", API_USER, post_confirm, "code",
     "log-ins need a code from now on"},
    {"DELETE", "/api/me/factor", API_USER, delete_factor, "code?",
     "removes the second factor; needs its present code"},
    {0},
};
