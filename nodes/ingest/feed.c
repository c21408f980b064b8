/* The states of a feed:
 *   EMPTY      the first key frame has come          -> CHOOSING
 *   WAITING    the retry timer fires                 -> CHOOSING
 *   CHOOSING   all nodes have answered               -> ASSIGNING
 *   ASSIGNING  the assignment is folded              -> ASSIGNED; fenced: OVER
 *   ASSIGNED   the tracker has the assignment        -> DIALLING; on this node: RUNNING
 *   DIALLING   the link is open and fed              -> RUNNING
 *   RUNNING    the link is lost or silent            -> CHOOSING; END has come: OVER
 * Any other failure leads to WAITING, or to OVER if no retry can help. feed_free leads to OVER. */
#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/backoff.h"
#include "base/env_pair.h"
#include "base/logging.h"
#include "base/metrics.h"
#include "base/state/transitions.h"
#include "base/text/strbuf.h"
#include "media/intake/dates.h"
#include "media/package/rendition.h"
#include "nodes/ingest/feed_priv.h"
#include "nodes/services/journal/submit.h"
#include "nodes/site/stream_settings.h"
#include "proto/lifecycle.pb-c.h"

METRIC_STATIC(counter, assignments_total, "weir_ingest_assignments_total",
              "Transcode workers assigned by this node.");

/* Two round trips to a node that has just answered: a slower one has died since. */
#define DIAL_TIMEOUT_MS 1000
#define SETTLE_MS       5000 /* for the journal of the previous worker */
#define RETRY_US        200000
#define GAP_NS          10000000000ull /* the worker's node repeats its warning sooner */
/* So many missed beats mean a dead node. 1,500 ms is above any stall of a working node's loop, and
 * below a long rebuffering of players. */
#define BEATS_MISSED_MAX 6
/* On the link: a worker that far behind counts as dead. */
#define QUEUED_BYTES_MAX (24u << 20)
#define CONGESTED_BYTES  (4u << 20)
#define FROM_WORKER_MAX  (1u << 20)
#define PATH_SIZE        1024
#define PLAN_FRAMES      8   /* between two checks of the plan */
#define UPGRADE_FRAMES   300 /* that a new codec waits for all nodes to know it */
/* Each replacement costs a record, a process and a replay. */
#define FREE_REPLACEMENTS 3
#define REPLACEMENT_NS    10000000000ull /* without one: an earlier one is forgotten */
#define PAUSE_DOUBLINGS   4

static void on_link_read(struct env_stream *link, const uint8_t *data, size_t n, int status);

static const struct state_row feed_states[] = {
    [FEED_EMPTY] = {"empty", STATE(FEED_CHOOSING) | STATE(FEED_OVER)},
    [FEED_WAITING] = {"waiting", STATE(FEED_CHOOSING) | STATE(FEED_OVER)},
    [FEED_CHOOSING] = {"choosing", STATE(FEED_ASSIGNING) | STATE(FEED_WAITING) | STATE(FEED_OVER)},
    [FEED_ASSIGNING] = {"assigning", STATE(FEED_ASSIGNED) | STATE(FEED_WAITING) | STATE(FEED_OVER)},
    [FEED_ASSIGNED] = {"assigned", STATE(FEED_DIALLING) | STATE(FEED_RUNNING) |
                                       STATE(FEED_WAITING) | STATE(FEED_OVER)},
    [FEED_DIALLING] = {"dialling", STATE(FEED_RUNNING) | STATE(FEED_WAITING) | STATE(FEED_OVER)},
    [FEED_RUNNING] = {"running", STATE(FEED_CHOOSING) | STATE(FEED_WAITING) | STATE(FEED_OVER)},
    [FEED_OVER] = {"over", STATE(FEED_OVER)},
};

void feed_enter(struct feed *f, enum feed_state state)
{
    STATE_CHANGE(feed_states, f->state, state);
}

/* --- Start and stop --- */

