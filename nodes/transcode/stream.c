#include "nodes/transcode/stream.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/logging.h"
#include "base/metrics.h"
#include "media/intake/dates.h"
#include "media/intake/timeline.h"
#include "media/package/rendition.h"
#include "nodes/runtime/children/child.h"
#include "nodes/services/video/worker_output.h"
#include "nodes/transcode/budget/budget.h"
#include "nodes/transcode/division.h"
#include "nodes/transcode/division_timing.h"
#include "nodes/transcode/input.h"
#include "nodes/transcode/outflow.h"
#include "nodes/transcode/relay.h"
#include "store/pieces.h"
#include "views/lifecycle/lifecycle.h"

METRIC_STATIC(gauge, encoded_qualities, "weir_transcode_encoded_qualities",
              "Qualities of video that this node encodes now.");
METRIC_STATIC(gauge, paused_qualities, "weir_transcode_paused_qualities",
              "Qualities of video that this node does not encode, because nobody watches them.");

#define TO_WORKER_MAX (8u << 20)  /* above it, the reading side waits */
#define UNDIVIDED_MAX (64u << 20) /* bytes that wait for a division; then the stream sheds */

struct output {
    bool started, is_paused;
    char name[LIFECYCLE_NAME_MAX + 1];
    uint64_t msn;      /* of the object being written */
    uint64_t position; /* in it */
    bool open;
};

struct stream {
    struct node *node;
    struct stream_options options;
    void (*closed)(void *data, struct stream *s);
    void *data;
    struct env_stream *link;
    struct env_timer beat;
    struct child worker;
    struct input input;
    struct outflow outflow;
    struct relay relay;
    struct budget_member member;
    struct dates dates;
    struct division division;
    struct division_timing timing;
    uint64_t next_broadcast; /* of the last division sent to the log */
    struct output renditions[WIRE_RENDITIONS];
    bool link_paused, ended;
};

static void count_quality(const struct output *r, int change)
{
    if (r->started && rendition_of(r->name).kind == RENDITION_ENCODED) {
        metric_add(r->is_paused ? paused_qualities : encoded_qualities, change);
    }
}

/* --- The end --- */

void stream_kill(struct stream *s)
{
    for (unsigned i = 0; i < WIRE_RENDITIONS; i++) {
        count_quality(&s->renditions[i], -1);
    }
    budget_leave(&s->member);
    env_timer_close(&s->beat);
    relay_close(&s->relay);
    division_close(&s->division);
    child_close(&s->worker);
    input_close(&s->input);
    outflow_close(&s->outflow);
    env_stream_close(s->link, free, s);
}

static void stream_close(struct stream *s, enum log_level level, const char *why)
{
    log_event(level, "transcode_ended", "channel=%s epoch=%" PRId64 " reason=\"%s\"",
              s->options.channel, s->options.worker_epoch, why);
    s->closed(s->data, s);
    stream_kill(s);
}

/* --- To ingest --- */

/* Best effort: out of memory, ingest misses the frame. Releases its memory. */
static void reply(struct stream *s, struct bytes *frame)
{
    if (bytes_error(frame) == 0) {
        (void)relay_send(s->link, frame->data, frame->len);
    }
    bytes_close(frame);
}

static void reply_empty(struct stream *s, enum wire_type type)
{
    struct bytes b;
    bytes_init(&b, 64);
    wire_put_empty(&b, type);
    reply(s, &b);
}

static void on_watch(void *data, const struct wire_watch *watch)
{
    struct stream *s = data;
    struct bytes b;
    budget_see_watch(&s->member, watch);
    bytes_init(&b, 64);
    wire_put_watch(&b, watch);
    reply(s, &b);
}

/* A driver may also crash or hang its process. */
static void blame_hardware(const struct stream *s)
{
    if (s->options.hardware != NULL) {
        hardware_failed(s->options.hardware, env_now_ns(s->node->env));
    }
}

/* --- Divisions and the backlog. Where they return false, the stream has ended. --- */

