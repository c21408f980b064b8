/* Appends one partition's events. The leader stores a batch only at the offset that it names, so
 * any node may try at any time. Ranks only avoid needless attempts. */
#include <sys/param.h>

#include "nodes/maintenance/events/priv.h"
#include "views/snapshot/refold.h"

#define RANK_MAX        4
#define PATIENCE_NS     (1500 * EVENTS_NS_PER_MS) /* for each node of a lower rank */
#define APPEND_NS_MAX   (5000 * EVENTS_NS_PER_MS)
#define BATCH_BYTES_MAX (512u << 10)
/* A node that does not write asks for the topic's end at each tick, or with this many events. */
#define STANDBY_BYTES (256u << 10)

static struct node *node_of(const struct writer *w)
{
    return w->stream->events->node;
}

uint32_t writer_rank(const struct writer *w)
{
    uint32_t rank = node_rank_in(node_of(w), w->stream->source->view, w->partition, w->partition);
    return MIN(rank, RANK_MAX);
}

static bool is_held(const struct writer *w)
{
    return views_hold(node_of(w)->views, w->stream->source->view, w->partition);
}

static bool writes(const struct writer *w)
{
    return w->took_over || writer_rank(w) == 0;
}

/* --- What comes next --- */

/* The one that continues the topic. */
static const struct event_queue *queue_of(const struct writer *w)
{
    return w->position >= w->live.from ? &w->live : &w->missed.queue;
}

/* The end of the topic is all that a later process knows. So it must stay close enough to the
 * source's end, even without events. */
static bool needs_checkpoint(const struct writer *w)
{
    struct views *views = node_of(w)->views;
    enum view_topic view = w->stream->source->view;
    if (w->position < w->live.from || w->position >= w->live.to ||
        event_queue_first(&w->live) >= 0 || !views_partition_caught_up(views, view, w->partition)) {
        return false;
    }
    int64_t kept_from = refold_possible_from(views, view, w->partition);
    return (w->position < kept_from && w->live.to >= kept_from) ||
           w->live.to - w->position > BATCH_RECORDS_MAX;
}

static void add_checkpoint(struct writer *w)
{
    struct bytes *json = &w->stream->events->json;
    int64_t last = --w->live.to;
    event_json_checkpoint(json, last, env_wall_ms(node_of(w)->env));
    (void)event_queue_add(&w->live, last, NULL, json); /* else at the next tick */
    w->live.to = last + 1;
}

static void note_awaited(struct writer *w)
{
    bool has_work =
        event_queue_first(&w->live) >= 0 || w->missed.state != MISSED_NONE || needs_checkpoint(w);
    int64_t awaited = has_work ? MAX(w->position, 0) : NO_OFFSET;
    if (awaited != w->awaited) {
        w->awaited = awaited;
        w->awaited_ns = env_now_ns(node_of(w)->env);
    }
}

static void advance(struct writer *w, int64_t end)
{
    w->position = MAX(w->position, end);
    event_queue_drop_below(&w->live, w->position);
    event_queue_drop_below(&w->missed.queue, w->position);
    missed_update(w);
    note_awaited(w);
}

/* --- The end of the topic --- */

static void on_end(struct weir_offsets_req *req, int status)
{
    struct writer *w = req->data;
    w->is_asking = false;
    if (!events_end_asking(w->stream->events) || status != 0 || !is_held(w)) {
        return;
    }
    w->is_outdated = false;
    advance(w, req->high_watermark);
    if (w->awaited == NO_OFFSET) {
        return;
    }
    if (env_now_ns(node_of(w)->env) - w->awaited_ns >= writer_rank(w) * PATIENCE_NS) {
        w->took_over = writer_rank(w) > 0;
    }
    if (writes(w)) {
        events_wake(w);
    }
}

