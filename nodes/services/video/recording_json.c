#include "nodes/services/video/recording_json.h"

#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>

#include "net/json/grow.h"
#include "views/origin/origin.h"

#define COPIES_MAX           100  /* in one response */
#define LATER_BROADCASTS_MAX 1000 /* that one request reads */

#include "nodes/site/audience/standing.h"

#define CHAPTERS_MAX 200 /* the newest */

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

static int add_chapter(void *list, int64_t position_ms, const char *title, const char *category)
{
    json_t *chapter = json_pack("{s:I, s:s, s:s}", "at_ms", (json_int_t)position_ms, "title", title,
                                "category", category);
    return json_array_insert_new(list, 0, chapter) != 0 || json_array_size(list) == CHAPTERS_MAX;
}

json_t *recording_chapters_json(struct recording *r)
{
    json_t *chapters = json_array();
    (void)recording_chapters(r, add_chapter, chapters);
    return chapters;
}

struct range {
    int64_t from_us, to_us;
};

static json_t *range_json(struct range range)
{
    return json_pack("{s:I, s:I}", "from_ms", (json_int_t)range.from_us / 1000, "to_ms",
                     (json_int_t)range.to_us / 1000);
}

/* The cuts, and then those ahead of the log. Only the last cut can overlap them. */
static struct range cut_at(const struct recording *r, unsigned i)
{
    if (i < r->n_cuts) {
        return (struct range){r->cuts[i].from.position_us, r->cuts[i].to.position_us};
    }
    return (struct range){r->ahead[i - r->n_cuts].from_us, r->ahead[i - r->n_cuts].to_us};
}

json_t *recording_cuts_json(const struct recording *r)
{
    const unsigned n = r->n_cuts + r->n_ahead;
    json_t *list = json_array();
    for (unsigned i = 0; i < n;) {
        struct range joined = cut_at(r, i++);
        for (; i < n && cut_at(r, i).from_us / 1000 <= joined.to_us / 1000; i++) {
            joined.to_us = MAX(joined.to_us, cut_at(r, i).to_us);
        }
        list = json_with_element(list, range_json(joined));
    }
    return list;
}

/* Takes the first cut or gap from `*rest`, joined with its neighbours. False if none is left. */
static bool next_missing(const struct recording *r, struct recording_span *rest,
                         struct recording_span *ret_missing)
{
    while (rest->from.msn < rest->to.msn) {
        struct recording_span kept;
        ret_missing->from = rest->from;
        if (!recording_next_kept(r, rest, &kept)) {
            kept.from = rest->from = rest->to;
        }
        ret_missing->to = kept.from;
        if (ret_missing->from.msn < ret_missing->to.msn) {
            return true;
        }
    }
    return false;
}

json_t *recording_missing_json(struct recording *r)
{
    json_t *list = json_array();
    struct recording_span rest, missing;
    if (recording_whole(r, &rest) != 0) {
        return list;
    }
    while (next_missing(r, &rest, &missing)) {
        const struct range range = {missing.from.position_us, missing.to.position_us};
        if (range.from_us < range.to_us) {
            list = json_with_element(list, range_json(range));
        }
    }
    return list;
}

json_t *recording_gaps_json(const struct recording *r)
{
    json_t *list = json_array();
    for (unsigned i = 0; i < r->n_gaps; i++) {
        const struct recording_span *span = &r->gaps[i].span;
        json_t *gap = range_json((struct range){span->from.position_us, span->to.position_us});
        gap = json_with_field(gap, "reason", json_string(recording_gap_name(r->gaps[i].reason)));
        int64_t length_us = 0;
        const bool is_known = recording_gap_length(&r->gaps[i], &length_us);
        gap = json_with_field(gap, "length_ms",
                              is_known ? json_integer(length_us / 1000) : json_null());
        list = json_with_element(list, gap);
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
                         (json_int_t)r->index_bytes + source_bytes, "download",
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
        list = json_with_element(
            list, json_sprintf("/hls/%s/%s%016" PRIx64 "*", channel, folders[i], broadcast));
    }
    list = json_with_element(list, json_sprintf("/hls/%s/thumb.jpg", channel));
    return list;
}

/* --- Copies --- */

struct copy_listing {
    struct views *views;
    const char *channel;
    int64_t origin_offset;
    json_t *list;
    unsigned n_read;
};

static int add_paths(void *data, uint64_t copy)
{
    struct copy_listing *l = data;
    if (l->n_read++ == COPIES_MAX) {
        l->list = json_with_element(l->list, json_sprintf("/hls/%s/*", l->channel));
        return 1;
    }
    json_t *paths = recording_purge_json(l->channel, copy);
    (void)json_array_remove(paths, json_array_size(paths) - 1); /* the list has the thumbnail */
    l->list = json_with_elements(l->list, paths);
    return 0;
}

static int stop_at_first(void *data, const struct copy_origin *origin)
{
    (void)data;
    (void)origin;
    return 1;
}

static int add_if_untraced(void *data, const struct lifecycle_broadcast *b)
{
    struct copy_listing *l = data;
    if (b->start_offset <= l->origin_offset || l->n_read++ == LATER_BROADCASTS_MAX) {
        return 1;
    }
    if (b->origin == ORIGIN_RECORDED_RERUN &&
        origins_of_copy(l->views, l->channel, b->id, stop_at_first, NULL) == 0) {
        l->list = json_with_element(l->list, json_sprintf("%016" PRIx64, b->id));
    }
    return json_array_size(l->list) == COPIES_MAX;
}

json_t *recording_add_copies(json_t *response, struct views *views, const char *channel,
                             const struct lifecycle_broadcast *removed)
{
    struct copy_listing paths = {.channel = channel,
                                 .list = json_incref(json_object_get(response, "purge"))};
    (void)copies_of_origin(views, channel, removed->id, add_paths, &paths);
    response = json_with_field(response, "purge", paths.list);
    return recording_add_untraced(response, views, channel, removed->start_offset);
}

json_t *recording_add_untraced(json_t *response, struct views *views, const char *channel,
                               int64_t start_offset)
{
    struct copy_listing untraced = {views, channel, start_offset, json_array(), 0};
    (void)lifecycle_broadcasts(views, channel, add_if_untraced, &untraced);
    if (untraced.list == NULL || json_array_size(untraced.list) > 0) {
        response = json_with_field(response, "untraced_reruns", json_incref(untraced.list));
    }
    json_decref(untraced.list);
    return response;
}
