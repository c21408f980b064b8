/* Connections of clients. The broker speaks first, with a challenge. A peer that can't prove the
 * cluster secret or a user's password, or breaks the protocol, gets an error and is disconnected. */
#include "base/timing/timing.h"
#include "nodes/broker/broker_priv.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/logging.h"
#include "base/text/strbuf.h"
#include "net/tls.h"
#include "nodes/broker/access/login.h"
#include "nodes/broker/access/native.h"
#include "proto/port_probe.h"

#define OUT_KEPT_MAX (1u << 20) /* a larger buffer is freed when it is empty */

struct turn_share *broker_share(struct broker *b, const struct access_session *s, const char *peer)
{
    bool is_loopback = false;
    if (s->kind == ACCESS_CLUSTER_SECRET) {
        return &b->own_share;
    }
    struct turn_share *share =
        s->kind == ACCESS_USER
            ? &b->user_shares[s->slot]
            : &b->address_shares[address_key(peer, &is_loopback) % BROKER_ADDRESS_SHARES];
    if (share->turns == NULL) { /* most are never used, and take no memory */
        turn_share_init(share, &b->user_turns);
    }
    return share;
}

/* --- Output --- */

size_t broker_conn_queued(const struct conn *c)
{
    return c->out[0].len + c->out[1].len;
}

struct bytes *broker_conn_out(struct conn *c)
{
    return &c->out[c->filling];
}

static void on_sent(struct env_send *send, int status);

static void flush_output(struct env_defer *defer)
{
    struct conn *c = defer->data;
    struct bytes *out = broker_conn_out(c);
    if (c->stream_gone || c->sending || out->len == 0) {
        return;
    }
    struct iovec iov = {.iov_base = out->data, .iov_len = out->len};
    c->filling ^= 1;
    c->sending = true;
    c->send.data = c;
    env_stream_send(c->stream, &c->send, &iov, 1, on_sent);
}

static void on_sent(struct env_send *send, int status)
{
    struct conn *c = send->data;
    struct bytes *sent = &c->out[c->filling ^ 1];
    c->sending = false;
    if (sent->cap > OUT_KEPT_MAX) {
        bytes_close(sent);
    }
    bytes_reset(sent);
    if (c->state == CONN_CLOSED) {
        return;
    }
    if (status != 0) {
        broker_conn_close(c);
        return;
    }
    flush_output(&c->flush);
    broker_conn_serve_fetches(c);
    broker_conn_settle(c);
}

void broker_conn_wrote(struct conn *c)
{
    struct bytes *out = broker_conn_out(c);
    if (bytes_error(out) != 0) {
        log_warn("broker_connection_closed", "peer=%s name=\"%s\" reason=\"%s\"", c->peer, c->name,
                 "it does not read its replies");
        bytes_reset(out);
        broker_conn_close(c);
        return;
    }
    c->flush.data = c;
    env_defer(c->broker->env, &c->flush, flush_output);
}

void broker_conn_reply(struct conn *c, enum message_type type, uint64_t correlation,
                       const ProtobufCMessage *head)
{
    if (c->state == CONN_CLOSED) {
        return;
    }
    if (c->session.kind == ACCESS_USER) {
        access_put_reply(c, broker_conn_out(c), type, correlation, head);
    } else {
        message_put(broker_conn_out(c), type, correlation, head);
    }
    broker_conn_wrote(c);
}

void broker_conn_reply_error(struct conn *c, uint64_t correlation, int code, const char *text,
                             const struct replica *leader_of)
{
    char copy[ERROR_TEXT_MAX];
    Weir__BrokerError m = WEIR__BROKER_ERROR__INIT;
    (void)str_shorten(copy, sizeof(copy), "%s", text);
    m.code = code;
    m.text = copy;
    if (leader_of != NULL) {
        m.leader_id = replica_leader(leader_of);
        m.term = replica_term(leader_of);
    }
    broker_conn_reply(c, BROKER_ERROR, correlation, &m.base);
}

