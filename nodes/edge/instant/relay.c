/* The route of instant mode at a relay. A node has it in edge.c. */
#include <stdlib.h>

#include "base/admission.h"
#include "nodes/edge/edge.h"
#include "nodes/edge/instant/instant.h"
#include "nodes/upstream/upstream.h"

struct part {
    struct node *node;
    struct instant *instant;
    struct upstream_listener listener;
};

static void serve(void *data, struct http_exchange *ex)
{
    const struct part *p = data;
    struct edge_path path;
    if (!edge_path_parse(http_path(ex), &path) || path.target != EDGE_INSTANT) {
        edge_error(ex, 404, "no such resource\n");
    } else if (!upstream_is_confirmed(p->node->upstream)) {
        edge_error(ex, 503, "this relay is cut off from the cluster; try another one\n");
    } else {
        instant_request(p->instant, ex, &path);
    }
}

static void on_drain(void *instant)
{
    instant_dismiss_due(instant);
}

static int start(struct node *node, void **ret_state, struct error *err)
{
    struct part *p = malloc(sizeof(*p));
    if (p == NULL) {
        return error_set(err, WEIR_ENOMEM, "instant mode: out of memory");
    }
    const struct http_route route = {.method = "GET",
                                     .websocket = true,
                                     .path = "/hls/",
                                     .prefix = true,
                                     .handler = serve,
                                     .data = p};
    int rc = http_server_route(node->http, &route);
    *p = (struct part){.node = node, .instant = rc == 0 ? instant_new(node) : NULL};
    if (p->instant == NULL) {
        free(p); /* the relay ends before it serves a request */
        return error_set(err, WEIR_ENOMEM, "instant mode: out of memory");
    }
    p->listener = (struct upstream_listener){.data = p->instant, .drain = on_drain};
    upstream_listen(node->upstream, &p->listener);
    admission_add_metrics(INSTANT_PORT);
    *ret_state = p;
    return 0;
}

static void stop(void *state, void (*cb)(void *data), void *data)
{
    struct part *p = state;
    struct instant *instant = p->instant;
    upstream_unlisten(&p->listener);
    free(p);
    instant_free(instant, cb, data);
}

const struct role relay_instant = {.name = "instant", .start = start, .stop = stop};
