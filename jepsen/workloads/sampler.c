#include "jepsen/workloads/sampler.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/crc32c.h"
#include "base/text/strbuf.h"
#include "net/http.h"

#define TIMEOUT_MS 1000
#define PATH_SIZE  192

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
    strbuf_printf(&path, "/hls/%s/", r->stage->channels[r->channel].name);
    strbuf_printf(&value, ":edge \"%s\", :channel %u, :rendition \"%s\", :broadcast \"%s\"",
                  edge->name, r->channel, rendition, p->broadcast);
    if (kind == SAMPLE_RECORDING) {
        strbuf_printf(&path, "vod/%s/%s.m3u8?omit=none", p->broadcast, rendition);
    } else if (kind == SAMPLE_SEGMENT) {
        uint64_t msn = p->segments[p->n_segments - 1].msn;
        strbuf_printf(&path, "%s/%s/seg-%" PRIu64 ".m4s", p->broadcast, rendition, msn);
        strbuf_printf(&value, ", :segment %" PRIu64, msn);
    } else {
        strbuf_printf(&path, "%s/%s/init-%" PRIu64 ".mp4", p->broadcast, rendition, p->init);
        strbuf_printf(&value, ", :init %" PRIu64, p->init);
    }
    process_invoke(r->p, kind == SAMPLE_RECORDING ? "recording" : "fetch", "{%s}", r->sample);
    web_get(r->stage->web, edge, text, TIMEOUT_MS,
            kind == SAMPLE_RECORDING ? on_recording : on_media, r);
    return true;
}
