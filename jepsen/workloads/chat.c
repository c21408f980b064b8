/* Chat over WebSocket. Users send messages, each over two connections to two gateways. The owner
 * bans, unbans, sets modes and undoes these; the affected users then send at the same moment. One
 * listener per gateway records the events that its gateway shows; another one moves from gateway to
 * gateway. Requests without an answer are repeated at another gateway with the same nonce.
 *
 * Sometimes a user logs out somewhere, and continues with a new token once the old one is refused.
 *
 *   :say {:room 1, :user 3, :id 17, :token 0}   :logout {:user 3, :token 0}   :ban {:room 1, :user 3, :for 2}   :unban {:room 1, :user 3}
 *   :slow {:room 1, :seconds 2}   :mode, :undo {:room 1, :value 3}   each -> and :offset
 *   :recv -> {:room 1, :gateway "n1", :events [[offset :msg id user ms] ..]}
 *   :join {:room 1, :gateway "n1"}    started again */
#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/strbuf.h"
#include "jepsen/workloads/chat_wire.h"
#include "jepsen/workloads/web.h"
#include "net/ws_client.h"

#define ROOMS      3
#define TIMEOUT_NS UINT64_C(6000000000)
#define SWEEP_US   50000u
#define REDIAL_NS  UINT64_C(300000000)
#define JOIN_NS    UINT64_C(1000000000) /* until an unanswered join is repeated */
#define PING_NS    UINT64_C(1000000000)
#define SILENCE_NS UINT64_C(5000000000) /* then the connection is closed */
#define RECV_NS    UINT64_C(1000000000)
#define ROAM_NS    UINT64_C(2500000000)
#define EVENTS_MAX (192u << 10) /* bytes of EDN buffered per listener and room */
#define TALK_MS    1600         /* between two messages, at most */
#define OWNER_MS   500
#define EAGER_NS   UINT64_C(300000000) /* users silent for this long join the race with a command */
#define UNDOABLE   4
#define LOG_OUTS   5 /* one in so many of the owner's turns */
#define NEVER      UINT64_MAX

enum role { LISTENER, ROAMER, OWNER, TALKER };
static const char *const names[] = {"say", "ban", "unban", "slow", "mode", "undo"};

struct worker {
    struct chat *chat;
    struct process *p;
    enum role role;
    unsigned gateway;     /* for hosts_edge */
    unsigned user, token; /* token: how often the user had logged out when it connected */
    struct ws_client *ws;
    bool opened, authed, joined[ROOMS];
    uint64_t redial_ns, received_ns, ping_ns, roam_ns, join_ns[ROOMS];
    int64_t seen[ROOMS]; /* offset of the last event; -1: none */
    /* The open request */
    enum action action;
    unsigned room, target, value, number; /* target: user of a ban; value: see chat_wire_request */
    bool open, again;                     /* again: with the same nonce */
    bool repeat;                          /* repeat a command that was not executed */
    bool aimed;                           /* `room` is the one of the owner's last command */
    uint64_t deadline_ns, said_ns;
    /* For listeners */
    struct bytes events[ROOMS];
    bool receiving;
    uint64_t started_ns;
};

struct chat {
    struct run *run;
    struct web *web;
    struct http_client *http;
    struct worker *workers, *owner, *talkers;
    unsigned n, n_talkers, n_users, step;
    char (*tokens)[128]; /* of the users; the owner's comes last */
    char fresh[128];     /* the next one of the user who logs out */
    unsigned *logouts;   /* by user */
    uint64_t *banned;    /* by user: bits of rooms, as known to the owner */
    unsigned undoable[ROOMS][UNDOABLE], n_undoable[ROOMS]; /* offsets of the last commands */
    unsigned mode[ROOMS];                                  /* the last value of MODE */
    struct env_timer timer;
    bool final, done;
    int64_t last[ROOMS]; /* at the end: offset that all listeners must see; -1: not yet */
};

static uint64_t now_of(const struct chat *chat)
{
    return env_now_ns(run_env(chat->run));
}

static const struct host *host_of(const struct worker *w)
{
    return hosts_edge(run_hosts(w->chat->run), w->gateway);
}

static bool listens(const struct worker *w)
{
    return w->role == LISTENER || w->role == ROAMER;
}

