#include "nodes/broker/lag/lag.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/text/strbuf.h"
#include "base/text/utf8.h"
#include "nodes/broker/groups/summary.h"
#include "proto/lag.h"

#define ROUND_SWEEPS  (5000000U / BROKER_SWEEP_US)
#define REPEAT_SWEEPS (30000000U / BROKER_SWEEP_US) /* for lost messages, and restarted nodes */
#define IN_USE_MS     86400000                      /* after a group's last commit */
#define ROWS_MAX      ((size_t)2 * LAG_SERIES_MAX)
#define ESCAPE_BYTES  7
#define LABELS_SIZE   (ESCAPE_BYTES * GROUP_NAME_MAX + TOPIC_NAME_MAX + 32)

/* An offset is one step. A sweep ends with a whole group, which the limit of partitions bounds. */
#define SWEEP_STEPS  131072
#define LOOKUP_STEPS 24
#define SORT_STEPS   32768

struct row {
    char group[GROUP_NAME_MAX + 1], topic[TOPIC_NAME_MAX];
    int64_t lag;
    bool is_in_use;
    size_t position; /* keeps the choice among equal rows stable */
};

struct lag_round {
    uint32_t next_part;
    char next_group[GROUP_NAME_MAX + 1]; /* "": the first one */
    size_t steps;                        /* of this sweep */
    int64_t now_ms;
    size_t n_rows, n_seen;
    struct row rows[]; /* ROWS_MAX */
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

static void keep_best(struct lag_round *r)
{
    r->steps += SORT_STEPS;
    qsort(r->rows, r->n_rows, sizeof(r->rows[0]), by_rank);
    r->n_rows = MIN(r->n_rows, LAG_SERIES_MAX);
}

static void add_row(struct lag_round *r, struct row row)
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
        if (o->offset >= 0 && o->topic_number == topic->number) {
            sum += lag_between(o->offset, bounds->start, bounds->end);
        }
    }
    return sum;
}

static void add_group(struct lag_round *r, struct groups_part *part, const struct view_group *g)
{
    struct group_summary s;
    bool is_in_use = g->committed_ms > r->now_ms - IN_USE_MS ||
                     (part_summary(part, g->name, &s) && s.n_members > 0);
    r->steps += LOOKUP_STEPS;
    LIST_FOREACH(it, &g->topics)
    {
        const struct view_topic *t = list_entry(it, struct view_topic, link);
        const struct topic *topic = broker_topic(part->coordinator->broker, t->name);
        r->steps += LOOKUP_STEPS;
        if (topic != NULL) {
            struct row row = {.lag = lag_in(topic, t), .is_in_use = is_in_use};
            memcpy(row.group, g->name, sizeof(row.group));
            memcpy(row.topic, t->name, sizeof(row.topic));
            add_row(r, row);
            r->steps += MIN(topic->partitions, t->n_partitions);
        }
    }
}

/* --- Publishing --- */

/* Prometheus has escapes for three characters. Other control characters become the text \uXXXX. */
static void put_escaped(struct strbuf *out, const char *name)
{
    for (size_t left = strlen(name); left > 0;) {
        size_t n = utf8_length(name, left);
        uint32_t code = n > 0 ? utf8_code_point(name, n) : (uint8_t)*name;
        if (code == '\\' || code == '"' || code == '\n') {
            strbuf_printf(out, "\\%c", code == '\n' ? 'n' : *name);
        } else if (n == 0 || utf8_is_control(code)) {
            strbuf_printf(out, "\\\\u%04x", code);
        } else {
            strbuf_put_n(out, name, n);
        }
        name += MAX(n, 1);
        left -= MAX(n, 1);
    }
}

static struct metric *gauge_of(const struct row *row)
{
    char labels[LABELS_SIZE];
    struct strbuf out = strbuf_over(labels, sizeof(labels));
    strbuf_put(&out, "group=\"");
    put_escaped(&out, row->group);
    strbuf_printf(&out, "\",topic=\"%s\"", row->topic);
    return metric_gauge("weir_group_lag_records", labels,
                        "Offsets between a consumer group's commits and the ends of a topic.");
}

/* Ends the round. The former series are released last, so that no scrape misses one that stays. */
static void publish(struct broker *b, const struct lag_round *r)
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
    lag->round = NULL;
    lag_close(&former);
}

/* --- Rounds --- */

/* False: the round goes on at the next sweep. */
static bool add_part(struct lag_round *r, struct groups_part *part)
{
    struct list *it = part->view.in_order.next;
    if (r->next_group[0] != '\0') {
        struct view_group *g = group_view_find(&part->view, r->next_group);
        if (g == NULL) { /* deleted since the last sweep: start again */
            *r = (struct lag_round){0};
            return false;
        }
        it = &g->order;
    }
    for (; it != &part->view.in_order; it = it->next) {
        const struct view_group *g = list_entry(it, struct view_group, order);
        if (r->steps >= SWEEP_STEPS) {
            memcpy(r->next_group, g->name, sizeof(r->next_group));
            return false;
        }
        add_group(r, part, g);
    }
    return true;
}

static void continue_round(struct broker *b, struct lag_round *r)
{
    r->steps = 0;
    r->now_ms = env_wall_ms(b->env);
    for (; r->next_part < b->coordinator->n_parts; r->next_part++) {
        struct groups_part *part = &b->coordinator->parts[r->next_part];
        if (part_ready(part) == 0 && !add_part(r, part)) {
            return;
        }
        r->next_group[0] = '\0';
    }
    keep_best(r);
    publish(b, r);
}

/* Without memory, the series keep their values until the next round. */
static struct lag_round *round_new(void)
{
    struct lag_round *r = malloc(sizeof(*r) + ROWS_MAX * sizeof(r->rows[0]));
    if (r != NULL) {
        *r = (struct lag_round){0};
    }
    return r;
}

void lag_tick(struct broker *b)
{
    struct lag *lag = &b->lag;
    uint64_t sweep = lag->sweeps++;
    if (sweep % ROUND_SWEEPS == 0) {
        bounds_announce(b, sweep % REPEAT_SWEEPS == 0);
        lag->round = lag->round != NULL ? lag->round : round_new();
    }
    if (lag->round != NULL) {
        continue_round(b, lag->round);
    }
}

void lag_close(struct lag *lag)
{
    for (size_t i = 0; i < lag->n_series; i++) {
        metric_release(lag->series[i]);
    }
    metric_release(lag->omitted);
    free(lag->round);
    *lag = (struct lag){0};
}
