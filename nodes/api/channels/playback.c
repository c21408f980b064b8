/* What players have reported in the last hour, summed over the nodes (nodes/edge/playback). */
#include "nodes/api/request.h"
#include "nodes/homes/homes.h"
#include "nodes/runtime/json/build.h"
#include "proto/calls/api.pb-c.h"

struct sums {
    const struct api_request *req;
    json_int_t viewing_ms, stalled_ms, stalls, errors, starts, start_ms;
    int n_missing;
};

static void add_figures(void *data, uint32_t node_id, int rc, const void *message)
{
    const Weir__PlaybackReply *reply = message;
    struct sums *s = data;
    (void)node_id;
    if (rc != 0) {
        s->n_missing += rc != CALL_NOT_SERVED; /* such a node receives no reports */
        return;
    }
    s->viewing_ms += reply->viewing_ms;
    s->stalled_ms += reply->stalled_ms;
    s->stalls += reply->stalls;
    s->errors += reply->errors;
    s->starts += reply->starts;
    s->start_ms += reply->start_ms;
}

static void reply_sums(struct api_request *req, const struct sums *s)
{
    json_t *share = json_null(), *start_ms = json_null();
    if (s->viewing_ms > 0) {
        share = json_real(1 - (double)s->stalled_ms / (double)s->viewing_ms);
    }
    if (s->starts > 0) {
        start_ms = json_integer(s->start_ms / s->starts);
    }
    api_reply(req, 200,
              JSON_OBJECT(JSON_TAKE("stall_free", share), JSON_INT("viewing_ms", s->viewing_ms),
                          JSON_INT("stalled_ms", s->stalled_ms), JSON_INT("stalls", s->stalls),
                          JSON_INT("errors", s->errors), JSON_INT("starts", s->starts),
                          JSON_TAKE("mean_start_ms", start_ms),
                          JSON_INT("nodes_missing", s->n_missing)));
}

/* The homes of a channel have its reports. */
static bool has_reports(void *data, uint32_t node_id)
{
    const struct api_request *req = ((const struct sums *)data)->req;
    return req->name[0] == '\0' ||
           node_is_holder(req->node, homes_partition(req->node->homes, req->name), node_id);
}

static void get_sums(struct api_request *req)
{
    Weir__PlaybackRequest request = WEIR__PLAYBACK_REQUEST__INIT;
    struct sums sums = {.req = req};
    const struct fanout_events events = {.data = &sums, .wants = has_reports, .each = add_figures};
    request.channel = req->name;
    if (req->name[0] != '\0' && !api_find_channel(req, NULL)) {
        return;
    }
    if (api_fanout(req, &request.base, events)) {
        reply_sums(req, &sums);
    }
}

const struct endpoint api_playback[] = {
    API_ROW("GET", "/api/channels/NAME/playback", API_EDITOR, AT_HOME, UNCACHED, get_sums, NULL,
            "RecentPlayback",
            "stalls, start time and errors of the channel's players in the last hour",
            .scopes = "read"),
    API_ROW("GET", "/api/admin/playback", API_OPERATOR, AT_ANY, UNCACHED, get_sums, NULL,
            "RecentPlayback", "stalls, start time and errors of all players in the last hour"),
    {0},
};
