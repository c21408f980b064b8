/* A stream's states:
 *
 *     DIALLING --> OPEN --> RESET --> ENDED        RESET: its path has changed, and the reader has
 *        |  ^        |                  ^                 not got the error yet
 *        +--+        +------------------+
 *     new path           error or end                                                            */
#include "nodes/detour/sockets.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/address.h"
#include "base/system/socket_options.h"
#include "nodes/detour/protocol.h"
#include "nodes/detour/stall.h"
#include "nodes/detour/tunnel.h"

/* Connects directly to the nodes that serve tunnels. */
struct first_hop {
    struct detour_fixed_path sockets;
    struct http_client *http;
};

struct detour_sockets {
    struct env base;
    struct env *env, *inner;
    struct detour_table *table;
    struct first_hop full_packets, small_packets;
    struct list streams; /* that follow the table */
    struct list closing; /* streams that wait for close_later */
    struct env_timer tick;
};

enum stream_state { STREAM_DIALLING, STREAM_OPEN, STREAM_RESET, STREAM_ENDED };

struct stream {
    struct env_stream base;
    struct detour_sockets *sockets;
    struct list link;
    enum stream_state state;
    struct config_address to;
    uint32_t node_id; /* 0: not known, or the path is fixed */
    struct detour_path path;
    struct http_call *tunnel_request;
    struct env_stream *inner; /* NULL: no tunnel yet */
    struct stall_detector detector;
    struct env_defer later;
    env_connect_cb connect_cb;
    env_read_cb read_cb; /* NULL: not reading */
    env_close_cb close_cb;
    void *close_data;
};

static struct stream *stream_of(const struct env_stream *stream)
{
    return container_of((struct env_stream *)(uintptr_t)stream, struct stream, base);
}

static void observe(const struct stream *s, enum detour_sign sign)
{
    detour_table_observe(s->sockets->table, s->node_id, s->path, &s->to, sign);
}

static void stream_end(struct stream *s)
{
    s->state = STREAM_ENDED;
    list_remove(&s->link);
}

/* --- Dialling --- */

static void dialled(struct stream *s, int status)
{
    assert(s->state == STREAM_DIALLING);
    if (status == 0) {
        s->state = STREAM_OPEN;
        stall_note_connected(&s->detector);
    } else {
        observe(s, DETOUR_STALLED);
        stream_end(s);
    }
    s->connect_cb(&s->base, status);
}

static void on_connected(struct env_stream *inner, int status)
{
    dialled(env_stream_data(inner), status);
}

static void on_tunnel(void *data, int status, struct env_stream *tunnel, const uint8_t *early,
                      size_t n_early)
{
    struct stream *s = data;
    (void)early;
    s->tunnel_request = NULL;
    if (tunnel == NULL) {
        dialled(s, status == DETOUR_TUNNEL_REFUSED ? -ECONNREFUSED : -EHOSTUNREACH);
        return;
    }
    s->inner = tunnel;
    env_stream_set_data(tunnel, s);
    bool has_started = n_early == 0 && tunnel_send_byte(tunnel, 0);
    dialled(s, has_started ? 0 : WEIR_EPROTO);
}

/* False: the target has left the cluster. */
static bool write_tunnel_url(const struct stream *s, struct strbuf *url)
{
    struct detour_table *table = s->sockets->table;
    if (!s->path.is_reversed) {
        detour_write_url(url, DETOUR_TUNNEL_PATH, &s->to);
        strbuf_put(url, s->path.has_small_packets ? "&small=1" : "");
        return true;
    }
    struct detour_node target;
    unsigned listener = 0;
    if (!detour_table_get(table, detour_table_find(table, &s->to), &target) ||
        !detour_listener_number(&target, &s->to, &listener)) {
        return false;
    }
    detour_write_url(url, DETOUR_TUNNEL_PATH, &target.internal);
    strbuf_printf(url, "&listener=%u", listener);
    return true;
}