int feed_new(struct node *node, const struct feed_options *options,
             const struct feed_events *events, struct feed **ret_feed)
{
    struct feed *f = calloc(1, sizeof(*f));
    if (f == NULL || env_timer_init(node->env, &f->timer) < 0) {
        free(f);
        return WEIR_ENOMEM;
    }
    f->node = node;
    f->options = *options;
    f->events = *events;
    stream_ladder_or_default(node->config, f->options.ladder);
    f->timer.data = f;
    f->sender.env = node->env;
    dates_init(&f->dates, options->wall_ms);
    backlog_init(&f->backlog);
    f->backlog.pool = options->pool;
    bytes_init(&f->in, FROM_WORKER_MAX);
    *ret_feed = f;
    return 0;
}

/* Releases worker and link; the caller sets the state. */
static void detach(struct feed *f)
{
    env_timer_stop(&f->timer);
    for (unsigned i = 0; i < f->candidates.n; i++) {
        call_cancel(&f->queries[i].call);
    }
    if (f->dial != NULL) {
        http_call_cancel(f->dial);
        f->dial = NULL;
    }
    if (f->link != NULL) {
        env_stream_close(f->link, NULL, NULL);
        f->link = NULL;
    }
    f->watched = false;
    sender_reset(&f->sender);
    bytes_reset(&f->in);
}

void feed_free(struct feed *f)
{
    if (f == NULL) {
        return;
    }
    detach(f);
    feed_enter(f, FEED_OVER);
    backlog_close(&f->backlog);
    bytes_close(&f->in);
    env_timer_close(&f->timer);
    f->freed = true;
    if (!f->submitting) {
        free(f);
    }
}

static void feed_end(struct feed *f, int status, const char *text)
{
    detach(f);
    feed_enter(f, FEED_OVER);
    f->events.failed(f->events.data, status, text);
}

static void on_retry(struct env_timer *timer)
{
    struct feed *f = timer->data;
    feed_choose(f);
}

static void retry_after(struct feed *f, uint64_t pause_us)
{
    detach(f);
    feed_enter(f, FEED_WAITING);
    env_timer_start(&f->timer, pause_us, on_retry);
}

void feed_retry(struct feed *f)
{
    retry_after(f, RETRY_US);
}

/* Counts one, and returns the pause before it. */
static uint64_t charge_replacement(struct feed *f)
{
    uint64_t now_ns = env_now_ns(f->node->env);
    uint64_t forgotten = (now_ns - f->replaced_ns) / REPLACEMENT_NS;
    unsigned n = f->n_replacements - (unsigned)MIN(forgotten, f->n_replacements);
    f->replaced_ns = now_ns;
    f->n_replacements = MIN(n + 1, FREE_REPLACEMENTS + PAUSE_DOUBLINGS);
    return n < FREE_REPLACEMENTS ? 0 : backoff(RETRY_US, n - FREE_REPLACEMENTS, UINT32_MAX);
}

static void replace_worker(struct feed *f, uint64_t least_pause_us)
{
    uint64_t pause_us = charge_replacement(f);
    if (pause_us > 0 || least_pause_us > 0) {
        retry_after(f, MAX(pause_us, least_pause_us));
        return;
    }
    detach(f);
    feed_choose(f); /* at once: viewers wait */
}

static const struct lifecycle_channel *own_channel(const struct feed *f)
{
    const struct lifecycle_channel *c = tracker_live(f->options.tracker);
    return c != NULL && c->session_epoch == f->options.session_epoch ? c : NULL;
}

static bool must_keep_worker(const struct feed *f)
{
    return f->state == FEED_RUNNING && feed_successor_must_wait(f->options.reach, f->options.delay);
}

/* --- Renditions --- */

/* Nodes of earlier versions know one lower rendition, one track, H.264 and AAC. */
static bool all_know_plans(const struct feed *f)
{
    return tracker_rules(f->options.tracker) >= VIEW_RULES_5;
}

/* Bits of what a worker with these renditions makes on demand. */
static uint32_t on_demand(const struct feed *f, const struct plan *numbered)
{
    if (tracker_rules(f->options.tracker) < VIEW_RULES_10 && f->start.on_demand == 0) {
        return 0;
    }
    uint32_t bits = 1u << WIRE_THUMBNAILS;
    if (f->options.on_demand) {
        bits |= plan_pausable(&f->input, &f->wanted, f->replaces_source, numbered);
    }
    if (f->has_sound_failed) {
        bits &=
            ~(1u << plan_find(numbered, "audio") | 1u << plan_find(numbered, RENDITION_WITH_AAC));
    }
    return bits;
}

