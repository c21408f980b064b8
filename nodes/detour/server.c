/* A tunnel's states:
 *
 *     DIALLING --> UPGRADED --> OPEN --> DRAINING --> CLOSING
 *          connected     first byte   one side ends   the other has got the rest
 *
 * Only OPEN has no time limit: the two ends detect silence themselves. */
#include "nodes/detour/server.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/metrics.h"
#include "base/system/socket_options.h"
#include "base/text/strbuf.h"
#include "nodes/detour/protocol.h"

#define QUEUED_BYTES_MAX (128u << 10) /* for one side; above it, the other side is not read */
#define TIMEOUT_US       5000000

struct detour_server {
    struct env *env, *direct;
    struct detour_table *table;
    struct http_body *padding;
    struct list tunnels;
    unsigned n_tunnels;
    struct metric *open_tunnels, *tunnel_bytes;
};

enum tunnel_state {
    TUNNEL_DIALLING,
    TUNNEL_UPGRADED,
    TUNNEL_OPEN,
    TUNNEL_DRAINING,
    TUNNEL_CLOSING
};

struct side {
    struct tunnel *tunnel;
    struct side *other;
    struct env_stream *stream;
    size_t queued_bytes;
    bool is_paused;
};

struct tunnel {
    struct detour_server *server;
    struct list link;
    enum tunnel_state state;
    struct http_exchange *request; /* until it is answered */
    bool has_small_packets;
    struct side client, target;
    struct env_timer timeout;
    unsigned n_closing; /* streams */
};

struct chunk {
    struct env_send send;
    struct side *to;
    size_t len;
    uint8_t data[];
};

/* --- Closing --- */

static void on_side_closed(void *data)
{
    struct tunnel *t = data;
    if (--t->n_closing == 0) {
        free(t);
    }
}

static void side_close(struct side *side)
{
    if (side->stream != NULL) {
        side->tunnel->n_closing++;
        env_stream_close(side->stream, on_side_closed, side->tunnel);
    }
}

static void refuse(struct http_exchange *ex, int cause)
{
    int status = cause == -ECONNREFUSED ? DETOUR_TUNNEL_REFUSED : DETOUR_TUNNEL_UNREACHABLE;
    http_respond_text(ex, status, "no tunnel: %s\n", error_name(cause));
}

static void tunnel_close(struct tunnel *t, int cause)
{
    if (t->state == TUNNEL_CLOSING) {
        return;
    }
    t->state = TUNNEL_CLOSING;
    if (t->request != NULL) {
        refuse(t->request, cause);
    }
    list_remove(&t->link);
    metric_set(t->server->open_tunnels, --t->server->n_tunnels);
    env_timer_close(&t->timeout);
    side_close(&t->client);
    side_close(&t->target);
}

static void on_timeout(struct env_timer *timer)
{
    tunnel_close(container_of(timer, struct tunnel, timeout), WEIR_ETIMEOUT);
}

static void close_if_drained(struct tunnel *t)
{
    if (t->state == TUNNEL_DRAINING && t->client.queued_bytes + t->target.queued_bytes == 0) {
        tunnel_close(t, WEIR_ECLOSED);
    }
}

static void drain(struct tunnel *t)
{
    t->state = TUNNEL_DRAINING;
    env_stream_read_stop(t->client.stream);
    env_stream_read_stop(t->target.stream);
    env_timer_start(&t->timeout, TIMEOUT_US, on_timeout);
    close_if_drained(t);
}

/* --- Passing bytes on --- */

static void on_read(struct env_stream *stream, const uint8_t *data, size_t n, int status);

static void on_sent(struct env_send *send, int status)
{
    struct chunk *chunk = container_of(send, struct chunk, send);
    struct side *to = chunk->to;
    struct tunnel *t = to->tunnel;
    to->queued_bytes -= chunk->len;
    free(chunk);
    if (t->state != TUNNEL_OPEN) {
        close_if_drained(t);
    } else if (status != 0) {
        drain(t);
    } else if (to->other->is_paused && to->queued_bytes < QUEUED_BYTES_MAX) {
        to->other->is_paused = false;
        env_stream_read_start(to->other->stream, on_read);
    }
}

static void pass_on(struct side *from, const uint8_t *data, size_t n)
{
    struct side *to = from->other;
    struct chunk *chunk = malloc(sizeof(*chunk) + n);
    if (chunk == NULL) {
        tunnel_close(from->tunnel, WEIR_ENOMEM);
        return;
    }
    *chunk = (struct chunk){.to = to, .len = n};
    memcpy(chunk->data, data, n);
    const struct iovec iov = {chunk->data, n};
    env_stream_send(to->stream, &chunk->send, &iov, 1, on_sent);
    metric_add(from->tunnel->server->tunnel_bytes, (int64_t)n);
    to->queued_bytes += n;
    if (to->queued_bytes >= QUEUED_BYTES_MAX) {
        from->is_paused = true;
        env_stream_read_stop(from->stream);
    }
}

