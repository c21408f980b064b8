#include "nodes/api/channels/encoder_hold.h"

#include <string.h>

#include "nodes/api/channels/channels.h"
#include "nodes/api/staff/staff.h"
#include "nodes/runtime/json/build.h"
#include "nodes/services/encoders/refusal.h"
#include "nodes/site/hold.h"
#include "views/lifecycle/lifecycle.h"

static void start_store(struct api_request *req, const struct hold *hold)
{
    struct setting_value value;
    struct setting_record record;
    hold_encode(hold, &value);
    channel_setting_record(&hold_setting, req->name, &value, &record);
    api_start_submit(req, "hold", VIEW_PRIVATE, record.name, &record.body.base, 0);
}

static void start_set(struct api_request *req, uint64_t broadcast, bool is_lifted)
{
    struct account_channel channel;
    if (!channel_setting_ready(req->node, &hold_setting) || !api_find_channel(req, &channel)) {
        return;
    }
    const struct hold hold = {.broadcast = broadcast,
                              .key_id = hold_key_id(&channel),
                              .ended_ms = api_now_ms(req),
                              .by_staff = staff_is_acting(req),
                              .is_lifted = is_lifted};
    start_store(req, &hold);
}

bool encoder_hold_is_wanted(struct api_request *req)
{
    return api_flag(req, "hold", true);
}

/* An end without any stored hold refuses encoders for a minute, so "no hold" is a lifted one. */
bool encoder_hold_set(struct api_request *req)
{
    start_set(req, node_id_parse(req->id), !encoder_hold_is_wanted(req));
    return api_await(req, "record");
}

/* 0: the newest broadcast needs no hold, or has one. */
static uint64_t broadcast_without_hold(const struct api_request *req)
{
    struct lifecycle_broadcast b;
    (void)channel_newest_broadcast(req, &b);
    bool is_missing = strcmp(b.reason, LIFECYCLE_REASON_OPERATOR) == 0 &&
                      hold_is_missing(req->node, req->name, b.id, b.ended_ms);
    return is_missing ? b.id : 0;
}

bool encoder_hold_repair(struct api_request *req)
{
    if (!channel_setting_ready(req->node, &hold_setting) || broadcast_without_hold(req) == 0) {
        return !req->answered;
    }
    if (!api_catch_up(req, VIEW_PRIVATE, NULL)) { /* another node may have set and lifted it */
        return false;
    }
    uint64_t broadcast = broadcast_without_hold(req);
    if (broadcast != 0) {
        start_set(req, broadcast, !encoder_hold_is_wanted(req));
    }
    return api_await(req, "record");
}

static bool lift(struct api_request *req)
{
    struct hold hold;
    uint64_t without_hold = broadcast_without_hold(req);
    if (without_hold != 0 && staff_is_acting(req)) { /* as after a suspension */
        start_set(req, without_hold, true);
        return channel_erase_refusal(req);
    }
    if (!hold_get(req->node, req->name, &hold) || hold.is_lifted) {
        return true;
    }
    if (hold_is_locked(&hold, api_now_ms(req)) && !staff_is_acting(req)) {
        api_error(req, 403, "forbidden", "the staff has ended this broadcast; wait a minute");
        return false;
    }
    hold.is_lifted = true;
    start_store(req, &hold);
    return channel_erase_refusal(req);
}

void encoder_hold_lift(struct api_request *req)
{
    if (!api_find_channel(req, NULL) ||
        !api_require_rules(req, VIEW_PRIVATE, req->name, hold_setting.rules)) {
        return;
    }
    /* Another node may just have ended the broadcast. */
    if (api_catch_up(req, VIEW_PRIVATE, NULL) && lift(req)) {
        api_reply(req, 200, JSON_OBJECT(JSON_TEXT("channel", req->name)));
    }
}

/* A hold that has lapsed for encoders matters only if it has stopped something else. */
static bool has_paused_an_input(const struct api_request *req, const struct hold *hold)
{
    struct refusal refusal;
    return !hold->is_lifted && refusal_stored(req->node, req->name, &refusal) &&
           strcmp(refusal.reason, HOLD_PAUSE_TEXT) == 0;
}

json_t *encoder_hold_json(const struct api_request *req)
{
    struct account_channel channel;
    struct hold hold;
    int64_t now_ms = api_now_ms(req);
    if (!hold_get(req->node, req->name, &hold) ||
        accounts_channel(req->views, req->name, &channel) != 0) {
        return json_null();
    }
    bool pauses = has_paused_an_input(req, &hold);
    if (!pauses && !hold_applies(&hold, &channel, now_ms)) {
        return json_null();
    }
    return JSON_OBJECT(JSON_INT("ended_ms", hold.ended_ms), JSON_FLAG("by_staff", hold.by_staff),
                       JSON_FLAG("locked", hold_is_locked(&hold, now_ms)),
                       JSON_WHEN(pauses, JSON_FLAG("pauses", true)));
}
