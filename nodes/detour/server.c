#include "nodes/detour/server.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/address.h"
#include "base/map.h"
#include "base/system/socket_options.h"
#include "nodes/detour/offer.h"
#include "nodes/detour/protocol.h"

#define OFFERS_MAX      4096
#define UPGRADE_HEADERS "Connection: Upgrade\r\nUpgrade: " DETOUR_TUNNEL_PROTOCOL "\r\n"

struct detour_server {
    struct env *env, *direct;
    struct detour_table *table;
    struct http_body *padding;
    struct tunnels tunnels;
    struct list requests;
    unsigned n_requests;
    struct map offers; /* of other nodes, by their addresses */
    struct detour_offer *own_offer;
};

/* A request for a tunnel, until its target is connected. */
struct request {
    struct detour_server *server;
    struct list link;
    struct http_exchange *ex;
    char address[ADDRESS_TEXT_MAX];
    bool is_reversed;
    uint8_t listener;
    struct env_stream *target; /* NULL: it waits for an offer */
    struct env_timer timeout;
};

struct offer {
    struct map_link link;
    struct detour_server *server;
    char address[ADDRESS_TEXT_MAX];
    struct env_stream *stream;
    struct env_timer expiry;
};

static void on_upgraded(void *ret_stream, struct env_stream *stream, const uint8_t *early,
                        size_t n_early)
{
    (void)early;
    if (n_early > 0) {
        env_stream_close(stream, NULL, NULL);
    } else {
        *(struct env_stream **)ret_stream = stream;
    }
}

/* Answers the request. NULL: it was malformed, or its client has left. */
static struct env_stream *upgrade(struct http_exchange *ex)
{
    struct env_stream *stream = NULL;
    http_upgrade(ex, UPGRADE_HEADERS, on_upgraded, &stream);
    return stream;
}

/* --- Requests for tunnels --- */

static void request_free(struct request *r)
{
    if (r->target != NULL) {
        env_stream_close(r->target, NULL, NULL);
    }
    list_remove(&r->link);
    r->server->n_requests--;
    env_timer_close(&r->timeout);
    free(r);
}

static void request_refuse(struct request *r, int cause)
{
    int status = cause == -ECONNREFUSED ? DETOUR_TUNNEL_REFUSED : DETOUR_TUNNEL_UNREACHABLE;
    http_respond_text(r->ex, status, "no tunnel: %s\n", error_name(cause));
    request_free(r);
}

static void on_timeout(struct env_timer *timer)
{
    request_refuse(container_of(timer, struct request, timeout), WEIR_ETIMEOUT);
}

static void on_abort(void *request, struct http_exchange *ex)
{
    (void)ex;
    request_free(request);
}

static void on_connected(struct env_stream *target, int status)
{
    struct request *r = env_stream_data(target);
    if (status != 0) {
        request_refuse(r, status);
        return;
    }
    bool has_small_packets = http_query(r->ex, "small") != NULL;
    struct env_stream *client = upgrade(r->ex);
    if (client != NULL && has_small_packets && env_stream_send_small_packets(client) != 0) {
        env_stream_close(client, NULL, NULL);
    } else if (client != NULL) {
        tunnel_open(&r->server->tunnels, client, target, !r->is_reversed);
        r->target = NULL;
    }
    request_free(r);
}

static void on_confirmed(struct env_stream *target, const uint8_t *data, size_t n, int status)
{
    (void)data;
    env_stream_read_stop(target);
    on_connected(target, n > 1 ? WEIR_EPROTO : status);
}

static void request_use_offer(struct request *r, struct env_stream *offered)
{
    r->target = offered;
    env_stream_set_data(offered, r);
    env_stream_read_start(offered, on_confirmed);
    if (!tunnel_send_byte(offered, r->listener)) {
        request_refuse(r, WEIR_ECLOSED);
    }
}

/* NULL: it was refused. */
static struct request *request_new(struct detour_server *server, struct http_exchange *ex)
{
    bool has_room = server->n_requests + server->tunnels.n < TUNNELS_MAX;
    struct request *r = has_room ? calloc(1, sizeof(*r)) : NULL;
    if (r == NULL || env_timer_init(server->env, &r->timeout) != 0) {
        free(r);
        http_respond_text(ex, DETOUR_TUNNEL_UNREACHABLE, "no room for a further tunnel\n");
        return NULL;
    }
    r->server = server;
    r->ex = ex;
    list_push_back(&server->requests, &r->link);
    server->n_requests++;
    env_timer_start(&r->timeout, DETOUR_STEP_US, on_timeout);
    http_on_abort(ex, on_abort, r);
    return r;
}

/* --- Offers of other nodes --- */