static int dial_tunnel(struct stream *s, struct error *err)
{
    const struct detour_sockets *d = s->sockets;
    struct detour_node via;
    char text[DETOUR_URL_MAX];
    struct strbuf url = strbuf_over(text, sizeof(text));
    if (!detour_table_get(d->table, s->path.via, &via) || !write_tunnel_url(s, &url)) {
        return error_set(err, -EHOSTUNREACH, "connect to %s: a node of its detour has left",
                         s->base.peer);
    }
    const struct http_call_options request = detour_request(d->table, &via, text);
    const struct first_hop *hop = s->path.has_small_packets ? &d->small_packets : &d->full_packets;
    return http_dial_upgrade(hop->http, &request, DETOUR_TUNNEL_PROTOCOL, on_tunnel, s,
                             &s->tunnel_request, err);
}

/* A plain tunnel through the target's HTTP port is only for its other ports. */
static bool needs_tunnel(const struct stream *s, struct detour_path path)
{
    struct detour_node via;
    if (path.has_small_packets || !detour_table_get(s->sockets->table, path.via, &via)) {
        return path.via != 0;
    }
    return via.internal.port != s->to.port || strcmp(via.internal.host, s->to.host) != 0;
}

static int dial(struct stream *s, struct error *err)
{
    struct env *inner = s->sockets->inner;
    if (needs_tunnel(s, s->path)) {
        return dial_tunnel(s, err);
    }
    if (s->path.has_small_packets) {
        return env_connect_with_small_packets(inner, s->to.host, s->to.port, on_connected, s,
                                              &s->inner, err);
    }
    return env_connect(inner, s->to.host, s->to.port, on_connected, s, &s->inner, err);
}

static void cancel_tunnel_request(struct stream *s)
{
    if (s->tunnel_request != NULL) {
        http_call_cancel(s->tunnel_request);
        s->tunnel_request = NULL;
    }
}

/* --- Reading and sending --- */

static void on_read(struct env_stream *inner, const uint8_t *data, size_t n, int status)
{
    struct stream *s = env_stream_data(inner);
    if (status == 0) {
        stall_note_received(&s->detector);
    } else {
        observe(s, DETOUR_ENDED);
        stream_end(s);
    }
    s->read_cb(&s->base, data, n, status);
}

static struct iovec on_room(struct env_stream *inner)
{
    struct stream *s = env_stream_data(inner);
    return s->base.room != NULL ? s->base.room(&s->base) : (struct iovec){0};
}

static void report_reset(struct env_defer *defer)
{
    struct stream *s = container_of(defer, struct stream, later);
    if (s->read_cb != NULL) {
        stream_end(s);
        s->read_cb(&s->base, NULL, 0, -ECONNRESET);
    }
}

static void stream_read_start(struct env_stream *stream, env_read_cb cb)
{
    struct stream *s = stream_of(stream);
    assert(s->state != STREAM_DIALLING);
    s->read_cb = cb;
    if (s->state == STREAM_OPEN) {
        env_stream_read_into(s->inner, on_room, on_read);
    } else if (s->state == STREAM_RESET) {
        env_defer(s->sockets->env, &s->later, report_reset);
    }
}

static void stream_read_stop(struct env_stream *stream)
{
    struct stream *s = stream_of(stream);
    s->read_cb = NULL;
    if (s->state == STREAM_OPEN) {
        env_stream_read_stop(s->inner);
    }
}

static void stream_send(struct env_stream *stream, struct env_send *send, const struct iovec *iov,
                        unsigned n_iov)
{
    struct stream *s = stream_of(stream);
    assert(s->inner != NULL);
    stall_note_sent(&s->detector);
    env_stream_send(s->inner, send, iov, n_iov, send->cb);
}

static ssize_t stream_try_send(struct env_stream *stream, const struct iovec *iov, unsigned n_iov)
{
    struct stream *s = stream_of(stream);
    assert(s->inner != NULL);
    stall_note_sent(&s->detector);
    return env_stream_try_send(s->inner, iov, n_iov);
}

static size_t stream_queued_bytes(const struct env_stream *stream)
{
    const struct stream *s = stream_of(stream);
    return s->inner != NULL ? env_stream_queued_bytes(s->inner) : 0;
}

static int stream_detach_fd(struct env_stream *stream)
{
    (void)stream; /* a bare descriptor could not follow the table */
    return -1;
}

/* --- Opening and closing --- */

static void on_closed(void *data)
{
    struct stream *s = data;
    env_close_cb cb = s->close_cb;
    void *cb_data = s->close_data;
    free(s);
    if (cb != NULL) {
        cb(cb_data);
    }
}

