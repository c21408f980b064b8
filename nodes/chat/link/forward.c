/* What the link's node knows of a viewer:
 *   UNKNOWN    there is a link                  -> OPEN
 *   OPEN       the viewer has a log-in          -> RESTORING; it has none: READY
 *   RESTORING  the node accepts that log-in     -> READY; it does not: OPEN
 *   READY      another request is sent          -> READY
 * The loss of the link, and the viewer's end, lead from each state to UNKNOWN. */
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/state/transitions.h"
#include "base/system/map_key.h"
#include "nodes/chat/link/forward_priv.h"
#include "nodes/chat/link/remote.h"
#include "nodes/chat/reading.h"
#include "nodes/site/secrets/pass.h"

#define RESTORING_MAX         2048 /* log-ins on their way to a new node */
#define RETRY_TICKS           10
#define SWEEP_TICKS           300
#define IDLE_TICKS_MAX        600 /* without viewers; then the link is closed */
#define CLOSE_SERVICE_RESTART 1012

METRIC_STATIC(gauge, viewers_open, "weir_relay_chat_logins",
              "Chat connections that use the command link.");

static const struct state_row forward_states[] = {
    [FORWARD_UNKNOWN] = {"unknown", STATE(FORWARD_OPEN) | STATE(FORWARD_UNKNOWN)},
    [FORWARD_OPEN] = {"open",
                      STATE(FORWARD_RESTORING) | STATE(FORWARD_READY) | STATE(FORWARD_UNKNOWN)},
    [FORWARD_RESTORING] = {"restoring",
                           STATE(FORWARD_READY) | STATE(FORWARD_OPEN) | STATE(FORWARD_UNKNOWN)},
    [FORWARD_READY] = {"ready", STATE(FORWARD_READY) | STATE(FORWARD_UNKNOWN)},
};

static bool is_on_node(const struct forward *f)
{
    return f->conn->chat->forwarder == NULL;
}

void forward_put(struct forward *f, struct chat_link_message *m)
{
    m->viewer = f->id;
    chat_link_put(f->forwarder->uplink.stream, m);
}

/* --- Viewers --- */

static struct forward *find(const struct forwarder *fw, uint32_t id)
{
    return MAP_GET_KEY(&fw->viewers, id, struct forward, id);
}

/* The connection's next one after `previous`, which is NULL at first. */
static struct forward *next_of(const struct conn *c, const struct forward *previous)
{
    if (c->chat->forwards.n == 0) {
        return NULL;
    }
    uint32_t hash = previous != NULL ? previous->of_conn.hash : conn_hash(c);
    const struct map_link *it = previous != NULL ? &previous->of_conn : NULL;
    for (struct map_link *next; (next = map_find(&c->chat->forwards, it, hash)) != NULL;
         it = next) {
        struct forward *f = container_of(next, struct forward, of_conn);
        if (f->conn == c) {
            return f;
        }
    }
    return NULL;
}

/* The homes have gained partitions, so its rooms may belong to other links. */
static bool is_outgrown(const struct forward *f)
{
    return f->n_partitions != homes_partitions(f->conn->chat->node->homes);
}

static bool awaits_outgrown(const struct conn *c)
{
    const struct forward *f = next_of(c, NULL);
    while (f != NULL && !(is_outgrown(f) && !list_empty(&f->pendings))) {
        f = next_of(c, f);
    }
    return f != NULL;
}

bool forward_must_wait(const struct forward *f)
{
    return conn_submits_to(f->conn, f->forwarder->uplink.partition) ||
           (!is_outgrown(f) && awaits_outgrown(f->conn));
}

static bool has_present_log_in(const struct forward *f)
{
    return !is_on_node(f) ||
           (f->token != NULL && f->conn->user[0] != '\0' && strcmp(f->token, f->conn->token) == 0);
}

/* False: it only waits for its answers. */
static bool is_current(const struct forward *f)
{
    return has_present_log_in(f) && !is_outgrown(f);
}

/* This node has become a home of its rooms. */
static bool is_served_here(const struct forward *f)
{
    return is_on_node(f) &&
           homes_serves(f->conn->chat->node->homes, f->forwarder->uplink.partition);
}

static bool covers(const struct forward *f, const char *room)
{
    return !is_on_node(f) ||
           homes_partition(f->conn->chat->node->homes, room) == f->forwarder->uplink.partition;
}

