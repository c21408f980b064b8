/* Requests that a relay has accepted and not answered yet. */
#include <stdio.h>
#include <stdlib.h>

#include "nodes/chat/irc/irc.h"
#include "nodes/chat/link/forward_priv.h"
#include "nodes/chat/link/remote.h"

#define JOIN_WAIT_NS    1000000000u /* reading must not depend on the link */
#define HOME_WAIT_NS    700000000u  /* for a relay, which still waits afterwards */
#define REQUEST_WAIT_NS 60000000000u
#define CLOSE_TRY_AGAIN 1013
/* With this many unsent bytes, a viewer may have one request at a time. */
#define CONGESTED_BYTES (256u << 10)
#define UNSENT_MAX      (4u << 20)

METRIC_STATIC(counter, forwarded_total, "weir_relay_commands_total",
              "Chat requests sent to a node, with repetitions.");
METRIC_STATIC(gauge, pending_bytes, "weir_relay_commands_pending_bytes",
              "Memory of chat requests that wait for a node's answer.");

static bool is_command(const struct request *r, const char *name)
{
    return r->command != NULL && strcmp(r->command->name, name) == 0;
}

static enum pending_kind kind_of(const struct request *r)
{
    if (is_command(r, "auth")) {
        return PENDING_LOG_IN;
    }
    if (is_command(r, "join")) {
        return PENDING_JOIN;
    }
    if (is_command(r, "send") && r->nonce[0] != '\0') {
        return PENDING_SEND;
    }
    if (r->command != NULL && (r->command->needs & WRITES_NOTHING) != 0) {
        return PENDING_READ;
    }
    return PENDING_WRITE;
}

/* Later requests depend on these, as on a node. IRC keeps the order itself. */
static void set_paused(struct conn *c, enum pending_kind kind, bool paused)
{
    if (c->irc == NULL && (kind == PENDING_LOG_IN || kind == PENDING_JOIN)) {
        conn_pause(c, paused);
    }
}

static bool has_room(const struct forward *f, size_t size)
{
    const struct forwarder *fw = f->forwarder;
    size_t unsent = fw->uplink.stream != NULL ? frame_stream_unsent(fw->uplink.stream) : 0;
    bool is_congested = unsent > CONGESTED_BYTES || fw->pending_bytes > FORWARD_BYTES_MAX / 2;
    if (is_congested && !list_empty(&f->pendings) && !claims_has_own(f)) {
        return false;
    }
    return unsent <= UNSENT_MAX && fw->pending_bytes + size <= FORWARD_BYTES_MAX &&
           f->pending_bytes + size <= FORWARD_BYTES_PER_VIEWER_MAX;
}

static void count_bytes(struct forwarded *p, int64_t sign)
{
    int64_t bytes = sign * (int64_t)(sizeof(*p) + p->len);
    p->forward->pending_bytes += (size_t)bytes;
    p->forward->forwarder->pending_bytes += (size_t)bytes;
    metric_add(pending_bytes, bytes);
}

static bool has_echo(const struct conn *c, const struct request *r)
{
    const char *style = member_text(r->json, "style");
    return c->irc != NULL && style != NULL && strcmp(style, "announcement") != 0;
}

static uint64_t wait_ns_of(const struct conn *c, enum pending_kind kind)
{
    if (kind != PENDING_JOIN) {
        return REQUEST_WAIT_NS;
    }
    return conn_is_remote(c) ? HOME_WAIT_NS : JOIN_WAIT_NS;
}

