/* A tunnel's states:
 *
 *     WAITING ------------> OPEN ---------------> DRAINING ------------------> CLOSING
 *              start byte          one side ends            the rest is sent
 *
 * Only OPEN has no time limit: the two ends detect silence themselves. */
#include "nodes/detour/tunnel.h"

#include <stdlib.h>
#include <string.h>

#include "nodes/detour/protocol.h"

#define QUEUED_BYTES_MAX (128U << 10) /* for one side; above it, the other side is not read */

struct side {
    struct tunnel *tunnel;
    struct side *other;
    struct env_stream *stream;
    size_t queued_bytes;
    bool is_paused;
};

struct tunnel {
    struct tunnels *all;
    struct list link;
    enum { TUNNEL_WAITING, TUNNEL_OPEN, TUNNEL_DRAINING, TUNNEL_CLOSING } state;
    bool is_last_hop;
    struct side client, target;
    struct env_timer timeout;
    unsigned n_closed; /* sides */
};

struct chunk {
    struct env_send send;
    struct side *to;
    size_t len;
    uint8_t data[];
};

static void on_side_closed(void *data)
{
    struct tunnel *t = data;
    if (++t->n_closed == 2) {
        free(t);
    }
}

static void tunnel_close(struct tunnel *t)
{
    t->state = TUNNEL_CLOSING;
    list_remove(&t->link);
    metric_set(t->all->open, --t->all->n);
    env_timer_close(&t->timeout);
    env_stream_close(t->client.stream, on_side_closed, t);
    env_stream_close(t->target.stream, on_side_closed, t);
}

static void on_timeout(struct env_timer *timer)
{
    tunnel_close(container_of(timer, struct tunnel, timeout));
}

static void close_if_drained(struct tunnel *t)
{
    if (t->state == TUNNEL_DRAINING && t->client.queued_bytes + t->target.queued_bytes == 0) {
        tunnel_close(t);
    }
}

static void drain(struct tunnel *t)
{
    t->state = TUNNEL_DRAINING;
    env_stream_read_stop(t->client.stream);
    env_stream_read_stop(t->target.stream);
    env_timer_start(&t->timeout, DETOUR_STEP_US, on_timeout);
    close_if_drained(t);
}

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
        tunnel_close(from->tunnel);
        return;
    }
    *chunk = (struct chunk){.to = to, .len = n};
    memcpy(chunk->data, data, n);
    const struct iovec iov = {chunk->data, n};
    env_stream_send(to->stream, &chunk->send, &iov, 1, on_sent);
    metric_add(from->tunnel->all->bytes, (int64_t)n);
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
    if (t->state == TUNNEL_WAITING) {
        t->state = TUNNEL_OPEN;
        env_timer_stop(&t->timeout);
        env_stream_read_start(t->target.stream, on_read);
        if (t->is_last_hop) {
            data++;
            n--;
        }
    }
    if (n > 0) {
        pass_on(from, data, n);
    }
}

void tunnel_open(struct tunnels *all, struct env_stream *client, struct env_stream *target,
                 bool is_last_hop)
{
    struct tunnel *t = all->n < TUNNELS_MAX ? calloc(1, sizeof(*t)) : NULL;
    if (t == NULL || env_timer_init(all->env, &t->timeout) != 0) {
        free(t);
        env_stream_close(client, NULL, NULL);
        env_stream_close(target, NULL, NULL);
        return;
    }
    t->all = all;
    t->is_last_hop = is_last_hop;
    t->client = (struct side){.tunnel = t, .other = &t->target, .stream = client};
    t->target = (struct side){.tunnel = t, .other = &t->client, .stream = target};
    list_push_back(&all->list, &t->link);
    metric_set(all->open, ++all->n);
    env_stream_set_data(client, &t->client);
    env_stream_set_data(target, &t->target);
    env_stream_read_start(client, on_read);
    env_timer_start(&t->timeout, DETOUR_STEP_US, on_timeout);
}

bool tunnel_send_byte(struct env_stream *stream, uint8_t byte)
{
    const struct iovec iov = {&byte, 1};
    return env_stream_try_send(stream, &iov, 1) == 1;
}

void tunnels_init(struct tunnels *all, struct env *env)
{
    *all = (struct tunnels){
        .env = env,
        .open = metric_gauge("weir_link_tunnels", "",
                             "Connections of other nodes that pass through this one."),
        .bytes = metric_counter("weir_link_tunnel_bytes_total", "",
                                "Bytes that this node has passed on for other nodes."),
    };
    list_init(&all->list);
}

void tunnels_close(struct tunnels *all)
{
    while (!list_empty(&all->list)) {
        tunnel_close(list_entry(all->list.next, struct tunnel, link));
    }
}
