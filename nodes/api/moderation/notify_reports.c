#include "nodes/api/moderation/notify_reports.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "nodes/api/record.h"

#define CONTENT_MAX   16384
#define HOUR_MS       3600000
#define SLICE_RECORDS 256
#define PAUSE_US      2000

/* --- Records --- */

static void hash_text(const char *text, const uint8_t *key, size_t key_len,
                      char out[REPORT_ID_SIZE])
{
    uint8_t hash[crypto_generichash_BYTES];
    crypto_generichash(hash, sizeof(hash), (const uint8_t *)text, strlen(text), key, key_len);
    (void)sodium_bin2hex(out, REPORT_ID_SIZE, hash, (REPORT_ID_SIZE - 1) / 2);
}

void report_id(const struct report *r, char ret_id[REPORT_ID_SIZE])
{
    char text[2 * NAME_LEN_MAX + 32];
    (void)snprintf(text, sizeof(text), "%s|%s|%" PRId64, r->channel, r->user, r->offset);
    hash_text(text, NULL, 0, ret_id);
}

/* The name of a user's records shows nobody who it is. */
static void reporter_of(const struct api *api, const char *user, char ret[REPORT_ID_SIZE])
{
    hash_text(user, api->seal.key, sizeof(api->seal.key), ret);
}

bool report_read(const struct api *api, const Weir__PrivateRecord *record,
                 struct report *ret_report)
{
    const char *channel = NULL, *user = NULL, *text = NULL, *reason = NULL, *by = NULL;
    json_int_t offset = 0;
    struct bytes out;
    bytes_init(&out, CONTENT_MAX);
    const ProtobufCBinaryData *content = &record->report->content;
    json_t *json = seal_open(&api->seal, content->data, content->len, &out)
                       ? json_loads((const char *)out.data, 0, NULL)
                       : NULL;
    bool good = json != NULL && json_unpack(json, "{s:s, s:s, s:I, s:s, s:s, s:s}", "channel",
                                            &channel, "user", &user, "offset", &offset, "text",
                                            &text, "reason", &reason, "by", &by) == 0;
    if (good) {
        struct report *r = ret_report;
        *r = (struct report){.offset = offset, .created_ms = record->report->created_ms};
        (void)snprintf(r->channel, sizeof(r->channel), "%s", channel);
        (void)snprintf(r->user, sizeof(r->user), "%s", user);
        (void)snprintf(r->text, sizeof(r->text), "%s", text);
        (void)snprintf(r->reason, sizeof(r->reason), "%s", reason);
        (void)snprintf(r->by, sizeof(r->by), "%s", by);
        report_id(r, r->id);
    }
    json_decref(json);
    bytes_close(&out);
    return good;
}

/* `report` NULL: erases the record. */
static int put_record(struct api *api, const char *name, const struct report *report,
                      api_record_cb cb, void *data)
{
    struct bytes sealed;
    Weir__PrivateReport m = WEIR__PRIVATE_REPORT__INIT;
    Weir__PrivateRecord r = WEIR__PRIVATE_RECORD__INIT;
    bytes_init(&sealed, CONTENT_MAX);
    if (report != NULL) {
        json_t *json = json_pack("{s:s, s:s, s:I, s:s, s:s, s:s}", "channel", report->channel,
                                 "user", report->user, "offset", (json_int_t)report->offset, "text",
                                 report->text, "reason", report->reason, "by", report->by);
        char *text = json != NULL ? json_dumps(json, JSON_COMPACT) : NULL;
        json_decref(json);
        if (text == NULL) {
            return WEIR_ENOMEM;
        }
        seal_put(&api->seal, text, strlen(text), &sealed);
        free(text);
        m.created_ms = report->created_ms;
    }
    m.content.data = sealed.data;
    m.content.len = sealed.len;
    r.name = message_text(name);
    r.body_case = WEIR__PRIVATE_RECORD__BODY_REPORT;
    r.report = &m;
    int rc = bytes_error(&sealed);
    rc = rc == 0 ? api_record_private(api, &r, cb, data) : rc;
    bytes_close(&sealed);
    return rc;
}

int report_put(struct api *api, const struct report *report,
               void (*cb)(void *data, int status, enum verdict verdict), void *data)
{
    char name[PRIVATE_NAME_MAX + 1], reporter[REPORT_ID_SIZE];
    reporter_of(api, report->by, reporter);
    (void)snprintf(name, sizeof(name), "%s.%s", reporter, report->id);
    return put_record(api, name, report, cb, data);
}