bool forwarded_add(struct forward *f, const struct request *r)
{
    struct conn *c = f->conn;
    struct forwarder *fw = f->forwarder;
    enum pending_kind kind = kind_of(r);
    char json[CHAT_LINK_REQUEST_MAX];
    size_t len = json_dumpb(r->json, json, sizeof(json), JSON_COMPACT);
    if (len > sizeof(json)) {
        conn_error(c, "bad_request", r->nonce, "this request is too long");
        return false;
    }
    struct forwarded *p =
        len > 0 && has_room(f, sizeof(*p) + len) ? malloc(sizeof(*p) + len) : NULL;
    if (p == NULL && kind == PENDING_JOIN && conn_is_remote(c)) {
        remote_describe(c, r->room, conn_request_number(c), NULL);
        return false;
    }
    if (p == NULL && kind == PENDING_JOIN) {
        conn_request_here(c, r->json);
        return false;
    }
    if (p == NULL) {
        conn_error(c, "busy", r->nonce, "too many requests wait for the cluster");
        return false;
    }
    f->last_request = f->last_request % UINT32_MAX + 1;
    *p = (struct forwarded){.forward = f, .kind = kind, .id = f->last_request, .len = len};
    p->number = conn_request_number(c);
    p->expires_ns = env_now_ns(c->chat->env) + wait_ns_of(c, kind);
    memcpy(p->json, json, len);
    (void)snprintf(p->nonce, sizeof(p->nonce), "%s", r->nonce);
    if (r->room != NULL && name_valid(r->room)) {
        (void)snprintf(p->room, sizeof(p->room), "%s", r->room);
    }
    list_push_back(&f->pendings, &p->of_viewer);
    list_push_back(kind == PENDING_JOIN ? &fw->joins : &fw->requests, &p->by_age);
    count_bytes(p, 1);
    set_paused(c, kind, true);
    if (kind == PENDING_SEND && has_echo(c, r)) {
        echo_expect(f, p->room, p->nonce);
    }
    return true;
}

void forwarded_send_all(struct forward *f)
{
    if (forward_must_wait(f)) {
        return;
    }
    LIST_FOREACH(it, &f->pendings)
    {
        struct forwarded *p = list_entry(it, struct forwarded, of_viewer);
        struct chat_link_message m = {.type = CHAT_LINK_REQUEST, .request = p->id};
        if (p->is_sent) {
            continue;
        }
        if (p->kind == PENDING_JOIN) {
            m.type = CHAT_LINK_DESCRIBE;
            chat_link_set_name(&m, p->room);
        } else {
            m.json = (struct chat_link_text){p->json, p->len};
            metric_add(forwarded_total, 1);
        }
        forward_put(f, &m);
        p->is_sent = true;
    }
}

struct forwarded *forwarded_find(const struct forward *f, uint32_t id)
{
    LIST_FOREACH(it, &f->pendings)
    {
        struct forwarded *p = list_entry(it, struct forwarded, of_viewer);
        if (p->id == id) {
            return p;
        }
    }
    return NULL;
}

void forwarded_free(struct forwarded *p)
{
    list_remove(&p->of_viewer);
    list_remove(&p->by_age);
    count_bytes(p, -1);
    free(p);
}

/* --- Answers. Delivering one may start the connection's next request. --- */

static json_t *parse(const uint8_t *json, size_t len)
{
    return json_loadb((const char *)json, len, 0, NULL);
}

static void finish(struct forwarded *p)
{
    struct forward *f = p->forward;
    forwarded_free(p);
    forward_release(f);
}

/* `description` is NULL if none has come. */
static void run_join(struct forwarded *p, const struct chat_link_message *description)
{
    struct conn *c = p->forward->conn;
    if (conn_is_remote(c)) {
        remote_describe(c, p->room, p->number, description != NULL ? &description->person : NULL);
        finish(p);
        return;
    }
    if (c->irc != NULL && description != NULL) {
        irc_describe(c, p->room, description->person.data, description->person.len);
    }
    json_t *request = parse(p->json, p->len);
    set_paused(c, p->kind, false);
    finish(p);
    if (request == NULL) {
        conn_disconnect(c, 1011, "out of memory");
        return;
    }
    if (description != NULL && (description->number & CHAT_LINK_MODERATES) != 0) {
        (void)json_object_del(request, "sample");
    }
    conn_request_here(c, request);
    json_decref(request);
}

