#include "nodes/edge/playback/batches.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "proto/lifecycle.pb-c.h"
#include "views/statistics/playback.h"
#include "views/text.h"

#define WRITES_PER_TURN 32
#define PAUSE_MIN_US    10000
#define CLOCK_SKEW_MS   5000 /* between nodes */
#define BATCHES_MAX     65536
#define VIEWED_MAX      32 /* recordings of one batch */

struct batch {
    struct map_link link;
    struct list by_age;
    char name[NAME_LEN_MAX + 1];
    uint64_t broadcast; /* of `sums`; 0: it has views */
    int64_t due_us;
    struct statistics_playback sums;
    size_t n_viewed;
    uint64_t viewed[VIEWED_MAX];
    uint32_t views[VIEWED_MAX];
};

static int64_t now_us(const struct playback_batches *all)
{
    return (int64_t)(env_now_ns(all->node->env) / 1000);
}

static void batch_free(struct playback_batches *all, struct batch *b)
{
    map_remove(&all->channels, &b->link);
    list_remove(&b->by_age);
    free(b);
}

static void write_sums(const struct node *node, struct batch *b)
{
    const uint32_t partition = views_partition(node->views, VIEW_LIFECYCLE, b->name);
    if (views_rules(node->views, VIEW_LIFECYCLE, partition) < VIEW_RULES_10) {
        return;
    }
    Weir__BroadcastPlayback m = WEIR__BROADCAST_PLAYBACK__INIT;
    m.broadcast_id = b->broadcast;
    m.viewing_ms = b->sums.viewing_ms;
    m.stalled_ms = b->sums.stalled_ms;
    m.n_starts = STATISTICS_START_CLASSES;
    m.starts = b->sums.starts;
    m.n_quality_lines = m.n_quality_ms = b->sums.n_qualities;
    m.quality_lines = b->sums.quality_lines;
    m.quality_ms = b->sums.quality_ms;
    node_submit_detached(node, VIEW_LIFECYCLE, b->name, &m.base);
}

static void write_views(const struct node *node, struct batch *b)
{
    Weir__RecordingViews m = WEIR__RECORDING_VIEWS__INIT;
    m.n_broadcasts = m.n_views = b->n_viewed;
    m.broadcasts = b->viewed;
    m.views = b->views;
    node_submit_detached(node, VIEW_LIFECYCLE, b->name, &m.base);
}

/* A failed write is not repeated, because it may have counted. */
static void batch_write(const struct node *node, struct batch *b)
{
    if (b->broadcast != 0) {
        write_sums(node, b);
    } else {
        write_views(node, b);
    }
}

static void on_due(struct env_timer *timer)
{
    struct playback_batches *all = timer->data;
    unsigned n_written = 0;
    LIST_FOREACH_SAFE(it, next, &all->by_age)
    {
        struct batch *b = list_entry(it, struct batch, by_age);
        const int64_t left_us = b->due_us - now_us(all);
        if (left_us > 0 || n_written == WRITES_PER_TURN) {
            env_timer_start(timer, (uint64_t)MAX(left_us, PAUSE_MIN_US), on_due);
            return;
        }
        batch_write(all->node, b);
        batch_free(all, b);
        n_written++;
    }
}

/* NULL: there is no room. */
static struct batch *batch_get(struct playback_batches *all, const char *channel,
                               uint64_t broadcast)
{
    struct batch *b = MAP_GET(&all->channels, channel, struct batch, name);
    if (b != NULL && b->broadcast == broadcast && b->n_viewed < VIEWED_MAX) {
        return b;
    }
    if (b != NULL) {
        batch_write(all->node, b);
        batch_free(all, b);
    }
    b = all->channels.n < BATCHES_MAX ? calloc(1, sizeof(*b)) : NULL;
    if (b == NULL) {
        return NULL;
    }
    text_copy(b->name, sizeof(b->name), channel);
    b->broadcast = broadcast;
    b->due_us = now_us(all) + all->period_us;
    if (list_empty(&all->by_age)) {
        env_timer_start(&all->timer, all->period_us, on_due);
    }
    list_push_back(&all->by_age, &b->by_age);
    map_add(&all->channels, &b->link, map_hash_text(b->name));
    return b;
}

void playback_batches_add(struct playback_batches *all, const struct lifecycle_channel *live,
                          const struct playback_report *report)
{
    const struct playback_figures *f = &report->figures;
    const int64_t age_ms = env_wall_ms(all->node->env) - live->since_ms;
    if (f->viewing_ms / report->weight / report->n_reports > age_ms + CLOCK_SKEW_MS) {
        return;
    }
    struct batch *b = batch_get(all, live->name, live->broadcast.id);
    if (b == NULL) {
        return;
    }
    b->sums.viewing_ms += (uint64_t)f->viewing_ms;
    b->sums.stalled_ms += (uint64_t)f->stalled_ms;
    if (f->starts > 0) {
        statistics_playback_add_starts(&b->sums, (uint32_t)(f->start_ms / f->starts),
                                       (uint64_t)f->starts);
    }
    for (unsigned i = 0; i < report->n_qualities; i++) {
        const struct playback_quality *q = &report->qualities[i];
        const struct lifecycle_rendition *r = lifecycle_rendition_find(live, q->rendition);
        if (r != NULL) {
            statistics_playback_add_quality(&b->sums, MIN(r->width, r->height),
                                            (uint64_t)q->played_ms);
        } else if (strcmp(q->rendition, "audio") == 0) { /* instant mode has it without a ladder */
            statistics_playback_add_quality(&b->sums, 0, (uint64_t)q->played_ms);
        }
    }
}

void playback_batches_add_view(struct playback_batches *all, const char *channel,
                               uint64_t broadcast)
{
    struct batch *b = batch_get(all, channel, 0);
    if (b == NULL) {
        return;
    }
    size_t i = 0;
    while (i < b->n_viewed && b->viewed[i] != broadcast) {
        i++;
    }
    if (i == b->n_viewed) {
        b->viewed[b->n_viewed++] = broadcast;
    }
    b->views[i]++;
}

int playback_batches_init(struct playback_batches *all, const struct node *node, uint32_t period_us)
{
    *all = (struct playback_batches){.node = node, .period_us = period_us};
    list_init(&all->by_age);
    int rc = env_timer_init(node->env, &all->timer);
    all->timer.data = all;
    return rc;
}

void playback_batches_close(struct playback_batches *all)
{
    env_timer_close(&all->timer);
    MAP_FOREACH(it, &all->channels)
    {
        batch_free(all, container_of(it, struct batch, link));
    }
}
