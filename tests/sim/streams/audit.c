/* Compares the recordings with what viewers were shown. The simulation runs during each request. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "shown.h"
#include "streams.h"

#define BACKLOG_LIMIT_S 30
#define RETRY_NS        (500 * SIM_MS)
#define FILE_SIZE       96

static struct {
    struct process *process;
    struct http_client *http;
    unsigned n_streams;
    uint64_t limit_ns;
} audit;

void audit_start(struct env *env, unsigned n_streams)
{
    audit.process = process_of(env);
    audit.n_streams = n_streams;
    require(http_client_new(env, &audit.http, NULL) == 0, "starting the audit");
}

/* --- Requests --- */

struct request {
    unsigned stream;
    const char *file;
    bool is_done;
    struct http_body *body;
};

static void on_response(void *data, int status, struct http_body *body)
{
    struct request *r = data;
    r->is_done = true;
    r->body = status == 200 ? http_body_ref(body) : NULL;
}

static void on_request_due(struct event *event)
{
    struct request *r = event->data;
    unsigned node = (unsigned)sim_between(1, sim.n_nodes);
    viewer_get(audit.http, node, r->stream, r->file, on_response, r);
}

/* False: the time is over, or there was a violation. */
static bool wait_for_retry(void)
{
    sim_run_until(sim.now_ns + RETRY_NS);
    return sim.violation == 0 && sim.now_ns < audit.limit_ns;
}

/* From any node. NULL: there was a violation. */
static struct http_body *get(unsigned stream, const char *file)
{
    do {
        struct request r = {.stream = stream, .file = file};
        struct event due = {0};
        event_at(&due, audit.process, sim.now_ns, on_request_due, &r);
        while (!r.is_done && sim_step()) {}
        if (r.body != NULL) {
            return r.body;
        }
    } while (wait_for_retry());
    sim_violate(SIM_LOST, "%s of " CHANNEL_FORMAT " can't be read", file, stream);
    return NULL;
}

/* --- A recording's playlist --- */

struct recording {
    uint64_t end_msn; /* after the last listed segment, which may be a gap */
    unsigned n;
    uint64_t msns[SHOWN_SEGMENTS_MAX]; /* without gaps */
};

static void read_recording(unsigned stream, struct recording *ret)
{
    char file[FILE_SIZE];
    (void)snprintf(file, sizeof(file), "vod/%016" PRIx64 "/source.m3u8",
                   shown_stream(stream)->broadcast);
    *ret = (struct recording){0};
    struct http_body *body = get(stream, file);
    if (body == NULL) {
        return;
    }
    char *text = memcpy(sim_alloc(body->len + 1), body->data, body->len), *rest = text;
    bool is_gap = false;
    for (const char *line; (line = strsep(&rest, "\n")) != NULL;) {
        is_gap |= strcmp(line, "#EXT-X-GAP") == 0;
        const char *dash = strrchr(line, '-');
        if (line[0] == '#' || dash == NULL) {
            continue;
        }
        ret->end_msn = strtoull(dash + 1, NULL, 10) + 1;
        if (!is_gap) {
            require(ret->n < SHOWN_SEGMENTS_MAX, "reading a recording");
            ret->msns[ret->n++] = ret->end_msn - 1;
        }
        is_gap = false;
    }
    free(text);
    http_body_unref(body);
}

static bool has_segment(const struct recording *r, uint64_t msn)
{
    for (unsigned i = 0; i < r->n; i++) {
        if (r->msns[i] == msn) {
            return true;
        }
    }
    return false;
}

/* --- The checks --- */

void audit_note_recorded(void)
{
    audit.limit_ns = sim.now_ns + (BACKLOG_LIMIT_S * SIM_S);
    for (unsigned stream = 0; stream < audit.n_streams && sim.violation == 0; stream++) {
        struct shown_stream *shown = shown_stream(stream);
        struct recording r;
        read_recording(stream, &r);
        for (unsigned i = 0; i < shown->n_segments; i++) {
            if (has_segment(&r, shown->segments[i].msn)) {
                shown->segments[i].fate = FATE_RECORDED;
            }
        }
    }
}

static void check_bytes(unsigned stream, const struct shown_segment *s)
{
    char file[FILE_SIZE];
    (void)snprintf(file, sizeof(file), "%016" PRIx64 "/source/seg-%" PRIu64 ".m4s",
                   shown_stream(stream)->broadcast, s->msn);
    struct http_body *body = get(stream, file);
    if (body == NULL) {
        return;
    }
    if (!shown_segment_equals(s, body)) {
        sim_violate(SIM_DIVERGED, "%s of " CHANNEL_FORMAT " differs from its parts", file, stream);
    }
    http_body_unref(body);
}

static void check_segments(unsigned stream, const struct recording *r, unsigned lost_max)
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
static void await_recording(unsigned stream, uint64_t msn, struct recording *ret)
{
    do {
        read_recording(stream, ret);
        if (ret->n > 0 && ret->msns[ret->n - 1] >= msn) {
            return;
        }
    } while (wait_for_retry());
    sim_violate(SIM_STALLED, "the recording of " CHANNEL_FORMAT " doesn't reach segment %" PRIu64,
                stream, msn);
}

void audit_recordings(unsigned lost_max)
{
    uint64_t newest_msns[STREAMS_MAX] = {0}, began_ns = sim.now_ns;
    for (unsigned stream = 0; stream < audit.n_streams; stream++) {
        newest_msns[stream] = shown_stream(stream)->newest_msn;
    }
    audit.limit_ns = began_ns + (BACKLOG_LIMIT_S * SIM_S);
    for (unsigned stream = 0; stream < audit.n_streams && sim.violation == 0; stream++) {
        struct recording r;
        await_recording(stream, newest_msns[stream], &r);
        check_segments(stream, &r, lost_max);
    }
    sim_say("audit: done after %.1f s", (double)(sim.now_ns - began_ns) / 1e9);
}
