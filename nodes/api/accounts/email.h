/* E-mail addresses of users. */
#ifndef NODES_API_ACCOUNTS_EMAIL_H
#define NODES_API_ACCOUNTS_EMAIL_H

#include "nodes/api/limits.h"
#include "nodes/api/request.h"

#define EMAIL_MAX 254

/* Pure. */
bool email_is_address(const char *text);
/* Answers 400 unless it is an address or "". */
void email_check(struct api_request *req, const char *address);
/* Stores the first address of req->user. Unless it is verified, a mail asks for a confirmation. */
bool email_set(struct api_request *req, const char *address, bool verified);
/* Erases the addresses of req->user. */
bool email_erase(struct api_request *req);
/* Counts a mail to this address, and one of the client. */
void email_start_limit(struct api_request *req, enum api_limit limit, const char *address);
/* The members email, verified and confirmed_email. */
json_t *email_json(struct api_request *req);
/* The address that gets the user's mails: a new one replaces it only once it is verified. False,
 * and "": there is no verified one. */
bool email_verified(struct api *api, const struct account_user *user,
                    char ret_address[EMAIL_MAX + 1]);

#endif