static bool encodes_any(const struct plan *plan, uint32_t bits)
{
    for (unsigned i = 1; i < WIRE_RENDITIONS && plan->names[i][0] != '\0'; i++) {
        if ((bits >> i & 1) != 0 && rendition_of(plan->names[i]).kind == RENDITION_ENCODED) {
            return true;
        }
    }
    return false;
}

/* Updates f->wanted. True: the present worker lacks something of it. */
static bool plan(struct feed *f, const struct lifecycle_channel *c)
{
    const struct lifecycle_rendition *source = lifecycle_rendition_by_id(c, 0);
    uint32_t ms = f->input.keyless_ms;
    bool keyless = ms > PLAN_KEYLESS_MS && ms > 2 * f->node->config->media_segment_ms &&
                   (source == NULL || ms > source->target_duration_ms + 500);
    f->replaces_source = plan_make(&f->input, f->options.ladder, keyless, &f->wanted);
    bool lacks = !f->start.planned || (f->replaces_source && f->start.first_target_ms == 0);
    for (unsigned i = 1; i < WIRE_RENDITIONS && f->wanted.names[i][0] != '\0'; i++) {
        const char *name = f->wanted.names[i];
        lacks |= plan_find(&f->tried, name) == 0 && plan_add(&f->tried, name) != 0;
    }
    /* One that may pause can become the source's copy, or fail. */
    if (f->input.flawed || !f->input.common || plan_converts_audio(&f->input) ||
        !f->options.on_demand || f->has_sound_failed) {
        lacks |= (f->start.on_demand & ~on_demand(f, &f->numbered)) != 0;
    }
    return lacks && all_know_plans(f);
}

bool feed_encodes(const struct feed *f)
{
    const struct lifecycle_channel *c = own_channel(f);
    uint32_t bits = c != NULL ? ~on_demand(f, &f->wanted) : UINT32_MAX;
    for (unsigned i = 0; c != NULL && i < c->n_renditions; i++) {
        if (!c->renditions[i]->is_paused) {
            bits |= 1u << plan_find(&f->wanted, c->renditions[i]->name);
        }
    }
    return encodes_any(&f->wanted, bits);
}

/* After a long fault, a replay would load the disks while viewers wait for live video. */
static void drop_outdated(struct feed *f, const struct lifecycle_channel *c)
{
    struct backlog *b = &f->backlog;
    int64_t needed_us = position_needed_us(c, 0);
    bool has_gap = needed_us != BACKLOG_NONE && needed_us < b->first_key_us;
    bool is_outdated = f->options.delay->age_ms >= (has_gap ? DELAY_FAR_MS : DELAY_MAX_MS);
    if ((f->skips_ahead || is_outdated) && !f->finishing && b->last_key_us > c->end_us) {
        log_warn("video_skipped", "channel=%s ms=%" PRId64, f->options.channel,
                 (b->last_key_us - c->end_us) / 1000);
        backlog_trim(b, b->last_key_us);
    }
    f->skips_ahead = false;
}

/* Sets f->position and f->start. */
static void prepare_start(struct feed *f, const struct lifecycle_channel *c)
{
    const struct config *config = f->node->config;
    /* A successor continues a segment, so all workers of a session must cut alike. */
    const bool is_first = f->start.part_ticks == 0;
    const bool has_even_parts =
        is_first ? tracker_rules(f->options.tracker) >= VIEW_RULES_15 : f->start.has_even_parts;
    if (is_first) {
        f->input.mixes_to_stereo = tracker_rules(f->options.tracker) >= VIEW_RULES_16;
    }
    (void)plan(f, c);
    position_start(config, c, &f->backlog, all_know_plans(f) ? &f->wanted : NULL, &f->position,
                   &f->start);
    if (has_even_parts) {
        position_even_parts(config, c, &f->backlog, &f->position, &f->start);
    }
    if (has_even_parts && tracker_rules(f->options.tracker) >= VIEW_RULES_16) {
        position_join(c, &f->position, &f->start);
        f->start.mixes_to_stereo = f->input.mixes_to_stereo;
    }
    (void)position_number(c, &f->wanted, &f->numbered);
    position_on_demand(c, &f->numbered, on_demand(f, &f->numbered), &f->position, &f->start);
    f->start.wall_ms = f->options.wall_ms;
    if (f->replaces_source) {
        f->start.first_target_ms = (config->media_segment_ms + 500) / 1000 * 1000;
    }
}

