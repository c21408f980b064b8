/* What belongs to a channel. */
#include <inttypes.h>

#include "nodes/api/alerts/design.h"
#include "nodes/api/alerts/files.h"
#include "nodes/api/audiences/audience.h"
#include "nodes/api/captions/captions.h"
#include "nodes/api/channels/channels.h"
#include "nodes/api/channels/look.h"
#include "nodes/api/channels/pull.h"
#include "nodes/api/limits.h"
#include "nodes/api/ownership/owned.h"
#include "nodes/api/payments/goal.h"
#include "nodes/api/payments/stopper.h"
#include "nodes/api/recordings/details.h"
#include "nodes/api/recordings/editing.h"
#include "nodes/api/recordings/erasure.h"
#include "nodes/api/schedule/schedule.h"
#include "nodes/api/site.h"
#include "nodes/api/statistics/owned.h"
#include "nodes/api/uploads/uploads.h"
#include "nodes/api/webhooks/webhooks.h"
#include "nodes/runtime/json/build.h"
#include "nodes/services/encoders/refusal.h"
#include "nodes/site/channel_settings.h"
#include "nodes/site/stream_settings.h"
#include "views/chat/erasure.h"
#include "views/chat/record.h"
#include "views/chat/room.h"
#include "views/ledger/ledger.h"
#include "views/schedule/link.h"

#define LISTED_MAX     10000 /* broadcasts, or clips; the API has all of them in pages */
#define STATISTICS_MAX 1000  /* of the newest broadcasts */

/* --- Exporting --- */

static json_t *texts_json(struct api_request *req)
{
    struct account_channel ch;
    return api_find_channel(req, &ch) ? channel_json(&ch) : NULL;
}

static json_t *settings_json(struct api_request *req)
{
    return channel_settings_json(req->node, req->name, false);
}

static json_t *refusal_json(struct api_request *req)
{
    struct refusal last;
    if (!refusal_stored(req->node, req->name, &last)) {
        return json_null();
    }
    return JSON_OBJECT(JSON_TEXT("reason", last.reason), JSON_INT("at_ms", last.at_ms));
}

/* `kind` is its word in the URL. */
static json_t *video_json(const struct api_request *req, const char *kind, uint64_t id,
                          const char *title, int64_t time_ms)
{
    char site[CONFIG_URL_MAX];
    site_url(req->node, site);
    return JSON_OBJECT(
        JSON_TAKE("id", json_sprintf("%016" PRIx64, id)), JSON_TEXT("title", title),
        JSON_INT("time_ms", time_ms),
        JSON_TAKE("url", json_sprintf("%s/%s/%s/%016" PRIx64, site, req->name, kind, id)));
}

/* Takes `video`, and adds what is stored about that recording. The captions of one in the trash
 * are in no other list. */
static int add_video(struct owned_list *list, const struct lifecycle_broadcast *b, json_t *video)
{
    const struct api_request *req = list->req;
    struct event_link link;
    struct recording r;
    json_t *tracks = NULL;
    if (event_link_get(req->views, req->name, b->id, &link) == 0) {
        video = json_with_field(video, "event", json_sprintf("%016" PRIx64, link.event));
    }
    int rc = recording_open(req->views, req->name, b->id, &r);
    if (rc == 0 && json_object_update_new(video, details_export_json(&r)) != 0) {
        rc = WEIR_ENOMEM;
    }
    if (rc == 0 && recording_in_trash(&r)) {
        rc = captions_list_of(&r, &tracks);
    }
    recording_close(&r);
    if (tracks != NULL && json_object_set_new(video, "captions", tracks) != 0) {
        rc = WEIR_ENOMEM;
    }
    if (rc != 0) {
        json_decref(video);
        return rc;
    }
    return owned_list_add(list, video);
}

static int add_trashed(void *data, const char *channel, const struct lifecycle_broadcast *b)
{
    struct owned_list *list = data;
    list->after = b->id;
    return add_video(list, b, editing_trashed_json(list->req->views, channel, b));
}

