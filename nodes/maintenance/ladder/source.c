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
    return converter_send(s->converter, &frames);
}

static bool needs_description(const struct ladder_source *s, const struct lifecycle_segment *next)
{
    if (!s->has_described) {
        return true;
    }
    return next->msn != s->described_msn &&
           (next->discontinuity || next->init != s->init || next->msn != s->segment.msn + 1);
}

struct source_read {
    struct ladder_source *source;
    struct store_wait wait;
};

static int start_read(void *data, const struct lifecycle_segment *next)
{
    struct source_read *reading = data;
    struct ladder_source *s = reading->source;
    const struct task *t = s->converter->task;
    const struct reader reader = {.node = t->node,
                                  .once = true,
                                  .cb = store_wait_on_read,
                                  .data = &reading->wait,
                                  .channel = t->channel};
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

/* Sends the segment, or the init segment that must come before it. */
static int read_and_send(struct ladder_source *s, uint64_t msn)
{
    const struct task *t = s->converter->task;
    struct source_read reading = {.source = s};
    if (store_wait_begin(&reading.wait) != 0) {
        return WEIR_ECLOSED;
    }
    const int started =
        lifecycle_segment(t->node->views, t->channel, t->id, 0, msn, start_read, &reading);
    int rc = store_wait_end(&reading.wait, started);
    if (rc != 0) {
        return rc;
    }
    rc = send_body(s, reading.wait.body);
    http_body_unref(reading.wait.body);
    return rc;
}

int ladder_source_send_next(struct ladder_source *s)
{
    const struct task *t = s->converter->task;
    struct recording r;
    struct recording_span rest = s->rest, kept;
    int rc = recording_open_listed(t->node->views, t->channel, t->id, &r);
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? WEIR_EFENCED : rc;
    }
    const bool has_more = recording_next_kept(&r, &rest, &kept);
    recording_close(&r);
    if (has_more) {
        return read_and_send(s, (uint64_t)kept.from.msn);
    }
    struct bytes end;
    bytes_init(&end, WIRE_PAYLOAD_MAX);
    wire_put_empty(&end, WIRE_END);
    return converter_send(s->converter, &end);
}
