#include "nodes/broker/lag/lag.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "nodes/broker/groups/summary.h"

#define ROUND_SWEEPS  (5000000U / BROKER_SWEEP_US)
#define REPEAT_SWEEPS (30000000U / BROKER_SWEEP_US) /* for lost messages, and restarted nodes */
#define IN_USE_MS     86400000                      /* after a group's last commit */
#define ROWS_MAX      ((size_t)2 * LAG_SERIES_MAX)
#define LABELS_SIZE   (2 * GROUP_NAME_MAX + TOPIC_NAME_MAX + 32)

struct row {
    const char *group, *topic;
    int64_t lag;
    bool is_in_use;
    size_t position; /* keeps the choice among equal rows stable */
};

struct ranking {
    struct groups_part *part;
    int64_t now_ms;
    size_t n_rows, n_seen;
    struct row rows[ROWS_MAX];
};

/* --- Choosing the series --- */

static int by_rank(const void *left, const void *right)
{
    const struct row *a = left;
    const struct row *b = right;
    if (a->is_in_use != b->is_in_use) {
        return a->is_in_use ? -1 : 1;
    }
    if (a->lag != b->lag) {
        return a->lag > b->lag ? -1 : 1;
    }
    return (a->position > b->position) - (a->position < b->position);
}

static void keep_best(struct ranking *r)
{
    qsort(r->rows, r->n_rows, sizeof(r->rows[0]), by_rank);
    r->n_rows = MIN(r->n_rows, LAG_SERIES_MAX);
}

static void add_row(struct ranking *r, struct row row)
{
    bool is_sorted = r->n_seen >= ROWS_MAX;
    row.position = r->n_seen++;
    if (is_sorted && by_rank(&row, &r->rows[LAG_SERIES_MAX - 1]) > 0) {
        return;
    }
    r->rows[r->n_rows++] = row;
    if (r->n_rows == ROWS_MAX) {
        keep_best(r);
    }
}

static int64_t lag_in(const struct topic *topic, const struct view_topic *committed)
{
    int64_t sum = 0;
    for (uint32_t i = 0; i < MIN(topic->partitions, committed->n_partitions); i++) {
        const struct view_offset *o = &committed->offsets[i];
        const struct partition_bounds *bounds = &topic->replicas[i]->bounds;
        int64_t next = MAX(o->offset, bounds->start); /* expired records can't be read */
        if (o->offset >= 0 && o->topic_number == topic->number && next < bounds->end) {
            sum += MIN(bounds->end - next, INT64_MAX - sum);
        }
    }
    return sum;
}

static void add_group(struct ranking *r, const struct view_group *g)
{
    struct group_summary s;
    bool is_in_use = g->committed_ms > r->now_ms - IN_USE_MS ||
                     (part_summary(r->part, g->name, &s) && s.n_members > 0);
    LIST_FOREACH(it, &g->topics)
    {
        const struct view_topic *t = list_entry(it, struct view_topic, link);
        const struct topic *topic = broker_topic(r->part->coordinator->broker, t->name);
        if (topic != NULL) {
            add_row(r, (struct row){.group = g->name,
                                    .topic = t->name,
                                    .lag = lag_in(topic, t),
                                    .is_in_use = is_in_use});
        }
    }
}

/* --- Publishing --- */

static struct metric *gauge_of(const struct row *row)
{
    char labels[LABELS_SIZE];
    char group[2 * GROUP_NAME_MAX + 1];
    size_t n = 0;
    for (const char *at = row->group; *at != '\0'; at++) {
        if (strchr("\\\"\n", *at) != NULL) {
            group[n++] = '\\';
        }
        group[n++] = (char)(*at == '\n' ? 'n' : *at);
    }
    group[n] = '\0';
    (void)snprintf(labels, sizeof(labels), "group=\"%s\",topic=\"%s\"", group, row->topic);
    return metric_gauge("weir_group_lag_records", labels,
                        "Offsets between a consumer group's commits and the ends of a topic.");
}

/* The former series are released last, so that no scrape misses one that stays. */
static void publish(struct broker *b, const struct ranking *r)
{
    struct lag *lag = &b->lag;
    struct lag former = *lag;
    for (size_t i = 0; i < r->n_rows; i++) {
        lag->series[i] = gauge_of(&r->rows[i]);
        metric_set(lag->series[i], r->rows[i].lag);
    }
    lag->n_series = r->n_rows;
    lag->omitted = metric_gauge("weir_group_lag_omitted", b->metric_labels,
                                "Pairs of a group and a topic beyond the limit of series.");
    metric_set(lag->omitted, (int64_t)(r->n_seen - r->n_rows));
    lag_close(&former);
}

/* Without memory, the series keep their values until the next round. */
static void measure(struct broker *b)
{
    struct ranking *r = calloc(1, sizeof(*r));
    if (r == NULL) {
        return;
    }
    r->now_ms = env_wall_ms(b->env);
    for (uint32_t i = 0; i < b->coordinator->n_parts; i++) {
        r->part = &b->coordinator->parts[i];
        if (part_ready(r->part) != 0) {
            continue;
        }
        LIST_FOREACH(it, &r->part->view.in_order)
        {
            add_group(r, list_entry(it, struct view_group, order));
        }
    }
    keep_best(r);
    publish(b, r);
    free(r);
}

void lag_tick(struct broker *b)
{
    uint64_t sweep = b->lag.sweeps++;
    if (sweep % ROUND_SWEEPS == 0) {
        bounds_announce(b, sweep % REPEAT_SWEEPS == 0);
        measure(b);
    }
}

void lag_close(struct lag *lag)
{
    for (size_t i = 0; i < lag->n_series; i++) {
        metric_release(lag->series[i]);
    }
    metric_release(lag->omitted);
    *lag = (struct lag){0};
}
