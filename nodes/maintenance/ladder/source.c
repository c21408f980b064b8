#include "nodes/maintenance/ladder/source.h"

#include <sys/param.h>

#include "media/input/file/reencode.h"
#include "nodes/services/video/reading.h"

#define PIECE_BYTES ((size_t)1 << 20) /* a segment may exceed a frame's limit */

/* Times in records are rounded down from ticks. */
static int64_t ticks_of(int64_t us)
{
    return ((us * 9) + 99) / 100;
}

static void put_segment(struct bytes *out, struct wire_part piece, const struct http_body *body)
{
    for (size_t at = 0; at < body->len; at += piece.len) {
        piece.data = body->data + at;
        piece.len = MIN(body->len - at, PIECE_BYTES);
        piece.last = at + piece.len == body->len;
        wire_put_part(out, &piece);
    }
}

static int send_body(const struct ladder_source *s, const struct http_body *body)
{
    struct bytes frames;
    bytes_init(&frames, REENCODE_SEGMENT_MAX);
    if (s->is_reading_init) {
        struct wire_rendition m = s->description;
        m.init = body->data;
        m.init_len = body->len;
        wire_put_rendition(&frames, &m);
    } else {
        put_segment(&frames, s->segment, body);
    }
    return converter_send(s->task, &frames);
}

static void on_read(void *data, int status, struct http_body *body)
{
    const struct ladder_source *s = data;
    converter_resume(s->task, status == 0 ? send_body(s, body) : status);
}

static bool needs_description(const struct ladder_source *s, const struct lifecycle_segment *next)
{
    if (!s->has_described) {
        return true;
    }
    return next->msn != s->described_msn &&
           (next->discontinuity || next->init != s->init || next->msn != s->segment.msn + 1);
}

static int read_next(void *data, const struct lifecycle_segment *next)
{
    struct ladder_source *s = data;
    const struct task *t = s->task;
    const struct reader reader = {
        .node = t->node, .once = true, .cb = on_read, .data = s, .channel = t->channel};
    s->is_reading_init = needs_description(s, next);
    if (s->is_reading_init) {
        struct lifecycle_object init;
        s->has_described = true;
        s->described_msn = next->msn;
        s->init = next->init;
        int rc = lifecycle_init(t->node->views, t->channel, t->id, 0, next->init, &init);
        return rc == 0 ? reading_object(&reader, &init) : rc;
    }
    const int64_t start = ticks_of(next->start_us);
    const int64_t end = ticks_of(next->start_us + (int64_t)next->duration_us);
    s->segment =
        (struct wire_part){.msn = next->msn, .start = start, .duration = (uint32_t)(end - start)};
    s->rest.from.msn = (int64_t)next->msn + 1;
    return reading_segment(&reader, next, NULL);
}

int ladder_source_send_next(struct ladder_source *s)
{
    struct task *t = s->task;
    struct recording r;
    struct recording_span rest = s->rest, kept;
    int rc = recording_open_listed(t->node->views, t->channel, t->id, &r);
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? WEIR_EFENCED : rc;
    }
    const bool has_more = recording_next_kept(&r, &rest, &kept);
    recording_close(&r);
    if (has_more) {
        return lifecycle_segment(t->node->views, t->channel, t->id, 0, (uint64_t)kept.from.msn,
                                 read_next, s);
    }
    struct bytes end;
    bytes_init(&end, WIRE_PAYLOAD_MAX);
    wire_put_empty(&end, WIRE_END);
    rc = converter_send(t, &end);
    return rc == 0 ? CONVERTER_HANDLED : rc;
}