/* --- Closing --- */

static void conn_release(struct conn *c)
{
    struct broker *b = c->broker;
    b->n_conns--;
    metric_set(b->metrics.connections, b->n_conns);
    list_remove(&c->link);
    frame_parser_close(&c->parser);
    bytes_close(&c->out[0]);
    bytes_close(&c->out[1]);
    free(c->login);
    free(c);
    if (b->stopping) {
        broker_part_closed(b);
    }
}

static void on_stream_closed(void *data)
{
    struct conn *c = data;
    c->stream_gone = true;
    broker_conn_settle(c);
}

void broker_conn_close(struct conn *c)
{
    if (c->state == CONN_CLOSED) {
        return;
    }
    c->state = CONN_CLOSED;
    admission_leave(&c->broker->admission, &c->admission_entry);
    broker_conn_drop_fetches(c);
    coordinator_conn_closed(c);
    env_defer_cancel(&c->flush);
    turn_cancel(&c->turn);
    turn_cancel(&c->fetch_sweep);
    env_stream_close(c->stream, on_stream_closed, c);
}

void broker_conn_fail(struct conn *c, int code, const char *text)
{
    if (c->state == CONN_CLOSED) {
        return;
    }
    /* base/auth_guard.h has logged authentication failures. */
    log_event(code == WEIR_EAUTH ? LOG_DEBUG : LOG_WARN, "broker_connection_closed",
              "peer=%s name=\"%s\" reason=\"%s\"", c->peer, c->name, text);
    broker_conn_reply_error(c, 0, code, text, NULL);
    if (c->state != CONN_CLOSED) {
        /* What fits into the socket still goes out. */
        flush_output(&c->flush);
        broker_conn_close(c);
    }
}

/* --- Input --- */

#define WRONG_SECRET   "the cluster secret is wrong"
#define NO_CERTIFICATE "the cluster secret needs a certificate of the cluster"

/* Refuses at once, or after a delay when its address fails often. */
static int refuse(struct conn *c, const char *reason, struct error *err)
{
    struct broker *b = c->broker;
    uint64_t hold_us = auth_failed(&b->auth, "broker", c->peer, reason);
    if (hold_us == 0) {
        return error_set(err, WEIR_EAUTH, "%s", reason);
    }
    c->refusal = reason;
    c->refuse_ns = env_now_ns(b->env) + hold_us * 1000;
    return 0;
}

/* The peer has proven who it is; `proof` is the broker's. */
static void welcome(struct conn *c, ProtobufCBinaryData proof)
{
    struct broker *b = c->broker;
    Weir__BrokerWelcome w = WEIR__BROKER_WELCOME__INIT;
    admission_leave(&b->admission, &c->admission_entry);
    if (c->session.kind == ACCESS_CLUSTER_SECRET) {
        admission_trust(&b->admission, c->peer);
    }
    frame_parser_set_max(&c->parser, (b->config->log_batch_kib_max << 10) +
                                         BROKER_REQUEST_HEAD_MAX + FRAME_HEADER_SIZE);
    c->state = CONN_OPEN;
    c->share = broker_share(b, &c->session, c->peer);
    c->access_version = access_version(b);
    w.proof = proof;
    w.node_id = b->self->id;
    w.node_name = message_text(b->self->name);
    w.batch_bytes_max = (b->config->log_batch_kib_max << 10) + BROKER_BATCH_EXTRA;
    w.cluster_id = b->cluster_view.cluster_id;
    w.shards = b->n_shards;
    w.shard = b->shard;
    broker_conn_reply(c, BROKER_WELCOME, 0, &w.base);
    log_debug("broker_client_connected", "peer=%s name=\"%s\" user=\"%s\"", c->peer, c->name,
              c->session.user);
}

