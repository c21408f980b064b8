/* The second factor of req->user: codes of an authenticator app (TOTP, RFC 6238). */
#ifndef NODES_API_ACCOUNTS_FACTOR_H
#define NODES_API_ACCOUNTS_FACTOR_H

#include "nodes/api/request.h"

/* True when log-ins need a code. */
bool factor_is_on(struct api_request *req);

enum factor_result { FACTOR_PASSED, FACTOR_MISSING, FACTOR_WRONG };
/* A user without a factor passes. A right code is marked as used, which the request waits for. */
enum factor_result factor_check(struct api_request *req, const char *code);

#endif
