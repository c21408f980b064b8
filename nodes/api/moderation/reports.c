/* Reports to the staff. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "nodes/api/endpoint.h"
#include "nodes/api/list.h"
#include "nodes/api/moderation/notify_reports.h"
#include "proto/chat.pb-c.h"

#define SLICE_RECORDS 64
#define REPORTS_MAX   1000 /* in one answer; others follow when these are handled */

/* --- Reporting --- */

/* What the room says counts, not what the request says. */
static int take_message(void *data, const struct chat_item *item)
{
    struct report *r = data;
    const Weir__ChatRecord *record = item->record;
    if (item->offset == r->offset && record->body_case == WEIR__CHAT_RECORD__BODY_MESSAGE) {
        (void)snprintf(r->user, sizeof(r->user), "%s", record->message->user);
        (void)snprintf(r->text, sizeof(r->text), "%s", record->message->text);
    }
    return 0;
}

static bool take_offset(const struct api_call *call, json_t *body, int64_t *ret_offset)
{
    json_t *value = json_object_get(body, "offset");
    *ret_offset = REPORT_NONE;
    if (value == NULL || json_is_null(value)) {
        return true;
    }
    *ret_offset = json_integer_value(value);
    if (!json_is_integer(value) || *ret_offset < 0) {
        api_error(call->ex, 400, "malformed", "offset: a whole number was expected");
        return false;
    }
    return true;
}

static bool take_report(const struct api_call *call, json_t *body, struct report *r)
{
    const char *channel = NULL, *user = NULL, *text = NULL, *reason = NULL;
    if (!api_string(call->ex, body, "channel", NULL, &channel) ||
        !api_string(call->ex, body, "user", "", &user) ||
        !api_string(call->ex, body, "text", "", &text) ||
        !api_string(call->ex, body, "reason", NULL, &reason) ||
        !take_offset(call, body, &r->offset)) {
        return false;
    }
    api_name_take(channel, r->channel);
    api_name_take(user, r->user);
    if (r->channel[0] == '\0' || (user[0] != '\0' && r->user[0] == '\0')) {
        api_error(call->ex, 400, "malformed", "%s: a name was expected",
                  r->channel[0] == '\0' ? "channel" : "user");
    } else if (text[0] != '\0' && !chat_text_valid(text)) {
        api_error(call->ex, 400, "malformed", "text: up to %d characters were expected",
                  CHAT_TEXT_CODEPOINTS_MAX);
    } else if (!chat_text_valid(reason) || strlen(reason) > CHAT_REASON_MAX) {
        api_error(call->ex, 400, "malformed", "reason: 1 to %d bytes of text were expected",
                  CHAT_REASON_MAX);
    } else {
        (void)snprintf(r->text, sizeof(r->text), "%s", text);
        (void)snprintf(r->reason, sizeof(r->reason), "%s", reason);
        return true;
    }
    return false;
}

static void on_reported(void *data, int status, enum verdict verdict)
{
    struct api_request *req = data;
    if (status != 0) {
        api_failed(req->ex, status, "report");
    } else if (verdict != VERDICT_OK) {
        api_rejected(req->ex, verdict, "report");
    } else {
        api_reply(req->ex, 201, api_take_answer(req));
    }
    api_request_free(req);
}

static void store_report(const struct api_call *call, struct report *r)
{
    struct api *api = call->api;
    struct account_channel ch;
    int rc = accounts_channel(api->node->views, r->channel, &ch);
    if (rc == 0 && r->offset != REPORT_NONE) {
        r->text[0] = '\0'; /* only what the room really has */
        rc = chat_from(api->node->views, r->channel, r->offset, 1, take_message, r);
    }
    if (rc != 0) {
        api_failed(call->ex, rc, "channel");
        return;
    }
    (void)snprintf(r->by, sizeof(r->by), "%s", call->who.user);
    r->created_ms = env_wall_ms(api->node->env);
    report_id(r, r->id);
    rc = report_allowed(api, r);
    if (rc == WEIR_EEXISTS) {
        api_error(call->ex, 409, "exists", "you have reported this already");
    } else if (rc == WEIR_EBUSY) {
        api_error(call->ex, 429, "rate_limited", "at most %d reports an hour", REPORTS_PER_HOUR);
    } else if (rc != 0) {
        api_failed(call->ex, rc, "report");
    } else {
        struct api_request *req = api_request_new(api, call->ex);
        if (req == NULL) {
            return;
        }
        req->answer = json_pack("{s:s}", "id", r->id);
        api_request_watch(req);
        rc = report_put(api, r, on_reported, req);
        if (rc != 0) {
            on_reported(req, rc, VERDICT_OK);
        }
    }
}

