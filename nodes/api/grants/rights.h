/* Gives a user the roles and groups that the provider's claims stand for (rules.h). Loop thread. */
#ifndef NODES_API_GRANTS_RIGHTS_H
#define NODES_API_GRANTS_RIGHTS_H

#include "nodes/api/request.h"

/* The author of such a role. No user has this name. */
#define SSO_AUTHOR "SSO"

enum sso_source { SSO_ID_TOKEN = 1, SSO_USERINFO = 2 }; /* bits */

/* Collects the values of an ID token and of the UserInfo endpoint. */
struct sso_claims {
    json_t *values;                    /* belongs to the request */
    uint64_t in_id_token, in_userinfo; /* which of oidc.claims were there */
    unsigned sources;                  /* those that were read */
    bool is_whole;                     /* no source has failed */
};
void sso_claims_add(struct api_request *req, struct sso_claims *claims, enum sso_source source,
                    const json_t *object);
/* The sources that had a claim which the other one lacked. */
unsigned sso_claims_sole_sources(const struct sso_claims *claims);
/* NULL: they are unknown. Providers omit an empty claim, but a failure must take no right away.
 * Nor must the absence of one of the `needed` sources. */
json_t *sso_claims_values(const struct sso_claims *claims, unsigned needed);

/* Submits what differs for req->user. Roles that a person has given stay. `values` NULL: nothing
 * changes. */
void sso_rights_start_apply(struct api_request *req, const json_t *values);

#endif
