#include "views/snapshot/snapshots.h"

#include <stdlib.h>
#include <sys/param.h>

#include "views/snapshot/priv.h"

#define RANK_MS_MIN    200
#define RANK_MS_MAX    5000
#define ABANDON_MS_MIN 5000
#define ABANDON_MS_MAX 60000

struct snapshot_partition *snapshots_partition(struct snapshots *s, enum view_topic topic,
                                               uint32_t partition)
{
    struct view *v = &s->views->view[topic];
    if (!snapshot_is_for(topic) || partition >= v->n_partitions) {
        return NULL;
    }
    if (s->partitions[topic] == NULL) {
        struct snapshot_partition *all = calloc(v->n_partitions, sizeof(*all));
        if (all == NULL) {
            return NULL;
        }
        for (uint32_t i = 0; i < v->n_partitions; i++) {
            all[i] = (struct snapshot_partition){.s = s, .view = &v->partitions[i]};
        }
        s->partitions[topic] = all;
    }
    return &s->partitions[topic][partition];
}

struct snapshot_partition *snapshots_next(struct snapshots *s, const struct snapshot_partition *sp)
{
    unsigned topic = sp != NULL ? sp->view->topic : 0;
    uint32_t partition = sp != NULL ? sp->view->partition + 1 : 0;
    for (; topic < VIEW_TOPICS; topic++, partition = 0) {
        for (struct snapshot_partition *next;
             (next = snapshots_partition(s, topic, partition)) != NULL; partition++) {
            if (view_is_held(next->view)) {
                return next;
            }
        }
    }
    return NULL;
}

const struct snapshots_kept *snapshots_kept_of(const struct snapshot_partition *sp)
{
    return snapshot_catalog_kept(&sp->s->catalog, sp->view->topic, sp->view->partition);
}

static void measure_age(struct snapshots *s)
{
    int64_t now_ms = env_wall_ms(s->env);
    int64_t oldest_ms = 0;
    for (struct snapshot_partition *sp = NULL; (sp = snapshots_next(s, sp)) != NULL;) {
        const struct snapshot *newer = &snapshots_kept_of(sp)->newer;
        int64_t age_ms = now_ms - newer->mark_ms;
        if (newer->offset == 0) {
            age_ms = (int64_t)((env_now_ns(s->env) - s->started_ns) / SNAPSHOT_NS_PER_MS);
        }
        oldest_ms = MAX(oldest_ms, age_ms);
    }
    metric_set(s->metrics.age, oldest_ms / 1000);
}

static void on_timer(struct env_timer *timer)
{
    struct snapshots *s = timer->data;
    env_timer_start_aligned(timer, VIEW_TICK_US, on_timer);
    follow_tick(s);
    write_tick(s);
    check_tick(s);
    if (s->views->store == NULL || s->views->damaged) {
        return;
    }
    compare_tick(s);
    attempts_tick(s);
    if (!s->current) {
        return;
    }
    for (struct snapshot_partition *sp = NULL; (sp = snapshots_next(s, sp)) != NULL;) {
        recover_tick(sp);
    }
    trim_tick(s);
    measure_age(s);
}

void snapshots_wake(struct snapshots *s)
{
    env_timer_start(&s->timer, 0, on_timer);
}

static uint64_t clamped_ns(uint64_t ms, uint64_t min_ms, uint64_t max_ms)
{
    uint64_t at_least_ms = MAX(ms, min_ms);
    return MIN(at_least_ms, max_ms) * SNAPSHOT_NS_PER_MS;
}

static void metrics_init(struct snapshots *s)
{
    s->metrics.written =
        metric_counter("weir_snapshots_written_total", "", "Snapshots that this node has written.");
    s->metrics.confirmed = metric_counter("weir_snapshots_confirmed_total", "",
                                          "Snapshots that this node has checked and confirmed.");
    s->metrics.different = metric_counter("weir_snapshots_different_total", "",
                                          "Snapshots that differed from this node's state.");
    s->metrics.loaded =
        metric_counter("weir_snapshots_loaded_total", "", "Snapshots loaded into the views.");
    s->metrics.age = metric_gauge("weir_snapshot_age_seconds", "",
                                  "Longest time since a partition's last confirmed snapshot.");
    s->metrics.disputed = metric_gauge(
        "weir_views_disputed", "", "Partitions whose views differ, without a majority for any.");
}

int snapshots_start(struct views *views, const struct snapshots_options *options,
                    struct snapshots **ret_snapshots, struct error *err)
{
    struct snapshots *s = calloc(1, sizeof(*s));
    if (s == NULL || env_timer_init(views->env, &s->timer) != 0) {
        free(s);
        return error_set(err, WEIR_ENOMEM, "snapshots: out of memory");
    }
    s->views = views;
    s->env = views->env;
    s->options = *options;
    s->started_ns = env_now_ns(s->env);
    s->rank_ns = clamped_ns(options->every_ms / 4, RANK_MS_MIN, RANK_MS_MAX);
    s->abandon_ns = clamped_ns(options->every_ms * 2, ABANDON_MS_MIN, ABANDON_MS_MAX);
    s->timer.data = s;
    metrics_init(s);
    views->snapshots = s;
    snapshots_wake(s);
    *ret_snapshots = s;
    return 0;
}

void snapshots_release_store(struct snapshots *s)
{
    write_stop(s);
    check_stop(s);
    compare_release_all(s);
    for (struct snapshot_partition *sp = NULL; (sp = snapshots_next(s, sp)) != NULL;) {
        attempt_release(sp);
        recover_stop(sp);
        sp->compared = false;
    }
}

void snapshots_release_partition(struct snapshots *s, const struct view_partition *p)
{
    struct snapshot_partition *sp = snapshots_partition(s, p->topic, p->partition);
    compare_release(s, p);
    if (sp != NULL) {
        write_stop(s);
        check_stop(s);
        attempt_release(sp);
        recover_stop(sp);
        *sp = (struct snapshot_partition){.s = s, .view = sp->view};
    }
}

int64_t snapshots_disputed(const struct views *views)
{
    const struct snapshots *s = views != NULL ? views->snapshots : NULL;
    return s != NULL ? metric_value(s->metrics.disputed) : 0;
}

void snapshots_stop(struct snapshots *s)
{
    snapshots_release_store(s);
    s->views->snapshots = NULL;
    env_timer_close(&s->timer);
    snapshot_catalog_close(&s->catalog);
    for (unsigned t = 0; t < VIEW_TOPICS; t++) {
        free(s->partitions[t]);
        free(s->comparisons[t]);
    }
    follow_stop(s);
}
