/* Translates the answers to a connection's own requests. */
#include <string.h>

#include "base/text/strbuf.h"
#include "nodes/chat/irc/irc.h"
#include "nodes/chat/person.h"

#define HOLDERS_BYTES_MAX 4000

static void send_event(struct irc *irc, const struct bytes *json)
{
    struct bytes lines;
    bytes_init(&lines, CHAT_EVENT_MAX);
    irc_event_put(&lines, json, irc->conn->format);
    conn_send_text(irc->conn, &lines);
    bytes_close(&lines);
}

/* `person` may be NULL or empty. */
static void send_userstate(struct irc *irc, const char *room, int64_t offset,
                           const struct bytes *person)
{
    if (irc->conn->user[0] == '\0') {
        return;
    }
    struct bytes json = answer_begin("userstate", room, NULL);
    json_put_number(&json, "offset", offset);
    if (person != NULL && person->len > 0) {
        bytes_put(&json, person->data, person->len);
    } else {
        person_put(&json, irc->conn, room);
    }
    bytes_put_u8(&json, '}');
    send_event(irc, &json);
    bytes_close(&json);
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
    send_userstate(irc, "", -1, NULL);
}

void irc_names(struct irc *irc, const char *room)
{
    const char *n = irc->nick;
    irc_say(irc, ":%s." IRC_SERVER " 353 %s = #%s :%s", n, n, room, n);
    irc_say(irc, ":%s." IRC_SERVER " 366 %s #%s :End of /NAMES list", n, n, room);
}

static const char *notice_id(const struct slash *slash, const char *code, bool ends)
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
    return slash != NULL ? slash->failed : "msg_rejected";
}

/* Each of them would take as long to fail, and the last would be sent minutes late. */
static void refuse_queued(struct irc *irc, const struct irc_request *failed)
{
    LIST_FOREACH_SAFE(it, next, &irc->requests)
    {
        struct irc_request *r = list_entry(it, struct irc_request, link);
        if (r->state == IRC_QUEUED && r->slash != NULL && strcmp(r->room, failed->room) == 0) {
            irc_notice(irc, r->room, r->slash->failed, "This room is unavailable.");
            irc_request_free(irc, r);
        }
    }
}

/* `r` is NULL if the error answers no request. False: the request is repeated. */
static bool on_error(struct irc *irc, struct irc_request *r, const json_t *e)
{
    const char *code = member_text(e, "code"), *room = r != NULL ? r->room : "";
    const struct slash *slash = r != NULL ? r->slash : NULL;
    int64_t wait_ms = json_integer_value(json_object_get(e, "retry_ms"));
    bool is_join = r != NULL && strcmp(r->type, "join") == 0;
    bool passing = strcmp(code, "unavailable") == 0 || strcmp(code, "unknown_outcome") == 0 ||
                   strcmp(code, "busy") == 0;
    bool early = strcmp(code, "rate_limited") == 0 && wait_ms <= IRC_PACE_MS_MAX;
    if (slash != NULL && (passing || early) &&
        irc_request_repeat(irc, r, passing ? IRC_FAILED : IRC_PACED, wait_ms)) {
        return false;
    }
    if (passing && is_join) {
        irc_room_failed(irc->conn, room);
        return true;
    }
    if (passing && slash == NULL) { /* this node can't serve the log-in */
        irc_send_away(irc);
    } else if (!irc->registered || strcmp(code, "bad_token") == 0) {
        irc_notice(irc, "", "", "Login authentication failed");
        bytes_close(&irc->in);
        ws_close(irc->conn->ws, 1008, "wrong token");
    } else if (is_join) {
        irc_room_refuse(irc, room, notice_id(NULL, code, wait_ms > 0), member_text(e, "message"));
    } else {
        irc_notice(irc, room, notice_id(slash, code, wait_ms > 0),
                   strcmp(code, "unauthorized") == 0 ? "anonymous users can only read"
                                                     : member_text(e, "message"));
    }
    if (is_join) {
        irc_room_forget(irc, room);
    }
    if (passing && slash != NULL) {
        refuse_queued(irc, r);
    }
    return true;
}

/* Clients expect a full stop only after the VIPs. */
static void list_holders(struct irc *irc, const struct irc_request *r, const json_t *users)
{
    char text[HOLDERS_BYTES_MAX + 64] = "Nobody has this role.";
    bool is_vip = strcmp(member_text(r->json, "role"), "vip") == 0;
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
    irc_notice(irc, r->room, names.len > 0 ? r->slash->done : nobody, text);
    bytes_close(&names);
}

static void on_joined(struct irc *irc, const struct irc_request *r, const struct bytes *json)
{
    irc_room_forget(irc, r->room);
    irc_say_membership(irc, "JOIN", r->room);
    irc_names(irc, r->room);
    send_userstate(irc, r->room, -1, &r->person);
    send_event(irc, json);
}

static void on_success(struct irc *irc, const struct irc_request *r, const json_t *e,
                       const struct bytes *json)
{
    const char *type = member_text(e, "type");
    char text[96];
    if (strcmp(type, "authed") == 0) {
        memcpy(irc->nick, irc->conn->user, sizeof(irc->nick));
        irc_welcome(irc);
    } else if (strcmp(type, "joined") == 0) {
        on_joined(irc, r, json);
    } else if (r->slash == NULL) {
        irc_say_membership(irc, "PART", r->room);
    } else if (strcmp(type, "holders") == 0) {
        list_holders(irc, r, json_object_get(e, "users"));
    } else if (r->slash->done != NULL) {
        (void)str_shorten(text, sizeof(text), "Done: /%s %s", r->slash->name,
                          member_text(r->json, "user"));
        irc_notice(irc, r->room, r->slash->done, text);
    } else if (json_object_get(r->json, "text") != NULL) {
        send_userstate(irc, r->room, json_integer_value(json_object_get(e, "offset")), NULL);
    }
}

/* NULL: it is a notice. */
static struct irc_request *request_of(struct irc *irc, const json_t *e)
{
    const char *type = member_text(e, "type"), *nonce = member_text(e, "nonce");
    if (strcmp(type, "authed") == 0 || strcmp(type, "joined") == 0 || strcmp(type, "left") == 0) {
        return irc_request_find(irc, NULL, member_text(e, "room"));
    }
    return nonce != NULL && strcmp(type, "reviewed") != 0 ? irc_request_find(irc, nonce, NULL)
                                                          : NULL;
}

static void on_notice(struct irc *irc, const json_t *e)
{
    const char *type = member_text(e, "type");
    if (strcmp(type, "role_changed") == 0) {
        send_userstate(irc, member_text(e, "room"), -1, NULL);
    } else if (strcmp(type, "reviewed") == 0 && json_is_false(json_object_get(e, "allow"))) {
        irc_notice(irc, member_text(e, "room"), "msg_rejected_mandatory",
                   "A moderator has removed your message.");
    }
}

void irc_answer(struct conn *c, const struct bytes *json)
{
    struct irc *irc = c->irc;
    json_t *e = json_loadb((const char *)json->data, json->len, 0, NULL);
    if (e == NULL) {
        ws_close(c->ws, 1011, "out of memory");
        return;
    }
    struct irc_request *r = request_of(irc, e);
    bool is_final = true;
    if (strcmp(member_text(e, "type"), "error") == 0) {
        is_final = on_error(irc, r, e);
    } else if (r != NULL) {
        on_success(irc, r, e, json);
    } else {
        on_notice(irc, e);
    }
    if (r != NULL) {
        irc_continue(irc);
    }
    if (r != NULL && is_final) {
        irc_request_free(irc, r);
    }
    json_decref(e);
}
