#include "nodes/chat/other_room.h"

#include <stdlib.h>

#include "base/system/map_key.h"
#include "nodes/chat/link/remote.h"
#include "nodes/runtime/calls/calls.h"
#include "proto/calls/chat.pb-c.h"
#include "proto/messages.h"
#include "views/text.h"

#define QUEUE_MAX   CHAT_SENDS_PER_CONN_MAX
#define BAN_KEPT_NS 5000000000u

static int read_here(struct chat *chat, const char *room, const char *user,
                     struct other_room *ret_room)
{
    uint32_t settings[CHAT_SETTINGS];
    struct chat_ban ban;
    int rc = chat_settings(chat->views, room, settings);
    if (rc == 0) {
        bool is_banned = chat_ban_of(chat->views, room, user, env_wall_ms(chat->env), &ban) == 0;
        *ret_room = (struct other_room){.shares_bans = settings[CHAT_SHARE_BANS] != 0,
                                        .refuses_raids = settings[CHAT_NO_RAIDS] != 0,
                                        .is_banned = is_banned,
                                        .is_banned_permanently = is_banned && ban.until_ms == 0};
    }
    return rc;
}

/* --- Answering --- */

struct pending_reply {
    struct view_catch_up catch_up;
    struct chat *chat;
    struct incoming *in;
    const Weir__ChatRoomRequest *request;
};

static void send_reply(struct view_catch_up *catch_up, int status)
{
    const struct pending_reply *p = catch_up->data;
    Weir__ChatRoomReply reply = WEIR__CHAT_ROOM_REPLY__INIT;
    struct other_room room;
    if (status != 0 || call_is_abandoned(p->in) ||
        read_here(p->chat, p->request->room, p->request->user, &room) != 0) {
        call_fail(p->in, WEIR_EUNAVAILABLE);
        return;
    }
    reply.share_bans = room.shares_bans;
    reply.no_raids = room.refuses_raids;
    reply.banned = room.is_banned;
    reply.permanent = room.is_banned_permanently;
    call_reply(p->in, &reply.base);
}

static void on_call(void *chat, struct incoming *in, const void *message)
{
    const Weir__ChatRoomRequest *request = message;
    if (!name_valid(request->user)) {
        call_fail(in, WEIR_EINVAL);
        return;
    }
    struct pending_reply *p = call_state(in, sizeof(*p));
    if (p == NULL) {
        return;
    }
    *p = (struct pending_reply){.catch_up.data = p, .chat = chat, .in = in, .request = request};
    if (!request->fresh) {
        send_reply(&p->catch_up, 0);
    } else if (views_catch_up(p->chat->views, VIEW_CHAT, request->room, &p->catch_up, send_reply) !=
               0) {
        call_fail(in, WEIR_EUNAVAILABLE);
    }
}

void other_rooms_start(struct chat *chat)
{
    call_serve(chat->node, &weir__chat_room_request__descriptor, on_call, chat);
}

/* --- Asking --- */

struct known_room {
    char name[NAME_LEN_MAX + 1];
    int status;
    struct other_room room;
};

struct queued {
    json_t *json;
    uint32_t number;
};

/* The requests of a connection that wait. The first one is the one that asks. */
struct lookup {
    struct map_link link;
    struct conn *conn;
    struct call *call; /* NULL: the first request is running */
    struct queued queue[QUEUE_MAX];
    unsigned n_queued;
    struct known_room known[CHAT_BAN_LISTS_MAX]; /* by the first request */
    unsigned n_known;
};

static struct lookup *lookup_of(const struct conn *c)
{
    return MAP_GET_KEY(&c->chat->lookups, c, struct lookup, conn);
}

void other_room_forget(struct conn *c)
{
    struct lookup *l = lookup_of(c);
    if (l == NULL) {
        return;
    }
    call_cancel(&l->call);
    for (unsigned i = 0; i < l->n_queued; i++) {
        json_decref(l->queue[i].json);
    }
    map_remove(&c->chat->lookups, &l->link);
    free(l);
}

static bool enqueue(struct lookup *l, const struct request *r)
{
    json_t *json = l->n_queued < QUEUE_MAX ? json_deep_copy(r->json) : NULL;
    if (json != NULL) {
        l->queue[l->n_queued++] = (struct queued){json, conn_request_number(l->conn)};
    }
    return json != NULL;
}

