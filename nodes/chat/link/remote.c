#include "nodes/chat/link/remote.h"

#include <stdlib.h>
#include <string.h>

#include "base/logging.h"
#include "base/system/map_key.h"
#include "base/system/memory.h"
#include "base/text/strbuf.h"
#include "nodes/chat/audience.h"
#include "nodes/chat/irc/irc.h"
#include "nodes/chat/link/forward.h"
#include "nodes/chat/link/stream.h"
#include "nodes/chat/person.h"
#include "nodes/runtime/json/load.h"
#include "nodes/services/forwarding/forward.h"
#include "nodes/services/forwarding/stopped.h"
#include "nodes/services/relays/relays.h"

#define SILENT_CHECKS_MAX 30 /* 15 s */
#define NO_PARTITION      UINT32_MAX
#define STALE_PINGS_MAX   3
#define CLOSE_TRY_AGAIN   1013
/* With this many unsent bytes, viewers that got more than their share in this second get `busy`. */
#define CONGESTED_BYTES   (256u << 10)
#define SHARE_BYTES_PER_S (64u << 10)
#define OVERLOADED_BYTES  (8u << 20)   /* with this many, all viewers do */
#define ALL_UNSENT_MAX    (128u << 20) /* of all links; congested ones beyond it are closed */

METRIC_STATIC(gauge, links_open, "weir_chat_relay_links", "Open command links of relays.");
METRIC_STATIC(gauge, viewers_open, "weir_chat_relay_viewers",
              "Logged-in chat connections at relays that this node serves.");

struct remote_link {
    struct chat *chat;
    struct list in_chat;
    struct frame_stream *stream;
    struct relay_handle relay;
    uint32_t partition; /* of a node's link; else NO_PARTITION */
    struct map viewers;
    unsigned silent_checks, stale_pings;
};

struct remote {
    struct conn conn;
    struct remote_link *via; /* NULL: its client is in this process, and has these two: */
    remote_output_cb output;
    void *output_data;
    struct map_link link;
    uint32_t id;
    uint32_t request; /* that the next output answers; 0: none */
    uint32_t second, bytes_in_second;
    bool is_irc;
    char peer[CHAT_LINK_NAME_MAX + 1];
};

static struct remote *remote_of(const struct conn *c)
{
    return container_of((uintptr_t)c, struct remote, conn);
}

static void put(struct remote *r, struct chat_link_message *m)
{
    if (r->via != NULL) {
        m->viewer = r->id;
        chat_link_put(r->via->stream, m);
    } else if (m->type == CHAT_LINK_OUTPUT) {
        r->output(r->output_data,
                  &(struct bytes){.data = (uint8_t *)(uintptr_t)m->json.data, .len = m->json.len});
    } else if (m->type == CHAT_LINK_CLOSE) {
        r->output(r->output_data, NULL);
    }
}

bool conn_speaks_irc(const struct conn *c)
{
    return conn_is_remote(c) ? remote_of(c)->is_irc : c->irc != NULL;
}

bool conn_is_from_node(const struct conn *c)
{
    const struct remote_link *via = conn_is_remote(c) ? remote_of(c)->via : NULL;
    return via != NULL && via->partition != NO_PARTITION;
}

/* --- Output --- */

uint32_t conn_request_number(const struct conn *c)
{
    return conn_is_remote(c) ? remote_of(c)->request : 0;
}

void conn_set_request_number(struct conn *c, uint32_t number)
{
    if (conn_is_remote(c)) {
        remote_of(c)->request = number;
    }
}

static struct chat_link_text text_of(const struct bytes *b)
{
    return (struct chat_link_text){b->data, bytes_error(b) == 0 ? b->len : 0};
}

/* IRC sends USERSTATE after these. */
static void put_person_for(struct bytes *person, struct conn *c, const struct bytes *output)
{
    json_t *json = json_loadb((const char *)output->data, output->len, 0, NULL);
    const char *type = member_text(json, "type");
    if (strcmp(type, "authed") == 0 || strcmp(type, "ack") == 0 ||
        strcmp(type, "role_changed") == 0) {
        person_put(person, c, member_text(json, "room"));
    }
    json_decref(json);
}

