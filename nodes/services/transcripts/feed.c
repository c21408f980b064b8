/* The feed:      OPENING --> ADOPTING --> FOLLOWING <--> PAUSED, after a failure
 *
 * A partition:   UNCOMPARED --> COMPARING --> COMPARED or NOT_HELD
 *                    ^                            |
 *                    +----------------------------+  its view has changed without events
 *
 * A comparison reads the stamp of each video in the view, and queues those whose stamp differs from
 * the file's. So a start, a snapshot or a move indexes only what is new, and the file needs no
 * offsets. From the beginning of a comparison on, events queue the videos that they change.
 *
 * Queued videos take turns, and come before comparisons. One that has only got live cues or a live
 * chapter waits for the next tick, and only its last minutes are read. After a recognised piece or
 * a correction, only the rows around it are read. */
#include "nodes/services/transcripts/feed.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/backoff.h"
#include "base/logging.h"
#include "base/metrics.h"
#include "base/scheduler.h"
#include "nodes/services/transcripts/reading.h"
#include "views/changes/changed_videos.h"
#include "views/store/folder.h"
#include "views/text.h"

#define LIFECYCLE_BODY(name) WEIR__LIFECYCLE_RECORD__BODY_##name

#define SLICE_VIDEOS   16
#define CHANGES_MAX    64 /* waiting for the worker */
#define TICK_US        1000000
#define POLL_US        50000
#define COMPARISON_US  6000 /* between its slices, so that requests get most turns */
#define FULL_US        2000
#define RETRY_US       1000000
#define RETRY_MAX_US   600000000
#define UNREADABLE_NS  UINT64_C(10000000000) /* before a view that has failed is read again */
#define LIVE_LAG_NS    UINT64_C(5000000000)  /* live cues may wait so long without `incomplete` */
#define PURGE_CHECK_MS 60000

METRIC_STATIC(counter, n_read, "weir_transcripts_read_bytes_total",
              "Bytes of chapters and captions that this home has read for its search index.");

struct partition {
    enum { UNCOMPARED, COMPARING, COMPARED, NOT_HELD } state;
    uint32_t pass;
    bool is_listed;               /* the comparison has met all videos of the view */
    struct lifecycle_place place; /* until then, how far it is */
    struct list seen, unseen;     /* its videos, by whether this pass has met them */
    uint64_t retry_ns;
};

struct transcript_feed {
    const struct node *node;
    struct views *views;
    struct transcript_worker *worker;
    struct view_listener listener;
    struct work slices, ticks;
    enum { OPENING, ADOPTING, FOLLOWING, PAUSED } stage;
    struct transcript_video *stored; /* those of the file that are left to adopt */
    size_t n_stored;
    unsigned failures;
    uint64_t resumed_ns, purge_ns;
    uint64_t resets; /* of the views */

    struct catalog catalog;
    struct list due, live; /* the queued videos */
    uint32_t next_partition;
    struct partition partitions[CONFIG_PARTITIONS_MAX];
};

static void on_slice(struct work *work);

static uint64_t now_ns(const struct transcript_feed *f)
{
    return env_now_ns(f->node->env);
}

static void wake(struct transcript_feed *f)
{
    if (f->stage != PAUSED) {
        work_start(&f->slices, 0, on_slice);
    }
}

/* --- Partitions --- */

static bool is_caught_up(const struct transcript_feed *f, uint32_t partition)
{
    return views_partition_caught_up(f->views, VIEW_LIFECYCLE, partition);
}

static bool is_held(const struct transcript_feed *f, uint32_t partition)
{
    return views_hold(f->views, VIEW_LIFECYCLE, partition);
}

static void distrust(struct partition *p)
{
    p->state = UNCOMPARED;
    p->pass++;
    list_move_all(&p->unseen, &p->seen);
}

static void distrust_all(struct transcript_feed *f)
{
    for (uint32_t i = 0; i < CONFIG_PARTITIONS_MAX; i++) {
        distrust(&f->partitions[i]);
    }
}

