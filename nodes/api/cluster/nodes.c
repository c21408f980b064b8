/* The state of all nodes, each asked by the one that answers. */

#include "nodes/api/cluster/problems.h"
#include "nodes/api/cluster/quorum.h"
#include "nodes/api/request.h"
#include "nodes/homes/homes.h"
#include "nodes/runtime/json/build.h"
#include "nodes/runtime/json/problems.h"
#include "nodes/runtime/json/upgrade.h"
#include "proto/calls/api.pb-c.h"

#define CALLED_MAX 64 /* for further nodes, the controller's word is enough */

struct node_rows {
    struct api_request *req;
    json_t *counts;              /* count_homes */
    json_t *reported;            /* nodes_ask_problems */
    uint32_t called[CALLED_MAX]; /* ids of the first rows */
};

static void on_state(void *data, uint32_t node_id, int rc, const void *message)
{
    const Weir__NodeStateReply *reply = message;
    const struct node_rows *rows = data;
    size_t index = 0;
    while (rows->called[index] != node_id) {
        index++;
    }
    json_t *row = json_array_get(json_object_get(rows->req->prepared, "nodes"), index);
    bool is_up = rc == 0 || rc == CALL_NOT_SERVED || rc == WEIR_EAUTH;
    if (json_object_set_new(row, "up", json_boolean(is_up)) != 0) {
        (void)api_check(rows->req, WEIR_ENOMEM, "nodes");
    }
    if (rc == 0) {
        if (json_object_update_new(row, json_loads(reply->json, 0, NULL)) != 0) {
            (void)api_check(rows->req, WEIR_ENOMEM, "nodes");
        }
    } else if (json_is_null(json_object_get(row, "problem"))) {
        if (json_object_set_new(row, "problem", json_string(api_call_reason(rc))) != 0) {
            (void)api_check(rows->req, WEIR_ENOMEM, "nodes");
        }
    }
}

/* For nodes that are not called, can't be reached from here, or lack the role `api`. */
static void on_problems(void *data, int rc)
{
    const struct node_rows *rows = data;
    (void)api_check(rows->req, rc, "nodes");
    const json_t *list = json_object_get(rows->req->prepared, "nodes");
    for (size_t i = 0; i < json_array_size(list); i++) {
        json_t *row = json_array_get(list, i);
        const char *name = json_string_value(json_object_get(row, "name"));
        json_t *problems = json_object_get(rows->reported, name);
        if (problems == NULL || json_object_get(row, "problems") != NULL) {
            continue;
        }
        const char *fault = problems_json_first_fault(problems);
        if (json_object_set(row, "problems", problems) != 0) {
            (void)api_check(rows->req, WEIR_ENOMEM, "nodes");
        }
        if (fault != NULL) {
            if (json_object_set_new(row, "problem", json_string(fault)) != 0) {
                (void)api_check(rows->req, WEIR_ENOMEM, "nodes");
            }
        }
    }
    api_resume(rows->req);
}

static void on_quorum(void *data, unsigned total, unsigned with_quorum)
{
    struct api_request *req = data;
    if (json_object_set_new(
            req->prepared, "partitions",
            JSON_OBJECT(JSON_INT("total", total), JSON_INT("with_quorum", with_quorum))) != 0) {
        (void)api_check(req, WEIR_ENOMEM, "nodes");
    }
    api_resume(req);
}

/* The number of partitions of each home, by its name. NULL: out of memory. */
static json_t *count_homes(const struct homes *homes)
{
    json_t *counts = json_object();
    for (uint32_t p = 0; p < homes_partitions(homes); p++) {
        struct home_list holders;
        homes_holders(homes, p, &holders);
        for (unsigned i = 0; i < holders.n; i++) {
            const char *name = holders.at[i]->name;
            json_int_t before = json_integer_value(json_object_get(counts, name));
            counts = json_with_field(counts, name, json_integer(before + 1));
        }
    }
    return counts;
}

static json_t *row_of(const struct config_node *n, const struct front_node *front,
                      const json_t *counts)
{
    json_t *row =
        JSON_OBJECT(JSON_TEXT("name", n->name), JSON_FLAG("up", false), JSON_NONE("version"),
                    JSON_NONE("started_ms"), JSON_INT("streams", 0), JSON_INT("viewers", 0),
                    JSON_NONE("load"), JSON_NONE("disk_bytes"), JSON_NONE("disk_free_bytes"),
                    JSON_NONE("full_in_days"), JSON_NONE("problem"));
    if (front != NULL && front->zone[0] != '\0') {
        json_int_t n_homes = json_integer_value(json_object_get(counts, n->name));
        row = json_with_fields(row, JSON_OBJECT(JSON_FLAG("up", front->is_live),
                                                JSON_TEXT("zone", front->zone),
                                                JSON_INT("home_of", n_homes)));
    }
    return row;
}

/* True: the node is called for its state. */
static bool add_row(void *data, uint32_t node_id)
{
    struct node_rows *rows = data;
    const struct api_request *req = rows->req;
    const struct config_node *n = node_with_id(req->node, node_id);
    json_t *list = json_object_get(req->prepared, "nodes");
    size_t index = json_array_size(list);
    if (n == NULL) {
        return false;
    }
    json_t *row = row_of(n, homes_front(req->node->homes, node_id), rows->counts);
    if (json_array_append_new(list, row) != 0 || index >= CALLED_MAX) {
        return false;
    }
    rows->called[index] = node_id;
    return true;
}

static void get_nodes(struct api_request *req)
{
    const Weir__NodeStateRequest request = WEIR__NODE_STATE_REQUEST__INIT;
    struct node_rows rows = {.req = req};
    const struct upgrade upgrade = homes_upgrade(req->node->homes);
    api_prepare(req, 200,
                JSON_OBJECT(JSON_TAKE("nodes", json_array()),
                            JSON_WHEN(upgrade.phase != UPGRADE_UNKNOWN,
                                      JSON_TAKE("upgrade", upgrade_json(&upgrade)))));
    if (req->prepared == NULL || !api_wait(req)) {
        return;
    }
    if (!api_check(req, nodes_quorum(req->node, on_quorum, req), "nodes")) {
        api_resume(req);
    }
    rows.reported = api_own_json(req, json_object());
    if (api_wait(req) &&
        !api_check(req, nodes_ask_problems(req->node, rows.reported, on_problems, &rows),
                   "nodes")) {
        api_resume(req);
    }
    rows.counts = api_own_json(req, count_homes(req->node->homes));
    (void)api_check(req, rows.counts != NULL ? 0 : WEIR_ENOMEM, "nodes");
    api_fanout(req, &request.base,
               (struct fanout_events){.data = &rows, .wants = add_row, .each = on_state});
}

const struct endpoint api_nodes[] = {
    API_ROW("GET", "/api/admin/nodes", API_OPERATOR, AT_ANY, UNCACHED, get_nodes, NULL, "NodeList",
            "the state of each node"),
    {0},
};