bool other_room_holds(struct conn *c, const struct request *r)
{
    struct lookup *l = lookup_of(c);
    if (l == NULL || l->call == NULL || r->command == NULL ||
        (r->command->body == 0 && strcmp(r->command->name, "auth") != 0)) {
        return false;
    }
    if (!enqueue(l, r)) {
        conn_error(c, "busy", r->nonce, "too many requests wait for the cluster");
    }
    return true;
}

static void run_queue(struct lookup *l)
{
    struct conn *c = l->conn;
    while (l->n_queued > 0) {
        conn_set_request_number(c, l->queue[0].number);
        conn_request(c, l->queue[0].json);
        conn_set_request_number(c, 0);
        if (l->call != NULL) {
            return;
        }
        json_decref(l->queue[0].json);
        memmove(l->queue, l->queue + 1, --l->n_queued * sizeof(l->queue[0]));
        l->n_known = 0;
    }
    other_room_forget(c);
}

static void on_answer(void *data, int rc, const void *message)
{
    struct lookup *l = data;
    struct known_room *known = &l->known[l->n_known++];
    const Weir__ChatRoomReply *reply = message;
    known->status = rc == 0 ? 0 : WEIR_EUNAVAILABLE;
    if (rc == 0) {
        known->room = (struct other_room){.shares_bans = reply->share_bans != 0,
                                          .refuses_raids = reply->no_raids != 0,
                                          .is_banned = reply->banned != 0,
                                          .is_banned_permanently = reply->permanent != 0};
    }
    if (!l->conn->chat->stopping) {
        run_queue(l);
    }
}

static struct lookup *lookup_new(struct conn *c, const struct request *r)
{
    struct lookup *l = calloc(1, sizeof(*l));
    if (l == NULL) {
        return NULL;
    }
    l->conn = c;
    if (!enqueue(l, r)) {
        free(l);
        return NULL;
    }
    map_add(&c->chat->lookups, &l->link, conn_hash(c));
    return l;
}

static int read_at_home(struct conn *c, const struct request *r, const char *room, const char *user,
                        bool is_fresh, struct other_room *ret_room)
{
    struct lookup *running = lookup_of(c);
    for (unsigned i = 0; running != NULL && i < running->n_known; i++) {
        if (strcmp(running->known[i].name, room) == 0) {
            if (running->known[i].status == 0) {
                *ret_room = running->known[i].room;
            }
            return running->known[i].status;
        }
    }
    struct lookup *l = running != NULL ? running : lookup_new(c, r);
    if (l == NULL || l->call != NULL || l->n_known == CHAT_BAN_LISTS_MAX) {
        return WEIR_EBUSY;
    }
    Weir__ChatRoomRequest request = WEIR__CHAT_ROOM_REQUEST__INIT;
    request.room = message_text(room);
    request.user = message_text(user);
    request.fresh = is_fresh;
    text_copy(l->known[l->n_known].name, sizeof(l->known[0].name), room);
    int rc = call_home(c->chat->node, &request.base, on_answer, l, &l->call);
    if (rc != 0 && running == NULL) {
        other_room_forget(c);
    }
    return rc == 0 ? SOURCE_WAITS : rc;
}

int other_room_read(struct conn *c, const struct request *r, const char *room, const char *user,
                    struct other_room *ret_room)
{
    if (!name_valid(room) || node_serves_channel(c->chat->node, room)) {
        return read_here(c->chat, room, user, ret_room);
    }
    return read_at_home(c, r, room, user, true, ret_room);
}

int other_room_bans(struct conn *c, const struct request *r, const char *room, bool *ret_bans)
{
    struct chat *chat = c->chat;
    uint64_t hash = chat_hash(chat, room) * 31 + chat_hash(chat, c->user);
    uint64_t now_ns = env_now_ns(chat->env);
    struct shared_ban_slot *slot = &chat->shared_bans[hash % CHAT_SHARED_BAN_SLOTS];
    if (slot->hash != hash || now_ns >= slot->until_ns) {
        struct other_room other = {0};
        int rc = read_at_home(c, r, room, c->user, false, &other);
        if (rc != 0 && rc != WEIR_EUNAVAILABLE) {
            return rc;
        }
        *slot = (struct shared_ban_slot){hash, now_ns + BAN_KEPT_NS,
                                         other.shares_bans && other.is_banned_permanently};
    }
    *ret_bans = slot->is_banned;
    return 0;
}