/* NULL: there is none. On a relay, `room` may be NULL. */
static struct forward *forward_of(const struct conn *c, const char *room)
{
    struct forward *f = next_of(c, NULL);
    while (f != NULL && !(is_current(f) && covers(f, room))) {
        f = next_of(c, f);
    }
    return f;
}

static void on_tick(struct env_timer *timer);

static struct forward *forward_new(struct conn *c, struct forwarder *fw)
{
    struct forward *f = calloc(1, sizeof(*f));
    if (f == NULL) {
        return NULL;
    }
    do {
        f->id = ++fw->last_id;
    } while (f->id == 0 || find(fw, f->id) != NULL);
    f->conn = c;
    f->forwarder = fw;
    f->n_partitions = homes_partitions(c->chat->node->homes);
    list_init(&f->turn);
    list_init(&f->pendings);
    list_init(&f->echoes);
    tickets_init(f);
    map_add(&fw->viewers, &f->link, map_hash(&f->id, sizeof(f->id)));
    map_add(&c->chat->forwards, &f->of_conn, conn_hash(c));
    metric_add(viewers_open, 1);
    if (!fw->is_ticking) {
        fw->is_ticking = true;
        env_timer_start_aligned(&fw->tick, (uint64_t)UPLINK_TICK_MS * 1000, on_tick);
    }
    return f;
}

static void set_state(struct forward *f, enum forward_state state)
{
    struct forwarder *fw = f->forwarder;
    if (f->state == FORWARD_RESTORING) {
        fw->n_restoring--;
    }
    if (state == FORWARD_RESTORING) {
        fw->n_restoring++;
    }
    STATE_CHANGE(forward_states, f->state, state);
    list_remove(&f->turn);
}

static void forget_token(struct forward *f)
{
    lru_clear(&f->tickets);
    if (f->token != NULL) {
        sodium_memzero(f->token, strlen(f->token));
        free(f->token);
        f->token = NULL;
    }
}

static void log_out(struct forward *f)
{
    if (has_present_log_in(f)) {
        f->conn->user[0] = '\0';
    }
    forget_token(f);
}

static void forward_delete(struct forward *f)
{
    struct conn *c = f->conn;
    if (f->state != FORWARD_UNKNOWN && !c->chat->stopping) {
        claims_send_own(f);
        forward_put(f, &(struct chat_link_message){.type = CHAT_LINK_CLOSE});
    }
    set_state(f, FORWARD_UNKNOWN);
    LIST_FOREACH_SAFE(it, next, &f->pendings)
    {
        forwarded_free(list_entry(it, struct forwarded, of_viewer));
    }
    echoes_forget(f);
    if (!is_on_node(f)) {
        log_out(f);
    }
    forget_token(f);
    map_remove(&f->forwarder->viewers, &f->link);
    map_remove(&c->chat->forwards, &f->of_conn);
    metric_add(viewers_open, -1);
    free(f);
}

void forward_forget(struct conn *c)
{
    for (struct forward *f; (f = next_of(c, NULL)) != NULL;) {
        forward_delete(f);
    }
}

void forward_release(struct forward *f)
{
    if (!list_empty(&f->pendings) || (f->token != NULL && is_current(f) && !is_served_here(f))) {
        return;
    }
    struct conn *c = f->conn;
    bool held_others = is_outgrown(f);
    forward_delete(f);
    if (held_others) {
        forward_continue(c);
    }
}

/* --- Rooms and log-ins --- */

static void tell_room(struct forward *f, const char *room, uint32_t flags)
{
    const struct sub *sub = conn_sub(f->conn, room);
    struct chat_link_message m = {.type = sub != NULL ? CHAT_LINK_ENTER : CHAT_LINK_LEAVE,
                                  .number = flags};
    if (sub != NULL && sub->has_state) {
        m.number |= CHAT_LINK_WANTS_ROLE;
    }
    if (sub != NULL && sub->moderating) {
        m.number |= CHAT_LINK_WANTS_MODERATION;
    }
    chat_link_set_name(&m, room);
    forward_put(f, &m);
}

static void tell_rooms(struct forward *f, uint32_t flags)
{
    f->tells_rooms = true;
    for (const struct sub *sub = f->conn->subs; sub != NULL; sub = sub->next) {
        if (covers(f, sub->room->name)) {
            tell_room(f, sub->room->name, flags);
        }
    }
}

