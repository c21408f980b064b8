/* HTTP client: one call at a time on a connection, idle connections kept per host and port.
 *
 * A call waits for a connection, sends, and reads the answer: CALL head -> body -> done. Failures
 * are always reported from its timer or a socket's callback, never from inside http_call. */
#include <stdlib.h>
#include <string.h>

#include "base/system/socket_options.h"
#include "net/http/request.h"
#include "net/http/streamed.h"

#define CONNS_PER_PEER     64
#define OPENING_PER_PEER   2
#define IDLE_PER_PEER      16
#define CALLS_WAITING_MAX  4096
#define IDLE_TICKS         6 /* of TICK_US: less than servers keep an idle connection */
#define TICK_US            5000000
#define ABANDONED_US       2000000
#define TIMEOUT_DEFAULT_MS 10000
#define IN_MAX             (4u << 20)

struct peer {
    struct http_client *client;
    char *host;
    uint16_t port;
    unsigned n_conns, n_opening;
    struct list idle, waiting, link;
    unsigned n_idle;
    uint64_t n_reads; /* on all of its connections */
};

struct conn {
    struct http_client *client;
    struct peer *peer;
    struct env_stream *stream; /* NULL: closing or handed over */
    struct http_call *call;
    struct bytes in, body;
    size_t scan;
    bool opening, in_body, reused, keep_alive;
    enum http_framing framing;
    uint64_t body_left;
    struct http_chunks chunks;
    int status;
    uint32_t idle_since;
    uint32_t kind;              /* of its last call */
    uint64_t reads_before_call; /* the peer's n_reads */
    struct list link;           /* all of the client's */
    struct list idle;
};

struct http_call {
    struct http_client *client;
    struct peer *peer;
    struct conn *conn;
    struct http_request *request;
    http_call_cb cb;
    http_dial_cb dial_cb; /* of http_dial_upgrade */
    void *data;
    const struct http_call_events *events; /* of http_call_streamed */
    size_t response_max;
    uint64_t timeout_us;
    bool head, idempotent, retried, is_sent, is_paused;
    uint32_t kind; /* see http_call_streamed */
    int failure;
    struct env_timer timer;
    struct list waiting, link;
};

struct http_client {
    struct env *env, *sockets;
    struct list peers, conns, calls;
    struct http_client_limits limits;
    unsigned n_waiting;
    uint32_t tick;
    struct env_timer timer;
    bool closing;
};

static void peer_next(struct peer *peer);

/* --- Calls --- */

static void call_free(struct http_call *call)
{
    if (!list_empty(&call->waiting)) {
        list_remove(&call->waiting);
        call->client->n_waiting--;
    }
    list_remove(&call->link);
    env_timer_close(&call->timer);
    http_request_unref(call->request);
    free(call);
}

/* Runs the callback, once, and frees the call. */
static void call_finish(struct http_call *call, int status, struct http_body *body)
{
    http_call_cb cb = call->cb;
    http_dial_cb dial_cb = call->dial_cb;
    const struct http_call_events *events = call->events;
    bool is_sent = call->is_sent;
    void *data = call->data;
    call_free(call);
    if (events != NULL) {
        events->done(data, status, is_sent);
    } else if (dial_cb != NULL) {
        dial_cb(data, status, NULL, NULL, 0);
    } else {
        cb(data, status, body);
    }
}

/* --- Connections --- */

static void on_conn_closed(void *data)
{
    struct conn *c = data;
    bytes_close(&c->in);
    bytes_close(&c->body);
    free(c);
}

/* Removes it from every list; its memory is freed later. */
static void conn_forget(struct conn *c)
{
    if (!list_empty(&c->idle)) {
        list_remove(&c->idle);
        c->peer->n_idle--;
    }
    list_remove(&c->link);
    c->peer->n_conns--;
    c->peer->n_opening -= c->opening;
}

static void conn_drop(struct conn *c)
{
    struct env_stream *stream = c->stream;
    conn_forget(c);
    c->stream = NULL;
    c->call = NULL;
    env_stream_close(stream, on_conn_closed, c);
}

static void on_timer(struct env_timer *timer);

