#include "nodes/api/cluster/tasks.h"

#include "nodes/api/request.h"
#include "nodes/runtime/json/build.h"
#include "nodes/runtime/task_listing.h"
#include "nodes/runtime/task_overview.h"

#define LISTED_DEFAULT 100

extern const struct endpoint api_tasks[];

/* --- This node --- */

/* Jobs are listed as tasks, and the requests for this list would only count themselves. */
static json_t *requests_json(struct api *api)
{
    json_t *counts = json_object();
    LIST_FOREACH(it, &api->waiting)
    {
        const struct api_request *req = list_entry(it, struct api_request, link);
        const char *what = fiber_waits_for(req->fiber);
        if (what == NULL || req->task != NULL || req->endpoint == api_tasks) {
            continue;
        }
        const json_int_t before = json_integer_value(json_object_get(counts, what));
        counts = json_with_field(counts, what, json_integer(before + 1));
    }
    return counts;
}

static void serve(void *data, struct incoming *in, const void *request)
{
    struct api *api = data;
    json_t *listing = task_listing_json(api->node, request);
    task_listing_reply(in, json_with_field(listing, "requests", requests_json(api)));
}

void api_tasks_serve(struct api *api)
{
    call_serve(api->node, &weir__task_list_request__descriptor, serve, api);
}

/* --- All nodes --- */

struct gathering {
    const struct node *node;
    struct task_overview overview;
};

static void on_listing(void *data, uint32_t node_id, int rc, const void *message)
{
    struct gathering *g = data;
    const struct config_node *from = node_with_id(g->node, node_id);
    if (from == NULL) {
        return; /* it has left the cluster */
    }
    if (rc != 0) {
        const char *problem = rc == CALL_NOT_SERVED
                                  ? "it runs a version before 0.6, or is starting or stopping"
                                  : api_call_reason(rc);
        task_overview_add_problem(&g->overview, from->name, problem);
        return;
    }
    const Weir__TaskListReply *reply = message;
    json_t *listing = json_loads(reply->json, 0, NULL);
    task_overview_add(&g->overview, from->name, listing);
    json_decref(listing);
}

static void get_tasks(struct api_request *req)
{
    const char *kind = api_query_text(req, "kind");
    const char *channel = api_query_text(req, "channel");
    Weir__TaskListRequest filter = WEIR__TASK_LIST_REQUEST__INIT;
    filter.kind = message_text(kind != NULL ? kind : "");
    filter.channel = message_text(channel != NULL ? channel : "");
    filter.limit = (uint32_t)api_query_number(req, "limit", LISTED_DEFAULT);
    if (req->answered) {
        return;
    }
    struct gathering g = {.node = req->node, .overview = task_overview_begin(filter.limit)};
    api_fanout(req, &filter.base, (struct fanout_events){.data = &g, .each = on_listing});
    api_reply(req, 200, task_overview_finish(&g.overview));
}

const struct endpoint api_tasks[] = {
    API_ROW("GET", "/api/admin/tasks", API_OPERATOR, AT_ANY, UNCACHED, get_tasks,
            TAKES(OPTIONAL("kind", STRING, ONE_IN(task_kind_names)),
                  OPTIONAL("channel", STRING, .max = NAME_LEN_MAX),
                  OPTIONAL("limit", INTEGER, .min = 1, .max = TASKS_LISTED_MAX)),
            "TaskList", "running and queued tasks of all nodes, and what they wait for"),
    {0},
};