/* Answers it without the node. */
static void fail(struct forwarded *p)
{
    struct conn *c = p->forward->conn;
    bool writes = p->kind == PENDING_SEND || p->kind == PENDING_WRITE;
    if (p->kind == PENDING_JOIN) {
        run_join(p, NULL);
        return;
    }
    set_paused(c, p->kind, false);
    conn_set_request_number(c, p->number);
    if (writes && (p->is_sent || p->may_have_run)) {
        conn_error(c, "unknown_outcome", p->nonce,
                   "the node did not answer; sending it again with this nonce is safe");
    } else {
        conn_error(c, "unavailable", p->nonce, "%s",
                   c->chat->forwarder != NULL ? "this relay does not reach the cluster"
                                              : "no home of this room answers");
    }
    if (p->kind == PENDING_LOG_IN && p->is_sent) { /* the node may still change the user */
        conn_disconnect(c, CLOSE_TRY_AGAIN, "the node did not answer");
    }
    finish(p);
}

/* False: a repeated message was refused. Its first copy may count all the same. */
static bool check_answer(struct forwarded *p, const struct chat_link_message *m)
{
    json_t *answer = parse(m->json.data, m->json.len);
    const char *type = member_text(answer, "type"), *code = member_text(answer, "code");
    bool is_error = type != NULL && code != NULL && strcmp(type, "error") == 0;
    bool is_final = true;
    if (p->kind == PENDING_LOG_IN && answer != NULL && !is_error) {
        json_t *request = parse(p->json, p->len);
        forward_log_in(p->forward, request, answer);
        json_decref(request);
    }
    if (p->kind == PENDING_SEND && is_error) {
        is_final = !p->may_have_run || strcmp(code, "held") == 0;
        if (is_final && strcmp(code, "unknown_outcome") != 0) {
            echo_cancel(p->forward, p->room, p->nonce);
        }
    }
    json_decref(answer);
    return is_final;
}

void forwarded_answer(struct forwarded *p, const struct chat_link_message *m)
{
    struct conn *c = p->forward->conn;
    if (p->kind == PENDING_JOIN) {
        run_join(p, m);
        return;
    }
    bool needs_check = p->kind == PENDING_LOG_IN || p->may_have_run || c->irc != NULL;
    if (needs_check && !check_answer(p, m)) {
        fail(p);
        return;
    }
    set_paused(c, p->kind, false);
    conn_set_request_number(c, p->number);
    forward_deliver(p->forward, m);
    finish(p);
}

/* Moves the sent requests that may not be repeated to `ret_lost`. */
static void recall(struct list *by_age, struct list *ret_lost)
{
    LIST_FOREACH_SAFE(it, next, by_age)
    {
        struct forwarded *p = list_entry(it, struct forwarded, by_age);
        p->may_have_run |= p->is_sent;
        p->is_sent = false;
        if (p->may_have_run && p->kind == PENDING_WRITE) {
            list_remove(it);
            list_push_back(ret_lost, it);
        }
    }
}

static void expire(struct list *by_age, uint64_t before_ns)
{
    struct list expired;
    list_init(&expired);
    while (!list_empty(by_age) &&
           list_entry(by_age->next, struct forwarded, by_age)->expires_ns < before_ns) {
        list_push_back(&expired, list_pop(by_age));
    }
    for (struct list *it = list_pop(&expired); it != NULL; it = list_pop(&expired)) {
        fail(list_entry(it, struct forwarded, by_age));
    }
}

void forwarded_recall(struct forwarder *fw)
{
    struct list lost;
    list_init(&lost);
    recall(&fw->joins, &lost);
    recall(&fw->requests, &lost);
    expire(&lost, UINT64_MAX);
}

void forwarded_expire(struct forwarder *fw, uint64_t before_ns)
{
    expire(&fw->joins, before_ns);
    expire(&fw->requests, before_ns);
}
