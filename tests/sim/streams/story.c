/* Stories: what happens to all streams while a fault lets their backlog grow.
 *
 *   fault -> backlog -> step -> step ... -> healed -> ended, if no step has done that
 *
 * A fault that spares the log lasts until after the last step, and no step may wait for it. Others
 * end at their own time. */
#include "story.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "frames.h"
#include "recorded.h"
#include "requests.h"
#include "streams.h"

#define STEPS_MAX     4
#define BACKLOG_MIN_S 6
#define BACKLOG_MAX_S 30
#define STEP_PAUSE_S  6
#define DOWN_MAX_S    8
#define RESTART_S     30 /* then the story goes on beside the nodes that still stop */
#define POLL_NS       (100 * SIM_MS)
#define KEYFRAME_NS   (2048 * SIM_MS)
#define TAKEOVER_NS   (3 * SIM_S)
#define END_S         6
#define GRACE_S       30 /* media.grace_ms */
#define PATIENT_S     120
#define CUT_S         3
#define CUT_REACH_MS  8000 /* with the rounding to whole segments */

static struct {
    bool is_timed; /* the log and all nodes have worked so far */
    bool has_ended;
    unsigned n_crashes;
} now;

/* --- Changes of the encoder or worker --- */

/* Viewers must get a frame that is yet to be sent. */
static void await_successors(const char *step, uint64_t limit_ns)
{
    const uint64_t began_ns = sim.now_ns;
    int n_sent[STREAMS_MAX] = {0};
    if (!now.is_timed || now.has_ended) {
        return;
    }
    for (unsigned stream = 0; stream < streams_count(); stream++) {
        n_sent[stream] = frames_of(stream)->n_sent;
    }
    for (unsigned stream = 0; stream < streams_count(); stream++) {
        while (sim.violation == 0 && frames_of(stream)->newest_seen < n_sent[stream]) {
            if (sim.now_ns > began_ns + limit_ns) {
                sim_violate(SIM_WAITED, "%s: " CHANNEL_FORMAT " has no new video", step, stream);
            }
            sim_run_until(sim.now_ns + POLL_NS);
        }
    }
    sim_say("story: %s took %.1f s", step, (double)(sim.now_ns - began_ns) / 1e9);
}

static void reconnect(void)
{
    encoders_disconnect(false);
    await_successors("reconnect", ENCODER_PAUSE_NS + TAKEOVER_NS);
}

static void replace_workers(void)
{
    workers_kill();
    await_successors("worker", KEYFRAME_NS + TAKEOVER_NS);
}

/* --- Requests --- */

/* Repeats it while the site is unavailable. */
static int post(unsigned stream, const char *action, const char *json)
{
    char path[REQUEST_PATH_SIZE];
    int status = 0;
    (void)snprintf(path, sizeof(path), "/api/admin/channels/" CHANNEL_FORMAT "/%s", stream, action);
    requests_limit(PATIENT_S);
    do {
        status = request_post(path, json);
    } while ((status < 0 || status >= 500) && requests_pause());
    return status;
}

static void cut_stream(unsigned stream)
{
    struct stream_frames *s = frames_of(stream);
    const int newest = s->newest_seen;
    const uint64_t began_ns = sim.now_ns;
    char json[32];
    (void)snprintf(json, sizeof(json), "{\"seconds\": %d}", CUT_S);
    const int status = post(stream, "cut", json);
    if (now.is_timed && !now.has_ended) {
        if (status != 200 || sim.now_ns > began_ns + (END_S * SIM_S)) {
            sim_violate(SIM_WAITED, "the cut of " CHANNEL_FORMAT " got %d", stream, status);
        }
        s->fates[newest].must_be_cut = true;
    }
    /* Frames that were never published take up none of the cut's seconds. */
    int first = newest;
    for (int left_ms = CUT_REACH_MS; left_ms > 0 && first > 0; first--) {
        left_ms -= s->fates[first].seen_in != NULL && !s->fates[first].may_be_lost ? FRAME_MS : 0;
    }
    const int end = MIN(s->n_sent + (CUT_REACH_MS / FRAME_MS), FRAMES_MAX);
    for (int number = first; number < end; number++) {
        s->fates[number].may_be_cut = true;
    }
}

static void cut(void)
{
    for (unsigned stream = 0; stream < streams_count() && sim.violation == 0; stream++) {
        cut_stream(stream);
    }
}

/* --- Ends --- */

static void begin_end(void)
{
    now.has_ended = true;
    viewers_allow_end();
    encoders_stay_away();
}

static void await_ends(enum sim_violation violation, unsigned limit_s)
{
    requests_limit(limit_s);
    for (unsigned stream = 0; stream < streams_count() && sim.violation == 0; stream++) {
        if (!recorded_await_not(stream, "live")) {
            sim_violate(violation, CHANNEL_FORMAT " is still live after %u s", stream, limit_s);
        }
    }
}

static void leave(bool with_goodbye, unsigned limit_s)
{
    begin_end();
    encoders_disconnect(with_goodbye);
    if (now.is_timed) {
        await_ends(SIM_WAITED, limit_s);
    }
}

static void stop(void)
{
    leave(true, END_S);
}

static void vanish(void)
{
    leave(false, GRACE_S + END_S);
}

static void end_by_request(void)
{
    begin_end();
    for (unsigned stream = 0; stream < streams_count() && sim.violation == 0; stream++) {
        const uint64_t began_ns = sim.now_ns;
        const int status = post(stream, "end", "{}");
        if (now.is_timed && (status != 200 || sim.now_ns > began_ns + (END_S * SIM_S))) {
            sim_violate(SIM_WAITED, "the end of " CHANNEL_FORMAT " got %d", stream, status);
        }
    }
}

