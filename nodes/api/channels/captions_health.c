#include "nodes/api/channels/captions_health.h"

#include "nodes/homes/homes.h"
#include "nodes/runtime/json/build.h"
#include "nodes/services/speech/consent.h"
#include "nodes/site/audience/right.h"
#include "proto/calls/captions.pb-c.h"
#include "views/lifecycle/lifecycle.h"

#define STARTING_MS 10000 /* a home has claimed a new stream's task by then */

struct question {
    struct api_request *req;
    json_t *status; /* NULL: no home has replied */
};

static json_t *status_json(struct api_request *req, const char *state, const char *reason)
{
    json_t *status = JSON_OBJECT(JSON_TEXT("state", state));
    if (reason[0] != '\0') {
        status = json_with_field(status, "reason", json_string(reason));
    }
    return api_own_json(req, status);
}

static bool is_home(void *data, uint32_t node_id)
{
    const struct api_request *req = ((const struct question *)data)->req;
    return node_is_holder(req->node, homes_partition(req->node->homes, req->name), node_id);
}

static void on_status(void *data, uint32_t node_id, int rc, const void *reply)
{
    struct question *q = data;
    const Weir__LiveCaptionsReply *m = reply;
    (void)node_id;
    if (rc == 0) {
        q->status = status_json(q->req, m->state, m->reason);
    }
}

json_t *captions_health_ask(struct api_request *req)
{
    const struct lifecycle_channel *live = lifecycle_live(req->views, req->name);
    if (live == NULL || speech_mode_of(req->node, req->name) != SPEECH_LIVE) {
        return NULL;
    }
    const bool is_new = api_now_ms(req) - live->since_ms < STARTING_MS;
    Weir__LiveCaptionsRequest request = WEIR__LIVE_CAPTIONS_REQUEST__INIT;
    struct question q = {.req = req};
    request.channel = req->name;
    request.stream = live->first_broadcast;
    if (!api_fanout(req, &request.base,
                    (struct fanout_events){.data = &q, .wants = is_home, .each = on_status})) {
        return NULL;
    }
    if (q.status != NULL) {
        return q.status;
    }

    char language[CUE_LANGUAGE_MAX + 1];
    const enum speech_obstacle obstacle =
        speech_obstacle_of(req->node, req->name, WATCH_LIVE, language);
    if (obstacle != SPEECH_READY) {
        return status_json(req, "missing", speech_obstacle_name(obstacle));
    }
    return is_new ? status_json(req, "starting", "") : status_json(req, "missing", "node_failed");
}
