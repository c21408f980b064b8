#include "nodes/services/forwarding/view_guard.h"

#include <string.h>

#include "nodes/services/forwarding/forward.h"
#include "nodes/site/clock.h"
#include "views/accounts/private_complete.h"
#include "views/start/lag.h"

void view_guard_refuse(const struct node *node, struct http_exchange *ex)
{
    static const char json[] = "{\"error\":\"unavailable\",\"message\":\"this node has not caught "
                               "up with the log yet; try again\"}";
    if (home_is_forwarded(node, ex)) {
        home_refuse_misdirected(ex);
    } else {
        http_respond(ex, 503, "application/json", "Cache-Control: no-store\r\n" HTTP_OPEN,
                     http_body_copy(json, strlen(json)));
    }
}

static bool shows_cluster(const struct endpoint *e)
{
    return strcmp(e->method, "GET") == 0 &&
           (strncmp(e->path, "/internal/", strlen("/internal/")) == 0 ||
            strcmp(e->path, "/api/nodes") == 0 || strcmp(e->path, "/api/admin/nodes") == 0 ||
            strcmp(e->path, SITE_CLOCK_PATH) == 0);
}

bool view_guard_blocks(const struct node *node, const struct endpoint *endpoint)
{
    return node->views != NULL && !private_is_complete(node->views) && !shows_cluster(endpoint);
}

bool view_guard_blocks_channel(const struct node *node, const struct endpoint_call *call)
{
    const struct endpoint *e = call->endpoint;
    return node->views != NULL && e->place == AT_HOME && strcmp(e->method, "GET") == 0 &&
           (views_lag_since_start(node->views, VIEW_ACCOUNTS, call->name) ||
            views_lag_since_start(node->views, VIEW_LIFECYCLE, call->name));
}
