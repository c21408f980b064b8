/* Tokens of programs and of log-ins. */
#ifndef NODES_API_ACCOUNTS_TOKENS_H
#define NODES_API_ACCOUNTS_TOKENS_H

#include "nodes/api/request.h"

/* Makes the secret, and submits the record. The caller has set the user and the scopes. */
void token_issue(struct api_request *req, Weir__TokenIssue *issue,
                 char ret_token[ACCOUNT_SECRET_MAX]);
void token_revoke(struct api_request *req, const char *user, const uint8_t hash[ACCOUNT_HASH_SIZE]);
/* The tokens of req->user, without their secrets. */
json_t *tokens_json(struct api_request *req);

#endif