void forward_log_in(struct forward *f, const json_t *request, const json_t *authed)
{
    struct conn *c = f->conn;
    const char *token = member_text(request, "token"), *user = member_text(authed, "user");
    const char *display_name = member_text(authed, "display_name");
    log_out(f);
    if (request != NULL && token != NULL && user != NULL && display_name != NULL) {
        f->token = strdup(token);
    }
    if (f->token == NULL) {
        conn_disconnect(c, 1011, "out of memory");
        return;
    }
    (void)snprintf(c->user, sizeof(c->user), "%s", user);
    (void)snprintf(c->display_name, sizeof(c->display_name), "%s", display_name);
    tell_rooms(f, 0);
}

static void restore(struct forward *f)
{
    struct bytes json;
    bytes_init(&json, CHAT_LINK_REQUEST_MAX);
    bytes_printf(&json, "{\"type\":\"auth\"");
    json_put_member(&json, "token", f->token);
    bytes_put_u8(&json, '}');
    f->last_request = f->last_request % UINT32_MAX + 1;
    f->restore_request = f->last_request;
    forward_put(f, &(struct chat_link_message){.type = CHAT_LINK_REQUEST,
                                               .request = f->restore_request,
                                               .json = {json.data, json.len}});
    bytes_close(&json);
    set_state(f, FORWARD_RESTORING);
}

/* Sends what can be sent in the viewer's state. */
static void advance(struct forward *f)
{
    struct uplink *uplink = &f->forwarder->uplink;
    if (uplink->stream == NULL) {
        uplink_connect(uplink);
        return;
    }
    if (f->state == FORWARD_UNKNOWN) {
        struct chat_link_message m = {.type = CHAT_LINK_OPEN};
        m.number = conn_speaks_irc(f->conn) ? CHAT_LINK_IS_IRC : 0;
        chat_link_set_name(&m, conn_peer(f->conn));
        forward_put(f, &m);
        set_state(f, FORWARD_OPEN);
    }
    if (f->state == FORWARD_OPEN && f->token != NULL) {
        restore(f);
    } else if (f->state != FORWARD_RESTORING) {
        set_state(f, FORWARD_READY);
        forwarded_send_all(f);
    }
}

static void restore_more(struct forwarder *fw)
{
    while (fw->uplink.stream != NULL && fw->n_restoring < RESTORING_MAX &&
           !list_empty(&fw->to_restore)) {
        advance(list_entry(list_pop(&fw->to_restore), struct forward, turn));
    }
}

static void deliver(struct conn *c, const struct chat_link_text *json)
{
    conn_send_json(c, &(struct bytes){.data = (uint8_t *)(uintptr_t)json->data, .len = json->len});
}

static void on_restored(struct forward *f, const struct chat_link_message *m)
{
    json_t *answer = json_loadb((const char *)m->json.data, m->json.len, 0, NULL);
    const char *code = member_text(answer, "code");
    bool is_refused = code != NULL && strcmp(code, "bad_token") == 0;
    json_decref(answer);
    if ((m->number & CHAT_LINK_IS_LOGGED_IN) != 0) {
        set_state(f, FORWARD_READY);
        tell_rooms(f, CHAT_LINK_IS_RESTORED);
        forwarded_send_all(f);
        return;
    }
    set_state(f, FORWARD_OPEN);
    if (!is_refused) {
        list_push_back(&f->forwarder->to_retry, &f->turn);
        return;
    }
    if (pass_has_prefix(f->token)) { /* it may only have expired: the page has a newer one */
        conn_disconnect(f->conn, CLOSE_SERVICE_RESTART, "log in again");
        forward_delete(f);
        return;
    }
    bool was_current = has_present_log_in(f);
    log_out(f);
    if (was_current) {
        deliver(f->conn, &m->json);
    }
    advance(f);
    forward_release(f);
}

/* --- Messages of the node --- */

void forward_deliver(struct forward *f, const struct chat_link_message *m)
{
    f->person = m->person;
    deliver(f->conn, &m->json);
    f->person = (struct chat_link_text){0};
}

