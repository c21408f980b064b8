/* The second factor of req->user: codes of an authenticator app (TOTP, RFC 6238). */
#ifndef NODES_API_ACCOUNTS_FACTOR_H
#define NODES_API_ACCOUNTS_FACTOR_H

#include "nodes/api/request.h"

/* True when log-ins need a code. */
bool factor_is_on(struct api_request *req);

/* Demands the member `code` of a user with a factor. It is the app's present code, or a
 * recovery code; each works once. */
bool factor_require(struct api_request *req);

#endif
