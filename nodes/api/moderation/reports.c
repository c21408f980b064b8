/* Reports to the staff. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "nodes/api/homes.h"
#include "nodes/api/limits.h"
#include "nodes/api/list.h"
#include "nodes/api/staff/report_store.h"
#include "nodes/api/staff/staff.h"
#include "nodes/api/stage/shown.h"
#include "nodes/api/webhooks/webhooks.h"
#include "nodes/runtime/json/build.h"
#include "nodes/site/audience/right.h"
#include "proto/chat.pb-c.h"
#include "views/recording/recording.h"

#define SLICE_RECORDS 32
#define REASONS_MAX   20   /* different ones of a report */
#define REPORTS_MAX   1000 /* in one answer; others follow when these are handled */

/* --- Reporting --- */

struct message_search {
    struct report *report;
    int64_t from_ms; /* earlier messages were for another audience */
};

/* What the room says counts, not what the request says. */
static int take_message(void *data, const struct chat_item *item)
{
    const struct message_search *search = data;
    struct report *r = search->report;
    const Weir__ChatRecord *record = item->record;
    if (item->offset == r->offset && item->append_ms >= search->from_ms &&
        record->body_case == WEIR__CHAT_RECORD__BODY_MESSAGE) {
        (void)snprintf(r->user, sizeof(r->user), "%s", record->message->user);
        (void)snprintf(r->text, sizeof(r->text), "%s", record->message->text);
    }
    return 0;
}

static void read_message(struct api_request *req, struct report *r)
{
    struct account_audience audience;
    r->text[0] = '\0'; /* only what the room really has */
    if (api_check(req, accounts_audience(req->views, r->channel, &audience), "channel")) {
        struct message_search search = {r, audience.chat_from_ms};
        int rc = chat_from(req->views, r->channel, r->offset, 1, take_message, &search);
        (void)api_check(req, rc, "channel");
    }
}

static void parse_report(struct api_request *req, struct report *r)
{
    const char *channel = api_text(req, "channel"), *user = api_text(req, "user");
    const char *text = api_text(req, "text"), *reason = api_text(req, "reason");
    r->offset = api_number64(req, "offset", REPORT_NONE);
    r->broadcast = node_id_parse(api_text(req, "broadcast"));
    r->clip = node_id_parse(api_text(req, "clip"));
    r->speaker = api_number(req, "speaker", 0);
    api_name_parse(channel, r->channel);
    api_name_parse(user, r->user);
    (void)snprintf(r->text, sizeof(r->text), "%s", text);
    (void)snprintf(r->reason, sizeof(r->reason), "%s", reason);
    if (r->channel[0] == '\0') {
        API_MALFORMED(req, "channel", "a name was expected");
    } else if (user[0] != '\0' && r->user[0] == '\0') {
        API_MALFORMED(req, "user", "a name was expected");
    } else if (r->speaker != 0 && r->offset != REPORT_NONE) {
        API_MALFORMED(req, "speaker", "a report is about a speaker or a message, not both");
    }
}

static void store_report(struct api_request *req, const struct report *r, bool is_anonymous)
{
    if (!is_anonymous && !api_limit_rate(req, LIMIT_REPORTS, r->by, r->id)) {
        return;
    }
    if (!webhooks_announce_report(req, r)) {
        return;
    }
    if (is_anonymous) {
        report_put_anonymous(req, r);
    } else {
        report_put(req, r);
    }
}

static void check_video(struct api_request *req, const struct report *r)
{
    struct lifecycle_broadcast broadcast;
    struct clip clip;
    if (r->broadcast != 0) {
        (void)api_check(req, lifecycle_broadcast(req->views, r->channel, r->broadcast, &broadcast),
                        "broadcast");
    }
    if (r->clip != 0) {
        (void)api_check(req, clip_get(req->views, r->channel, r->clip, &clip), "clip");
    }
}

/* Also at a home, whose request has no endpoint of the caller. */
static bool is_of_visitor(const struct api_request *req)
{
    return req->who.user[0] == '\0' && req->who.role == ACCOUNT_NONE;
}

/* The report's id and the reporter's export name the author of the message. False: the request was
 * answered. */
static bool require_reader(struct api_request *req)
{
    const char *ticket = api_text(req, WATCH_TICKET_PARAMETER);
    if (req->who.role >= ACCOUNT_STAFF ||
        !watch_broadcast_is_protected(req->views, req->name, WATCH_LIVE) ||
        watch_admits_broadcast(req->node, req->name, WATCH_LIVE, req->who.user, ticket)) {
        return !req->answered;
    }
    if (watch_may_lack_live_right(req->views, req->name)) {
        api_error(req, 503, "unavailable", "this node is building its views");
    } else {
        api_error(req, 403, "forbidden", "only those who may read this chat can report from it");
    }
    return false;
}