bool forward_person_put(struct bytes *out, const struct conn *c, const char *room)
{
    bool is_relay = c->chat->forwarder != NULL;
    bool is_forwarded =
        is_relay || (room != NULL && room[0] != '\0' && chat_is_away(c->chat, room));
    const struct forward *f = is_forwarded ? forward_of(c, room) : NULL;
    if (f != NULL && f->person.len > 0) {
        bytes_put(out, f->person.data, f->person.len);
        return true;
    }
    if (is_relay) {
        json_put_member(out, "user", c->user);
        json_put_member(out, "display_name", c->display_name);
    }
    return is_relay;
}

const char *forward_login_ticket(const struct conn *c, const char *room)
{
    struct forward *f = forward_of(c, room);
    return f != NULL ? tickets_get(f, room) : NULL;
}

static void on_answer(struct forward *f, const struct chat_link_message *m)
{
    struct forwarded *p = forwarded_find(f, m->request);
    if (p != NULL && (p->kind == PENDING_JOIN) == (m->type == CHAT_LINK_DESCRIPTION)) {
        forwarded_answer(p, m);
    }
}

static void on_output(struct forward *f, const struct chat_link_message *m)
{
    if (f->state == FORWARD_RESTORING && m->request == f->restore_request) {
        struct forwarder *fw = f->forwarder;
        on_restored(f, m);
        restore_more(fw);
        return;
    }
    if (f->state != FORWARD_READY) {
        return;
    }
    if (m->request == 0 && (!is_current(f) || is_served_here(f))) {
        forward_release(f); /* this node has the same notice */
        return;
    }
    if ((m->number & CHAT_LINK_IS_LOGGED_IN) == 0) {
        log_out(f);
    }
    if (m->request == 0) {
        forward_deliver(f, m);
        forward_release(f);
    } else {
        on_answer(f, m);
    }
}

static void on_message(void *data, const struct chat_link_message *m)
{
    struct forward *f = find(data, m->viewer);
    if (f == NULL) {
        return;
    }
    struct sub *sub = conn_sub(f->conn, m->name);
    if (m->type == CHAT_LINK_OUTPUT) {
        on_output(f, m);
    } else if (m->type == CHAT_LINK_DESCRIPTION && m->request != 0) {
        on_answer(f, m);
    } else if (m->type == CHAT_LINK_DESCRIPTION && sub != NULL) {
        sub->promoted =
            sub->room->format == FORMAT_SAMPLED && (m->number & CHAT_LINK_MODERATES) != 0;
    } else if (m->type == CHAT_LINK_WANTS && sub != NULL) {
        sub->has_state = (m->number & CHAT_LINK_WANTS_ROLE) != 0;
        sub->moderating = (m->number & CHAT_LINK_WANTS_MODERATION) != 0;
        if (conn_is_remote(f->conn)) {
            remote_tell_wants(f->conn, m->name);
        }
    } else if (m->type == CHAT_LINK_TICKET) {
        tickets_take(f, m);
    } else if (m->type == CHAT_LINK_REST) {
        conn_rest(f->conn, (uint64_t)m->number * 1000);
    } else if (m->type == CHAT_LINK_CLOSE) {
        conn_disconnect(f->conn, (uint16_t)m->number, "closed by the node");
    }
}

/* --- The link --- */

/* Viewers that wait for an answer come first. */
static void on_connected(void *data)
{
    struct forwarder *fw = data;
    MAP_FOREACH(it, &fw->viewers)
    {
        struct forward *f = container_of(it, struct forward, link);
        if (list_empty(&f->pendings)) {
            list_push_back(&fw->to_restore, &f->turn);
        } else {
            advance(f);
        }
    }
    restore_more(fw);
}

static void on_lost(void *data)
{
    struct forwarder *fw = data;
    MAP_FOREACH(it, &fw->viewers)
    {
        struct forward *f = container_of(it, struct forward, link);
        set_state(f, FORWARD_UNKNOWN);
        f->tells_rooms = false;
    }
    forwarded_recall(fw);
}

static void on_unreachable(void *data)
{
    forwarded_expire(data, UINT64_MAX);
}

static bool is_in_rooms(const struct forward *f)
{
    const struct sub *sub = f->conn->subs;
    while (sub != NULL && !covers(f, sub->room->name)) {
        sub = sub->next;
    }
    return sub != NULL;
}