static uint32_t *bytes_in_this_second(struct remote *r)
{
    uint32_t second = (uint32_t)(env_now_ns(r->conn.chat->env) / 1000000000u);
    if (r->second != second) {
        r->second = second;
        r->bytes_in_second = 0;
    }
    return &r->bytes_in_second;
}

void remote_send(struct conn *c, const struct bytes *json)
{
    struct remote *r = remote_of(c);
    struct bytes person;
    if (bytes_error(json) != 0) {
        remote_close(c, 1011);
        return;
    }
    bytes_init(&person, CHAT_EVENT_MAX);
    if (r->is_irc && c->user[0] != '\0') {
        put_person_for(&person, c, json);
    }
    put(r, &(struct chat_link_message){.type = CHAT_LINK_OUTPUT,
                                       .request = r->request,
                                       .number = c->user[0] != '\0' ? CHAT_LINK_IS_LOGGED_IN : 0,
                                       .json = text_of(json),
                                       .person = text_of(&person)});
    *bytes_in_this_second(r) += (uint32_t)(json->len + person.len);
    r->request = 0;
    bytes_close(&person);
}

const char *remote_peer(const struct conn *c)
{
    return remote_of(c)->peer;
}

void remote_rest(struct conn *c, uint64_t us)
{
    if (us > 0) {
        put(remote_of(c),
            &(struct chat_link_message){.type = CHAT_LINK_REST, .number = (uint32_t)(us / 1000)});
    }
}

void remote_close(struct conn *c, uint16_t code)
{
    remote_of(c)->request = 0;
    put(remote_of(c), &(struct chat_link_message){.type = CHAT_LINK_CLOSE, .number = code});
}

void remote_describe(struct conn *c, const char *room, uint32_t request,
                     const struct chat_link_text *of_home)
{
    struct remote *r = remote_of(c);
    struct chat_link_message m = {.type = CHAT_LINK_DESCRIPTION, .request = request};
    struct bytes person;
    bytes_init(&person, CHAT_EVENT_MAX);
    if (name_valid(room) && c->user[0] != '\0') {
        m.number = conn_moderates(c, room) ? CHAT_LINK_MODERATES : 0;
        if (r->is_irc && of_home == NULL) {
            person_put(&person, c, room);
        }
    }
    chat_link_set_name(&m, room);
    m.person = of_home != NULL ? *of_home : text_of(&person);
    put(r, &m);
    bytes_close(&person);
}

/* Every node knows the roles, but only the room's homes know the badges of IRC's USERSTATE. */
static void on_describe(struct remote *r, const struct chat_link_message *m)
{
    r->request = m->request;
    bool is_forwarded = r->is_irc && name_valid(m->name) && forward_description(&r->conn, m->name);
    r->request = 0;
    if (!is_forwarded) {
        remote_describe(&r->conn, m->name, m->request, NULL);
    }
}

static void check_sampling(struct remote *r, const char *room)
{
    if (!r->is_irc && conn_moderates(&r->conn, room)) {
        remote_describe(&r->conn, room, 0, NULL);
    }
}

void remote_check_sampling(struct conn *c)
{
    for (const struct sub *sub = c->subs; sub != NULL; sub = sub->next) {
        check_sampling(remote_of(c), sub->room->name);
    }
}

/* --- Clients in this process --- */

struct conn *remote_open_local(struct chat *chat, const char *peer, remote_output_cb output,
                               void *data)
{
    struct remote *r = calloc(1, sizeof(*r));
    if (r == NULL) {
        return NULL;
    }
    conn_init(&r->conn, chat, NULL);
    r->output = output;
    r->output_data = data;
    (void)str_shorten(r->peer, sizeof(r->peer), "%s", peer);
    return &r->conn;
}

void remote_close_local(struct conn *c)
{
    conn_release(c);
    free(remote_of(c));
}

/* --- Viewers --- */

static struct remote *find(const struct remote_link *l, uint32_t id)
{
    return MAP_GET_KEY(&l->viewers, id, struct remote, id);
}

static void remote_free(struct remote *r)
{
    r->conn.chat->n_remote--;
    metric_add(viewers_open, -1);
    conn_release(&r->conn);
    map_remove(&r->via->viewers, &r->link);
    free(r);
}