static void call_fail_later(struct http_call *call, int status)
{
    call->failure = status;
    env_timer_start(&call->timer, 0, on_timer);
}

/* The connection failed or is done; its call, if any, ends with `status`. */
static void conn_fail(struct conn *c, int status)
{
    struct http_call *call = c->call;
    struct peer *peer = c->peer;
    conn_drop(c);
    if (call != NULL) {
        call->conn = NULL;
        call_finish(call, status, NULL);
    }
    peer_next(peer);
}

static void on_read(struct env_stream *stream, const uint8_t *data, size_t n, int status);

static void conn_start(struct conn *c, struct http_call *call)
{
    c->call = call;
    call->conn = c;
    c->reads_before_call = c->peer->n_reads;
    c->scan = 0;
    c->in_body = false;
    bytes_reset(&c->in);
    bytes_init(&c->body, call->response_max);
    call->is_sent = true;
    http_request_send(call->request, c->stream);
}

static void on_connect(struct env_stream *stream, int status)
{
    struct conn *c = env_stream_data(stream);
    if (c->stream == NULL) {
        return; /* dropped in the meantime */
    }
    if (status < 0) {
        conn_fail(c, status);
        return;
    }
    c->opening = false;
    c->peer->n_opening--;
    env_stream_read_start(stream, on_read);
    conn_start(c, c->call);
    peer_next(c->peer);
}

/* Gives the call a new connection. */
static void call_connect(struct http_call *call)
{
    struct peer *peer = call->peer;
    struct conn *c = calloc(1, sizeof(*c));
    if (c == NULL) {
        call_fail_later(call, WEIR_ENOMEM);
        return;
    }
    int rv =
        env_connect(call->client->sockets, peer->host, peer->port, on_connect, c, &c->stream, NULL);
    if (rv < 0) {
        free(c);
        call_fail_later(call, rv);
        return;
    }
    c->client = call->client;
    c->peer = peer;
    c->call = call;
    call->conn = c;
    bytes_init(&c->in, IN_MAX);
    list_init(&c->idle);
    list_push_back(&c->client->conns, &c->link);
    peer->n_conns++;
    c->kind = call->kind;
    c->opening = true;
    peer->n_opening++;
}

/* A TLS handshake takes milliseconds of both loops. If a slow moment opened a connection for each
 * call, their handshakes would make all later calls time out. */
static bool peer_may_open(const struct peer *p)
{
    return p->n_conns < p->client->limits.conns && p->n_opening < p->client->limits.opening;
}

static bool peer_has_room(const struct peer *p)
{
    return p->n_idle > 0 || peer_may_open(p);
}

/* NULL: the call gets a new connection. With many idle ones, that would only replace another. */
static struct conn *choose_idle(const struct peer *p, uint32_t kind)
{
    LIST_FOREACH(it, &p->idle)
    {
        if (list_entry(it, struct conn, idle)->kind == kind) {
            return list_entry(it, struct conn, idle);
        }
    }
    bool opens = p->n_idle == 0 || (peer_may_open(p) && p->n_idle < p->client->limits.idle / 2);
    return opens ? NULL : list_entry(p->idle.next, struct conn, idle);
}

static void call_assign(struct http_call *call)
{
    struct conn *c = choose_idle(call->peer, call->kind);
    if (c == NULL) {
        call_connect(call);
        return;
    }
    list_remove(&c->idle);
    call->peer->n_idle--;
    c->kind = call->kind;
    c->reused = true;
    conn_start(c, call);
}

/* A connection became free or closed: the next call in the queue may use one. */
static void peer_next(struct peer *peer)
{
    while (!peer->client->closing && !list_empty(&peer->waiting) && peer_has_room(peer)) {
        struct http_call *call = list_entry(list_pop(&peer->waiting), struct http_call, waiting);
        call->client->n_waiting--;
        call_assign(call);
    }
}

