/* Finds a user by a verified e-mail address. The index is in the topic `private`, from rules level
 * 8 on. Loop thread. */
#ifndef NODES_API_ACCOUNTS_MAILBOXES_H
#define NODES_API_ACCOUNTS_MAILBOXES_H

#include "nodes/api/request.h"

/* "": nobody has this address, or several users share it. */
void mailbox_user(struct api *api, const char *address, char ret_user[NAME_LEN_MAX + 1]);
/* Adds or removes the entry of req->user. */
void mailbox_start_set(struct api_request *req, const char *address, bool present);
/* The address without blanks around it, in lower case, and without "+tag" if `bare`. */
void mailbox_normalise(const char *address, bool bare, char *out, size_t size);

/* Adds the addresses that were verified before the index existed. */
struct mailbox_filler;
int mailbox_filler_new(struct api *api, struct mailbox_filler **ret_filler, struct error *err);
void mailbox_filler_free(struct mailbox_filler *filler); /* may be NULL */

#endif