static int export_trash(struct owned_list *list)
{
    return recordings_in_trash(list->req->views, list->req->name, list->after, true, add_trashed,
                               list);
}

static int add_broadcast(void *data, const struct lifecycle_broadcast *b)
{
    struct owned_list *list = data;
    const struct api_request *req = list->req;
    struct lifecycle_info info = {0};
    list->before = b->start_offset;
    (void)lifecycle_info(req->views, req->name, b->id, &info);
    return add_video(list, b, video_json(req, "vod", b->id, info.title, b->started_ms));
}

static int export_broadcasts(struct owned_list *list)
{
    return lifecycle_broadcasts_before(list->req->views, list->req->name, list->before,
                                       add_broadcast, list);
}

static int add_captions(void *data, const struct lifecycle_broadcast *b)
{
    struct owned_list *list = data;
    json_t *tracks = NULL;
    list->before = b->start_offset;
    int rc = captions_list(list->req, b->id, &tracks);
    if (rc == 0 && json_array_extend(list->items, tracks) != 0) {
        rc = WEIR_ENOMEM;
    }
    json_decref(tracks);
    return rc < 0 ? rc : ++list->after % OWNED_SLICE_ITEMS == 0;
}

static int export_captions(struct owned_list *list)
{
    return lifecycle_broadcasts_before(list->req->views, list->req->name, list->before,
                                       add_captions, list);
}

static int add_clip(void *data, const struct clip *clip)
{
    struct owned_list *list = data;
    list->before = clip->offset;
    return owned_list_add(list,
                          video_json(list->req, "clip", clip->id, clip->title, clip->created_ms));
}

static int export_clips(struct owned_list *list)
{
    return clips_before(list->req->views, list->req->name, list->before, add_clip, list);
}

static json_t *targets_json(struct api_request *req)
{
    struct stream_target all[CONFIG_TARGETS_MAX];
    json_t *list = json_array();
    for (int i = 0, n = stream_targets_get(req->node, req->name, all); i < n; i++) {
        list = json_with_element(list, json_string(all[i].to.server));
    }
    return list;
}

static json_t *policy_names(struct api_request *req, Weir__ChatRecord__BodyCase kind,
                            const char *field)
{
    Weir__ChatPolicy *policy = NULL;
    json_t *list = json_array();
    if (!api_check(req, chat_policy(req->views, req->name, &policy), "export")) {
        return list;
    }
    for (size_t i = 0; i < policy->n_entries; i++) {
        if (policy->entries[i]->body_case == kind) {
            list = json_with_element(list, json_string(chat_field(policy->entries[i], field)));
        }
    }
    weir__chat_policy__free_unpacked(policy, NULL);
    return list;
}

static json_t *emotes_json(struct api_request *req)
{
    return policy_names(req, CHAT_BODY(EMOTE), "name");
}

static json_t *room_json(struct api_request *req)
{
    return JSON_OBJECT(JSON_TAKE("filters", policy_names(req, CHAT_BODY(FILTER), "pattern")),
                       JSON_TAKE("ban_lists", policy_names(req, CHAT_BODY(BAN_LIST), "channel")));
}

static json_t *goal_json(struct api_request *req)
{
    struct ledger_goal g;
    if (ledger_goal_of(req->views, req->name, &g) != 0) {
        return json_null();
    }
    return JSON_OBJECT(JSON_TEXT("title", g.title), JSON_INT("minor", g.minor));
}

/* --- Erasing --- */

/* Nobody knows the new key. */
static bool lock_channel(struct api_request *req)
{
    char key[ACCOUNT_SECRET_MAX];
    struct account_channel ch;
    if (!api_find_channel(req, &ch)) {
        return false;
    }
    return ch.closed || channel_replace_key(req, key);
}

static bool erase_notified(struct api_request *req)
{
    if (api_private(req, PRIVATE_BODY(LIVE), req->name) == NULL) {
        return !req->answered;
    }
    return api_erase_private(req, PRIVATE_BODY(LIVE), req->name);
}