/* --- Ends of requests --- */

static unsigned id_of(const struct worker *w)
{
    return w->p->slot * 100000 + w->number;
}

static void put_request(const struct worker *w, char *out, size_t size)
{
    size_t n = str_print(out, size, "{:room %u", w->room);
    if (w->action == SAY) {
        (void)snprintf(out + n, size - n, ", :user %u, :id %u, :token %u", w->user, id_of(w),
                       w->token);
    } else if (w->action == SLOW) {
        (void)snprintf(out + n, size - n, ", :seconds %u", w->value);
    } else if (w->action > SLOW) {
        (void)snprintf(out + n, size - n, ", :value %u", w->value);
    } else if (w->action == BAN) {
        (void)snprintf(out + n, size - n, ", :user %u, :for %u", w->target, w->value);
    } else {
        (void)snprintf(out + n, size - n, ", :user %u", w->target);
    }
}

static bool is_one_of(const char *code, const char *const *codes)
{
    for (; code != NULL && *codes != NULL; codes++) {
        if (strcmp(code, *codes) == 0) {
            return true;
        }
    }
    return false;
}

static void finish(struct worker *w, enum history_type type, const char *error, int64_t offset)
{
    static const char *const rules[] = {
        "banned",   "already_banned", "slow_mode",   "rate_limited",   "not_found",
        "no_links", "paused",         "emotes_only", "followers_only", NULL};
    struct chat *chat = w->chat;
    char text[128];
    put_request(w, text, sizeof(text));
    w->open = false;
    w->again = type == HISTORY_INFO && w->action == SAY;
    w->repeat =
        w->action != SAY && w->action <= SLOW && type != HISTORY_OK && !is_one_of(error, rules);
    if (type == HISTORY_OK) {
        process_end(w->p, type, NULL, "%s, :offset %" PRId64 "}", text, offset);
        if (chat->final && w->action == SAY) {
            chat->last[w->room] = offset;
        } else if (w->action != SAY && w->action != UNDO && offset > 0) {
            chat->undoable[w->room][chat->n_undoable[w->room]++ % UNDOABLE] = (unsigned)offset;
        }
    } else if (type == HISTORY_FAIL && is_one_of(error, rules)) {
        process_end(w->p, type, NULL, "%s, :refused :%s}", text, error);
    } else {
        process_end(w->p, type, error, "%s}", text);
    }
    if (w->action == BAN && type != HISTORY_FAIL) {
        chat->banned[w->target] |= w->value == 0 ? UINT64_C(1) << w->room : 0;
    } else if (w->action == UNBAN && type != HISTORY_INFO) {
        chat->banned[w->target] &= ~(UINT64_C(1) << w->room);
    }
    uint64_t ms = w->role == OWNER ? OWNER_MS : TALK_MS;
    w->p->next_ns = now_of(chat) + UINT64_C(1000000) * (ms / 8 + run_random(chat->run, ms));
}

static void nonce_of(const struct worker *w, char *out, size_t size)
{
    (void)snprintf(out, size, "%u-%u", w->p->slot, w->number);
}

static bool is_about_request(const struct worker *w, json_t *m)
{
    char nonce[48];
    const char *theirs = json_string_value(json_object_get(m, "nonce"));
    nonce_of(w, nonce, sizeof(nonce));
    return w->open && theirs != NULL && strcmp(theirs, nonce) == 0;
}

static void drop(struct worker *w);

static void on_error(struct worker *w, json_t *m)
{
    static const char *const unknown[] = {"unavailable", "unknown_outcome", NULL};
    static const char *const logged_out[] = {"bad_token", "unauthorized", NULL};
    const char *code = json_string_value(json_object_get(m, "code"));
    code = code != NULL ? code : "error";
    if (is_about_request(w, m)) {
        finish(w, is_one_of(code, unknown) ? HISTORY_INFO : HISTORY_FAIL, code, -1);
    }
    /* A node that is still starting rejects all tokens: try another one. */
    if (!listens(w) && (!w->authed || is_one_of(code, logged_out))) {
        drop(w);
    }
}

/* --- Events of listeners --- */

static int64_t number(json_t *m, const char *name)
{
    return json_integer_value(json_object_get(m, name));
}