static bool check(struct stream *s, int rc, const struct error *err)
{
    if (rc != 0) {
        stream_close(s, LOG_WARN, err != NULL && err->code != 0 ? err->text : error_name(rc));
    }
    return rc == 0;
}

/* The record must follow all parts of the old broadcast. */
static bool divide_if_ready(struct stream *s)
{
    struct recorder *recorder = outflow_recorder(&s->outflow);
    const bool is_forced = s->division.state == DIVISION_READY && s->timing.state == TIMING_FORCING;
    if (s->ended || is_forced) {
        recorder_finish(recorder);
    } else if (s->division.state == DIVISION_HOLDING || s->division.state == DIVISION_READY) {
        recorder_flush(recorder);
    }
    if (s->division.state != DIVISION_READY || !recorder_is_idle(recorder)) {
        return true;
    }
    s->next_broadcast = env_random_u64(s->node->env) | 1; /* never 0 */
    return check(s, recorder_divide(recorder, s->next_broadcast), NULL);
}

static bool follow_timing(struct stream *s, enum timing_state before)
{
    struct recorder *recorder = outflow_recorder(&s->outflow);
    const enum timing_state state = s->timing.state;
    struct error err = {0};
    if (state == before) {
        return true;
    }
    if (state == TIMING_TRYING || state == TIMING_FORCING) {
        division_request(&s->division);
        return true;
    }
    int rc = division_end(&s->division, false, &err);
    if (rc == 0 && state == TIMING_PROBING) {
        rc = recorder_probe_log(recorder, s->options.broadcast);
    }
    return check(s, rc, &err);
}

static struct timing_facts timing_facts_of(const struct stream *s)
{
    const struct recorder *recorder = outflow_recorder(&s->outflow);
    return (struct timing_facts){.is_prompt = recorder_is_prompt(recorder),
                                 .lag_ms = recorder_lag_ns(recorder) / 1000000,
                                 .is_at_boundary = s->division.state == DIVISION_READY,
                                 .awaits_log = recorder_is_dividing(recorder)};
}

static bool time_division(struct stream *s)
{
    const enum timing_state before = s->timing.state;
    division_beat(&s->division);
    if (!s->timing.is_asked || s->outflow.is_shedding) {
        return true;
    }
    if (before == TIMING_FORCING) {
        recorder_hurry(outflow_recorder(&s->outflow));
    }
    division_timing_beat(&s->timing, timing_facts_of(s));
    return follow_timing(s, before);
}

static void pace_worker(struct stream *s)
{
    if (outflow_holds_worker(&s->outflow, s->worker.is_held) != s->worker.is_held) {
        child_hold(&s->worker, !s->worker.is_held);
    }
}

static bool limit_backlog(struct stream *s)
{
    if (!s->outflow.is_shedding &&
        (s->division.held.len > UNDIVIDED_MAX || outflow_is_full(&s->outflow, s->worker.is_held))) {
        outflow_shed(&s->outflow);
        (void)division_end(&s->division, false, NULL); /* its frames are dropped in any case */
    }
    if (s->outflow.is_shedding && recorder_is_idle(outflow_recorder(&s->outflow))) {
        stream_close(s, LOG_WARN, "parts were dropped, and a new worker continues behind them");
        return false;
    }
    pace_worker(s);
    return true;
}

/* Runs on this loop, so that beats stop when the loop does. */
static void on_beat(struct env_timer *timer)
{
    struct stream *s = timer->data;
    if (env_stream_queued_bytes(s->link) == 0) { /* else the queued frames serve as a beat */
        reply_empty(s, WIRE_BEAT);
    }
    env_timer_start_aligned(timer, WIRE_BEAT_MS * 1000, on_beat);
    if (s->input.lends && s->input.loan != NULL) {
        pool_trim(loan_pool(s->input.loan));
    }
    if (s->division.state == DIVISION_NONE && !s->ended) {
        outflow_beat(&s->outflow);
    }
    if (time_division(s) && limit_backlog(s)) {
        (void)divide_if_ready(s);
    }
}