static void on_read(struct env_stream *stream, const uint8_t *data, size_t n, int status)
{
    struct side *from = env_stream_data(stream);
    struct tunnel *t = from->tunnel;
    if (status != 0) {
        drain(t);
        return;
    }
    if (t->state == TUNNEL_UPGRADED) {
        t->state = TUNNEL_OPEN;
        env_timer_stop(&t->timeout);
        env_stream_read_start(t->target.stream, on_read);
        data++;
        n--;
    }
    if (n > 0) {
        pass_on(from, data, n);
    }
}

/* --- Opening --- */

static void on_upgraded(void *data, struct env_stream *stream, const uint8_t *early, size_t n_early)
{
    struct tunnel *t = data;
    (void)early;
    t->client.stream = stream;
    env_stream_set_data(stream, &t->client);
    if (n_early > 0 || (t->has_small_packets && env_stream_send_small_packets(stream) != 0)) {
        return;
    }
    t->state = TUNNEL_UPGRADED;
    env_stream_read_start(stream, on_read);
}

static void on_connected(struct env_stream *stream, int status)
{
    const struct side *target = env_stream_data(stream);
    struct tunnel *t = target->tunnel;
    if (status != 0) {
        tunnel_close(t, status);
        return;
    }
    struct http_exchange *request = t->request;
    t->request = NULL;
    http_upgrade(request, "Connection: Upgrade\r\nUpgrade: " DETOUR_TUNNEL_PROTOCOL "\r\n",
                 on_upgraded, t);
    if (t->state != TUNNEL_UPGRADED) {
        tunnel_close(t, WEIR_EPROTO);
    }
}

static void on_abort(void *data, struct http_exchange *ex)
{
    struct tunnel *t = data;
    (void)ex;
    t->request = NULL;
    tunnel_close(t, WEIR_ECLOSED);
}

static int tunnel_open(struct detour_server *server, struct http_exchange *ex,
                       const struct config_address *to)
{
    if (server->n_tunnels == DETOUR_TUNNELS_MAX) {
        return WEIR_EBUSY;
    }
    struct tunnel *t = malloc(sizeof(*t));
    if (t == NULL) {
        return WEIR_ENOMEM;
    }
    *t = (struct tunnel){.server = server,
                         .request = ex,
                         .has_small_packets = http_query(ex, "small") != NULL,
                         .client = {.tunnel = t, .other = &t->target},
                         .target = {.tunnel = t, .other = &t->client}};
    int rc = env_timer_init(server->env, &t->timeout);
    if (rc == 0) {
        rc = env_connect(server->direct, to->host, to->port, on_connected, &t->target,
                         &t->target.stream, NULL);
    }
    if (rc != 0) {
        env_timer_close(&t->timeout);
        free(t);
        return rc;
    }
    list_push_back(&server->tunnels, &t->link);
    metric_set(server->open_tunnels, ++server->n_tunnels);
    env_timer_start(&t->timeout, TIMEOUT_US, on_timeout);
    http_on_abort(ex, on_abort, t);
    return 0;
}

void detour_serve_tunnel(struct detour_server *server, struct http_exchange *ex)
{
    struct config_address to = {0};
    const char *host = http_query(ex, "host");
    uint64_t port = 0;
    if (host == NULL || !str_copy(to.host, sizeof(to.host), host) ||
        http_query_number(ex, "port", 10, UINT16_MAX, &port) != 0) {
        http_respond_text(ex, 400, "a tunnel needs a host and a port\n");
        return;
    }
    to.port = (uint16_t)port;
    if (detour_table_find(server->table, &to) == 0) {
        http_respond_text(ex, 403, "no node of this cluster has that address\n");
        return;
    }
    int rc = tunnel_open(server, ex, &to);
    if (rc != 0) {
        refuse(ex, rc);
    }
}

void detour_serve_probe(struct detour_server *server, struct http_exchange *ex)
{
    http_respond(ex, 200, "application/octet-stream", "Cache-Control: no-store\r\n",
                 http_body_ref(server->padding));
}

struct detour_server *detour_server_new(struct env *env, struct env *direct,
                                        struct detour_table *table)
{
    static const uint8_t zeros[DETOUR_PROBE_BYTES];
    struct detour_server *server = malloc(sizeof(*server));
    struct http_body *padding = http_body_copy(zeros, sizeof(zeros));
    if (server == NULL || padding == NULL) {
        free(server);
        http_body_unref(padding);
        return NULL;
    }
    *server = (struct detour_server){
        .env = env,
        .direct = direct,
        .table = table,
        .padding = padding,
        .open_tunnels = metric_gauge("weir_link_tunnels", "",
                                     "Connections of other nodes that pass through this one."),
        .tunnel_bytes = metric_counter("weir_link_tunnel_bytes_total", "",
                                       "Bytes that this node has passed on for other nodes."),
    };
    list_init(&server->tunnels);
    return server;
}

void detour_server_free(struct detour_server *server)
{
    if (server == NULL) {
        return;
    }
    while (!list_empty(&server->tunnels)) {
        tunnel_close(list_entry(server->tunnels.next, struct tunnel, link), WEIR_ECLOSED);
    }
    http_body_unref(server->padding);
    free(server);
}