static struct env_stream *offer_take(struct offer *o)
{
    struct env_stream *stream = o->stream;
    map_remove(&o->server->offers, &o->link);
    env_timer_close(&o->expiry);
    free(o);
    return stream;
}

static void offer_close(struct offer *o)
{
    env_stream_close(offer_take(o), NULL, NULL);
}

static void on_offer_expired(struct env_timer *timer)
{
    offer_close(container_of(timer, struct offer, expiry));
}

static void on_offer_ended(struct env_stream *stream, const uint8_t *data, size_t n, int status)
{
    (void)data;
    (void)n;
    (void)status;
    offer_close(env_stream_data(stream));
}

static void offer_keep(struct detour_server *server, const char *address, struct env_stream *stream)
{
    struct offer *earlier = MAP_GET(&server->offers, address, struct offer, address);
    if (earlier != NULL) {
        offer_close(earlier);
    }
    struct offer *o = server->offers.n < OFFERS_MAX ? calloc(1, sizeof(*o)) : NULL;
    if (o == NULL || env_timer_init(server->env, &o->expiry) != 0) {
        free(o);
        env_stream_close(stream, NULL, NULL);
        return;
    }
    o->server = server;
    o->stream = stream;
    (void)str_print(o->address, sizeof(o->address), "%s", address);
    map_add(&server->offers, &o->link, map_hash_text(address));
    env_stream_set_data(stream, o);
    env_stream_read_start(stream, on_offer_ended);
    env_timer_start(&o->expiry, DETOUR_OFFER_US + DETOUR_STEP_US, on_offer_expired);
}

/* --- Routes --- */

void detour_serve_offer(struct detour_server *server, struct http_exchange *ex)
{
    struct config_address from;
    if (!detour_read_address(ex, &from)) {
        http_respond_text(ex, 400, "an offer needs a host and a port\n");
        return;
    }
    struct env_stream *stream = upgrade(ex);
    if (stream == NULL) {
        return;
    }
    const char *address = ADDRESS_TEXT(from.host, from.port);
    LIST_FOREACH(it, &server->requests)
    {
        struct request *r = list_entry(it, struct request, link);
        if (r->target == NULL && strcmp(r->address, address) == 0) {
            request_use_offer(r, stream);
            return;
        }
    }
    offer_keep(server, address, stream);
}

static void serve_reversed(struct detour_server *server, struct http_exchange *ex,
                           const struct config_address *node, uint8_t listener)
{
    struct request *r = request_new(server, ex);
    if (r == NULL) {
        return;
    }
    r->is_reversed = true;
    r->listener = listener;
    (void)address_write(r->address, node->host, node->port);
    struct offer *o = MAP_GET(&server->offers, r->address, struct offer, address);
    if (o != NULL) {
        request_use_offer(r, offer_take(o));
    }
}

static void serve_forward(struct detour_server *server, struct http_exchange *ex,
                          const struct config_address *to)
{
    if (detour_table_find(server->table, to) == 0) {
        http_respond_text(ex, 403, "no node of this cluster has that address\n");
        return;
    }
    struct request *r = request_new(server, ex);
    if (r == NULL) {
        return;
    }
    int rc = env_connect(server->direct, to->host, to->port, on_connected, r, &r->target, NULL);
    if (rc != 0) {
        request_refuse(r, rc);
    }
}

void detour_serve_tunnel(struct detour_server *server, struct http_exchange *ex)
{
    struct config_address to;
    uint64_t listener = 0;
    int rc = http_query_number(ex, "listener", 10, UINT8_MAX, &listener);
    if (rc == WEIR_EINVAL || !detour_read_address(ex, &to)) {
        http_respond_text(ex, 400, "the tunnel's host, port or listener is not valid\n");
    } else if (rc == 0) {
        serve_reversed(server, ex, &to, (uint8_t)listener);
    } else {
        serve_forward(server, ex, &to);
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
    if (server == NULL) {
        return NULL;
    }
    *server = (struct detour_server){.env = env, .direct = direct, .table = table};
    list_init(&server->requests);
    tunnels_init(&server->tunnels, env);
    server->padding = http_body_copy(zeros, sizeof(zeros));
    server->own_offer = detour_offer_new(direct, table, &server->tunnels);
    if (server->padding == NULL || server->own_offer == NULL) {
        detour_server_free(server);
        return NULL;
    }
    return server;
}

void detour_server_free(struct detour_server *server)
{
    if (server == NULL) {
        return;
    }
    detour_offer_free(server->own_offer);
    while (!list_empty(&server->requests)) {
        request_refuse(list_entry(server->requests.next, struct request, link), WEIR_ECLOSED);
    }
    MAP_FOREACH(it, &server->offers)
    {
        offer_close(container_of(it, struct offer, link));
    }
    tunnels_close(&server->tunnels);
    http_body_unref(server->padding);
    free(server);
}
