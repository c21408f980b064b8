/* Bans in a channel's chat, for moderators who are not in the room. The chat's fold applies
 * them. */
#include <string.h>
#include <sys/param.h>

#include "nodes/api/moderation/permanent.h"
#include "nodes/runtime/conventions.h"
#include "nodes/runtime/json/build.h"
#include "proto/chat.pb-c.h"
#include "views/chat/chat.h"

#define SECONDS_MAX 31622400 /* a year */
#define PAGE        100

static int list_ban(void *data, const struct chat_ban *b)
{
    json_t *o = JSON_OBJECT(JSON_TEXT("user", b->user), JSON_TEXT("by", b->by),
                            JSON_TEXT("reason", b->reason), JSON_INT("until_ms", b->until_ms));
    return json_array_append_new(data, o) == 0 ? 0 : WEIR_ENOMEM;
}

static void get_bans(struct api_request *req)
{
    char next[NAME_LEN_MAX + 1] = "";
    const char *after = api_query(req, "after");
    const uint64_t limit = api_query_number(req, "limit", PAGE);
    json_t *list = json_array();
    int rc = chat_bans_after(req->views, req->name, api_now_ms(req), after != NULL ? after : "",
                             (unsigned)MIN(limit, PAGE), list_ban, list, next);
    api_reply_query(req, rc, "bans", JSON_OBJECT(JSON_TAKE("bans", list), JSON_TEXT("next", next)));
}

static bool submit(struct api_request *req, const ProtobufCMessage *m)
{
    if (!api_submit(req, "ban", VIEW_CHAT, req->name, m, ACCEPT(EXISTS) | ACCEPT(NOT_FOUND))) {
        return false;
    }
    if (req->verdict == VERDICT_EXISTS) {
        api_error(req, 409, "already_banned",
                  "this user is banned for longer already; to shorten it, unban first");
    } else if (req->verdict == VERDICT_NOT_FOUND) {
        api_error(req, 404, "not_banned", "this user is not banned");
    }
    return !req->answered;
}

static void check_rank(struct api_request *req, const char *user)
{
    struct account_channel ch;
    enum account_role role = ACCOUNT_NONE;
    if (!api_find_channel(req, &ch) || !api_find_user(req, user) ||
        !api_check(req, accounts_role(req->views, req->name, user, &role), "user")) {
        return;
    }
    if (strcmp(user, ch.owner) == 0) {
        api_error(req, 403, "forbidden", "the owner can't be banned");
    } else if (role >= req->who.role && req->who.role != ACCOUNT_OPERATOR) {
        api_error(req, 403, "forbidden", "%s has the role '%s' here and can't be banned by %s",
                  user, account_role_name(role), req->who.user);
    }
}

static void put_ban(struct api_request *req)
{
    char user[NAME_LEN_MAX + 1];
    Weir__ChatBan m = WEIR__CHAT_BAN__INIT;
    api_name_parse(req->id, user);
    m.user = user;
    m.by = api_author(req);
    m.reason = message_text(api_text(req, "reason"));
    m.seconds = api_number(req, "seconds", 0);
    if (user[0] == '\0') {
        api_error(req, 400, "malformed", "the path must end with the name of a user");
    }
    check_rank(req, user);
    if (m.seconds == 0) {
        (void)api_confirm_permanent(req, "give a timeout as `seconds` in the body, or remove it "
                                         "for a permanent ban");
    }
    if (submit(req, &m.base)) {
        api_reply(req, 200, JSON_OBJECT(JSON_TEXT("user", user), JSON_INT("seconds", m.seconds)));
    }
}

static void delete_ban(struct api_request *req)
{
    char user[NAME_LEN_MAX + 1];
    Weir__ChatUnban m = WEIR__CHAT_UNBAN__INIT;
    api_name_parse(req->id, user);
    m.user = user;
    m.by = api_author(req);
    if (submit(req, &m.base)) {
        api_reply(req, 200, JSON_OBJECT(JSON_TEXT("user", user)));
    }
}

const struct endpoint api_bans[] = {
    API_ROW("GET", "/api/channels/NAME/bans", API_MODERATOR, AT_HOME, UNCACHED, get_bans,
            TAKES(PAGE_LIMIT_FIELD, AFTER_FIELD), "BanList", "banned users, by name",
            .scopes = "moderate"),
    API_ROW("PUT", "/api/channels/NAME/bans/ID", API_MODERATOR, AT_HOME, NO_PURGE, put_ban,
            TAKES(OPTIONAL("seconds", INTEGER, .max = SECONDS_MAX),
                  OPTIONAL("reason", STRING, .max = CHAT_REASON_MAX)),
            "{user, seconds: int}", "bans the user ID from the chat", .pass = true,
            .scopes = "moderate"),
    API_ROW("DELETE", "/api/channels/NAME/bans/ID", API_MODERATOR, AT_HOME, NO_PURGE, delete_ban,
            NULL, "{user}", "ends the ban", .pass = true, .scopes = "moderate"),
    {0},
};