/* --- Sending --- */

/* On false the caller replaces the worker: its input must not have gaps. */
static bool send_frame(struct feed *f, struct backlog_frame *frame)
{
    if (frame->track != 0 && !f->start.planned) {
        return true;
    }
    return sender_add(&f->sender, frame);
}

/* START, FINISH, or WATCH or DATE with its `message`. */
static bool send_own(struct feed *f, enum wire_type type, const void *message)
{
    struct bytes b;
    bytes_init(&b, 4096);
    if (type == WIRE_START) {
        wire_put_start(&b, &f->start);
    } else if (type == WIRE_WATCH) {
        wire_put_watch(&b, message);
    } else if (type == WIRE_DATE) {
        wire_put_date(&b, message);
    } else {
        wire_put_empty(&b, type);
    }
    struct backlog_frame *frame = backlog_frame_new(&b);
    bool ok = frame != NULL && send_frame(f, frame);
    backlog_unref(frame);
    bytes_close(&b);
    return ok;
}

/* Sends the configurations in force, then every frame from the position on. */
static bool replay(struct feed *f)
{
    struct backlog *b = &f->backlog;
    const struct backlog_frame *first = backlog_find(b, f->position.from_us);
    bool ok = first != NULL && send_own(f, WIRE_START, NULL);
    for (unsigned i = 1; ok && i < f->dates.n; i++) {
        ok = send_own(f, WIRE_DATE, &f->dates.all[i]);
    }
    for (unsigned i = 0; ok && i < BACKLOG_CONFIGS; i++) {
        ok = b->configs[i] == NULL || send_frame(f, b->configs[i]);
    }
    bool from = false;
    for (struct list *it = b->frames.next; ok && it != &b->frames; it = it->next) {
        struct backlog_frame *frame = list_entry(it, struct backlog_frame, link);
        bool config = frame->type == WIRE_VIDEO_CONFIG || frame->type == WIRE_AUDIO_CONFIG;
        from = from || frame == first;
        if (from || config) {
            ok = send_frame(f, frame);
        }
    }
    return ok && (!f->finishing || send_own(f, WIRE_FINISH, NULL));
}

static void push(struct feed *f, struct backlog_frame *frame)
{
    if (frame == NULL) {
        return;
    }
    if (f->state == FEED_EMPTY && frame->key_us != BACKLOG_NONE) {
        feed_choose(f);
    } else if (f->state == FEED_RUNNING) {
        bool stuck = env_stream_queued_bytes(f->link) > QUEUED_BYTES_MAX;
        if (stuck || !send_frame(f, frame)) {
            log_warn("feed_stuck", "channel=%s epoch=%" PRId64, f->options.channel,
                     f->worker_epoch);
            feed_avoid_chosen(f);
            replace_worker(f, RETRY_US);
        }
    }
}

/* --- Assigning --- */

static void dial(struct feed *f);

static void on_assigned(struct view_submit *submit, int status, enum verdict verdict)
{
    struct feed *f = submit->data;
    f->submitting = false;
    if (f->freed) {
        free(f);
        return;
    }
    assert(f->state == FEED_ASSIGNING);
    if (status == 0 && (verdict == VERDICT_FENCED || verdict == VERDICT_NOT_FOUND)) {
        feed_end(f, WEIR_EFENCED, "another publisher took over");
    } else if (status != 0 || verdict != VERDICT_OK) {
        log_warn("assign_failed", "channel=%s error=\"%s\"", f->options.channel,
                 status != 0 ? error_name(status) : verdict_name(verdict));
        feed_retry(f);
    } else {
        f->worker_epoch = submit->offset;
        feed_enter(f, FEED_ASSIGNED);
        tracker_require(f->options.tracker, submit->offset);
        feed_on_state(f);
    }
}

static void on_state_due(struct env_timer *timer)
{
    feed_on_state(timer->data);
}

