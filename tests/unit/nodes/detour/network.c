#include "network.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define STEP_MS     10
#define LARGE_BYTES 1400

struct listener {
    struct env_listener base;
    struct list link;
    env_accept_cb cb;
};

struct end {
    struct env_stream base;
    struct list link;
    struct end *other; /* NULL: not connected, or that end is closed */
    unsigned host, other_host;
    uint16_t port;
    bool is_accepted, has_small_packets, is_closed;
    struct bytes in; /* on its way to this end */
    struct list sends;
    env_connect_cb connect_cb;
    env_read_cb read_cb;
    env_close_cb close_cb;
    void *close_data;
};

struct network network;
static struct list listeners, ends;
static const struct env_ops *clock_ops;

static void *allocate(size_t n)
{
    network.is_allocating = true;
    void *p = calloc(1, n);
    network.is_allocating = false;
    assert(p != NULL);
    return p;
}

static struct end *end_new(unsigned host, unsigned other_host, uint16_t port)
{
    struct end *e = allocate(sizeof(*e));
    *e = (struct end){
        .base.env = &network.hosts[host], .host = host, .other_host = other_host, .port = port};
    (void)snprintf(e->base.peer, sizeof(e->base.peer), "10.0.0.%u:%u", other_host, port);
    bytes_init(&e->in, 64U << 20);
    list_init(&e->sends);
    list_push_back(&ends, &e->link);
    return e;
}

/* --- Steps --- */

static bool passes(unsigned from, unsigned to, uint16_t port, bool to_listener, bool is_large)
{
    const struct rule *rule = &network.rules[from][to];
    if (rule->port != 0 && rule->port != port) {
        return true;
    }
    if (rule->period_ms != 0) {
        return network.clock.now_us / 1000 % rule->period_ms == 0;
    }
    return rule->action == RULE_PASS || (rule->action == RULE_DROP_LARGE && !is_large) ||
           (rule->action == RULE_DROP_INCOMING && !to_listener);
}

static bool accept_at_listener(struct end *e)
{
    LIST_FOREACH(it, &listeners)
    {
        struct listener *l = list_entry(it, struct listener, link);
        if (l->base.env == &network.hosts[e->other_host] && l->base.port == e->port) {
            e->other = end_new(e->other_host, e->host, e->port);
            e->other->other = e;
            e->other->is_accepted = true;
            l->cb(&l->base, &e->other->base);
            return true;
        }
    }
    return false;
}

static void step_connect(struct end *e)
{
    bool arrives = passes(e->host, e->other_host, e->port, true, false) &&
                   passes(e->other_host, e->host, e->port, false, false);
    if (arrives || network.rules[e->host][e->other_host].action == RULE_REJECT) {
        env_connect_cb cb = e->connect_cb;
        e->connect_cb = NULL;
        cb(&e->base, arrives && accept_at_listener(e) ? 0 : -ECONNREFUSED);
    }
}

static void step_read(struct end *e)
{
    static uint8_t copy[NETWORK_WINDOW_BYTES];
    size_t n = MIN(e->in.len, sizeof(copy));
    bool is_large = n > LARGE_BYTES && (e->other == NULL || !e->other->has_small_packets);
    env_read_cb cb = e->read_cb;
    bool arrives = network.rules[e->other_host][e->host].spares_data ||
                   passes(e->other_host, e->host, e->port, e->is_accepted, is_large);
    if (cb == NULL || !arrives) {
        return;
    }
    if (n > 0) {
        memcpy(copy, e->in.data, n);
        bytes_consume(&e->in, n);
        cb(&e->base, copy, n, 0);
    } else if (e->other == NULL) {
        e->read_cb = NULL;
        cb(&e->base, NULL, 0, WEIR_ECLOSED);
    }
}

static size_t queued_bytes(const struct env_stream *stream)
{
    const struct end *to = ((const struct end *)stream)->other;
    return to != NULL && to->in.len > NETWORK_WINDOW_BYTES ? to->in.len - NETWORK_WINDOW_BYTES : 0;
}

static void step_sends(struct end *e)
{
    while (!list_empty(&e->sends) && queued_bytes(&e->base) == 0) {
        struct env_send *send = container_of(list_pop(&e->sends), struct env_send, impl);
        send->cb(send, e->other != NULL ? 0 : WEIR_ECLOSED);
    }
}

static void step(struct end *e)
{
    step_sends(e);
    if (e->is_closed) {
        if (e->close_cb != NULL) {
            e->close_cb(e->close_data);
        }
        list_remove(&e->link);
        bytes_close(&e->in);
        free(e);
    } else if (e->connect_cb != NULL) {
        step_connect(e);
    } else {
        step_read(e);
    }
}