static void close_later(struct env_defer *defer)
{
    struct stream *s = container_of(defer, struct stream, later);
    list_remove(&s->link);
    on_closed(s);
}

static void stream_close(struct env_stream *stream, env_close_cb cb, void *data)
{
    struct stream *s = stream_of(stream);
    if (s->state != STREAM_ENDED && stall_is_waiting(&s->detector)) {
        observe(s, DETOUR_STALLED);
    }
    stream_end(s);
    cancel_tunnel_request(s);
    env_defer_cancel(&s->later);
    s->close_cb = cb;
    s->close_data = data;
    if (s->inner != NULL) {
        env_stream_close(s->inner, on_closed, s);
    } else {
        list_push_back(&s->sockets->closing, &s->link);
        env_defer(s->sockets->env, &s->later, close_later);
    }
}

static int stream_open(struct detour_sockets *d, const struct config_address *to,
                       struct detour_path path, env_connect_cb cb, void *data,
                       struct env_stream **ret_stream, struct error *err)
{
    static const struct env_ops ops = {.stream_read_start = stream_read_start,
                                       .stream_read_stop = stream_read_stop,
                                       .stream_send = stream_send,
                                       .stream_try_send = stream_try_send,
                                       .stream_queued_bytes = stream_queued_bytes,
                                       .stream_close = stream_close,
                                       .stream_detach_fd = stream_detach_fd};
    static struct env of_streams = {.ops = &ops}; /* a closing stream outlives its sockets */
    struct stream *s = malloc(sizeof(*s));
    if (s == NULL) {
        return error_set(err, WEIR_ENOMEM, "connect: out of memory");
    }
    *s = (struct stream){.base = {.env = &of_streams, .data = data},
                         .sockets = d,
                         .to = *to,
                         .path = path,
                         .connect_cb = cb};
    list_init(&s->link);
    (void)address_write(s->base.peer, to->host, to->port);
    int rc = dial(s, err);
    if (rc != 0) {
        free(s);
        return rc;
    }
    *ret_stream = &s->base;
    return 0;
}

/* --- Following the table --- */

static void report_unreachable(struct env_defer *defer)
{
    dialled(container_of(defer, struct stream, later), -EHOSTUNREACH);
}

static void dial_again(struct stream *s, struct detour_path path)
{
    cancel_tunnel_request(s);
    if (s->inner != NULL) {
        env_stream_close(s->inner, NULL, NULL);
        s->inner = NULL;
    }
    s->path = path;
    s->detector = (struct stall_detector){0};
    if (dial(s, NULL) != 0) {
        list_remove(&s->link);
        env_defer(s->sockets->env, &s->later, report_unreachable);
    }
}

static void reset(struct stream *s)
{
    s->state = STREAM_RESET;
    list_remove(&s->link);
    env_stream_read_stop(s->inner);
    env_defer(s->sockets->env, &s->later, report_reset);
}

/* Runs no callback of an owner, which could close other streams of the list. */
static void on_tick(struct env_timer *timer)
{
    struct detour_sockets *d = container_of(timer, struct detour_sockets, tick);
    LIST_FOREACH_SAFE(it, next, &d->streams)
    {
        struct stream *s = list_entry(it, struct stream, link);
        if (s->node_id == 0) {
            s->node_id = detour_table_find(d->table, &s->to);
        }
        const struct detour_path path = detour_table_path(d->table, s->node_id);
        if (detour_path_equals(path, s->path)) {
            observe(s, stall_tick(&s->detector));
        } else if (!needs_tunnel(s, s->path) && !needs_tunnel(s, path)) {
            s->path = path;
        } else if (s->state == STREAM_DIALLING) {
            dial_again(s, path);
        } else {
            reset(s);
        }
    }
    if (!list_empty(&d->streams)) {
        env_timer_start_aligned(timer, DETOUR_TICK_US, on_tick);
    }
}

