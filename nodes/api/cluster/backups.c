/* A site stores the reports of `weir backup run` in the topic `private`. */
#include "nodes/api/cluster/backups.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "nodes/api/request.h"
#include "nodes/services/backups/reports.h"

#define FORGET_MS (30 * BACKUP_HOLD_MS) /* a backup that another one has replaced */

bool backup_require_own(struct api_request *req)
{
    const char *id = api_header(req, BACKUP_CLUSTER_HEADER);
    uint64_t own = backup_reports_of(req->node).cluster_id;
    if (id != NULL && own != 0 && strtoull(id, NULL, 16) != own) {
        api_error(req, 403, "forbidden", "this node is of another cluster than the backup");
        return false;
    }
    return true;
}

/* --- Reports --- */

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

static bool forget_oldest(struct api_request *req)
{
    struct oldest oldest = {0};
    int rc = private_each(req->views, PRIVATE_BODY(BACKUP), find_oldest, &oldest);
    if (rc == 0 && oldest.n > 1 &&
        (oldest.n > BACKUP_REPORTS_MAX || oldest.reported_ms < api_now_ms(req) - FORGET_MS)) {
        return api_erase_private(req, PRIVATE_BODY(BACKUP), oldest.name);
    }
    return true;
}

static void store_report(struct api_request *req)
{
    Weir__PrivateBackup m = WEIR__PRIVATE_BACKUP__INIT;
    Weir__BackupOffsets *copied[CONFIG_TOPICS_MAX];
    json_t *topics = json_object_get(req->body, "copied"), *list = NULL;
    const char *topic = NULL;
    m.target = message_text(api_text_or(req, "target", NULL));
    m.media = api_flag(req, "media", false);
    backup_report_read_times(req->body, api_now_ms(req), &m);
    m.copied = copied;
    if (views_support(req->views, VIEW_PRIVATE, req->id, VIEW_RULES_10)) {
        m.cluster_id = backup_reports_of(req->node).cluster_id;
        backup_report_read_health(req->body, api_private(req, PRIVATE_BODY(BACKUP), req->id), &m);
    }
    if (node_id_parse(req->id) == 0 || strlen(m.target) > BACKUP_TARGET_MAX ||
        !json_is_object(topics) || json_object_size(topics) > CONFIG_TOPICS_MAX) {
        api_error(req, 400, "malformed", "this is no report of `weir backup run`");
        return;
    }
    json_object_foreach(topics, topic, list)
    {
        copied[m.n_copied++] = offsets_of(req, topic, list);
    }
    if (api_require_rules(req, VIEW_PRIVATE, req->id, VIEW_RULES_9) &&
        api_submit(req, "backup", VIEW_PRIVATE, req->id, &m.base, 0) && forget_oldest(req)) {
        api_reply(req, 200, json_object());
    }
}

/* Marks the last report of that target. */
static void store_failure(struct api_request *req)
{
    const struct backup_reports reports = backup_reports_of(req->node);
    char name[PRIVATE_NAME_MAX + 1];
    bool is_known = backup_find_by_target(&reports, api_text_or(req, "target", NULL), name);
    Weir__PrivateRecord *record = is_known ? api_private(req, PRIVATE_BODY(BACKUP), name) : NULL;
    if (record != NULL) {
        record->backup->failing = true;
        record->backup->reported_ms = api_now_ms(req);
        if (!api_require_rules(req, VIEW_PRIVATE, record->name, VIEW_RULES_10) ||
            !api_submit(req, "backup", VIEW_PRIVATE, record->name, &record->backup->base, 0)) {
            return;
        }
    }
    api_reply(req, 200, json_object());
}

/* With many partitions, a report is longer than other bodies may be. */
static void put_report(struct api_request *req)
{
    if (!backup_require_own(req)) {
        return;
    }
    api_parse_body(req);
    if (req->answered) {
        return;
    }
    if (strcmp(req->id, "failing") == 0) {
        store_failure(req);
    } else {
        store_report(req);
    }
}

static void get_backups(struct api_request *req)
{
    const struct backup_reports reports = backup_reports_of(req->node);
    json_t *list = NULL;
    int rc = backup_list_json(&reports, api_now_ms(req), &list);
    api_reply_query(req, rc, "backups", list);
}

const struct endpoint api_backups[] = {
    API_ROW("GET", "/api/admin/backups", API_OPERATOR, AT_ANY, UNCACHED, get_backups, NULL,
            "BackupList", "the age of the newest backup, and the progress of each one"),
    API_ROW("PUT", "/internal/backups/ID", API_OPERATOR, AT_ANY, NO_PURGE, put_report,
            TAKES(SMALL_FILE("the report", "*/*"), HIDDEN("target", STRING), HIDDEN("media", FLAG)),
            "{}", "stores the progress of `weir backup run`"),
    {0},
};