void transcript_feed_check_views(struct transcript_feed *f)
{
    const uint64_t resets = views_resets(f->views, VIEW_LIFECYCLE);
    if (resets != f->resets) {
        f->resets = resets;
        distrust_all(f);
        wake(f);
    }
}

static void check_holding(struct transcript_feed *f)
{
    for (uint32_t i = 0; i < views_partitions(f->views, VIEW_LIFECYCLE); i++) {
        struct partition *p = &f->partitions[i];
        if ((p->state == COMPARED && !is_caught_up(f, i)) ||
            (p->state == NOT_HELD && is_held(f, i))) {
            distrust(p);
        }
    }
}

/* --- Failures --- */

static void pause_after(struct transcript_feed *f, const char *why)
{
    if (f->stage == PAUSED) {
        return;
    }
    if (now_ns(f) - f->resumed_ns > UINT64_C(1000) * RETRY_MAX_US) {
        f->failures = 0;
    }
    const uint64_t retry_us = backoff(RETRY_US, f->failures++, RETRY_MAX_US);
    log_warn("transcript_index_failed", "reason=" LOG_Q " retry_ms=%llu", why,
             (unsigned long long)retry_us / 1000);
    f->stage = PAUSED;
    f->n_stored = 0;
    catalog_clear(&f->catalog);
    distrust_all(f);
    work_start(&f->slices, retry_us, on_slice);
}

static void on_failed(void *feed, const struct error *why)
{
    pause_after(feed, why->text);
}

static int resume(struct transcript_feed *f)
{
    struct transcript_change *c = transcript_change_new(TRANSCRIPT_RESUME);
    f->stage = FOLLOWING;
    f->resumed_ns = now_ns(f);
    if (c == NULL) {
        return WEIR_ENOMEM;
    }
    (void)transcript_worker_change(f->worker, c);
    return 0;
}

/* --- The queue --- */

static struct partition *partition_of(struct transcript_feed *f, const struct catalog_video *v)
{
    return &f->partitions[v->channel->partition];
}

static void mark_seen(struct transcript_feed *f, struct catalog_video *v)
{
    struct partition *p = partition_of(f, v);
    v->pass = p->pass;
    list_remove(&v->in_partition);
    list_push_back(&p->seen, &v->in_partition);
}

/* `is_live`: the video has only got live cues or a new chapter. */
static void queue(struct transcript_feed *f, struct catalog_video *v, struct catalog_span span,
                  bool is_live)
{
    if (v->is_changed) {
        span.from_ms = MIN(span.from_ms, v->changed.from_ms);
        span.to_ms = MAX(span.to_ms, v->changed.to_ms);
    }
    v->changed = span;
    v->is_changed = true;
    v->is_urgent |= !is_live;
    if (list_empty(&v->in_queue)) {
        v->queued_ns = now_ns(f);
        list_push_back(&f->live, &v->in_queue);
    }
    if (!is_live && !v->is_lagging) {
        catalog_set_lagging(v, true);
        list_remove(&v->in_queue);
        list_push_back(&f->due, &v->in_queue);
    }
}

static struct catalog_video *add_video(struct transcript_feed *f, const char *channel,
                                       uint64_t broadcast)
{
    const uint32_t partition = views_partition(f->views, VIEW_LIFECYCLE, channel);
    return catalog_add(&f->catalog, channel, partition, broadcast);
}

static int forget(struct transcript_feed *f, struct catalog_video *v)
{
    if (v->is_stored) {
        struct transcript_change *c = transcript_change_new(TRANSCRIPT_REMOVE);
        if (c == NULL) {
            return WEIR_ENOMEM;
        }
        c->video.broadcast = v->broadcast;
        text_copy(c->video.channel, sizeof(c->video.channel), v->channel->name);
        (void)transcript_worker_change(f->worker, c);
    }
    catalog_remove(&f->catalog, v);
    return 0;
}

static void give(struct transcript_feed *f, struct catalog_video *v, struct transcript_change *c)
{
    metric_add(n_read, (int64_t)c->range.rows.len);
    v->is_stored = true;
    v->last_change = transcript_worker_change(f->worker, c);
    if (v->is_lagging) {
        v->channel->last_change = v->last_change;
    }
}

