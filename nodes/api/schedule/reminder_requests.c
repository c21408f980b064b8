/* Asking for reminders, and cancelling them. reminders.h sends them. */
#include <inttypes.h>

#include "nodes/api/limits.h"
#include "nodes/api/notify/user.h"
#include "nodes/api/schedule/reminders.h"
#include "nodes/api/schedule/schedule.h"
#include "nodes/runtime/json/build.h"

#define REMINDERS_MAX 100 /* of a user */

static int list_reminder(void *list, const Weir__PrivateRecord *record)
{
    char user[NAME_LEN_MAX + 1];
    json_t *json = JSON_OBJECT(JSON_TEXT("id", notify_split(record->name, user)),
                               JSON_TEXT("channel", record->reminder->channel),
                               JSON_INT("created_ms", record->reminder->created_ms));
    return json_array_append_new(list, json) == 0 ? 0 : WEIR_ENOMEM;
}

static json_t *reminders_of(struct api_request *req, const char *user)
{
    json_t *list = json_array();
    int rc = private_each_of(req->views, PRIVATE_BODY(REMINDER), user, list_reminder, list);
    (void)api_check(req, rc, "reminders");
    return list;
}

/* Adds how reminders would reach req->user now. */
static json_t *with_ways(struct api_request *req, json_t *answer)
{
    char address[EMAIL_MAX + 1];
    const json_t *devices = api_own_json(req, notify_devices(req->api, req->user.name));
    answer = json_with_field(answer, "by_push", json_boolean(json_array_size(devices) > 0));
    answer = json_with_field(answer, "by_mail",
                             json_boolean(reminder_address(req->api, req->user.name, address)));
    return answer;
}

static void get_reminders(struct api_request *req)
{
    if (api_find_self(req)) {
        json_t *list = reminders_of(req, req->user.name);
        api_reply(req, 200, with_ways(req, JSON_OBJECT(JSON_TAKE("reminders", list))));
    }
}

static void prepare_answer(struct api_request *req, bool is_on)
{
    api_prepare(req, 200,
                with_ways(req, JSON_OBJECT(JSON_TEXT("id", req->id), JSON_FLAG("remind", is_on))));
}

static void store(struct api_request *req)
{
    char name[PRIVATE_NAME_MAX + 1];
    Weir__PrivateReminder m = WEIR__PRIVATE_REMINDER__INIT;
    m.channel = req->name;
    m.created_ms = api_now_ms(req);
    event_record_name(req->user.name, node_id_parse(req->id), name);
    api_submit(req, "reminder", VIEW_PRIVATE, name, &m.base, 0);
}

static void put_reminder(struct api_request *req)
{
    struct schedule_event event;
    char name[PRIVATE_NAME_MAX + 1];
    if (!api_find_self(req) || !api_gate(req, GATE_PURCHASE, "") ||
        !schedule_find_event(req, &event) ||
        !api_require_rules(req, VIEW_PRIVATE, "", VIEW_RULES_10)) {
        return;
    }
    event_record_name(req->user.name, event.id, name);
    prepare_answer(req, true);
    if (api_private(req, PRIVATE_BODY(REMINDER), name) != NULL) {
        return;
    }
    const struct zone *zone = schedule_zone_of(req, &event);
    if (zone != NULL && event_start_after_ms(&event, zone, api_now_ms(req)) == EVENT_NEVER) {
        api_error(req, 409, "event_begun", "this event has begun already");
    }
    const json_t *present = api_own_json(req, reminders_of(req, req->user.name));
    if (!req->answered &&
        api_limit_count(req, LIMIT_REMINDERS, req->user.name, req->id, present, REMINDERS_MAX)) {
        store(req);
    }
}

static void delete_reminder(struct api_request *req)
{
    char name[PRIVATE_NAME_MAX + 1];
    if (!api_find_self(req)) {
        return;
    }
    event_record_name(req->user.name, node_id_parse(req->id), name);
    prepare_answer(req, false);
    if (api_private(req, PRIVATE_BODY(REMINDER), name) != NULL) {
        api_start_limit_release(req, LIMIT_REMINDERS, req->user.name, req->id);
        api_start_erase_private(req, PRIVATE_BODY(REMINDER), name);
        api_await(req, "records");
    }
}

json_t *reminders_export(struct api_request *req)
{
    return reminders_of(req, req->user.name);
}

static int erase_record(void *req, const Weir__PrivateRecord *record)
{
    api_start_erase_private(req, record->body_case, record->name);
    return 0;
}

bool reminders_erase(struct api_request *req)
{
    const char *user = req->user.name;
    int rc = private_each_of(req->views, PRIVATE_BODY(REMINDER), user, erase_record, req);
    if (rc == 0) {
        rc = private_each_of(req->views, PRIVATE_BODY(REMINDED), user, erase_record, req);
    }
    (void)api_check(req, rc, "reminders");
    return api_await(req, "records");
}

const struct endpoint api_reminders[] = {
    API_ROW("GET", "/api/me/reminders", API_USER, AT_ANY, UNCACHED, get_reminders, NULL,
            "ReminderList",
            "the events of which the user is reminded, and whether by push and by e-mail"),
    API_ROW("PUT", "/api/channels/NAME/schedule/ID/reminder", API_USER, AT_HOME, NO_PURGE,
            put_reminder, NULL, "ReminderChange",
            "asks for a reminder before each start of the event", .pass = true,
            .limit = LIMIT_NEW_REMINDERS),
    API_ROW("DELETE", "/api/me/reminders/ID", API_USER, AT_ANY, NO_PURGE, delete_reminder, NULL,
            "ReminderChange", "cancels the reminder of an event", .pass = true),
    {0},
};
