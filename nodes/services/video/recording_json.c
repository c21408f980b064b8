#include "nodes/services/video/recording_json.h"

#include <inttypes.h>
#include <stdio.h>

#include "nodes/site/audience/standing.h"

json_t *clip_json(struct views *views, const char *channel, const struct clip *clip)
{
    struct recording r;
    char id[17], broadcast[17], folder[96];
    if (recording_open(views, channel, clip->broadcast, &r) != 0) {
        return NULL;
    }
    json_int_t ms = recording_kept(&r, clip->span).position_us / 1000;
    recording_close(&r);
    (void)snprintf(id, sizeof(id), "%016" PRIx64, clip->id);
    (void)snprintf(broadcast, sizeof(broadcast), "%016" PRIx64, r.id);
    (void)snprintf(folder, sizeof(folder), "/hls/%s/%s/clip-%s/", channel, broadcast, id);
    bool is_hidden = standing_hides_title(views, channel, clip->by, clip->created_ms);
    return json_pack("{s:s, s:s, s:s, s:s, s:I, s:s?, s:I, s:I, s:s+++, s:s+, s:s+, s:s+}", "clip",
                     id, "channel", channel, "title", is_hidden ? "" : clip->title, "by", clip->by,
                     "created_ms", (json_int_t)clip->created_ms, "broadcast",
                     r.deleted || recording_in_trash(&r) ? NULL : broadcast, "from_ms",
                     (json_int_t)clip->span.from.position_us / 1000, "duration_ms", ms, "page", "/",
                     channel, "/clip/", id, "playlist", folder, "master.m3u8", "thumbnail", folder,
                     "thumb.jpg", "download", folder, "video.mp4");
}

json_t *recording_cuts_json(const struct recording *r)
{
    json_t *list = json_array();
    for (unsigned i = 0; i < r->n_cuts; i++) {
        (void)json_array_append_new(
            list, json_pack("{s:I, s:I}", "from_ms", (json_int_t)r->cuts[i].from.position_us / 1000,
                            "to_ms", (json_int_t)r->cuts[i].to.position_us / 1000));
    }
    return list;
}

json_t *recording_export_json(struct recording *r)
{
    struct recording_span whole;
    Weir__Task *t = NULL;
    if (r->index_bytes > 0 && recording_whole(r, &whole) == 0) {
        int64_t source_bytes = r->video_bytes > 0 ? 0 : recording_kept(r, whole).byte;
        return json_pack("{s:s, s:i, s:I, s:o}", "state", "done", "percent", 100, "bytes",
                         (json_int_t)(r->index_bytes + source_bytes), "download",
                         json_sprintf("/hls/%s/%016" PRIx64 "/video.mp4", r->channel, r->id));
    }
    if (recording_task(r, TASK_EXPORT, &t) != 0) {
        return json_pack("{s:s, s:i}", "state", "none", "percent", 0);
    }
    bool failed = t->due_ms == TASK_NEVER;
    return json_pack("{s:s, s:i, s:s*}", "state",
                     failed          ? "failed"
                     : t->epoch != 0 ? "running"
                                     : "waiting",
                     "percent", t->epoch != 0 ? (int)t->percent : 0, "error",
                     failed ? t->error : NULL);
}

json_t *recording_purge_json(const char *channel, uint64_t broadcast)
{
    static const char *const folders[] = {"", "vod/", "split/", "split/vod/"};
    json_t *list = json_array();
    for (size_t i = 0; i < sizeof(folders) / sizeof(folders[0]); i++) {
        (void)json_array_append_new(
            list, json_sprintf("/hls/%s/%s%016" PRIx64 "*", channel, folders[i], broadcast));
    }
    (void)json_array_append_new(list, json_sprintf("/hls/%s/thumb.jpg", channel));
    return list;
}