static int connect_by_table(struct env *env, const char *host, uint16_t port, env_connect_cb cb,
                            void *data, struct env_stream **ret_stream, struct error *err)
{
    struct detour_sockets *d = container_of(env, struct detour_sockets, base);
    struct config_address to = {.port = port};
    if (!str_copy(to.host, sizeof(to.host), host)) {
        return error_set(err, WEIR_EINVAL, "connect: the host name is too long");
    }
    uint32_t id = detour_table_find(d->table, &to);
    if (id == config_self(detour_table_config(d->table))->id) {
        return env_connect(d->inner, host, port, cb, data, ret_stream, err);
    }
    const struct detour_path path = detour_table_path(d->table, id);
    int rc = stream_open(d, &to, path, cb, data, ret_stream, err);
    if (rc != 0) {
        detour_table_observe(d->table, id, path, &to, DETOUR_STALLED);
        return rc;
    }
    if (list_empty(&d->streams)) {
        env_timer_start_aligned(&d->tick, DETOUR_TICK_US, on_tick);
    }
    struct stream *s = stream_of(*ret_stream);
    s->node_id = id;
    list_push_back(&d->streams, &s->link);
    return 0;
}

/* --- The envs --- */

static int connect_on_fixed_path(struct env *env, const char *host, uint16_t port,
                                 env_connect_cb cb, void *data, struct env_stream **ret_stream,
                                 struct error *err)
{
    const struct detour_fixed_path *fixed = container_of(env, struct detour_fixed_path, env);
    struct config_address to = {.port = port};
    if (!str_copy(to.host, sizeof(to.host), host)) {
        return error_set(err, WEIR_EINVAL, "connect: the host name is too long");
    }
    return stream_open(fixed->sockets, &to, fixed->path, cb, data, ret_stream, err);
}

void detour_fixed_path_init(struct detour_fixed_path *fixed, struct detour_sockets *sockets,
                            struct detour_path path)
{
    static const struct env_ops ops = {.connect = connect_on_fixed_path};
    *fixed = (struct detour_fixed_path){.env.ops = &ops, .sockets = sockets, .path = path};
}

static int listen_directly(struct env *env, const char *host, uint16_t port, env_accept_cb cb,
                           void *data, struct env_listener **ret_listener, struct error *err)
{
    const struct detour_sockets *d = container_of(env, struct detour_sockets, base);
    return env_listen(d->inner, host, port, cb, data, ret_listener, err);
}

static int first_hop_open(struct detour_sockets *d, struct first_hop *hop, bool has_small_packets)
{
    const struct detour_path path = {.has_small_packets = has_small_packets};
    detour_fixed_path_init(&hop->sockets, d, path);
    return http_client_new_over(d->env, &hop->sockets.env, &hop->http, NULL);
}

int detour_sockets_new(struct env *env, struct env *inner, struct detour_table *table,
                       struct detour_sockets **ret_sockets, struct error *err)
{
    static const struct env_ops ops = {.listen = listen_directly, .connect = connect_by_table};
    struct detour_sockets *d = malloc(sizeof(*d));
    if (d == NULL) {
        return error_set(err, WEIR_ENOMEM, "no memory for detours");
    }
    *d = (struct detour_sockets){.base = {.ops = &ops, .is_encrypted = env_is_encrypted(inner)},
                                 .env = env,
                                 .inner = inner,
                                 .table = table};
    list_init(&d->streams);
    list_init(&d->closing);
    if (env_timer_init(env, &d->tick) != 0 || first_hop_open(d, &d->full_packets, false) != 0 ||
        first_hop_open(d, &d->small_packets, true) != 0) {
        detour_sockets_free(d);
        return error_set(err, WEIR_ENOMEM, "no memory for detours");
    }
    *ret_sockets = d;
    return 0;
}

void detour_sockets_free(struct detour_sockets *d)
{
    if (d == NULL) {
        return;
    }
    if (d->full_packets.http != NULL) {
        http_client_free(d->full_packets.http);
    }
    if (d->small_packets.http != NULL) {
        http_client_free(d->small_packets.http);
    }
    while (!list_empty(&d->closing)) { /* the loop may have no further turn */
        struct stream *s = list_entry(list_pop(&d->closing), struct stream, link);
        env_defer_cancel(&s->later);
        on_closed(s);
    }
    env_timer_close(&d->tick);
    free(d);
}

struct env *detour_sockets_env(struct detour_sockets *d)
{
    return &d->base;
}