/* A node can log in again at any time. */
static void sweep(struct forwarder *fw)
{
    MAP_FOREACH(it, &fw->viewers)
    {
        struct forward *f = container_of(it, struct forward, link);
        if (list_empty(&f->pendings) && !is_in_rooms(f)) {
            forward_delete(f);
        } else {
            forward_release(f);
        }
    }
}

static void on_tick(struct env_timer *timer)
{
    struct forwarder *fw = timer->data;
    fw->idle_ticks = fw->viewers.n == 0 ? fw->idle_ticks + 1 : 0;
    if (fw->idle_ticks > IDLE_TICKS_MAX) {
        uplink_stop(&fw->uplink);
        fw->is_ticking = false;
        return;
    }
    uplink_tick(&fw->uplink, fw->pending_bytes > 0);
    forwarded_expire(fw, env_now_ns(timer->env));
    if (++fw->ticks % RETRY_TICKS == 0) {
        list_move_all(&fw->to_restore, &fw->to_retry);
    }
    if (fw->chat->forwarder == NULL && fw->ticks % SWEEP_TICKS == 0) {
        sweep(fw);
    }
    restore_more(fw);
    claims_send_due(fw);
    env_timer_start_aligned(timer, (uint64_t)UPLINK_TICK_MS * 1000, on_tick);
}

static struct forwarder *forwarder_new(struct chat *chat, uint32_t partition)
{
    struct forwarder *fw = calloc(1, sizeof(*fw));
    if (fw == NULL || env_timer_init(chat->env, &fw->tick) != 0) {
        free(fw);
        return NULL;
    }
    const struct uplink_events events = {fw, on_connected, on_message, on_lost, on_unreachable};
    if (uplink_init(&fw->uplink, chat->env, chat_upstream(chat), partition, &events) != 0) {
        env_timer_close(&fw->tick);
        free(fw);
        return NULL;
    }
    fw->chat = chat;
    fw->tick.data = fw;
    list_init(&fw->to_restore);
    list_init(&fw->to_retry);
    list_init(&fw->to_claim);
    list_init(&fw->joins);
    list_init(&fw->requests);
    return fw;
}

/* --- On a node --- */

static bool may_use_homes(const struct conn *c)
{
    return c->user[0] != '\0' && !conn_is_from_node(c);
}

/* It begins with the connection's log-in. NULL: out of memory. */
static struct forward *forward_to_home(struct conn *c, const char *room)
{
    uint32_t partition = homes_partition(c->chat->node->homes, room);
    struct forwarder **fw = &c->chat->home_links[partition];
    if (*fw == NULL) {
        *fw = forwarder_new(c->chat, partition);
    }
    char *token = *fw != NULL ? strdup(c->token) : NULL;
    struct forward *f = token != NULL ? forward_new(c, *fw) : NULL;
    if (f == NULL) {
        free(token);
        return NULL;
    }
    f->token = token;
    return f;
}

/* The room whose home runs the request; NULL: this node does. A change of preferences goes the way
 * of the connection's messages, so that the next one shows it. */
static const char *room_at_home(const struct conn *c, const struct request *r)
{
    if (r->command == NULL || !may_use_homes(c)) {
        return NULL;
    }
    unsigned needs = r->command->needs;
    bool is_irc_join = c->irc != NULL && strcmp(r->command->name, "join") == 0;
    const char *room = r->room;
    if ((needs & NEEDS_MEMBER) == NEEDS_USER && c->subs != NULL &&
        (room == NULL || !name_valid(room))) {
        room = c->subs->room->name;
    }
    if ((!is_irc_join && (needs & (NEEDS_USER | RUNS_ON_NODE_FOR_USERS)) == 0) || room == NULL ||
        !name_valid(room)) {
        return NULL;
    }
    if (chat_is_away(c->chat, room)) {
        return room;
    }
    const struct forward *f = forward_of(c, room); /* from before the move: nothing overtakes it */
    return (f != NULL && !list_empty(&f->pendings)) || awaits_outgrown(c) ? room : NULL;
}

void forward_wants(struct conn *c, const char *room)
{
    struct forward *f = forward_of(c, room);
    if (f != NULL && f->tells_rooms && !c->chat->stopping) {
        struct chat_link_message leave = {.type = CHAT_LINK_LEAVE};
        chat_link_set_name(&leave, room);
        forward_put(f, &leave);
        tell_room(f, room, CHAT_LINK_IS_RESTORED);
    }
}