/* The first answer must be current: an old one would start a needless refold. */
static void ask_end(struct writer *w)
{
    if (w->is_asking) {
        return;
    }
    w->end_request.data = w;
    w->is_asking = weir_offsets(node_of(w)->client, w->stream->source->topic, w->partition,
                                w->position == NO_OFFSET, &w->end_request, on_end) == 0;
    w->stream->events->n_asking += w->is_asking;
}

/* --- Appending --- */

static void cancel_appends(struct writer *w)
{
    for (unsigned i = 0; i < APPENDS_MAX; i++) {
        broker_request_cancel(&w->appends[i].request.request);
    }
    w->is_outdated = w->is_outdated || w->n_appends > 0;
    w->n_appends = 0;
}

static void on_appended(struct append_at *req, int status)
{
    const struct writer_append *a = container_of(req, struct writer_append, request);
    struct writer *w = req->data;
    w->n_appends--;
    if (status != 0) {
        w->is_outdated = true;
        if (status == WEIR_EFENCED) { /* other errors wait for the next tick */
            w->took_over = false;
            events_wake(w);
        }
        return;
    }
    metric_add(w->stream->written, a->events);
    advance(w, a->end);
    int64_t first = event_queue_first(queue_of(w));
    if (first >= 0 && first < w->sent_to) {
        writer_act(w);
    } else if (first >= 0) {
        events_wake(w);
    }
}

/* False: no further batch follows it now. */
static bool append_batch(struct writer *w, int64_t *base)
{
    struct node *node = node_of(w);
    struct bytes *batch = &w->stream->events->batch;
    struct writer_append *a = &w->appends[w->n_appends];
    struct batch_info info;
    size_t bytes_max = MIN(weir_record_bytes_max(node->client), BATCH_BYTES_MAX);
    a->end = event_queue_batch(queue_of(w), *base, bytes_max, env_wall_ms(node->env), batch);
    a->request.data = w;
    if (bytes_max == 0 || bytes_error(batch) != 0 ||
        batch_parse(batch->data, batch->len, &info, NULL) != 0 ||
        append_at_start(node->client, w->stream->source->topic, w->partition, batch, &a->request,
                        on_appended) != 0) {
        return false;
    }
    a->events = info.record_count;
    *base = a->end;
    return ++w->n_appends < APPENDS_MAX && a->events == 0;
}

static void append(struct writer *w)
{
    int64_t base = w->position;
    if (needs_checkpoint(w)) {
        add_checkpoint(w);
    }
    w->sent_ns = env_now_ns(node_of(w)->env);
    w->sent_to = queue_of(w)->to;
    for (bool more = event_queue_first(queue_of(w)) >= 0; more;) {
        more = append_batch(w, &base);
    }
}

void writer_act(struct writer *w)
{
    if (!is_held(w) || w->n_appends > 0) {
        return;
    }
    note_awaited(w);
    if (!writes(w)) {
        if (event_queue_bytes(&w->live) >= STANDBY_BYTES) {
            ask_end(w);
        }
    } else if (w->position == NO_OFFSET || w->is_outdated) {
        ask_end(w);
    } else {
        append(w);
    }
}

void writer_tick(struct writer *w)
{
    if (!is_held(w)) {
        return;
    }
    struct node *node = node_of(w);
    w->live.to = MAX(w->live.to, views_offset(node->views, w->stream->source->view, w->partition));
    if (w->n_appends > 0 && env_now_ns(node->env) - w->sent_ns > APPEND_NS_MAX) {
        cancel_appends(w);
    }
    missed_update(w);
    writer_act(w);
    if (w->n_appends == 0 && (w->position == NO_OFFSET || w->awaited != NO_OFFSET)) {
        ask_end(w);
    }
}

void writer_reset(struct writer *w, int64_t offset)
{
    cancel_appends(w);
    missed_stop(w);
    event_queue_reset(&w->live, offset);
    w->position = NO_OFFSET;
    w->took_over = false;
    w->awaited = NO_OFFSET;
}
