/* The reports of `weir backup run`, and what operators see of them. A report has ages instead of
 * times, so the clock of the backup's machine does not matter. */
#include "nodes/api/cluster/backups.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/metrics.h"
#include "nodes/api/request.h"
#include "views/backup.h"

#define GAUGE_US    1000000u
#define FORGET_MS   (30 * BACKUP_HOLD_MS) /* a backup that another one has replaced */
#define TARGET_MAX  600
#define REPORTS_MAX 64

/* --- Reports --- */

/* 0: the member is absent. */
static int64_t time_of(const json_t *report, const char *age_name, int64_t now_ms)
{
    const json_t *age = json_object_get(report, age_name);
    if (!json_is_integer(age)) {
        return 0;
    }
    return now_ms - MIN(MAX(json_integer_value(age), 0), now_ms - 1);
}

/* NULL: the request is answered. */
static Weir__BackupOffsets *offsets_of(struct api_request *req, const char *topic,
                                       const json_t *list)
{
    size_t n = json_array_size(list);
    Weir__BackupOffsets *offsets = api_alloc(req, sizeof(*offsets));
    int64_t *next = api_alloc(req, (n + 1) * sizeof(*next));
    if (offsets == NULL || next == NULL) {
        return NULL;
    }
    weir__backup_offsets__init(offsets);
    offsets->topic = message_text(topic);
    offsets->next = next;
    offsets->n_next = n;
    for (size_t i = 0; i < n; i++) {
        next[i] = MAX(json_integer_value(json_array_get(list, i)), 0);
    }
    return offsets;
}

struct oldest {
    unsigned n;
    int64_t reported_ms;
    char name[PRIVATE_NAME_MAX + 1];
};

static int find_oldest(void *data, const Weir__PrivateRecord *record)
{
    struct oldest *oldest = data;
    if (oldest->n++ == 0 || record->backup->reported_ms < oldest->reported_ms) {
        oldest->reported_ms = record->backup->reported_ms;
        (void)snprintf(oldest->name, sizeof(oldest->name), "%s", record->name);
    }
    return 0;
}

static void forget_oldest(struct api_request *req)
{
    struct oldest oldest = {0};
    int rc = private_each(req->views, PRIVATE_BODY(BACKUP), find_oldest, &oldest);
    if (rc == 0 && oldest.n > 1 &&
        (oldest.n > REPORTS_MAX || oldest.reported_ms < api_now_ms(req) - FORGET_MS)) {
        api_erase_private(req, PRIVATE_BODY(BACKUP), oldest.name);
    }
}

static void store_report(struct api_request *req)
{
    Weir__PrivateBackup m = WEIR__PRIVATE_BACKUP__INIT;
    Weir__BackupOffsets *copied[CONFIG_TOPICS_MAX];
    json_t *topics = json_object_get(req->body, "copied"), *list = NULL;
    const char *topic = NULL;
    m.target = message_text(api_text(req, "target", NULL));
    m.media = api_flag(req, "media", false);
    m.reported_ms = api_now_ms(req);
    m.started_ms = time_of(req->body, "started_age_ms", m.reported_ms);
    m.complete_ms = time_of(req->body, "complete_age_ms", m.reported_ms);
    m.media_ms = time_of(req->body, "media_age_ms", m.reported_ms);
    m.copied = copied;
    if (node_id_parse(req->id) == 0 || strlen(m.target) > TARGET_MAX || !json_is_object(topics) ||
        json_object_size(topics) > CONFIG_TOPICS_MAX) {
        api_error(req, 400, "malformed", "this is no report of `weir backup run`");
        return;
    }
    json_object_foreach(topics, topic, list)
    {
        copied[m.n_copied++] = offsets_of(req, topic, list);
    }
    if (api_require_rules(req, VIEW_PRIVATE, req->id, VIEW_RULES_9)) {
        api_prepare(req, 200, json_object());
        API_STEPS(req, forget_oldest);
        api_submit(req, "backup", VIEW_PRIVATE, req->id, &m.base, 0);
    }
}

/* With many partitions, a report is longer than other bodies may be. */
static void put_report(struct api_request *req)
{
    API_STEPS(req, api_parse_body, store_report);
}

/* --- The list --- */

static json_t *time_json(int64_t ms)
{
    return ms != 0 ? json_integer(ms) : json_null();
}

static int add_row(void *rows, const Weir__PrivateRecord *record)
{
    const Weir__PrivateBackup *b = record->backup;
    json_t *row =
        json_pack("{s:s, s:s, s:I, s:o, s:b, s:o}", "id", record->name, "target", b->target,
                  "reported_ms", (json_int_t)b->reported_ms, "complete_ms",
                  time_json(b->complete_ms), "media", b->media, "media_ms", time_json(b->media_ms));
    return json_array_append_new(rows, row) == 0 ? 0 : WEIR_ENOMEM;
}

static void get_backups(struct api_request *req)
{
    json_t *rows = json_array();
    int64_t newest_ms = 0;
    int rc = private_each(req->views, PRIVATE_BODY(BACKUP), add_row, rows);
    if (rc == 0) {
        rc = backup_newest_ms(req->views, &newest_ms);
    }
    json_t *age = json_null();
    if (newest_ms != 0) {
        age = json_integer(MAX(api_now_ms(req) - newest_ms, 0));
    }
    api_reply_query(req, rc, "backups", json_pack("{s:o, s:o}", "age_ms", age, "backups", rows));
}

const struct endpoint api_backups[] = {
    API_ROW("GET", "/api/admin/backups", API_OPERATOR, get_backups, "",
            "the age of the newest backup, and the progress of each one"),
    API_ROW("PUT", "/internal/backups/ID", API_OPERATOR, put_report, "(the report)",
            "stores the progress of `weir backup run`"),
    {0},
};

/* --- The metric --- */

struct backup_gauge {
    const struct node *node;
    struct env_timer timer;
    struct metric *age;
};

static void on_gauge_timer(struct env_timer *timer)
{
    const struct backup_gauge *g = timer->data;
    int64_t newest_ms = 0;
    if (backup_newest_ms(g->node->views, &newest_ms) == 0) {
        int64_t age_ms = MAX(env_wall_ms(g->node->env) - newest_ms, 0);
        metric_set(g->age, newest_ms != 0 ? age_ms / 1000 : -1);
    }
    env_timer_start_aligned(timer, GAUGE_US, on_gauge_timer);
}

int backup_gauge_new(const struct node *node, struct backup_gauge **ret_gauge, struct error *err)
{
    struct backup_gauge *g = calloc(1, sizeof(*g));
    if (g == NULL || env_timer_init(node->env, &g->timer) != 0) {
        free(g);
        return error_set(err, WEIR_ENOMEM, "api: out of memory");
    }
    g->node = node;
    g->timer.data = g;
    g->age = metric_gauge("weir_backup_age_seconds", "",
                          "Age of the newest complete backup; -1: there is none.");
    metric_set(g->age, -1);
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
