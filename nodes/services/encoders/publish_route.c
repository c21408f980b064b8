#include "nodes/services/encoders/publish_route.h"

#include "nodes/services/forwarding/forward.h"
#include "nodes/upstream/forward/tunnel.h"

int publish_route_add(const struct node *node, http_handler handler, void *data, struct error *err)
{
    const struct http_route route = {.method = "GET",
                                     .websocket = true,
                                     .path = TUNNEL_PUBLISH_PATH,
                                     .handler = handler,
                                     .data = data};
    return node_routes(node, &route, 1, err);
}

static void on_request(void *node, struct http_exchange *ex)
{
    home_forward_to_ingest(node, ex);
}

int publish_route_forward(struct node *node, struct error *err)
{
    return publish_route_add(node, on_request, node, err);
}
