/* Creates and deletes clips. nodes/edge serves them. */
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "nodes/api/access/access.h"
#include "nodes/api/homes.h"
#include "nodes/api/recordings/editing.h"
#include "nodes/api/recordings/erasure.h"
#include "nodes/api/staff/staff.h"
#include "nodes/runtime/channel_owner.h"
#include "nodes/runtime/json/build.h"
#include "nodes/services/journal/published.h"
#include "nodes/site/budget/storage.h"
#include "nodes/site/site_limits.h"

#define DEFAULT_S 30
/* Clips that wait for a slow disk must leave places for logins, bans and cuts. */
#define WAITING_MAX (API_WAITING_MAX / 2)

/* Below rules level 8, two refusals have the verdicts ORDER and PAUSED. */
#define DAY_MS 86400000 /* the fold counts clips by the day in UTC */

static void reply_created(struct api_request *req, uint64_t id)
{
    struct clip clip;
    if (clip_get(req->views, req->name, id, &clip) == 0) {
        api_reply(req, 201, clip_json(req->views, req->name, &clip));
    } else if (req->verdict == VERDICT_TOO_SHORT || req->verdict == VERDICT_ORDER) {
        api_error(req, 409, "range", "this range has less than %d seconds of video",
                  CLIP_MS_MIN / 1000);
    } else if (req->verdict == VERDICT_CLIPS_OFF || req->verdict == VERDICT_PAUSED) {
        api_error(req, 403, "no_clips", "%s has turned clips off", req->name);
    } else if (req->verdict == VERDICT_LIMIT) {
        api_error(req, 409, "quota", "the clips of %s have reached its quota", req->name);
    } else if (req->verdict == VERDICT_RATE) {
        api_error_for(req, DAY_MS - api_now_ms(req) % DAY_MS, 429, "clips_per_day",
                      "you can make %d clips of a channel a day", CLIPS_PER_DAY);
    } else {
        (void)api_check(req, WEIR_ENOTFOUND, "broadcast");
    }
}

/* The end of the source's complete segments. INT64_MAX: that broadcast has no open journal. */
static int64_t complete_ms(const struct lifecycle_channel *live, uint64_t broadcast)
{
    if (live == NULL || live->broadcast.id != broadcast || !live->journal.is_open) {
        return INT64_MAX;
    }
    const struct lifecycle_rendition *source = lifecycle_rendition_by_id(live, 0);
    const struct lifecycle_segment *open = source != NULL ? lifecycle_open_segment(source) : NULL;
    return (open != NULL ? open->us_before : lifecycle_live_size(live).us) / 1000;
}

/* What the open segment has of the range is added at the start. The fold does that too, but the
 * log of a journal has no open segment. */
static void move_before_open_segment(Weir__ClipCreate *m, const struct lifecycle_channel *published)
{
    const int64_t end_ms = complete_ms(published, m->broadcast_id);
    if (end_ms == 0 || m->to_ms <= end_ms || lifecycle_live_size(published).us / 1000 == end_ms) {
        return;
    }
    m->from_ms = MAX(m->from_ms - (m->to_ms - end_ms), 0);
    m->to_ms = end_ms;
}

/* A clip has only recorded video, but must show the moment that its maker has seen. */
static bool await_recorded(struct api_request *req, uint64_t broadcast, int64_t needed_ms)
{
    unsigned n_polls = 0;
    while (complete_ms(lifecycle_live(req->views, req->name), broadcast) < needed_ms) {
        if (req->api->n_waiting > WAITING_MAX) {
            return api_check(req, WEIR_EBUSY, "request");
        }
        if (!editing_poll(req, &n_polls, "this video is not recorded")) {
            return false;
        }
    }
    return true;
}

/* Only the owner's clips count against the account and the site, so the others need a bound. */
static uint32_t quota_mib_for(struct api_request *req)
{
    Weir__ChannelLimits limits;
    (void)recording_limits(req->views, req->name, &limits);
    const uint32_t mib =
        limits.quota_mib != 0 ? limits.quota_mib : site_limits(req->node).quota_mib;
    if (mib != 0 || strcmp(channel_owner_of(req->node, req->name).name, req->who.user) == 0) {
        return mib;
    }
    return storage_viewer_clips_mib(req->node, channel_owner_of(req->node, req->name).name);
}

