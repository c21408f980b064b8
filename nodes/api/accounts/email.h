/* E-mail addresses of users. */
#ifndef NODES_API_ACCOUNTS_EMAIL_H
#define NODES_API_ACCOUNTS_EMAIL_H

#include "nodes/api/request.h"

#define EMAIL_MAX 254

/* Pure. */
bool email_is_address(const char *text);
/* Answers 400 unless it is an address or "". */
void email_check(struct api_request *req, const char *address);
/* Stores the address of req->user; "" erases it. Unless it is verified, a mail asks for a
 * confirmation. */
void email_set(struct api_request *req, const char *address, bool verified);
/* The user's address; false: none. */
bool email_get(struct api *api, const struct account_user *user, char ret_address[EMAIL_MAX + 1],
               bool *ret_verified);

#endif
