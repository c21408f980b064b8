#include "nodes/program/local_backups.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/env_call.h"
#include "base/logging.h"
#include "base/system/call_keys.h"
#include "base/system/files.h"
#include "config/records_only.h"
#include "log/batch.h"
#include "net/json/text.h"
#include "nodes/bootstrap/folder.h"
#include "nodes/services/backups/reports.h"
#include "proto/messages.h"

#define REPORTS_PATH     "/internal/backups/"
#define REPORT_BYTES_MAX 8192
#define FILE_BYTES_MAX   ((size_t)BACKUP_REPORTS_MAX * REPORT_BYTES_MAX)

struct local_backups {
    const struct node *node;
    Weir__PrivateRecord *records[BACKUP_REPORTS_MAX]; /* the newest one last */
    struct backup_reports reports;
    struct backup_gauge *gauge;
    bool is_saving, is_unsaved;
    struct env_call saving;
    struct bytes content; /* these two belong to the io thread while it saves */
    struct error why;
    void (*stopped)(void *data); /* NULL: it runs */
    void *stopped_data;
};

/* --- The list --- */

static Weir__PrivateRecord *find(const struct local_backups *b, const char *name)
{
    for (size_t i = 0; i < b->reports.n; i++) {
        if (strcmp(b->records[i]->name, name) == 0) {
            return b->records[i];
        }
    }
    return NULL;
}

/* NULL is allowed. */
static void drop(struct local_backups *b, Weir__PrivateRecord *record)
{
    size_t kept = 0;
    for (size_t i = 0; i < b->reports.n; i++) {
        if (b->records[i] != record) {
            b->records[kept++] = b->records[i];
        }
    }
    b->reports.n = kept;
    weir__private_record__free_unpacked(record, NULL);
}

/* False: it is no report, or memory is short. */
static bool add_packed(struct local_backups *b, const uint8_t *value, size_t len)
{
    Weir__PrivateRecord *record = weir__private_record__unpack(NULL, len, value);
    if (record == NULL || record->body_case != PRIVATE_BODY(BACKUP) ||
        strlen(record->name) > PRIVATE_NAME_MAX) {
        weir__private_record__free_unpacked(record, NULL);
        return false;
    }
    drop(b, find(b, record->name));
    if (b->reports.n == BACKUP_REPORTS_MAX) {
        drop(b, b->records[0]);
    }
    assert(b->reports.n < BACKUP_REPORTS_MAX);
    b->records[b->reports.n++] = record;
    return true;
}

static void free_all(struct local_backups *b)
{
    assert(!b->is_saving);
    for (size_t i = 0; i < b->reports.n; i++) {
        weir__private_record__free_unpacked(b->records[i], NULL);
    }
    backup_gauge_free(b->gauge);
    bytes_close(&b->content);
    free(b);
}

/* --- The file --- */

static void load(struct local_backups *b)
{
    char path[FOLDER_PATH_SIZE];
    struct batch_info info;
    struct batch_iter it;
    struct batch_record record;
    folder_path(path, b->node->config->data_dir, FOLDER_BACKUP_REPORTS);
    int rc = file_read_whole(b->node->env, path, &b->content, &b->why);
    if (rc == WEIR_ENOTFOUND) {
        return;
    }
    if (rc != 0 || batch_check(b->content.data, b->content.len, &info, &b->why) != 0 ||
        batch_iter_init(&it, b->content.data, b->content.len, &b->why) != 0) {
        log_warn("backup_reports_not_read", "reason=" LOG_Q, b->why.text);
        return;
    }
    while (batch_iter_next(&it, &record, NULL) == 1 && record.value_len > 0) {
        (void)add_packed(b, record.value, (size_t)record.value_len);
    }
}

static bool encode(struct local_backups *b)
{
    struct batch_builder batch;
    uint8_t value[REPORT_BYTES_MAX];
    bytes_reset(&b->content);
    batch_begin(&batch, &b->content, 0);
    for (size_t i = 0; i < b->reports.n; i++) {
        if (weir__private_record__get_packed_size(b->records[i]) <= sizeof(value)) {
            batch_add(&batch, 0, NULL, 0, value, weir__private_record__pack(b->records[i], value));
        }
    }
    return batch_finish(&batch) > 0;
}

static int write_file(struct env_call *call)
{
    struct local_backups *b = call->data;
    char path[FOLDER_PATH_SIZE];
    folder_path(path, b->node->config->data_dir, FOLDER_BACKUP_REPORTS);
    return file_replace(b->node->env, path, b->content.data, b->content.len, &b->why);
}

static void save(struct local_backups *b);

static void on_saved(struct env_call *call, int status)
{
    struct local_backups *b = call->data;
    b->is_saving = false;
    if (status != 0) {
        log_warn("backup_reports_not_written", "reason=" LOG_Q, b->why.text);
    }
    if (b->is_unsaved) {
        save(b);
    }
    if (b->stopped != NULL) {
        local_backups_stop(b, b->stopped, b->stopped_data);
    }
}