struct count {
    const char *id;
    int64_t since_ms;
    unsigned n;
};

static int count_one(void *data, const Weir__PrivateRecord *record)
{
    struct count *c = data;
    c->n += record->report->created_ms > c->since_ms;
    return strcmp(record->name + REPORT_ID_SIZE, c->id) == 0 ? WEIR_EEXISTS : 0;
}

int report_allowed(struct api *api, const struct report *report)
{
    char reporter[REPORT_ID_SIZE];
    struct count c = {.id = report->id, .since_ms = report->created_ms - HOUR_MS};
    reporter_of(api, report->by, reporter);
    int rc = private_each_of(api->node->views, WEIR__PRIVATE_RECORD__BODY_REPORT, reporter,
                             count_one, &c);
    return rc == 0 && c.n >= REPORTS_PER_HOUR ? WEIR_EBUSY : rc;
}

/* --- Changing many: a walk over all reports, in slices --- */

struct sweep {
    struct api *api;
    struct env_timer timer;
    struct private_place place;
    char id[REPORT_ID_SIZE], user[NAME_LEN_MAX + 1]; /* one of them */
    char name[PRIVATE_NAME_MAX + 1];                 /* the record to change */
    struct report changed;
    bool erases;
    unsigned n;
    reports_cb cb;
    void (*user_cb)(void *data, int status);
    void *data;
};

static void sweep_end(struct sweep *s, int status)
{
    struct api *api = s->api;
    if (s->cb != NULL) {
        s->cb(s->data, status, s->n);
    } else {
        s->user_cb(s->data, status);
    }
    env_timer_close(&s->timer);
    free(s);
    api->n_pending--;
    api_maybe_stopped(api);
}

static int sweep_one(void *data, const Weir__PrivateRecord *record)
{
    struct sweep *s = data;
    if (!report_read(s->api, record, &s->changed)) {
        return 0;
    }
    bool by_user = s->user[0] != '\0' && strcmp(s->changed.by, s->user) == 0;
    s->erases = s->user[0] != '\0' ? strcmp(s->changed.user, s->user) == 0
                                   : strcmp(s->changed.id, s->id) == 0;
    if (!s->erases && !by_user) {
        return 0;
    }
    s->changed.by[0] = '\0';
    (void)snprintf(s->name, sizeof(s->name), "%s", record->name);
    return 2;
}

static void on_sweep(struct env_timer *timer);

static void on_changed(void *data, int status, enum verdict verdict)
{
    struct sweep *s = data;
    (void)verdict;
    s->n += s->erases;
    if (status != 0) {
        sweep_end(s, status);
    } else {
        env_timer_start(&s->timer, 0, on_sweep);
    }
}

static void on_sweep(struct env_timer *timer)
{
    struct sweep *s = timer->data;
    int rc = private_slice(s->api->node->views, WEIR__PRIVATE_RECORD__BODY_REPORT, &s->place,
                           SLICE_RECORDS, sweep_one, s);
    if (rc == 2) {
        rc = put_record(s->api, s->name, s->erases ? NULL : &s->changed, on_changed, s);
    } else if (rc == 1) {
        env_timer_start(timer, PAUSE_US, on_sweep);
        return;
    } else {
        sweep_end(s, rc);
        return;
    }
    if (rc != 0) {
        sweep_end(s, rc);
    }
}

static struct sweep *sweep_new(struct api *api, void *data)
{
    struct sweep *s = api->stopping ? NULL : calloc(1, sizeof(*s));
    if (s == NULL || env_timer_init(api->node->env, &s->timer) != 0) {
        free(s);
        return NULL;
    }
    s->api = api;
    s->data = data;
    s->timer.data = s;
    api->n_pending++;
    env_timer_start(&s->timer, 0, on_sweep);
    return s;
}

void reports_handled(struct api *api, const char *id, reports_cb cb, void *data)
{
    struct sweep *s = sweep_new(api, data);
    if (s == NULL) {
        cb(data, WEIR_EBUSY, 0);
        return;
    }
    s->cb = cb;
    (void)snprintf(s->id, sizeof(s->id), "%s", id);
}

void reports_forget(struct api *api, const char *user, void (*cb)(void *data, int status),
                    void *data)
{
    struct sweep *s = sweep_new(api, data);
    if (s == NULL) {
        cb(data, WEIR_EBUSY);
        return;
    }
    s->user_cb = cb;
    (void)snprintf(s->user, sizeof(s->user), "%s", user);
}