static void on_open(struct remote_link *l, const struct chat_link_message *m)
{
    bool has_room =
        l->viewers.n < REMOTE_VIEWERS_PER_LINK_MAX && l->chat->n_remote < REMOTE_VIEWERS_MAX;
    struct remote *r = has_room ? calloc(1, sizeof(*r)) : NULL;
    if (r == NULL) {
        const struct chat_link_message refusal = {
            .type = CHAT_LINK_CLOSE, .viewer = m->viewer, .number = CLOSE_TRY_AGAIN};
        chat_link_put(l->stream, &refusal);
        return;
    }
    conn_init(&r->conn, l->chat, NULL);
    r->via = l;
    r->id = m->viewer;
    r->is_irc = (m->number & CHAT_LINK_IS_IRC) != 0;
    memcpy(r->peer, m->name, sizeof(r->peer));
    map_add(&l->viewers, &r->link, map_hash(&r->id, sizeof(r->id)));
    l->chat->n_remote++;
    metric_add(viewers_open, 1);
}

static uint32_t wants_of(struct conn *c, const char *room)
{
    const struct sub *sub = room != NULL ? conn_sub(c, room) : NULL;
    uint32_t wants = 0;
    if (sub != NULL && sub->has_state) {
        wants |= CHAT_LINK_WANTS_ROLE;
    }
    if (sub != NULL && sub->moderating) {
        wants |= CHAT_LINK_WANTS_MODERATION;
    }
    return wants;
}

static bool must_wait(struct remote *r)
{
    size_t unsent = frame_stream_unsent(r->via->stream);
    return unsent > OVERLOADED_BYTES ||
           (unsent > CONGESTED_BYTES && *bytes_in_this_second(r) > SHARE_BYTES_PER_S);
}

void remote_tell_wants(struct conn *c, const char *room)
{
    struct chat_link_message wants = {.type = CHAT_LINK_WANTS, .number = wants_of(c, room)};
    chat_link_set_name(&wants, room);
    put(remote_of(c), &wants);
}

/* The relay remembers which notices a request has switched on, for its next link. */
static void run(struct remote *r, const json_t *json)
{
    const char *room = member_text(json, "room");
    uint32_t wanted = wants_of(&r->conn, room);
    conn_request(&r->conn, json);
    if (wants_of(&r->conn, room) != wanted) {
        remote_tell_wants(&r->conn, room);
    }
}

static void on_request(struct remote *r, const struct chat_link_message *m)
{
    json_t *json = json_load_request(m->json.data, m->json.len, NULL);
    r->request = m->request;
    if (!json_is_object(json)) {
        conn_error(&r->conn, "bad_json", NULL, "a message must be a JSON object");
    } else if (must_wait(r)) {
        const char *nonce = member_text(json, "nonce");
        conn_error(&r->conn, "busy", nonce != NULL && strlen(nonce) <= CHAT_NONCE_MAX ? nonce : "",
                   "the relay's connection to the cluster is full");
    } else {
        run(r, json);
    }
    r->request = 0;
    json_decref(json);
}

static void on_enter(struct remote *r, const struct chat_link_message *m)
{
    struct conn *c = &r->conn;
    struct room *room = NULL;
    struct sub *sub = NULL;
    if (!name_valid(m->name) || conn_sub(c, m->name) != NULL || c->n_subs >= IRC_ROOMS_MAX ||
        c->user[0] == '\0') {
        return;
    }
    int rc = room_get(c->chat, m->name, FORMAT_REMOTE, &room);
    if (rc == 0) {
        rc = sub_new(c, room, &sub);
    }
    if (rc != 0) {
        if (rc != WEIR_ENOTFOUND) {
            remote_close(c, CLOSE_TRY_AGAIN);
        }
        return;
    }
    sub->has_state = r->is_irc || (m->number & CHAT_LINK_WANTS_ROLE) != 0;
    sub->moderating = (m->number & CHAT_LINK_WANTS_MODERATION) != 0 && conn_moderates(c, m->name);
    check_sampling(r, m->name);
    if (sub->has_state || sub->moderating) {
        forward_wants(c, m->name);
    }
    if (sub->moderating && (m->number & CHAT_LINK_IS_RESTORED) != 0) { /* it may have missed one */
        struct bytes json = answer_begin("moderation", m->name, NULL);
        conn_answer(c, &json);
    }
}