static int take_hello(struct conn *c, const Weir__BrokerHello *m, struct error *err)
{
    const struct config *config = c->broker->config;
    const char *secret = NULL;
    uint8_t proof[AUTH_PROOF_SIZE];
    if (m->version != BROKER_PROTOCOL_VERSION) {
        return error_set(err, WEIR_EVERSION, "this node speaks protocol version %d, not %u",
                         BROKER_PROTOCOL_VERSION, m->version);
    }
    if (tls_stream_is_guest(c->stream)) {
        return refuse(c, NO_CERTIFICATE, err);
    }
    if (m->nonce.len == AUTH_NONCE_SIZE) {
        secret = auth_match(config->secret, config->other_secret, "client", c->nonce, m->nonce.data,
                            m->proof.data, m->proof.len);
    }
    if (secret == NULL) {
        return refuse(c, WRONG_SECRET, err);
    }
    auth_prove(secret, "broker", c->nonce, m->nonce.data, proof);
    (void)str_shorten(c->name, sizeof(c->name), "%s", m->name);
    c->session.kind = ACCESS_CLUSTER_SECRET;
    welcome(c, (ProtobufCBinaryData){.len = sizeof(proof), .data = proof});
    return 0;
}

static int take_login(struct conn *c, const Weir__AccessLogin *m, struct error *err)
{
    struct scram_message proof;
    int rv = access_take_login(c, m, &proof, err);
    if (rv == 1) {
        welcome(c, (ProtobufCBinaryData){.len = proof.len, .data = (uint8_t *)proof.text});
        return 0;
    }
    return rv == WEIR_EAUTH ? refuse(c, ACCESS_REFUSED, err) : rv;
}

static int take_opening(struct conn *c, const struct frame *frame, struct error *err)
{
    ProtobufCMessage *head = NULL;
    if (!c->is_probed && port_probe_matches(frame)) {
        c->is_probed = true;
        port_probe_put(broker_conn_out(c));
        broker_conn_wrote(c);
        return 0;
    }
    if (frame->type != BROKER_HELLO && frame->type != BROKER_LOGIN) {
        return error_set(err, WEIR_EPROTO, "the first message is %s instead of hello",
                         message_name(frame->type));
    }
    int rv = message_unpack(frame, &head, err);
    if (rv != 0) {
        return rv;
    }
    rv = frame->type == BROKER_HELLO ? take_hello(c, (const Weir__BrokerHello *)head, err)
                                     : take_login(c, (const Weir__AccessLogin *)head, err);
    message_free(head);
    return rv;
}

/* A connection is not read while its user is over the quota. A new connection must not evade that,
 * so its first batch is refused meanwhile. */
static int take_users_batch(struct conn *c, const struct frame *frame, struct error *err)
{
    bool is_refused =
        !c->has_produced && access_charge(c->broker, &c->session, ACCESS_PRODUCED, 0) > 0;
    c->has_produced = true;
    c->throttled = is_refused || access_charge(c->broker, &c->session, ACCESS_PRODUCED,
                                               frame->attachment_len) > 0;
    if (is_refused) {
        broker_conn_reply_error(c, frame->correlation, WEIR_EBUSY, "the user is over the quota",
                                NULL);
        return 0;
    }
    turn_count(c->share, TURN_RAFT_STEPS);
    return broker_dispatch(c, frame, err);
}

static int take_request(struct conn *c, const struct frame *frame, struct error *err)
{
    if (c->session.kind != ACCESS_USER) {
        return broker_dispatch(c, frame, err);
    }
    if (!access_is_current(c->broker, &c->session)) {
        return error_set(err, WEIR_EAUTH, ACCESS_ENDED);
    }
    return frame->type == BROKER_PRODUCE ? take_users_batch(c, frame, err)
                                         : broker_dispatch(c, frame, err);
}