/* The worker has sent everything, and it is committed. Ingest reads this and closes the link. */
static void finish_if_done(struct stream *s)
{
    if (s->ended && recorder_is_idle(outflow_recorder(&s->outflow)) &&
        s->division.state != DIVISION_READY) {
        reply_empty(s, WIRE_END);
    }
}

/* --- From the worker --- */

static struct worker_output output_of(const struct stream *s)
{
    return (struct worker_output){.broadcast = s->options.broadcast,
                                  .epoch = s->options.worker_epoch};
}

/* A rendition keeps its name for the whole broadcast, whatever media.rung_height is now. */
static void name_rendition(const struct stream *s, uint32_t id, char *ret_name, size_t size)
{
    const struct lifecycle_channel *c = lifecycle_live(s->node->views, s->options.channel);
    const struct lifecycle_rendition *r = c != NULL && c->broadcast.id == s->options.broadcast
                                              ? lifecycle_rendition_by_id(c, id)
                                              : NULL;
    if (r != NULL) {
        (void)snprintf(ret_name, size, "%s", r->name);
    } else if (id == 0) {
        (void)snprintf(ret_name, size, "source");
    } else {
        memcpy(ret_name, s->options.plan.names[id], WIRE_NAME_SIZE);
    }
}

static int on_rendition(struct stream *s, const struct wire_frame *f, struct error *err)
{
    struct wire_rendition m;
    if (wire_get_rendition(f, &m) < 0) {
        return error_set(err, WEIR_EPROTO, "malformed rendition");
    }
    struct output *r = &s->renditions[m.rendition];
    struct worker_output o = output_of(s);
    count_quality(r, -1);
    name_rendition(s, m.rendition, r->name, sizeof(r->name));
    Weir__RenditionStart start = worker_output_start(&o, &m, r->name);
    start.discontinuity = m.discontinuity || (!r->started && s->options.discontinuity);
    start.joins = m.joins;
    start.part_target_ms = s->input.part_target_ms;
    start.paused = r->is_paused = m.paused;
    r->started = true;
    if (m.rendition == 0) {
        budget_see_source(&s->member, &m);
    }
    count_quality(r, 1);
    return outflow_add(&s->outflow, &start.base, http_body_copy(m.init, m.init_len), err);
}

static int on_part(struct stream *s, const struct wire_frame *f, struct error *err)
{
    struct wire_part m;
    if (wire_get_part(f, &m) < 0 || m.start < 0 || !s->renditions[m.rendition].started) {
        return error_set(err, WEIR_EPROTO, "malformed part");
    }
    struct output *r = &s->renditions[m.rendition];
    if (!r->open || r->msn != m.msn) {
        r->msn = m.msn;
        r->position = 0;
    }
    r->open = !m.last;
    struct worker_output o = output_of(s);
    size_t size = (size_t)wire_part_size(&m);
    struct http_body *body = store_body_new(r->position, size);
    int rc = body != NULL ? loan_gather(s->input.loan, &m, body->data) : WEIR_ENOMEM;
    if (rc != 0) {
        http_body_unref(body);
        return error_set(err, rc, "part of %zu bytes: %s", size, error_name(rc));
    }
    Weir__PartCommitted part = worker_output_part(&o, &m, r->name, body->data);
    part.position = r->position;
    part.init_crc32c = m.ends.init_crc32c;
    part.video_end_ticks = m.ends.video_ticks;
    part.audio_end_ticks = m.ends.audio_ticks;
    part.wall_ms = dates_epoch_ms(&s->dates, m.start) + part.start_us / 1000;
    r->position += size;
    return outflow_add(&s->outflow, &part.base, body, err);
}

static int on_thumbnail(struct stream *s, const struct wire_frame *f, struct error *err)
{
    struct wire_thumbnail m;
    if (wire_get_thumbnail(f, &m) < 0) {
        return error_set(err, WEIR_EPROTO, "malformed thumbnail");
    }
    struct worker_output o = output_of(s);
    const Weir__Thumbnail thumbnail = worker_output_thumbnail(&o, &m);
    return outflow_add(&s->outflow, &thumbnail.base, http_body_copy(m.data, m.len), err);
}

