/* E-mail addresses of users, and mails to them. A mail is a record, which the node that sends it
 * erases afterwards (mailer.h). So it is sent once, also when the mail server or a node was down.
 * Loop thread. */
#ifndef NODES_API_ACCOUNTS_EMAIL_H
#define NODES_API_ACCOUNTS_EMAIL_H

#include "nodes/api/endpoint.h"

#define EMAIL_MAX 254

/* Pure. */
bool email_is_address(const char *text);
/* False: it was answered with 400. */
bool email_good(struct http_exchange *ex, const char *address);
/* Stores an address. Unless it is verified, a mail asks for a confirmation. cb runs now or later. */
typedef void (*email_cb)(void *data, int status);
void email_set(struct api *api, const struct account_user *user, const char *address, bool verified,
               email_cb cb, void *data);
/* Erases the address. */
void email_erase(struct api *api, const struct account_user *user, email_cb cb, void *data);
/* The user's address; false: none. */
bool email_get(struct api *api, const struct account_user *user, char ret_address[EMAIL_MAX + 1],
               bool *ret_verified);
/* Queues a mail. */
int email_send(struct api *api, const char *to, const char *subject, const char *text, email_cb cb,
               void *data);

/* A link's code: "name.expires.code", for `purpose` and the present `state`, such as an address. */
#define LINK_CODE_MAX 96
void link_make(struct api *api, const char *purpose, const char *name, const char *state,
               uint32_t minutes, char ret_code[LINK_CODE_MAX]);
/* The name in a code; false: it is malformed. */
bool link_name(const char *code, char ret_name[NAME_LEN_MAX + 1]);
/* False: expired, made for another purpose or state, or forged. */
bool link_good(struct api *api, const char *purpose, const char *state, const char *code);
/* The address of this site's pages, from the configuration: requests can lie about it. */
void site_url(const struct node *node, char ret_url[CONFIG_URL_MAX]);

#endif
