/* The playlist that it names omits cuts and gaps. So its duration and the offsets of its chapters
 * are times of that playlist, while the chapters' links have positions. */
#include "nodes/edge/site/video_object.h"

#include <inttypes.h>

#include "nodes/edge/listings/json.h"
#include "nodes/edge/site/moved.h"
#include "nodes/runtime/json/build.h"
#include "nodes/services/transcripts/rows.h"
#include "nodes/site/markup.h"
#include "views/recording/details.h"

#define SECOND_US INT64_C(1000000)

struct video {
    const struct edge_subject *subject;
    char path[EDGE_ADDRESS_PATH_MAX]; /* of its page */
    struct recording recording;
    struct recording_span whole;
    int64_t duration_s;
};

/* --- Chapters --- */

/* Turns rising positions into times of the playlist. */
struct playhead {
    const struct recording *recording;
    struct recording_span rest, kept;
    int64_t before_us; /* the length of all that is kept before `kept` */
};

static int64_t playhead_time_us(struct playhead *p, int64_t position_us)
{
    while (position_us >= p->kept.to.position_us) {
        p->before_us += p->kept.to.position_us - p->kept.from.position_us;
        if (!recording_next_kept(p->recording, &p->rest, &p->kept)) {
            p->kept = (struct recording_span){0};
            return p->before_us;
        }
    }
    const int64_t within_us = position_us - p->kept.from.position_us;
    return p->before_us + (within_us > 0 ? within_us : 0);
}

/* They come newest first. */
static int collect_chapter(void *chapters, int64_t position_ms, const char *title,
                           const char *category)
{
    json_t *chapter = JSON_OBJECT(JSON_INT("position_ms", position_ms),
                                  JSON_TEXT("title", title[0] != '\0' ? title : category));
    return json_array_insert_new(chapters, 0, chapter) == 0 ? 0 : WEIR_ENOMEM;
}

static int64_t position_ms_of(const json_t *chapter)
{
    return json_integer_value(json_object_get(chapter, "position_ms"));
}

static json_t *chapter_json(const struct video *v, const json_t *chapter, int64_t start_s,
                            int64_t end_s)
{
    json_t *url =
        json_sprintf("%s%s?t=%" PRId64, v->subject->site, v->path, position_ms_of(chapter) / 1000);
    return JSON_OBJECT(
        JSON_TEXT("@type", "Clip"), JSON_SHARE("name", json_object_get(chapter, "title")),
        JSON_INT("startOffset", start_s), JSON_INT("endOffset", end_s), JSON_TAKE("url", url));
}

/* Offsets are whole seconds, so a shorter chapter may be left out. */
static json_t *clips_json(struct video *v)
{
    struct playhead playhead = {.recording = &v->recording, .rest = v->whole};
    json_t *chapters = json_array();
    const int rc = transcript_chapters(&v->recording, collect_chapter, chapters);
    json_t *clips = rc == 0 ? json_array() : NULL;
    for (size_t i = 0; i < json_array_size(chapters); i++) {
        const json_t *chapter = json_array_get(chapters, i);
        const json_t *next = json_array_get(chapters, i + 1);
        const int64_t start_s =
            playhead_time_us(&playhead, position_ms_of(chapter) * 1000) / SECOND_US;
        const int64_t end_s =
            next != NULL ? playhead_time_us(&playhead, position_ms_of(next) * 1000) / SECOND_US
                         : v->duration_s;
        if (start_s < end_s) {
            clips = json_with_element(clips, chapter_json(v, chapter, start_s, end_s));
        }
    }
    json_decref(chapters);
    return clips;
}

/* --- The object --- */

static json_t *time_json(int64_t ms)
{
    struct bytes text;
    bytes_init(&text, 64);
    markup_put_time(&text, ms);
    json_t *json = bytes_error(&text) == 0 ? json_stringn((const char *)text.data, text.len) : NULL;
    bytes_close(&text);
    return json;
}

static json_t *author_json(const struct edge_subject *s)
{
    return JSON_OBJECT(JSON_TEXT("@type", "Organization"), JSON_TEXT("name", s->author),
                       JSON_TAKE("url", json_sprintf("%s/%s", s->site, s->address->channel)));
}

static json_t *urls_json(const struct video *v)
{
    const struct edge_subject *s = v->subject;
    struct edge_picture picture;
    char embed[EDGE_ADDRESS_PATH_MAX];
    edge_address_path(s->address, true, embed);
    json_t *urls = JSON_OBJECT(
        JSON_TAKE("url", json_sprintf("%s%s", s->site, v->path)),
        JSON_TAKE("contentUrl", json_sprintf("%s/hls/%s/vod/%016" PRIx64 ".m3u8", s->site,
                                             s->address->channel, s->broadcast.id)),
        JSON_TAKE("embedUrl", json_sprintf("%s%s" EDGE_FRAME_QUERY, s->site, embed)));
    if (edge_subject_large_picture(s, &picture)) {
        urls = json_with_field(urls, "thumbnailUrl", json_sprintf("%s%s", s->site, picture.path));
    }
    return urls;
}

static json_t *video_json(struct video *v, const Weir__RecordingDetails *details)
{
    const struct edge_subject *s = v->subject;
    const int64_t date_ms = details->date_ms != 0 ? details->date_ms : s->broadcast.started_ms;
    json_t *clips = clips_json(v);
    if (clips == NULL) {
        return NULL;
    }
    json_t *json = JSON_OBJECT(
        JSON_TEXT("@context", "https://schema.org"), JSON_TEXT("@type", "VideoObject"),
        JSON_TEXT("name", s->info.title[0] != '\0' ? s->info.title : s->author),
        JSON_WHEN(details->description[0] != '\0', JSON_TEXT("description", details->description)),
        JSON_TAKE("uploadDate", time_json(date_ms)),
        JSON_TAKE("duration", json_sprintf("PT%" PRId64 "S", v->duration_s)),
        JSON_TAKE("author", author_json(s)),
        JSON_WHEN(json_array_size(clips) > 0, JSON_SHARE("hasPart", clips)));
    json_decref(clips);
    return json_with_fields(json, urls_json(v));
}

/* NULL: it has failed, or no video is left. */
static json_t *read_video(const struct edge_subject *s)
{
    struct video v = {.subject = s};
    struct recording *r = &v.recording;
    Weir__RecordingDetails *details = NULL;
    json_t *json = NULL;
    edge_moved_path(s->edge->node, s->address, v.path);
    if (recording_open_listed(s->edge->node->views, s->address->channel, s->broadcast.id, r) == 0 &&
        recording_details_get(r, &details) == 0 && recording_whole(r, &v.whole) == 0) {
        v.duration_s = (recording_kept(r, v.whole).position_us + SECOND_US - 1) / SECOND_US;
        json = v.duration_s > 0 ? video_json(&v, details) : NULL;
    }
    recording_close(r);
    return json;
}

void edge_video_object_put(const struct edge_subject *s, struct bytes *out)
{
    json_t *json = lifecycle_is_recording(&s->broadcast) ? read_video(s) : NULL;
    struct http_body *body = json != NULL ? edge_json_body(json) : NULL;
    if (body != NULL) {
        bytes_printf(out, "<script type=\"application/ld+json\">");
        markup_put_json(out, (const char *)body->data, body->len);
        bytes_printf(out, "</script>\n");
    }
    http_body_unref(body);
}