/* The answer is complete. */
static void conn_finish(struct conn *c)
{
    struct http_call *call = c->call;
    struct peer *peer = c->peer;
    struct http_body *body = NULL;
    int status = c->status;
    if (c->body.len > 0) {
        uint8_t *data = c->body.data;
        uint8_t *less = realloc(data, c->body.len); /* caches keep bodies */
        body = http_body_new(less != NULL ? less : data, c->body.len);
        c->body = (struct bytes){0};
        /* cppcheck-suppress memleak ; the body owns it */
    } else {
        body = http_body_copy("", 0);
    }
    if (body == NULL) {
        status = WEIR_ENOMEM;
    }
    c->call = NULL;
    if (c->keep_alive && c->in.len == 0 && peer->n_idle < c->client->limits.idle) {
        http_call_resume(call);
        bytes_close(&c->in);
        bytes_close(&c->body);
        c->idle_since = c->client->tick;
        list_push_front(&peer->idle, &c->idle);
        peer->n_idle++;
    } else {
        conn_drop(c);
    }
    call->conn = NULL;
    peer_next(peer);
    call_finish(call, status, body);
    http_body_unref(body);
}

/* 101: passes the stream to the caller of http_dial_upgrade. */
static void conn_upgraded(struct conn *c)
{
    struct http_call *call = c->call;
    struct env_stream *stream = c->stream;
    struct peer *peer = c->peer;
    http_dial_cb cb = call->dial_cb;
    void *data = call->data;
    env_stream_read_stop(stream);
    env_stream_set_data(stream, NULL);
    conn_forget(c);
    call_free(call);
    peer_next(peer);
    cb(data, 101, stream, c->in.data, c->in.len);
    on_conn_closed(c);
}

enum step { STEP_AGAIN, STEP_MORE, STEP_GONE };

static enum step conn_refuse(struct conn *c, int status)
{
    conn_fail(c, status);
    return STEP_GONE;
}

static enum step conn_head(struct conn *c)
{
    const char *why = "";
    int n = http_head_end(c->in.data, c->in.len, &c->scan, &why);
    if (n == 0) {
        return STEP_MORE;
    }
    struct http_head head;
    if (n < 0 ||
        http_response_parse((char *)c->in.data, (size_t)n, c->call->head, &head, &why) != 0) {
        return conn_refuse(c, WEIR_EPROTO);
    }
    if (c->call->events != NULL && (head.status >= 200 || head.status == 101)) {
        c->call->events->head(c->call->data, &head);
        if (c->stream == NULL) {
            return STEP_GONE;
        }
    }
    bytes_consume(&c->in, (size_t)n);
    c->scan = 0;
    if (head.status == 101) {
        if (c->call->dial_cb == NULL) {
            return conn_refuse(c, WEIR_EPROTO);
        }
        conn_upgraded(c);
        return STEP_GONE;
    }
    if (head.status < 200) {
        return STEP_AGAIN;
    }
    c->status = head.status;
    c->keep_alive = head.keep_alive;
    c->framing = head.framing;
    c->body_left = head.content_length;
    c->chunks = (struct http_chunks){0};
    c->in_body = true;
    if (head.framing == HTTP_BODY_NONE) {
        conn_finish(c);
        return STEP_GONE;
    }
    if (head.framing == HTTP_BODY_LENGTH && c->call->events == NULL) {
        if (head.content_length > c->call->response_max) {
            return conn_refuse(c, WEIR_ETOOBIG);
        }
        (void)bytes_reserve(&c->body, (size_t)head.content_length);
    }
    return STEP_AGAIN;
}

/* Consumes bytes of the body; *ret_used of n. */
static enum step conn_body(struct conn *c, const uint8_t *data, size_t n, size_t *ret_used)
{
    size_t used = n, len = n;
    const uint8_t *part = data;
    enum http_chunk_result r = HTTP_CHUNK_DATA;
    if (c->framing == HTTP_BODY_CHUNKED) {
        len = 0;
        r = http_chunks_next(&c->chunks, data, n, &used, &part, &len);
    } else if (c->framing == HTTP_BODY_LENGTH && c->body_left < n) {
        used = len = (size_t)c->body_left;
    }
    *ret_used = used;
    if (r == HTTP_CHUNK_BAD) {
        return conn_refuse(c, WEIR_EPROTO);
    }
    if (len > 0 && c->call->events != NULL) {
        c->call->events->body(c->call->data, part, len);
    } else if (len > 0) {
        bytes_put(&c->body, part, len);
    }
    if (c->stream == NULL) {
        return STEP_GONE;
    }
    if (bytes_error(&c->body) != 0) {
        return conn_refuse(c, bytes_error(&c->body));
    }
    c->body_left -= c->framing == HTTP_BODY_LENGTH ? len : 0;
    bool end = r == HTTP_CHUNK_END || (c->framing == HTTP_BODY_LENGTH && c->body_left == 0);
    if (!end) {
        return used < n ? STEP_AGAIN : STEP_MORE;
    }
    if (used < n) {
        c->keep_alive = false; /* unsolicited bytes */
    }
    conn_finish(c);
    return STEP_GONE;
}

