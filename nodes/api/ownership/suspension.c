/* The staff suspends and restores users and channels. */
#include <string.h>

#include "nodes/api/moderation/permanent.h"
#include "nodes/api/ownership/owned.h"
#include "nodes/api/staff/staff.h"
#include "nodes/runtime/json/build.h"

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

static void check_duration(struct api_request *req)
{
    if (suspends(req)) {
        (void)api_confirm_permanent(req, "a suspension lasts until the staff ends it");
    }
}

static void submit_suspension(struct api_request *req, bool of_channel)
{
    Weir__Suspension m = WEIR__SUSPENSION__INIT;
    m.name = req->name;
    m.of_channel = of_channel;
    m.on = suspends(req);
    m.reason = staff_reason(req);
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
    check_duration(req);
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
    check_duration(req);
    (void)api_require_rules(req, VIEW_ACCOUNTS, req->name, VIEW_RULES_8);
    staff_start_record(req, suspends(req) ? "suspend_channel" : "restore_channel", "", req->name,
                       "");
    submit_suspension(req, true);
}

const struct endpoint api_suspensions[] = {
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
    {0},
};
