/* The addresses of this site. */
#ifndef NODES_API_SITE_H
#define NODES_API_SITE_H

#include <jansson.h>

#include "nodes/api/request.h"

/* Of its pages, from the configuration: requests can lie about it. */
void site_url(const struct node *node, char ret_url[CONFIG_URL_MAX]);
/* Where a provider sends this request's browser back to. Without a configured address, it is the
 * one that a trusted proxy has reported. Never for links that others get. */
void site_return_url(const struct api_request *req, char ret_url[CONFIG_URL_MAX]);
/* The same for a payment provider, but a browser returns to its page's address in two cases: the
 * page is that of a relay of this site, or no address is configured and the page has the scheme and
 * host of this request. Its cookie may be valid only there. */
void site_buyer_url(const struct api_request *req, char ret_url[CONFIG_URL_MAX]);

#endif
