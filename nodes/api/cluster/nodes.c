/* The state of all nodes, each asked by the one that answers. */
#include <stdlib.h>

#include "nodes/api/cluster/ask.h"
#include "nodes/api/cluster/quorum.h"
#include "nodes/api/cluster/state.h"
#include "nodes/api/endpoint.h"

struct nodes_request;
struct row {
    struct nodes_request *req;
    struct nodes_ask ask;
    json_t *node;
};

struct nodes_request {
    struct api *api;
    struct http_exchange *ex; /* NULL once the client has disconnected */
    unsigned n_open, n_rows;
    struct row rows[CONFIG_NODES_MAX];
    unsigned partitions, with_quorum;
};

static void on_abort(void *data, struct http_exchange *ex)
{
    struct nodes_request *req = data;
    (void)ex;
    req->ex = NULL;
}

/* An answer has come, or never will. */
static void answered(struct nodes_request *req)
{
    if (--req->n_open > 0) {
        return;
    }
    json_t *list = json_array();
    for (unsigned i = 0; i < req->n_rows; i++) {
        (void)json_array_append_new(list, req->rows[i].node);
    }
    api_reply(req->ex, 200,
              json_pack("{s:o, s:{s:i, s:i}}", "nodes", list, "partitions", "total",
                        (int)req->partitions, "with_quorum", (int)req->with_quorum));
    free(req);
}

/* Owns `state`. */
static void node_is_up(struct row *row, json_t *state)
{
    (void)json_object_set_new(row->node, "up", json_true());
    (void)json_object_update(row->node, state);
    json_decref(state);
}

static void on_state(struct nodes_ask *ask, int status, struct http_body *body)
{
    struct row *row = ask->data;
    json_t *state = status == 200 ? json_loadb((const char *)body->data, body->len, 0, NULL) : NULL;
    if (state != NULL) {
        node_is_up(row, state);
    } else {
        (void)json_object_set_new(row->node, "up", json_boolean(status > 0));
        (void)json_object_set_new(row->node, "problem", json_string(nodes_ask_reason(status)));
    }
    answered(row->req);
}

static void add_row(struct nodes_request *req, const struct config_node *n)
{
    struct row *row = &req->rows[req->n_rows++];
    row->req = req;
    row->node = json_pack("{s:s, s:b, s:n, s:n, s:i, s:i, s:n, s:n, s:n, s:n, s:n}", "name",
                          n->name, "up", 0, "version", "started_ms", "streams", 0, "viewers", 0,
                          "load", "disk_bytes", "disk_free_bytes", "full_in_days", "problem");
    if (n->id == req->api->node->self->id) {
        node_is_up(row, nodes_state(req->api->node));
        return;
    }
    row->ask.data = row;
    int rc = nodes_ask(req->api, n, NODES_STATE_PATH, &row->ask, on_state);
    if (rc == 0) {
        req->n_open++;
    } else {
        (void)json_object_set_new(row->node, "problem", json_string(nodes_ask_reason(rc)));
    }
}

static void on_quorum(void *data, unsigned total, unsigned with_quorum)
{
    struct nodes_request *req = data;
    struct api *api = req->api;
    req->partitions = total;
    req->with_quorum = with_quorum;
    answered(req);
    api->n_pending--;
    api_maybe_stopped(api);
}

static void get_nodes(const struct api_call *call)
{
    const struct config *config = call->api->node->config;
    struct nodes_request *req = calloc(1, sizeof(*req));
    if (req == NULL || nodes_quorum(call->api->node, on_quorum, req) != 0) {
        free(req);
        api_failed(call->ex, WEIR_ENOMEM, "nodes");
        return;
    }
    call->api->n_pending++;
    req->n_open = 1;
    req->api = call->api;
    req->ex = call->ex;
    for (uint32_t i = 0; i < config->n_nodes; i++) {
        if (config->nodes[i].standing != CONFIG_NODE_GONE) {
            add_row(req, &config->nodes[i]);
        }
    }
    http_on_abort(call->ex, on_abort, req);
}

static void get_state(const struct api_call *call)
{
    api_reply(call->ex, 200, nodes_state(call->api->node));
}

const struct api_endpoint api_nodes[] = {
    {"GET", "/api/admin/nodes", API_OPERATOR, get_nodes, "", "the state of each node"},
    {"GET", NODES_STATE_PATH, API_OPERATOR, get_state, "", "the state of this node"},
    {0},
};