static void conn_feed_body(struct conn *c, const uint8_t *data, size_t n)
{
    size_t at = 0, used = 0;
    while (conn_body(c, data + at, n - at, &used) == STEP_AGAIN) {
        at += used;
    }
}

static void conn_feed(struct conn *c, const uint8_t *data, size_t n)
{
    enum step step = STEP_AGAIN;
    if (c->in_body) {
        conn_feed_body(c, data, n);
        return;
    }
    bytes_put(&c->in, data, n);
    if (bytes_error(&c->in) != 0) {
        conn_fail(c, bytes_error(&c->in));
        return;
    }
    while (step == STEP_AGAIN && !c->in_body) {
        step = conn_head(c);
    }
    if (step == STEP_AGAIN && c->in.len > 0) { /* bytes of the body came with the head */
        struct bytes in = c->in;               /* conn_body may free the connection's own */
        bytes_init(&c->in, IN_MAX);
        conn_feed_body(c, in.data, in.len);
        bytes_close(&in);
    }
}

/* The server closed a kept connection just when it was used again, without an answer: sends an
 * idempotent request again. */
static bool conn_retry(struct conn *c)
{
    struct http_call *call = c->call;
    if (!c->reused || c->in_body || c->in.len > 0 || call == NULL || !call->idempotent ||
        call->retried) {
        return false;
    }
    call->retried = true;
    conn_drop(c);
    call->conn = NULL;
    call_connect(call);
    return true;
}

static void on_read(struct env_stream *stream, const uint8_t *data, size_t n, int status)
{
    struct conn *c = env_stream_data(stream);
    if (status >= 0 && c->call != NULL) {
        c->peer->n_reads++;
        if (c->call->events != NULL && !c->call->is_paused) {
            env_timer_start(&c->call->timer, c->call->timeout_us, on_timer);
        }
        conn_feed(c, data, n);
        return;
    }
    if (status == WEIR_ECLOSED && c->call != NULL && c->in_body && c->framing == HTTP_BODY_TO_END) {
        conn_finish(c);
        return;
    }
    if (!conn_retry(c)) {
        conn_fail(c, status < 0 ? status : WEIR_EPROTO);
    }
}

/* --- Time --- */

/* A machine that has vanished or moved closes no connection. Each idle one would cost another
 * timeout before a new connection finds the present address. */
static void drop_idle(struct peer *peer)
{
    while (!list_empty(&peer->idle)) {
        conn_drop(list_entry(peer->idle.next, struct conn, idle));
    }
}

static void drop_idle_if_silent(struct conn *timed_out)
{
    if (timed_out->reused && timed_out->reads_before_call == timed_out->peer->n_reads) {
        drop_idle(timed_out->peer);
    }
}

static void ignore_answer(void *data, int status, struct http_body *body)
{
    (void)data;
    (void)status;
    (void)body;
}

/* Lets a call on a TLS connection continue for a while without its caller: a new handshake would
 * cost more than the answer. In a long queue, each call also gets its connection just before its
 * timeout, and no handshake would ever complete. False: the connection is not worth it. */
static bool call_abandon(struct http_call *call)
{
    bool has_tls = env_is_encrypted(call->client->sockets);
    if (!has_tls || call->conn == NULL || call->cb == NULL || call->cb == ignore_answer) {
        return false;
    }
    call->cb = ignore_answer;
    env_timer_start(&call->timer, ABANDONED_US, on_timer);
    return true;
}

