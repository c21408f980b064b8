#include "nodes/api/staff/report_store.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include <sodium.h>
#include <sys/param.h>

#include "base/text/strbuf.h"
#include "nodes/api/owned_list.h"
#include "nodes/runtime/json/build.h"

#define CONTENT_MAX   16384
#define HOUR_MS       3600000
#define SLICE_RECORDS 256

/* --- Records --- */

static void hash_text(const char *text, const uint8_t *key, size_t key_len,
                      char out[REPORT_ID_SIZE])
{
    uint8_t hash[crypto_generichash_BYTES];
    crypto_generichash(hash, sizeof(hash), (const uint8_t *)text, strlen(text), key, key_len);
    (void)sodium_bin2hex(out, REPORT_ID_SIZE, hash, (REPORT_ID_SIZE - 1) / 2);
}

/* A speaker may use a pseudonym, so the reporter must not learn the account. */
static const char *user_for_reporter(const struct report *r)
{
    return r->speaker == 0 ? r->user : "";
}

void report_id(const struct report *r, char ret_id[REPORT_ID_SIZE])
{
    char text[2 * NAME_LEN_MAX + 96];
    struct strbuf b = strbuf_over(text, sizeof(text));
    strbuf_printf(&b, "%s|%s|%" PRId64, r->channel, user_for_reporter(r), r->offset);
    if (r->broadcast != 0 || r->clip != 0) {
        strbuf_printf(&b, "|%" PRIx64 "|%" PRIx64, r->broadcast, r->clip);
    }
    if (r->speaker != 0) {
        strbuf_printf(&b, "|s%" PRIu32, r->speaker);
    }
    hash_text(text, NULL, 0, ret_id);
}

/* The name of a user's records shows nobody who it is. */
static void reporter_of(const struct api *api, const char *user, char ret[REPORT_ID_SIZE])
{
    hash_text(user, api->seal.hash_key, sizeof(api->seal.hash_key), ret);
}

bool report_read(const struct api *api, const Weir__PrivateRecord *record,
                 struct report *ret_report)
{
    const char *channel = NULL, *user = NULL, *text = NULL, *reason = NULL, *by = NULL;
    json_int_t offset = 0;
    json_t *json =
        seal_open_json(&api->seal, record->report->content.data, record->report->content.len);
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
        r->broadcast = (uint64_t)json_integer_value(json_object_get(json, "broadcast"));
        r->clip = (uint64_t)json_integer_value(json_object_get(json, "clip"));
        r->speaker = (uint32_t)json_integer_value(json_object_get(json, "speaker"));
        report_id(r, r->id);
    }
    json_decref(json);
    return good;
}

static void start_put(struct api_request *req, const char *name, const struct report *report)
{
    struct bytes sealed;
    Weir__PrivateReport m = WEIR__PRIVATE_REPORT__INIT;
    bytes_init(&sealed, CONTENT_MAX);
    seal_put_json(
        &req->api->seal,
        JSON_OBJECT(JSON_INT("broadcast", report->broadcast), JSON_INT("clip", report->clip),
                    JSON_TEXT("channel", report->channel), JSON_TEXT("user", report->user),
                    JSON_INT("offset", report->offset), JSON_TEXT("text", report->text),
                    JSON_TEXT("reason", report->reason), JSON_TEXT("by", report->by),
                    JSON_WHEN(report->speaker != 0, JSON_INT("speaker", report->speaker))),
        &sealed);
    m.created_ms = report->created_ms;
    m.content = (ProtobufCBinaryData){sealed.len, sealed.data};
    (void)api_check(req, bytes_error(&sealed), "report");
    api_start_submit(req, "report", VIEW_PRIVATE, name, &m.base, 0);
    bytes_close(&sealed);
}

bool report_put(struct api_request *req, const struct report *report)
{
    char name[PRIVATE_NAME_MAX + 1], reporter[REPORT_ID_SIZE];
    reporter_of(req->api, report->by, reporter);
    (void)snprintf(name, sizeof(name), "%s.%s", reporter, report->id);
    start_put(req, name, report);
    return api_await(req, "record");
}

bool report_put_anonymous(struct api_request *req, const struct report *report)
{
    char name[PRIVATE_NAME_MAX + 1];
    (void)snprintf(name, sizeof(name), "%016" PRIx64 ".%s", env_random_u64(req->node->env),
                   report->id);
    start_put(req, name, report);
    return api_await(req, "record");
}

