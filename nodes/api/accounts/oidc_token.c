#include <string.h>

#include <sodium.h>

#include "nodes/api/accounts/oidc.h"

#define CLOCK_S   120 /* clocks differ */
#define TOKEN_MAX 16384

static json_t *payload(const char *token)
{
    static unsigned char text[TOKEN_MAX];
    size_t n = 0;
    const char *dot = strchr(token, '.'), *end = dot != NULL ? strchr(dot + 1, '.') : NULL;
    if (end == NULL || sodium_base642bin(text, sizeof(text), dot + 1, (size_t)(end - dot - 1), NULL,
                                         &n, NULL, sodium_base64_VARIANT_URLSAFE_NO_PADDING) != 0) {
        return NULL;
    }
    json_t *claims = json_loadb((const char *)text, n, JSON_REJECT_DUPLICATES, NULL);
    sodium_memzero(text, n);
    return claims;
}

static bool is(const json_t *claims, const char *name, const char *value)
{
    const char *have = json_string_value(json_object_get(claims, name));
    return have != NULL && strcmp(have, value) == 0;
}

static bool is_for(const json_t *claims, const char *client)
{
    const json_t *aud = json_object_get(claims, "aud"), *azp = json_object_get(claims, "azp");
    bool found = is(claims, "aud", client);
    for (size_t i = 0; i < json_array_size(aud); i++) {
        const char *one = json_string_value(json_array_get(aud, i));
        found = found || (one != NULL && strcmp(one, client) == 0);
    }
    return found && (azp == NULL || is(claims, "azp", client));
}

json_t *oidc_claims(const char *token, const struct oidc_expected *expected, struct error *err)
{
    json_t *claims = payload(token);
    const char *subject = json_string_value(json_object_get(claims, "sub"));
    const char *problem = NULL;
    if (!json_is_object(claims)) {
        problem = "it is no JSON Web Token";
    } else if (!is(claims, "iss", expected->issuer)) {
        problem = "it has another issuer than oidc.issuer";
    } else if (!is_for(claims, expected->client)) {
        problem = "it is for another client than oidc.client";
    } else if (!is(claims, "nonce", expected->nonce)) {
        problem = "it belongs to another log-in";
    } else if (json_number_value(json_object_get(claims, "exp")) + CLOCK_S <
               (double)expected->now_s) {
        problem = "it has expired; compare the clocks";
    } else if (subject == NULL || subject[0] == '\0') {
        problem = "it names nobody";
    }
    if (problem != NULL) {
        (void)error_set(err, WEIR_EAUTH, "%s", problem);
        json_decref(claims);
        return NULL;
    }
    return claims;
}
