/* What the "Go live" page shows about a channel's stream. The node that receives it measures
 * (nodes/ingest/health.h); every node answers. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "nodes/api/channels/activity_request.h"
#include "nodes/api/cluster/ask.h"
#include "nodes/api/endpoint.h"
#include "views/lifecycle/lifecycle.h"

struct health_request {
    struct http_exchange *ex; /* NULL once the client has disconnected */
    struct nodes_ask ask;
    char channel[NAME_LEN_MAX + 1];
    char node[CONFIG_NAME_MAX];
};

static void on_abort(void *data, struct http_exchange *ex)
{
    struct health_request *req = data;
    (void)ex;
    req->ex = NULL;
}

static void reply_offline(struct http_exchange *ex)
{
    api_reply(ex, 200,
              json_pack("{s:b, s:n, s:n, s:n, s:n, s:i, s:n, s:n, s:i, s:[]}", "live", 0, "encoder",
                        "since_ms", "video", "audio", "bitrate", 0, "keyframe_interval_s",
                        "lost_frames", "gaps", 0, "advice"));
}

/* A node that has just died is still the stream's until the encoder connects to another one. */
static void reply_unknown(struct http_exchange *ex, const char *node, const char *reason)
{
    api_error(ex, 503, "unavailable",
              "node %s receives this stream and has its figures: %s. An encoder that connects "
              "again is measured by the node that it reaches",
              node, reason);
}

static void on_answer(struct nodes_ask *ask, int status, struct http_body *body)
{
    struct health_request *req = ask->data;
    const struct lifecycle_channel *live = lifecycle_live(ask->api->node->views, req->channel);
    json_t *all = status == 200 ? json_loadb((const char *)body->data, body->len, 0, NULL) : NULL;
    if (live == NULL) {
        json_decref(all);
        reply_offline(req->ex);
    } else if (all == NULL) {
        reply_unknown(req->ex, req->node,
                      status == 404 ? "no encoder is connected to it now"
                                    : nodes_ask_reason(status));
    } else {
        json_t *answer = json_pack("{s:b, s:s, s:I}", "live", 1, "encoder", live->encoder,
                                   "since_ms", (json_int_t)live->session_ms);
        (void)json_object_update(answer, all);
        json_decref(all);
        api_reply(req->ex, 200, answer);
    }
    free(req);
}

static void get_health(const struct api_call *call)
{
    const struct node *node = call->api->node;
    const struct lifecycle_channel *live = lifecycle_live(node->views, call->name);
    if (live == NULL) {
        struct account_channel ch;
        int rc = accounts_channel(node->views, call->name, &ch);
        if (rc != 0) {
            api_failed(call->ex, rc, "channel");
        } else {
            reply_offline(call->ex);
        }
        return;
    }
    const struct config_node *at = config_node_by_name(node->config, live->session_node);
    struct health_request *req = calloc(1, sizeof(*req));
    char path[64];
    if (at == NULL || req == NULL) {
        free(req);
        reply_unknown(call->ex, live->session_node, "it is no member of the cluster");
        return;
    }
    (void)snprintf(req->channel, sizeof(req->channel), "%s", call->name);
    (void)snprintf(req->node, sizeof(req->node), "%s", at->name);
    (void)snprintf(path, sizeof(path), "/internal/health?channel=%s", call->name);
    req->ex = call->ex;
    req->ask.data = req;
    int rc = nodes_ask(call->api, at, path, &req->ask, on_answer);
    if (rc != 0) {
        free(req);
        reply_unknown(call->ex, at->name, nodes_ask_reason(rc));
        return;
    }
    http_on_abort(call->ex, on_abort, req);
}

/* --- Viewers --- */

static int newest_broadcast(void *data, const struct lifecycle_broadcast *b)
{
    *(uint64_t *)data = b->id;
    return 1;
}

/* The one that is asked for, else the running or else the last one. False: it was answered. */
static bool choose_broadcast(const struct api_call *call, uint64_t *ret_id)
{
    int rc = http_query_number(call->ex, "broadcast", 16, UINT64_MAX, ret_id);
    if (rc == WEIR_EINVAL) {
        api_error(call->ex, 400, "malformed", "broadcast: an id of 16 hex digits was expected");
        return false;
    }
    if (rc == 0) {
        return true;
    }
    rc = lifecycle_broadcasts(call->api->node->views, call->name, newest_broadcast, ret_id);
    if (rc != 1) {
        api_failed(call->ex, rc == 0 ? WEIR_ENOTFOUND : rc, "broadcast");
    }
    return rc == 1;
}

static void get_viewers(const struct api_call *call)
{
    struct views *views = call->api->node->views;
    struct lifecycle_broadcast b;
    struct lifecycle_viewers v;
    struct lifecycle_info info;
    uint64_t id = 0;
    char text[17];
    if (!choose_broadcast(call, &id)) {
        return;
    }
    int rc = lifecycle_broadcast(views, call->name, id, &b);
    rc = rc == 0 ? lifecycle_viewers(views, call->name, id, &v) : rc;
    if (rc != 0) {
        api_failed(call->ex, rc, "broadcast");
        return;
    }
    (void)lifecycle_info(views, call->name, id, &info);
    (void)snprintf(text, sizeof(text), "%016" PRIx64, id);
    json_t *figures = json_array();
    for (uint32_t i = 0; i < v.n; i++) {
        (void)json_array_append_new(figures, json_integer(v.figures[i]));
    }
    api_reply(call->ex, 200,
              json_pack("{s:s, s:I, s:I, s:o, s:I, s:I}", "broadcast", text, "started_ms",
                        (json_int_t)b.started_ms, "step_ms", (json_int_t)v.step_ms, "viewers",
                        figures, "peak_viewers", (json_int_t)info.peak_viewers, "views",
                        (json_int_t)info.views));
}

const struct api_endpoint api_health[] = {
    {"GET", "/api/channels/NAME/health", API_EDITOR, get_health, "",
     "what the encoder sends, and what to improve"},
    {"GET", "/api/channels/NAME/viewers", API_EDITOR, get_viewers, "broadcast?",
     "people watching over the time of a broadcast"},
    {"GET", "/api/channels/NAME/activity", API_MODERATOR, activity_get, "",
     "the newest events of the last day"},
    {0},
};
