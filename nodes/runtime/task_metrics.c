#include "nodes/runtime/task_metrics.h"

#include <assert.h>
#include <stdio.h>
#include <sys/param.h>

#include "base/metrics.h"
#include "nodes/runtime/task_listing.h"
#include "nodes/runtime/task_priv.h"

#define LABELS_SIZE 64
#define NS_PER_S    1000000000

static const char *const result_names[RUN_RESULTS] = {[RUN_DONE] = "done",
                                                      [RUN_FAILED] = "failed",
                                                      [RUN_REFUSED] = "refused",
                                                      [RUN_YIELDED] = "yielded",
                                                      [RUN_CANCELLED] = "cancelled"};

/* All are NULL for a kind without a queue. */
static struct series {
    struct metric *in_phase[TASK_PHASES], *runs[RUN_RESULTS], *failing, *oldest_due;
} series[TASK_KINDS];

static struct metric *phase_gauge(const char *kind, enum task_phase phase)
{
    char labels[LABELS_SIZE];
    (void)snprintf(labels, sizeof(labels), "kind=\"%s\",phase=\"%s\"", kind,
                   task_phase_name(phase));
    return metric_gauge("weir_tasks", labels,
                        "Tasks of this node. Each home of a channel counts its queued tasks.");
}

static struct metric *run_counter(const char *kind, enum task_result result)
{
    char labels[LABELS_SIZE];
    (void)snprintf(labels, sizeof(labels), "kind=\"%s\",result=\"%s\"", kind, result_names[result]);
    return metric_counter(
        "weir_task_runs_total", labels,
        "Runs of tasks on this node: done, failed, refused, yielded or cancelled.");
}

void task_metrics_add_kind(enum task_kind kind)
{
    const char *name = task_kind_names[kind];
    struct series *s = &series[kind];
    assert(name != NULL);
    if (s->failing != NULL) {
        return;
    }
    for (enum task_phase phase = 0; phase < TASK_PHASES; phase++) {
        s->in_phase[phase] = phase_gauge(name, phase);
    }
    for (enum task_result result = 0; result < RUN_RESULTS; result++) {
        s->runs[result] = run_counter(name, result);
    }
    char labels[LABELS_SIZE];
    (void)snprintf(labels, sizeof(labels), "kind=\"%s\"", name);
    s->failing = metric_gauge("weir_tasks_failing", labels,
                              "Tasks of this node that have failed, and are not done yet.");
    s->oldest_due =
        metric_gauge("weir_tasks_oldest_due_seconds", labels,
                     "How long the oldest due task has waited for a place on this node.");
}

void task_metrics_count_run(enum task_kind kind, enum task_result result)
{
    metric_add(series[kind].runs[result], 1);
}

struct figures {
    int64_t in_phase[TASK_PHASES], failing;
    uint64_t oldest_due_ns;
};

static void add_queue(struct figures *f, const struct task_queue *q)
{
    const uint64_t now_ns = env_now_ns(q->node->env);
    MAP_FOREACH(it, &q->tasks)
    {
        const struct task *t = container_of(it, struct task, in_map);
        if (task_is_unchecked(t)) {
            continue;
        }
        f->in_phase[t->phase]++;
        f->failing += task_failures(t) > 0;
        if (t->phase == TASK_READY) {
            f->oldest_due_ns = MAX(f->oldest_due_ns, now_ns - t->entered_ns);
        }
    }
}

void task_metrics_update(const struct node *node)
{
    struct figures figures[TASK_KINDS] = {0};
    LIST_FOREACH(it, task_queues())
    {
        const struct task_queue *q = list_entry(it, struct task_queue, link);
        if (q->node == node) {
            add_queue(&figures[q->work->kind], q);
        }
    }
    for (unsigned kind = 0; kind < TASK_KINDS; kind++) {
        const struct series *s = &series[kind];
        if (s->failing == NULL) {
            continue;
        }
        for (unsigned phase = 0; phase < TASK_PHASES; phase++) {
            metric_set(s->in_phase[phase], figures[kind].in_phase[phase]);
        }
        metric_set(s->failing, figures[kind].failing);
        metric_set(s->oldest_due, (int64_t)(figures[kind].oldest_due_ns / NS_PER_S));
    }
}
