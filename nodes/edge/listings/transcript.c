/* A page ends between two starts, and its cursor is the next start. So a correction between two
 * requests neither repeats nor hides other cues. */
#include "nodes/edge/listings/transcript.h"

#include <inttypes.h>
#include <sys/param.h>

#include "nodes/edge/listings/json.h"
#include "nodes/runtime/conventions.h"
#include "nodes/runtime/json/build.h"
#include "nodes/services/video/caption_json.h"
#include "nodes/services/viewers/unconfirmed.h"

#define PAGE_CUES  1000
#define PAGE_BYTES (96u << 10)

struct page {
    const struct recording *recording;
    const struct recording_span *clip; /* may be NULL */
    char language[CUE_LANGUAGE_MAX + 1];
    int64_t after_ms; /* the least start */
    uint64_t limit;
    json_t *cues;
    size_t bytes;
    int64_t last_ms; /* the start of the last cue that was visited */
};

/* A clip's playlist leaves out the cuts and gaps of its recording. */
static int64_t time_in_clip(const struct page *p, int64_t position_ms)
{
    struct recording_span rest = *p->clip;
    int64_t us = 0;
    for (struct recording_span kept; recording_next_kept(p->recording, &rest, &kept);) {
        us += MAX(MIN(position_ms * 1000, kept.to.position_us) - kept.from.position_us, 0);
    }
    return us / 1000;
}

static json_t *cue_json(const struct page *p, const struct cue *cue)
{
    if (p->clip == NULL) {
        return caption_cue_json(cue);
    }
    return json_with_fields(caption_cue_json(cue),
                            JSON_OBJECT(JSON_INT("clip_start_ms", time_in_clip(p, cue->start_ms)),
                                        JSON_INT("clip_end_ms", time_in_clip(p, cue->end_ms))));
}

/* 1: the page is full. */
static int add_cue(void *data, const struct cue *cue)
{
    struct page *p = data;
    const bool is_full = json_array_size(p->cues) >= p->limit || p->bytes >= PAGE_BYTES;
    const bool ends_page = is_full && cue->start_ms != p->last_ms;
    p->last_ms = cue->start_ms;
    if (ends_page || cue->start_ms < p->after_ms) {
        return ends_page;
    }
    p->bytes += cue_size(cue);
    return json_array_append_new(p->cues, cue_json(p, cue)) == 0 ? 0 : WEIR_ENOMEM;
}

/* `clip` may be NULL. */
static int render(struct page *p, struct recording *r, const struct recording_span *clip,
                  json_t **ret_json)
{
    struct caption_track track;
    int rc = captions_track_within(r, p->language, clip, &track);
    if (rc != 0) {
        return rc;
    }
    const int64_t from_ms = clip != NULL ? clip->from.position_us / 1000 : 0;
    const int64_t to_ms = clip != NULL ? clip->to.position_us / 1000 : INT64_MAX;
    p->recording = r;
    p->clip = clip;
    p->cues = json_array();
    rc = captions_between(&track, MAX(from_ms, p->after_ms), to_ms, add_cue, p);
    if (rc < 0) {
        json_decref(p->cues);
        return rc;
    }
    json_t *next = rc == 1 ? json_sprintf("%" PRId64, p->last_ms) : json_null();
    *ret_json = json_with_fields(caption_marks_json(&track),
                                 JSON_OBJECT(JSON_TAKE("cues", p->cues), JSON_TAKE("next", next)));
    return 0;
}

static int render_recording(struct views *views, const struct endpoint_call *call, struct page *p,
                            json_t **ret_json)
{
    struct recording r;
    int rc = recording_open_listed(views, call->name, node_id_parse(call->id), &r);
    if (rc == 0) {
        rc = render(p, &r, NULL, ret_json);
    }
    recording_close(&r);
    return rc;
}

static int render_clip(struct views *views, const struct endpoint_call *call, struct page *p,
                       json_t **ret_json)
{
    struct clip clip;
    struct recording r;
    int rc = clip_get(views, call->name, node_id_parse(call->id), &clip);
    if (rc != 0) {
        return rc;
    }
    rc = recording_open(views, call->name, clip.broadcast, &r);
    if (rc == 0) {
        rc = render(p, &r, &clip.span, ret_json);
    }
    recording_close(&r);
    return rc;
}

/* False: the request was answered. */
static bool read_query(const struct endpoint_call *call, struct page *p)
{
    uint64_t list_limit = 0;
    if (!edge_api_page(call, &list_limit, &p->after_ms)) {
        return false;
    }
    p->limit = endpoint_limit(call, PAGE_CUES); /* more than a list of videos may have */
    if (http_query(call->ex, "after") == NULL) {
        p->after_ms = 0;
    }
    if (!cue_language_parse(http_query(call->ex, "language"), p->language)) {
        edge_error(call->ex, 400, "language: expected a tag such as en or pt-BR\n");
        return false;
    }
    return true;
}

static void serve(const struct endpoint_call *call,
                  int (*render_page)(struct views *, const struct endpoint_call *, struct page *,
                                     json_t **))
{
    const struct node *node = ((const struct edge *)call->role)->node;
    const uint64_t began_ns = env_now_ns(node->env);
    struct page p = {0};
    json_t *json = NULL;
    if (!read_query(call, &p) || !http_within_budget(call->ex)) {
        return;
    }
    const int rc = recordings_are_known(node, call->name)
                       ? render_page(node->views, call, &p, &json)
                       : WEIR_EUNAVAILABLE;
    struct http_body *body = rc == 0 ? edge_json_body(json) : NULL;
    http_charge(call->ex, env_now_ns(node->env) - began_ns);
    if (body == NULL) {
        edge_fail(call->ex, rc != 0 ? rc : WEIR_ENOMEM, "transcript");
    } else {
        edge_send_json(call->ex, body);
    }
}

static void serve_recording(const struct endpoint_call *call)
{
    serve(call, render_recording);
}

static void serve_clip(const struct endpoint_call *call)
{
    serve(call, render_clip);
}

static const struct field fields[] = {REQUIRED("language", STRING, .max = CUE_LANGUAGE_MAX),
                                      LIMIT_FIELD(PAGE_CUES),
                                      AFTER_FIELD,
                                      OPTIONAL("revision", STRING),
                                      SHARED_FIELD,
                                      {0}};
#define CACHE_BY "after language limit revision shared"

const struct endpoint edge_transcript_endpoints[] = {
    PUBLIC_GET("/api/channels/NAME/broadcasts/ID/transcript", AT_HOME, CACHED_PAGE, serve_recording,
               fields, "Transcript", "the cues of a broadcast in one language, in pages",
               .cache_by = CACHE_BY),
    PUBLIC_GET("/api/channels/NAME/clips/ID/transcript", AT_HOME, CACHED_PAGE, serve_clip, fields,
               "Transcript", "the cues of a clip in one language", .cache_by = CACHE_BY,
               .takes_video_link = true),
    {0},
};
