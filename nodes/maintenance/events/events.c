#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/logging.h"
#include "nodes/maintenance/events/priv.h"
#include "views/snapshot/refold.h"

#define TICK_US 500000
/* Events wait this long for others, so that they share a write. */
#define LINGER_US        20000
#define QUEUED_BYTES_MAX (64u << 20)

METRIC_STATIC_ARRAY(counter, written, "weir_events_written_total",
                    "Events that this node has written.", "topic=\"" EVENT_TOPIC_CHAT "\"",
                    "topic=\"" EVENT_TOPIC_LIFECYCLE "\"", "topic=\"" EVENT_TOPIC_LEDGER "\"");
METRIC_STATIC(gauge, delay, "weir_events_delay_seconds",
              "Longest time for which a partition's next event has waited for its topic.");

/* --- Timers --- */

static void on_linger(struct env_timer *timer)
{
    struct events *events = timer->data;
    struct list due;
    list_init(&due);
    list_move_all(&due, &events->due);
    for (struct list *el = list_pop(&due); el != NULL; el = list_pop(&due)) {
        writer_act(list_entry(el, struct writer, due_link));
    }
}

void events_wake(struct writer *w)
{
    struct events *events = w->stream->events;
    if (!list_empty(&w->due_link)) {
        return;
    }
    if (list_empty(&events->due)) {
        env_timer_start(&events->linger, LINGER_US, on_linger);
    }
    list_push_back(&events->due, &w->due_link);
}

/* False: the partitions are unknown, or there is no memory. Events that are missed for that reason
 * are found like those of an earlier process. */
static bool has_writers(struct stream *s)
{
    if (s->writers != NULL) {
        return true;
    }
    const struct views *views = s->events->node->views;
    uint32_t n = views_partitions(views, s->source->view);
    s->writers = n > 0 ? calloc(n, sizeof(*s->writers)) : NULL;
    s->n_writers = s->writers != NULL ? n : 0;
    for (uint32_t i = 0; i < s->n_writers; i++) {
        struct writer *w = &s->writers[i];
        w->stream = s;
        w->partition = i;
        w->position = NO_OFFSET;
        list_init(&w->due_link);
        writer_reset(w, views_offset(views, s->source->view, i));
    }
    return s->writers != NULL;
}

/* NULL: the first. Returns NULL behind the last. */
static struct writer *next_writer(struct events *events, struct writer *w)
{
    if (w != NULL && w->partition + 1 < w->stream->n_writers) {
        return w + 1;
    }
    const struct stream *s = w != NULL ? w->stream + 1 : events->streams;
    while (s < events->streams + EVENT_SOURCES && s->writers == NULL) {
        s++;
    }
    return s < events->streams + EVENT_SOURCES ? s->writers : NULL;
}

static void on_tick(struct env_timer *timer)
{
    struct events *events = timer->data;
    uint64_t now_ns = env_now_ns(events->node->env);
    uint64_t oldest_ns = now_ns;
    env_timer_start_aligned(timer, TICK_US, on_tick);
    for (unsigned i = 0; i < EVENT_SOURCES; i++) {
        (void)has_writers(&events->streams[i]);
    }
    for (struct writer *w = NULL; (w = next_writer(events, w)) != NULL;) {
        writer_tick(w);
        oldest_ns = w->awaited != NO_OFFSET ? MIN(oldest_ns, w->awaited_ns) : oldest_ns;
    }
    metric_set(delay, (int64_t)((now_ns - oldest_ns) / EVENTS_NS_PER_MS / 1000));
}

/* --- The fold's events --- */

static void drop_queue(struct writer *w, int64_t next)
{
    log_warn("events_postponed", "topic=%s partition=%u from=%lld to=%lld",
             w->stream->source->topic, w->partition, (long long)event_queue_first(&w->live),
             (long long)next);
    event_queue_reset(&w->live, next);
}

/* The fold never waits. Events that don't fit are folded again when the topic accepts them. */
static void limit_memory(struct events *events)
{
    struct writer *largest = next_writer(events, NULL);
    events->queued_bytes = 0;
    for (struct writer *w = NULL; (w = next_writer(events, w)) != NULL;) {
        events->queued_bytes += event_queue_bytes(&w->live);
        largest = event_queue_bytes(&w->live) > event_queue_bytes(&largest->live) ? w : largest;
    }
    if (events->queued_bytes > QUEUED_BYTES_MAX / 8 * 7) {
        events->queued_bytes -= event_queue_bytes(&largest->live);
        drop_queue(largest, largest->live.to);
    }
}

