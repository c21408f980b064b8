/* Stops a user's mails about live channels with one click, without a log-in (RFC 8058). */
#ifndef NODES_API_NOTIFY_UNSUBSCRIBE_H
#define NODES_API_NOTIFY_UNSUBSCRIBE_H

#include "nodes/api/accounts/link.h"

/* A mail program posts to this address. */
void unsubscribe_url(struct api *api, const char *user, char ret_url[LINK_URL_MAX]);

#endif
