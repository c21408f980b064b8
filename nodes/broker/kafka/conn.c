/* Starts a connection's requests in their order, and sends their replies in the same order.
 *
 * Handlers only change the state of their own request. All else happens in `advance`, at the end of
 * the loop's turn. So no request and no connection is freed while a handler runs. */
#include <assert.h>
#include <stdlib.h>
#include <sys/param.h>

#include "nodes/broker/access/login.h"
#include "nodes/broker/kafka/aliases.h"
#include "nodes/broker/kafka/priv.h"
#include "nodes/broker/kafka/slices.h"

/* Small replies are collected, and one large one may follow. */
#define OUTPUT_MAX (2 * (size_t)KAFKA_RESPONSE_MAX)
/* A response with more is encoded off the loop. */
#define QUICK_ARENA_MAX   (512u << 10)
#define QUICK_RECORDS_MAX (2u << 20)

static uint64_t now_ns(const struct kafka_conn *c)
{
    return env_now_ns(c->server->broker->env);
}

static struct kafka_request *first_of(const struct list *requests)
{
    return list_empty(requests) ? NULL : list_entry(requests->next, struct kafka_request, link);
}

/* --- Memory --- */

static void count_memory(struct kafka_conn *c, size_t before, size_t after)
{
    c->memory_bytes = c->memory_bytes - before + after;
    kafka_share_count(&c->server->shares, c->share, before, after);
}

void kafka_request_count(struct kafka_request *r)
{
    if (r->slices.compute != NULL) {
        return;
    }
    size_t bytes = sizeof(*r) + r->frame.cap + r->arena.size + r->records.len + r->reply.cap;
    count_memory(r->conn, r->counted_bytes, bytes);
    r->counted_bytes = bytes;
}

bool kafka_memory_is_short(const struct kafka_request *r)
{
    return kafka_share_is_short(&r->conn->server->shares, r->conn->share);
}

int kafka_count_login(struct kafka_request *r, struct error *err)
{
    static const struct access_connections most = {.of_user = KAFKA_USER_CONNECTIONS_MAX,
                                                   .of_all = KAFKA_CONNECTIONS_MAX};
    struct kafka_conn *c = r->conn;
    struct kafka_shares *shares = &c->server->shares;
    const struct kafka_owner user = {.is_user = true, .key = c->session.access.slot};
    struct kafka_share *share = kafka_share_join(shares, user);
    if (share == NULL) {
        return error_set(err, WEIR_ENOMEM, "out of memory");
    }
    /* The port itself limits those of all users. */
    const struct access_connections others = {.of_user = share->n_conns - 1};
    int rv = access_login_check_connections(&c->session.access, others, most, err);
    if (rv != 0) {
        kafka_share_leave(share);
        return rv;
    }
    kafka_share_count(shares, c->share, c->memory_bytes, 0);
    kafka_share_leave(c->share);
    c->share = share;
    c->turn_share = broker_share(r->broker, &c->session.access, c->session.peer);
    kafka_share_count(shares, c->share, 0, c->memory_bytes);
    return 0;
}

struct kafka_request *kafka_request_new(struct kafka_conn *c, size_t frame_size)
{
    struct kafka_request *r = calloc(1, sizeof(*r));
    if (r == NULL) {
        return NULL;
    }
    r->broker = c->server->broker;
    r->conn = c;
    r->session = &c->session;
    turn_init(&r->slices.turn);
    kafka_arena_init(&r->arena, KAFKA_ARENA_MAX);
    bytes_init(&r->reply, KAFKA_RESPONSE_MAX);
    bytes_init(&r->frame, MAX(frame_size, 1));
    bytes_expect(&r->frame, MAX(frame_size, 1));
    if (r->frame.data == NULL) {
        free(r);
        return NULL;
    }
    c->n_requests++;
    kafka_request_count(r);
    return r;
}

void kafka_request_free(struct kafka_request *r)
{
    assert(r->state != KAFKA_RUNNING);
    r->conn->n_requests--;
    count_memory(r->conn, r->counted_bytes, 0);
    kafka_arena_close(&r->arena);
    bytes_close(&r->frame);
    bytes_close(&r->reply);
    free(r);
}