static int room_of(json_t *m)
{
    const char *room = json_string_value(json_object_get(m, "room"));
    return room != NULL && strncmp(room, "room", 4) == 0 ? (int)strtol(room + 4, NULL, 10) : -1;
}

static const char *gateway_of(const struct worker *w)
{
    return host_of(w)->name;
}

static void recv_begin(struct worker *w)
{
    process_invoke(w->p, "recv", "nil");
    w->receiving = true;
    w->started_ns = now_of(w->chat);
}

static void recv_end(struct worker *w, unsigned room)
{
    w->receiving = false;
    process_end(w->p, HISTORY_OK, NULL, "{:room %u, :gateway \"%s\", :events [%.*s]}", room,
                gateway_of(w), (int)w->events[room].len, (const char *)w->events[room].data);
    bytes_reset(&w->events[room]);
    w->p->next_ns = 0;
}

static void show(struct worker *w, unsigned room, const char *type, json_t *m)
{
    struct bytes *out = &w->events[room];
    if (!chat_wire_event(out, type, m)) {
        return;
    }
    if (bytes_error(out) != 0) {
        run_failed(w->chat->run, "no memory for a listener's events");
    }
    w->seen[room] = number(m, "offset");
    if (out->len > EVENTS_MAX / 2) { /* a burst can fill the buffer before the next sweep */
        if (!w->receiving) {
            recv_begin(w);
        }
        recv_end(w, room);
    }
}

static unsigned fullest(const struct worker *w)
{
    unsigned most = 0;
    for (unsigned r = 1; r < ROOMS; r++) {
        most = w->events[r].len > w->events[most].len ? r : most;
    }
    return most;
}

/* Drops older events: they are unrelated to those after the new join. */
static void restart(struct worker *w, unsigned room)
{
    if (!w->receiving) {
        recv_begin(w);
    }
    recv_end(w, room);
    process_invoke(w->p, "join", "{:room %u, :gateway \"%s\"}", room, gateway_of(w));
    process_end(w->p, HISTORY_OK, NULL, "{:room %u, :gateway \"%s\"}", room, gateway_of(w));
}

/* --- The connection --- */

static void send_json(struct worker *w, json_t *m)
{
    char *text = json_dumps(m, JSON_COMPACT);
    json_decref(m);
    if (text != NULL && w->ws != NULL && w->opened) {
        (void)ws_client_send(w->ws, text, strlen(text));
    }
    free(text);
}

static void join(struct worker *w, unsigned room)
{
    char name[16];
    (void)snprintf(name, sizeof(name), "room%u", room);
    w->join_ns[room] = now_of(w->chat) + JOIN_NS;
    send_json(w, json_pack("{s:s, s:s, s:I}", "type", "join", "room", name, "after",
                           (json_int_t)w->seen[room]));
}

static void on_joined(struct worker *w, json_t *m, unsigned room)
{
    w->joined[room] = true;
    if (!json_is_true(json_object_get(m, "resumed"))) {
        restart(w, room);
    }
}

static void on_message(void *data, struct ws_client *c, const char *text, size_t n)
{
    struct worker *w = data;
    json_t *m = json_loadb(text, n, 0, NULL);
    const char *type = json_string_value(json_object_get(m, "type"));
    int room = room_of(m);
    bool in_room = listens(w) && room >= 0 && room < ROOMS;
    (void)c;
    w->received_ns = now_of(w->chat);
    if (type == NULL) {
        run_found(w->chat->run, "malformed-event", "a gateway sent invalid JSON");
    } else if (strcmp(type, "authed") == 0) {
        w->authed = true;
    } else if (strcmp(type, "ack") == 0 && is_about_request(w, m)) {
        finish(w, HISTORY_OK, NULL, number(m, "offset"));
    } else if (strcmp(type, "error") == 0) {
        on_error(w, m);
    } else if (strcmp(type, "joined") == 0 && in_room) {
        on_joined(w, m, (unsigned)room);
    } else if (strcmp(type, "lagged") == 0 && in_room) {
        w->joined[room] = false;
        join(w, (unsigned)room);
    } else if (in_room) {
        show(w, (unsigned)room, type, m);
    }
    json_decref(m);
}