/* --- Crashes and stops of nodes --- */

static void stop_timing(void)
{
    now.is_timed = false;
    viewers_allow_end();
}

/* Two nodes hold each part. */
static void crash(struct machine *m)
{
    stop_timing();
    if (m->process != NULL) {
        machine_crash(m, CRASH_KILL, sim_between(SIM_S, DOWN_MAX_S * SIM_S));
    }
    if (++now.n_crashes > 1 || sim.n_nodes == 1) {
        frames_allow_loss(0);
    }
}

static void kill_one(void)
{
    crash(&sim.machines[sim_between(1, sim.n_nodes)]);
}

static void kill_all(void)
{
    for (unsigned id = 1; id <= sim.n_nodes; id++) {
        crash(&sim.machines[id]);
    }
}

static void restart_all(void)
{
    stop_timing();
    for (unsigned id = 1; id <= sim.n_nodes; id++) {
        node_stop(&sim.machines[id]);
    }
    const uint64_t limit_ns = sim.now_ns + (RESTART_S * SIM_S);
    for (unsigned id = 1; id <= sim.n_nodes; id++) {
        while (sim.violation == 0 && sim.now_ns < limit_ns && !node_is_running(&sim.machines[id])) {
            sim_run_until(sim.now_ns + POLL_NS);
        }
    }
}

/* --- The course of a story --- */

static const struct step {
    const char *name;
    void (*take)(void);
    bool is_end;
} steps[] = {
    {"reconnect", reconnect, false},
    {"worker", replace_workers, false},
    {"cut", cut, false},
    {"kill", kill_one, false},
    {"kill-all", kill_all, false},
    {"restart-all", restart_all, false},
    {"stop", stop, true},
    {"vanish", vanish, true},
    {"end", end_by_request, true},
};
#define N_STEPS (sizeof(steps) / sizeof(steps[0]))

struct plot {
    unsigned n;
    const struct step *steps[STEPS_MAX];
};

/* NULL: unknown. */
static const struct step *step_named(const char *name, size_t len)
{
    for (const struct step *s = steps; s < steps + N_STEPS; s++) {
        if (strlen(s->name) == len && strncmp(s->name, name, len) == 0) {
            return s;
        }
    }
    return NULL;
}

static bool parse(const char *text, struct plot *ret)
{
    for (ret->n = 0; ret->n < STEPS_MAX; text++) {
        const size_t len = strcspn(text, ",");
        const struct step *step = step_named(text, len);
        if (step == NULL) {
            return false;
        }
        ret->steps[ret->n++] = step;
        text += len;
        if (*text == '\0') {
            return true;
        }
    }
    return false;
}

bool story_is_valid(const char *story)
{
    struct plot plot;
    return strcmp(story, STORY_BY_SEED) == 0 || parse(story, &plot);
}

static struct plot draw_plot(void)
{
    struct plot plot = {.n = (unsigned)sim_between(1, STEPS_MAX)};
    for (unsigned i = 0; i < plot.n; i++) {
        plot.steps[i] = &steps[sim_below(N_STEPS)];
    }
    return plot;
}

static const struct fault_kind *draw_kind(void)
{
    static const char *const names[] = {"video-pause", "video-pause", "video-slow", "video-slow",
                                        "pause",       "slow-all",    "quorum"};
    for (;;) {
        const struct fault_kind *kind =
            fault_kind_named(names[sim_below(sizeof(names) / sizeof(names[0]))]);
        if (sim.n_nodes > 1 || kind->fits_one_node) {
            return kind;
        }
    }
}

static void take_steps(const struct plot *plot)
{
    for (unsigned i = 0; i < plot->n && sim.violation == 0; i++) {
        const struct step *step = plot->steps[i];
        if (step->is_end && now.has_ended) {
            continue;
        }
        sim_say("story: %s", step->name);
        step->take();
        sim_run_until(sim.now_ns + sim_below(STEP_PAUSE_S * SIM_S));
    }
}

static void on_fault_over(struct event *event)
{
    fault_heal(event->data);
}

void story_run(const struct fault_kind *kind, const char *story)
{
    struct plot plot;
    struct event over = {0};
    if (!parse(story, &plot)) {
        plot = draw_plot();
    }
    struct fault f = fault_inject(kind != NULL ? kind : draw_kind());
    const uint64_t over_ns = sim.now_ns + f.length_ns;
    now.is_timed = true;
    if (!f.kind->spares_log) {
        stop_timing();
        event_at(&over, NULL, over_ns, on_fault_over, &f);
    }
    const uint64_t backlog_ns = sim_between(BACKLOG_MIN_S * SIM_S, BACKLOG_MAX_S * SIM_S);
    sim_run_until(sim.now_ns + MIN(backlog_ns, f.length_ns / 4 * 3));
    take_steps(&plot);
    if (f.kind->spares_log) {
        fault_heal(&f);
    } else {
        sim_run_until(over_ns + POLL_NS);
    }
    event_cancel(&over);
    story_end_quietly();
}

/* A node that starts on a slow disk has booked all its syncs at that speed. */
static void await_starts(void)
{
    for (unsigned id = 1; id <= sim.n_nodes; id++) {
        for (const struct process *p = sim.machines[id].process; p != NULL; p = p->next_loop) {
            sim_run_until(p->busy_until_ns);
        }
    }
}

void story_end_quietly(void)
{
    await_starts();
    begin_end();
    encoders_disconnect(true);
    await_ends(SIM_STUCK, PATIENT_S);
}