static void on_timer(struct env_timer *timer)
{
    struct http_call *call = timer->data;
    int status = call->failure != 0 ? call->failure : WEIR_ETIMEOUT;
    http_call_cb cb = call->cb;
    if (call_abandon(call)) {
        cb(call->data, status, NULL);
        return;
    }
    if (call->conn != NULL) {
        drop_idle_if_silent(call->conn);
        conn_fail(call->conn, status);
        return;
    }
    call_finish(call, status, NULL);
}

static void on_tick(struct env_timer *timer)
{
    struct http_client *client = timer->data;
    client->tick++;
    LIST_FOREACH(p, &client->peers)
    {
        struct peer *peer = list_entry(p, struct peer, link);
        LIST_FOREACH_SAFE(it, nx, &peer->idle)
        {
            struct conn *c = list_entry(it, struct conn, idle);
            if (client->tick - c->idle_since >= IDLE_TICKS) {
                conn_drop(c);
            }
        }
    }
    env_timer_start(timer, TICK_US, on_tick);
}

/* --- Interface --- */

int http_client_new(struct env *env, struct http_client **ret_client, struct error *err)
{
    return http_client_new_over(env, env, ret_client, err);
}

int http_client_new_over(struct env *env, struct env *sockets, struct http_client **ret_client,
                         struct error *err)
{
    struct http_client *client = calloc(1, sizeof(*client));
    if (client == NULL || env_timer_init(env, &client->timer) < 0) {
        free(client);
        return error_set(err, WEIR_ENOMEM, "http client: out of memory");
    }
    client->env = env;
    client->sockets = sockets;
    client->limits = (struct http_client_limits){CONNS_PER_PEER, OPENING_PER_PEER, IDLE_PER_PEER};
    client->timer.data = client;
    list_init(&client->peers);
    list_init(&client->conns);
    list_init(&client->calls);
    env_timer_start(&client->timer, TICK_US, on_tick);
    *ret_client = client;
    return 0;
}

struct env *http_client_env(const struct http_client *client)
{
    return client->env;
}

void http_client_free(struct http_client *client)
{
    client->closing = true;
    while (!list_empty(&client->calls)) {
        struct http_call *call = list_entry(client->calls.next, struct http_call, link);
        if (call->conn != NULL) {
            conn_fail(call->conn, WEIR_ECLOSED);
        } else {
            call_finish(call, WEIR_ECLOSED, NULL);
        }
    }
    while (!list_empty(&client->conns)) {
        conn_drop(list_entry(client->conns.next, struct conn, link));
    }
    struct list *el;
    while ((el = list_pop(&client->peers)) != NULL) {
        struct peer *peer = list_entry(el, struct peer, link);
        free(peer->host);
        free(peer);
    }
    env_timer_close(&client->timer);
    free(client);
}

static struct peer *peer_get(struct http_client *client, const char *host, uint16_t port)
{
    LIST_FOREACH(it, &client->peers)
    {
        struct peer *peer = list_entry(it, struct peer, link);
        if (peer->port == port && strcmp(peer->host, host) == 0) {
            return peer;
        }
    }
    struct peer *peer = calloc(1, sizeof(*peer));
    char *copy = strdup(host);
    if (peer == NULL || copy == NULL) {
        free(peer);
        free(copy);
        return NULL;
    }
    *peer = (struct peer){.client = client, .host = copy, .port = port};
    list_init(&peer->idle);
    list_init(&peer->waiting);
    list_push_back(&client->peers, &peer->link);
    return peer;
}