/* The partition's next comparison queues the video again. */
static void postpone(struct transcript_feed *f, struct catalog_video *v)
{
    v->is_changed = v->is_urgent = v->reading.is_running = false;
    v->stamp = 0;
    catalog_set_lagging(v, false);
    distrust(partition_of(f, v));
}

static int read_due(struct transcript_feed *f)
{
    struct catalog_video *v = list_entry(list_pop(&f->due), struct catalog_video, in_queue);
    struct transcript_change *c = NULL;
    if (!is_held(f, v->channel->partition)) {
        return forget(f, v);
    }
    if (!is_caught_up(f, v->channel->partition)) {
        postpone(f, v);
        return 0;
    }
    if (v->pass != partition_of(f, v)->pass) { /* it may have changed without events too */
        v->changed = CATALOG_WHOLE_VIDEO;
    }
    const int rc = transcript_read_slice(f->views, v, &c);
    if (rc == WEIR_ENOTFOUND) {
        return forget(f, v);
    }
    if (rc != 0) {
        partition_of(f, v)->retry_ns = now_ns(f) + UNREADABLE_NS;
        postpone(f, v);
        return 0;
    }
    if (c != NULL) {
        give(f, v, c);
    }
    if (v->reading.is_running || v->is_urgent) {
        list_push_back(&f->due, &v->in_queue);
        return 0;
    }
    catalog_set_lagging(v, false);
    if (v->is_changed) {
        v->queued_ns = now_ns(f);
        list_push_back(&f->live, &v->in_queue);
    }
    return 0;
}

/* --- Comparisons --- */

struct comparison {
    struct transcript_feed *feed;
    uint32_t partition;
};

static int compare_video(void *comparison, const char *channel, const struct lifecycle_broadcast *b)
{
    const struct comparison *c = comparison;
    struct transcript_feed *f = c->feed;
    struct transcript_outline outline = {0};
    struct recording r;
    if (f->partitions[c->partition].place.partition != c->partition) {
        return 1;
    }
    int rc = recording_open_listed(f->views, channel, b->id, &r);
    if (rc == 0) {
        rc = transcript_outline_read(f->views, &r, &outline);
    }
    recording_close(&r);
    if (!outline.has_text) {
        return rc == WEIR_ENOTFOUND ? 0 : rc;
    }
    struct catalog_video *v = add_video(f, channel, b->id);
    if (v == NULL) {
        return WEIR_ENOMEM;
    }
    mark_seen(f, v);
    v->started_ms = b->started_ms;
    if (outline.stamp == 0 || outline.stamp != v->stamp) {
        queue(f, v, CATALOG_WHOLE_VIDEO, false);
    }
    return 0;
}

static void compare_listed(struct transcript_feed *f, uint32_t partition)
{
    struct partition *p = &f->partitions[partition];
    const int rc = lifecycle_listed(f->views, &p->place, SLICE_VIDEOS, compare_video,
                                    &(struct comparison){f, partition});
    p->is_listed = p->place.partition != partition;
    if (!p->is_listed && rc < 0) {
        distrust(p);
        p->retry_ns = now_ns(f) + UNREADABLE_NS;
    }
}

/* The view lacks these videos, or their texts. Their readings remove them. */
static void queue_unseen(struct transcript_feed *f, struct partition *p)
{
    for (unsigned i = 0; i < SLICE_VIDEOS && !list_empty(&p->unseen); i++) {
        struct catalog_video *v =
            list_entry(list_next(&p->unseen), struct catalog_video, in_partition);
        mark_seen(f, v);
        queue(f, v, CATALOG_WHOLE_VIDEO, false);
    }
}

static void compare_slice(struct transcript_feed *f, uint32_t partition)
{
    struct partition *p = &f->partitions[partition];
    if (p->state == UNCOMPARED) {
        p->state = COMPARING;
        p->is_listed = false;
        p->place = (struct lifecycle_place){.partition = partition};
    }
    const bool holds = is_held(f, partition);
    if (holds && !p->is_listed) {
        compare_listed(f, partition);
    } else if (!list_empty(&p->unseen)) {
        queue_unseen(f, p);
    } else {
        p->state = holds ? COMPARED : NOT_HELD;
    }
}