/* Below its level, gateways only refuse to show the room. */
static bool erase_room(struct api_request *req)
{
    Weir__ChatErase m = WEIR__CHAT_ERASE__INIT;
    m.by = api_author(req);
    bool has_more = true;
    while (has_more && views_support(req->views, VIEW_CHAT, req->name, VIEW_RULES_8)) {
        if (!api_submit(req, "room", VIEW_CHAT, req->name, &m.base, 0)) {
            return false;
        }
        has_more = req->detail != 0;
    }
    return true;
}

/* Below its level, a channel is closed by the deletion of its owner. */
static bool close_channel(struct api_request *req)
{
    Weir__ChannelClose close = WEIR__CHANNEL_CLOSE__INIT;
    Weir__ChannelUpdate empty = WEIR__CHANNEL_UPDATE__INIT;
    struct account_channel ch;
    close.name = empty.name = req->name;
    bool can_close = views_support(req->views, VIEW_ACCOUNTS, req->name, VIEW_RULES_8);
    if (!api_find_channel(req, &ch)) {
        return false;
    }
    api_start_submit(req, "channel", VIEW_ACCOUNTS, req->name,
                     can_close ? &close.base : &empty.base, 0);
    api_start_limit_release(req, LIMIT_CHANNELS, ch.owner, req->name);
    return api_await(req, "record");
}

static bool end_late_plans(struct api_request *req)
{
    return api_catch_up(req, VIEW_LEDGER, req->name) && plans_end_of_channel(req);
}

/* The room has accepted records until the channel was closed. */
static bool erase_late_chat(struct api_request *req)
{
    if (!api_catch_up(req, VIEW_CHAT, req->name)) {
        return false;
    }
    int rc = chat_room_needs_erasure(req->views, req->name);
    if (!api_check(req, rc, "room")) {
        return false;
    }
    return rc == 0 || erase_room(req);
}

const struct owned_kind owned_by_channel[] = {
    {"subscribers", .erase = plans_end_of_channel, .suspend = plans_stop_of_channel,
     .is_erased_once = true},
    {"key", .erase = lock_channel, .is_erased_once = true},
    {"uploads", .export = uploads_export, .erase = uploads_erase},
    {"broadcasts", .export_slice = export_broadcasts, .exported_max = LISTED_MAX,
     .erase = channel_erase_broadcasts, .suspend = channel_end_broadcast},
    {"statistics", .export_slice = statistics_export, .exported_max = STATISTICS_MAX,
     .erase = statistics_erase},
    {"trash", .export_slice = export_trash},
    {"captions", .export_slice = export_captions, .exported_max = LISTED_MAX},
    {"restream_servers", .export = targets_json, .erase = channel_erase_targets},
    {"source_server", .export = channel_export_source, .erase = channel_erase_source},
    {"webhooks", .export = webhooks_export, .erase = webhooks_erase},
    {"clips", .export_slice = export_clips, .exported_max = LISTED_MAX,
     .erase = channel_erase_clips},
    {"emotes", .export = emotes_json, .erase = channel_erase_emotes},
    {"artwork", .export = channel_export_artwork, .erase = channel_erase_artwork},
    {"alerts", .export = alert_design_json, .erase = alert_files_erase},
    {"address", .export = channel_export_address, .erase = channel_erase_address},
    {"settings", .export = settings_json, .erase = channel_erase_settings},
    {"audience", .export = channel_audience_json},
    {"encoder_refusal", .export = refusal_json, .erase = channel_erase_refusal},
    {"goal", .export = goal_json, .erase = channel_erase_goal},
    {"schedule", .export = schedule_export, .erase = schedule_erase},
    {"holidays", .export = holidays_export, .erase = holidays_erase},
    {"notified", .erase = erase_notified},
    {"chat", .export = room_json, .erase = erase_room, .is_erased_once = true},
    {"channel", .export = texts_json, .erase = close_channel, .is_erased_once = true},
    /* Those that were paid during the deletion */
    {"late_subscribers", .erase = end_late_plans, .is_erased_once = true},
    {"late_chat", .erase = erase_late_chat},
    {"entries", .erase = owned_erase_channel_entries},
    {0},
};
