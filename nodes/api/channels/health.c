/* What the "Go live" page shows about a channel's stream. The node that receives it measures
 * (nodes/ingest/health.h); every node answers. */
#include <inttypes.h>

#include "nodes/api/channels/activity_request.h"
#include "nodes/api/channels/captions_health.h"
#include "nodes/api/channels/channels.h"
#include "nodes/api/channels/encoder_hold.h"
#include "nodes/api/disks/warning.h"
#include "nodes/api/request.h"
#include "nodes/runtime/json/build.h"
#include "nodes/services/encoders/refusal.h"
#include "proto/calls/api.pb-c.h"
#include "views/lifecycle/lifecycle.h"

bool channel_ask_ingest(struct api_request *req, struct ingest_figures *ret_figures)
{
    const struct lifecycle_channel *live = lifecycle_live(req->views, req->name);
    const struct config_node *at = live != NULL ? node_named(req->node, live->session_node) : NULL;
    Weir__EncoderHealthRequest request = WEIR__ENCODER_HEALTH_REQUEST__INIT;
    struct api_called called;
    request.channel = req->name;
    *ret_figures = (struct ingest_figures){.rc = WEIR_ENOTFOUND};
    if (at == NULL || !api_call(req, at, &request.base, &called)) {
        return !req->answered;
    }
    ret_figures->rc = called.rc;
    if (called.rc == 0) {
        const Weir__EncoderHealthReply *reply = called.reply;
        ret_figures->json = api_own_json(req, json_loads(reply->json, 0, NULL));
    }
    return !req->answered;
}

static const char *silence_reason(int status)
{
    if (status == WEIR_ENOTFOUND) {
        return "it is no member of the cluster";
    }
    return status == CALL_NOT_SERVED ? "no encoder is connected to it now"
                                     : api_call_reason(status);
}

static void reply_with_refusal(struct api_request *req, json_t *answer)
{
    struct refusal refusal;
    if (refusal_get(req->node, req->name, &refusal)) {
        answer = json_with_field(
            answer, "refusal",
            JSON_OBJECT(JSON_TEXT("reason", refusal.reason), JSON_INT("at_ms", refusal.at_ms)));
    }
    json_t *hold = encoder_hold_json(req);
    if (!json_is_null(hold)) {
        answer = json_with_field(answer, "hold", hold);
    }
    if (json_object_get(answer, "recording") == NULL) { /* the encoder's node knows it first */
        const struct recording_warning warning = recording_warning_check(req->api, req->name);
        if (warning.kind != WARNING_NONE) {
            answer = json_with_field(answer, "recording", recording_warning_json(warning));
        }
    }
    api_reply(req, 200, answer);
}

/* `captions` is borrowed, and may be NULL. */
static void reply_health(struct api_request *req, const struct ingest_figures *figures,
                         json_t *captions)
{
    const struct lifecycle_channel *live = lifecycle_live(req->views, req->name);
    struct refusal refusal;
    /* The broadcast of an encoder that was cut off lasts for the grace time. */
    bool cut_off = figures->rc == CALL_NOT_SERVED && refusal_get(req->node, req->name, &refusal);
    if (live == NULL || cut_off) {
        reply_with_refusal(
            req, JSON_OBJECT(JSON_FLAG("live", false), JSON_NONE("encoder"), JSON_NONE("since_ms"),
                             JSON_NONE("video"), JSON_NONE("audio"), JSON_INT("bitrate", 0),
                             JSON_NONE("keyframe_interval_s"), JSON_NONE("lost_frames"),
                             JSON_INT("gaps", 0), JSON_TAKE("advice", json_array())));
    } else if (figures->json == NULL) {
        /* A node that has just died is still the stream's until the encoder connects to another
         * one. */
        api_error(req, 503, "unavailable",
                  "node %s receives this stream and has its figures: %s. An encoder that connects "
                  "again is measured by the node that it reaches",
                  live->session_node, silence_reason(figures->rc));
    } else {
        json_t *answer = JSON_OBJECT(JSON_FLAG("live", true), JSON_TEXT("encoder", live->encoder),
                                     JSON_INT("since_ms", live->session_ms));
        answer = json_with_fields(answer, json_incref(figures->json));
        if (captions != NULL) {
            answer = json_with_field(answer, "captions", json_incref(captions));
        }
        reply_with_refusal(req, answer);
    }
}

static void get_health(struct api_request *req)
{
    struct ingest_figures figures;
    if (!api_find_channel(req, NULL)) {
        return;
    }
    json_t *captions = captions_health_ask(req);
    if (channel_ask_ingest(req, &figures)) {
        reply_health(req, &figures, captions);
    }
}

/* --- Viewers --- */

static int newest_broadcast(void *data, const struct lifecycle_broadcast *b)
{
    if (lifecycle_is_upload(b)) {
        return 0;
    }
    *(uint64_t *)data = b->id;
    return 1;
}

/* The one that is asked for, else the running or else the last one. */
static uint64_t choose_broadcast(struct api_request *req)
{
    uint64_t id = 0;
    int rc = http_query_number(req->ex, "broadcast", 16, UINT64_MAX, &id);
    if (rc == WEIR_EINVAL) {
        API_MALFORMED(req, "broadcast", "an id of 16 hex digits was expected");
    } else if (rc == WEIR_ENOTFOUND) {
        (void)api_check(req, lifecycle_broadcasts(req->views, req->name, newest_broadcast, &id),
                        "broadcast");
    }
    return id;
}

static void get_viewers(struct api_request *req)
{
    struct lifecycle_broadcast b;
    struct lifecycle_viewers v;
    struct lifecycle_info info;
    uint64_t id = choose_broadcast(req);
    if (!api_check(req, lifecycle_broadcast(req->views, req->name, id, &b), "broadcast") ||
        !api_check(req, lifecycle_viewers(req->views, req->name, id, &v), "broadcast")) {
        return;
    }
    (void)lifecycle_info(req->views, req->name, id, &info);
    json_t *figures = json_array();
    for (uint32_t i = 0; i < v.n; i++) {
        figures = json_with_element(figures, json_integer(v.figures[i]));
    }
    api_reply(req, 200,
              JSON_OBJECT(JSON_TAKE("broadcast", json_sprintf("%016" PRIx64, id)),
                          JSON_INT("started_ms", b.started_ms), JSON_INT("step_ms", v.step_ms),
                          JSON_TAKE("viewers", figures),
                          JSON_INT("peak_viewers", info.peak_viewers),
                          JSON_INT("views", info.views)));
}

const struct endpoint api_health[] = {
    API_ROW("GET", "/api/channels/NAME/health", API_EDITOR, AT_HOME, UNCACHED, get_health, NULL,
            "StreamHealth", "what the encoder sends, and what to improve", .scopes = "read"),
    API_ROW("GET", "/api/channels/NAME/viewers", API_EDITOR, AT_HOME, UNCACHED, get_viewers,
            TAKES(OPTIONAL("broadcast", STRING)), "Viewers",
            "people watching over the time of a broadcast", .scopes = "read"),
    API_ROW("GET", "/api/channels/NAME/activity", API_MODERATOR, AT_HOME, UNCACHED, activity_get,
            NULL, "ActivityList",
            "the newest events of the last day; a purchase is one `sub`, `gifts` or `tip`",
            .catch_up = WITH_LIFECYCLE, .scopes = "read moderate"),
    {0},
};