/* --- What handlers call --- */

void kafka_hold(struct kafka_request *r)
{
    r->conn->n_holding += !r->holds;
    r->holds = true;
}

void kafka_resume(struct kafka_request *r)
{
    r->conn->n_holding -= r->holds;
    r->holds = false;
    kafka_conn_wake(r->conn);
}

void kafka_pause(struct kafka_request *r, uint32_t ms)
{
    struct kafka_conn *c = r->conn;
    c->paused_until_ns = MAX(c->paused_until_ns, now_ns(c) + (uint64_t)ms * 1000000);
}

bool kafka_client_left(const struct kafka_request *r)
{
    return r->conn->state != KAFKA_CONN_OPEN;
}

void kafka_close_after(struct kafka_request *r)
{
    r->closes = true;
    r->conn->is_ending = true;
}

void kafka_reply_none(struct kafka_request *r)
{
    assert(r->state == KAFKA_RUNNING && !r->slices.is_waiting);
    r->state = KAFKA_ENDED;
    bytes_close(&r->records);
    kafka_request_count(r);
    kafka_resume(r);
}

void kafka_fail(struct kafka_request *r, const char *reason)
{
    if (!kafka_client_left(r)) {
        kafka_server_complain(r->conn, reason);
    }
    bytes_close(&r->reply);
    kafka_close_after(r);
    kafka_reply_none(r);
}

static void encode(struct kafka_request *r)
{
    if (r->broker->topics.names == NAMES_OF_RECORDS) {
        kafka_aliases_remove(kafka_api(r->header.api_key)->response, r->response);
    }
    (void)kafka_encode_response(&r->header, r->response, &r->reply, &r->error);
    bytes_close(&r->records);
}

static void end_with_reply(struct kafka_request *r)
{
    if (r->arena.failed) {
        kafka_fail(r, "a request needs too much memory");
    } else if (r->error.code != 0) {
        kafka_fail(r, r->error.text);
    } else {
        kafka_reply_none(r);
    }
}

void kafka_reply(struct kafka_request *r)
{
    bool is_large = r->arena.size > QUICK_ARENA_MAX || r->records.len > QUICK_RECORDS_MAX;
    r->cancel = NULL;
    r->error.code = 0;
    if (r->arena.failed || kafka_client_left(r)) {
        end_with_reply(r);
    } else if (r->is_sliced && is_large) {
        kafka_offload(r, encode, end_with_reply);
    } else {
        encode(r);
        end_with_reply(r);
    }
}

void kafka_reply_token(struct kafka_request *r, const void *token, size_t len)
{
    bytes_put_be32(&r->reply, (uint32_t)len);
    bytes_put(&r->reply, token, len);
    if (bytes_error(&r->reply) != 0) {
        kafka_fail(r, "out of memory");
    } else {
        kafka_reply_none(r);
    }
}

/* --- Closing --- */

/* A request between two slices is cancelled when it has done them, unless it has ended by then. */
static void cancel_started(struct kafka_conn *c)
{
    bool is_closed = c->state == KAFKA_CONN_CLOSED;
    LIST_FOREACH(it, &c->started)
    {
        struct kafka_request *r = list_entry(it, struct kafka_request, link);
        if (is_closed) {
            turn_skip_offload(&r->slices.turn);
        }
        if (r->state != KAFKA_RUNNING || r->slices.is_waiting || r->cancel == NULL) {
            continue;
        }
        if (is_closed || !r->is_pipelined) {
            kafka_handler cancel = r->cancel;
            r->cancel = NULL;
            cancel(r);
        }
    }
}

static void on_stream_closed(void *data)
{
    struct kafka_conn *c = data;
    c->stream = NULL;
    kafka_conn_wake(c);
}

