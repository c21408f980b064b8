/* Which account belongs to a person of the OpenID provider. Two records in the topic `private` link
 * them, one under the name of each. Loop thread. */
#ifndef NODES_API_ACCOUNTS_IDENTITY_H
#define NODES_API_ACCOUNTS_IDENTITY_H

#include "nodes/api/request.h"
#include "views/accounts/accounts.h"

#define IDENTITY_SIZE 42

/* The name for a person: nobody can tell from it who it is. Pure. */
void identity_make(const struct seal *seal, const char *issuer, const char *subject,
                   char ret_identity[IDENTITY_SIZE]);
/* WEIR_ENOTFOUND: no account, or a deleted one. */
int identity_user(struct api *api, const char *identity, struct account_user *ret_user);
/* False: the account has none. */
bool identity_of(struct api *api, const struct account_user *user,
                 char ret_identity[IDENTITY_SIZE]);
/* Links req->user with the person. Each has one partner. */
bool identity_link(struct api_request *req, const char *identity);
/* Erases the link of req->user, if there is one. */
bool identity_erase(struct api_request *req);

#endif