static void on_leave(struct remote *r, const struct chat_link_message *m)
{
    struct sub *sub = conn_sub(&r->conn, m->name);
    if (sub != NULL) {
        sub_free(sub);
    }
}

static void send_ticket(struct remote *r, const struct chat_link_message *question)
{
    char ticket[WATCH_TICKET_SIZE] = "";
    if (name_valid(question->name) && r->conn.user[0] != '\0') {
        conn_login_ticket(&r->conn, question->name, ticket);
    }
    struct chat_link_message answer = {.type = CHAT_LINK_TICKET,
                                       .request = question->request,
                                       .json = {(const uint8_t *)ticket, strlen(ticket)}};
    chat_link_set_name(&answer, question->name);
    put(r, &answer);
}

/* --- Links --- */

static bool can_serve(const struct chat *chat)
{
    return views_running_are_ready(chat->views) && !chat->draining && !chat->stopping;
}

static bool is_misdirected(const struct chat *chat, uint32_t partition)
{
    const struct homes *homes = chat->node->homes;
    return partition != NO_PARTITION &&
           (partition >= homes_partitions(homes) || !homes_serves(homes, partition));
}

/* Also starts the next confirmation when one is due. */
static bool is_fresh(struct chat *chat)
{
    struct node_relays *relays = chat->node->relays;
    return relays_node_is_current(relays) && relays_node_is_fresh(relays);
}

/* A node that is cut off applies no revocations, so relays leave it long before its lease ends. */
static bool is_fit(struct remote_link *l)
{
    l->stale_pings = is_fresh(l->chat) ? 0 : l->stale_pings + 1;
    return can_serve(l->chat) && !stopped_chat_runs_elsewhere(l->chat->views) &&
           !is_misdirected(l->chat, l->partition) && l->stale_pings <= STALE_PINGS_MAX;
}

static void on_viewer_message(struct remote *r, const struct chat_link_message *m)
{
    switch (m->type) {
    case CHAT_LINK_REQUEST:
        on_request(r, m);
        break;
    case CHAT_LINK_ENTER:
        on_enter(r, m);
        break;
    case CHAT_LINK_LEAVE:
        on_leave(r, m);
        break;
    case CHAT_LINK_DESCRIBE:
        on_describe(r, m);
        break;
    case CHAT_LINK_TICKET:
        send_ticket(r, m);
        break;
    case CHAT_LINK_CLOSE:
        remote_free(r);
        break;
    default:
        break;
    }
}

static int on_frame(void *data, const struct frame *frame)
{
    struct remote_link *l = data;
    struct chat_link_message m;
    if (!chat_link_parse(frame, &m)) {
        return WEIR_EPROTO;
    }
    struct remote *r = find(l, m.viewer);
    l->silent_checks = 0;
    if (m.type == CHAT_LINK_PING) {
        const struct chat_link_message pong = {.type = CHAT_LINK_PONG,
                                               .number = is_fit(l) ? 0 : CHAT_LINK_IS_UNFIT};
        chat_link_put(l->stream, &pong);
    } else if (r != NULL) {
        on_viewer_message(r, &m);
    } else if (m.type == CHAT_LINK_OPEN) {
        on_open(l, &m);
    }
    return 0;
}

static void remote_link_free(struct remote_link *l)
{
    MAP_FOREACH(it, &l->viewers)
    {
        remote_free(container_of(it, struct remote, link));
    }
    frame_stream_close(l->stream);
    list_remove(&l->in_chat);
    l->chat->n_remote_links--;
    metric_add(links_open, -1);
    free(l);
}

static void on_broken(void *data, int status)
{
    log_info("chat_link_closed", "reason=\"%s\"", error_name(status));
    remote_link_free(data);
}

struct arrival {
    struct chat *chat;
    struct relay_handle relay;
    uint32_t partition;
};