static int on_date(struct stream *s, const struct wire_frame *f, struct error *err)
{
    struct wire_date m;
    if (wire_get_date(f, &m) < 0) {
        return error_set(err, WEIR_EPROTO, "malformed date");
    }
    dates_add(&s->dates, &m);
    return 0;
}

static int on_load(struct stream *s, const struct wire_frame *f, struct error *err)
{
    struct wire_load m;
    if (wire_get_load(f, &m) < 0) {
        return error_set(err, WEIR_EPROTO, "malformed load");
    }
    budget_see_load(&s->member, &m);
    return 0;
}

static int commit_frame(void *data, const struct wire_frame *f, struct error *err)
{
    switch (f->type) {
    case WIRE_RENDITION:
        return on_rendition(data, f, err);
    case WIRE_PART:
        return on_part(data, f, err);
    default:
        return on_thumbnail(data, f, err);
    }
}

static int on_end(struct stream *s, struct error *err)
{
    s->ended = true;
    int rc = s->division.state != DIVISION_READY ? division_end(&s->division, false, err) : 0;
    if (rc == 0) {
        finish_if_done(s);
    }
    return rc;
}

static void on_text(const struct stream *s, const struct wire_frame *f)
{
    struct wire_text m;
    if (wire_get_text(f, &m) == 0) {
        log_warn(f->type == WIRE_ERROR ? "worker_error" : "worker_warning",
                 "channel=%s text=\"%.*s\"", s->options.channel, (int)m.len, m.text);
        if (m.code == WIRE_WARN_HARDWARE || m.code == WIRE_WARN_LOW_RENDITION_DROPPED) {
            blame_hardware(s);
        }
    }
}

static int handle(struct stream *s, const struct wire_frame *f, struct error *err)
{
    const uint8_t *data = f->payload - WIRE_HEADER_SIZE;
    switch (f->type) {
    case WIRE_RENDITION:
    case WIRE_PART:
    case WIRE_THUMBNAIL:
        return division_take(&s->division, data, f, err);
    case WIRE_WARNING:
    case WIRE_ERROR:
        on_text(s, f);
        (void)relay_send(s->link, data, f->size);
        return 0;
    case WIRE_DATE:
        return on_date(s, f, err);
    case WIRE_DUE:
        return wire_get_due(f, &s->input.due);
    case WIRE_LOAD:
        return on_load(s, f, err);
    case WIRE_CHUNK:
        return relay_chunk(&s->relay, f, data);
    case WIRE_END:
        return on_end(s, err);
    default:
        return error_set(err, WEIR_EPROTO, "frame of type %u from the worker", f->type);
    }
}

static void on_worker_output(void *data)
{
    struct stream *s = data;
    struct error err = {0};
    struct wire_frame f;
    while (child_next_frame(&s->worker, &f)) {
        int rc = handle(s, &f, &err);
        if (rc < 0) {
            stream_close(s, LOG_WARN, err.code != 0 ? err.text : error_name(rc));
            return;
        }
    }
    pace_worker(s);
    (void)divide_if_ready(s);
}

static void on_link_read(struct env_stream *link, const uint8_t *bytes, size_t n, int status);

static void on_worker_drained(void *data)
{
    struct stream *s = data;
    if (s->link_paused) {
        s->link_paused = false;
        env_stream_read_start(s->link, on_link_read);
    }
}

static void on_worker_ended(void *data)
{
    struct stream *s = data;
    const struct child_end *end = &s->worker.end;
    if (s->ended) {
        return; /* its last commits are in flight */
    }
    if (end->error != WEIR_ECLOSED && end->error != WEIR_ETIMEOUT) {
        stream_close(s, LOG_WARN, error_name(end->error));
        return;
    }
    struct error why;
    (void)error_set(&why, end->error, "the worker %s", child_explain_end(&s->worker).text);
    if (!end->is_out_of_memory) { /* x264 would need even more */
        blame_hardware(s);
    }
    stream_close(s, LOG_WARN, why.text);
}

