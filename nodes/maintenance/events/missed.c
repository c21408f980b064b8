/* Finds the events of records that this process has not folded, or whose events it has dropped.
 *
 * Mostly there are none: the records behind the last event are video parts or votes. Reading them
 * proves that. Otherwise another node has the events, and writes them within seconds. Only if none
 * does are the records folded again. */
#include <sys/param.h>

#include "base/backoff.h"
#include "base/logging.h"
#include "nodes/maintenance/events/priv.h"
#include "views/snapshot/refold.h"

#define WAIT_NS         (3000 * EVENTS_NS_PER_MS) /* and once more for each node of a lower rank */
#define RETRY_NS_MAX    (60000 * EVENTS_NS_PER_MS)
#define QUEUE_BYTES_MAX (4u << 20) /* the refold pauses */

METRIC_STATIC(counter, refolds, "weir_events_refolds_total",
              "Times that a partition was folded again for its events.");
METRIC_STATIC(counter, gaps, "weir_events_gaps_total",
              "Ranges of records whose events this node could not find any more.");

static void stop_reading(struct writer *w)
{
    struct missed *m = &w->missed;
    if (m->scan != NULL) {
        weir_consumer_close(m->scan);
        m->scan = NULL;
    }
    if (m->refold != NULL) {
        refold_free(m->refold);
        m->refold = NULL;
        w->stream->events->refolding = NULL;
    }
}

void missed_stop(struct writer *w)
{
    stop_reading(w);
    event_queue_reset(&w->missed.queue, 0);
    w->missed.state = MISSED_NONE;
}

static void wait_for(struct writer *w, uint64_t ns)
{
    stop_reading(w);
    w->missed.state = MISSED_WAITING;
    w->missed.due_ns = env_now_ns(w->stream->events->node->env) + ns;
}

static void wait_for_others(struct writer *w)
{
    wait_for(w, (1 + writer_rank(w)) * WAIT_NS);
}

/* --- Scanning --- */

static void on_scanned(void *data, struct weir_consumer *c, const struct batch_record *records,
                       unsigned n, int64_t high_watermark)
{
    struct writer *w = data;
    struct event_queue *q = &w->missed.queue;
    (void)c;
    (void)high_watermark;
    for (unsigned i = 0; i < n && q->to < w->live.from; i++) {
        q->to = records[i].offset.v;
        if (q->to < w->live.from && event_is_possible(w->stream->source, &records[i])) {
            wait_for_others(w);
            return;
        }
        q->to = MIN(q->to + 1, w->live.from);
    }
    if (q->to >= w->live.from) {
        missed_update(w);
        events_wake(w);
    }
}

static void on_scan_failed(void *data, struct weir_consumer *c, int status, const char *text)
{
    (void)c;
    (void)status;
    (void)text;
    wait_for_others(data);
}

static void scan(struct writer *w)
{
    const struct weir_consumer_events events = {
        .data = w, .records = on_scanned, .failed = on_scan_failed};
    missed_stop(w);
    event_queue_reset(&w->missed.queue, w->position);
    w->missed.state = MISSED_SCANNING;
    if (weir_consume(w->stream->events->node->client, view_topic_names[w->stream->source->view],
                     w->partition, w->position, &events, &w->missed.scan, NULL) != 0) {
        wait_for_others(w);
    }
}

/* --- Folding again --- */

/* Without memory, the refold ends before this event, and a later one continues there. */
static void add(struct writer *w, int64_t offset, const char *key, int64_t first_covered)
{
    if (event_queue_add(&w->missed.queue, offset, key, &w->stream->events->json) != 0) {
        w->missed.limit = w->missed.queue.to = first_covered;
    }
    events_wake(w);
}

