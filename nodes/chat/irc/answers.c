/* Translates the answers to a connection's own requests. */
#include "base/text/strbuf.h"
#include "nodes/chat/irc/irc.h"
#include "nodes/chat/person.h"

#define ATTEMPTS_MAX      10
#define REPEAT_MS         500
#define WAIT_MS_MAX       2000
#define HOLDERS_BYTES_MAX 4000

static void send_event(struct irc *irc, const struct bytes *json)
{
    struct bytes lines;
    bytes_init(&lines, CHAT_EVENT_MAX);
    irc_event_put(&lines, json, irc->conn->format);
    conn_send_text(irc->conn, &lines);
    bytes_close(&lines);
}

static void send_userstate(struct irc *irc, const char *room, int64_t offset)
{
    if (irc->conn->user[0] != '\0') {
        struct bytes json = answer_begin("userstate", room, NULL);
        json_put_number(&json, "offset", offset);
        person_put(&json, irc->conn, room);
        bytes_put_u8(&json, '}');
        send_event(irc, &json);
        bytes_close(&json);
    }
}

void irc_welcome(struct irc *irc)
{
    static const char *const lines[][2] = {
        {"001", "Welcome"}, {"002", "This is Weir"},
        {"003", "-"},       {"004", "-"},
        {"375", "-"},       {"372", "Join a channel by its name, with # before it"},
        {"376", ">"},
    };
    irc->registered = true;
    for (size_t i = 0; i < sizeof(lines) / sizeof(lines[0]); i++) {
        irc_say(irc, ":" IRC_SERVER " %s %s :%s", lines[i][0], irc->nick, lines[i][1]);
    }
    send_userstate(irc, "", -1);
}

void irc_names(struct irc *irc, const char *room)
{
    const char *n = irc->nick;
    irc_say(irc, ":%s." IRC_SERVER " 353 %s = #%s :%s", n, n, room, n);
    irc_say(irc, ":%s." IRC_SERVER " 366 %s #%s :End of /NAMES list", n, n, room);
}

static const char *notice_id(const struct irc *irc, const char *code, bool ends)
{
    static const char *const ids[][2] = {
        {"rate_limited", "msg_ratelimit"},      {"slow_mode", "msg_slowmode"},
        {"subscribers_only", "msg_subsonly"},   {"followers_only", "msg_followersonly"},
        {"emotes_only", "msg_emoteonly"},       {"not_unique", "msg_r9k"},
        {"filtered", "msg_rejected_mandatory"}, {"no_links", "msg_rejected_mandatory"},
        {"paused", "msg_rejected_mandatory"},   {"room_not_found", "msg_room_not_found"},
        {"forbidden", "no_permission"},         {"unauthorized", "no_permission"},
    };
    if (strcmp(code, "banned") == 0) {
        return ends ? "msg_timedout" : "msg_banned";
    }
    for (size_t i = 0; i < sizeof(ids) / sizeof(ids[0]); i++) {
        if (strcmp(ids[i][0], code) == 0) {
            return ids[i][1];
        }
    }
    return irc->slash != NULL ? irc->slash->failed : "msg_rejected";
}

static void on_error(struct irc *irc, const json_t *e)
{
    const char *code = member_text(e, "code");
    int64_t wait_ms = json_integer_value(json_object_get(e, "retry_ms"));
    bool own = irc->waiting && json_object_get(e, "nonce") != NULL;
    bool passing = strcmp(code, "unavailable") == 0 || strcmp(code, "unknown_outcome") == 0 ||
                   strcmp(code, "busy") == 0;
    bool early = strcmp(code, "rate_limited") == 0 && wait_ms <= WAIT_MS_MAX;
    if (own && irc->slash != NULL && (passing || early) && irc->attempts < ATTEMPTS_MAX) {
        irc_continue(irc, wait_ms > 0 ? wait_ms : REPEAT_MS);
        return;
    }
    if (passing && (!own || irc->slash == NULL)) { /* this node can't serve the log-in or a room */
        irc_say(irc, ":" IRC_SERVER " RECONNECT");
        ws_close(irc->conn->ws, 1013, "try again");
    } else if (!irc->registered || strcmp(code, "bad_token") == 0) {
        irc_notice(irc, "", "", "Login authentication failed");
        bytes_close(&irc->in);
        ws_close(irc->conn->ws, 1008, "wrong token");
    } else {
        irc_notice(irc, member_text(irc->request, "room"), notice_id(irc, code, wait_ms > 0),
                   strcmp(code, "unauthorized") == 0 ? "anonymous users can only read"
                                                     : member_text(e, "message"));
    }
    if (own) {
        irc_continue(irc, 0);
    }
}

