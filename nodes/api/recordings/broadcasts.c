/* Ends and deletes broadcasts. nodes/ingest disconnects the encoder of an ended one, and
 * nodes/maintenance/recordings removes the media of a deleted one on every node. Both follow the
 * log. */
#include <inttypes.h>
#include <stdio.h>

#include "base/fault.h"
#include "nodes/api/channels/channels.h"
#include "nodes/api/channels/encoder_hold.h"
#include "nodes/api/limits.h"
#include "nodes/api/recordings/editing.h"
#include "nodes/api/recordings/erasure.h"
#include "nodes/api/request.h"
#include "nodes/api/staff/staff.h"
#include "nodes/runtime/json/build.h"
#include "nodes/services/video/recording_json.h"
#include "nodes/site/hold.h"
#include "proto/calls/media.pb-c.h"
#include "proto/lifecycle.pb-c.h"
#include "views/lifecycle/pending.h"

#define END_TRIES 10 /* of 2 s; a journal waits at most 15 s for its members */

static Weir__BroadcastEnd end_of(const struct lifecycle_channel *live)
{
    Weir__BroadcastEnd m = WEIR__BROADCAST_END__INIT;
    m.session_epoch = live->session_epoch;
    m.reason = message_text(LIFECYCLE_REASON_OPERATOR);
    return m;
}

static bool end_at_once(struct api_request *req, const struct lifecycle_channel *live)
{
    const Weir__BroadcastEnd m = end_of(live);
    return api_submit(req, "broadcast", VIEW_LIFECYCLE, req->name, &m.base,
                      ACCEPT(FENCED) | ACCEPT(NOT_FOUND));
}

static bool submit_waiting_end(struct api_request *req, const struct lifecycle_channel *live)
{
    Weir__BroadcastEnd m = end_of(live);
    m.waits_for_journal = true;
    return api_submit_settling(req, &m.base,
                               ACCEPT(FENCED) | ACCEPT(NOT_FOUND) | ACCEPT(JOURNAL_OPEN));
}

/* A takedown must not wait for the disks, even if the recording loses its end. */
static bool submit_end(struct api_request *req, const struct lifecycle_channel *live)
{
    if (!views_support(req->views, VIEW_LIFECYCLE, req->name, VIEW_RULES_15)) {
        return end_at_once(req, live);
    }
    if (!submit_waiting_end(req, live)) {
        return false;
    }
    live = lifecycle_live(req->views, req->name);
    if (req->verdict == VERDICT_JOURNAL_OPEN && live != NULL) {
        return end_at_once(req, live);
    }
    return true;
}

/* With pending parts, a journal closes without the disks. So this end never discards video. */
static bool end_when_settled(struct api_request *req, const struct lifecycle_channel *live)
{
    for (unsigned i = 0; i < END_TRIES; i++) {
        if (!submit_waiting_end(req, live)) {
            return false;
        }
        live = lifecycle_live(req->views, req->name);
        if (req->verdict != VERDICT_JOURNAL_OPEN || live == NULL) {
            return true;
        }
    }
    api_error(req, 503, "unavailable", "the broadcast can't be ended now; try again");
    return false;
}

static bool end_on_request(struct api_request *req, const struct lifecycle_channel *live)
{
    if (fault_on("end_discards_backlog")) {
        return end_at_once(req, live);
    }
    if (!views_support(req->views, VIEW_LIFECYCLE, req->name, PENDING_RULES)) {
        return submit_end(req, live);
    }
    return end_when_settled(req, live);
}

static void answer_not_live(struct api_request *req)
{
    if (encoder_hold_repair(req)) {
        api_error(req, 404, "not_found", "%s is not live", req->name);
    }
}

static void post_end(struct api_request *req)
{
    bool holds = encoder_hold_is_wanted(req);
    if (req->answered ||
        (!holds && !api_require_rules(req, VIEW_PRIVATE, req->name, hold_setting.rules))) {
        return;
    }
    const struct lifecycle_channel *live = lifecycle_live(req->views, req->name);
    if (live == NULL) {
        answer_not_live(req);
        return;
    }
    (void)snprintf(req->id, sizeof(req->id), "%016" PRIx64, live->broadcast.id);
    staff_start_record(req, "end_broadcast", "", req->name, req->id);
    if (!end_on_request(req, live)) {
        return;
    }
    if (req->verdict == VERDICT_FENCED) {
        api_error(req, 409, "fenced", "%s has been taken over by another encoder; try again",
                  req->name);
    } else if (req->verdict == VERDICT_NOT_FOUND) {
        answer_not_live(req);
    } else if (encoder_hold_set(req)) {
        api_reply(req, 200,
                  JSON_OBJECT(JSON_TEXT("channel", req->name), JSON_TEXT("broadcast", req->id),
                              JSON_WHEN(!holds, JSON_TAKE("hold", json_false()))));
    }
}

bool channel_end_broadcast(struct api_request *req)
{
    const struct lifecycle_channel *live = lifecycle_live(req->views, req->name);
    while (live != NULL && submit_end(req, live)) {
        live = lifecycle_live(req->views, req->name);
    }
    return !req->answered;
}

struct disconnection {
    unsigned n_encoders, n_unreached;
};

static void on_disconnected(void *data, uint32_t node_id, int rc, const void *reply)
{
    struct disconnection *d = data;
    const Weir__EncoderDisconnectReply *m = reply;
    (void)node_id;
    if (rc == 0) {
        d->n_encoders += m->encoders;
    } else if (rc != CALL_NOT_SERVED) {
        d->n_unreached++;
    }
}

