#include "nodes/transcode/division.h"

#include <assert.h>

#include "media/intake/timeline.h"

#define SOURCE      0
#define FRAME_MAX   (WIRE_HEADER_SIZE + WIRE_PAYLOAD_MAX)
#define HELD_MAX    (128u << 20)
#define SAME_TICKS  (TIMELINE_HZ / 10)     /* sound is divided between its own frames */
#define ENDED_BEATS (10000 / WIRE_BEAT_MS) /* without a part: nobody waits for the rendition */

void division_init(struct division *d, division_pass_cb pass, void *data)
{
    *d = (struct division){.pass = pass, .data = data};
    bytes_init(&d->held, HELD_MAX);
    for (unsigned i = 0; i < WIRE_RENDITIONS; i++) {
        bytes_init(&d->lanes[i].start, FRAME_MAX);
    }
}

void division_close(struct division *d)
{
    bytes_close(&d->held);
    for (unsigned i = 0; i < WIRE_RENDITIONS; i++) {
        bytes_close(&d->lanes[i].start);
    }
}

/* --- Passing on --- */

/* Only for frames that were parsed or written before. */
static struct wire_frame frame_at(const struct bytes *b, size_t at)
{
    struct wire_frame frame = {0};
    int rc = wire_next(b->data + at, b->len - at, &frame, NULL);
    assert(rc == 1);
    return frame;
}

static int pass_start(struct division *d, const struct wire_rendition *m, struct error *err)
{
    struct division_lane *lane = &d->lanes[m->rendition];
    struct bytes start;
    if (m->paused) {
        lane->is_paused = true;
    }
    bytes_init(&start, FRAME_MAX);
    wire_put_rendition(&start, m); /* `m` may point into the lane's frame */
    bytes_close(&lane->start);
    lane->start = start;
    lane->needs_start = false;
    if (bytes_error(&start) != 0) {
        return bytes_error(&start);
    }
    const struct wire_frame frame = frame_at(&start, 0);
    return d->pass(d->data, &frame, err);
}

static int repeat_start(struct division *d, const struct wire_part *first, struct error *err)
{
    const struct wire_frame frame = frame_at(&d->lanes[first->rendition].start, 0);
    struct wire_rendition m;
    int rc = wire_get_rendition(&frame, &m);
    assert(rc == 0);
    m.first_msn = first->msn;
    m.discontinuity = false;
    return pass_start(d, &m, err);
}

static int pass_part(struct division *d, const struct wire_frame *frame, const struct wire_part *m,
                     struct error *err)
{
    struct division_lane *lane = &d->lanes[m->rendition];
    if (lane->needs_start && m->part > 0) {
        return 0; /* the division has closed its segment */
    }
    if (lane->is_paused && m->msn < d->first_msn) {
        return 0; /* no cut of the previous broadcast would reach it in this one */
    }
    int rc = lane->needs_start ? repeat_start(d, m, err) : 0;
    if (rc != 0) {
        return rc;
    }
    lane->is_open = !m->last;
    lane->is_paused = false;
    lane->end = m->start + m->duration;
    lane->part_beat = d->beat;
    return d->pass(d->data, frame, err);
}

struct message {
    struct wire_rendition start;
    struct wire_part part;
    struct wire_thumbnail thumbnail;
};

static bool parse(const struct wire_frame *frame, struct message *ret)
{
    switch (frame->type) {
    case WIRE_RENDITION:
        return wire_get_rendition(frame, &ret->start) == 0;
    case WIRE_PART:
        return wire_get_part(frame, &ret->part) == 0 && ret->part.start >= 0 &&
               ret->part.start < INT64_MAX - UINT32_MAX;
    default:
        return wire_get_thumbnail(frame, &ret->thumbnail) == 0;
    }
}

static int pass_message(struct division *d, const struct wire_frame *frame, const struct message *m,
                        struct error *err)
{
    switch (frame->type) {
    case WIRE_RENDITION:
        return pass_start(d, &m->start, err);
    case WIRE_PART:
        return pass_part(d, frame, &m->part, err);
    default: /* no cut of this broadcast would reach a picture of the previous one */
        return m->thumbnail.msn >= d->first_msn ? d->pass(d->data, frame, err) : 0;
    }
}