/* Clients expect a full stop only after the VIPs. */
static void list_holders(struct irc *irc, const char *room, const json_t *users)
{
    char text[HOLDERS_BYTES_MAX + 64] = "Nobody has this role.";
    bool is_vip = strcmp(member_text(irc->request, "role"), "vip") == 0;
    const char *nobody = is_vip ? "no_vips" : "no_mods";
    struct bytes names;
    bytes_init(&names, HOLDERS_BYTES_MAX);
    for (size_t i = 0; i < json_array_size(users); i++) {
        const char *user = json_string_value(json_array_get(users, i));
        bytes_printf(&names, "%s%s", i > 0 ? ", " : "", user != NULL ? user : "");
    }
    if (names.len > 0) {
        (void)snprintf(text, sizeof(text), "Users with this role: %.*s%s", (int)names.len,
                       names.data, is_vip ? "." : "");
    }
    irc_notice(irc, room, names.len > 0 ? irc->slash->done : nobody, text);
    bytes_close(&names);
}

static void on_success(struct irc *irc, const char *type, const json_t *e, const struct bytes *json)
{
    const char *room = member_text(irc->request, "room"), *n = irc->nick;
    bool joined = strcmp(type, "joined") == 0;
    char text[96];
    if (strcmp(type, "authed") == 0) {
        memcpy(irc->nick, irc->conn->user, sizeof(irc->nick));
        irc_welcome(irc);
    } else if (irc->slash == NULL) {
        irc_say(irc, ":%s!%s@%s." IRC_SERVER " %s #%s", n, n, n, joined ? "JOIN" : "PART", room);
    } else if (strcmp(type, "holders") == 0) {
        list_holders(irc, room, json_object_get(e, "users"));
    } else if (irc->slash->done != NULL) {
        (void)str_shorten(text, sizeof(text), "Done: /%s %s", irc->slash->name,
                          member_text(irc->request, "user"));
        irc_notice(irc, room, irc->slash->done, text);
    } else if (json_object_get(irc->request, "text") != NULL) {
        send_userstate(irc, room, json_integer_value(json_object_get(e, "offset")));
    }
    if (joined) {
        irc_names(irc, room);
        send_userstate(irc, room, -1);
        send_event(irc, json);
    }
    irc_continue(irc, 0);
}

void irc_answer(struct conn *c, const struct bytes *json)
{
    json_t *e = json_loadb((const char *)json->data, json->len, 0, NULL);
    const char *type = member_text(e, "type");
    if (e == NULL) {
        irc_continue(c->irc, 0);
        ws_close(c->ws, 1011, "out of memory");
    } else if (strcmp(type, "error") == 0) {
        on_error(c->irc, e);
    } else if (strcmp(type, "role_changed") == 0) {
        send_userstate(c->irc, member_text(e, "room"), -1);
    } else if (strcmp(type, "reviewed") != 0) {
        on_success(c->irc, type, e, json);
    } else if (json_is_false(json_object_get(e, "allow"))) {
        irc_notice(c->irc, member_text(e, "room"), "msg_rejected_mandatory",
                   "A moderator has removed your message.");
    }
    json_decref(e);
}
