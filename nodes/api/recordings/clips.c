/* Creates and deletes clips. nodes/edge serves them. */
#include <string.h>

#include "nodes/api/recordings/editing.h"
#include "views/chat/chat.h"

#define DEFAULT_S 30

static void on_created(struct api_request *req, enum verdict verdict)
{
    struct views *views = req->api->node->views;
    struct clip clip;
    if (clip_get(views, req->channel, req->id, &clip) == 0) {
        api_reply(req->ex, 201, clip_json(views, req->channel, &clip));
    } else if (verdict == VERDICT_ORDER) {
        api_error(req->ex, 409, "range", "this range has less than %d seconds of video",
                  CLIP_MS_MIN / 1000);
    } else if (verdict == VERDICT_PAUSED) {
        api_error(req->ex, 403, "no_clips", "%s has turned clips off", req->channel);
    } else if (verdict == VERDICT_LIMIT) {
        api_error(req->ex, 409, "quota", "the clips of %s have reached its quota", req->channel);
    } else if (verdict == VERDICT_RATE) {
        api_error(req->ex, 429, "clips_per_day", "you can make %d clips of a channel a day",
                  CLIPS_PER_DAY);
    } else {
        api_rejected(req->ex, VERDICT_NOT_FOUND, "broadcast");
    }
}

static void create(const struct api_call *call, const struct api_range *range, const char *title)
{
    const struct node *node = call->api->node;
    Weir__ClipCreate m = WEIR__CLIP_CREATE__INIT;
    Weir__LifecycleRecord r = WEIR__LIFECYCLE_RECORD__INIT;
    Weir__ChannelLimits limits;
    struct chat_ban ban;
    (void)recording_limits(node->views, call->name, &limits);
    m.id = env_random_u64(node->env) | 1;
    m.broadcast_id = range->broadcast;
    m.from_ms = range->from_ms;
    m.to_ms = range->to_ms;
    m.title = message_text(title);
    m.by = message_text(call->who.user);
    m.quota_mib = limits.quota_mib != 0 ? limits.quota_mib : node->config->media_quota_mib;
    r.body_case = WEIR__LIFECYCLE_RECORD__BODY_CLIP_CREATE;
    r.clip_create = &m;
    if (!clip_title_valid(title)) {
        api_error(call->ex, 400, "malformed", "title: expected 1 to %d characters on one line",
                  CLIP_TITLE_POINTS);
    } else if (range->asked_ms < CLIP_MS_MIN || range->asked_ms > CLIP_MS_MAX) {
        api_error(call->ex, 400, "malformed", "a clip lasts %d to %d seconds", CLIP_MS_MIN / 1000,
                  CLIP_MS_MAX / 1000);
    } else if (chat_ban_of(node->views, call->name, m.by, env_wall_ms(node->env), &ban) == 0) {
        api_error(call->ex, 403, "banned", "you are banned in %s", call->name);
    } else {
        editing_submit(call, &r, m.id, on_created);
    }
}

static void post_clip(const struct api_call *call)
{
    struct api_range range;
    const char *title = NULL;
    json_t *body = api_body(call->ex);
    if (body != NULL && api_string(call->ex, body, "title", NULL, &title) &&
        editing_range(call, body, DEFAULT_S, &range)) {
        create(call, &range, title);
    }
    json_decref(body);
}

/* --- Delete --- */

static Weir__LifecycleRecord deletion(const char *channel, Weir__ClipDelete *m)
{
    Weir__LifecycleRecord r = WEIR__LIFECYCLE_RECORD__INIT;
    r.channel = message_text(channel);
    r.body_case = WEIR__LIFECYCLE_RECORD__BODY_CLIP_DELETE;
    r.clip_delete = m;
    return r;
}

static void on_deleted(struct api_request *req, enum verdict verdict)
{
    (void)verdict; /* at worst, another request was first */
    api_reply(req->ex, 200,
              json_pack("{s:o}", "purge", recording_purge_json(req->channel, req->id)));
}

static void delete_if(const struct api_call *call, bool only_own)
{
    struct clip clip;
    Weir__ClipDelete m = WEIR__CLIP_DELETE__INIT;
    Weir__LifecycleRecord r = deletion(call->name, &m);
    m.id = node_id_parse(call->id);
    m.by = message_text(call->who.user);
    int rc = clip_get(call->api->node->views, call->name, m.id, &clip);
    if (rc != 0) {
        api_failed(call->ex, rc, "clip");
    } else if (only_own && strcmp(clip.by, m.by) != 0) {
        api_error(call->ex, 403, "forbidden", "somebody else made this clip");
    } else {
        editing_submit(call, &r, clip.broadcast, on_deleted);
    }
}

static void delete_any(const struct api_call *call)
{
    delete_if(call, false);
}

static void delete_own(const struct api_call *call)
{
    delete_if(call, true);
}

static int take_id(void *data, const struct clip *clip)
{
    *(uint64_t *)data = clip->id;
    return 1;
}

int clips_erase_one(struct api *api, const char *channel, api_record_cb cb, void *data)
{
    Weir__ClipDelete m = WEIR__CLIP_DELETE__INIT;
    const Weir__LifecycleRecord r = deletion(channel, &m);
    int rc = clips_before(api->node->views, channel, INT64_MAX, take_id, &m.id);
    return rc == 1 ? api_record(api, VIEW_LIFECYCLE, channel, &r.base, cb, data) : rc < 0 ? rc : 1;
}

const struct api_endpoint api_clips[] = {
    {"POST", "/api/channels/NAME/clips", API_USER, post_clip,
     "title, broadcast?, seconds?, from_ms?, to_ms?",
     "makes a clip; by default of the last 30 seconds"},
    {"DELETE", "/api/me/clips/NAME/ID", API_USER, delete_own, "",
     "deletes a clip that the user made of this channel"},
    {"DELETE", "/api/channels/NAME/clips/ID", API_EDITOR, delete_any, "", "deletes a clip"},
    {0},
};