static int release(struct division *d, enum division_state next, struct error *err)
{
    int rc = 0;
    d->state = next;
    for (unsigned i = 0; i < WIRE_RENDITIONS; i++) {
        d->lanes[i].is_held = false;
    }
    for (size_t at = 0; rc == 0 && at < d->held.len;) {
        const struct wire_frame frame = frame_at(&d->held, at);
        struct message m = {0};
        rc = parse(&frame, &m) ? pass_message(d, &frame, &m, err) : WEIR_EPROTO;
        at += frame.size;
    }
    bytes_close(&d->held);
    bytes_init(&d->held, HELD_MAX);
    return rc;
}

int division_end(struct division *d, bool is_divided, struct error *err)
{
    if (is_divided) {
        assert(d->state == DIVISION_READY);
        d->first_msn = d->boundary_msn;
        for (unsigned i = 0; i < WIRE_RENDITIONS; i++) {
            d->lanes[i].needs_start = d->lanes[i].start.len > 0;
            d->lanes[i].is_open = false;
        }
    }
    return release(d, DIVISION_NONE, err);
}

/* --- Holding --- */

void division_request(struct division *d)
{
    if (d->state == DIVISION_NONE) {
        d->state = DIVISION_WANTED;
        d->n_keyless = 0;
    }
}

static bool has_waited(const struct division *d, unsigned beats)
{
    return d->lanes[SOURCE].is_held && d->beat - d->held_beat >= beats;
}

int64_t division_boundary_ticks(const struct division *d)
{
    return d->lanes[SOURCE].end - SAME_TICKS;
}

/* True when a segment that starts at this time belongs to the next broadcast. */
static bool is_behind_boundary(const struct division *d, int64_t ticks)
{
    return ticks >= division_boundary_ticks(d) || has_waited(d, DIVISION_LAG_BEATS);
}

static bool has_arrived(const struct division *d, const struct division_lane *lane)
{
    return lane->is_held || lane->is_paused || lane->start.len == 0 ||
           d->beat - lane->part_beat > ENDED_BEATS ||
           (!lane->is_open && is_behind_boundary(d, lane->end));
}

static void check_ready(struct division *d)
{
    bool all = d->state == DIVISION_HOLDING && d->lanes[SOURCE].is_held;
    for (unsigned i = 0; all && i < WIRE_RENDITIONS; i++) {
        all = has_arrived(d, &d->lanes[i]) || has_waited(d, DIVISION_WAIT_BEATS);
    }
    if (all) {
        d->state = DIVISION_READY;
    }
}

void division_beat(struct division *d)
{
    d->beat++;
    check_ready(d);
}

/* Decides whether its rendition waits from this part on. */
static int check_boundary(struct division *d, const struct wire_part *m, struct error *err)
{
    struct division_lane *lane = &d->lanes[m->rendition];
    if (d->state != DIVISION_HOLDING || lane->is_held || m->part > 0) {
        return 0;
    }
    if (m->rendition != SOURCE) {
        lane->is_held = is_behind_boundary(d, m->start);
        return 0;
    }
    if (!m->independent && ++d->n_keyless < DIVISION_KEYLESS_MAX) {
        return release(d, DIVISION_WANTED, err);
    }
    lane->is_held = true;
    d->held_beat = d->beat;
    return 0;
}

static bool must_wait(const struct division *d, uint8_t type, const struct message *m)
{
    if (d->state != DIVISION_HOLDING) {
        return d->state == DIVISION_READY;
    }
    if (type == WIRE_THUMBNAIL) {
        return m->thumbnail.msn >= d->boundary_msn;
    }
    return d->lanes[type == WIRE_PART ? m->part.rendition : m->start.rendition].is_held;
}

int division_take(struct division *d, const uint8_t *bytes, const struct wire_frame *frame,
                  struct error *err)
{
    struct message m = {0};
    if (!parse(frame, &m)) {
        return error_set(err, WEIR_EPROTO, "malformed frame of type %u", frame->type);
    }
    int rc = frame->type == WIRE_PART ? check_boundary(d, &m.part, err) : 0;
    if (rc != 0) {
        return rc;
    }
    if (must_wait(d, frame->type, &m)) {
        bytes_put(&d->held, bytes, frame->size);
        rc = bytes_error(&d->held);
    } else {
        rc = pass_message(d, frame, &m, err);
    }
    if (d->state == DIVISION_WANTED && m.part.last && m.part.rendition == SOURCE) {
        d->state = DIVISION_HOLDING;
        d->boundary_msn = m.part.msn + 1;
    }
    check_ready(d);
    return rc;
}
