/* Accounts for each frame that a viewer got. It reads the numbers in a recording's segments, and
 * compares each hole between them with the gaps and cuts that the API reports there:
 *
 *   seen video in the hole  <=  length of its gaps and cuts  <=  sent video in the hole */
#include <inttypes.h>
#include <sys/param.h>

#include "frames.h"
#include "recorded.h"
#include "requests.h"
#include "streams.h"

#define BACKLOG_LIMIT_S 90 /* an adoption waits a minute for bytes that no node has */
#define READ_LIMIT_S    30
#define ROUNDING_MS     5

/* It lies between two frames of the recording, or at one of its ends. It may be empty. */
struct hole {
    unsigned stream;
    int first, end;         /* the missing numbers */
    int64_t from_ms, to_ms; /* its positions */
};

/* What the encoder and the viewers know about a hole. */
struct missing {
    int64_t sent_ms, seen_ms;
    int64_t held_ms; /* seen, and without an excuse */
    bool follows_loss;
};

/* What the timeline says about it. */
struct marks {
    int64_t cut_ms, gap_ms;
    int64_t unplaced_ms; /* the part of gap_ms that takes up no positions */
    bool has_unknown;
};

static struct missing missing_in(const struct hole *h)
{
    const struct frame_fate *fates = frames_of(h->stream)->fates;
    struct missing m = {.follows_loss = h->first > 0 && fates[h->first - 1].may_be_lost};
    for (const struct frame_fate *f = fates + h->first; f < fates + h->end; f++) {
        m.sent_ms += FRAME_MS;
        m.follows_loss |= f->may_be_lost;
        if (f->seen_in != NULL) {
            m.seen_ms += FRAME_MS;
            m.held_ms += f->may_be_lost || f->may_be_cut ? 0 : FRAME_MS;
        }
    }
    return m;
}

static int64_t field(const json_t *object, const char *name)
{
    return json_integer_value(json_object_get(object, name));
}

/* Negative: the range does not touch the hole. */
static int64_t overlap_ms(const struct hole *h, const json_t *range)
{
    return MIN(h->to_ms, field(range, "to_ms")) - MAX(h->from_ms, field(range, "from_ms"));
}

static struct marks marks_in(const struct hole *h, const json_t *timeline)
{
    struct marks m = {0};
    const json_t *cuts = json_object_get(timeline, "cuts");
    const json_t *gaps = json_object_get(timeline, "gaps");
    for (size_t i = 0; i < json_array_size(cuts); i++) {
        m.cut_ms += MAX(overlap_ms(h, json_array_get(cuts, i)), 0);
    }
    for (size_t i = 0; i < json_array_size(gaps); i++) {
        const json_t *gap = json_array_get(gaps, i);
        const int64_t placed_ms = field(gap, "to_ms") - field(gap, "from_ms");
        if (overlap_ms(h, gap) < -ROUNDING_MS) {
            continue;
        }
        if (json_is_null(json_object_get(gap, "length_ms"))) {
            m.has_unknown = true;
            m.gap_ms += placed_ms;
        } else {
            m.gap_ms += field(gap, "length_ms");
            m.unplaced_ms += field(gap, "length_ms") - placed_ms;
        }
    }
    return m;
}

/* Then the timestamps on both sides give its length. */
static bool is_within_connection(const struct hole *h)
{
    const struct stream_frames *s = frames_of(h->stream);
    return h->first > 0 && h->end < s->n_sent &&
           s->fates[h->first - 1].connection == s->fates[h->end].connection;
}

static void report(enum sim_violation v, const struct hole *h, const char *what, int64_t ms)
{
    sim_violate(v,
                CHANNEL_FORMAT " lacks %d frames from number %d, at %" PRId64 " to %" PRId64
                               " ms; %s %" PRId64 " ms",
                h->stream, h->end - h->first, h->first, h->from_ms, h->to_ms, what, ms);
}

