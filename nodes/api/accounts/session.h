/* Log-ins. */
#ifndef NODES_API_ACCOUNTS_SESSION_H
#define NODES_API_ACCOUNTS_SESSION_H

#include "nodes/api/accounts/device.h"
#include "nodes/api/request.h"

#define SESSION_LOGINS_HELP "Attempts to log in. Failed: the fault of this site or its provider."

#define SESSION_DAYS 30
/* The second scope of a session that another one has approved. It never counts as a recent log-in,
 * or an old session could make itself a proof (password.h). */
#define SESSION_APPROVED "approved"

/* Starts a log-in of req->user, and answers with the cookie. Status 303 shows the account. */
void session_start(struct api_request *req, int status);
/* The same with more response fields, which may be NULL, and the SSO provider's `sid`, which may be
 * "". Both belong to the request. */
void session_start_with(struct api_request *req, int status, json_t *fields,
                        const char *sso_session);
/* Issues a session of req->user on the word of another one. Returns its token, which belongs to the
 * request. NULL: the request is answered. */
const char *session_issue_approved(struct api_request *req, const struct account_token *approver,
                                   struct device device);
/* Answers with the cookie of that token. */
void session_reply_started(struct api_request *req, const char *token);
/* Answers, and deletes the cookie. */
void session_reply_ended(struct api_request *req, int status, json_t *answer);
/* Ends all log-ins of the user. */
bool sessions_end(struct api_request *req, const char *user, bool tokens_too);
void sessions_start_end(struct api_request *req, const char *user, bool tokens_too);
/* True when this request gets cookies with COOKIE_HOST_PREFIX (nodes/runtime/cookie.h). */
bool session_uses_host_cookies(const struct api_request *req);
/* Waits, and then answers 401. The delay grows with the failures of the address and the account. */
void session_refuse(struct api_request *req, const char *account, const char *code,
                    const char *text);
/* Waits until this node knows everything that was acknowledged about the account, so that an old
 * password fails at once. */
bool session_catch_up(struct api_request *req, const char *user);
/* The same for the member `name`, which may be a verified e-mail address. Sets req->name; "":
 * nobody. */
bool session_find_account(struct api_request *req);
/* Checks the members `name`, `password` and `code` as a log-in does, but starts none, and accepts a
 * suspended user. Sets req->user. */
bool session_check_credentials(struct api_request *req);

#endif