static bool must_pause(const struct conn *c)
{
    return c->refuse_ns != 0 || c->throttled || c->awaits_turn || c->is_hashing || c->is_listing ||
           c->n_searches >= BROKER_SEARCHES_MAX || broker_conn_queued(c) > BROKER_OUT_HIGH ||
           c->n_produces >= BROKER_PRODUCES_MAX || c->produce_bytes >= BROKER_CONN_INFLIGHT_MAX;
}

static void on_turn(struct turn *turn)
{
    struct conn *c = container_of(turn, struct conn, turn);
    c->awaits_turn = false;
    broker_conn_settle(c);
}

/* 1: it has handled one; 0: there is none. */
static int take_frame(struct conn *c, struct error *err)
{
    struct frame frame;
    int rv = frame_parser_next(&c->parser, &frame, err);
    if (rv != 1) {
        return rv;
    }
    rv = c->state == CONN_HELLO ? take_opening(c, &frame, err) : take_request(c, &frame, err);
    return rv == 0 ? 1 : rv;
}

/* Handles frames until there are none or the connection has to pause. One read can bring thousands
 * of requests that each take milliseconds and have a small reply, such as hashes. */
static void parse(struct conn *c)
{
    struct error err = {0};
    int rv = 1;
    c->parsing = true;
    while (rv == 1 && c->state != CONN_CLOSED && !must_pause(c)) {
        struct turn_share *share = c->share; /* a log-in changes it */
        if (!turn_begin(share)) {
            c->awaits_turn = true;
            turn_wait(share, &c->turn, on_turn);
            break;
        }
        rv = take_frame(c, &err);
        turn_end(share);
    }
    c->parsing = false;
    if (rv < 0) {
        broker_conn_fail(c, rv, err.text);
    }
}

static void on_read(struct env_stream *stream, const uint8_t *data, size_t n, int status)
{
    struct conn *c = env_stream_data(stream);
    if (c->state == CONN_CLOSED) {
        return;
    }
    if (status != 0) {
        log_debug("broker_client_gone", "peer=%s name=\"%s\" reason=\"%s\"", c->peer, c->name,
                  error_name(status));
        broker_conn_close(c);
        return;
    }
    c->received_ns = env_now_ns(c->broker->env);
    int rv = frame_parser_feed(&c->parser, data, n);
    if (rv != 0) {
        broker_conn_fail(c, rv, error_name(rv));
        return;
    }
    parse(c);
    if (c->state != CONN_CLOSED && must_pause(c)) {
        rv = frame_parser_keep(&c->parser);
        if (rv != 0) {
            broker_conn_fail(c, rv, error_name(rv));
            return;
        }
        c->paused = true;
        env_stream_read_stop(c->stream);
    }
}

void broker_conn_settle(struct conn *c)
{
    if (c->state == CONN_CLOSED) {
        if (c->stream_gone && c->n_produces == 0 && c->n_reads == 0 && c->n_searches == 0 &&
            !c->is_hashing && !c->is_listing) {
            conn_release(c);
        }
        return;
    }
    if (!c->paused || c->parsing || must_pause(c)) {
        return;
    }
    parse(c);
    if (c->state != CONN_CLOSED && !must_pause(c)) {
        c->paused = false;
        env_stream_read_start(c->stream, on_read);
    }
}

/* --- Opening --- */

/* Its pings are not read meanwhile. Without pongs it would take this node for dead. */
static void sweep_throttled(struct conn *c, uint64_t now_ns)
{
    Weir__BrokerPing pong = WEIR__BROKER_PING__INIT;
    c->throttled = access_charge(c->broker, &c->session, ACCESS_PRODUCED, 0) > 0;
    c->received_ns = now_ns;
    broker_conn_reply(c, BROKER_PONG, 0, &pong.base);
    broker_conn_settle(c);
}

/* A user's metadata lists only the topics that its rights name. */
static void follow_rights(struct conn *c)
{
    uint64_t version = access_version(c->broker);
    if (c->access_version != version && (!c->watching || broker_conn_send_metadata(c) == 0)) {
        c->access_version = version;
    }
}

