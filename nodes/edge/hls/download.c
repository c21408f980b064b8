/* MP4 files of clips and exports: an index, then a rendition's segments (media/package/mp4.h). A
 * converted file brings its own video. A download holds one segment at a time. A cut or a deletion
 * breaks it off. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "media/package/mp4.h"
#include "nodes/edge/edge.h"
#include "nodes/services/video/movie.h"
#include "nodes/services/video/reading.h"

struct download {
    struct list link;
    struct edge *edge;
    struct http_exchange *ex; /* NULL: it has ended */
    struct edge_path path;
    struct http_body *index; /* of a clip */
    uint32_t rendition;      /* an export has the source, 0 */
    int64_t index_bytes, video_bytes;
    int64_t converted_bytes; /* of an export: the video in its pieces */
    size_t skipped;          /* of the bytes that are being read */
    bool reading;
};

static void on_done(void *data)
{
    struct download *d = data;
    d->ex = NULL;
    list_remove(&d->link);
    if (!d->reading) {
        http_body_unref(d->index);
        free(d);
    }
}

static void on_read(void *data, int status, struct http_body *body)
{
    struct download *d = data;
    d->reading = false;
    if (d->ex == NULL) {
        on_done(d);
    } else if (status != 0 || d->skipped >= body->len) {
        http_flow_break(d->ex);
    } else {
        http_flow_write(d->ex, body, d->skipped);
    }
}

static int read_segment(void *reader, const struct lifecycle_segment *s)
{
    return reading_segment(reader, s, NULL);
}

static int add_size(void *sum, const struct lifecycle_segment *s)
{
    *(int64_t *)sum += (int64_t)s->size;
    return 0;
}

/* Negative: a segment is missing. Only the source has sums in the view. */
static int64_t video_bytes(const struct edge *e, const struct recording *r,
                           struct recording_span span, uint32_t rendition)
{
    int64_t sum = 0;
    if (rendition == 0) {
        return recording_kept(r, span).byte;
    }
    return movie_clip_segments(e->node->views, r, span, rendition, add_size, &sum) == 0 ? sum : -1;
}

struct copy_read {
    struct download *download;
    struct reader *reader;
    int64_t at;
};

/* 1: the segment has the position, and is being read. */
static int read_if_within(void *data, const struct lifecycle_segment *s)
{
    struct copy_read *read = data;
    if (read->at >= (int64_t)s->size) {
        read->at -= (int64_t)s->size;
        return 0;
    }
    read->download->skipped = (size_t)read->at;
    int rc = reading_segment(read->reader, s, NULL);
    return rc == 0 ? 1 : rc;
}

static int read_at(struct download *d, struct recording *r, struct recording_span span, int64_t at)
{
    struct reader reader = {.node = d->edge->node,
                            .once = d->index == NULL,
                            .cb = on_read,
                            .data = d,
                            .channel = d->path.channel};
    struct lifecycle_object piece;
    struct recording_span kept;
    struct recording_row row;
    if (at < d->index_bytes) {
        at = (at + d->converted_bytes) % d->index_bytes; /* the file begins with the index */
        d->skipped = (size_t)(at % EXPORT_PIECE_BYTES);
        int rc = recording_index_piece(r, (uint32_t)(at / EXPORT_PIECE_BYTES), &piece);
        return rc == 0 ? reading_object(&reader, &piece) : rc;
    }
    at -= d->index_bytes;
    if (d->rendition != 0) {
        int found = movie_clip_segments(reader.node->views, r, span, d->rendition, read_if_within,
                                        &(struct copy_read){d, &reader, at});
        return found == 1 ? 0 : WEIR_ENOTFOUND;
    }
    while (recording_next_kept(r, &span, &kept) && at >= kept.to.byte - kept.from.byte) {
        at -= kept.to.byte - kept.from.byte;
    }
    int rc = recording_seek(r, RECORDING_BYTE, kept.from.byte + at, &row);
    d->skipped = (size_t)(kept.from.byte + at - row.span.from.byte);
    return rc == 0 ? lifecycle_segment(reader.node->views, r->channel, r->id, 0,
                                       (uint64_t)row.span.from.msn, read_segment, &reader)
                   : rc;
}

/* In steps, so that a cut breaks off a converted clip too. */
static void write_from_memory(struct download *d, size_t position)
{
    size_t n = MIN(d->index->len - position, EXPORT_PIECE_BYTES);
    struct http_body *step = http_body_copy(d->index->data + position, n);
    if (step == NULL) {
        http_flow_break(d->ex);
        return;
    }
    http_flow_write(d->ex, step, 0);
    http_body_unref(step);
}

static void on_more(void *data, uint64_t position)
{
    struct download *d = data;
    struct recording r;
    struct recording_span span;
    bool unchanged = edge_clip_open(d->edge, &d->path, &r, &span) == 0 &&
                     video_bytes(d->edge, &r, span, d->rendition) == d->video_bytes;
    if (unchanged && d->index != NULL && position < d->index->len) {
        recording_close(&r);
        write_from_memory(d, position);
        return;
    }
    d->reading = unchanged && read_at(d, &r, span, (int64_t)position) == 0;
    recording_close(&r);
    if (!d->reading) {
        http_flow_break(d->ex);
    }
}

void edge_download(struct edge *e, struct http_exchange *ex, const struct edge_path *path,
                   uint32_t rendition, struct http_body *index)
{
    struct recording r;
    struct recording_span span;
    char headers[320];
    int rc = edge_clip_open(e, path, &r, &span);
    struct download *d = rc == 0 ? malloc(sizeof(*d)) : NULL;
    if (d == NULL) {
        recording_close(&r);
        edge_fail(ex, rc != 0 ? rc : WEIR_ENOMEM, index != NULL ? "clip" : "export");
        return;
    }
    *d = (struct download){.edge = e,
                           .ex = ex,
                           .path = *path,
                           .index = index != NULL ? http_body_ref(index) : NULL,
                           .index_bytes = index != NULL ? (int64_t)index->len : r.index_bytes,
                           .converted_bytes = index != NULL ? 0 : r.video_bytes,
                           .rendition = rendition,
                           .video_bytes = video_bytes(e, &r, span, rendition)};
    recording_close(&r);
    list_push_back(&e->downloads, &d->link);
    (void)snprintf(headers, sizeof(headers),
                   EDGE_REVOCABLE EDGE_CORS
                   "Content-Disposition: attachment; filename=\"%s-%016" PRIx64 ".mp4\"\r\n",
                   path->channel, index != NULL ? path->clip : path->broadcast);
    bool converted =
        index != NULL ? mp4_has_video(index->data, index->len) : d->converted_bytes > 0;
    /* A file only changes by getting shorter, so its size is its tag. */
    const struct http_entity entity = {
        .content_type = "video/mp4",
        .headers = headers,
        .tag = (uint64_t)(d->index_bytes + (converted ? 0 : d->video_bytes))};
    if (!http_respond_flow(ex, &entity, entity.tag,
                           &(struct http_flow_events){d, on_more, on_done})) {
        on_done(d);
    }
}

void edge_export(struct edge *e, struct http_exchange *ex, const struct edge_path *path)
{
    edge_download(e, ex, path, 0, NULL);
}

void edge_downloads_close(struct edge *e)
{
    while (!list_empty(&e->downloads)) {
        http_flow_break(list_entry(e->downloads.next, struct download, link)->ex);
    }
}