static int call_new(struct http_client *client, const struct http_call_options *o,
                    const char *protocol, struct http_call **ret_call, struct error *err)
{
    if (!http_request_is_valid(o)) {
        return error_set(err, WEIR_EINVAL, "http: bad method, host, port or path");
    }
    if (client->closing || client->n_waiting >= CALLS_WAITING_MAX) {
        return error_set(err, client->closing ? WEIR_ECLOSED : WEIR_EBUSY, "http: %u calls waiting",
                         client->n_waiting);
    }
    struct http_call *call = calloc(1, sizeof(*call));
    struct peer *peer = peer_get(client, o->host, o->port);
    struct http_request *request =
        call != NULL && peer != NULL ? http_request_new(o, protocol) : NULL;
    if (request == NULL || env_timer_init(client->env, &call->timer) < 0) {
        http_request_unref(request);
        free(call);
        return error_set(err, WEIR_ENOMEM, "http: out of memory");
    }
    call->client = client;
    call->peer = peer;
    call->request = request;
    call->response_max = o->response_max;
    call->head = strcmp(o->method, "HEAD") == 0;
    call->idempotent = strcmp(o->method, "POST") != 0;
    call->timer.data = call;
    list_init(&call->waiting);
    list_push_back(&client->calls, &call->link);
    uint32_t timeout_ms = o->timeout_ms != 0 ? o->timeout_ms : TIMEOUT_DEFAULT_MS;
    call->timeout_us = (uint64_t)timeout_ms * 1000;
    env_timer_start(&call->timer, call->timeout_us, on_timer);
    *ret_call = call;
    return 0;
}

static void call_begin(struct http_call *call)
{
    if (!peer_has_room(call->peer)) {
        list_push_back(&call->peer->waiting, &call->waiting);
        call->client->n_waiting++;
        return;
    }
    call_assign(call);
}

int http_call(struct http_client *client, const struct http_call_options *options, http_call_cb cb,
              void *data, struct http_call **ret_call, struct error *err)
{
    struct http_call *call;
    int rv = call_new(client, options, NULL, &call, err);
    if (rv < 0) {
        return rv;
    }
    call->cb = cb;
    call->data = data;
    call_begin(call);
    if (ret_call != NULL) {
        *ret_call = call;
    }
    return 0;
}

int http_dial_upgrade(struct http_client *client, const struct http_call_options *options,
                      const char *protocol, http_dial_cb cb, void *data,
                      struct http_call **ret_call, struct error *err)
{
    struct http_call *call;
    int rv = call_new(client, options, protocol, &call, err);
    if (rv < 0) {
        return rv;
    }
    call->dial_cb = cb;
    call->data = data;
    call_connect(call); /* upgraded connections are not reused: always a new one */
    if (ret_call != NULL) {
        *ret_call = call;
    }
    return 0;
}

void http_call_cancel(struct http_call *call)
{
    struct peer *peer = call->peer;
    if (call_abandon(call)) {
        return;
    }
    if (call->conn != NULL) {
        conn_drop(call->conn);
    }
    call_free(call);
    peer_next(peer);
}

/* --- net/http/streamed.h --- */

int http_call_streamed(struct http_client *client, const struct http_call_options *options,
                       uint32_t kind, const struct http_call_events *events, void *data,
                       struct http_call **ret_call)
{
    int rv = call_new(client, options, NULL, ret_call, NULL);
    if (rv < 0) {
        return rv;
    }
    (*ret_call)->idempotent = http_method_is_safe(options->method);
    (*ret_call)->kind = kind;
    (*ret_call)->events = events;
    (*ret_call)->dial_cb = events->upgraded;
    (*ret_call)->data = data;
    call_begin(*ret_call);
    return 0;
}

void http_call_pause(struct http_call *call)
{
    if (!call->is_paused) {
        call->is_paused = true;
        env_stream_read_stop(call->conn->stream);
        env_timer_stop(&call->timer);
    }
}

void http_call_resume(struct http_call *call)
{
    if (call->is_paused) {
        call->is_paused = false;
        env_stream_read_start(call->conn->stream, on_read);
        env_timer_start(&call->timer, call->timeout_us, on_timer);
    }
}

bool http_call_is_sent(const struct http_call *call)
{
    return call->is_sent;
}

void http_client_limit(struct http_client *client, const struct http_client_limits *limits)
{
    client->limits = *limits;
}

int http_client_new_like(const struct http_client *model, struct http_client **ret_client)
{
    return http_client_new_over(model->env, model->sockets, ret_client, NULL);
}

void http_client_drop_idle(struct http_client *client, const char *host, uint16_t port)
{
    struct peer *peer = peer_get(client, host, port);
    if (peer != NULL) {
        drop_idle(peer);
    }
}
