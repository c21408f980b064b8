/* Requests to the OpenID provider, and what it says about itself. Loop thread. */
#ifndef NODES_API_SSO_PROVIDER_H
#define NODES_API_SSO_PROVIDER_H

#include "nodes/api/request.h"

#define PROVIDER_URL_MAX 1024

/* Its metadata, for an hour. */
struct oidc {
    int64_t until_ms;
    char authorize[PROVIDER_URL_MAX], token[PROVIDER_URL_MAX];
    char userinfo[PROVIDER_URL_MAX], keys_url[PROVIDER_URL_MAX]; /* "": it has none */
    bool has_email, has_profile, has_offline_access;             /* scopes */
    bool posts_secret;
    json_t *keys; /* its JWK Set; NULL: not fetched yet */
    int64_t keys_ms;
};
/* *ret_oidc is NULL without oidc.issuer. WEIR_ECONFIG. */
int oidc_new(const struct config *config, struct oidc **ret_oidc, struct error *err);
void oidc_free(struct oidc *oidc); /* may be NULL */

struct provider_problem {
    const char *reason; /* why its response is of no use; NULL: there is no problem */
    int status;         /* of HTTP, or an error */
};
/* Fetches the metadata, unless this node's copy is current. False: the request is answered, and
 * there is no problem. */
bool provider_load_metadata(struct api_request *req, struct transfer_lane *lane,
                            struct provider_problem *ret_problem);

/* A request to the token endpoint with this site's log-in, for api_fetch. NULL: it was answered. */
struct transfer *provider_token_request(struct api_request *req, struct transfer_lane *lane,
                                        const char *grant_type);
/* `tokens` is the response to that request. False: the provider has no UserInfo endpoint or has
 * given no access token, or the request is answered. */
bool provider_fetch_userinfo(struct api_request *req, struct transfer_lane *lane,
                             const json_t *tokens, struct api_fetched *ret_userinfo);

/* A text in one of its answers; "": there is none. */
const char *provider_text(const json_t *object, const char *name);

#endif
