#include "nodes/broker/kafka/server.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/address.h"
#include "base/descriptors.h"
#include "net/tls.h"
#include "nodes/broker/access/login.h"
#include "nodes/broker/kafka/priv.h"

#define COMPLAINT_NS 1000000000u
/* A transfer has stalled when it moves fewer bytes in so many sweeps, which are 5 s. Unlike the
 * clock, sweeps don't advance while the node itself is held up. */
#define PROGRESS_BYTES  (64 << 10)
#define PROGRESS_SWEEPS 50u

void kafka_server_complain(struct kafka_conn *c, const char *reason)
{
    struct kafka_server *s = c->server;
    metric_add(s->metrics.closed, 1);
    if (log_throttle_pass(&s->complaints, env_now_ns(s->broker->env), COMPLAINT_NS)) {
        log_warn("kafka_connection_closed", "peer=%s reason=\"%s\"", c->session.peer, reason);
    }
}

void kafka_server_forget(struct kafka_conn *c)
{
    struct kafka_server *s = c->server;
    list_remove(&c->link);
    kafka_share_leave(c->share);
    free(c);
    s->n_conns--;
    metric_set(s->metrics.connections, s->n_conns);
    if (s->broker->stopping) {
        broker_part_closed(s->broker);
    }
}

/* --- Accepting --- */

static void on_evicted(struct admission_entry *entry)
{
    kafka_conn_close(container_of(entry, struct kafka_conn, admission_entry), NULL);
}

static struct kafka_conn *conn_admit(struct kafka_server *s, const struct env_stream *stream)
{
    if (s->n_conns >= KAFKA_CONNECTIONS_MAX && !admission_evict(&s->admission)) {
        return NULL;
    }
    struct kafka_conn *c = calloc(1, sizeof(*c));
    if (c == NULL) {
        return NULL;
    }
    bool is_loopback = false;
    const char *peer = env_stream_peer(stream);
    const struct kafka_owner address = {.key = address_key(peer, &is_loopback)};
    c->share = kafka_share_join(&s->shares, address);
    if (c->share == NULL) {
        free(c);
        return NULL;
    }
    if (!admission_enter(&s->admission, &c->admission_entry, peer, env_stream_descriptor(stream),
                         on_evicted)) {
        kafka_share_leave(c->share);
        free(c);
        return NULL;
    }
    return c;
}

static void on_handshake_failed(void *data, const char *peer, const char *reason)
{
    struct kafka_server *s = data;
    metric_add(s->metrics.closed, 1);
    if (log_throttle_pass(&s->handshake_complaints, env_now_ns(s->broker->env), COMPLAINT_NS)) {
        log_warn("kafka_handshake_failed", "peer=%s reason=\"%s\"", peer, reason);
    }
}

static void on_accept(struct env_listener *listener, struct env_stream *stream)
{
    struct kafka_server *s = env_listener_data(listener);
    const struct config *config = s->broker->config;
    struct kafka_conn *c = conn_admit(s, stream);
    if (c == NULL) {
        if (log_throttle_pass(&s->complaints, env_now_ns(s->broker->env), COMPLAINT_NS)) {
            log_warn("kafka_connection_refused", "peer=%s connections=%u limit=%u",
                     env_stream_peer(stream), s->n_conns, KAFKA_CONNECTIONS_MAX);
        }
        env_stream_close(stream, NULL, NULL);
        return;
    }
    c->server = s;
    c->stream = stream;
    c->session.is_tls = config->kafka_tls != 0;
    c->session.access.kind = ACCESS_NOBODY;
    if (config->kafka_login == 0) {
        access_login_anonymous(env_stream_peer(stream), &c->session.access);
    }
    (void)snprintf(c->session.peer, sizeof(c->session.peer), "%s", env_stream_peer(stream));
    list_push_back(&s->conns, &c->link);
    s->n_conns++;
    metric_set(s->metrics.connections, s->n_conns);
    kafka_conn_open(c);
}

/* --- Time limits --- */

static void track_progress(struct kafka_conn *c)
{
    bool transfers = c->input.filling != NULL || c->sending_since_ns != 0;
    int64_t bytes = (int64_t)c->transferred_bytes - (int64_t)env_stream_queued_bytes(c->stream);
    if (!transfers || bytes - c->progress.bytes >= PROGRESS_BYTES) {
        c->progress.bytes = bytes;
        c->progress.sweeps = 0;
    } else {
        c->progress.sweeps++;
    }
}

static bool stalls_others(const struct kafka_conn *c, uint64_t now_ns)
{
    return c->progress.sweeps > PROGRESS_SWEEPS && c->memory_bytes > KAFKA_CONN_SMALL_BYTES &&
           kafka_share_is_contended(&c->server->shares, c->share, now_ns);
}

/* NULL: it is within them. */
static const char *exceeded_limit(const struct kafka_conn *c, uint64_t now_ns)
{
    if (c->session.access.kind == ACCESS_NOBODY && now_ns - c->opened_ns > KAFKA_LOGIN_NS) {
        return "no log-in within 10 s";
    }
    if (!access_is_current(c->server->broker, &c->session.access)) {
        return ACCESS_ENDED;
    }
    if (c->input.filling != NULL && now_ns - c->input.filling_since_ns > KAFKA_STUCK_NS) {
        return "a request is incomplete after 60 s";
    }
    if (c->sending_since_ns != 0 && now_ns - c->sending_since_ns > KAFKA_STUCK_NS) {
        return "it does not read its replies";
    }
    if (stalls_others(c, now_ns)) {
        return "its request or reply has stalled for 5 s, and others wait for the memory";
    }
    /* The client has given up, and sends it again. All its attempts would be stored and charged. */
    if (c->first_produce_ns != 0 && now_ns - c->first_produce_ns > KAFKA_QUOTA_WAIT_NS) {
        return "its first Produce has waited 30 s for the user's quota";
    }
    return NULL;
}

