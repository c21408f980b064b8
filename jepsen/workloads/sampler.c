#include "jepsen/workloads/sampler.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/crc32c.h"
#include "base/text/strbuf.h"
#include "net/http.h"

#define TIMEOUT_MS  1000
#define ROUNDING_MS 10
#define PATH_SIZE   192

enum sample { SAMPLE_RECORDING, SAMPLE_SEGMENT, SAMPLE_INIT, N_SAMPLES };

static void on_media(void *data, int status, struct http_body *body)
{
    struct reader *r = data;
    if (status != 200) {
        process_end(r->p, HISTORY_FAIL, NULL, "{%s}", r->sample);
        return;
    }
    process_end(r->p, HISTORY_OK, NULL, "{%s, :crc %" PRIu32 ", :size %zu}", r->sample,
                crc32c(0, body->data, body->len), body->len);
}

static bool continues(const struct hls_playlist *p, uint32_t i)
{
    const struct hls_segment *s = p->segments;
    return i > 0 && i < p->n_segments && !s[i - 1].unrecorded && !s[i].unrecorded &&
           s[i].msn == s[i - 1].msn + 1;
}

static void keep_stored(struct hls_playlist *p, int64_t stored_ms)
{
    int64_t us = 0;
    for (uint32_t i = 0; i < p->n_segments; i++) {
        us += p->segments[i].duration_us;
        if (us / 1000 > stored_ms + ROUNDING_MS) {
            p->n_segments = i;
            return;
        }
    }
}

static void on_recording(void *data, int status, struct http_body *body)
{
    struct reader *r = data;
    const struct hls_playlist *p = &r->playlist;
    if (status != 200) {
        process_end(r->p, HISTORY_FAIL, NULL, "{%s}", r->sample);
        return;
    }
    const char *wrong = hls_parse(body->data, body->len, &r->playlist);
    if (wrong != NULL) {
        run_found(r->stage->run, "malformed-playlist", wrong);
    }
    keep_stored(&r->playlist, r->stored_ms);
    struct strbuf ranges = strbuf_over(r->text, sizeof(r->text));
    for (uint32_t i = 0; i < p->n_segments; i++) {
        if (!p->segments[i].unrecorded && !continues(p, i)) {
            strbuf_printf(&ranges, "[%" PRIu64, p->segments[i].msn);
        }
        if (!p->segments[i].unrecorded && !continues(p, i + 1)) {
            strbuf_printf(&ranges, " %" PRIu64 "]", p->segments[i].msn);
        }
    }
    process_end(r->p, HISTORY_OK, NULL, "{%s, :recorded [%s]}", r->sample, r->text);
}

/* A playlist also lists pending video, which a crash may still cost. */
static void on_timeline(void *data, int status, struct http_body *body)
{
    struct reader *r = data;
    char path[PATH_SIZE];
    json_t *timeline =
        status == 200 ? json_loadb((const char *)body->data, body->len, 0, NULL) : NULL;
    const bool is_stored = timeline != NULL && json_object_get(timeline, "has_pending") == NULL;
    r->stored_ms = json_integer_value(json_object_get(timeline, "duration_ms"));
    json_decref(timeline);
    if (!is_stored) {
        process_end(r->p, HISTORY_FAIL, NULL, "{%s}", r->sample);
        return;
    }
    (void)snprintf(path, sizeof(path), "/hls/%s/vod/%s/source.m3u8",
                   r->stage->channels[r->channel].name, r->playlist.broadcast);
    web_get(r->stage->web, stage_edge(r->stage, r->edge), path, TIMEOUT_MS, on_recording, r);
}

bool sampler_next(struct reader *r)
{
    const struct hls_playlist *p = &r->playlist;
    enum sample kind = (enum sample)run_random(r->stage->run, N_SAMPLES);
    if (p->broadcast[0] == '\0' || (kind == SAMPLE_SEGMENT && p->n_segments == 0)) {
        return false;
    }
    const struct host *edge = stage_edge(r->stage, r->edge);
    const char *rendition = stage_renditions[kind == SAMPLE_RECORDING ? 0 : r->rendition];
    char text[PATH_SIZE];
    struct strbuf path = strbuf_over(text, sizeof(text));
    struct strbuf value = strbuf_over(r->sample, sizeof(r->sample));
    const char *channel = r->stage->channels[r->channel].name;
    strbuf_printf(&value, ":edge \"%s\", :channel %u, :rendition \"%s\", :broadcast \"%s\"",
                  edge->name, r->channel, rendition, p->broadcast);
    if (kind == SAMPLE_RECORDING) {
        strbuf_printf(&path, "/api/channels/%s/broadcasts/%s/timeline", channel, p->broadcast);
    } else if (kind == SAMPLE_SEGMENT) {
        uint64_t msn = p->segments[p->n_segments - 1].msn;
        strbuf_printf(&path, "/hls/%s/%s/%s/seg-%" PRIu64 ".m4s", channel, p->broadcast, rendition,
                      msn);
        strbuf_printf(&value, ", :segment %" PRIu64, msn);
    } else {
        strbuf_printf(&path, "/hls/%s/%s/%s/init-%" PRIu64 ".mp4", channel, p->broadcast, rendition,
                      p->init);
        strbuf_printf(&value, ", :init %" PRIu64, p->init);
    }
    process_invoke(r->p, kind == SAMPLE_RECORDING ? "recording" : "fetch", "{%s}", r->sample);
    web_get(r->stage->web, edge, text, TIMEOUT_MS,
            kind == SAMPLE_RECORDING ? on_timeline : on_media, r);
    return true;
}