static void on_opened(void *data, struct ws_client *c)
{
    struct worker *w = data;
    w->ws = c;
    w->opened = true;
    w->authed = listens(w);
    w->roam_ns = now_of(w->chat) + ROAM_NS;
    for (unsigned r = 0; r < ROOMS && listens(w); r++) {
        join(w, r);
    }
    if (!listens(w)) {
        unsigned who = w->role == OWNER ? w->chat->n_users : w->user;
        w->token = w->chat->logouts[who];
        send_json(w, json_pack("{s:s, s:s}", "type", "auth", "token", w->chat->tokens[who]));
    }
}

/* The next gateway that is a member: a removed node serves no clients. */
static void move_on(struct worker *w)
{
    const struct hosts *h = run_hosts(w->chat->run);
    for (unsigned i = 0; i < hosts_n_edges(h); i++) {
        w->gateway = (w->gateway + 1) % hosts_n_edges(h);
        if (host_of(w)->member) {
            return;
        }
    }
}

static void lost(struct worker *w)
{
    w->ws = NULL;
    w->opened = w->authed = false;
    memset(w->joined, 0, sizeof(w->joined));
    w->redial_ns = now_of(w->chat) + REDIAL_NS;
    if (w->role != LISTENER || !host_of(w)->member) {
        move_on(w);
    }
    if (w->open) {
        finish(w, HISTORY_INFO, "connection lost", -1);
    }
}

static void on_closed(void *data, struct ws_client *c, int status)
{
    (void)c;
    (void)status;
    lost(data);
}

static void drop(struct worker *w)
{
    if (w->ws != NULL) {
        ws_client_free(w->ws);
        lost(w);
    }
}

static void dial(struct worker *w)
{
    struct ws_client_events events = {
        .data = w, .opened = on_opened, .message = on_message, .closed = on_closed};
    struct error err = {0};
    w->redial_ns = NEVER;
    w->received_ns = now_of(w->chat);
    if (ws_client_dial(w->chat->http, host_of(w)->address, HOST_PORT_HTTP, "/chat", "weir.chat.v1",
                       &events, &w->ws, &err) != 0) {
        lost(w);
    }
}

/* --- Requests --- */

static json_t *request_of(const struct worker *w)
{
    char nonce[48];
    json_t *m = chat_wire_request(w->action, w->target, w->action == SAY ? id_of(w) : w->value);
    nonce_of(w, nonce, sizeof(nonce));
    (void)json_object_set_new(m, "room", json_sprintf("room%u", w->room));
    (void)json_object_set_new(m, "nonce", json_string(nonce));
    return m;
}

static void ask(struct worker *w)
{
    char text[128];
    put_request(w, text, sizeof(text));
    process_invoke(w->p, names[w->action], "%s}", text);
    w->open = true;
    w->aimed = false;
    w->said_ns = now_of(w->chat);
    w->deadline_ns = w->said_ns + TIMEOUT_NS;
    send_json(w, request_of(w));
}

/* Makes the affected users send now, at their own gateways: their messages race with the owner's
 * command. */
static void trigger_messages(struct chat *chat, const struct worker *owner)
{
    uint64_t now = now_of(chat);
    for (unsigned i = 0; i < chat->n_talkers; i++) {
        struct worker *w = &chat->talkers[i];
        bool meant = owner->action >= SLOW || w->user == owner->target;
        if (meant && !w->open && !w->again && now > w->said_ns + EAGER_NS) {
            w->aimed = true;
            w->room = owner->room;
            w->p->next_ns = now;
        }
    }
}

