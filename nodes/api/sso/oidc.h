/* Log-in with an OpenID provider: the authorization code flow with PKCE (OpenID Connect Core 1.0
 * section 3.1, RFC 7636). What a visit needs is sealed in a cookie, so any node can finish it. Loop
 * thread. */
#ifndef NODES_API_SSO_OIDC_H
#define NODES_API_SSO_OIDC_H

#include "nodes/api/accounts/email.h"
#include "nodes/api/accounts/identity.h"
#include "nodes/api/grants/grant.h"

/* A person with an account at the provider, but none here. */
struct oidc_person {
    char identity[IDENTITY_SIZE];
    char email[EMAIL_MAX + 1]; /* confirmed by the provider; "": none */
    struct sso_proof proof;
};
/* False: the request is not from such a person. */
bool oidc_person(struct api_request *req, struct oidc_person *ret_person);

/* What a token of the provider must say. */
struct oidc_expected {
    const char *issuer, *client;
    const char *nonce; /* NULL: it is not from a log-in */
    int64_t now_s;
};
/* The claims of an ID token that came from the provider itself over TLS, so that its signature need
 * not be checked (section 3.1.3.7). NULL: it is not for this log-in; `err` says why. */
json_t *oidc_claims(const char *token, const struct oidc_expected *expected, struct error *err);
/* The same for a logout token, whose signature the caller must check. One is accepted for less than
 * OIDC_LOGOUT_VALID_S, however the clocks differ. */
#define OIDC_LOGOUT_VALID_S 900
json_t *oidc_logout_claims(const char *token, const struct oidc_expected *expected,
                           struct error *err);

#endif
