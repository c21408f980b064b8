#include <stdlib.h>
#include <string.h>

#include "base/text/affix.h"
#include "net/http/relayed.h"
#include "nodes/runtime/role.h"

static int add(struct http_server *server, const struct http_route *route, struct error *err)
{
    int rv = http_server_route(server, route);
    return rv == 0
               ? 0
               : error_set(err, rv, "route %s %s: %s", route->method, route->path, error_name(rv));
}

int node_routes(const struct node *node, const struct http_route *routes, unsigned n,
                struct error *err)
{
    int rv = 0;
    for (unsigned i = 0; i < n && rv == 0; i++) {
        const struct http_route *route = &routes[i];
        bool is_public = node->internal == NULL || !str_starts_with(route->path, "/internal/");
        rv = is_public ? add(node->http, route, err) : 0;
        if (rv == 0 && node->internal != NULL) {
            rv = add(node->internal, route, err);
        }
    }
    return rv;
}

bool node_is_from_relay(const struct node *node, const struct http_exchange *ex)
{
    return node->relays != NULL && http_is_relayed(ex);
}

int node_http_status(int code)
{
    switch (code) {
    case WEIR_EINVAL:
        return 400;
    case WEIR_ENOTFOUND:
        return 404;
    case WEIR_ETOOBIG:
        return 413;
    case WEIR_EBUSY:
    case WEIR_EUNAVAILABLE:
    case WEIR_ECLOSED:
    case WEIR_ETIMEOUT:
        return 503;
    case WEIR_ENOSPC:
        return 507; /* store/store.h: the other nodes look for it */
    default:
        return 500;
    }
}

uint64_t node_id_parse(const char *text)
{
    return strspn(text, "0123456789abcdefABCDEF") == 16 && strcspn(text, "/") == 16
               ? strtoull(text, NULL, 16)
               : 0;
}
