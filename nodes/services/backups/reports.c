#include "nodes/services/backups/reports.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/metrics.h"
#include "clients/log/binding.h"

#define GAUGE_US 1000000U

struct backup_reports backup_reports_of(const struct node *node)
{
    const uint64_t cluster_id = node->client != NULL ? client_binding(node->client)->id : 0;
    return (struct backup_reports){.views = node->views, .cluster_id = cluster_id};
}

/* --- Reports --- */

static uint32_t count_of(const json_t *report, const char *name)
{
    json_int_t n = json_integer_value(json_object_get(report, name));
    return (uint32_t)MIN(MAX(n, 0), UINT32_MAX);
}

/* 0: the member is absent. */
static int64_t time_of(const json_t *report, const char *age_name, int64_t now_ms)
{
    const json_t *age = json_object_get(report, age_name);
    if (!json_is_integer(age)) {
        return 0;
    }
    return now_ms - MIN(MAX(json_integer_value(age), 0), now_ms - 1);
}

void backup_report_read_times(const json_t *report, int64_t now_ms, Weir__PrivateBackup *m)
{
    m->reported_ms = now_ms;
    m->started_ms = time_of(report, "started_age_ms", now_ms);
    m->complete_ms = time_of(report, "complete_age_ms", now_ms);
    m->media_ms = time_of(report, "media_age_ms", now_ms);
}

void backup_report_read_health(const json_t *report, const Weir__PrivateRecord *last,
                               Weir__PrivateBackup *m)
{
    const json_t *failing = json_object_get(report, "failing");
    const json_t *on_node_disk = json_object_get(report, "on_node_disk");
    m->interval_ms = count_of(report, "interval_ms");
    m->missing_files = count_of(report, "missing_files");
    m->on_node_disk = json_is_true(on_node_disk);
    m->failing = json_is_true(failing);
    if (json_is_null(failing) && last != NULL) { /* the writer's first pass has not ended yet */
        m->failing = last->backup->failing;
    }
}

struct search {
    const char *target;
    int64_t reported_ms;
    char name[PRIVATE_NAME_MAX + 1];
};

static int find_by_target(void *data, const Weir__PrivateRecord *record)
{
    struct search *s = data;
    if (strcmp(record->backup->target, s->target) == 0 &&
        record->backup->reported_ms > s->reported_ms) {
        s->reported_ms = record->backup->reported_ms;
        (void)snprintf(s->name, sizeof(s->name), "%s", record->name);
    }
    return 0;
}

bool backup_find_by_target(const struct backup_reports *reports, const char *target,
                           char ret_name[PRIVATE_NAME_MAX + 1])
{
    struct search s = {.target = target};
    (void)backup_each(reports, find_by_target, &s);
    memcpy(ret_name, s.name, sizeof(s.name));
    return s.reported_ms != 0;
}

/* --- The list --- */

static json_t *time_json(int64_t ms)
{
    return ms != 0 ? json_integer(ms) : json_null();
}

static json_t *age_json(int64_t ms, int64_t now_ms)
{
    return ms != 0 ? json_integer(MAX(now_ms - ms, 0)) : json_null();
}

struct listing {
    json_t *rows;
    struct backup_summary summary;
    int64_t now_ms;
};

static int add_row(void *data, const Weir__PrivateRecord *record)
{
    const struct listing *l = data;
    const Weir__PrivateBackup *b = record->backup;
    json_t *row =
        json_pack("{s:s, s:s, s:I, s:o, s:b, s:o}", "id", record->name, "target", b->target,
                  "reported_ms", (json_int_t)b->reported_ms, "complete_ms",
                  time_json(b->complete_ms), "media", b->media, "media_ms", time_json(b->media_ms));
    json_t *health = json_pack(
        "{s:b, s:I, s:I, s:b, s:b}", "in_use", backup_is_in_use(b, &l->summary, l->now_ms),
        "interval_ms", (json_int_t)b->interval_ms, "missing_files", (json_int_t)b->missing_files,
        "on_node_disk", b->on_node_disk, "failing", b->failing);
    int rc = json_object_update_new(row, health);
    return json_array_append_new(l->rows, row) == 0 && rc == 0 ? 0 : WEIR_ENOMEM;
}

int backup_list_json(const struct backup_reports *reports, int64_t now_ms, json_t **ret_list)
{
    struct listing l = {.rows = json_array(), .now_ms = now_ms};
    int rc = backup_summarize(reports, now_ms, &l.summary);
    if (rc == 0) {
        rc = backup_each(reports, add_row, &l);
    }
    if (rc != 0) {
        json_decref(l.rows);
        return rc;
    }
    *ret_list =
        json_pack("{s:o, s:o}", "age_ms", age_json(l.summary.newest_ms, now_ms), "backups", l.rows);
    return *ret_list != NULL ? 0 : WEIR_ENOMEM;
}

/* --- Metrics --- */

struct backup_gauge {
    const struct node *node;
    const struct backup_reports *reports;
    struct env_timer timer;
    struct metric *age, *media_age, *missing, *failing;
};

static int64_t age_seconds(int64_t ms, int64_t now_ms)
{
    return ms != 0 ? MAX(now_ms - ms, 0) / 1000 : -1;
}

static void on_gauge_timer(struct env_timer *timer)
{
    const struct backup_gauge *g = timer->data;
    const int64_t now_ms = env_wall_ms(g->node->env);
    struct backup_summary summary;
    const struct backup_reports reports =
        g->reports != NULL ? *g->reports : backup_reports_of(g->node);
    if (backup_summarize(&reports, now_ms, &summary) == 0) {
        metric_set(g->age, age_seconds(summary.newest_ms, now_ms));
        metric_set(g->media_age, age_seconds(summary.media_ms, now_ms));
        metric_set(g->missing, (int64_t)summary.missing_files);
        metric_set(g->failing, summary.n_failing);
    }
    env_timer_start_aligned(timer, GAUGE_US, on_gauge_timer);
}

int backup_gauge_new(const struct node *node, const struct backup_reports *reports,
                     struct backup_gauge **ret_gauge, struct error *err)
{
    struct backup_gauge *g = calloc(1, sizeof(*g));
    if (g == NULL || env_timer_init(node->env, &g->timer) != 0) {
        free(g);
        return error_set(err, WEIR_ENOMEM, "no memory for the metrics of backups");
    }
    g->node = node;
    g->reports = reports;
    g->timer.data = g;
    g->age = metric_gauge("weir_backup_age_seconds", "",
                          "Age of the newest complete backup; -1: there is none.");
    g->media_age = metric_gauge("weir_backup_media_age_seconds", "",
                                "Age of the video in the backup; -1: no backup copies video.");
    g->missing = metric_gauge("weir_backup_missing_files", "",
                              "Files that backups have lost, and have not copied again.");
    g->failing = metric_gauge("weir_backup_failing", "", "Backups whose last pass has failed.");
    metric_set(g->age, -1);
    metric_set(g->media_age, -1);
    env_timer_start_aligned(&g->timer, GAUGE_US, on_gauge_timer);
    *ret_gauge = g;
    return 0;
}

void backup_gauge_free(struct backup_gauge *gauge)
{
    if (gauge != NULL) {
        env_timer_close(&gauge->timer);
        free(gauge);
    }
}
