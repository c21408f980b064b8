/* Metrics, rendered in the Prometheus text format (version 0.0.4). Names:
 * weir_<area>_<what>_<unit|total>. Registration takes a lock and may be done on any thread;
 * updating is a relaxed atomic operation. Only released gauges are freed. */
#ifndef BASE_METRICS_H
#define BASE_METRICS_H

#include <stdatomic.h>
#include <stdint.h>

#include "base/bytes.h"

struct metric {
    _Atomic int64_t value;
};

#define METRIC_BUCKETS 24
/* Powers of two of a microsecond: bucket k counts values in (2^(k-1), 2^k] us. Rendered, as
 * Prometheus does, cumulatively and in seconds: the name ends in _seconds. */
struct metric_histogram {
    _Atomic uint64_t bucket[METRIC_BUCKETS];
    _Atomic uint64_t count, sum_us;
};

/* `labels` is the text between the braces ("topic=\"chat\"") or "". The same name and labels return
 * the same metric. Never NULL: without memory, the series is not rendered, and its value means
 * nothing. */
struct metric *metric_counter(const char *name, const char *labels, const char *help);
struct metric *metric_gauge(const char *name, const char *labels, const char *help);
struct metric_histogram *metric_histogram(const char *name, const char *labels, const char *help);
/* Undoes one metric_gauge. The series ends when all are undone. NULL is allowed. */
void metric_release(struct metric *gauge);
/* A counter to which milliseconds are added. It is rendered in seconds. */
struct metric *metric_time_counter(const char *name, const char *labels, const char *help);

/* A counter must exist before its first event: Prometheus sees no increase in a series that begins
 * at 1. Register it when its role starts, or with these macros at file scope, before main().
 *
 *     METRIC_STATIC(counter, resets, "weir_resets_total", "Resets.");
 *     METRIC_STATIC_ARRAY(counter, mails, "weir_mails_total", "Mails.",
 *                         [SENT] = "result=\"sent\"", [REFUSED] = "result=\"refused\"");
 *
 * `kind` is counter, time_counter, gauge or histogram. */
#define METRIC_STATIC(kind, variable, name, help)                                                  \
    static __typeof__(metric_##kind("", "", "")) variable;                                         \
    __attribute__((constructor)) static void register_##variable(void)                             \
    {                                                                                              \
        (variable) = metric_##kind(name, "", help);                                                \
    }                                                                                              \
    _Static_assert(sizeof(help) > 1, "a metric needs a description")
#define METRIC_STATIC_ARRAY(kind, variable, name, help, ...)                                       \
    static const char *const variable##_labels[] = {__VA_ARGS__};                                  \
    static __typeof__(metric_##kind("", "", ""))(                                                  \
        variable)[sizeof(variable##_labels) / sizeof(char *)];                                     \
    __attribute__((constructor)) static void register_##variable(void)                             \
    {                                                                                              \
        for (size_t i = 0; i < sizeof(variable##_labels) / sizeof(char *); i++) {                  \
            (variable)[i] = metric_##kind(name, variable##_labels[i], help);                       \
        }                                                                                          \
    }                                                                                              \
    _Static_assert(sizeof(help) > 1, "a metric needs a description")

static inline void metric_add(struct metric *m, int64_t n)
{
    atomic_fetch_add_explicit(&m->value, n, memory_order_relaxed);
}
static inline void metric_set(struct metric *m, int64_t v)
{
    atomic_store_explicit(&m->value, v, memory_order_relaxed);
}
static inline int64_t metric_value(const struct metric *m)
{
    return atomic_load_explicit(&m->value, memory_order_relaxed);
}
void metric_observe_us(struct metric_histogram *h, uint64_t us);
void metrics_render(struct bytes *out);

#endif