/* False: no partition can be compared now. Before its views are ready, a node may not know which
 * ones it holds. */
static bool compare_next(struct transcript_feed *f)
{
    const uint32_t n = views_partitions(f->views, VIEW_LIFECYCLE);
    for (uint32_t tried = 0; tried < n; tried++) {
        const uint32_t i = (f->next_partition + tried) % n;
        const struct partition *p = &f->partitions[i];
        if (p->state > COMPARING || now_ns(f) < p->retry_ns) {
            continue;
        }
        if (is_held(f, i) ? is_caught_up(f, i) : views_ready(f->views)) {
            f->next_partition = i;
            compare_slice(f, i);
            return true;
        }
    }
    return false;
}

/* --- Slices --- */

static void on_opened(void *feed, struct transcript_video *videos, size_t n,
                      const struct error *why)
{
    struct transcript_feed *f = feed;
    if (why != NULL) {
        log_info("transcript_index_not_resumed", "reason=" LOG_Q, why->text);
    }
    f->stored = videos;
    f->n_stored = n;
    f->stage = ADOPTING;
    wake(f);
}

static int adopt_stored(struct transcript_feed *f)
{
    for (unsigned i = 0; i < SLICE_VIDEOS && f->n_stored > 0; i++) {
        const struct transcript_video *stored = &f->stored[--f->n_stored];
        struct catalog_video *v = add_video(f, stored->channel, stored->broadcast);
        if (v == NULL) {
            return WEIR_ENOMEM;
        }
        v->is_stored = true;
        v->stamp = stored->stamp;
        list_remove(&v->in_partition);
        list_push_back(&partition_of(f, v)->unseen, &v->in_partition);
    }
    if (f->n_stored == 0) {
        free(f->stored);
        f->stored = NULL;
        f->stage = FOLLOWING;
    }
    return 0;
}

/* Returns 0, 1 if nothing is left to do, or WEIR_ENOMEM. */
static int step(struct transcript_feed *f)
{
    if (f->stage == PAUSED) {
        return resume(f);
    }
    if (f->stage == ADOPTING) {
        return adopt_stored(f);
    }
    if (!list_empty(&f->due)) {
        return read_due(f);
    }
    return compare_next(f) ? 0 : 1;
}

static void on_slice(struct work *work)
{
    struct transcript_feed *f = work->data;
    int rc = 0;
    if (f->stage == OPENING) {
        return;
    }
    if (views_partitions(f->views, VIEW_LIFECYCLE) == 0) {
        work_start(work, POLL_US, on_slice);
        return;
    }
    transcript_feed_check_views(f);
    do {
        if (transcript_worker_changes(f->worker) >= CHANGES_MAX) {
            work_start(work, FULL_US, on_slice);
            return;
        }
        rc = step(f);
    } while (rc == 0 && work_has_time(work));
    if (rc < 0) {
        pause_after(f, error_name(rc));
    } else if (rc == 0) {
        const bool only_compares = f->stage == FOLLOWING && list_empty(&f->due);
        work_start(work, only_compares ? COMPARISON_US : 0, on_slice);
    } else if (!views_ready(f->views)) {
        work_start(work, POLL_US, on_slice);
    }
}

/* Without memory, the next tick asks for the purge. */
static void ask_for_purge(struct transcript_feed *f)
{
    if (now_ns(f) < f->purge_ns || transcript_worker_changes(f->worker) > CHANGES_MAX) {
        return;
    }
    struct transcript_change *c = transcript_change_new(TRANSCRIPT_PURGE);
    if (c == NULL) {
        return;
    }
    c->now_ms = env_wall_ms(f->node->env);
    c->interval_ms = views_erasure_interval_ms(f->views, VIEW_PRIVATE);
    f->purge_ns = now_ns(f) + ((uint64_t)MIN(c->interval_ms, PURGE_CHECK_MS) * 1000000);
    (void)transcript_worker_change(f->worker, c);
}