static void on_lost(void *data, int64_t end)
{
    struct writer *w = data;
    struct events *events = w->stream->events;
    int64_t from = w->missed.queue.to;
    int64_t last = MIN(end, w->missed.limit) - 1;
    if (last < from) {
        return;
    }
    log_warn("events_gap", "topic=%s partition=%u from=%lld to=%lld", w->stream->source->topic,
             w->partition, (long long)from, (long long)last);
    metric_add(gaps, 1);
    event_json_gap(&events->json, from, last, env_wall_ms(events->node->env));
    add(w, last, NULL, from);
}

static void on_event(void *data, struct views *folded, const struct view_event *event)
{
    struct writer *w = data;
    struct events *events = w->stream->events;
    const struct event_input in = {event, folded, events->node->views};
    if (event->offset < w->missed.queue.to || event->offset >= w->missed.limit) {
        return;
    }
    const char *key = event_json(&events->json, w->stream->source, &in);
    if (key != NULL) {
        add(w, event->offset, key, event->offset);
    }
}

static bool on_progress(void *data, int64_t next)
{
    struct missed *m = &((struct writer *)data)->missed;
    m->queue.to = MAX(m->queue.to, MIN(next, m->limit));
    return m->queue.to < m->limit && event_queue_bytes(&m->queue) < QUEUE_BYTES_MAX;
}

static void fail(struct writer *w, const struct error *err)
{
    log_warn("events_refold_failed", "topic=%s partition=%u error=\"%s\"", w->stream->source->topic,
             w->partition, err->text);
    wait_for(w, backoff(WAIT_NS, w->missed.failures++, RETRY_NS_MAX));
}

static void start_refold(struct writer *w)
{
    struct events *events = w->stream->events;
    struct views *views = events->node->views;
    struct missed *m = &w->missed;
    struct error err = {0};
    const struct refold_options options = {.topic = w->stream->source->view,
                                           .partition = w->partition,
                                           .from = m->queue.to,
                                           .dir = events->refold_dir,
                                           .data = w,
                                           .lost = on_lost,
                                           .event = on_event,
                                           .progress = on_progress};
    /* The node's views say what has been deleted since, so they must be current. */
    if (events->refolding != NULL || env_now_ns(events->node->env) < m->due_ns ||
        !views_ready(views) || !views_partition_caught_up(views, options.topic, w->partition)) {
        return;
    }
    m->limit = w->live.from;
    if (refold_start(views, &options, &m->refold, &err) != 0) {
        fail(w, &err);
        return;
    }
    log_info("events_refold", "topic=%s partition=%u from=%lld to=%lld", w->stream->source->topic,
             w->partition, (long long)m->queue.to, (long long)m->limit);
    metric_add(refolds, 1);
    events->refolding = w;
    m->state = MISSED_FOLDING;
}

static void continue_refold(struct writer *w)
{
    struct missed *m = &w->missed;
    struct error err = {0};
    if (m->queue.to >= m->limit) {
        wait_for_others(w);
        return;
    }
    m->limit = w->live.from;
    if (refold_resume(m->refold, &err) != 0) {
        fail(w, &err);
    }
}

/* --- The states --- */

static void finish(struct writer *w)
{
    stop_reading(w);
    w->missed.state = MISSED_FOUND;
    w->missed.failures = 0;
    if (event_queue_first(&w->missed.queue) < 0) {
        w->live.from = w->position;
        missed_stop(w);
    }
}

void missed_update(struct writer *w)
{
    const struct missed *m = &w->missed;
    if (w->position == NO_OFFSET || w->position >= w->live.from) {
        if (m->state != MISSED_NONE) {
            missed_stop(w);
        }
    } else if (m->state == MISSED_NONE || w->position > m->queue.to) {
        scan(w); /* again if another node is ahead */
    } else if (m->queue.to >= w->live.from) {
        finish(w);
    } else if (m->state == MISSED_FOUND) {
        wait_for_others(w); /* the live queue was dropped meanwhile */
    } else if (m->state == MISSED_WAITING) {
        start_refold(w);
    } else if (m->state == MISSED_FOLDING) {
        continue_refold(w);
    }
}
