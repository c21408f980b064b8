#include "nodes/services/forwarding/site_url.h"

#include <stdio.h>

#include "base/address.h"
#include "base/text/strbuf.h"
#include "nodes/services/forwarding/forward.h"
#include "nodes/upstream/to_homes.h"

void request_site_url(const struct node *node, const struct http_exchange *ex,
                      char ret_url[CONFIG_URL_MAX])
{
    const struct config_node *self = node->self;
    const char *public_url = self->public_url[0] != '\0' ? self->public_url : NULL;
    const char *address = NULL;
    if (home_is_forwarded(node, ex)) { /* the links lead to the node that the client has reached */
        public_url = http_header(ex, UPSTREAM_PUBLIC_HEADER);
        address = http_header(ex, UPSTREAM_ADDRESS_HEADER);
    }
    if (node->config->site_url[0] != '\0') {
        (void)snprintf(ret_url, CONFIG_URL_MAX, "%s", node->config->site_url);
        return;
    }
    if ((public_url != NULL && str_copy(ret_url, CONFIG_URL_MAX, public_url)) ||
        http_origin(ex, ret_url, CONFIG_URL_MAX)) {
        return;
    }
    const char *scheme = http_is_secure(ex) ? "https" : "http";
    if (address == NULL || !str_format(ret_url, CONFIG_URL_MAX, "%s://%s", scheme, address)) {
        (void)snprintf(ret_url, CONFIG_URL_MAX, "%s://%s", scheme,
                       ADDRESS_TEXT(self->http.host, self->http.port));
    }
}
