/* Deletes accounts. */
#include "nodes/api/accounts/password.h"
#include "nodes/api/accounts/session.h"
#include "nodes/api/channels/channels.h"
#include "nodes/api/ownership/owned.h"
#include <string.h>

#include "base/logging.h"
#include "nodes/api/follows/follows.h"
#include "nodes/api/jobs.h"
#include "nodes/api/staff/staff.h"
#include "nodes/runtime/json/build.h"
#include "views/accounts/standing.h"
#include "views/text.h"

static bool check_deletion(struct api_request *req)
{
    bool channels_too = api_flag(req, "channels", false);
    json_t *channels = api_own_json(req, json_array());
    if (!api_require_rules(req, VIEW_ACCOUNTS, req->user.name, VIEW_RULES_8) ||
        !api_require_rules(req, VIEW_LIFECYCLE, req->user.name, VIEW_RULES_8)) {
        return false; /* older rules have no index of what a user owns */
    }
    channels_in_use(req, channels);
    if (accounts_is_last_operator(req->views, req->user.name)) {
        api_error(req, 409, "last_operator", "%s is the only operator; appoint another first",
                  req->user.name);
    } else if (json_array_size(channels) > 0 && !channels_too) {
        api_error(req, 409, "channels",
                  "%s owns %zu channels; delete them or give them away, or send \"channels\": true",
                  req->user.name, json_array_size(channels));
    }
    return !req->answered;
}

static void reply_ended(struct api_request *req, int status, const char *member)
{
    json_t *answer = JSON_OBJECT(JSON_TEXT(member, req->user.name));
    if (strcmp(req->user.name, req->who.user) == 0) {
        session_reply_ended(req, status, answer);
    } else {
        api_reply(req, status, answer);
    }
}

/* An error would say that the account stays. The eraser finds the messages of one that is gone. */
static void reply_if_gone(struct api_request *req)
{
    struct account_user user;
    if (accounts_user(req->views, req->user.name, &user) == WEIR_ENOTFOUND) {
        log_warn("deletion_cut_short", "user=%s", req->user.name);
        reply_ended(req, 200, "deleted");
    }
}

static void reply_gone_or_going(struct api_request *req)
{
    struct account_user user;
    if (accounts_user(req->views, req->user.name, &user) == WEIR_ENOTFOUND) {
        reply_if_gone(req);
        return;
    }
    log_warn("deletion_continues", "user=%s", req->user.name);
    reply_ended(req, 202, "deleting");
}

static void on_end_ensured(struct api_request *req)
{
    req->before_error = reply_gone_or_going;
}

static void erase_and_reply(struct api_request *req)
{
    req->before_error = reply_if_gone;
    if (owned_erase_user_with(req, on_end_ensured)) {
        reply_ended(req, 200, "deleted");
    }
}

static void delete_me(struct api_request *req)
{
    if (proof_require(req, PROOF_PASSWORD) && check_deletion(req)) {
        erase_and_reply(req);
    }
}

static void delete_user(struct api_request *req)
{
    if (!api_find_user(req, req->name)) {
        return;
    }
    if (strcmp(req->name, req->who.user) == 0) {
        api_error(req, 403, "forbidden", "your own account is deleted with DELETE /api/me");
        return;
    }
    if (check_deletion(req) && staff_record(req, "delete_user", req->name, "", "")) {
        erase_and_reply(req);
    }
}

/* The name may belong to another person by now. The follows end after the account. */
static void finish_deletion(struct api_request *req)
{
    if (!api_catch_up(req, VIEW_ACCOUNTS, req->name)) {
        return;
    }
    int rc = accounts_user(req->views, req->name, &req->user);
    if (rc != WEIR_ENOTFOUND && !api_check(req, rc, "user")) {
        return;
    }
    if (rc == 0 && (uint64_t)req->user.created_ms == req->task->id) {
        owned_erase_user(req);
        return;
    }
    req->user = (struct account_user){.created_ms = (int64_t)req->task->id};
    text_copy(req->user.name, sizeof(req->user.name), req->name);
    follows_erase(req);
}

const struct api_job job_delete_user = {.kind = TASK_DELETE_USER, .run = finish_deletion};

/* A deletion under older rules has left the messages, and they are still shown. */
static void delete_messages(struct api_request *req)
{
    if (accounts_user_state(req->views, req->name) != ACCOUNT_CLOSED) {
        api_error(req, 404, "not_found", "%s is not the name of a deleted user", req->name);
        return;
    }
    text_copy(req->user.name, sizeof(req->user.name), req->name);
    if (owned_require_index(req) && staff_record(req, "erase_messages", req->name, "", "") &&
        owned_erase_user_entries(req)) {
        api_reply(req, 200, JSON_OBJECT(JSON_TEXT("erased", req->name)));
    }
}

const struct endpoint api_removal[] = {
    API_ROW("DELETE", "/api/me", API_USER, AT_ANY, NO_PURGE, delete_me,
            TAKES(OPTIONAL("channels", FLAG), OPTIONAL("password", STRING)),
            "{deleted}; 202 {deleting}",
            "deletes the account; its name stays reserved, and its channels are closed"),
    API_ROW("DELETE", "/api/admin/users/NAME", API_OPERATOR, AT_ANY, NO_PURGE, delete_user,
            TAKES(OPTIONAL("channels", FLAG), REASON_FIELD), "{deleted}; 202 {deleting}",
            "deletes any account, as DELETE /api/me does"),
    API_ROW("DELETE", "/api/admin/users/NAME/messages", API_OPERATOR, AT_ANY, NO_PURGE,
            delete_messages, TAKES(REASON_FIELD), "{erased}",
            "erases the chat messages of an account deleted before 0.3", .catch_up = WITH_ACCOUNTS),
    {0},
};
