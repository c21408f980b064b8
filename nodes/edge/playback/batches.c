#include "nodes/edge/playback/batches.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "proto/lifecycle.pb-c.h"
#include "views/statistics/playback.h"

#define WRITES_PER_TURN 32
#define PAUSE_MIN_US    10000
#define CLOCK_SKEW_MS   5000 /* between nodes */

struct batch {
    struct map_link link;
    struct list by_age;
    char name[NAME_LEN_MAX + 1];
    uint64_t broadcast;
    int64_t due_us;
    struct statistics_playback sums;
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

/* A failed write is not repeated: it may have counted, and the shares hold without it. */
static void batch_write(const struct node *node, struct batch *b)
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

/* NULL: out of memory. */
static struct batch *batch_get(struct playback_batches *all, const struct lifecycle_channel *live)
{
    struct batch *b = MAP_GET(&all->channels, live->name, struct batch, name);
    if (b != NULL && b->broadcast == live->broadcast.id) {
        return b;
    }
    if (b != NULL) {
        batch_write(all->node, b);
        batch_free(all, b);
    }
    b = calloc(1, sizeof(*b));
    if (b == NULL) {
        return NULL;
    }
    memcpy(b->name, live->name, sizeof(b->name));
    b->broadcast = live->broadcast.id;
    b->due_us = now_us(all) + PLAYBACK_BATCH_US;
    if (list_empty(&all->by_age)) {
        env_timer_start(&all->timer, PLAYBACK_BATCH_US, on_due);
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
    struct batch *b = batch_get(all, live);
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

int playback_batches_init(struct playback_batches *all, const struct node *node)
{
    *all = (struct playback_batches){.node = node};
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
