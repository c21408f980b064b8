#include "nodes/ingest/feed.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/env_pair.h"
#include "base/logging.h"
#include "base/metrics.h"
#include "base/text/strbuf.h"
#include "media/intake/dates.h"
#include "media/package/rendition.h"
#include "nodes/common/stream_settings.h"
#include "nodes/ingest/homes/candidates.h"
#include "nodes/ingest/position.h"
#include "nodes/ingest/sender.h"
#include "proto/calls/media.pb-c.h"
#include "proto/lifecycle.pb-c.h"

METRIC_STATIC(counter, assignments_total, "weir_ingest_assignments_total",
              "Transcode workers assigned by this node.");

/* Two round trips to a node that has just answered: a slower one has died since. */
#define DIAL_TIMEOUT_MS 1000
#define RETRY_US        200000
#define AVOID_NS        3000000000ull  /* a node that failed is not chosen for this long */
#define NO_SPACE_NS     10000000000ull /* longer than a worker lasts without space */
/* So many missed beats mean a dead node. 1,500 ms is above any stall of a working node's loop, and
 * below a long rebuffering of players. */
#define BEATS_MISSED_MAX 6
/* On the link: a worker that far behind counts as dead. */
#define QUEUED_BYTES_MAX (24u << 20)
#define FROM_WORKER_MAX  (1u << 20)
#define LOAD_UNKNOWN     UINT32_MAX
#define PATH_SIZE        1024
#define PLAN_FRAMES      8   /* between two checks of the plan */
#define UPGRADE_FRAMES   300 /* that a new codec waits for all nodes to know it */
/* A stream that is only packaged stays here unless this node has so much more load: that saves a hop. */
#define OWN_NODE_BONUS 300
/* A node that is no home is chosen when it has so much less load: each part makes more hops. */
#define AWAY_PENALTY 300

/* States:
 *   EMPTY      the first key frame has come          -> CHOOSING
 *   WAITING    the retry timer fires                 -> CHOOSING
 *   CHOOSING   all nodes have answered               -> ASSIGNING
 *   ASSIGNING  the assignment is folded              -> ASSIGNED; fenced: OVER
 *   ASSIGNED   the tracker has the assignment        -> DIALLING
 *   DIALLING   the link is open and fed              -> RUNNING
 *   RUNNING    the link is lost or silent            -> CHOOSING; END has come: OVER
 * Any other failure leads to WAITING. */
enum feed_state {
    FEED_EMPTY,
    FEED_WAITING,
    FEED_CHOOSING,
    FEED_ASSIGNING,
    FEED_ASSIGNED,
    FEED_DIALLING,
    FEED_RUNNING,
    FEED_OVER
};

struct load_query {
    struct feed *feed;
    struct call *call; /* NULL: none open */
    uint32_t load;
};

struct feed {
    struct node *node;
    struct feed_options options;
    struct feed_events events;
    enum feed_state state;
    struct backlog backlog;
    bool finishing, freed, watched;
    bool all_know_dates;
    bool has_sound_failed; /* so it no longer pauses */
    uint64_t lacks_space_until_ns;
    struct dates dates;
    struct dates_meter meter;
    struct plan_input input;
    struct plan wanted, tried; /* now; by any worker of this feed */
    bool replaces_source;      /* the wanted ones do */
    struct plan numbered;      /* of the present worker */
    struct wire_start start;   /* of the present worker */
    unsigned n_frames;
    struct env_timer timer;
    struct candidates candidates;
    struct load_query queries[CANDIDATES_MAX]; /* one for each */
    struct avoided avoided[CANDIDATES_MAX];
    unsigned n_failures; /* of chosen nodes, and of rounds without one */
    struct config_node chosen;
    struct view_submit submit;
    bool submitting; /* its callback will come */
    int64_t worker_epoch;
    struct position position;
    struct http_call *dial;
    struct env_stream *link;
    struct sender sender;
    unsigned beats_missed; /* since the last byte from the link */
    struct bytes in;
};

static void choose(struct feed *f);
static void on_link_read(struct env_stream *link, const uint8_t *data, size_t n, int status);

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
    f->state = FEED_OVER;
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
    f->state = FEED_OVER;
    f->events.failed(f->events.data, status, text);
}

static void on_retry(struct env_timer *timer)
{
    struct feed *f = timer->data;
    choose(f);
}

static void retry(struct feed *f)
{
    detach(f);
    f->state = FEED_WAITING;
    env_timer_start(&f->timer, RETRY_US, on_retry);
}

static void avoid_chosen(struct feed *f)
{
    f->avoided[f->n_failures++ % CANDIDATES_MAX] =
        (struct avoided){f->chosen.id, env_now_ns(f->node->env) + AVOID_NS};
}

static const struct lifecycle_channel *own_channel(const struct feed *f)
{
    const struct lifecycle_channel *c = tracker_live(f->options.tracker);
    return c != NULL && c->session_epoch == f->options.session_epoch ? c : NULL;
}

