/* Compares the recordings with what viewers were shown. The simulation runs during each request. */
#include <inttypes.h>

#include "recorded.h"
#include "requests.h"
#include "streams.h"

#define BACKLOG_LIMIT_S 30

static bool has_segment(const struct recorded *r, uint64_t msn)
{
    for (unsigned i = 0; i < r->n; i++) {
        if (r->segments[i].msn == msn) {
            return true;
        }
    }
    return false;
}

void audit_note_recorded(void)
{
    requests_limit(BACKLOG_LIMIT_S);
    for (unsigned stream = 0; stream < streams_count() && sim.violation == 0; stream++) {
        struct shown_stream *shown = shown_stream(stream);
        struct recorded r;
        recorded_read(stream, &r);
        for (unsigned i = 0; i < shown->n_segments; i++) {
            if (has_segment(&r, shown->segments[i].msn)) {
                shown->segments[i].fate = FATE_RECORDED;
            }
        }
    }
}

static void check_bytes(unsigned stream, const struct shown_segment *s)
{
    struct http_body *body = recorded_segment(stream, s->msn);
    if (body == NULL) {
        return;
    }
    if (!shown_segment_equals(s, body)) {
        sim_violate(SIM_DIVERGED,
                    "segment %" PRIu64 " of " CHANNEL_FORMAT " differs from its parts", s->msn,
                    stream);
    }
    http_body_unref(body);
}

static void check_segments(unsigned stream, const struct recorded *r, unsigned lost_max)
{
    struct shown_stream *shown = shown_stream(stream);
    unsigned n_lost = 0;
    for (unsigned i = 0; i < shown->n_segments && sim.violation == 0; i++) {
        struct shown_segment *s = &shown->segments[i];
        if (has_segment(r, s->msn)) {
            check_bytes(stream, s);
            s->fate = FATE_RECORDED;
        } else if (s->fate == FATE_RECORDED) {
            sim_violate(SIM_LOST, "recorded segment %" PRIu64 " of " CHANNEL_FORMAT, s->msn,
                        stream);
        } else if (s->fate == FATE_UNKNOWN && s->msn < r->end_msn) {
            sim_say("audit: " CHANNEL_FORMAT " lacks segment %" PRIu64, stream, s->msn);
            s->fate = FATE_LOST;
            n_lost++;
        }
    }
    if (n_lost > lost_max) {
        sim_violate(SIM_LOST, "the recording of " CHANNEL_FORMAT " lacks %u segments; %u may be",
                    stream, n_lost, lost_max);
    }
}

/* Reads the recording once it has video from this segment on. */
static void await_recording(unsigned stream, uint64_t msn, struct recorded *ret)
{
    do {
        recorded_read(stream, ret);
        if (ret->n > 0 && ret->segments[ret->n - 1].msn >= msn) {
            return;
        }
    } while (requests_pause());
    sim_violate(SIM_STALLED, "the recording of " CHANNEL_FORMAT " doesn't reach segment %" PRIu64,
                stream, msn);
}

void audit_recordings(unsigned lost_max)
{
    uint64_t newest_msns[STREAMS_MAX] = {0}, began_ns = sim.now_ns;
    for (unsigned stream = 0; stream < streams_count(); stream++) {
        newest_msns[stream] = shown_stream(stream)->newest_msn;
    }
    requests_limit(BACKLOG_LIMIT_S);
    for (unsigned stream = 0; stream < streams_count() && sim.violation == 0; stream++) {
        struct recorded r;
        await_recording(stream, newest_msns[stream], &r);
        check_segments(stream, &r, lost_max);
    }
    sim_say("audit: done after %.1f s", (double)(sim.now_ns - began_ns) / 1e9);
}
