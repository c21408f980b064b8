#include "nodes/services/video/broadcast_json.h"

#include <inttypes.h>

#include "nodes/runtime/json/build.h"
#include "nodes/services/video/thumbnail.h"
#include "nodes/site/audience/origins.h"
#include "views/accounts/draft.h"

static json_t *basics_json(struct views *views, const struct recording *r,
                           const Weir__RecordingDetails *details)
{
    const struct lifecycle_broadcast *b = &r->broadcast;
    const bool is_live = b->ended_ms == 0;
    const struct lifecycle_channel *live = is_live ? lifecycle_live(views, r->channel) : NULL;
    const int64_t duration_us = live != NULL ? lifecycle_live_size(live).us : b->duration_us;
    char thumbnail[THUMBNAIL_PATH_SIZE];
    struct lifecycle_info info;
    uint64_t n_views = 0;
    (void)lifecycle_info(views, r->channel, r->id, &info);
    (void)recording_views(r, &n_views);
    n_views += info.views;
    return json_pack(
        "{s:o, s:b, s:I, s:o, s:I, s:o, s:s?, s:s, s:s, s:I, s:I}", "broadcast",
        json_sprintf("%016" PRIx64, r->id), "live", is_live, "started_ms",
        (json_int_t)b->started_ms, "ended_ms", is_live ? json_null() : json_integer(b->ended_ms),
        "duration_ms", (json_int_t)(duration_us / 1000), "playlist",
        json_sprintf("/hls/%s/vod/%016" PRIx64 ".m3u8", r->channel, r->id), "thumbnail",
        thumbnail_path(r, details, thumbnail) ? thumbnail : NULL, "title", info.title, "category",
        info.category, "peak_viewers", (json_int_t)info.peak_viewers, "views", (json_int_t)n_views);
}

static json_t *unrecorded_json(const struct recording *r)
{
    int64_t us = 0;
    for (unsigned i = 0; i < r->n_gaps; i++) {
        us += r->gaps[i].span.to.position_us - r->gaps[i].span.from.position_us;
    }
    return json_integer(us / 1000);
}

static json_t *optional_json(struct views *views, const struct recording *r,
                             const Weir__RecordingDetails *details)
{
    const struct lifecycle_broadcast *b = &r->broadcast;
    struct account_audience audience;
    const char *level = NULL;
    if (accounts_broadcast_audience(views, r->channel, r->id, b->started_ms, &audience) == 0 &&
        origins_narrow(views, r->channel, r->id, &audience) == 0 &&
        audience.level != AUDIENCE_PUBLIC) {
        level = audience_level_names[audience.level];
    }
    const bool is_draft = lifecycle_is_upload(b) && level != NULL &&
                          accounts_is_draft(views, r->channel, r->id, &audience);
    return JSON_OBJECT(JSON_TEXT_IF_ANY("audience", level),
                       JSON_WHEN(lifecycle_is_rerun(b), JSON_FLAG("rerun", true)),
                       JSON_WHEN(lifecycle_is_upload(b), JSON_FLAG("uploaded", true)),
                       JSON_WHEN(is_draft, JSON_FLAG("draft", true)),
                       JSON_WHEN(r->n_gaps > 0, JSON_FLAG("has_gaps", true)),
                       JSON_WHEN(r->n_gaps > 0, JSON_TAKE("unrecorded_ms", unrecorded_json(r))),
                       JSON_WHEN(details->date_ms != 0, JSON_INT("date_ms", details->date_ms)));
}

static json_t *details_json(const Weir__RecordingDetails *d)
{
    return JSON_OBJECT(
        JSON_WHEN(d->description[0] != '\0', JSON_TEXT("description", d->description)),
        JSON_WHEN(d->has_frame, JSON_INT("thumbnail_ms", d->frame_ms)),
        JSON_WHEN(d->image != 0, JSON_FLAG("has_own_thumbnail", true)));
}

static json_t *render(struct views *views, const char *channel, uint64_t id, bool with_details)
{
    struct recording r;
    Weir__RecordingDetails *details = NULL;
    if (recording_open(views, channel, id, &r) != 0 || recording_details_get(&r, &details) != 0) {
        recording_close(&r);
        return NULL;
    }
    json_t *json = basics_json(views, &r, details);
    if (json_object_update_new(json, optional_json(views, &r, details)) != 0 ||
        (with_details && json_object_update_new(json, details_json(details)) != 0)) {
        json_decref(json);
        json = NULL;
    }
    recording_close(&r);
    return json;
}

json_t *broadcast_json(struct views *views, const char *channel,
                       const struct lifecycle_broadcast *broadcast)
{
    return render(views, channel, broadcast->id, false);
}

json_t *broadcast_details_json(struct views *views, const char *channel,
                               const struct lifecycle_broadcast *broadcast)
{
    return render(views, channel, broadcast->id, true);
}