static void on_event(void *data, const struct view_event *event)
{
    struct stream *s = data;
    struct events *events = s->events;
    bool is_first = s->writers == NULL;
    if (!has_writers(s)) {
        return;
    }
    struct writer *w = &s->writers[event->partition];
    if (is_first) { /* the view's offset is already behind this batch */
        writer_reset(w, event->offset);
    }
    if (event->offset < MAX(w->position, w->live.to)) {
        return;
    }
    const struct event_input in = {event, events->node->views, events->node->views};
    const char *key = event_json(&events->json, s->source, &in);
    if (key == NULL) {
        return;
    }
    size_t before = event_queue_bytes(&w->live);
    if (event_queue_add(&w->live, event->offset, key, &events->json) != 0) {
        drop_queue(w, event->offset + 1);
        return;
    }
    events->queued_bytes += event_queue_bytes(&w->live) - before;
    if (events->queued_bytes > QUEUED_BYTES_MAX) {
        limit_memory(events);
    }
    events_wake(w);
}

/* The view was dropped, or has loaded a snapshot. */
static void on_skipped(void *data, enum view_topic topic, uint32_t partition)
{
    struct stream *s = data;
    const struct views *views = s->events->node->views;
    int64_t next = views_offset(views, topic, partition);
    if (has_writers(s) &&
        (!views_hold(views, topic, partition) || next > s->writers[partition].live.to)) {
        writer_reset(&s->writers[partition], next);
    }
}

/* --- Start and end --- */

static void events_free(struct events *events)
{
    for (unsigned i = 0; i < EVENT_SOURCES; i++) {
        free(events->streams[i].writers);
    }
    free(events);
}

bool events_end_asking(struct events *events)
{
    events->n_asking--;
    if (!events->is_stopped) {
        return true;
    }
    if (events->n_asking == 0) {
        events_free(events);
    }
    return false;
}

static void listen_to_views(struct events *events)
{
    for (unsigned i = 0; i < EVENT_SOURCES; i++) {
        struct stream *s = &events->streams[i];
        *s = (struct stream){.events = events, .source = event_sources[i], .written = written[i]};
        s->listener = (struct view_listener){.data = s, .event = on_event, .skipped = on_skipped};
        views_listen(events->node->views, s->source->view, &s->listener);
        (void)has_writers(s);
    }
}

int events_start(struct node *node, void **ret_state, struct error *err)
{
    struct events *events = calloc(1, sizeof(*events));
    if (events == NULL) {
        return error_set(err, WEIR_ENOMEM, "events: out of memory");
    }
    (void)snprintf(events->refold_dir, sizeof(events->refold_dir), "%s/views-events",
                   node->config->data_dir);
    refold_remove(events->refold_dir);
    if (node->config->kafka_events == 0) {
        free(events);
        *ret_state = NULL;
        return 0;
    }
    if (env_timer_init(node->env, &events->tick) != 0 ||
        env_timer_init(node->env, &events->linger) != 0) {
        env_timer_close(&events->tick);
        env_timer_close(&events->linger);
        free(events);
        return error_set(err, WEIR_ENOMEM, "events: out of memory");
    }
    events->node = node;
    events->tick.data = events->linger.data = events;
    list_init(&events->due);
    bytes_init(&events->json, EVENT_BYTES_MAX);
    bytes_init(&events->batch, SIZE_MAX);
    listen_to_views(events);
    env_timer_start_aligned(&events->tick, TICK_US, on_tick);
    *ret_state = events;
    return 0;
}

void events_stop(void *state)
{
    struct events *events = state;
    if (events == NULL) {
        return;
    }
    for (unsigned i = 0; i < EVENT_SOURCES; i++) {
        views_unlisten(&events->streams[i].listener);
    }
    for (struct writer *w = NULL; (w = next_writer(events, w)) != NULL;) {
        writer_reset(w, 0);
    }
    env_timer_close(&events->tick);
    env_timer_close(&events->linger);
    bytes_close(&events->json);
    bytes_close(&events->batch);
    events->is_stopped = true;
    if (events->n_asking == 0) {
        events_free(events);
    }
}
