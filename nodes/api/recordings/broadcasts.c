/* Ends and deletes broadcasts. nodes/ingest disconnects the encoder of an ended one, and
 * nodes/recordings removes the media of a deleted one on every node. Both follow the log. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "nodes/api/endpoint.h"
#include "nodes/common/recording_json.h"
#include "proto/lifecycle.pb-c.h"
#include "views/lifecycle/lifecycle.h"

/* --- End --- */

static void broadcast_ended(struct api_request *req, enum verdict verdict)
{
    if (verdict == VERDICT_OK) {
        api_reply(req->ex, 200, api_take_answer(req));
    } else if (verdict == VERDICT_FENCED) {
        api_error(req->ex, 409, "fenced", "%s has been taken over by another encoder; try again",
                  req->channel);
    } else {
        api_rejected(req->ex, verdict, "broadcast");
    }
}

static void post_end(const struct api_call *call)
{
    struct api *api = call->api;
    struct http_exchange *ex = call->ex;
    const char *name = call->name;
    char id[17], reason[] = LIFECYCLE_REASON_OPERATOR;
    const struct lifecycle_channel *live = lifecycle_live(api->node->views, name);
    if (live == NULL) {
        api_error(ex, 404, "not_found", "%s is not live", name);
        return;
    }
    struct api_request *req = api_request_new(api, ex);
    if (req == NULL) {
        return;
    }
    Weir__BroadcastEnd m = WEIR__BROADCAST_END__INIT;
    Weir__LifecycleRecord r = WEIR__LIFECYCLE_RECORD__INIT;
    m.session_epoch = live->session_epoch;
    m.reason = reason;
    r.channel = message_text(name);
    r.body_case = WEIR__LIFECYCLE_RECORD__BODY_BROADCAST_END;
    r.broadcast_end = &m;
    (void)snprintf(req->channel, sizeof(req->channel), "%s", name);
    (void)snprintf(id, sizeof(id), "%016llx", (unsigned long long)live->broadcast.id);
    req->answer = json_pack("{s:s, s:s}", "channel", name, "broadcast", id);
    api_submit(req, VIEW_LIFECYCLE, name, &r.base, broadcast_ended);
}

/* --- Delete --- */

static void broadcast_deleted(struct api_request *req, enum verdict verdict)
{
    /* NOT_FOUND: a concurrent request deleted it first. */
    if (verdict == VERDICT_OK || verdict == VERDICT_NOT_FOUND) {
        api_reply(req->ex, 200, api_take_answer(req));
    } else {
        api_rejected(req->ex, verdict, "broadcast");
    }
}

static void delete_submit(const struct api_call *call, uint64_t id)
{
    struct api *api = call->api;
    struct http_exchange *ex = call->ex;
    const char *channel = call->name;
    char text[17];
    Weir__BroadcastDelete m = WEIR__BROADCAST_DELETE__INIT;
    Weir__LifecycleRecord r = WEIR__LIFECYCLE_RECORD__INIT;
    struct api_request *req = api_request_new(api, ex);
    if (req == NULL) {
        return;
    }
    m.broadcast_id = id;
    m.by = message_text(call->who.user[0] != '\0' ? call->who.user : "operator");
    r.channel = message_text(channel);
    r.body_case = WEIR__LIFECYCLE_RECORD__BODY_BROADCAST_DELETE;
    r.broadcast_delete = &m;
    (void)snprintf(text, sizeof(text), "%016llx", (unsigned long long)id);
    req->answer = json_pack("{s:s, s:s, s:o}", "channel", channel, "deleted", text, "purge",
                            recording_purge_json(channel, id));
    api_submit(req, VIEW_LIFECYCLE, channel, &r.base, broadcast_deleted);
}

static void delete_broadcast(const struct api_call *call)
{
    struct api *api = call->api;
    struct http_exchange *ex = call->ex;
    struct lifecycle_broadcast b;
    const char *name = call->name, *text = call->id;
    char *end = NULL;
    uint64_t id = strlen(text) == 16 ? strtoull(text, &end, 16) : 0;
    int rc = end == NULL || *end != '\0' ? WEIR_ENOTFOUND
                                         : lifecycle_broadcast(api->node->views, name, id, &b);
    uint32_t partition = views_partition(api->node->views, VIEW_LIFECYCLE, name);
    if (rc == WEIR_ENOTFOUND) {
        api_error(ex, 404, "not_found", "%s has no broadcast %s", name, text);
    } else if (rc != 0) {
        api_failed(ex, rc, "broadcast");
    } else if (b.ended_ms == 0) {
        api_error(ex, 409, "live", "%s is still running; end it first", text);
    } else if (views_rules(api->node->views, VIEW_LIFECYCLE, partition) < VIEW_RULES_2) {
        api_error(ex, 503, "unavailable",
                  "broadcasts can be deleted only when all nodes run this version");
    } else {
        delete_submit(call, id);
    }
}

const struct api_endpoint api_broadcasts[] = {
    {"POST", "/api/channels/NAME/end", API_EDITOR, post_end, "", "ends the running broadcast"},
    {"DELETE", "/api/channels/NAME/broadcasts/ID", API_EDITOR, delete_broadcast, "",
     "deletes a recording on every node"},
    {"POST", "/api/admin/channels/NAME/end", API_OPERATOR, post_end, "",
     "ends the running broadcast; encoders stay refused for a minute"},
    {"DELETE", "/api/admin/channels/NAME/broadcasts/ID", API_OPERATOR, delete_broadcast, "",
     "deletes a recording on every node"},
    {0},
};