void forward_continue(struct conn *c)
{
    for (struct forward *f = NULL; !c->chat->stopping && (f = next_of(c, f)) != NULL;) {
        if (f->state == FORWARD_READY) {
            forwarded_send_all(f);
        }
    }
}

/* --- Requests --- */

void forward_presence(struct conn *c, const char *room)
{
    if (c->chat->stopping) {
        return;
    }
    struct forward *f = forward_of(c, room);
    if (f != NULL && f->tells_rooms) {
        claims_send_own(f);
        tell_room(f, room, 0);
    }
    if (f != NULL || !may_use_homes(c) || !chat_is_away(c->chat, room) ||
        conn_sub(c, room) == NULL) {
        return;
    }
    f = forward_to_home(c, room);
    if (f != NULL) {
        advance(f);
    }
}

static bool needs_node(const struct conn *c, const struct request *r)
{
    if (r->command != NULL && (r->command->needs & RUNS_ON_NODE) != 0) {
        return true;
    }
    if (c->user[0] == '\0') {
        return false;
    }
    if (r->command == NULL) { /* a newer node may know it */
        return true;
    }
    if (strcmp(r->command->name, "join") == 0) {
        return c->irc != NULL || json_is_true(json_object_get(r->json, "sample"));
    }
    return command_is_forwarded(r->command);
}

static void send_request(struct conn *c, const struct request *r, const char *room)
{
    struct forwarder *of_relay = c->chat->forwarder;
    struct forward *f = forward_of(c, room);
    if (f == NULL && !c->chat->stopping) {
        f = of_relay != NULL ? forward_new(c, of_relay) : forward_to_home(c, room);
    }
    if (f == NULL || c->chat->stopping) {
        conn_error(c, "unavailable", r->nonce, "this server can't take requests now");
        return;
    }
    struct forwarder *fw = f->forwarder;
    if (forwarded_add(f, r)) {
        if (!claims_gather(f, r)) {
            advance(f);
        }
    } else if ((f = forward_of(c, room)) != NULL) {
        forward_release(f);
    }
    if (of_relay == NULL && uplink_has_failed(&fw->uplink) && chat_homes_are_down(c->chat, room)) {
        forwarded_expire(fw, UINT64_MAX);
    }
}

bool forward_description(struct conn *c, const char *room)
{
    static const struct command join = {.name = "join"};
    if (!may_use_homes(c) || c->chat->stopping || !chat_is_away(c->chat, room)) {
        return false;
    }
    json_t *json = json_object();
    if (json == NULL) {
        return false;
    }
    send_request(c, &(struct request){.command = &join, .json = json, .room = room, .nonce = ""},
                 room);
    json_decref(json);
    return true;
}

bool forward_request(struct conn *c, const struct request *r)
{
    if (reading_holds(c, r)) {
        return true;
    }
    if (c->chat->forwarder != NULL) {
        bool is_forwarded = needs_node(c, r);
        if (is_forwarded) {
            send_request(c, r, NULL);
        }
        return is_forwarded;
    }
    struct account_identity identity;
    const char *room = room_at_home(c, r);
    if (room != NULL &&
        ((r->command->needs & NEEDS_USER) == 0 || conn_check_token(c, r->nonce, &identity))) {
        send_request(c, r, room);
    }
    return room != NULL;
}

/* --- Start and end --- */

int forward_start(struct chat *chat, struct error *err)
{
    if (chat->node->upstream == NULL) {
        return 0;
    }
    chat->forwarder = forwarder_new(chat, UPLINK_ANY_NODE);
    return chat->forwarder != NULL ? 0 : error_set(err, WEIR_ENOMEM, "chat: out of memory");
}

static void forwarder_stop(struct forwarder *fw)
{
    if (fw != NULL) {
        env_timer_close(&fw->tick);
        uplink_close(&fw->uplink);
    }
}

void forward_stop(struct chat *chat)
{
    forwarder_stop(chat->forwarder);
    for (unsigned i = 0; i < CONFIG_PARTITIONS_MAX; i++) {
        forwarder_stop(chat->home_links[i]);
    }
}

void forward_free(struct chat *chat)
{
    free(chat->forwarder);
    chat->forwarder = NULL;
    for (unsigned i = 0; i < CONFIG_PARTITIONS_MAX; i++) {
        free(chat->home_links[i]);
        chat->home_links[i] = NULL;
    }
}