void kafka_conn_close(struct kafka_conn *c, const char *reason)
{
    if (c->state == KAFKA_CONN_CLOSED) {
        return;
    }
    if (reason != NULL) {
        kafka_server_complain(c, reason);
    }
    c->state = KAFKA_CONN_CLOSED;
    admission_leave(&c->server->admission, &c->admission_entry);
    kafka_input_close(c);
    for (struct list *el = list_pop(&c->queued); el != NULL; el = list_pop(&c->queued)) {
        kafka_request_free(list_entry(el, struct kafka_request, link));
    }
    count_memory(c, c->unsent.len, 0);
    bytes_close(&c->unsent);
    cancel_started(c);
    env_stream_close(c->stream, on_stream_closed, c);
}

/* A producer with acks=0 may leave right behind its last batch. */
void kafka_conn_leave(struct kafka_conn *c)
{
    if (c->state == KAFKA_CONN_OPEN) {
        c->state = KAFKA_CONN_LEFT;
        cancel_started(c);
        kafka_conn_wake(c);
    }
}

static void attachment_free(const struct kafka_attachment *attachment)
{
    if (attachment->free != NULL) {
        attachment->free(attachment->data);
    }
}

static void conn_free(struct kafka_conn *c)
{
    env_defer_cancel(&c->advance);
    turn_cancel(&c->turn);
    attachment_free(&c->session.sasl);
    attachment_free(&c->session.produce);
    count_memory(c, c->unsent.len + c->sending.len, 0);
    assert(c->memory_bytes == 0);
    bytes_close(&c->unsent);
    bytes_close(&c->sending);
    kafka_server_forget(c);
}

/* --- Output --- */

static void on_sent(struct env_send *send, int status)
{
    struct kafka_conn *c = send->data;
    count_memory(c, c->sending.len, 0);
    bytes_close(&c->sending);
    c->sending_since_ns = 0;
    c->active_ns = now_ns(c);
    if (status != 0) {
        kafka_conn_leave(c);
    }
    kafka_conn_wake(c);
}

static void send_output(struct kafka_conn *c)
{
    if (c->state != KAFKA_CONN_OPEN || c->sending.len > 0 || c->unsent.len == 0) {
        return;
    }
    c->sending = c->unsent;
    bytes_init(&c->unsent, OUTPUT_MAX);
    c->sending_since_ns = now_ns(c);
    c->transferred_bytes += c->sending.len;
    struct iovec iov = {.iov_base = c->sending.data, .iov_len = c->sending.len};
    env_stream_send(c->stream, &c->send, &iov, 1, on_sent);
}

static void queue_reply(struct kafka_conn *c, struct kafka_request *r)
{
    size_t before = c->unsent.len;
    if (before == 0) { /* a large reply is not copied */
        bytes_close(&c->unsent);
        c->unsent = r->reply;
        c->unsent.max = OUTPUT_MAX;
        bytes_init(&r->reply, 0);
    } else {
        bytes_put(&c->unsent, r->reply.data, r->reply.len);
    }
    count_memory(c, before, c->unsent.len);
}

static void collect_replies(struct kafka_conn *c)
{
    struct kafka_request *r = NULL;
    while ((r = first_of(&c->started)) != NULL && r->state == KAFKA_ENDED) {
        if (r->reply.len > 0 && c->state == KAFKA_CONN_OPEN && !c->closes_when_sent) {
            queue_reply(c, r);
        }
        c->closes_when_sent |= r->closes;
        list_remove(&r->link);
        kafka_request_free(r);
    }
    if (bytes_error(&c->unsent) != 0) {
        kafka_conn_close(c, "out of memory");
    }
}

/* --- Starting requests --- */

static bool may_start(const struct kafka_conn *c, const struct kafka_request *r)
{
    const struct kafka_request *running = first_of(&c->started);
    if (c->is_ending || c->n_holding > 0 || now_ns(c) < c->paused_until_ns) {
        return false;
    }
    if (c->state == KAFKA_CONN_OPEN && c->unsent.len + c->sending.len > KAFKA_UNSENT_MAX) {
        return false;
    }
    return running == NULL || (running->is_pipelined && kafka_is_pipelined(r));
}

