/* The site's URL for the links in a response, which a home may write for another node. Loop
 * thread. */
#ifndef NODES_SERVICES_FORWARDING_SITE_URL_H
#define NODES_SERVICES_FORWARDING_SITE_URL_H

#include "nodes/runtime/role.h"

/* Scheme, host and port of the site for this client, without a slash: site.url, else cluster.node's
 * `public`, else where the request was sent to. */
void request_site_url(const struct node *node, const struct http_exchange *ex,
                      char ret_url[CONFIG_URL_MAX]);

#endif