static void draw_command(struct worker *w)
{
    static const unsigned slow[] = {0, 0, 0, 1, 2, 3};
    static const enum action actions[] = {BAN,  BAN, BAN,  BAN,  UNBAN, UNBAN, UNBAN, SLOW,
                                          SLOW, SAY, MODE, MODE, MODE,  UNDO,  UNDO,  UNDO};
    struct run *run = w->chat->run;
    w->action = actions[run_random(run, sizeof(actions) / sizeof(actions[0]))];
    w->target = (unsigned)run_random(run, w->chat->n_users);
    if (w->action == SLOW) {
        w->value = slow[run_random(run, sizeof(slow) / sizeof(slow[0]))];
    } else if (w->action == MODE) { /* mostly no_links: the others silence all users */
        unsigned *last = &w->chat->mode[w->room];
        w->value = *last =
            *last % 2 == 1 ? *last - 1
                           : (unsigned)(2 * run_random(run, 2) * run_random(run, CHAT_MODES) + 1);
    } else if (w->action == UNDO) {
        unsigned n = w->chat->n_undoable[w->room];
        w->action = n == 0 ? SAY : UNDO;
        w->value = n == 0 ? 0 : w->chat->undoable[w->room][run_random(run, n) % UNDOABLE];
    } else if (w->action == BAN) { /* permanently, or for one to three seconds */
        w->value = (unsigned)(run_random(run, 2) * (1 + run_random(run, 3)));
    }
    for (unsigned i = 0; w->action == UNBAN && i < w->chat->n_users; i++) {
        unsigned user = (w->target + i) % w->chat->n_users;
        if ((w->chat->banned[user] >> w->room & 1) != 0) {
            w->target = user;
            break;
        }
    }
}

/* --- Log-outs --- */

static void finish_logout(struct worker *w, int status, json_t *answer, bool done)
{
    const char *error = NULL;
    enum history_type type = web_outcome(status, answer, &error);
    struct chat *chat = w->chat;
    unsigned user = w->target, token = chat->logouts[user];
    if (done && type != HISTORY_FAIL) { /* also when nobody knows: then both tokens may work */
        memcpy(chat->tokens[user], chat->fresh, sizeof(chat->fresh));
        chat->logouts[user]++;
    }
    process_end(w->p, done ? type : HISTORY_FAIL, error, "{:user %u, :token %u}", user, token);
}

static void on_logged_out(void *data, int status, json_t *answer)
{
    finish_logout(data, status, answer, true);
}

static void on_fresh(void *data, int status, json_t *answer)
{
    struct worker *w = data;
    struct chat *chat = w->chat;
    const char *token = json_string_value(json_object_get(answer, "token"));
    if (token == NULL) {
        finish_logout(w, status, answer, false);
        return;
    }
    (void)snprintf(chat->fresh, sizeof(chat->fresh), "%s", token);
    web_ask_as(chat->web, host_of(w), chat->tokens[w->target], "POST", "/api/logout", on_logged_out,
               w);
}

static json_t *scopes(void)
{
    return json_pack("{s:[s, s]}", "scopes", "chat", "account");
}

static void log_out(struct worker *w)
{
    char path[64];
    w->target = (unsigned)run_random(w->chat->run, w->chat->n_users);
    process_invoke(w->p, "logout", "{:user %u, :token %u}", w->target, w->chat->logouts[w->target]);
    (void)snprintf(path, sizeof(path), "/api/admin/users/u%u/tokens", w->target);
    const struct hosts *h = run_hosts(w->chat->run);
    web_ask(w->chat->web, &h->at[w->gateway % h->founders], "POST", path, scopes(), on_fresh, w);
}

static void next(void *state, struct process *p)
{
    struct chat *chat = state;
    struct worker *w = &chat->workers[p->slot];
    if (listens(w)) {
        recv_begin(w);
        return;
    }
    if (!w->authed) {
        return;
    }
    w->number += w->repeat;
    if (!w->again && !w->repeat) {
        w->number++;
        w->action = SAY;
        w->room = w->aimed ? w->room : (unsigned)run_random(chat->run, ROOMS);
    }
    if (!w->again && !w->repeat && w->role == OWNER) {
        if (run_random(chat->run, LOG_OUTS) == 0) {
            log_out(w);
            return;
        }
        draw_command(w);
    }
    ask(w);
    if (w->role == OWNER && (w->action == BAN || w->action >= SLOW)) {
        trigger_messages(chat, w);
    }
}

/* --- Timers --- */

static void sweep_connection(struct worker *w, uint64_t now)
{
    if (w->ws == NULL) {
        if (now >= w->redial_ns) {
            dial(w);
        }
        return;
    }
    if (now > w->received_ns + SILENCE_NS || (w->open && now > w->deadline_ns) ||
        (w->role == ROAMER && w->opened && now > w->roam_ns && !w->chat->final)) {
        drop(w);
        return;
    }
    if (w->opened && now >= w->ping_ns) {
        w->ping_ns = now + PING_NS;
        send_json(w, json_pack("{s:s}", "type", "ping"));
    }
    for (unsigned r = 0; r < ROOMS && w->opened && listens(w); r++) {
        if (!w->joined[r] && now >= w->join_ns[r]) {
            join(w, r);
        }
    }
}