static void post_reports(const struct api_call *call)
{
    struct report r = {0};
    json_t *body = api_body(call->ex);
    if (body != NULL && take_report(call, body, &r)) {
        store_report(call, &r);
    }
    json_decref(body);
}

/* --- For the staff --- */

struct listing {
    const struct api *api;
    struct private_place place;
    json_t *by_id;
};

static void listing_free(void *state)
{
    struct listing *l = state;
    json_decref(l->by_id);
    free(l);
}

static json_t *report_json(const struct report *r)
{
    json_t *o = json_pack("{s:s, s:s, s:s, s:s, s:s, s:[], s:i, s:I}", "id", r->id, "channel",
                          r->channel, "user", r->user, "text", r->text, "reason", r->reason, "by",
                          "count", 0, "created_ms", (json_int_t)r->created_ms);
    (void)json_object_set_new(o, "offset",
                              r->offset == REPORT_NONE ? json_null() : json_integer(r->offset));
    return o;
}

/* The first report has the reason and the time. */
static int join(void *data, const Weir__PrivateRecord *record)
{
    struct listing *l = data;
    struct report r;
    if (!report_read(l->api, record, &r)) {
        return 0;
    }
    json_t *o = json_object_get(l->by_id, r.id);
    if (o == NULL) {
        if (json_object_size(l->by_id) >= REPORTS_MAX) {
            return 0;
        }
        o = report_json(&r);
        if (json_object_set_new(l->by_id, r.id, o) != 0) {
            return WEIR_ENOMEM;
        }
    }
    json_t *count = json_object_get(o, "count");
    (void)json_integer_set(count, json_integer_value(count) + 1);
    if (r.created_ms < json_integer_value(json_object_get(o, "created_ms"))) {
        (void)json_object_set_new(o, "created_ms", json_integer(r.created_ms));
        (void)json_object_set_new(o, "reason", json_string(r.reason));
    }
    return r.by[0] == '\0' ? 0 : json_array_append_new(json_object_get(o, "by"), json_string(r.by));
}

static int reports_step(struct api_list *list)
{
    struct listing *l = list->state;
    return private_slice(api_list_views(list), WEIR__PRIVATE_RECORD__BODY_REPORT, &l->place,
                         SLICE_RECORDS, join, l);
}

static int by_time(const void *a, const void *b)
{
    json_int_t x = json_integer_value(json_object_get(*(json_t *const *)a, "created_ms"));
    json_int_t y = json_integer_value(json_object_get(*(json_t *const *)b, "created_ms"));
    return (x < y) - (x > y);
}

/* Newest first. */
static void reports_end(struct api_list *list)
{
    const struct listing *l = list->state;
    json_t *all[REPORTS_MAX], *o = NULL;
    const char *id = NULL;
    size_t n = 0;
    json_object_foreach(l->by_id, id, o)
    {
        all[n++] = o;
    }
    qsort(all, n, sizeof(all[0]), by_time);
    bytes_put_u8(&list->out, '[');
    for (size_t i = 0; i < n; i++) {
        char *text = json_dumps(all[i], JSON_COMPACT);
        bytes_printf(&list->out, "%s%s", i > 0 ? "," : "", text != NULL ? text : "null");
        free(text);
    }
    bytes_put_u8(&list->out, ']');
}

static void get_reports(const struct api_call *call)
{
    struct listing *l = calloc(1, sizeof(*l));
    if (l == NULL) {
        api_failed(call->ex, WEIR_ENOMEM, "reports");
        return;
    }
    *l = (struct listing){.api = call->api, .by_id = json_object()};
    const struct api_list list = {.what = "reports",
                                  .step = reports_step,
                                  .end = reports_end,
                                  .state = l,
                                  .free_state = listing_free};
    api_list_start(call->api, &list, call->ex);
}

static void on_handled(void *data, int status, unsigned n)
{
    struct api_request *req = data;
    if (status != 0 || n == 0) {
        api_failed(req->ex, status != 0 ? status : WEIR_ENOTFOUND, "report");
    } else {
        api_reply(req->ex, 200, api_take_answer(req));
    }
    api_request_free(req);
}

static void delete_report(const struct api_call *call)
{
    struct api_request *req = api_request_new(call->api, call->ex);
    if (req != NULL) {
        req->answer = json_pack("{s:s}", "handled", call->id);
        api_request_watch(req);
        reports_handled(call->api, call->id, on_handled, req);
    }
}

const struct api_endpoint api_reports[] = {
    {"POST", "/api/reports", API_USER, post_reports, "channel, user?, offset?, text?, reason",
     "reports a channel, a user or a chat message to the staff, once"},
    {"GET", "/api/admin/reports", API_STAFF, get_reports, "", "what was reported, newest first"},
    {"DELETE", "/api/admin/reports/ID", API_STAFF, delete_report, "",
     "removes a report that was handled"},
    {0},
};