static void check_hole(const struct hole *h, const json_t *timeline)
{
    const struct missing missing = missing_in(h);
    const struct marks marks = marks_in(h, timeline);
    /* A cut and a gap may overlap, so the positions give their common length. */
    const int64_t placed_ms = h->to_ms - h->from_ms, marked_ms = placed_ms + marks.unplaced_ms;
    const bool has_gap = marks.gap_ms > 0 || marks.has_unknown;
    if (missing.held_ms > 0) {
        report(SIM_DISCARDED, h, "running nodes held", missing.held_ms);
    } else if (!missing.follows_loss && missing.seen_ms > marks.cut_ms + FRAME_MS) {
        report(SIM_DISCARDED, h, "no memory was lost, and cuts have", marks.cut_ms);
    } else if (marks.cut_ms + marks.gap_ms + FRAME_MS <= placed_ms) {
        report(has_gap ? SIM_WRONG_GAP : SIM_UNMARKED, h, "gaps have", marks.gap_ms);
    } else if (!marks.has_unknown && marked_ms + FRAME_MS <= missing.seen_ms) {
        report(has_gap ? SIM_WRONG_GAP : SIM_UNMARKED, h, "viewers got", missing.seen_ms);
    } else if (marked_ms >= missing.sent_ms + FRAME_MS) {
        report(SIM_WRONG_GAP, h, "gaps and cuts have", marked_ms);
    } else if (marks.has_unknown && (!missing.follows_loss || is_within_connection(h))) {
        report(SIM_WRONG_GAP, h, "its length is unknown, but is", missing.sent_ms);
    }
}

static void check_frame(const struct hole *before, int number)
{
    const struct stream_frames *s = frames_of(before->stream);
    require(number < s->n_sent, "recognizing a frame");
    if (number < before->first) {
        sim_violate(SIM_ORDER, "the recording of " CHANNEL_FORMAT " has frame %d after %d",
                    before->stream, number, before->first - 1);
    } else if (s->fates[number].must_be_cut) {
        sim_violate(SIM_UNCUT, "frame %d of " CHANNEL_FORMAT, number, before->stream);
    }
}

/* `h` begins after the previous frame, and is moved behind this segment. */
static void check_segment(struct hole *h, const struct recorded_segment *s, const json_t *timeline)
{
    struct http_body *video = recorded_segment(h->stream, s->msn);
    size_t at = 0;
    h->to_ms = s->from_ms;
    while (sim.violation == 0 && (h->end = frames_next_number(video, &at)) >= 0) {
        check_frame(h, h->end);
        check_hole(h, timeline);
        h->first = h->end + 1;
        h->from_ms = h->to_ms = MIN(h->to_ms + FRAME_MS, s->to_ms);
    }
    h->from_ms = s->to_ms;
    http_body_unref(video);
}

static void check_recording(unsigned stream)
{
    struct hole h = {.stream = stream};
    struct recorded r;
    requests_limit(READ_LIMIT_S);
    recorded_read(stream, &r);
    json_t *timeline = recorded_timeline(stream);
    for (unsigned i = 0; i < r.n && sim.violation == 0; i++) {
        check_segment(&h, &r.segments[i], timeline);
    }
    h.end = frames_of(stream)->n_sent;
    h.to_ms = r.end_ms;
    check_hole(&h, timeline);
    sim_say("audit: " CHANNEL_FORMAT " has %u segments, %zu gaps and %zu cuts", stream, r.n,
            json_array_size(json_object_get(timeline, "gaps")),
            json_array_size(json_object_get(timeline, "cuts")));
    json_decref(timeline);
}

void audit_frames(void)
{
    requests_limit(BACKLOG_LIMIT_S);
    for (unsigned stream = 0; stream < streams_count() && sim.violation == 0; stream++) {
        if (!recorded_await_not(stream, "has_pending")) {
            sim_violate(SIM_PENDING, "the recording of " CHANNEL_FORMAT, stream);
        }
    }
    sim_run_until(sim.now_ns + SIM_S); /* for the views of the other homes */
    for (unsigned stream = 0; stream < streams_count() && sim.violation == 0; stream++) {
        require(frames_of(stream)->newest_seen > 0, "finding numbers in the viewers' video");
        check_recording(stream);
    }
}
