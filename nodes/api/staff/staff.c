/* Suspensions, and the record of the staff's actions. */
#include "nodes/api/staff/staff.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/logging.h"
#include "nodes/api/ownership/owned.h"
#include "nodes/api/list.h"
#include "nodes/runtime/json/build.h"

#define ACTIONS_PAGE 100

/* On one line. It belongs to the request. */
static char *reason_of(struct api_request *req)
{
    static const struct field field = REASON_FIELD;
    const char *given = json_string_value(api_body_field(req, &field));
    char *reason = api_line(req, given != NULL ? given : "");
    (void)api_check_value(req, &field, api_own_json(req, json_string(reason)));
    return reason;
}

bool staff_is_acting(const struct api_request *req)
{
    return req->who.role >= ACCOUNT_STAFF && req->who.channel_role < ACCOUNT_EDITOR &&
           req->endpoint->right != API_USER;
}

void staff_check_reason(struct api_request *req)
{
    /* A suspension checks the rank first, and then the reason. */
    bool checks_it_itself = strstr(req->endpoint->path, "/suspension") != NULL;
    if (!checks_it_itself && staff_is_acting(req) && api_has(req, "reason")) {
        (void)reason_of(req);
    }
}

void staff_start_record(struct api_request *req, const char *action, const char *user,
                        const char *channel, const char *target)
{
    Weir__StaffAction m = WEIR__STAFF_ACTION__INIT;
    if (!staff_is_acting(req)) {
        return;
    }
    m.action = message_text(action);
    m.by = api_author(req);
    m.reason = reason_of(req);
    m.user = message_text(user);
    m.channel = message_text(channel);
    m.target = message_text(target);
    if (req->answered) {
        return;
    }
    log_info("staff_action", "action=%s by=%s user=%s channel=%s target=%s", action, m.by, user,
             channel, target);
    if (views_support(req->views, VIEW_ACCOUNTS, STAFF_ACTION_KEY, VIEW_RULES_8)) {
        api_start_submit_beside(req, "action", VIEW_ACCOUNTS, STAFF_ACTION_KEY, &m.base);
    }
}

bool staff_record(struct api_request *req, const char *action, const char *user,
                  const char *channel, const char *target)
{
    staff_start_record(req, action, user, channel, target);
    return api_await(req, "record");
}

/* --- Suspending --- */

static bool suspends(const struct api_request *req)
{
    return strcmp(req->endpoint->method, "PUT") == 0;
}

static void check_rank(struct api_request *req, const char *user)
{
    enum account_role role = ACCOUNT_NONE;
    (void)accounts_role(req->views, "", user, &role);
    if (strcmp(user, req->who.user) == 0) {
        api_error(req, 403, "forbidden", "you can't do this to yourself");
    } else if (role != ACCOUNT_NONE && req->who.role != ACCOUNT_OPERATOR) {
        api_error(req, 403, "forbidden", "%s has the role '%s'; ask an operator", user,
                  account_role_name(role));
    }
}

static void submit_suspension(struct api_request *req, bool of_channel)
{
    Weir__Suspension m = WEIR__SUSPENSION__INIT;
    m.name = req->name;
    m.of_channel = of_channel;
    m.on = suspends(req);
    m.reason = reason_of(req);
    api_prepare(req, 200,
                JSON_OBJECT(JSON_TEXT(of_channel ? "channel" : "user", req->name),
                            JSON_FLAG("suspended", m.on)));
    if (!api_submit(req, "suspension", VIEW_ACCOUNTS, req->name, &m.base, 0) || !m.on) {
        return;
    }
    if (of_channel) {
        owned_suspend_channel(req);
    } else {
        owned_suspend_user(req);
    }
}

static void set_user(struct api_request *req)
{
    (void)api_find_user(req, req->name);
    check_rank(req, req->name);
    (void)api_require_rules(req, VIEW_ACCOUNTS, req->name, VIEW_RULES_8);
    staff_start_record(req, suspends(req) ? "suspend_user" : "restore_user", req->name, "", "");
    submit_suspension(req, false);
}

static void set_channel(struct api_request *req)
{
    struct account_channel ch;
    if (!api_find_channel(req, &ch)) {
        return;
    }
    if (ch.trashed && !suspends(req)) {
        api_error(req, 409, "deleted",
                  "%s is in the trash; an operator brings it back with `weir trash restore %s`",
                  ch.name, ch.name);
    }
    if (req->who.role != ACCOUNT_OPERATOR) {
        check_rank(req, ch.owner);
    }
    (void)api_require_rules(req, VIEW_ACCOUNTS, req->name, VIEW_RULES_8);
    staff_start_record(req, suspends(req) ? "suspend_channel" : "restore_channel", "", req->name,
                       "");
    submit_suspension(req, true);
}

/* --- The record --- */

static int list_action(void *data, int64_t offset, const Weir__StaffAction *a)
{
    char cursor[24];
    (void)snprintf(cursor, sizeof(cursor), "%" PRId64, offset);
    return api_list_add(data,
                        JSON_OBJECT(JSON_INT("time_ms", a->time), JSON_TEXT("action", a->action),
                                    JSON_TEXT("by", a->by), JSON_TEXT("reason", a->reason),
                                    JSON_TEXT("user", a->user), JSON_TEXT("channel", a->channel),
                                    JSON_TEXT("target", a->target)),
                        cursor);
}

static int actions_step(struct api_list *l)
{
    int64_t before = l->cursor[0] != '\0' ? strtoll(l->cursor, NULL, 10) : INT64_MAX;
    return accounts_staff_actions(l->views, before, list_action, l);
}

static void get_actions(struct api_request *req)
{
    if (!api_catch_up(req, VIEW_ACCOUNTS, STAFF_ACTION_KEY)) {
        return;
    }
    struct api_list *list = api_list_new_paged(req, "actions", actions_step);
    if (list != NULL && list->limit == 0) {
        list->limit = ACTIONS_PAGE;
    }
    api_list_send(list);
}

const struct endpoint api_staff[] = {
    API_ROW("PUT", "/api/admin/users/NAME/suspension", API_STAFF, AT_ANY, NO_PURGE, set_user,
            TAKES(REASON_FIELD), "{user, suspended: bool}",
            "suspends a user and the user's channels; the user is shown the reason", .pass = true),
    API_ROW("DELETE", "/api/admin/users/NAME/suspension", API_STAFF, AT_ANY, NO_PURGE, set_user,
            TAKES(REASON_FIELD), "{user, suspended: bool}", "restores the user"),
    API_ROW("PUT", "/api/admin/channels/NAME/suspension", API_STAFF, AT_HOME, NO_PURGE, set_channel,
            TAKES(REASON_FIELD), "{channel, suspended: bool}",
            "suspends a channel; its owner is shown the reason", .pass = true),
    API_ROW("DELETE", "/api/admin/channels/NAME/suspension", API_STAFF, AT_HOME, NO_PURGE,
            set_channel, TAKES(REASON_FIELD), "{channel, suspended: bool}", "restores the channel"),
    API_ROW("GET", "/api/admin/actions", API_STAFF, AT_ANY, UNCACHED, get_actions,
            TAKES(PAGE_FIELDS), "StaffActionList",
            "the audit log of staff and operators, newest first"),
    {0},
};
