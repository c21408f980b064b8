#include "nodes/api/accounts/factor.h"
#include "nodes/site/branding.h"

#include <ctype.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/url.h"
#include "net/totp.h"
#include "nodes/api/accounts/password.h"
#include "nodes/api/accounts/session.h"
#include "nodes/api/field_error.h"
#include "nodes/api/limits.h"
#include "nodes/api/staff/staff.h"
#include "nodes/runtime/json/build.h"

#define STEPS_AROUND   1 /* clocks of phones differ */
#define SECRET_BYTES   20
#define RECOVERY_CODES 10
#define RECOVERY_LEN   12 /* 60 bits */
#define CODE_SIZE      32
#define BASE32_SIZE    (SECRET_BYTES * 8 / 5 + 1)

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

/* NULL: none, not even an unconfirmed one. */
static Weir__PrivateFactor *factor_of(struct api_request *req)
{
    Weir__PrivateRecord *r = api_personal(req, PRIVATE_BODY(FACTOR));
    return r != NULL ? r->factor : NULL;
}

bool factor_is_on(struct api_request *req)
{
    const Weir__PrivateFactor *f = factor_of(req);
    return f != NULL && f->confirmed;
}

/* Apps show codes in groups, and some keyboards have Arabic or Persian digits. */
static void parse_code(struct api_request *req, char ret_code[CODE_SIZE])
{
    size_t n = 0;
    for (const uint8_t *at = (const uint8_t *)api_text(req, "code");
         *at != '\0' && n + 1 < CODE_SIZE; at++) {
        bool is_arabic = at[0] == 0xd9 && at[1] >= 0xa0 && at[1] <= 0xa9;
        bool is_persian = at[0] == 0xdb && at[1] >= 0xb0 && at[1] <= 0xb9;
        if (is_arabic || is_persian) {
            ret_code[n++] = (char)('0' + at[1] % 16);
        } else if (*at < 0x80 && isalnum(*at)) {
            ret_code[n++] = (char)toupper(*at);
        }
    }
    ret_code[n] = '\0';
    for (size_t i = 0; n == RECOVERY_LEN && i < n; i++) { /* these have neither 0 nor 1 */
        if (ret_code[i] == '0' || ret_code[i] == '1') {
            ret_code[i] = ret_code[i] == '0' ? 'O' : 'I';
        }
    }
}

/* False: it is none of them. */
static bool use_recovery_code(const struct api *api, Weir__PrivateFactor *f, const char *code)
{
    char hash[SEAL_CODE_SIZE];
    seal_code(&api->seal, "recovery", code, hash);
    for (size_t i = 0; i < f->n_recovery; i++) {
        if (strcmp(f->recovery[i], hash) == 0) {
            free(f->recovery[i]);
            f->recovery[i] = f->recovery[--f->n_recovery];
            return true;
        }
    }
    return false;
}

/* Changes the factor in memory. False: the code is wrong. */
static bool use_code(struct api_request *req, Weir__PrivateFactor *f)
{
    char code[CODE_SIZE];
    parse_code(req, code);
    int64_t step = step_of(req->api, f, code);
    if (step != 0) {
        f->last_step = step;
    }
    return step != 0 || use_recovery_code(req->api, f, code);
}

/* Parallel requests read the factor before either has changed it. */
static bool spend_recovery_code(struct api_request *req)
{
    char code[CODE_SIZE], subject[NAME_LEN_MAX + 1 + CODE_SIZE];
    parse_code(req, code);
    if (strlen(code) != RECOVERY_LEN) {
        return true;
    }
    (void)snprintf(subject, sizeof(subject), "%s %s", req->user.name, code);
    return api_limit_rate(req, LIMIT_RECOVERY_USES, subject, NULL);
}

static void refuse_code(struct api_request *req)
{
    if (req->endpoint->right == API_ANYONE) {
        session_refuse(req, req->user.name, "wrong_code", "this code is wrong or was used");
    } else {
        api_field_error(req, "code", 400, "wrong_code", "this code is wrong or was used");
    }
}

bool factor_require(struct api_request *req)
{
    if (!factor_is_on(req)) {
        return !req->answered;
    }
    if (api_text(req, "code")[0] == '\0') { /* the password is right, so this may be said */
        req->counters = NULL;               /* the log-in is counted when it comes with the code */
        api_error(req, req->endpoint->right == API_ANYONE ? 401 : 400, "code_required",
                  "enter the code of your authenticator app, or a recovery code");
        return false;
    }
    if (!api_limit_rate(req, LIMIT_CODES, req->user.name, NULL)) {
        return false;
    }
    Weir__PrivateFactor *f = factor_of(req);
    if (f == NULL) {
        return !req->answered;
    }
    if (!use_code(req, f)) {
        refuse_code(req);
        return false;
    }
    return api_put_personal(req, &f->base) && spend_recovery_code(req);
}

/* Stores the factor with new recovery codes, and answers with them. */
static void store_with_recovery(struct api_request *req, const Weir__PrivateFactor *old)
{
    Weir__PrivateFactor f = *old;
    char hashes[RECOVERY_CODES][SEAL_CODE_SIZE], *list[RECOVERY_CODES];
    json_t *codes = api_own_json(req, json_array());
    for (unsigned i = 0; i < RECOVERY_CODES; i++) {
        uint8_t random[SECRET_BYTES];
        char code[BASE32_SIZE];
        env_random(req->node->env, random, sizeof(random));
        base32(random, code);
        code[RECOVERY_LEN] = '\0';
        seal_code(&req->api->seal, "recovery", code, hashes[i]);
        list[i] = hashes[i];
        if (json_array_append_new(codes,
                                  json_sprintf("%.4s-%.4s-%.4s", code, code + 4, code + 8)) != 0) {
            (void)api_check(req, WEIR_ENOMEM, "codes");
            return;
        }
    }
    f.confirmed = true;
    f.recovery = list;
    f.n_recovery = RECOVERY_CODES;
    if (api_put_personal(req, &f.base)) {
        api_reply(req, 201,
                  JSON_OBJECT(JSON_FLAG("enabled", true),
                              JSON_TAKE("recovery_codes", json_incref(codes))));
    }
}

