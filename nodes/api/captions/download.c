/* Writes a track as a WebVTT file, in slices. */
#include <inttypes.h>
#include <stdio.h>

#include "media/text/webvtt.h"
#include "nodes/api/captions/captions.h"
#include "nodes/api/slices.h"

#define FILE_BYTES_MAX (32u << 20)
#define STEP_MS        (5ll * CUE_MINUTE_MS)

struct download {
    char language[CUE_LANGUAGE_MAX + 1];
    bool reads_trash;
    bool closes_cuts; /* as the MP4 export does */
    int64_t from_ms;  /* the file has the cues that start earlier */
    struct recording recording;
    struct recording_span stretch; /* without cuts and gaps */
    int64_t omitted_us;            /* before it */
    struct bytes out;
};

static void release(void *out)
{
    bytes_close(out);
}

/* Advances to the stretch of the export that a cue starts in. False: it starts in a gap. */
static bool find_stretch(struct download *d, int64_t start_ms)
{
    while (d->stretch.to.position_us / 1000 <= start_ms) {
        struct recording_span rest = {d->stretch.to, {.msn = INT64_MAX, .position_us = INT64_MAX}};
        const int64_t end_us = d->stretch.to.position_us;
        (void)recording_next_kept(&d->recording, &rest, &d->stretch);
        d->omitted_us += d->stretch.from.position_us - end_us;
    }
    return d->stretch.from.position_us / 1000 <= start_ms;
}

static int put_cue(void *data, const struct cue *cue)
{
    struct download *d = data;
    if (cue->start_ms < d->from_ms || (d->closes_cuts && !find_stretch(d, cue->start_ms))) {
        return 0;
    }
    const int64_t ms = d->omitted_us / 1000;
    webvtt_put_cue(&d->out, &(struct cue){cue->start_ms - ms, cue->end_ms - ms, cue->text});
    return bytes_error(&d->out);
}

/* 1: the recording goes on. */
static int put_minutes(struct download *d)
{
    struct caption_track track;
    struct recording_span whole;
    int rc = captions_track(&d->recording, d->language, &track);
    if (rc != 0) {
        return rc;
    }
    rc = captions_between(&track, d->from_ms, d->from_ms + STEP_MS, put_cue, d);
    if (rc != 0) {
        return rc;
    }
    d->from_ms += STEP_MS;
    rc = recording_whole(&d->recording, &whole);
    return rc != 0 ? rc : d->from_ms < whole.to.position_us / 1000;
}

/* False: the file is complete, or the request is answered. */
static bool write_next(struct api_request *req, struct download *d)
{
    const struct recording *r = &d->recording;
    int rc = recording_open(req->views, req->name, node_id_parse(req->id), &d->recording);
    if (rc == 0 && (r->deleted || lifecycle_is_unfinished_upload(&r->broadcast) ||
                    (recording_in_trash(r) && !d->reads_trash))) {
        rc = WEIR_ENOTFOUND;
    }
    if (rc == 0) {
        rc = put_minutes(d);
    }
    recording_close(&d->recording);
    return api_check(req, rc, "captions") && rc == 1;
}

static bool write_file(struct api_request *req, struct download *d)
{
    bool has_more = true;
    while (has_more) {
        has_more = write_next(req, d);
        if (!api_yield(req)) {
            return false;
        }
    }
    return !req->answered;
}

static void send_file(struct api_request *req, const struct download *d)
{
    char headers[256];
    struct http_body *body =
        bytes_error(&d->out) == 0 ? http_body_copy(d->out.data, d->out.len) : NULL;
    (void)api_check(req, body != NULL ? 0 : WEIR_ENOMEM, "captions");
    struct http_exchange *ex = api_take_exchange(req);
    if (ex == NULL) {
        http_body_unref(body);
        return;
    }
    (void)snprintf(headers, sizeof(headers),
                   "Cache-Control: no-store\r\nX-Content-Type-Options: nosniff\r\n"
                   "Content-Disposition: attachment; filename=\"%s-%016" PRIx64 ".%s.vtt\"\r\n",
                   req->name, d->recording.id, d->language);
    http_respond(ex, 200, WEBVTT_TYPE, headers, body);
}

void captions_download(struct api_request *req, const char *language)
{
    const char *times = api_query_text(req, "times");
    const bool reads_trash = api_query_number(req, "trash", 0) != 0;
    struct download *d = api_alloc(req, sizeof(*d));
    if (d == NULL || !api_begin_slices(req) || api_own(req, &d->out, release) == NULL) {
        return;
    }
    (void)snprintf(d->language, sizeof(d->language), "%s", language);
    d->closes_cuts = times != NULL;
    d->reads_trash = reads_trash;
    bytes_init(&d->out, FILE_BYTES_MAX);
    bytes_printf(&d->out, WEBVTT_FILE_HEADER);
    if (write_file(req, d)) {
        send_file(req, d);
    }
}