/* An older state could lack the last parts of the previous worker. */
void feed_on_state(struct feed *f)
{
    if (f->state != FEED_ASSIGNED) {
        return;
    }
    if (tracker_is_current(f->options.tracker)) {
        env_timer_stop(&f->timer);
        dial(f);
    } else {
        env_timer_start(&f->timer, RETRY_US, on_state_due);
    }
}

void feed_assign(struct feed *f)
{
    Weir__TranscodeAssign assign = WEIR__TRANSCODE_ASSIGN__INIT;
    assert(!f->submitting);
    assign.session_epoch = f->options.session_epoch;
    assign.node = f->chosen.name;
    feed_enter(f, FEED_ASSIGNING);
    f->submit.data = f;
    /* The client does not retry it: a second copy would fence the first one's worker. */
    int rc = journal_submit(f->node, f->options.channel, &assign.base, SETTLE_MS, &f->submit,
                            on_assigned);
    if (rc < 0) {
        feed_retry(f);
        return;
    }
    f->submitting = true;
}

/* --- Silence --- */

static void lost(struct feed *f, int status)
{
    log_warn("transcode_lost", "channel=%s node=%s epoch=%" PRId64 " error=\"%s\"",
             f->options.channel, f->chosen.name, f->worker_epoch, error_name(status));
    replace_worker(f, 0);
}

/* Counts loop iterations instead of clock time. A stall of this loop, however long, is one missed
 * beat, and pending input is read before the next is counted. Without a quorum, only this
 * worker can continue. */
static void on_beat_missed(struct env_timer *timer)
{
    struct feed *f = timer->data;
    if (++f->beats_missed < BEATS_MISSED_MAX || f->options.reach->lacks_quorum) {
        env_timer_start(timer, WIRE_BEAT_MS * 1000, on_beat_missed);
        return;
    }
    feed_avoid_chosen(f);
    lost(f, WEIR_ETIMEOUT);
}

static void restart_beats(struct feed *f)
{
    f->beats_missed = 0;
    env_timer_start(&f->timer, WIRE_BEAT_MS * 1000, on_beat_missed);
}

/* --- The link --- */

/* Replaces the worker if it lacks a rendition that the input needs now. True: it has done so. */
static bool follow_plan(struct feed *f, const struct lifecycle_channel *c)
{
    if (c == NULL || must_keep_worker(f) || !plan(f, c) || f->state != FEED_RUNNING) {
        return false;
    }
    log_info("renditions_changed", "channel=%s", f->options.channel);
    detach(f);
    feed_choose(f);
    return true;
}

static void on_dialled(void *data, int status, struct env_stream *stream, const uint8_t *early,
                       size_t n_early)
{
    struct feed *f = data;
    f->dial = NULL;
    if (stream == NULL) {
        log_warn("transcode_dial_failed", "channel=%s node=%s status=%d", f->options.channel,
                 f->chosen.name, status);
        feed_avoid_chosen(f);
        replace_worker(f, RETRY_US);
        return;
    }
    f->link = f->sender.link = stream;
    feed_enter(f, FEED_RUNNING);
    env_stream_set_data(stream, f);
    if (follow_plan(f, own_channel(f))) {
        return; /* the input has changed while dialling, and no further picture may come */
    }
    metric_add(assignments_total, 1);
    log_info("transcode_assigned",
             "channel=%s node=%s epoch=%" PRId64 " msn=%" PRIu64 " part=%u rung=%d",
             f->options.channel, f->chosen.name, f->worker_epoch, f->position.next[0].msn,
             f->position.next[0].part, encodes_any(&f->wanted, UINT32_MAX));
    if (!replay(f)) {
        feed_retry(f);
        return;
    }
    sender_flush(&f->sender);
    restart_beats(f);
    env_stream_read_start(stream, on_link_read);
    if (n_early > 0) {
        on_link_read(stream, early, n_early, 0);
    }
}

/* False: the chosen node is another one, or there is no memory. */
static bool dial_here(struct feed *f, uint64_t broadcast, const char *names)
{
    const struct node *node = f->node;
    const struct node_job job = {.channel = f->options.channel,
                                 .names = names,
                                 .epoch = f->worker_epoch,
                                 .wall_ms = f->options.wall_ms,
                                 .broadcast = broadcast,
                                 .discontinuity = f->position.discontinuity};
    struct env_stream *ends[2];
    if (node->transcode == NULL || f->chosen.id != node->self->id ||
        env_pair_new(node->env, ends) != 0) {
        return false;
    }
    f->sender.loan = loan_new(f->options.pool);
    env_stream_set_data(ends[1], f->sender.loan); /* the link's LENT frames refer to it */
    node->transcode(node->transcode_role, &job, ends[1]);
    on_dialled(f, 0, ends[0], NULL, 0);
    return true;
}