/* --- From the recorder --- */

static void on_commit_failed(void *data, int status, const char *text)
{
    struct stream *s = data;
    stream_close(s, status == WEIR_EFENCED ? LOG_INFO : LOG_WARN, text);
}

static void on_gap(void *data, enum lifecycle_gap_reason reason)
{
    struct bytes b;
    bytes_init(&b, 256);
    if (reason == GAP_NO_SPACE) {
        wire_put_warning(&b, WIRE_WARN_NO_SPACE, "the disks of the channel's homes are full");
    } else {
        wire_put_warning(&b, WIRE_WARN_NO_MEMORY, "the disks of the channel's homes are too slow");
    }
    reply(data, &b);
}

static void on_commit_done(void *data)
{
    struct stream *s = data;
    if (limit_backlog(s) && divide_if_ready(s)) {
        finish_if_done(s);
    }
}

static void on_divided(void *data, bool is_accepted)
{
    struct stream *s = data;
    struct error err = {0};
    if (!limit_backlog(s)) {
        return;
    }
    if (is_accepted) {
        log_info("broadcast_divided", "channel=%s previous=%016" PRIx64 " broadcast=%016" PRIx64,
                 s->options.channel, s->options.broadcast, s->next_broadcast);
        s->options.broadcast = s->next_broadcast;
        /* A quality that resumes encodes earlier frames, which may have another audience. */
        s->relay.first_pts = division_boundary_ticks(&s->division);
        stream_request(s, 1u << WIRE_THUMBNAILS);
    }
    s->timing = (struct division_timing){0};
    if (check(s, division_end(&s->division, is_accepted, &err), &err) && divide_if_ready(s)) {
        finish_if_done(s);
    }
}

/* --- The node's budget --- */

/* The worker gets only whole frames, so one can go between them. */
static void on_grant(void *data, const struct wire_grant *grant)
{
    struct stream *s = data;
    struct bytes b;
    bytes_init(&b, 64);
    wire_put_grant(&b, grant);
    if (bytes_error(&b) == 0 && !s->ended) {
        child_send(&s->worker, b.data, b.len);
    }
    bytes_close(&b);
}

static void join_budget(struct stream *s)
{
    if (s->options.budget == NULL || s->member.budget != NULL || !s->input.has_start) {
        return;
    }
    s->member = (struct budget_member){.channel = s->options.channel,
                                       .account = s->options.account,
                                       .plan = &s->options.plan,
                                       .send = on_grant,
                                       .data = s};
    budget_join(s->options.budget, &s->member, &s->input.start);
    budget_see_watch(&s->member, &(struct wire_watch){.wanted = relay_wanted(&s->relay)});
}

void stream_see_viewers(struct stream *s, uint32_t viewers)
{
    budget_see_viewers(&s->member, viewers);
}

/* --- From ingest --- */

/* True if the worker makes more of a picture than the source's parts. */
static bool needs_each_picture(const struct stream *s)
{
    for (unsigned i = 1; i < WIRE_RENDITIONS; i++) {
        const char *name = s->options.plan.names[i];
        if (name[0] != '\0' && !s->renditions[i].is_paused && rendition_has_video(name)) {
            return true;
        }
    }
    return relay_wanted(&s->relay) != 0;
}

static int forward(struct stream *s, const uint8_t *bytes, size_t n)
{
    const struct bytes *out = &s->input.out;
    int rc = input_put(&s->input, bytes, n);
    if (rc < 0 || out->len == 0 || (input_can_wait(&s->input) && !needs_each_picture(s))) {
        return rc;
    }
    child_send(&s->worker, out->data, out->len);
    input_sent(&s->input);
    join_budget(s);
    if (s->worker.process != NULL && process_queued_bytes(s->worker.process) > TO_WORKER_MAX) {
        s->link_paused = true;
        env_stream_read_stop(s->link);
    }
    return s->worker.end.error == WEIR_ENOMEM ? WEIR_ENOMEM : 0;
}