static void on_tick(struct work *work)
{
    struct transcript_feed *f = work->data;
    if (f->stage == FOLLOWING) {
        list_move_all(&f->due, &f->live);
        check_holding(f);
        ask_for_purge(f);
        wake(f);
    }
    work_start(work, TICK_US, on_tick);
}

/* --- Events --- */

static void note_video(struct transcript_feed *f, const char *channel, uint64_t broadcast,
                       struct catalog_span span, bool is_live)
{
    if (broadcast == 0 || f->stage != FOLLOWING) {
        return;
    }
    struct catalog_video *v = add_video(f, channel, broadcast);
    if (v == NULL) {
        pause_after(f, error_name(WEIR_ENOMEM));
        return;
    }
    if (list_empty(&v->in_partition)) {
        mark_seen(f, v);
    }
    queue(f, v, span, is_live);
    if (!is_live) {
        wake(f);
    }
}

static void note_whole_video(struct transcript_feed *f, const char *channel, uint64_t broadcast)
{
    note_video(f, channel, broadcast, CATALOG_WHOLE_VIDEO, false);
}

/* For a record that only adds to a broadcast, which may have ended meanwhile. A live cue starts
 * within a minute of the stream's end, and so does the one that it replaces. A batch of records may
 * be older than that; the broadcast's end then reads everything again. */
static void note_addition(struct transcript_feed *f, const char *channel, uint64_t broadcast)
{
    const struct lifecycle_channel *live = lifecycle_live(f->views, channel);
    struct catalog_span span = CATALOG_WHOLE_VIDEO;
    const bool is_live = live != NULL && live->broadcast.id == broadcast;
    if (is_live) {
        span.from_ms = (lifecycle_live_size(live).us / 1000) - (2 * CAPTION_DISTANCE_MS_MAX);
    }
    note_video(f, channel, broadcast, span, is_live);
}

static struct catalog_span span_of_correction(const Weir__CaptionEdit *m)
{
    const int64_t old_ms = m->old_text[0] != '\0' ? m->old_start_ms : m->start_ms;
    const int64_t new_ms = m->text[0] != '\0' ? m->start_ms : m->old_start_ms;
    return (struct catalog_span){MIN(old_ms, new_ms), MAX(old_ms, new_ms)};
}

/* A recording gets many of these records, so each must cost only its own rows. False: it is another
 * record. */
static bool note_few_cues(struct transcript_feed *f, const Weir__LifecycleRecord *r,
                          const struct lifecycle_outcome *outcome)
{
    struct catalog_span span;
    if (r->body_case == LIFECYCLE_BODY(RECORDED_SPEECH)) {
        span = (struct catalog_span){r->recorded_speech->from_ms, r->recorded_speech->to_ms};
    } else if (r->body_case == LIFECYCLE_BODY(CAPTION_EDIT)) {
        span = span_of_correction(r->caption_edit);
    } else {
        return false;
    }
    if (outcome->changed_cues) {
        note_video(f, outcome->channel, outcome->broadcast, span, false);
    }
    return true;
}

static void on_event(void *feed, const struct view_event *event)
{
    struct transcript_feed *f = feed;
    const Weir__LifecycleRecord *r = event->record;
    const struct lifecycle_outcome *outcome = event->outcome;
    struct changed_videos change;
    if (event->verdict != VERDICT_OK || r == NULL || outcome == NULL || outcome->has_rendition ||
        f->partitions[event->partition].state == UNCOMPARED || note_few_cues(f, r, outcome)) {
        return;
    }
    const bool begins_chapter =
        r->body_case == LIFECYCLE_BODY(BROADCAST_INFO) && event->detail != 0;
    if (outcome->removed) {
        note_whole_video(f, outcome->channel, outcome->broadcast);
    } else if (outcome->changed_cues || begins_chapter) {
        note_addition(f, outcome->channel, outcome->broadcast);
    }
    note_whole_video(f, outcome->channel, outcome->other_with_cues);
    if (changed_videos_of(f->views, event, &change) && change.kind != CHANGED_CLIP) {
        note_whole_video(f, outcome->channel, change.id);
    }
    for (const struct lifecycle_copy *copy = outcome->copies; copy != NULL; copy = copy->next) {
        note_whole_video(f, outcome->channel, copy->broadcast);
    }
}