static void dial(struct feed *f)
{
    const struct lifecycle_channel *c = own_channel(f);
    struct position *p = &f->position;
    char path[PATH_SIZE];
    if (c == NULL) {
        feed_end(f, WEIR_EFENCED, "another publisher took over");
        return;
    }
    drop_outdated(f, c);
    prepare_start(f, c);
    bool too_new = !f->start.planned && (f->input.codec != CODEC_H264 || f->input.opus);
    if (too_new && f->n_frames > UPGRADE_FRAMES) {
        feed_end(
            f, WEIR_EPROTO,
            "This codec works once all servers are upgraded. Set the encoder to H.264 and AAC.");
        return;
    }
    if (too_new || p->from_us == BACKLOG_NONE) { /* or its key frame is still to come */
        feed_retry(f);
        return;
    }
    struct strbuf b = strbuf_over(path, sizeof(path));
    strbuf_printf(
        &b,
        "/internal/transcode/stream/%s?epoch=%" PRId64 "&broadcast=%016" PRIx64 "&wall_ms=%" PRId64
        "&msn0=%" PRIu64 "&part0=%u&msn1=%" PRIu64 "&part1=%u&discontinuity=%d",
        f->options.channel, f->worker_epoch, c->broadcast.id, f->options.wall_ms, p->next[0].msn,
        p->next[0].part, p->next[1].msn, p->next[1].part, p->discontinuity);
    const char *names = f->start.planned ? path + b.len + strlen("&names=") : NULL;
    for (unsigned i = 1; f->start.planned && i < WIRE_RENDITIONS; i++) {
        strbuf_printf(&b, "%s%s", i == 1 ? "&names=" : ",", f->start.names[i]);
    }
    assert(strbuf_fits(&b));
    if (dial_here(f, c->broadcast.id, names)) {
        return;
    }
    struct http_call_options options =
        node_request(f->node, &f->chosen, path, DIAL_TIMEOUT_MS, 1024);
    feed_enter(f, FEED_DIALLING);
    if (http_dial_upgrade(f->node->http_client, &options, "weir-flv", on_dialled, f, &f->dial,
                          NULL) < 0) {
        feed_retry(f);
    }
}

/* A paused rendition that has failed would stay listed. The next worker makes it always, so it
 * either works or ends. */
static void note_warning(struct feed *f, uint32_t code)
{
    if (code == WIRE_WARN_LOW_RENDITION_DROPPED) {
        f->options.on_demand = false;
    } else if (code == WIRE_WARN_SOUND_ON_DEMAND) {
        f->has_sound_failed = true;
    } else if (code == WIRE_WARN_NO_SPACE || code == WIRE_WARN_NO_MEMORY) {
        f->gap = code == WIRE_WARN_NO_SPACE ? GAP_NO_SPACE : GAP_NO_MEMORY;
        f->gap_until_ns = env_now_ns(f->node->env) + GAP_NS;
    }
}

/* A gap can last for days, and its repeated warnings would fill the node's log. */
static void pass_warning(struct feed *f, const struct wire_text *m)
{
    const bool is_gap = m->code == WIRE_WARN_NO_SPACE || m->code == WIRE_WARN_NO_MEMORY;
    const enum lifecycle_gap_reason before = feed_gap(f);
    note_warning(f, m->code);
    if (!is_gap || f->gap != before) {
        f->events.warning(f->events.data, m->text, m->len);
    }
}