/* --- Endpoints --- */

/* For authenticator apps. There, a colon ends the issuer. NULL: out of memory. */
static json_t *factor_url(const struct api_request *req, const char *secret)
{
    char name[SITE_NAME_SIZE];
    (void)site_name(req->node, name);
    for (char *colon = strchr(name, ':'); colon != NULL; colon = strchr(colon, ':')) {
        *colon = ' ';
    }
    char issuer[3 * SITE_NAME_SIZE];
    struct strbuf b = strbuf_over(issuer, sizeof(issuer));
    url_encode(&b, name, "");
    return json_sprintf("otpauth://totp/%s:%s?secret=%s&issuer=%s", issuer, req->user.name, secret,
                        issuer);
}

static void post_factor(struct api_request *req)
{
    uint8_t secret[SECRET_BYTES];
    char text[BASE32_SIZE];
    Weir__PrivateFactor f = WEIR__PRIVATE_FACTOR__INIT;
    if (!proof_require(req, PROOF_RECENT)) {
        return;
    }
    if (factor_is_on(req)) {
        api_error(req, 409, "exists", "remove the present second factor first");
        return;
    }
    env_random(req->node->env, secret, sizeof(secret));
    base32(secret, text);
    f.secret = api_seal(req, secret, sizeof(secret));
    sodium_memzero(secret, sizeof(secret));
    if (api_put_personal(req, &f.base)) {
        api_reply(req, 201,
                  JSON_OBJECT(JSON_TEXT("secret", text), JSON_TAKE("url", factor_url(req, text))));
    }
}

static void confirm_factor(struct api_request *req)
{
    if (!api_limit_rate(req, LIMIT_CODES, req->user.name, NULL)) {
        return;
    }
    Weir__PrivateFactor *f = factor_of(req);
    if (f != NULL && use_code(req, f)) {
        store_with_recovery(req, f);
    } else {
        api_field_error(req, "code", 400, "wrong_code",
                        "this code is wrong: check the clock of your phone");
    }
}

/* Who knows the secret has given a proof for it. */
static void post_confirm(struct api_request *req)
{
    (void)api_text(req, "code");
    const Weir__PrivateFactor *f = api_find_self(req) ? factor_of(req) : NULL;
    if (!api_require_session(req)) {
        return;
    }
    if (f == NULL) {
        api_error(req, 404, "not_found", "create a second factor first");
    } else if (!f->confirmed) {
        confirm_factor(req);
    } else if (factor_require(req)) {
        api_reply(req, 201, JSON_OBJECT(JSON_FLAG("enabled", true)));
    }
}

static void post_recovery(struct api_request *req)
{
    if (!proof_require(req, PROOF_PASSWORD)) {
        return;
    }
    const Weir__PrivateFactor *f = factor_of(req);
    if (f == NULL || !f->confirmed) {
        api_error(req, 404, "not_found", "create a second factor first");
    } else {
        store_with_recovery(req, f);
    }
}

static void erase_and_reply(struct api_request *req, int status)
{
    if (api_clear_personal(req, PRIVATE_BODY(FACTOR))) {
        api_reply(req, status, JSON_OBJECT(JSON_FLAG("enabled", false)));
    }
}

/* Its code is the fresh proof. */
static void delete_factor(struct api_request *req)
{
    if (api_require_session(req) && api_find_self(req) && factor_require(req)) {
        erase_and_reply(req, 201);
    }
}

static void delete_any_factor(struct api_request *req)
{
    if (!proof_find_other(req)) {
        return;
    }
    staff_start_record(req, "remove_factor", req->name, "", "");
    if (api_catch_up(req, VIEW_PRIVATE, NULL)) { /* another node may just have stored it */
        erase_and_reply(req, 200);
    }
}

const struct endpoint api_factor[] = {
    API_ROW("POST", "/api/me/factor", API_USER, AT_ANY, NO_PURGE, post_factor,
            TAKES(OPTIONAL("password", STRING)), "201 FactorSecret",
            "a TOTP secret for two-factor authentication; it applies once confirmed"),
    API_ROW("POST", "/api/me/factor/confirm", API_USER, AT_ANY, NO_PURGE, post_confirm,
            TAKES(REQUIRED("code", STRING)), "201 Factor",
            "turns on two-factor authentication; shows the recovery codes, only now"),
    API_ROW("POST", "/api/me/factor/recovery", API_USER, AT_ANY, NO_PURGE, post_recovery,
            TAKES(OPTIONAL("password", STRING)), "201 Factor", "replaces the recovery codes"),
    API_ROW("DELETE", "/api/me/factor", API_USER, AT_ANY, NO_PURGE, delete_factor,
            TAKES(OPTIONAL("code", STRING)), "201 Factor",
            "turns off two-factor authentication; needs the current code or a recovery code"),
    API_ROW("DELETE", "/api/admin/users/NAME/factor", API_OPERATOR, AT_ANY, NO_PURGE,
            delete_any_factor, TAKES(REASON_FIELD), "Factor",
            "turns off a user's two-factor authentication"),
    {0},
};