/* --- Renditions --- */

/* A partition that this node has not folded to its end does not show its level. */
static uint32_t rules_of(const struct feed *f, const struct lifecycle_channel *c)
{
    const struct views *views = f->node->views;
    if (!views_caught_up(views, VIEW_LIFECYCLE, c->name)) {
        return views_rules(views, VIEW_ACCOUNTS, 0);
    }
    return views_rules(views, VIEW_LIFECYCLE, views_partition(views, VIEW_LIFECYCLE, c->name));
}

/* Nodes of earlier versions know one lower rendition, one track, H.264 and AAC. */
static bool all_know_plans(const struct feed *f, const struct lifecycle_channel *c)
{
    return rules_of(f, c) >= VIEW_RULES_5;
}

/* Bits of what a worker with these renditions makes on demand. */
static uint32_t on_demand(const struct feed *f, const struct lifecycle_channel *c,
                          const struct plan *numbered)
{
    if (rules_of(f, c) < VIEW_RULES_10 && f->start.on_demand == 0) {
        return 0;
    }
    uint32_t bits = 1u << WIRE_THUMBNAILS;
    if (f->options.on_demand) {
        bits |= plan_pausable(&f->input, &f->wanted, f->replaces_source, numbered);
    }
    if (f->has_sound_failed) {
        bits &= ~(1u << plan_find(numbered, "audio") | 1u << plan_find(numbered, "track0"));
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
    if (f->input.flawed || !f->input.common || f->input.opus || !f->options.on_demand ||
        f->has_sound_failed) {
        lacks |= (f->start.on_demand & ~on_demand(f, c, &f->numbered)) != 0;
    }
    return lacks && all_know_plans(f, c);
}

/* True when the next worker is likely to encode from its start. */
static bool encodes(const struct feed *f)
{
    const struct lifecycle_channel *c = own_channel(f);
    uint32_t bits = c != NULL ? ~on_demand(f, c, &f->wanted) : UINT32_MAX;
    for (unsigned i = 0; c != NULL && i < c->n_renditions; i++) {
        if (!c->renditions[i]->is_paused) {
            bits |= 1u << plan_find(&f->wanted, c->renditions[i]->name);
        }
    }
    return encodes_any(&f->wanted, bits);
}

/* Sets f->position and f->start. */
static void prepare_start(struct feed *f, const struct lifecycle_channel *c)
{
    const struct config *config = f->node->config;
    (void)plan(f, c);
    position_start(config, c, &f->backlog, all_know_plans(f, c) ? &f->wanted : NULL, &f->position,
                   &f->start);
    (void)position_number(c, &f->wanted, &f->numbered);
    position_on_demand(c, &f->numbered, on_demand(f, c, &f->numbered), &f->position, &f->start);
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
        choose(f);
    } else if (f->state == FEED_RUNNING) {
        bool stuck = env_stream_queued_bytes(f->link) > QUEUED_BYTES_MAX;
        if (stuck || !send_frame(f, frame)) {
            log_warn("feed_stuck", "channel=%s epoch=%" PRId64, f->options.channel,
                     f->worker_epoch);
            avoid_chosen(f);
            retry(f);
        }
    }
}

/* --- Choosing a node --- */

static void assign(struct feed *f);

static int64_t weighted_load(const struct feed *f, unsigned candidate)
{
    int64_t load = f->queries[candidate].load;
    if (candidate >= f->candidates.n_homes) {
        return load + AWAY_PENALTY;
    }
    if (f->candidates.at[candidate]->id != f->node->self->id) {
        return load;
    }
    return load - (encodes(f) ? 1 : OWN_NODE_BONUS);
}

static void choose_best(struct feed *f)
{
    const struct config_node *best = NULL;
    int64_t least = INT64_MAX;
    for (unsigned i = 0; i < f->candidates.n; i++) {
        int64_t load = weighted_load(f, i);
        if (f->queries[i].load != LOAD_UNKNOWN && load < least) {
            least = load;
            best = f->candidates.at[i];
        }
    }
    if (best == NULL) {
        log_warn("no_transcode_node", "channel=%s", f->options.channel);
        memset(f->avoided, 0, sizeof(f->avoided));
        f->n_failures++;
        retry(f);
        return;
    }
    f->chosen = *best;
    assign(f);
}

static void choose_if_answered(struct feed *f)
{
    for (unsigned i = 0; i < f->candidates.n; i++) {
        if (f->queries[i].call != NULL) {
            return;
        }
    }
    choose_best(f);
}

static void on_load(void *data, int rc, const void *reply)
{
    struct load_query *q = data;
    const Weir__WorkerLoadReply *m = reply;
    q->load = rc == 0 ? m->load : LOAD_UNKNOWN;
    choose_if_answered(q->feed);
}