void broker_conn_sweep(struct conn *c, uint64_t now_ns)
{
    if (c->state == CONN_OPEN && c->session.kind == ACCESS_USER &&
        access_is_current(c->broker, &c->session)) {
        follow_rights(c);
    }
    if (c->state == CONN_OPEN && c->throttled) {
        sweep_throttled(c, now_ns);
    }
    if (c->state == CONN_HELLO && c->refuse_ns != 0) {
        if (now_ns >= c->refuse_ns) {
            broker_conn_fail(c, WEIR_EAUTH, c->refusal);
        }
    } else if (c->state == CONN_HELLO && now_ns - c->opened_ns > timing_ns(TIMING_HANDSHAKE)) {
        broker_conn_fail(c, WEIR_ETIMEOUT, "no hello in time");
    } else if (c->state == CONN_OPEN && !access_is_current(c->broker, &c->session)) {
        broker_conn_fail(c, WEIR_EAUTH, ACCESS_ENDED);
    } else if (c->state == CONN_OPEN && !c->paused && now_ns - c->received_ns > BROKER_IDLE_NS) {
        broker_conn_fail(c, WEIR_ETIMEOUT, "silent for 30 s");
    } else if (c->state == CONN_OPEN) {
        broker_fetches_sweep(c);
    }
}

static void on_evicted(struct admission_entry *entry)
{
    broker_conn_close(container_of(entry, struct conn, admission_entry));
}

static struct conn *conn_new(struct broker *b, const struct env_stream *stream)
{
    bool room =
        !b->stopping && (b->n_conns < BROKER_CONNECTIONS_MAX || admission_evict(&b->admission));
    struct conn *c = room ? calloc(1, sizeof(*c)) : NULL;
    if (c != NULL && !admission_enter(&b->admission, &c->admission_entry, env_stream_peer(stream),
                                      env_stream_descriptor(stream), on_evicted)) {
        free(c);
        c = NULL;
    }
    return c;
}

void broker_conn_accept(struct env_listener *listener, struct env_stream *stream)
{
    struct broker *b = env_listener_data(listener);
    struct conn *c = conn_new(b, stream);
    if (c == NULL) {
        log_warn("broker_connection_refused", "peer=%s connections=%u limit=%u",
                 env_stream_peer(stream), b->n_conns, BROKER_CONNECTIONS_MAX);
        env_stream_close(stream, NULL, NULL);
        return;
    }
    c->broker = b;
    c->stream = stream;
    c->opened_ns = c->received_ns = env_now_ns(b->env);
    (void)snprintf(c->peer, sizeof(c->peer), "%s", env_stream_peer(stream));
    bytes_init(&c->out[0], BROKER_OUT_MAX);
    bytes_init(&c->out[1], BROKER_OUT_MAX);
    frame_parser_init(&c->parser, BROKER_HELLO_MAX);
    list_init(&c->fetches);
    list_init(&c->members);
    list_init(&c->searches);
    turn_init(&c->turn);
    turn_init(&c->fetch_sweep);
    c->share = broker_share(b, &c->session, c->peer);
    list_push_back(&b->conns, &c->link);
    b->n_conns++;
    metric_set(b->metrics.connections, b->n_conns);
    env_stream_set_data(stream, c);
    env_random(b->env, c->nonce, sizeof(c->nonce));
    Weir__BrokerChallenge m = WEIR__BROKER_CHALLENGE__INIT;
    m.version = BROKER_PROTOCOL_VERSION;
    m.takes_logins = true;
    m.nonce = (ProtobufCBinaryData){.len = sizeof(c->nonce), .data = c->nonce};
    broker_conn_reply(c, BROKER_CHALLENGE, 0, &m.base);
    if (c->state != CONN_CLOSED) {
        env_stream_read_start(stream, on_read);
    }
}