/* A connection is paused after a request that exceeds the quota. A new connection must not evade
 * that, so its first such request waits as long as the user is over the quota now. It does not wait
 * for what other connections add meanwhile, since they could delay it without a limit. */
static bool waits_for_quota(struct kafka_conn *c, struct kafka_request *r)
{
    enum access_quota quota = ACCESS_PRODUCED;
    if (!kafka_quota_of(r, &quota) || c->has_met_quota[quota]) {
        return false;
    }
    c->has_met_quota[quota] = true;
    uint32_t ms = access_charge(r->broker, &c->session.access, quota, 0);
    if (ms == 0) {
        return false;
    }
    kafka_pause(r, ms);
    if (quota == ACCESS_PRODUCED) {
        c->first_produce_ns = now_ns(c);
    }
    return true;
}

static void start(struct kafka_conn *c, struct kafka_request *r)
{
    c->first_produce_ns = 0;
    list_remove(&r->link);
    r->is_pipelined = kafka_is_pipelined(r);
    if (c->state == KAFKA_CONN_LEFT && !kafka_outlives_client(r)) {
        kafka_request_free(r);
        return;
    }
    list_push_back(&c->started, &r->link);
    r->state = KAFKA_RUNNING;
    metric_add(c->server->metrics.requests, 1);
    kafka_dispatch(r);
    kafka_request_count(r);
}

static bool is_finished(const struct kafka_conn *c)
{
    if (c->state == KAFKA_CONN_LEFT) {
        return list_empty(&c->started) && (c->is_ending || list_empty(&c->queued));
    }
    return c->closes_when_sent && c->unsent.len + c->sending.len == 0;
}

static void on_turn(struct turn *turn);

static void start_requests(struct kafka_conn *c)
{
    struct kafka_request *r = NULL;
    collect_replies(c);
    while ((r = first_of(&c->queued)) != NULL && may_start(c, r) && !waits_for_quota(c, r)) {
        struct turn_share *share = c->turn_share; /* a log-in changes it */
        if (!turn_begin(share)) {
            turn_wait(share, &c->turn, on_turn);
            return;
        }
        start(c, r);
        collect_replies(c);
        turn_end(share);
    }
}

static void on_turn(struct turn *turn)
{
    struct kafka_conn *c = container_of(turn, struct kafka_conn, turn);
    start_requests(c);
    kafka_conn_wake(c);
}

static void advance(struct env_defer *defer)
{
    struct kafka_conn *c = defer->data;
    if (c->state != KAFKA_CONN_OPEN) {
        cancel_started(c);
    }
    start_requests(c);
    if (c->session.access.kind != ACCESS_NOBODY) {
        admission_leave(&c->server->admission, &c->admission_entry);
    }
    if (c->memory_bytes > KAFKA_CONN_SMALL_BYTES &&
        kafka_share_is_overloaded(&c->server->shares, c->share)) {
        kafka_conn_close(c, "requests and unsent replies take too much memory");
    }
    send_output(c);
    if (is_finished(c)) {
        kafka_conn_close(c, NULL);
    }
    kafka_input_resume(c);
    if (c->stream == NULL && list_empty(&c->started)) {
        conn_free(c);
    }
}

void kafka_conn_wake(struct kafka_conn *c)
{
    env_defer(c->server->broker->env, &c->advance, advance);
}

void kafka_conn_enqueue(struct kafka_conn *c, struct kafka_request *r)
{
    r->received_ns = now_ns(c);
    list_push_back(&c->queued, &r->link);
    kafka_conn_wake(c);
}

void kafka_conn_open(struct kafka_conn *c)
{
    c->opened_ns = c->active_ns = now_ns(c);
    c->advance.data = c->send.data = c;
    c->turn_share = broker_share(c->server->broker, &c->session.access, c->session.peer);
    turn_init(&c->turn);
    list_init(&c->started);
    list_init(&c->queued);
    bytes_init(&c->unsent, OUTPUT_MAX);
    kafka_input_start(c);
}
