/* The second factor: codes of an authenticator app (TOTP, RFC 6238). Loop thread. */
#ifndef NODES_API_ACCOUNTS_FACTOR_H
#define NODES_API_ACCOUNTS_FACTOR_H

#include "nodes/api/endpoint.h"

/* True when log-ins need a code. */
bool factor_is_on(struct api *api, const struct account_user *user);
/* Checks the code of a user who has a second factor, and marks it as used. `cb` runs now or later
 * with 0; WEIR_ENOTFOUND: a code is needed; WEIR_EAUTH: it is wrong; or the log's error. */
typedef void (*factor_cb)(void *data, int status);
void factor_check(struct api *api, const struct account_user *user, const char *code, factor_cb cb,
                  void *data);

#endif
