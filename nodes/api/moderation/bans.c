/* Bans in a channel's chat, for moderators who are not in the room. The chat's fold applies them. */
#include <stdio.h>
#include <string.h>

#include "nodes/api/endpoint.h"
#include "proto/chat.pb-c.h"
#include "views/chat/chat.h"

#define SECONDS_MAX 31622400 /* a year */

static int list_ban(void *data, const struct chat_ban *b)
{
    json_t *o = json_pack("{s:s, s:s, s:s, s:I}", "user", b->user, "by", b->by, "reason", b->reason,
                          "until_ms", (json_int_t)b->until_ms);
    return json_array_append_new(data, o) == 0 ? 0 : WEIR_ENOMEM;
}

static void get_bans(const struct api_call *call)
{
    char next[NAME_LEN_MAX + 1];
    const char *after = http_query(call->ex, "after");
    json_t *list = json_array();
    int rc = chat_bans_after(call->api->node->views, call->name, env_wall_ms(call->api->node->env),
                             after != NULL ? after : "", 100, list_ban, list, next);
    if (rc != 0) {
        json_decref(list);
        api_failed(call->ex, rc, "bans");
        return;
    }
    api_reply(call->ex, 200, json_pack("{s:o, s:s}", "bans", list, "next", next));
}

static void changed(struct api_request *req, enum verdict verdict)
{
    if (verdict == VERDICT_OK) {
        api_reply(req->ex, 200, api_take_answer(req));
    } else if (verdict == VERDICT_EXISTS) {
        api_error(req->ex, 409, "already_banned",
                  "this user is banned for longer already; to shorten it, unban first");
    } else if (verdict == VERDICT_NOT_FOUND) {
        api_error(req->ex, 404, "not_banned", "this user is not banned");
    } else {
        api_rejected(req->ex, verdict, "ban");
    }
}

static void submit(const struct api_call *call, Weir__ChatRecord *r, json_t *answer)
{
    struct api_request *req = api_request_new(call->api, call->ex);
    if (req == NULL) {
        json_decref(answer);
        return;
    }
    r->room = message_text(call->name);
    req->answer = answer;
    api_submit(req, VIEW_CHAT, call->name, &r->base, changed);
}

static const char *deciding(const struct api_call *call)
{
    return call->who.user[0] != '\0' ? call->who.user : "operator";
}

/* False: it was answered. */
static bool may_ban(const struct api_call *call, const char *user)
{
    struct account_user u;
    enum account_role role = ACCOUNT_NONE;
    struct views *views = call->api->node->views;
    int rc = accounts_user(views, user, &u);
    rc = rc == 0 ? accounts_role(views, call->name, user, &role) : rc;
    if (rc != 0) {
        api_failed(call->ex, rc, "user");
    } else if (role >= call->who.role && call->who.role != ACCOUNT_OPERATOR) {
        api_error(call->ex, 403, "forbidden", "%s has the role '%s' here and can't be banned by %s",
                  user, account_role_name(role), call->who.user);
    } else {
        return true;
    }
    return false;
}

static void put_ban(const struct api_call *call)
{
    struct account_channel ch;
    struct http_exchange *ex = call->ex;
    const char *reason = NULL;
    char user[NAME_LEN_MAX + 1];
    uint32_t seconds = 0;
    json_t *body = api_body(ex);
    int rc = accounts_channel(call->api->node->views, call->name, &ch);
    api_name_take(call->id, user);
    if (rc != 0) {
        api_failed(ex, rc, "channel");
    } else if (body != NULL && api_string(ex, body, "reason", "", &reason) &&
               api_uint(ex, body, "seconds", 0, &seconds)) {
        if (user[0] == '\0' || seconds > SECONDS_MAX || strlen(reason) > CHAT_REASON_MAX) {
            api_error(ex, 400, "malformed",
                      "expected a user, seconds up to %d (0: permanent) and a reason of at most %d "
                      "bytes",
                      SECONDS_MAX, CHAT_REASON_MAX);
        } else if (strcmp(user, ch.owner) == 0) {
            api_error(ex, 403, "forbidden", "the owner can't be banned");
        } else if (may_ban(call, user)) {
            Weir__ChatBan m = WEIR__CHAT_BAN__INIT;
            Weir__ChatRecord r = WEIR__CHAT_RECORD__INIT;
            m.user = user;
            m.by = message_text(deciding(call));
            m.reason = message_text(reason);
            m.seconds = seconds;
            r.body_case = WEIR__CHAT_RECORD__BODY_BAN;
            r.ban = &m;
            submit(call, &r, json_pack("{s:s, s:i}", "user", user, "seconds", (int)seconds));
        }
    }
    json_decref(body);
}

static void delete_ban(const struct api_call *call)
{
    char user[NAME_LEN_MAX + 1];
    Weir__ChatUnban m = WEIR__CHAT_UNBAN__INIT;
    Weir__ChatRecord r = WEIR__CHAT_RECORD__INIT;
    api_name_take(call->id, user);
    m.user = user;
    m.by = message_text(deciding(call));
    r.body_case = WEIR__CHAT_RECORD__BODY_UNBAN;
    r.unban = &m;
    submit(call, &r, json_pack("{s:s}", "user", user));
}

const struct api_endpoint api_bans[] = {
    {"GET", "/api/channels/NAME/bans", API_MODERATOR, get_bans, "after?", "banned users, by name"},
    {"PUT", "/api/channels/NAME/bans/ID", API_MODERATOR, put_ban, "seconds?, reason?",
     "bans the user ID from the chat"},
    {"DELETE", "/api/channels/NAME/bans/ID", API_MODERATOR, delete_ban, "", "ends the ban"},
    {0},
};