static void sweep(struct chat *chat, uint64_t now)
{
    for (unsigned i = 0; i < chat->n; i++) {
        struct worker *w = &chat->workers[i];
        sweep_connection(w, now);
        if (w->receiving && (w->events[fullest(w)].len > 0 || now > w->started_ns + RECV_NS)) {
            recv_end(w, fullest(w));
        }
    }
}

/* The owner sends a last message in each room; the run ends when all listeners have seen them. */
static void sweep_final(struct chat *chat)
{
    struct worker *owner = chat->owner;
    bool done = true, busy = false;
    for (unsigned r = 0; r < ROOMS; r++) {
        done = done && chat->last[r] >= 0;
        if (chat->last[r] < 0 && !owner->open && owner->authed &&
            now_of(chat) > owner->p->next_ns) {
            owner->number += !owner->again;
            owner->room = owner->again ? owner->room : r;
            owner->action = SAY;
            ask(owner);
        }
    }
    for (struct worker *w = chat->workers; w < chat->owner; w++) {
        for (unsigned r = 0; r < ROOMS; r++) {
            done = done && w->seen[r] >= chat->last[r] && w->events[r].len == 0;
        }
        if (!w->p->busy && !done) {
            recv_begin(w);
        }
        busy |= w->p->busy;
    }
    if (done && !busy && !owner->open) {
        chat->done = true;
        run_final_done(chat->run);
    }
}

static void on_timer(struct env_timer *timer)
{
    struct chat *chat = timer->data;
    sweep(chat, now_of(chat));
    if (chat->final && !chat->done) {
        sweep_final(chat);
    }
    env_timer_start(timer, SWEEP_US, on_timer);
}

static void final(void *state)
{
    struct chat *chat = state;
    chat->final = true;
}

/* --- Setup: users, their tokens, rooms --- */

static void make_next(struct chat *chat);

static void on_made(void *data, int status, json_t *answer)
{
    struct chat *chat = data;
    const char *token = json_string_value(json_object_get(answer, "token"));
    if (token != NULL && chat->step / 2 <= chat->n_users) {
        (void)snprintf(chat->tokens[chat->step / 2], sizeof(chat->tokens[0]), "%s", token);
    }
    chat->step += status == 200 || status == 201 || status == 409;
    make_next(chat);
}

static void make_next(struct chat *chat)
{
    const struct host *host = &run_hosts(chat->run)->at[0];
    unsigned who = chat->step / 2, people = chat->n_users + 1;
    char name[16], path[64];
    (void)snprintf(name, sizeof(name), who == chat->n_users ? "owner" : "u%u", who);
    if (who < people && chat->step % 2 == 0) {
        web_ask(chat->web, host, "POST", "/api/admin/users", json_pack("{s:s}", "name", name),
                on_made, chat);
    } else if (who < people) {
        (void)snprintf(path, sizeof(path), "/api/admin/users/%s/tokens", name);
        web_ask(chat->web, host, "POST", path, scopes(), on_made, chat);
    } else if (chat->step < 2 * people + ROOMS) {
        (void)snprintf(name, sizeof(name), "room%u", chat->step - 2 * people);
        web_ask(chat->web, host, "POST", "/api/admin/channels",
                json_pack("{s:s, s:s}", "name", name, "owner", "owner"), on_made, chat);
    } else {
        env_timer_start(&chat->timer, 0, on_timer); /* connects */
        run_started(chat->run);
    }
}

static void make_worker(struct chat *chat, unsigned i, unsigned listeners)
{
    unsigned gateways = hosts_n_edges(run_hosts(chat->run));
    struct worker *w = &chat->workers[i];
    assert(gateways > 0);
    w->chat = chat;
    w->p = run_process(chat->run, i);
    w->role = i < gateways ? LISTENER : i < listeners ? ROAMER : i == listeners ? OWNER : TALKER;
    w->gateway = i % gateways;
    w->user = w->role == TALKER ? (i - listeners - 1) / 2 : OWNER_USER;
    memset(w->seen, -1, sizeof(w->seen));
    for (unsigned r = 0; r < ROOMS; r++) {
        bytes_init(&w->events[r], EVENTS_MAX);
    }
}