static void on_upgraded(void *data, struct env_stream *socket, const uint8_t *early, size_t n)
{
    const struct arrival *a = data;
    struct remote_link *l = malloc(sizeof(*l));
    if (l == NULL) {
        env_stream_close(socket, NULL, NULL);
        return;
    }
    *l = (struct remote_link){.chat = a->chat, .relay = a->relay, .partition = a->partition};
    const struct frame_stream_options options = {.frame_max = CHAT_LINK_FRAME_UP_MAX,
                                                 .unsent_max = CHAT_LINK_UNSENT_MAX,
                                                 .slice_ns = CHAT_LINK_SLICE_NS,
                                                 .data = l,
                                                 .frame = on_frame,
                                                 .broken = on_broken};
    l->stream = frame_stream_open(a->chat->env, socket, early, n, &options);
    if (l->stream == NULL) {
        free(l);
        return;
    }
    list_push_back(&a->chat->remote_links, &l->in_chat);
    a->chat->n_remote_links++;
    metric_add(links_open, 1);
}

static unsigned count_links_of(struct chat *chat, const struct relay_handle *relay)
{
    unsigned n = 0;
    LIST_FOREACH(it, &chat->remote_links)
    {
        const struct remote_link *l = list_entry(it, struct remote_link, in_chat);
        n += l->partition == NO_PARTITION && strcmp(l->relay.name, relay->name) == 0;
    }
    return n;
}

static void on_handshake(void *chat, struct http_exchange *ex)
{
    struct arrival a = {.chat = chat, .partition = NO_PARTITION};
    uint64_t partition = 0;
    if (http_query_number(ex, CHAT_LINK_PARTITION, 10, CONFIG_PARTITIONS_MAX, &partition) == 0 &&
        home_is_forwarded(a.chat->node, ex)) {
        a.partition = (uint32_t)partition;
    }
    const char *protocol = http_header(ex, "upgrade");
    bool must_be_fresh = http_query(ex, CHAT_LINK_FRESH) != NULL;
    if (!relays_identify_link(a.chat->node->relays, ex, &a.relay)) {
        http_respond_text(ex, 401, "this address is for relays");
    } else if (protocol == NULL || strcmp(protocol, CHAT_LINK_PROTOCOL) != 0) {
        static const char text[] = "this node speaks " CHAT_LINK_PROTOCOL "\n";
        http_respond(ex, 426, "text/plain; charset=utf-8", "Upgrade: " CHAT_LINK_PROTOCOL "\r\n",
                     http_body_copy(text, strlen(text)));
    } else if (is_misdirected(chat, a.partition)) {
        home_refuse_misdirected(ex);
    } else if (!can_serve(chat) || (must_be_fresh && !is_fresh(chat)) ||
               a.chat->n_remote_links >= REMOTE_LINKS_MAX) {
        http_respond_text(ex, 503, "this node takes no command links now; use another node");
    } else if (a.partition == NO_PARTITION && count_links_of(chat, &a.relay) >= RELAY_LINKS_MAX) {
        http_respond_text(ex, 429, "this relay has too many links");
    } else {
        http_upgrade(ex, "Upgrade: " CHAT_LINK_PROTOCOL "\r\nConnection: Upgrade\r\n", on_upgraded,
                     &a);
    }
}

int remote_start(struct chat *chat, struct error *err)
{
    const struct http_route route = {
        .method = "GET", .path = CHAT_LINK_PATH, .handler = on_handshake, .data = chat};
    return chat->node->upstream == NULL ? node_routes(chat->node, &route, 1, err) : 0;
}

void remote_check_links(struct chat *chat)
{
    size_t all_unsent = 0;
    LIST_FOREACH_SAFE(it, next, &chat->remote_links)
    {
        struct remote_link *l = list_entry(it, struct remote_link, in_chat);
        size_t unsent = frame_stream_unsent(l->stream);
        if (!relays_still_valid(chat->node->relays, &l->relay)) {
            on_broken(l, WEIR_EAUTH);
        } else if (++l->silent_checks > SILENT_CHECKS_MAX) {
            on_broken(l, WEIR_ETIMEOUT);
        } else if (unsent > CONGESTED_BYTES && all_unsent + unsent > memory_fit(ALL_UNSENT_MAX)) {
            on_broken(l, WEIR_EBUSY);
        } else {
            all_unsent += unsent;
        }
    }
}

void remote_close_links(struct chat *chat)
{
    LIST_FOREACH_SAFE(it, next, &chat->remote_links)
    {
        remote_link_free(list_entry(it, struct remote_link, in_chat));
    }
}