static void on_link_read(struct env_stream *link, const uint8_t *bytes, size_t n, int status)
{
    struct stream *s = env_stream_data(link);
    if (status < 0) {
        stream_close(s, LOG_INFO, s->ended ? "finished" : "ingest closed the link");
        return;
    }
    int rc = forward(s, bytes, n);
    if (rc < 0) {
        stream_close(s, LOG_WARN, error_name(rc));
    }
}

int stream_new(struct node *node, const struct stream_options *options, struct env_stream *link,
               const uint8_t *early, size_t n_early, void (*closed)(void *data, struct stream *s),
               void *data, struct stream **ret_stream, struct error *err)
{
    struct stream *s = calloc(1, sizeof(*s));
    if (s == NULL) {
        env_stream_close(link, NULL, NULL);
        return error_set(err, WEIR_ENOMEM, "stream of %s", options->channel);
    }
    s->node = node;
    s->options = *options;
    s->closed = closed;
    s->data = data;
    s->link = link;
    s->beat.data = s;
    dates_init(&s->dates, options->wall_ms);
    input_init(&s->input, options->loan);
    relay_init(&s->relay, on_watch, s);
    division_init(&s->division, commit_frame, s);
    s->outflow = (struct outflow){.node = node,
                                  .channel = s->options.channel,
                                  .worker_epoch = options->worker_epoch,
                                  .events = {.data = s,
                                             .failed = on_commit_failed,
                                             .done = on_commit_done,
                                             .divided = on_divided,
                                             .gap = on_gap}};
    const struct child_options worker = {
        CHILD_WORKER,
        .argument = options->hardware != NULL ? options->hardware->name : NULL,
        .variables = options->hardware != NULL ? hardware_variables : NULL,
        .shared_fd = s->input.loan != NULL ? pool_fd(loan_pool(s->input.loan)) : -1,
        .data = s,
        .output = on_worker_output,
        .drained = on_worker_drained,
        .ended = on_worker_ended};
    int rc = outflow_open(&s->outflow);
    if (rc == 0) {
        rc = env_timer_init(node->env, &s->beat);
    }
    if (rc == 0) {
        rc = child_start(&s->worker, node->env, &worker);
    }
    if (rc == 0) {
        rc = forward(s, early, n_early);
    }
    if (rc < 0) {
        stream_kill(s);
        return error_set(err, rc, "stream of %s: %s", options->channel, error_name(rc));
    }
    env_stream_set_data(link, s);
    if (!s->link_paused) {
        env_stream_read_start(link, on_link_read);
    }
    on_beat(&s->beat);
    log_info("transcode_started", "channel=%s epoch=%" PRId64 " worker_pid=%ld", options->channel,
             options->worker_epoch, process_pid(s->worker.process));
    *ret_stream = s;
    return 0;
}

const struct stream_options *stream_options(const struct stream *s)
{
    return &s->options;
}

void stream_request(struct stream *s, uint32_t requested)
{
    on_watch(s, &(struct wire_watch){.wanted = relay_wanted(&s->relay), .requested = requested});
}

bool stream_is_between_segments(const struct stream *s)
{
    for (unsigned i = 0; i < WIRE_RENDITIONS; i++) {
        if (s->renditions[i].open && !s->renditions[i].is_paused) {
            return false;
        }
    }
    return !s->ended;
}

bool stream_is_paused(const struct stream *s, unsigned rendition)
{
    return s->renditions[rendition].is_paused;
}

void stream_divide(struct stream *s, bool is_routine)
{
    const enum timing_state before = s->timing.state;
    if (s->outflow.is_shedding) {
        return;
    }
    if (s->outflow.legacy != NULL) { /* its viewers wait for the disks in any case */
        division_request(&s->division);
        return;
    }
    division_timing_request(&s->timing, is_routine, timing_facts_of(s));
    (void)follow_timing(s, before);
}

void stream_relay(struct stream *s, struct env_stream *link, uint8_t rendition)
{
    relay_add(&s->relay, link, rendition);
}