static void read_speaker(struct api_request *req, struct report *r)
{
    struct appearance appearance;
    const char *ticket = api_text(req, WATCH_TICKET_PARAMETER);
    if (stage_find_reported(req, r->broadcast, r->speaker, ticket, &appearance)) {
        (void)snprintf(r->user, sizeof(r->user), "%s", appearance.user);
        (void)snprintf(r->text, sizeof(r->text), "%s", appearance.name);
    }
}

static void post_reports(struct api_request *req)
{
    struct report r = {.created_ms = api_now_ms(req)};
    parse_report(req, &r);
    bool needs_home = r.offset != REPORT_NONE || r.broadcast != 0 || r.clip != 0 || r.speaker != 0;
    if (needs_home && api_hand_to_home(req, &home_report, r.channel)) {
        return;
    }
    memcpy(req->name, r.channel, sizeof(req->name));
    memcpy(r.by, req->who.user, sizeof(r.by));
    if (api_find_channel(req, NULL) && r.offset != REPORT_NONE && require_reader(req)) {
        read_message(req, &r);
    }
    if (r.speaker != 0) {
        read_speaker(req, &r);
    }
    check_video(req, &r);
    report_id(&r, r.id);
    int64_t wait_ms = 0;
    int rc = is_of_visitor(req) ? 0 : report_allowed(req->api, &r, &wait_ms);
    if (rc == WEIR_EEXISTS) {
        api_error(req, 409, "exists", "you have reported this already");
    } else if (rc == WEIR_EBUSY) {
        api_error_for(req, wait_ms, 429, "rate_limited", "at most %d reports an hour",
                      REPORTS_PER_HOUR);
    } else if (api_check(req, rc, "report")) {
        api_prepare(req, 201, JSON_OBJECT(JSON_TEXT("id", r.id)));
        store_report(req, &r, is_of_visitor(req));
    }
}

#define SPEAKER_FIELD OPTIONAL("speaker", INTEGER, .min = 1, .max = INT32_MAX)

static const struct field report_fields[] = {
    REQUIRED("channel", STRING),
    OPTIONAL("user", STRING),
    OPTIONAL("offset", INTEGER, .max = INT64_MAX),
    OPTIONAL("text", TEXT, .max = CHAT_TEXT_CODEPOINTS_MAX, PRINTABLE),
    REQUIRED("reason", STRING, .min = 1, .max = CHAT_REASON_MAX, PRINTABLE),
    OPTIONAL("broadcast", STRING),
    OPTIONAL("clip", STRING),
    OPTIONAL("ticket", STRING),
    SPEAKER_FIELD,
    {0}};

const struct api_home_step home_report = {.name = "report",
                                          .run = post_reports,
                                          .takes = report_fields,
                                          .freshness = FRESH_ACCOUNTS,
                                          .is_slow = true};

/* What one address is refused does not count against the other visitors. */
static void post_anonymous(struct api_request *req)
{
    struct report r = {0};
    api_refuse_unknown(req);
    parse_report(req, &r);
    memcpy(req->name, r.channel, sizeof(req->name));
    if (!api_require_own_origin(req) || !api_find_channel(req, NULL) ||
        !api_require_rules(req, VIEW_ACCOUNTS, r.channel, VIEW_RULES_8)) {
        return;
    }
    if (api_limit_client(req, LIMIT_REPORTS_OF_CLIENT) &&
        api_limit_rate(req, LIMIT_REPORTS_OF_VISITORS, "", NULL)) {
        post_reports(req);
    }
}

/* --- For the staff --- */

struct listing {
    const struct api *api;
    struct private_place place;
    json_t *by_id;
    bool is_complete;
    json_t *sorted[REPORTS_MAX]; /* then those of by_id, newest first */
    size_t n_sorted;
};

static json_t *report_json(const struct report *r)
{
    json_t *o = JSON_OBJECT(JSON_TEXT("id", r->id), JSON_TEXT("channel", r->channel),
                            JSON_TEXT("user", r->user), JSON_TEXT("text", r->text),
                            JSON_TEXT("reason", r->reason), JSON_TAKE("by", json_array()),
                            JSON_INT("count", 0), JSON_INT("created_ms", r->created_ms));
    o = json_with_field(o, "offset",
                        r->offset == REPORT_NONE ? json_null() : json_integer(r->offset));
    o = json_with_field(o, "reasons", json_array());
    if (r->broadcast != 0) {
        o = json_with_field(o, "broadcast", json_sprintf("%016" PRIx64, r->broadcast));
    }
    if (r->clip != 0) {
        o = json_with_field(o, "clip", json_sprintf("%016" PRIx64, r->clip));
    }
    if (r->speaker != 0) {
        o = json_with_field(o, "speaker", json_integer(r->speaker));
    }
    return o;
}