/* The user's quota may have been raised or lifted. */
static void shorten_pause(struct kafka_conn *c, uint64_t now_ns)
{
    struct broker *b = c->server->broker;
    uint32_t produce_ms = access_charge(b, &c->session.access, ACCESS_PRODUCED, 0);
    uint32_t fetch_ms = access_charge(b, &c->session.access, ACCESS_FETCHED, 0);
    uint64_t within_quota_ns = now_ns + (uint64_t)MAX(produce_ms, fetch_ms) * 1000000;
    c->paused_until_ns = MIN(c->paused_until_ns, within_quota_ns);
}

/* A paused connection is not read, so nothing else shows that its client has given up. */
static bool is_idle(const struct kafka_conn *c, uint64_t now_ns)
{
    bool only_waits = now_ns < c->paused_until_ns && list_empty(&c->started);
    return (c->n_requests == 0 || only_waits) && now_ns - c->active_ns > KAFKA_IDLE_NS;
}

static void conn_sweep(struct kafka_conn *c, uint64_t now_ns)
{
    if (now_ns < c->paused_until_ns) {
        shorten_pause(c, now_ns);
    }
    track_progress(c);
    const char *reason = exceeded_limit(c, now_ns);
    if (reason != NULL) {
        kafka_conn_close(c, reason);
    } else if (is_idle(c, now_ns)) {
        kafka_conn_close(c, NULL);
    } else if (c->input.is_paused || !list_empty(&c->queued)) {
        kafka_conn_wake(c); /* a pause may be over, or other connections have freed memory */
    }
}

void kafka_server_sweep(struct kafka_server *s, uint64_t now_ns)
{
    if (s == NULL) {
        return;
    }
    LIST_FOREACH(it, &s->conns)
    {
        struct kafka_conn *c = list_entry(it, struct kafka_conn, link);
        if (c->state != KAFKA_CONN_CLOSED) {
            conn_sweep(c, now_ns);
        }
    }
    metric_set(s->metrics.memory_bytes, (int64_t)s->shares.bytes);
}

/* --- Opening and closing --- */

static void metrics_init(struct kafka_server *s)
{
    const char *shard = s->broker->metric_labels;
    s->metrics.connections =
        metric_gauge("weir_kafka_connections", shard, "Connections of Kafka clients.");
    s->metrics.requests =
        metric_counter("weir_kafka_requests_total", shard, "Requests of Kafka clients.");
    s->metrics.closed = metric_counter("weir_kafka_closed_total", shard,
                                       "Connections of Kafka clients closed for an error.");
    s->metrics.memory_bytes = metric_gauge("weir_kafka_memory_bytes", shard,
                                           "Bytes of Kafka requests and unsent replies.");
    admission_add_metrics("kafka");
}

static int start_listening(struct kafka_server *s, struct env *tls, struct error *err)
{
    const struct broker *b = s->broker;
    const struct config_address *at = &b->config->listen.kafka;
    uint16_t port = shard_port(at->port, b->shard);
    struct env *sockets = b->config->kafka_tls != 0 ? tls : b->env;
    if (sockets == NULL) {
        return error_set(err, WEIR_ECONFIG, "kafka.tls: there is no certificate");
    }
    struct error why = {0};
    int rv = env_listen(sockets, at->host, port, on_accept, s, &s->listener, &why);
    if (rv != 0) {
        return error_set(err, rv, "listen.kafka: %.200s", why.text);
    }
    tls_listener_on_failure(s->listener, on_handshake_failed);
    log_info("kafka_started", "listen=%s tls=%s login=%s", ADDRESS_TEXT(at->host, port),
             b->config->kafka_tls != 0 ? "yes" : "no", b->config->kafka_login != 0 ? "yes" : "no");
    return 0;
}

int kafka_server_open(struct broker *b, struct env *tls, struct kafka_server **ret_server,
                      struct error *err)
{
    *ret_server = NULL;
    struct kafka_server *s = calloc(1, sizeof(*s));
    if (s == NULL) {
        return error_set(err, WEIR_ENOMEM, "no memory for the Kafka port");
    }
    s->broker = b;
    list_init(&s->conns);
    kafka_shares_init(&s->shares);
    metrics_init(s);
    const struct admission_options rules = {
        .port = "kafka",
        .per_address_max = b->config->limits_unauthenticated_per_address,
        .descriptors_max = descriptors_share(DESCRIPTORS_RTMP),
    };
    admission_init(&s->admission, b->env, &rules);
    int rv = b->config->listen.kafka.port != 0 ? start_listening(s, tls, err) : 0;
    if (s->listener == NULL) {
        free(s);
        return rv;
    }
    *ret_server = s;
    return 0;
}

void kafka_server_stop(struct kafka_server *s)
{
    if (s == NULL) {
        return;
    }
    env_listener_close(s->listener);
    s->broker->parts_open += s->n_conns;
    LIST_FOREACH(it, &s->conns)
    {
        kafka_conn_close(list_entry(it, struct kafka_conn, link), NULL);
    }
}
