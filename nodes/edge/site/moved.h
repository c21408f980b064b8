/* Pages of channels that have taken a new address (views/accounts/addresses.h). The channel's own
 * page is at the address in use. All others, such as those of recordings, stay under its name. Loop
 * thread. */
#ifndef NODES_EDGE_SITE_MOVED_H
#define NODES_EDGE_SITE_MOVED_H

#include "nodes/edge/site/address.h"

/* Replaces an address in `a->channel` by the name of its channel. */
void edge_moved_resolve(const struct node *node, struct edge_address *a);
/* The path at which the page of a resolved address is. */
void edge_moved_path(const struct node *node, const struct edge_address *a,
                     char ret_path[EDGE_ADDRESS_PATH_MAX]);
/* Resolves the address. True: the page is elsewhere, and the request was answered. */
bool edge_moved_redirect(const struct node *node, struct http_exchange *ex, struct edge_address *a);

#endif
