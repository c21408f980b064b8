/* Rooms that a connection wants, but that can't be served now. IRC clients don't repeat a JOIN, so
 * the gateway does. */
#include <string.h>

#include "nodes/chat/irc/irc.h"

#define CHECK_NS 1000000000u

static bool is_missing(const struct irc *irc, const char *room)
{
    return json_object_get(irc->missing, room) != NULL;
}

/* False: this node is the cause, so another one is better. A relay that is cut off closes all its
 * connections itself. */
static bool fails_alone(const struct chat *chat, const char *room)
{
    return chat->views == NULL || (chat_is_away(chat, room) && views_current(chat->views));
}

void irc_room_failed(struct conn *c, const char *room)
{
    struct irc *irc = c->irc;
    if (!fails_alone(c->chat, room)) {
        irc_send_away(irc);
        return;
    }
    if (is_missing(irc, room)) {
        return;
    }
    if (json_object_size(irc->missing) + c->n_subs >= IRC_ROOMS_MAX) {
        irc_room_refuse(irc, room, "msg_rejected", "This connection has too many rooms.");
        return;
    }
    if (irc->missing == NULL) {
        irc->missing = json_object();
    }
    if (json_object_set_new(irc->missing, room, json_true()) != 0) {
        ws_close(c->ws, 1011, "out of memory");
        return;
    }
    irc_notice(irc, room, "msg_room_unavailable",
               "This room is unavailable. You will join it when it is back.");
    irc_continue(irc);
}

/* The second notice has the only id that ends a join in both twurple and dank-twitch-irc. */
void irc_room_refuse(struct irc *irc, const char *room, const char *id, const char *text)
{
    irc_notice(irc, room, id, text);
    if ((irc->conn->format & FORMAT_TAGS) != 0) {
        irc_notice(irc, room, "msg_channel_suspended", "You can't join this room.");
    }
}

void irc_room_forget(struct irc *irc, const char *room)
{
    (void)json_object_del(irc->missing, room);
}

bool irc_rooms_need(struct irc *irc, const struct irc_request *r)
{
    bool is_member = conn_sub(irc->conn, r->room) != NULL;
    if (strcmp(r->type, "join") == 0) {
        return !is_member && (!r->is_rejoin || is_missing(irc, r->room));
    }
    if (strcmp(r->type, "leave") != 0) {
        return true;
    }
    if (is_missing(irc, r->room)) {
        irc_room_forget(irc, r->room);
        irc_say_membership(irc, "PART", r->room);
    }
    return is_member;
}

static bool is_rejoining(struct irc *irc, const char *room)
{
    LIST_FOREACH(it, &irc->requests)
    {
        const struct irc_request *r = list_entry(it, struct irc_request, link);
        if (r->is_rejoin && strcmp(r->room, room) == 0) {
            return true;
        }
    }
    return false;
}

/* Opening a room also keeps its mirror, which looks for a home. */
static void rejoin_if_back(struct irc *irc, const char *room)
{
    struct chat *chat = irc->conn->chat;
    struct room_info info;
    int rc = chat->source->open(chat, room, NULL, &info);
    if ((rc != 0 && rc != WEIR_ENOTFOUND) || is_rejoining(irc, room)) {
        return;
    }
    struct irc_request *r =
        irc_request_add(irc, json_pack("{s:s, s:s}", "type", "join", "room", room), NULL, "");
    if (r != NULL) {
        r->is_rejoin = r->has_failed = true;
    }
}

uint64_t irc_rooms_due_ns(const struct irc *irc)
{
    return json_object_size(irc->missing) > 0 ? irc->check_ns : UINT64_MAX;
}

void irc_rooms_check(struct irc *irc)
{
    const uint64_t now_ns = env_now_ns(irc->conn->chat->env);
    if (now_ns < irc_rooms_due_ns(irc)) {
        return;
    }
    irc->check_ns = now_ns + CHECK_NS;
    for (void *it = json_object_iter(irc->missing); it != NULL;
         it = json_object_iter_next(irc->missing, it)) {
        rejoin_if_back(irc, json_object_iter_key(it));
    }
}