static void on_skipped(void *feed, enum view_topic topic, uint32_t partition)
{
    struct transcript_feed *f = feed;
    (void)topic;
    distrust(&f->partitions[partition]);
    wake(f);
}

/* --- Questions --- */

bool transcript_feed_knows(const struct transcript_feed *f, uint32_t partition)
{
    return f->partitions[partition].state == COMPARED && is_caught_up(f, partition);
}

bool transcript_feed_has_video(const struct transcript_feed *f, const struct catalog_video *v,
                               uint64_t n_applied)
{
    return v->pass == f->partitions[v->channel->partition].pass && list_empty(&v->in_queue) &&
           v->last_change <= n_applied;
}

bool transcript_feed_has_channel(const struct transcript_feed *f, const char *channel,
                                 uint64_t n_applied)
{
    const struct catalog_channel *c = catalog_channel(&f->catalog, channel);
    const struct lifecycle_channel *live = lifecycle_live(f->views, channel);
    const struct catalog_video *running =
        live != NULL ? catalog_video(&f->catalog, channel, live->broadcast.id) : NULL;
    if (running != NULL && !list_empty(&running->in_queue) &&
        now_ns(f) - running->queued_ns > LIVE_LAG_NS) {
        return false;
    }
    return transcript_feed_knows(f, views_partition(f->views, VIEW_LIFECYCLE, channel)) &&
           (c == NULL || (c->n_lagging == 0 && c->last_change <= n_applied));
}

/* --- Starting and stopping --- */

static int start_worker(struct transcript_feed *f, struct error *err)
{
    const struct search_file file = {
        .kind = &transcript_index_kind,
        .env = f->node->env,
        .folder = views_folder(f->views),
        .keep_free_bytes = (uint64_t)f->node->config->log_free_mib_min << 20,
    };
    const struct transcript_worker_events events = {
        .data = f, .opened = on_opened, .failed = on_failed};
    if (work_init(f->node->env, &f->slices) != 0 || work_init(f->node->env, &f->ticks) != 0) {
        return error_set(err, WEIR_ENOMEM, "out of memory");
    }
    return transcript_worker_new(&file, events, &f->worker, err);
}

int transcript_feed_new(const struct node *node, struct transcript_feed **ret_feed,
                        struct error *err)
{
    struct transcript_feed *f = calloc(1, sizeof(*f));
    if (f == NULL) {
        return error_set(err, WEIR_ENOMEM, "out of memory");
    }
    f->node = node;
    f->views = node->views;
    const int rc = start_worker(f, err);
    if (rc != 0) {
        work_close(&f->slices);
        work_close(&f->ticks);
        free(f);
        return rc;
    }
    list_init(&f->due);
    list_init(&f->live);
    for (uint32_t i = 0; i < CONFIG_PARTITIONS_MAX; i++) {
        list_init(&f->partitions[i].seen);
        list_init(&f->partitions[i].unseen);
    }
    distrust_all(f); /* no video has the pass of its partition before it is compared */
    f->slices.data = f;
    f->ticks.data = f;
    work_start(&f->ticks, TICK_US, on_tick);
    f->listener = (struct view_listener){.data = f, .event = on_event, .skipped = on_skipped};
    views_listen(f->views, VIEW_LIFECYCLE, &f->listener);
    *ret_feed = f;
    return 0;
}

struct transcript_worker *transcript_feed_worker(const struct transcript_feed *f)
{
    return f->worker;
}

const struct catalog *transcript_feed_catalog(const struct transcript_feed *f)
{
    return &f->catalog;
}

void transcript_feed_free(struct transcript_feed *f, void (*cb)(void *data), void *data)
{
    views_unlisten(&f->listener);
    work_close(&f->slices);
    work_close(&f->ticks);
    catalog_clear(&f->catalog);
    transcript_worker_free(f->worker, cb, data);
    free(f->stored);
    free(f);
}
