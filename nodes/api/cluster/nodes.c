/* The state of all nodes, each asked by the one that answers. */
#include <stdlib.h>

#include "nodes/api/cluster/quorum.h"
#include "nodes/api/cluster/state.h"
#include "nodes/api/request.h"

static void on_state(void *row, int status, json_t *state)
{
    (void)json_object_set_new(row, "up", json_boolean(status > 0));
    if (state != NULL) {
        (void)json_object_update(row, state);
    } else {
        (void)json_object_set_new(row, "problem", json_string(api_ask_reason(status)));
    }
}

static void on_quorum(void *data, unsigned total, unsigned with_quorum)
{
    struct api_request *req = data;
    (void)json_object_set_new(
        req->prepared, "partitions",
        json_pack("{s:i, s:i}", "total", (int)total, "with_quorum", (int)with_quorum));
    api_resume(req);
}

static void get_nodes(struct api_request *req)
{
    const struct config *config = req->node->config;
    json_t *rows = json_array();
    api_prepare(req, 200, json_pack("{s:o}", "nodes", rows));
    if (req->prepared == NULL || !api_wait(req)) {
        return;
    }
    if (!api_check(req, nodes_quorum(req->node, on_quorum, req), "nodes")) {
        api_resume(req);
    }
    for (const struct config_node *n = config->nodes; n < config->nodes + config->n_nodes; n++) {
        if (n->standing == CONFIG_NODE_GONE) {
            continue;
        }
        json_t *row =
            json_pack("{s:s, s:b, s:n, s:n, s:i, s:i, s:n, s:n, s:n, s:n, s:n}", "name", n->name,
                      "up", 0, "version", "started_ms", "streams", 0, "viewers", 0, "load",
                      "disk_bytes", "disk_free_bytes", "full_in_days", "problem");
        if (json_array_append_new(rows, row) != 0) {
            (void)api_check(req, WEIR_ENOMEM, "nodes");
        } else if (n->id == req->node->self->id) {
            on_state(row, 200, api_own_json(req, nodes_state(req->node)));
        } else {
            api_ask(req, n, NODES_STATE_PATH, on_state, row);
        }
    }
}

static void get_state(struct api_request *req)
{
    api_reply(req, 200, nodes_state(req->node));
}

const struct endpoint api_nodes[] = {
    API_ROW("GET", "/api/admin/nodes", API_OPERATOR, get_nodes, "", "the state of each node"),
    API_ROW("GET", NODES_STATE_PATH, API_OPERATOR, get_state, "", "the state of this node"),
    {0},
};