struct count {
    const char *id;
    int64_t since_ms, oldest_ms;
    unsigned n;
};

static int count_one(void *data, const Weir__PrivateRecord *record)
{
    struct count *c = data;
    const int64_t created_ms = record->report->created_ms;
    if (created_ms > c->since_ms) {
        c->n++;
        c->oldest_ms = MIN(c->oldest_ms, created_ms);
    }
    return strcmp(record->name + REPORT_ID_SIZE, c->id) == 0 ? WEIR_EEXISTS : 0;
}

int report_allowed(struct api *api, const struct report *report, int64_t *ret_wait_ms)
{
    char reporter[REPORT_ID_SIZE];
    struct count c = {.id = report->id,
                      .since_ms = report->created_ms - HOUR_MS,
                      .oldest_ms = report->created_ms};
    reporter_of(api, report->by, reporter);
    int rc = private_each_of(api->node->views, WEIR__PRIVATE_RECORD__BODY_REPORT, reporter,
                             count_one, &c);
    *ret_wait_ms = c.oldest_ms - c.since_ms;
    return rc == 0 && c.n >= REPORTS_PER_HOUR ? WEIR_EBUSY : rc;
}

/* --- Handled ones: a walk over all reports, in slices --- */

struct sweep {
    struct api_request *req;
    unsigned n_erased;
};

static int erase_handled(void *data, const Weir__PrivateRecord *record)
{
    struct sweep *s = data;
    const char *id = strchr(record->name, '.');
    if (id != NULL && strcmp(id + 1, s->req->id) == 0) {
        s->n_erased++;
        api_start_erase_private(s->req, PRIVATE_BODY(REPORT), record->name);
    }
    return 0;
}

bool reports_handled(struct api_request *req)
{
    struct sweep s = {.req = req};
    struct private_place place = {0};
    int rc = 0;
    do {
        rc = private_slice(req->views, PRIVATE_BODY(REPORT), &place, SLICE_RECORDS, erase_handled,
                           &s);
    } while (api_check(req, rc, "reports") && rc > 0 && api_sleep(req, 0));
    return api_await(req, "records") &&
           api_check(req, s.n_erased > 0 ? 0 : WEIR_ENOTFOUND, "report");
}

/* --- A user's own --- */

struct own {
    struct owned_list *list;
    char reporter[REPORT_ID_SIZE];
};

/* Where a record of another user is, in the order of its partition. */
enum { BEFORE_OWN = 2, BEHIND_OWN };

static int export_own(void *data, const Weir__PrivateRecord *record)
{
    const struct own *own = data;
    struct report r;
    int order = strncmp(record->name, own->reporter, strlen(own->reporter));
    if (order != 0) {
        return order < 0 ? BEFORE_OWN : BEHIND_OWN;
    }
    if (!report_read(own->list->req->api, record, &r)) {
        return 0;
    }
    json_t *item =
        JSON_OBJECT(JSON_TEXT("channel", r.channel), JSON_TEXT("user", user_for_reporter(&r)),
                    JSON_TEXT("reason", r.reason), JSON_INT("created_ms", r.created_ms));
    return json_array_append_new(own->list->items, item) == 0 ? 0 : WEIR_ENOMEM;
}

int reports_export(struct owned_list *list)
{
    struct own own = {.list = list};
    struct private_place *place = &list->in_private;
    reporter_of(list->req->api, list->req->user.name, own.reporter);
    int rc = private_slice(list->req->views, PRIVATE_BODY(REPORT), place, OWNED_SLICE_ITEMS,
                           export_own, &own);
    if (rc == BEFORE_OWN) {
        memcpy(place->name, own.reporter, sizeof(own.reporter));
    } else if (rc == BEHIND_OWN) {
        *place = (struct private_place){.partition = place->partition + 1};
    }
    return rc > 0 ? 1 : rc;
}

static int forget_reporter(void *data, const Weir__PrivateRecord *record)
{
    struct api_request *req = data;
    struct report r;
    if (report_read(req->api, record, &r)) {
        r.by[0] = '\0';
        start_put(req, record->name, &r);
    }
    return 0;
}

bool reports_forget(struct api_request *req)
{
    char reporter[REPORT_ID_SIZE];
    reporter_of(req->api, req->user.name, reporter);
    int rc = private_each_of(req->views, PRIVATE_BODY(REPORT), reporter, forget_reporter, req);
    (void)api_check(req, rc, "reports");
    return api_await(req, "records");
}