static void chat_free(struct chat *chat)
{
    web_close(chat->web);
    if (chat->http != NULL) {
        http_client_free(chat->http);
    }
    free(chat->tokens);
    free(chat->banned);
    free(chat->logouts);
    free(chat->workers);
    free(chat);
}

static int start(struct run *run, void **ret_state, struct error *err)
{
    unsigned listeners = hosts_n_edges(run_hosts(run)) + 1, n = run_n_processes(run);
    struct chat *chat = calloc(1, sizeof(*chat));
    if (chat == NULL || n < listeners + 3) {
        free(chat);
        return error_set(err, WEIR_EINVAL, "chat needs %u processes", listeners + 3);
    }
    chat->run = run;
    chat->n = n;
    chat->n_talkers = n - listeners - 1;
    chat->n_users = (chat->n_talkers + 1) / 2;
    chat->workers = calloc(n, sizeof(*chat->workers));
    chat->tokens = calloc(chat->n_users + 1, sizeof(*chat->tokens));
    chat->banned = calloc(chat->n_users, sizeof(*chat->banned));
    chat->logouts = calloc(chat->n_users + 1, sizeof(*chat->logouts));
    bool memory = chat->workers != NULL && chat->tokens != NULL && chat->banned != NULL &&
                  chat->logouts != NULL;
    int rv = memory ? web_open(run, &chat->web, err) : error_set(err, WEIR_ENOMEM, "no memory");
    rv = rv == 0 ? http_client_new(run_env(run), &chat->http, err) : rv;
    rv = rv == 0 ? env_timer_init(run_env(run), &chat->timer) : rv;
    if (rv != 0) {
        chat_free(chat);
        return rv;
    }
    chat->timer.data = chat;
    chat->owner = &chat->workers[listeners];
    chat->talkers = chat->owner + 1;
    memset(chat->last, -1, sizeof(chat->last));
    for (unsigned i = 0; i < n; i++) {
        make_worker(chat, i, listeners);
    }
    make_next(chat);
    *ret_state = chat;
    return 0;
}

/* When the last messages have not arrived: a gateway that answers pings, but withholds events that
 * another one has shown. */
static void find_silent_gateway(struct chat *chat)
{
    for (unsigned r = 0; r < ROOMS; r++) {
        int64_t newest = -1;
        for (const struct worker *w = chat->workers; w < chat->owner; w++) {
            newest = w->seen[r] > newest ? w->seen[r] : newest;
        }
        for (const struct worker *w = chat->workers; w < chat->owner; w++) {
            if (w->role == LISTENER && w->opened && w->seen[r] < newest) {
                run_found(chat->run, "gateway-silent", "a gateway has stopped showing a room");
                return;
            }
        }
    }
}

static void stop(void *state)
{
    struct chat *chat = state;
    struct run *run = chat->run;
    if (chat->final && !chat->done) {
        find_silent_gateway(chat);
    }
    env_timer_close(&chat->timer);
    for (unsigned i = 0; i < chat->n; i++) {
        struct worker *w = &chat->workers[i];
        if (w->ws != NULL) {
            ws_client_free(w->ws);
        }
        for (unsigned r = 0; r < ROOMS; r++) {
            bytes_close(&w->events[r]);
        }
    }
    chat_free(chat);
    run_stopped(run);
}

const struct workload workload_chat = {
    .name = "chat",
    .about = "rooms on every gateway: messages, bans, modes, undo",
    .checker = "chat",
    /* Gateways allow a higher rate than the fold: the log decides. */
    .config = WORKLOAD_TRIMMING("4") "log.segment_mib = 4\nlog.free_mib_min = 32\nchat.rate_ms = 0",
    .channel_prefix = "room",
    .n_channels = ROOMS,
    .views = true,
    .relays = true,
    .processes = 24,
    .pause_us = 50000,
    .start = start,
    .next = next,
    .final = final,
    .stop = stop,
};