static void save(struct local_backups *b)
{
    b->is_unsaved = b->is_saving;
    if (b->is_saving || !encode(b)) {
        return;
    }
    b->is_saving = true;
    b->saving = (struct env_call){.data = b};
    env_call_start(b->node->env, call_key_slow(0), &b->saving, write_file, on_saved);
}

/* --- Requests --- */

static void mark_failing(struct local_backups *b, const char *target)
{
    char name[PRIVATE_NAME_MAX + 1];
    Weir__PrivateRecord *record =
        backup_find_by_target(&b->reports, target, name) ? find(b, name) : NULL;
    if (record != NULL) {
        record->backup->failing = true;
        record->backup->reported_ms = env_wall_ms(b->node->env);
    }
}

static int take_report(struct local_backups *b, const char *name, const json_t *report)
{
    Weir__PrivateRecord record = WEIR__PRIVATE_RECORD__INIT;
    Weir__PrivateBackup m = WEIR__PRIVATE_BACKUP__INIT;
    uint8_t value[REPORT_BYTES_MAX];
    const char *target = json_string_value(json_object_get(report, "target"));
    if (target == NULL || strlen(target) > BACKUP_TARGET_MAX) {
        return WEIR_EINVAL;
    }
    if (strcmp(name, "failing") == 0) {
        mark_failing(b, target);
        return 0;
    }
    if (node_id_parse(name) == 0 || strchr(name, '/') != NULL) {
        return WEIR_EINVAL;
    }
    m.target = message_text(target);
    backup_report_read_times(report, env_wall_ms(b->node->env), &m);
    backup_report_read_health(report, find(b, name), &m);
    record.name = message_text(name);
    record.body_case = PRIVATE_BODY(BACKUP);
    record.backup = &m;
    assert(weir__private_record__get_packed_size(&record) <= sizeof(value));
    return add_packed(b, value, weir__private_record__pack(&record, value)) ? 0 : WEIR_ENOMEM;
}

static bool admit(void *data, struct http_exchange *ex)
{
    const struct local_backups *b = data;
    return node_authorised(b->node, ex);
}

static void put_report(void *data, struct http_exchange *ex)
{
    struct local_backups *b = data;
    size_t len = 0;
    if (!admit(b, ex)) {
        return;
    }
    const uint8_t *text = http_request_body(ex, &len);
    json_t *report = json_loadb((const char *)text, len, 0, NULL);
    int rc = take_report(b, http_path(ex) + strlen(REPORTS_PATH), report);
    json_decref(report);
    if (rc != 0) {
        http_respond_text(ex, node_http_status(rc), "%s",
                          rc == WEIR_EINVAL ? "this is no report of `weir backup run`"
                                            : error_name(rc));
        return;
    }
    save(b);
    http_respond_json(ex, 200, "{}");
}

static void get_backups(void *data, struct http_exchange *ex)
{
    struct local_backups *b = data;
    json_t *list = NULL;
    if (!admit(b, ex)) {
        return;
    }
    int rc = backup_list_json(&b->reports, env_wall_ms(b->node->env), &list);
    char *text = rc == 0 ? json_to_text(list, JSON_COMPACT) : NULL;
    json_decref(list);
    if (text == NULL) {
        http_respond_text(ex, 500, "out of memory");
        return;
    }
    http_respond_json(ex, 200, text);
    free(text);
}

/* --- Start and end --- */

int local_backups_start(struct node *node, void **ret_state, struct error *err)
{
    if (!config_is_records_only(node->config) || (node->config->roles & CONFIG_ROLE_API) != 0) {
        *ret_state = NULL;
        return 0;
    }
    struct local_backups *b = calloc(1, sizeof(*b));
    if (b == NULL) {
        return error_set(err, WEIR_ENOMEM, "no memory for the reports of backups");
    }
    const struct http_route routes[] = {
        {.method = "GET", .path = "/api/admin/backups", .handler = get_backups, .data = b},
        {.method = "PUT",
         .path = REPORTS_PATH,
         .prefix = true,
         .body_max = REPORT_BYTES_MAX,
         .admit = admit,
         .handler = put_report,
         .data = b},
    };
    b->node = node;
    b->reports.list = b->records;
    bytes_init(&b->content, FILE_BYTES_MAX);
    load(b);
    int rc = backup_gauge_new(node, &b->reports, &b->gauge, err);
    if (rc == 0) {
        rc = node_routes(node, routes, sizeof(routes) / sizeof(routes[0]), err);
    }
    if (rc != 0) {
        free_all(b);
        return rc;
    }
    *ret_state = b;
    return 0;
}

void local_backups_stop(void *state, void (*cb)(void *data), void *data)
{
    struct local_backups *b = state;
    if (b != NULL && b->is_saving) {
        b->stopped = cb;
        b->stopped_data = data;
        return;
    }
    if (b != NULL) {
        free_all(b);
    }
    cb(data);
}
