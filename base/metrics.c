#include "base/metrics.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "base/list.h"
#include "base/logging.h"
#include "base/map.h"
#include "base/system/time_gauge.h"

enum kind { COUNTER, TIME_COUNTER, GAUGE, TIME_GAUGE, HISTOGRAM };

/* All metrics of one name, kept together as the format requires. */
struct family {
    struct list link;
    enum kind kind;
    const char *name, *help; /* in `texts` */
    struct list members;
    struct map by_labels;
    char texts[];
};

struct member {
    struct list link;
    struct map_link labels_link;
    struct family *family;
    uint64_t n_users;
    union {
        struct metric metric;
        struct metric_histogram histogram;
    };
    char labels[];
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct list families = {&families, &families};
/* Takes the updates of all series that there was no memory for. It is never rendered. */
static struct member unlisted;

static struct family *family_get(enum kind kind, const char *name, const char *help)
{
    LIST_FOREACH(it, &families)
    {
        struct family *f = list_entry(it, struct family, link);
        if (strcmp(f->name, name) == 0) {
            return f;
        }
    }
    size_t name_size = strlen(name) + 1, help_size = strlen(help) + 1;
    struct family *f = calloc(1, sizeof(*f) + name_size + help_size);
    if (f == NULL) {
        return NULL;
    }
    f->kind = kind;
    f->name = memcpy(f->texts, name, name_size);
    f->help = memcpy(f->texts + name_size, help, help_size);
    list_init(&f->members);
    list_push_back(&families, &f->link);
    return f;
}

static struct member *family_get_member(struct family *f, const char *labels)
{
    uint32_t hash = map_hash_text(labels);
    MAP_FIND(it, &f->by_labels, hash)
    {
        struct member *m = container_of(it, struct member, labels_link);
        if (strcmp(m->labels, labels) == 0) {
            return m;
        }
    }
    size_t labels_size = strlen(labels) + 1;
    struct member *m = calloc(1, sizeof(*m) + labels_size);
    if (m == NULL) {
        return NULL;
    }
    memcpy(m->labels, labels, labels_size);
    m->family = f;
    list_push_back(&f->members, &m->link);
    map_add(&f->by_labels, &m->labels_link, hash);
    return m;
}

static struct member *member_get(enum kind kind, const char *name, const char *labels,
                                 const char *help)
{
    pthread_mutex_lock(&lock);
    struct family *f = family_get(kind, name, help);
    struct member *m = f != NULL ? family_get_member(f, labels) : NULL;
    if (m != NULL) {
        m->n_users++;
    }
    pthread_mutex_unlock(&lock);
    if (m == NULL) {
        log_error("metrics_no_memory", "metric=%s", name);
        return &unlisted;
    }
    return m;
}

struct metric *metric_counter(const char *name, const char *labels, const char *help)
{
    return &member_get(COUNTER, name, labels, help)->metric;
}

struct metric *metric_time_counter(const char *name, const char *labels, const char *help)
{
    return &member_get(TIME_COUNTER, name, labels, help)->metric;
}

struct metric *metric_time_gauge(const char *name, const char *labels, const char *help)
{
    return &member_get(TIME_GAUGE, name, labels, help)->metric;
}

struct metric *metric_gauge(const char *name, const char *labels, const char *help)
{
    return &member_get(GAUGE, name, labels, help)->metric;
}

struct metric_histogram *metric_histogram(const char *name, const char *labels, const char *help)
{
    return &member_get(HISTOGRAM, name, labels, help)->histogram;
}

void metric_release(struct metric *gauge)
{
    if (gauge == NULL || gauge == &unlisted.metric) {
        return;
    }
    struct member *m = container_of(gauge, struct member, metric);
    pthread_mutex_lock(&lock);
    if (--m->n_users == 0) {
        list_remove(&m->link);
        map_remove(&m->family->by_labels, &m->labels_link);
        free(m);
    }
    pthread_mutex_unlock(&lock);
}

void metric_observe_us(struct metric_histogram *h, uint64_t us)
{
    unsigned k = 0;
    while (k < METRIC_BUCKETS && us > (uint64_t)1 << k) {
        k++;
    }
    if (k < METRIC_BUCKETS) { /* beyond the last bucket only the total counts it */
        atomic_fetch_add_explicit(&h->bucket[k], 1, memory_order_relaxed);
    }
    atomic_fetch_add_explicit(&h->count, 1, memory_order_relaxed);
    atomic_fetch_add_explicit(&h->sum_us, us, memory_order_relaxed);
}

static void render_histogram(struct bytes *out, const char *name, const char *labels,
                             struct metric_histogram *h)
{
    const char *comma = labels[0] != '\0' ? "," : "";
    uint64_t total = 0;
    for (unsigned k = 0; k < METRIC_BUCKETS; k++) {
        total += atomic_load_explicit(&h->bucket[k], memory_order_relaxed);
        bytes_printf(out, "%s_bucket{%s%sle=\"%.6f\"} %llu\n", name, labels, comma,
                     (double)((uint64_t)1 << k) / 1e6, (unsigned long long)total);
    }
    uint64_t count = atomic_load_explicit(&h->count, memory_order_relaxed);
    count = count < total ? total : count; /* counted during the loop */
    const char *open = labels[0] != '\0' ? "{" : "", *close = labels[0] != '\0' ? "}" : "";
    bytes_printf(out, "%s_bucket{%s%sle=\"+Inf\"} %llu\n", name, labels, comma,
                 (unsigned long long)count);
    bytes_printf(out, "%s_sum%s%s%s %.6f\n", name, open, labels, close,
                 (double)atomic_load_explicit(&h->sum_us, memory_order_relaxed) / 1e6);
    bytes_printf(out, "%s_count%s%s%s %llu\n", name, open, labels, close,
                 (unsigned long long)count);
}

static void render_member(struct bytes *out, const struct family *f, struct member *m)
{
    if (f->kind == HISTOGRAM) {
        render_histogram(out, f->name, m->labels, &m->histogram);
        return;
    }
    const char *open = m->labels[0] != '\0' ? "{" : "", *close = m->labels[0] != '\0' ? "}" : "";
    long long value = metric_value(&m->metric);
    bytes_printf(out, "%s%s%s%s ", f->name, open, m->labels, close);
    if (f->kind == TIME_COUNTER || f->kind == TIME_GAUGE) {
        bytes_printf(out, "%lld.%03lld\n", value / 1000, value % 1000);
    } else {
        bytes_printf(out, "%lld\n", value);
    }
}

void metrics_render(struct bytes *out)
{
    static const char *const types[] = {[COUNTER] = "counter",
                                        [TIME_COUNTER] = "counter",
                                        [GAUGE] = "gauge",
                                        [TIME_GAUGE] = "gauge",
                                        [HISTOGRAM] = "histogram"};
    pthread_mutex_lock(&lock);
    LIST_FOREACH(it, &families)
    {
        const struct family *f = list_entry(it, struct family, link);
        bytes_printf(out, "# HELP %s %s\n# TYPE %s %s\n", f->name, f->help, f->name,
                     types[f->kind]);
        LIST_FOREACH(jt, &f->members)
        {
            render_member(out, f, list_entry(jt, struct member, link));
        }
    }
    pthread_mutex_unlock(&lock);
}
