#include "shown.h"

#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

#include "frames.h"
#include "streams.h"

static struct shown_stream streams[STREAMS_MAX];

struct shown_stream *shown_stream(unsigned stream)
{
    return &streams[stream];
}

static struct shown_segment *find_or_add(struct shown_stream *s, uint64_t msn)
{
    for (unsigned i = s->n_segments; i-- > 0;) {
        if (s->segments[i].msn == msn) {
            return &s->segments[i];
        }
    }
    require(s->n_segments < SHOWN_SEGMENTS_MAX, "remembering a segment");
    s->newest_msn = MAX(s->newest_msn, msn);
    s->segments[s->n_segments].msn = msn;
    return &s->segments[s->n_segments++];
}

static void report_fork(unsigned stream, const struct part *part, const char *what)
{
    sim_violate(SIM_DIVERGED, "part %" PRIu64 ".%" PRIu64 " of " CHANNEL_FORMAT " %s", part->msn,
                part->index, stream, what);
}

static void check_succession(unsigned stream, const struct part *previous, const struct part *part)
{
    if (part->msn == previous->msn && part->index == previous->index + 1) {
        return;
    }
    struct shown_segment *ended = find_or_add(&streams[stream], previous->msn);
    if (part->msn != previous->msn + 1 || part->index != 0 ||
        ended->n_parts != previous->index + 1) {
        report_fork(stream, part, "follows the wrong part");
    }
    ended->is_complete = true;
}

void shown_listed(unsigned stream, const struct part *previous, const struct part *part)
{
    require(part->index < SHOWN_PARTS_MAX, "remembering a part");
    streams[stream].broadcast = part->broadcast;
    if (previous->broadcast != 0) {
        check_succession(stream, previous, part);
    }
    struct shown_segment *s = find_or_add(&streams[stream], part->msn);
    struct shown_part *known = &s->parts[part->index];
    if (s->is_complete && part->index >= s->n_parts) {
        report_fork(stream, part, "follows the end of its segment");
    }
    if (known->duration_ns != 0 && known->duration_ns != part->duration_ns) {
        report_fork(stream, part, "has two durations");
    }
    known->duration_ns = part->duration_ns;
    s->n_parts = MAX(s->n_parts, part->index + 1);
}

static bool has_at(const struct http_body *whole, size_t at, const struct http_body *piece)
{
    return piece->len <= whole->len - at && memcmp(whole->data + at, piece->data, piece->len) == 0;
}

void shown_fetched(unsigned stream, const struct part *part, struct http_body *bytes)
{
    struct shown_segment *s = find_or_add(&streams[stream], part->msn);
    struct shown_part *known = &s->parts[part->index];
    if (known->bytes == NULL) {
        known->bytes = http_body_ref(bytes);
        frames_note_seen(stream, s, bytes);
    } else if (known->bytes->len != bytes->len || !has_at(known->bytes, 0, bytes)) {
        report_fork(stream, part, "has two contents");
    }
}

bool shown_segment_equals(const struct shown_segment *s, const struct http_body *bytes)
{
    size_t at = 0;
    for (const struct shown_part *part = s->parts; part < s->parts + s->n_parts; part++) {
        if (part->bytes == NULL) {
            return at < bytes->len;
        }
        if (!has_at(bytes, at, part->bytes)) {
            return false;
        }
        at += part->bytes->len;
    }
    return !s->is_complete || at == bytes->len;
}