static int add_reason(json_t *reasons, const char *reason)
{
    for (size_t i = 0; i < json_array_size(reasons); i++) {
        if (strcmp(json_string_value(json_array_get(reasons, i)), reason) == 0) {
            return 0;
        }
    }
    return json_array_size(reasons) < REASONS_MAX ? api_add_name(reasons, reason) : 0;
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
    if (add_reason(json_object_get(o, "reasons"), r.reason) != 0) {
        return WEIR_ENOMEM;
    }
    json_t *count = json_object_get(o, "count");
    (void)json_integer_set(count, json_integer_value(count) + 1);
    if (r.created_ms < json_integer_value(json_object_get(o, "created_ms"))) {
        if (json_object_set_new(o, "created_ms", json_integer(r.created_ms)) != 0) {
            return WEIR_ENOMEM;
        }
        if (json_object_set_new(o, "reason", json_string(r.reason)) != 0) {
            return WEIR_ENOMEM;
        }
    }
    return r.by[0] == '\0' ? 0 : api_add_name(json_object_get(o, "by"), r.by);
}

static int by_time(const void *a, const void *b)
{
    json_int_t x = json_integer_value(json_object_get(*(json_t *const *)a, "created_ms"));
    json_int_t y = json_integer_value(json_object_get(*(json_t *const *)b, "created_ms"));
    return (x < y) - (x > y);
}

static void sort_reports(struct listing *l)
{
    json_t *o = NULL;
    const char *id = NULL;
    json_object_foreach(l->by_id, id, o)
    {
        l->sorted[l->n_sorted++] = o;
    }
    qsort(l->sorted, l->n_sorted, sizeof(l->sorted[0]), by_time);
    l->is_complete = true;
}

static int reports_step(struct api_list *list)
{
    struct listing *l = list->state;
    int rc = 0;
    if (!l->is_complete) {
        rc = private_slice(list->views, PRIVATE_BODY(REPORT), &l->place, SLICE_RECORDS, join, l);
        if (rc != 0) {
            return rc;
        }
        sort_reports(l);
    }
    while (rc == 0 && list->n < l->n_sorted) {
        json_t *report = l->sorted[list->n];
        rc = api_list_add(list, json_incref(report), "");
        (void)json_object_clear(report); /* freeing all at the end would take too long */
    }
    return rc;
}

static void get_reports(struct api_request *req)
{
    struct listing *l = api_alloc(req, sizeof(*l));
    struct api_list *list = api_list_new(req, "reports", '[', reports_step);
    if (list != NULL) {
        *l = (struct listing){.api = req->api, .by_id = api_own_json(req, json_object())};
        list->state = l;
        api_list_send(list);
    }
}

static void delete_report(struct api_request *req)
{
    if (reports_handled(req) && staff_record(req, "close_report", "", "", req->id)) {
        api_reply(req, 200, JSON_OBJECT(JSON_TEXT("handled", req->id)));
    }
}

const struct endpoint api_reports[] = {
    API_ROW("POST", "/api/reports", API_USER, AT_CHOSEN, NO_PURGE, post_reports, report_fields,
            "201 {id}", "reports a channel, a user, a speaker or a chat message to the staff, once",
            .pass = true, .scopes = "moderate"),
    API_ROW("POST", "/api/reports/anonymous", API_ANYONE, AT_CHOSEN, NO_PURGE, post_anonymous,
            TAKES(REQUIRED("channel", STRING),
                  REQUIRED("reason", STRING, .min = 1, .max = CHAT_REASON_MAX, PRINTABLE),
                  OPTIONAL("broadcast", STRING), OPTIONAL("clip", STRING), SPEAKER_FIELD),
            "201 {id}", "reports a channel, a broadcast, a clip or a speaker without an account"),
    API_ROW("GET", "/api/admin/reports", API_STAFF, AT_ANY, UNCACHED, get_reports, NULL,
            "ReportList", "what was reported, newest first", .catch_up = WITH_PRIVATE),
    API_ROW("DELETE", "/api/admin/reports/ID", API_STAFF, AT_ANY, NO_PURGE, delete_report,
            TAKES(REASON_FIELD), "{handled}", "removes a report that was handled", .pass = true),
    {0},
};
