#include "recorded.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "requests.h"
#include "streams.h"

#define DURATION_TAG "#EXTINF:"

static void parse_playlist(char *text, struct recorded *r)
{
    bool is_gap = false;
    double end_s = 0;
    for (const char *line; (line = strsep(&text, "\n")) != NULL;) {
        is_gap |= strcmp(line, "#EXT-X-GAP") == 0;
        if (strncmp(line, DURATION_TAG, strlen(DURATION_TAG)) == 0) {
            end_s += strtod(line + strlen(DURATION_TAG), NULL);
        }
        const char *dash = strrchr(line, '-');
        if (line[0] == '#' || dash == NULL) {
            continue;
        }
        const struct recorded_segment s = {strtoull(dash + 1, NULL, 10), r->end_ms,
                                           (int64_t)(end_s * 1000)};
        r->end_msn = s.msn + 1;
        r->end_ms = s.to_ms;
        if (!is_gap) {
            require(r->n < SHOWN_SEGMENTS_MAX, "reading a recording");
            r->segments[r->n++] = s;
        }
        is_gap = false;
    }
}

void recorded_read(unsigned stream, struct recorded *ret)
{
    char path[REQUEST_PATH_SIZE];
    (void)snprintf(path, sizeof(path), "/hls/" CHANNEL_FORMAT "/vod/%016" PRIx64 "/source.m3u8",
                   stream, shown_stream(stream)->broadcast);
    *ret = (struct recorded){0};
    struct http_body *body = request_get(path);
    if (body == NULL) {
        return;
    }
    char *text = memcpy(sim_alloc(body->len + 1), body->data, body->len);
    parse_playlist(text, ret);
    free(text);
    http_body_unref(body);
}

struct http_body *recorded_segment(unsigned stream, uint64_t msn)
{
    char path[REQUEST_PATH_SIZE];
    (void)snprintf(path, sizeof(path),
                   "/hls/" CHANNEL_FORMAT "/%016" PRIx64 "/source/seg-%" PRIu64 ".m4s", stream,
                   shown_stream(stream)->broadcast, msn);
    return request_get(path);
}

json_t *recorded_timeline(unsigned stream)
{
    char path[REQUEST_PATH_SIZE];
    (void)snprintf(path, sizeof(path),
                   "/api/channels/" CHANNEL_FORMAT "/broadcasts/%016" PRIx64 "/timeline", stream,
                   shown_stream(stream)->broadcast);
    struct http_body *body = request_get(path);
    if (body == NULL) {
        return NULL;
    }
    json_t *timeline = json_loadb((const char *)body->data, body->len, 0, NULL);
    require(timeline != NULL, "parsing a timeline");
    http_body_unref(body);
    return timeline;
}

bool recorded_await_not(unsigned stream, const char *flag)
{
    do {
        json_t *timeline = recorded_timeline(stream);
        const bool is_set = json_is_true(json_object_get(timeline, flag));
        json_decref(timeline);
        if (!is_set) {
            return true;
        }
    } while (requests_pause());
    return false;
}
