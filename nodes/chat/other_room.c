#include "nodes/chat/other_room.h"

#include <stdio.h>
#include <stdlib.h>

#include "nodes/chat/link/remote.h"
#include "nodes/common/homes/call.h"
#include "views/text.h"

#define PATH        "/internal/chat/room"
#define TRY_MS      2000
#define ANSWER_MAX  256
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

struct question {
    struct view_catch_up catch_up;
    struct chat *chat;
    struct http_exchange *ex; /* NULL: the other node has gone */
    char room[NAME_LEN_MAX + 1], user[NAME_LEN_MAX + 1];
};

static void on_gone(void *data, struct http_exchange *ex)
{
    struct question *q = data;
    (void)ex;
    q->ex = NULL;
}

static void answer_question(struct view_catch_up *catch_up, int status)
{
    struct question *q = catch_up->data;
    struct other_room room;
    char text[ANSWER_MAX];
    if (q->ex != NULL && status == 0 && read_here(q->chat, q->room, q->user, &room) == 0) {
        (void)snprintf(text, sizeof(text),
                       "{\"share_bans\":%d,\"no_raids\":%d,\"banned\":%d,\"permanent\":%d}",
                       room.shares_bans, room.refuses_raids, room.is_banned,
                       room.is_banned_permanently);
        http_respond_json(q->ex, 200, text);
    } else if (q->ex != NULL) {
        http_respond_text(q->ex, 503, "this node cannot read the room now\n");
    }
    free(q);
}

/* With `fresh`, the answer has all changes that were acknowledged before. */
static void on_question(void *data, struct http_exchange *ex)
{
    struct chat *chat = data;
    const char *room = http_query(ex, "room"), *user = http_query(ex, "user");
    uint32_t partition = homes_partition(chat->node->homes, room != NULL ? room : "");
    if (!home_admits(chat->node, ex, partition)) {
        return;
    }
    if (room == NULL || user == NULL || !name_valid(room) || !name_valid(user)) {
        http_respond_text(ex, 400, "room and user must be names\n");
        return;
    }
    struct question *q = malloc(sizeof(*q));
    if (q == NULL) {
        http_respond_text(ex, 503, "out of memory\n");
        return;
    }
    *q = (struct question){.catch_up.data = q, .chat = chat, .ex = ex};
    text_copy(q->room, sizeof(q->room), room);
    text_copy(q->user, sizeof(q->user), user);
    if (http_query(ex, "fresh") == NULL) {
        answer_question(&q->catch_up, 0);
        return;
    }
    http_on_abort(ex, on_gone, q);
    int rc = views_catch_up(chat->views, VIEW_CHAT, q->room, &q->catch_up, answer_question);
    if (rc != 0) {
        answer_question(&q->catch_up, rc);
    }
}

int other_rooms_start(struct chat *chat, struct error *err)
{
    const struct http_route route = {
        .method = "GET", .path = PATH, .handler = on_question, .data = chat};
    return chat->node->to_homes != NULL ? node_routes(chat->node, &route, 1, err) : 0;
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
    struct home_call *call; /* NULL: the first request is running */
    struct queued queue[QUEUE_MAX];
    unsigned n_queued;
    struct known_room known[CHAT_BAN_LISTS_MAX]; /* by the first request */
    unsigned n_known;
};

static struct lookup *lookup_of(const struct conn *c)
{
    if (c->chat->lookups.n == 0) {
        return NULL;
    }
    MAP_FIND(it, &c->chat->lookups, conn_hash(c))
    {
        struct lookup *l = container_of(it, struct lookup, link);
        if (l->conn == c) {
            return l;
        }
    }
    return NULL;
}

void other_room_forget(struct conn *c)
{
    struct lookup *l = lookup_of(c);
    if (l == NULL) {
        return;
    }
    home_call_cancel(l->call);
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

static void on_answer(void *data, int status, struct http_body *body)
{
    struct lookup *l = data;
    struct known_room *known = &l->known[l->n_known++];
    json_t *json = status == 200 ? json_loadb((const char *)body->data, body->len, 0, NULL) : NULL;
    known->status = json != NULL ? 0 : WEIR_EUNAVAILABLE;
    known->room = (struct other_room){
        .shares_bans = json_integer_value(json_object_get(json, "share_bans")) != 0,
        .refuses_raids = json_integer_value(json_object_get(json, "no_raids")) != 0,
        .is_banned = json_integer_value(json_object_get(json, "banned")) != 0,
        .is_banned_permanently = json_integer_value(json_object_get(json, "permanent")) != 0};
    json_decref(json);
    l->call = NULL;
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

static int read_at_home(struct conn *c, const struct request *r, const char *room, const char *path,
                        struct other_room *ret_room)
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
    const struct home_request request = {.partition = homes_partition(c->chat->node->homes, room),
                                         .path = path,
                                         .try_ms = TRY_MS,
                                         .response_max = ANSWER_MAX};
    text_copy(l->known[l->n_known].name, sizeof(l->known[0].name), room);
    int rc = home_call(c->chat->node, &request, on_answer, l, &l->call);
    if (rc != 0 && running == NULL) {
        other_room_forget(c);
    }
    return rc == 0 ? SOURCE_WAITS : rc;
}

int other_room_read(struct conn *c, const struct request *r, const char *room, const char *user,
                    struct other_room *ret_room)
{
    char path[128];
    if (!name_valid(room) || node_serves_channel(c->chat->node, room)) {
        return read_here(c->chat, room, user, ret_room);
    }
    (void)snprintf(path, sizeof(path), PATH "?room=%s&user=%s&fresh", room, user);
    return read_at_home(c, r, room, path, ret_room);
}

int other_room_bans(struct conn *c, const struct request *r, const char *room, bool *ret_bans)
{
    struct chat *chat = c->chat;
    uint64_t hash = chat_hash(chat, room) * 31 + chat_hash(chat, c->user);
    uint64_t now_ns = env_now_ns(chat->env);
    struct shared_ban_slot *slot = &chat->shared_bans[hash % CHAT_SHARED_BAN_SLOTS];
    if (slot->hash != hash || now_ns >= slot->until_ns) {
        char path[128];
        struct other_room other = {0};
        (void)snprintf(path, sizeof(path), PATH "?room=%s&user=%s", room, c->user);
        int rc = read_at_home(c, r, room, path, &other);
        if (rc != 0 && rc != WEIR_EUNAVAILABLE) {
            return rc;
        }
        *slot = (struct shared_ban_slot){hash, now_ns + BAN_KEPT_NS,
                                         other.shares_bans && other.is_banned_permanently};
    }
    *ret_bans = slot->is_banned;
    return 0;
}
