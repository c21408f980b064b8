/* The audit log of the staff's actions. */
#include "nodes/api/staff/staff.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/logging.h"
#include "nodes/api/list.h"
#include "nodes/runtime/json/build.h"

#define ACTIONS_PAGE 100

void staff_start_record(struct api_request *req, const char *action, const char *user,
                        const char *channel, const char *target)
{
    Weir__StaffAction m = WEIR__STAFF_ACTION__INIT;
    if (!staff_is_acting(req)) {
        return;
    }
    m.action = message_text(action);
    m.by = api_author(req);
    m.reason = staff_reason(req);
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
    API_ROW("GET", "/api/admin/actions", API_STAFF, AT_ANY, UNCACHED, get_actions,
            TAKES(PAGE_FIELDS), "StaffActionList",
            "the audit log of staff and operators, newest first"),
    {0},
};