static void choose(struct feed *f)
{
    const Weir__WorkerLoadRequest request = WEIR__WORKER_LOAD_REQUEST__INIT;
    env_timer_stop(&f->timer);
    f->state = FEED_CHOOSING;
    candidates_find(f->node, f->options.channel, f->n_failures, &f->candidates);
    for (unsigned i = 0; i < f->candidates.n; i++) {
        struct load_query *q = &f->queries[i];
        *q = (struct load_query){.feed = f, .load = LOAD_UNKNOWN};
        if (!candidate_is_avoided(f->avoided, f->candidates.at[i], env_now_ns(f->node->env))) {
            (void)call_node(f->node, f->candidates.at[i], &request.base, on_load, q, &q->call);
        }
    }
    choose_if_answered(f);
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
        retry(f);
    } else {
        f->worker_epoch = submit->offset;
        f->state = FEED_ASSIGNED;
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

static void assign(struct feed *f)
{
    Weir__TranscodeAssign assign = WEIR__TRANSCODE_ASSIGN__INIT;
    assert(!f->submitting);
    assign.session_epoch = f->options.session_epoch;
    assign.node = f->chosen.name;
    f->state = FEED_ASSIGNING;
    f->submit.data = f;
    /* The client does not retry it: a second copy would fence the first one's worker. */
    int rc = views_submit_message(f->node->views, VIEW_LIFECYCLE, f->options.channel, &assign.base,
                                  &f->submit, on_assigned);
    if (rc < 0) {
        retry(f);
        return;
    }
    f->submitting = true;
}

/* --- Silence --- */

static void lost(struct feed *f, int status)
{
    log_warn("transcode_lost", "channel=%s node=%s epoch=%" PRId64 " error=\"%s\"",
             f->options.channel, f->chosen.name, f->worker_epoch, error_name(status));
    detach(f);
    choose(f); /* at once: viewers wait */
}

/* Counts loop iterations instead of clock time. A stall of this loop, however long, is one missed
 * beat, and pending input is read before the next is counted. */
static void on_beat_missed(struct env_timer *timer)
{
    struct feed *f = timer->data;
    if (++f->beats_missed < BEATS_MISSED_MAX) {
        env_timer_start(timer, WIRE_BEAT_MS * 1000, on_beat_missed);
        return;
    }
    avoid_chosen(f);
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
    if (c == NULL || !plan(f, c) || f->state != FEED_RUNNING) {
        return false;
    }
    log_info("renditions_changed", "channel=%s", f->options.channel);
    detach(f);
    choose(f);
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
        avoid_chosen(f);
        retry(f);
        return;
    }
    f->link = f->sender.link = stream;
    f->state = FEED_RUNNING;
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
        retry(f);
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
    prepare_start(f, c);
    bool too_new = !f->start.planned && (f->input.codec != CODEC_H264 || f->input.opus);
    if (too_new && f->n_frames > UPGRADE_FRAMES) {
        feed_end(
            f, WEIR_EPROTO,
            "This codec works once all servers are upgraded. Set the encoder to H.264 and AAC.");
        return;
    }
    if (too_new || p->from_us == BACKLOG_NONE) { /* or its key frame is still to come */
        retry(f);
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
    f->state = FEED_DIALLING;
    if (http_dial_upgrade(f->node->http_client, &options, "weir-flv", on_dialled, f, &f->dial,
                          NULL) < 0) {
        retry(f);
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
    } else if (code == WIRE_WARN_NO_SPACE) {
        f->lacks_space_until_ns = env_now_ns(f->node->env) + NO_SPACE_NS;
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
            note_warning(f, m.code);
            f->events.warning(f->events.data, m.text, m.len);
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
        f->state = FEED_OVER;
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
        backlog_trim(&f->backlog,
                     c != NULL ? position_needed_us(c, f->position.renditions) : BACKLOG_NONE);
    }
    /* While dialling, the start is fixed and the check has to wait. */
    if (f->state != FEED_DIALLING) {
        (void)follow_plan(f, c);
    }
    if (c != NULL && rules_of(f, c) >= VIEW_RULES_10) {
        f->all_know_dates = true;
    }
    if (picture && f->all_know_dates &&
        dates_measure(&f->dates, &f->meter, &input->video, env_wall_ms(f->node->env)) &&
        f->state == FEED_RUNNING && !send_own(f, WIRE_DATE, &f->dates.all[f->dates.n - 1])) {
        retry(f);
    }
    push(f, backlog_add(&f->backlog, input));
}

void feed_finish(struct feed *f)
{
    f->finishing = true;
    if (f->state == FEED_RUNNING && !send_own(f, WIRE_FINISH, NULL)) {
        retry(f);
    }
}

bool feed_lacks_space(const struct feed *f)
{
    return env_now_ns(f->node->env) < f->lacks_space_until_ns;
}

bool feed_is_watched(const struct feed *f)
{
    return f->watched;
}