/* It must work without a quorum, so it writes no record. */
static void post_disconnect(struct api_request *req)
{
    Weir__EncoderDisconnectRequest m = WEIR__ENCODER_DISCONNECT_REQUEST__INIT;
    struct disconnection d = {0};
    const struct fanout_events events = {.data = &d, .each = on_disconnected};
    m.channel = req->name;
    if (!api_find_channel(req, NULL) || !api_fanout(req, &m.base, events)) {
        return;
    }
    api_reply(req, 200,
              JSON_OBJECT(JSON_TEXT("channel", req->name), JSON_INT("encoders", d.n_encoders),
                          JSON_INT("unreached_nodes", d.n_unreached)));
}

static bool submit_deletion(struct api_request *req, uint64_t id, bool keeps_reruns)
{
    Weir__BroadcastDelete m = WEIR__BROADCAST_DELETE__INIT;
    m.broadcast_id = id;
    m.by = api_author(req);
    m.has_expired = keeps_reruns;
    (void)api_require_rules(req, VIEW_LIFECYCLE, req->name, VIEW_RULES_2);
    /* NOT_FOUND: a concurrent request deleted it first. */
    return api_submit(req, "broadcast", VIEW_LIFECYCLE, req->name, &m.base, ACCEPT(NOT_FOUND));
}

static void delete_broadcast(struct api_request *req)
{
    struct recording r;
    uint64_t id = node_id_parse(req->id);
    const bool keeps_reruns = editing_keeps_reruns(req);
    int rc = recording_open(req->views, req->name, id, &r); /* also in the trash */
    recording_close(&r);
    if (rc == WEIR_ENOTFOUND || (rc == 0 && r.deleted)) {
        api_error(req, 404, "not_found", "%s has no broadcast %s", req->name, req->id);
    } else if (api_check(req, rc, "broadcast") && r.broadcast.ended_ms == 0) {
        api_error(req, 409, "live", "%s is still running; end it first", req->id);
    } else if (keeps_reruns && recording_in_trash(&r)) {
        api_error(req, 409, "in_trash", "%s: " IN_TRASH_MESSAGE, req->id);
    }
    json_t *response = JSON_OBJECT(JSON_TEXT("channel", req->name), JSON_TEXT("deleted", req->id),
                                   JSON_TAKE("purge", recording_purge_json(req->name, id)));
    if (keeps_reruns) {
        response = json_with_field(response, "kept_reruns", json_true());
    } else {
        response = recording_add_copies(response, req->views, req->name, &r.broadcast);
    }
    api_prepare(req, 200, response);
    staff_start_record(req, "remove_broadcast", "", req->name, req->id);
    submit_deletion(req, id, keeps_reruns);
}

static int take_first(void *data, const struct lifecycle_broadcast *b)
{
    *(struct lifecycle_broadcast *)data = *b;
    return 1;
}

/* Ends the running broadcast, or else deletes one. False: none is left, or it was answered. */
static bool erase_next(struct api_request *req)
{
    const struct lifecycle_channel *live = lifecycle_live(req->views, req->name);
    struct lifecycle_broadcast b = {0};
    if (live != NULL) {
        return submit_end(req, live);
    }
    const int rc = lifecycle_broadcasts_with_trash(req->views, req->name, take_first, &b);
    return api_check(req, rc, "broadcasts") && b.id != 0 && submit_deletion(req, b.id, false);
}

bool channel_erase_broadcasts(struct api_request *req)
{
    bool has_erased = true;
    while (has_erased) {
        has_erased = erase_next(req);
    }
    return !req->answered;
}

const struct endpoint api_broadcasts[] = {
    API_ROW("POST", "/api/channels/NAME/end", API_EDITOR, AT_HOME, PURGES, post_end, NULL,
            "{channel, broadcast}", "ends the running broadcast", .pass = true),
    API_ROW("DELETE", "/api/channels/NAME/hold", API_EDITOR, AT_HOME, NO_PURGE, encoder_hold_lift,
            NULL, "ChannelName", "admits encoders again after the end of a broadcast", .pass = true,
            .limit = LIMIT_CHANNEL_CHANGES),
    API_ROW("DELETE", "/api/channels/NAME/broadcasts/ID", API_EDITOR, AT_HOME, PURGES,
            delete_broadcast, TAKES(KEEP_RERUNS_FIELD),
            "Purge & {channel, deleted, kept_reruns?: bool}",
            "deletes a recording on every node, without the trash; its reruns lose that video, "
            "unless `keep_reruns` is true",
            .pass = true, .scopes = "videos"),
    API_ROW("POST", "/api/admin/channels/NAME/end", API_STAFF, AT_HOME, PURGES, post_end,
            TAKES(REASON_FIELD, OPTIONAL("hold", FLAG)), "{channel, broadcast, hold?: bool}",
            "ends the running broadcast; unless `hold` is false, encoders stay refused while they "
            "keep trying",
            .pass = true),
    API_ROW("POST", "/api/admin/encoders/NAME/disconnect", API_OPERATOR, AT_ANY, NO_PURGE,
            post_disconnect, NULL, "{channel, encoders: int, unreached_nodes: int}",
            "disconnects the channel's encoders; with the cluster secret, it needs no quorum"),
    API_ROW("DELETE", "/api/admin/channels/NAME/hold", API_OPERATOR, AT_HOME, NO_PURGE,
            encoder_hold_lift, NULL, "ChannelName",
            "admits encoders again after the end of a broadcast"),
    API_ROW("DELETE", "/api/admin/channels/NAME/broadcasts/ID", API_STAFF, AT_HOME, PURGES,
            delete_broadcast, TAKES(REASON_FIELD, KEEP_RERUNS_FIELD),
            "Purge & {channel, deleted, kept_reruns?: bool}",
            "deletes a recording on every node, without the trash"),
    {0},
};