static void post_clip(struct api_request *req)
{
    Weir__ClipCreate m = WEIR__CLIP_CREATE__INIT;
    struct api_range range;
    m.title = message_text(api_text(req, "title"));
    (void)api_gate(req, GATE_TITLE, clip_title_valid(m.title) ? m.title : "");
    if (!channel_require_broadcast(req, node_id_parse(api_text(req, "broadcast"))) ||
        !editing_range(req, DEFAULT_S, &range)) {
        return;
    }
    if (!clip_title_valid(m.title)) {
        API_MALFORMED(req, "title", "expected 1 to %d characters on one line", CLIP_TITLE_POINTS);
    } else if (range.asked_ms < CLIP_MS_MIN || range.asked_ms > CLIP_MS_MAX) {
        api_refuse(req, range.last ? "seconds" : "to_ms", "malformed",
                   "a clip lasts %d to %d seconds", CLIP_MS_MIN / 1000, CLIP_MS_MAX / 1000);
    }
    if (req->answered) {
        return;
    }
    m.id = env_random_u64(req->node->env) | 1;
    m.broadcast_id = range.broadcast;
    m.from_ms = range.from_ms;
    m.to_ms = range.to_ms;
    m.by = req->who.user;
    m.quota_mib = quota_mib_for(req);
    const struct lifecycle_channel *published = published_live(req->node, req->name);
    move_before_open_segment(&m, published);
    const int64_t needed_ms = MIN(m.to_ms, complete_ms(published, m.broadcast_id));
    if (await_recorded(req, m.broadcast_id, needed_ms) &&
        editing_submit(req, "clip", &m.base, ACCEPT_ANY)) {
        reply_created(req, m.id);
    }
}

/* --- Delete --- */

static bool submit_deletion(struct api_request *req, uint64_t id)
{
    Weir__ClipDelete m = WEIR__CLIP_DELETE__INIT;
    m.id = id;
    m.by = req->who.user;
    return editing_submit(req, "clip", &m.base, ACCEPT(NOT_FOUND)); /* another request was first */
}

/* Users may delete their own clips, editors all. */
static void delete_clip(struct api_request *req)
{
    struct clip clip;
    if (!api_check(req, clip_get(req->views, req->name, node_id_parse(req->id), &clip), "clip")) {
        return;
    }
    if (req->endpoint->right == API_USER && strcmp(clip.by, req->who.user) != 0) {
        api_error(req, 403, "forbidden", "somebody else made this clip");
        return;
    }
    staff_start_record(req, "remove_clip", clip.by, req->name, req->id);
    if (submit_deletion(req, clip.id)) {
        api_reply(req, 200,
                  JSON_OBJECT(JSON_TAKE("purge", recording_purge_json(req->name, clip.broadcast))));
    }
}

static int take_id(void *data, const struct clip *clip)
{
    *(uint64_t *)data = clip->id;
    return 1;
}

bool channel_erase_clips(struct api_request *req)
{
    for (;;) {
        uint64_t id = 0;
        const int rc = clips_before(req->views, req->name, INT64_MAX, take_id, &id);
        if (!api_check(req, rc, "clips") || id == 0 || !submit_deletion(req, id)) {
            return !req->answered;
        }
    }
}

struct own_clip {
    struct api_request *req;
    bool is_found;
    uint64_t id;
};

/* Sets req->name to the clip's channel. */
static int take_place(void *data, const char *channel, int64_t id)
{
    struct own_clip *clip = data;
    struct api_request *req = clip->req;
    if (!api_covers(req, channel)) {
        return 0;
    }
    (void)snprintf(req->name, sizeof(req->name), "%s", channel);
    clip->is_found = true;
    clip->id = (uint64_t)id;
    return 1;
}

void user_erase_clips(struct api_request *req)
{
    if (!api_is_at_home(req)) {
        (void)api_ask_partitions(req, &home_erase_clips);
        return;
    }
    for (;;) {
        struct own_clip clip = {.req = req};
        const int rc = clips_of_user(req->views, req->user.name, take_place, &clip);
        if (!api_check(req, rc, "clips") || !clip.is_found || !submit_deletion(req, clip.id)) {
            return;
        }
    }
}

const struct api_home_step home_erase_clips = {
    .name = "erase_clips", .run = user_erase_clips, .freshness = FRESH_PARTITION, .is_slow = true};

const struct endpoint api_clips[] = {
    API_ROW("POST", "/api/channels/NAME/clips", API_USER, AT_HOME, NO_PURGE, post_clip,
            TAKES(REQUIRED("title", TEXT, .min = 1, .max = CLIP_TITLE_POINTS, PRINTABLE, DEFERRED),
                  RANGE_FIELDS(.min = CLIP_MS_MIN / 1000, .max = CLIP_MS_MAX / 1000, DEFERRED)),
            "201 Clip", "makes a clip; by default of the last 30 seconds", .pass = true,
            .catch_up = WITH_LIFECYCLE, .takes_video_link = true, .scopes = "videos"),
    API_ROW("DELETE", "/api/me/clips/NAME/ID", API_USER, AT_HOME, PURGES, delete_clip, NULL,
            "Purge", "deletes a clip that the user made of this channel", .pass = true,
            .scopes = "videos"),
    API_ROW("DELETE", "/api/channels/NAME/clips/ID", API_EDITOR, AT_HOME, PURGES, delete_clip, NULL,
            "Purge", "deletes a clip", .pass = true, .scopes = "videos"),
    API_ROW("DELETE", "/api/admin/channels/NAME/clips/ID", API_STAFF, AT_HOME, PURGES, delete_clip,
            TAKES(REASON_FIELD), "Purge", "removes a clip", .pass = true),
    {0},
};
