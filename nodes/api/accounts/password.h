/* The password of req->user. The request waits for the hasher (hasher.h). */
#ifndef NODES_API_ACCOUNTS_PASSWORD_H
#define NODES_API_ACCOUNTS_PASSWORD_H

#include "nodes/api/accounts/hasher.h"
#include "nodes/api/request.h"

#define PASSWORD_LIMITS .min = PASSWORD_MIN, .max = PASSWORD_MAX, .code = "password", DEFERRED

/* Answers 400 if it can't be a new password. */
void password_check(struct api_request *req);
/* The stored hash; "": none. It belongs to the request. */
const char *password_hash_of(struct api_request *req);
/* False also for a stored one that does not count, because the SSO provider manages the account. */
bool password_is_in_use(struct api_request *req);
/* A wrong password is refused with this text (session_refuse). No password fits the hash "". */
bool password_verify(struct api_request *req, const char *hash, const char *password,
                     const char *refusal);
enum proof {
    PROOF_RECENT,   /* the password, or a log-in in the last minutes */
    PROOF_PASSWORD, /* the same, but a user with a password must send it */
};
/* For changes that could take the account from its user: refuses tokens, and demands a fresh proof.
 * The password is the member `password`. Sets req->user. */
bool proof_require(struct api_request *req, enum proof proof);
/* The same as api_find_user for req->name, but refuses an operator's own account: the requests for
 * it demand a proof. */
bool proof_find_other(struct api_request *req);
bool password_store(struct api_request *req, const char *password);

#endif