void network_run(unsigned ms)
{
    for (unsigned at = 0; at < ms; at += STEP_MS) {
        virtual_env_run(&network.clock, STEP_MS * 1000);
        LIST_FOREACH_SAFE(it, next, &ends)
        {
            step(list_entry(it, struct end, link));
        }
    }
}

/* --- The sockets --- */

static int op_listen(struct env *env, const char *host, uint16_t port, env_accept_cb cb, void *data,
                     struct env_listener **ret_listener, struct error *err)
{
    (void)host;
    (void)err;
    struct listener *l = allocate(sizeof(*l));
    *l = (struct listener){.base = {.env = env, .data = data, .port = port}, .cb = cb};
    list_push_back(&listeners, &l->link);
    *ret_listener = &l->base;
    return 0;
}

static void op_listener_close(struct env_listener *listener)
{
    list_remove(&((struct listener *)listener)->link);
    free(listener);
}

static int op_connect(struct env *env, const char *host, uint16_t port, env_connect_cb cb,
                      void *data, struct env_stream **ret_stream, struct error *err)
{
    (void)err;
    unsigned to = (unsigned)strtoul(host + strlen("10.0.0."), NULL, 10);
    struct end *e = end_new((unsigned)(env - network.hosts), to, port);
    e->base.data = data;
    e->connect_cb = cb;
    network.n_connects++;
    *ret_stream = &e->base;
    return 0;
}

static int op_send_small_packets(struct env_stream *stream)
{
    ((struct end *)stream)->has_small_packets = true;
    return 0;
}

static int op_connect_small(struct env *env, const char *host, uint16_t port, env_connect_cb cb,
                            void *data, struct env_stream **ret_stream, struct error *err)
{
    (void)op_connect(env, host, port, cb, data, ret_stream, err);
    return op_send_small_packets(*ret_stream);
}

static void op_read_start(struct env_stream *stream, env_read_cb cb)
{
    ((struct end *)stream)->read_cb = cb;
}

static void op_read_stop(struct env_stream *stream)
{
    op_read_start(stream, NULL);
}

static ssize_t op_try_send(struct env_stream *stream, const struct iovec *iov, unsigned n_iov)
{
    struct end *to = ((struct end *)stream)->other;
    size_t n = 0;
    network.is_allocating = true;
    for (unsigned i = 0; i < n_iov && to != NULL; i++) {
        bytes_put(&to->in, iov[i].iov_base, iov[i].iov_len);
        n += iov[i].iov_len;
    }
    network.is_allocating = false;
    return to != NULL ? (ssize_t)n : -EPIPE;
}

static void op_send(struct env_stream *stream, struct env_send *send, const struct iovec *iov,
                    unsigned n_iov)
{
    (void)op_try_send(stream, iov, n_iov);
    list_push_back(&((struct end *)stream)->sends, (struct list *)(void *)send->impl);
}

static void op_close(struct env_stream *stream, env_close_cb cb, void *data)
{
    struct end *e = (struct end *)stream;
    assert(!e->is_closed);
    if (e->other != NULL) {
        e->other->in.len -= queued_bytes(stream);
        e->other->other = NULL;
    }
    e->other = NULL;
    e->is_closed = true;
    e->close_cb = cb;
    e->close_data = data;
}

static int op_timer_init(struct env *env, struct env_timer *timer)
{
    network.is_allocating = true;
    int rc = clock_ops->timer_init(env, timer);
    network.is_allocating = false;
    return rc;
}

void network_open(void)
{
    static const struct env_ops ops = {.listen = op_listen,
                                       .listener_close = op_listener_close,
                                       .connect = op_connect,
                                       .connect_with_small_packets = op_connect_small,
                                       .stream_send_small_packets = op_send_small_packets,
                                       .stream_read_start = op_read_start,
                                       .stream_read_stop = op_read_stop,
                                       .stream_send = op_send,
                                       .stream_try_send = op_try_send,
                                       .stream_queued_bytes = queued_bytes,
                                       .stream_close = op_close};
    static struct env_ops with_timers;
    network = (struct network){0};
    virtual_env_init(&network.clock);
    clock_ops = network.clock.base.ops;
    with_timers = *clock_ops;
    with_timers.timer_init = op_timer_init;
    network.clock.base.ops = &with_timers;
    list_init(&listeners);
    list_init(&ends);
    for (unsigned i = 1; i <= NETWORK_HOSTS; i++) {
        network.hosts[i].ops = &ops;
    }
}

void network_close(void)
{
    assert(list_empty(&ends) && list_empty(&listeners));
    virtual_env_close(&network.clock);
}