/* False: the feed is over, and may be freed. */
static bool on_frame(struct feed *f, const struct wire_frame *frame)
{
    struct wire_text m;
    struct wire_watch watch;
    char text[ERROR_TEXT_MAX];
    switch (frame->type) {
    case WIRE_WARNING:
        if (wire_get_text(frame, &m) == 0) {
            pass_warning(f, &m);
        }
        return true;
    case WIRE_WATCH:
        f->watched = wire_get_watch(frame, &watch) == 0 && send_own(f, WIRE_WATCH, &watch) &&
                     watch.wanted != 0;
        return true;
    case WIRE_ERROR:
        (void)wire_get_text(frame, &m);
        (void)snprintf(text, sizeof(text), "%.*s", (int)(m.len < sizeof(text) ? m.len : 0), m.text);
        feed_end(f, WEIR_EPROTO, text);
        return false;
    case WIRE_END:
        if (!f->finishing) {
            return true;
        }
        detach(f);
        feed_enter(f, FEED_OVER);
        f->events.finished(f->events.data);
        return false;
    default:
        return true; /* statistics, beats */
    }
}

static void on_link_read(struct env_stream *link, const uint8_t *data, size_t n, int status)
{
    struct feed *f = env_stream_data(link);
    struct error err = {0};
    size_t at = 0;
    int rc = status;
    restart_beats(f);
    bytes_put(&f->in, data, n);
    while (rc >= 0) {
        struct wire_frame frame;
        rc = bytes_error(&f->in);
        rc = rc < 0 ? rc : wire_next(f->in.data + at, f->in.len - at, &frame, &err);
        if (rc <= 0) {
            break;
        }
        at += frame.size;
        if (!on_frame(f, &frame)) {
            return;
        }
    }
    if (rc == 0) {
        bytes_consume(&f->in, at);
        return;
    }
    lost(f, rc);
}

/* --- Input --- */

void feed_track(struct feed *f, const struct wire_track *input)
{
    bool picture = input->type == WIRE_VIDEO && input->track == 0;
    bool key = picture && input->video.key, check = picture && f->n_frames++ % PLAN_FRAMES == 0;
    const struct lifecycle_channel *c = key || check ? own_channel(f) : NULL;
    plan_see(&f->input, input);
    if (key) {
        /* The throttle acts between reads, and one read of a small file can hold minutes. */
        f->backlog.awaits_worker =
            f->state != FEED_RUNNING && f->options.delay->age_ms < DELAY_FAR_MS;
        backlog_trim(&f->backlog,
                     c != NULL ? position_needed_us(c, f->position.renditions) : BACKLOG_NONE);
    }
    /* While dialling, the start is fixed and the check has to wait. */
    if (f->state != FEED_DIALLING) {
        (void)follow_plan(f, c);
    }
    if (c != NULL && tracker_rules(f->options.tracker) >= VIEW_RULES_10) {
        f->all_know_dates = true;
    }
    if (picture && f->all_know_dates &&
        dates_measure(&f->dates, &f->meter, &input->video, env_wall_ms(f->node->env)) &&
        f->state == FEED_RUNNING && !send_own(f, WIRE_DATE, &f->dates.all[f->dates.n - 1])) {
        feed_retry(f);
    }
    push(f, backlog_add(&f->backlog, input));
}

void feed_finish(struct feed *f)
{
    f->finishing = true;
    if (f->state == FEED_RUNNING && !send_own(f, WIRE_FINISH, NULL)) {
        feed_retry(f);
    }
}

uint32_t feed_working_node(const struct feed *f)
{
    return f->state == FEED_RUNNING ? f->chosen.id : f->node->self->id;
}

void feed_move_worker(struct feed *f, uint32_t node_id)
{
    f->preferred_id = node_id;
    if (f->state == FEED_RUNNING) {
        feed_avoid_chosen(f);
        lost(f, WEIR_EUNAVAILABLE);
    }
}

void feed_skip_ahead(struct feed *f)
{
    if (must_keep_worker(f)) {
        return;
    }
    f->skips_ahead = true;
    if (f->state == FEED_RUNNING) {
        replace_worker(f, 0);
    }
}

enum lifecycle_gap_reason feed_gap(const struct feed *f)
{
    return env_now_ns(f->node->env) < f->gap_until_ns ? f->gap : GAP_NONE;
}

bool feed_is_congested(const struct feed *f)
{
    if (f->state != FEED_RUNNING) {
        return f->state != FEED_EMPTY;
    }
    return env_stream_queued_bytes(f->link) > CONGESTED_BYTES;
}

bool feed_is_watched(const struct feed *f)
{
    return f->watched;
}
