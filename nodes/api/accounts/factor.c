#include "nodes/api/accounts/factor.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "net/totp.h"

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

/* False: it is wrong. */
static bool use_code(struct api_request *req, Weir__PrivateFactor *f, const char *code)
{
    f->last_step = step_of(req->api, f, code);
    f->confirmed = true;
    if (f->last_step != 0) {
        api_put_personal(req, &f->base);
    }
    return f->last_step != 0;
}

enum factor_result factor_check(struct api_request *req, const char *code)
{
    Weir__PrivateFactor *f = factor_of(req);
    if (f == NULL || !f->confirmed) {
        return FACTOR_PASSED;
    }
    if (code[0] == '\0') {
        return FACTOR_MISSING;
    }
    return use_code(req, f, code) ? FACTOR_PASSED : FACTOR_WRONG;
}

/* --- Endpoints --- */

static void post_factor(struct api_request *req)
{
    uint8_t secret[SECRET_BYTES];
    char text[BASE32_SIZE];
    struct bytes sealed;
    Weir__PrivateFactor f = WEIR__PRIVATE_FACTOR__INIT;
    if (api_find_self(req) && factor_is_on(req)) {
        api_error(req, 409, "exists", "remove the present second factor first");
    }
    env_random(req->node->env, secret, sizeof(secret));
    base32(secret, text);
    api_prepare(req, 201,
                json_pack("{s:s, s:o}", "secret", text, "url",
                          json_sprintf("otpauth://totp/Weir:%s?secret=%s&issuer=Weir",
                                       req->user.name, text)));
    bytes_init(&sealed, 256);
    seal_put(&req->api->seal, secret, sizeof(secret), &sealed);
    f.secret = (ProtobufCBinaryData){sealed.len, sealed.data};
    if (api_check(req, bytes_error(&sealed), "second factor")) {
        api_put_personal(req, &f.base);
    }
    bytes_close(&sealed);
    sodium_memzero(secret, sizeof(secret));
}

static void post_confirm(struct api_request *req)
{
    const char *code = api_text(req, "code", NULL);
    Weir__PrivateFactor *f = api_find_self(req) ? factor_of(req) : NULL;
    api_prepare(req, 201, json_pack("{s:b}", "enabled", 1));
    if (f == NULL) {
        api_error(req, 404, "not_found", "create a second factor first");
    } else if (!use_code(req, f, code)) {
        api_error(req, 400, "wrong_code", "this code is wrong: check the clock of your phone");
    }
}

static void erase_factor(struct api_request *req)
{
    api_prepare(req, 201, json_pack("{s:b}", "enabled", 0));
    api_erase_personal(req, PRIVATE_BODY(FACTOR));
}

static void delete_factor(struct api_request *req)
{
    const char *code = api_text(req, "code", "");
    enum factor_result result = api_find_self(req) ? factor_check(req, code) : FACTOR_PASSED;
    if (result != FACTOR_PASSED) {
        api_error(req, 400, result == FACTOR_WRONG ? "wrong_code" : "code_required",
                  "enter the present code of your authenticator app");
    }
    API_STEPS(req, erase_factor);
}

const struct endpoint api_factor[] = {
    API_ROW("POST", "/api/me/factor", API_USER, post_factor, "",
            "a secret for an authenticator app; it counts once confirmed"),
    API_ROW("POST", "/api/me/factor/confirm", API_USER, post_confirm, "code",
            "log-ins need a code from now on"),
    API_ROW("DELETE", "/api/me/factor", API_USER, delete_factor, "code?",
            "removes the second factor; needs its present code"),
    {0},
};
