#include <arpa/inet.h>
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/sendfile.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/address.h"
#include "base/descriptors.h"
#include "base/system/kept_ports.h"
#include "base/system/own_address.h"
#include "base/system/shared_ports.h"
#include "base/system/socket_address.h"
#include "base/uv/priv.h"
#include "base/uv/small_packets.h"

#define ACCEPTS_MAX 16 /* in one turn of the loop: a rush must not delay open connections */
#define READS_MAX   32 /* in a row, so that one sender can't occupy the loop */

#define LIBUV_1_45 0x012d00 /* as uv_version() returns it */

union socket {
    uv_handle_t handle;
    uv_stream_t stream;
    uv_tcp_t tcp;
    uv_pipe_t pipe; /* a Unix socket */
};

struct listener {
    struct env_listener base;
    union socket uv;
    uv_prepare_t before_poll;
    env_accept_cb cb;
    struct env_defer turn_end;
    unsigned n_accepts;   /* in this turn; the last possible one waits for its end */
    union socket refused; /* a connection for which there was no memory, while it closes */
    bool refusing, another_waits;
    bool lent;      /* the next connection may use a descriptor reserved for files */
    bool is_shared; /* base/system/shared_ports.h */
    unsigned n_handles;
};

struct stream {
    struct env_stream base;
    union socket uv;
    uv_connect_t connect_req;
    struct resolver_request resolve_req;
    uint16_t port; /* to connect to once the name is resolved */
    bool closing;
    bool is_shared;                    /* from a shared port */
    unsigned n_writes;                 /* sends that libuv holds */
    struct small_writer *small_writer; /* NULL: packets have the full size */
    env_connect_cb connect_cb;
    env_read_cb read_cb;
    env_close_cb close_cb;
    void *close_data;
};

static_assert(sizeof(((struct env_send *)0)->impl) >= sizeof(uv_write_t),
              "a send request holds a libuv write request");

static struct stream *stream_of(struct env_stream *s)
{
    return container_of(s, struct stream, base);
}

static bool is_path(const char *host)
{
    return host[0] == '/';
}

/* libuv would cut a longer one. */
static bool path_fits(const char *path)
{
    return strlen(path) < sizeof(((struct sockaddr_un *)NULL)->sun_path);
}

/* Creates no socket yet, so it can't fail. */
static void socket_init(uv_loop_t *loop, union socket *uv, bool is_unix, void *data)
{
    if (is_unix) {
        (void)uv_pipe_init(loop, &uv->pipe, 0);
    } else {
        (void)uv_tcp_init(loop, &uv->tcp);
    }
    uv->handle.data = data;
}

static bool socket_is_unix(const union socket *uv)
{
    return uv->handle.type == UV_NAMED_PIPE;
}

static struct stream *stream_new(struct env *env, bool is_unix)
{
    struct stream *s = calloc(1, sizeof(*s));
    if (s == NULL) {
        return NULL;
    }
    struct env_uv *e = env_uv_of(env);
    s->base.env = env;
    socket_init(e->loop, &s->uv, is_unix, s);
    e->n_handles++;
    return s;
}

/* Numeric addresses only; "" is every address. */
static int numeric_address(const char *host, uint16_t port, struct sockaddr_storage *ret_addr)
{
    return socket_address_parse(host[0] == '\0' ? "::" : host, port, ret_addr) ? 0 : UV_EINVAL;
}

static void set_port(struct sockaddr_storage *addr, uint16_t port)
{
    if (addr->ss_family == AF_INET6) {
        ((struct sockaddr_in6 *)(void *)addr)->sin6_port = htons(port);
    } else {
        ((struct sockaddr_in *)(void *)addr)->sin_port = htons(port);
    }
}

/* A numeric address or, blocking, a name. */
int net_local_address(const char *host, uint16_t port, struct sockaddr_storage *ret_addr)
{
    if (numeric_address(host, port, ret_addr) == 0) {
        return 0;
    }
    if (own_address_look_up(host, ret_addr) != 0) {
        return UV_EAI_NONAME;
    }
    set_port(ret_addr, port);
    return 0;
}

uint16_t net_port_of(const struct sockaddr_storage *addr)
{
    return addr->ss_family == AF_INET6
               ? ntohs(((const struct sockaddr_in6 *)(const void *)addr)->sin6_port)
               : ntohs(((const struct sockaddr_in *)(const void *)addr)->sin_port);
}

/* --- Listening --- */

static void listener_release(struct listener *l)
{
    env_uv_of(l->base.env)->n_handles--;
    if (--l->n_handles == 0) {
        free(l);
    }
}

static void on_listener_closed(uv_handle_t *handle)
{
    listener_release(handle->data);
}

static void listener_close_handles(struct listener *l)
{
    uv_os_fd_t fd = -1;
    shared_ports_detach(&l->base);
    if (uv_fileno(&l->uv.handle, &fd) == 0) {
        kept_ports_forget(fd);
    }
    if (!uv_is_closing(&l->uv.handle)) {
        uv_close(&l->uv.handle, on_listener_closed);
    }
    uv_close((uv_handle_t *)&l->before_poll, on_listener_closed);
}

static void name_peer(struct stream *s)
{
    struct sockaddr_storage addr;
    int len = sizeof(addr);
    char host[INET6_ADDRSTRLEN] = "?";
    if (uv_tcp_getpeername(&s->uv.tcp, (struct sockaddr *)&addr, &len) != 0) {
        (void)snprintf(s->base.peer, sizeof(s->base.peer), "?");
        return;
    }
    socket_address_host((const struct sockaddr *)&addr, host);
    (void)snprintf(s->base.peer, sizeof(s->base.peer), "%s",
                   ADDRESS_TEXT(host, net_port_of(&addr)));
}

static void take_one(struct listener *l);

static void on_refused_closed(uv_handle_t *handle)
{
    struct listener *l = handle->data;
    bool again = l->another_waits && !uv_is_closing(&l->uv.handle);
    l->refusing = l->another_waits = false;
    if (again) {
        take_one(l);
    }
    listener_release(l);
}

/* libuv stops listening until an accepted connection is taken. So this takes and closes it. */
static void refuse(struct listener *l)
{
    if (l->refusing) {
        l->another_waits = true;
        return;
    }
    struct env_uv *e = env_uv_of(l->base.env);
    socket_init(e->loop, &l->refused, socket_is_unix(&l->uv), l);
    l->refusing = true;
    l->n_handles++;
    e->n_handles++;
    (void)uv_accept(&l->uv.stream, &l->refused.stream);
    uv_close(&l->refused.handle, on_refused_closed);
    l->lent = l->lent && !descriptors_take_back();
}

static void pass_to_owner(struct listener *l, struct stream *s, int fd)
{
    s->base.descriptor = fd > 0 ? (uint32_t)fd : 0;
    if (socket_is_unix(&s->uv)) {
        (void)snprintf(s->base.peer, sizeof(s->base.peer), "%s", ENV_PEER_UNIX);
    } else {
        (void)uv_tcp_nodelay(&s->uv.tcp, 1);
        name_peer(s);
    }
    s->is_shared = l->is_shared;
    if (s->is_shared) {
        shared_ports_count(1);
    }
    l->cb(&l->base, &s->base);
}

void net_listener_adopt(struct env_listener *listener, int fd)
{
    struct stream *s = stream_new(listener->env, false);
    if (s != NULL && uv_tcp_open(&s->uv.tcp, fd) == 0) {
        pass_to_owner(container_of(listener, struct listener, base), s, fd);
        return;
    }
    (void)close(fd);
    if (s != NULL) {
        net_stream_close(&s->base, NULL, NULL);
    }
}

static void accept_one(struct listener *l)
{
    struct stream *s = stream_new(l->base.env, socket_is_unix(&l->uv));
    if (s == NULL) {
        refuse(l);
        return;
    }
    if (uv_accept(&l->uv.stream, &s->uv.stream) != 0) {
        net_stream_close(&s->base, NULL, NULL);
        return;
    }
    uv_os_fd_t fd = 0;
    (void)uv_fileno(&s->uv.handle, &fd);
    if (l->is_shared && shared_ports_give_away(l->base.port, fd)) {
        net_stream_close(&s->base, NULL, NULL);
        return;
    }
    pass_to_owner(l, s, fd);
}

static void take_one(struct listener *l)
{
    if (l->lent && !descriptors_take_back()) {
        refuse(l);
        return;
    }
    l->lent = false;
    accept_one(l);
}

static void on_turn_end(struct env_defer *defer)
{
    struct listener *l = container_of(defer, struct listener, turn_end);
    bool waits = l->n_accepts == ACCEPTS_MAX;
    l->n_accepts = 0;
    if (waits) {
        take_one(l);
    }
}

/* Without a free descriptor accept(2) fails even when no connection waits, and libuv retries at
 * once. That would block the loop until a descriptor is free. */
static void on_connection(uv_stream_t *server, int status)
{
    struct listener *l = server->data;
    if (status == 0) {
        env_defer(l->base.env, &l->turn_end, on_turn_end);
        if (++l->n_accepts < ACCEPTS_MAX) {
            take_one(l);
        }
    } else if (descriptors_ran_out(status)) {
        l->lent = descriptors_lend() || l->lent;
    }
}

/* From version 1.45 on, libuv does not report that accept(2) lacks a descriptor. It refuses the
 * waiting connections through a spare one. When another thread has taken that, they wait, and the
 * loop never sleeps. */
static void restore_spare_descriptor(uv_prepare_t *prepare)
{
    uv_loop_t *loop = prepare->loop;
    if (loop->emfile_fd == -1) {
        loop->emfile_fd = descriptors_open("/dev/null", O_RDONLY | O_CLOEXEC, 0);
    }
}

static int listener_bind(struct listener *l, const char *host, uint16_t port)
{
    struct sockaddr_storage addr = {0};
    int rc = net_local_address(host, port, &addr);
    if (rc != 0) {
        return rc;
    }
    uv_os_fd_t fd = kept_ports_take(&addr);
    rc = fd >= 0 ? uv_tcp_open(&l->uv.tcp, fd)
                 : uv_tcp_bind(&l->uv.tcp, (struct sockaddr *)&addr, 0);
    if (rc == 0) {
        rc = uv_listen(&l->uv.stream, LISTEN_BACKLOG, on_connection);
    }
    if (rc == 0) {
        int len = sizeof(addr);
        rc = uv_tcp_getsockname(&l->uv.tcp, (struct sockaddr *)&addr, &len);
        l->base.port = net_port_of(&addr);
    }
    if (rc == 0 && uv_fileno(&l->uv.handle, &fd) == 0) {
        kept_ports_note(fd);
    }
    return rc;
}

static int listener_bind_path(struct listener *l, const char *path)
{
    int rc = path_fits(path) ? uv_pipe_bind(&l->uv.pipe, path) : UV_ENAMETOOLONG;
    return rc == 0 ? uv_listen(&l->uv.stream, LISTEN_BACKLOG, on_connection) : rc;
}

static int listener_inherit(struct listener *l, int fd, uint16_t port)
{
    int copy = fcntl(fd, F_DUPFD_CLOEXEC, 0);
    int rc = copy >= 0 ? uv_tcp_open(&l->uv.tcp, copy) : uv_translate_sys_error(errno);
    if (rc != 0 && copy >= 0) {
        (void)close(copy);
    }
    l->is_shared = true;
    l->base.port = port;
    return rc;
}

static int listener_open(struct listener *l, const char *host, uint16_t port)
{
    if (is_path(host)) {
        return listener_bind_path(l, host);
    }
    int inherited = shared_ports_attach(host, port, &l->base);
    if (inherited >= 0) {
        return listener_inherit(l, inherited, port);
    }
    int rc = listener_bind(l, host, port);
    if (rc == UV_EAFNOSUPPORT && host[0] == '\0') {
        rc = listener_bind(l, "0.0.0.0", port); /* a machine without IPv6 */
    }
    return rc;
}

int net_listen(struct env *env, const char *host, uint16_t port, env_accept_cb cb, void *data,
               struct env_listener **ret_listener, struct error *err)
{
    struct env_uv *e = env_uv_of(env);
    struct listener *l = calloc(1, sizeof(*l));
    if (l == NULL) {
        return error_set(err, WEIR_ENOMEM, "listen: out of memory");
    }
    l->base = (struct env_listener){.env = env, .data = data};
    l->cb = cb;
    socket_init(e->loop, &l->uv, is_path(host), l);
    (void)uv_prepare_init(e->loop, &l->before_poll);
    l->before_poll.data = l;
    if (uv_version() >= LIBUV_1_45) {
        (void)uv_prepare_start(&l->before_poll, restore_spare_descriptor);
    }
    l->n_handles = 2;
    e->n_handles += 2;
    int rc = listener_open(l, host, port);
    if (rc != 0) {
        listener_close_handles(l);
        return error_set(err, env_uv_status(rc), "listen on %s: %s",
                         ADDRESS_TEXT(host[0] == '\0' ? "*" : host, port), uv_strerror(rc));
    }
    *ret_listener = &l->base;
    return 0;
}

int net_listener_start(struct env_listener *listener)
{
    struct listener *l = container_of(listener, struct listener, base);
    return uv_listen(&l->uv.stream, LISTEN_BACKLOG, on_connection);
}

void net_listener_stop(struct env_listener *listener)
{
    struct listener *l = container_of(listener, struct listener, base);
    if (uv_is_closing(&l->uv.handle)) {
        return;
    }
    env_defer_cancel(&l->turn_end);
    on_turn_end(&l->turn_end); /* libuv would close a connection that it holds */
    uv_close(&l->uv.handle, on_listener_closed);
}

void net_listener_close(struct env_listener *listener)
{
    struct listener *l = container_of(listener, struct listener, base);
    env_defer_cancel(&l->turn_end);
    listener_close_handles(l);
}

/* --- Closing --- */

static void on_stream_closed(uv_handle_t *handle)
{
    struct stream *s = handle->data;
    struct env_uv *e = env_uv_of(s->base.env);
    env_run_deferred(&e->ended_sends); /* before the close callback */
    e->n_handles--;
    env_close_cb cb = s->close_cb;
    void *data = s->close_data;
    free(s->small_writer);
    free(s);
    if (cb != NULL) {
        cb(data);
    }
}

void net_stream_close(struct env_stream *stream, env_close_cb cb, void *data)
{
    struct stream *s = stream_of(stream);
    assert(!s->closing);
    s->closing = true;
    s->close_cb = cb;
    s->close_data = data;
    if (s->is_shared) {
        shared_ports_count(-1);
    }
    resolver_cancel(&s->resolve_req);
    uv_close(&s->uv.handle, on_stream_closed);
}

int net_detach_fd(struct env_stream *stream)
{
    struct stream *s = stream_of(stream);
    uv_os_fd_t fd = -1;
    assert(uv_stream_get_write_queue_size(&s->uv.stream) == 0);
    /* libuv can't release a descriptor. It closes its own, and the caller gets a duplicate. */
    int rc = uv_fileno(&s->uv.handle, &fd);
    int copy = rc == 0 ? fcntl(fd, F_DUPFD_CLOEXEC, 0) : -1;
    net_stream_close(stream, NULL, NULL);
    return copy;
}

/* --- Connecting --- */

static void connected(struct stream *s, int status)
{
    if (s->closing) {
        return;
    }
    if (status == 0 && !socket_is_unix(&s->uv)) {
        (void)uv_tcp_nodelay(&s->uv.tcp, 1);
    }
    env_connect_cb cb = s->connect_cb;
    s->connect_cb = NULL;
    cb(&s->base, env_uv_status(status));
}

static void on_connect(uv_connect_t *req, int status)
{
    connected(req->data, status);
}

static int connect_tcp(struct stream *s, const struct sockaddr_storage *addr)
{
    int rc = s->small_writer != NULL ? small_packets_open_socket(&s->uv.tcp, addr->ss_family) : 0;
    if (rc != 0) {
        return rc;
    }
    return uv_tcp_connect(&s->connect_req, &s->uv.tcp, (const struct sockaddr *)addr, on_connect);
}

static void on_resolved(struct resolver_request *request, const struct resolver_addresses *found)
{
    struct stream *s = container_of(request, struct stream, resolve_req);
    int rc = UV_EAI_NONAME;
    if (found != NULL) {
        struct sockaddr_storage addr = found->at[0];
        set_port(&addr, s->port);
        rc = connect_tcp(s, &addr);
    }
    if (rc != 0) {
        connected(s, rc);
    }
}

static int start_connecting(struct stream *s, const char *host)
{
    struct sockaddr_storage addr;
    if (is_path(host) && !path_fits(host)) {
        return UV_ENAMETOOLONG;
    }
    if (is_path(host)) {
        uv_pipe_connect(&s->connect_req, &s->uv.pipe, host, on_connect);
        return 0;
    }
    if (numeric_address(host, s->port, &addr) == 0) {
        return connect_tcp(s, &addr);
    }
    return resolver_start(&env_uv_of(s->base.env)->resolver, host, &s->resolve_req, on_resolved);
}

static int open_stream(struct env *env, const char *host, uint16_t port, bool has_small_packets,
                       env_connect_cb cb, void *data, struct env_stream **ret_stream,
                       struct error *err)
{
    struct stream *s = stream_new(env, is_path(host));
    if (s == NULL) {
        return error_set(err, WEIR_ENOMEM, "connect: out of memory");
    }
    s->base.data = data;
    s->port = port;
    s->connect_cb = cb;
    s->connect_req.data = s;
    (void)snprintf(s->base.peer, sizeof(s->base.peer), "%s", ADDRESS_TEXT(host, port));
    bool lacks_memory = has_small_packets && net_send_small_packets(&s->base) != 0;
    int rc = lacks_memory ? UV_ENOMEM : start_connecting(s, host);
    if (rc != 0) {
        rc = error_set(err, env_uv_status(rc), "connect to %s: %s", ADDRESS_TEXT(host, port),
                       uv_strerror(rc));
        net_stream_close(&s->base, NULL, NULL);
        return rc;
    }
    *ret_stream = &s->base;
    return 0;
}

int net_connect(struct env *env, const char *host, uint16_t port, env_connect_cb cb, void *data,
                struct env_stream **ret_stream, struct error *err)
{
    return open_stream(env, host, port, false, cb, data, ret_stream, err);
}

int net_connect_with_small_packets(struct env *env, const char *host, uint16_t port,
                                   env_connect_cb cb, void *data, struct env_stream **ret_stream,
                                   struct error *err)
{
    return open_stream(env, host, port, true, cb, data, ret_stream, err);
}

/* --- Reading --- */

/* One buffer for all streams: libuv requests it right before it reads, and the callback uses it
 * only until it returns. */
static void on_alloc(uv_handle_t *handle, size_t suggested, uv_buf_t *buf)
{
    (void)suggested;
    struct stream *s = handle->data;
    uint8_t *shared = env_uv_of(s->base.env)->read_buffer;
    struct iovec room = env_stream_room(&s->base, shared, READ_BUFFER_SIZE);
    buf->base = room.iov_base;
    buf->len = room.iov_len;
}

static void on_read(uv_stream_t *uv, ssize_t n, const uv_buf_t *buf)
{
    struct stream *s = uv->data;
    if (n == 0 || s->closing) {
        return;
    }
    if (n < 0) {
        (void)uv_read_stop(uv);
        s->read_cb(&s->base, NULL, 0, env_uv_status((int)n));
        return;
    }
    s->read_cb(&s->base, (const uint8_t *)buf->base, (size_t)n, 0);
}

void net_read_start(struct env_stream *stream, env_read_cb cb)
{
    struct stream *s = stream_of(stream);
    assert(cb != NULL);
    if (s->closing) {
        return;
    }
    s->read_cb = cb;
    int rc = uv_read_start(&s->uv.stream, on_alloc, on_read);
    assert(rc == 0 || rc == UV_EALREADY);
    (void)rc;
}

void net_read_stop(struct env_stream *stream)
{
    (void)uv_read_stop(&stream_of(stream)->uv.stream);
}

void net_read_now(struct env_stream *stream, env_read_cb cb)
{
    struct stream *s = stream_of(stream);
    uint8_t *buffer = env_uv_of(stream->env)->read_buffer;
    uv_os_fd_t fd = -1;
    ssize_t n = READ_BUFFER_SIZE;
    (void)uv_fileno(&s->uv.handle, &fd);
    for (unsigned i = 0; i < READS_MAX && n == READ_BUFFER_SIZE && !s->closing; i++) {
        n = recv(fd, buffer, READ_BUFFER_SIZE, MSG_DONTWAIT);
        if (n > 0) {
            cb(stream, buffer, (size_t)n, 0);
        }
    }
}

/* --- Writing --- */

/* A send that libuv does not hold: it was written at once, or refused. It is kept in the request's
 * own memory until its callback. */
struct ended_send {
    struct env_defer defer;
    int status;
};
static_assert(sizeof(((struct env_send *)0)->impl) >= sizeof(struct ended_send), "see above");

static void report_send(struct env_defer *defer)
{
    struct env_send *send = defer->data;
    send->cb(send, container_of(defer, struct ended_send, defer)->status);
}

static void end_send(struct stream *s, struct env_send *send, int uv_status)
{
    struct env_uv *e = env_uv_of(s->base.env);
    struct ended_send *ended = (struct ended_send *)(void *)send->impl;
    *ended = (struct ended_send){.defer = {.data = send, .cb = report_send},
                                 .status = env_uv_status(uv_status)};
    list_push_back(&e->ended_sends, &ended->defer.link);
    env_uv_stay_awake(e);
}

static void end_small_send(uv_stream_t *stream, struct env_send *send, int uv_status)
{
    end_send(stream->data, send, uv_status);
}

int net_send_small_packets(struct env_stream *stream)
{
    struct stream *s = stream_of(stream);
    assert(s->small_writer == NULL);
    s->small_writer = small_writer_new(&s->uv.stream, end_small_send);
    return s->small_writer != NULL ? 0 : WEIR_ENOMEM;
}

static void on_write(uv_write_t *req, int status)
{
    struct env_send *send = req->data;
    struct stream *s = req->handle->data;
    env_run_deferred(&env_uv_of(s->base.env)->ended_sends); /* earlier sends complete first */
    s->n_writes--;
    send->cb(send, env_uv_status(status));
}

/* Moves past n bytes. Returns the first buffer with bytes left, or n_bufs. */
static unsigned skip_written(uv_buf_t *bufs, unsigned n_bufs, size_t n)
{
    unsigned i = 0;
    while (i < n_bufs && n >= bufs[i].len) {
        n -= bufs[i++].len;
    }
    if (i < n_bufs && n > 0) {
        bufs[i].base += n;
        bufs[i].len -= n;
    }
    return i;
}

/* Each uv_write costs an epoll_ctl and a turn of the loop, even if the socket takes all bytes. So
 * it only gets what is left. It copies the array, not the bytes. */
void net_send(struct env_stream *stream, struct env_send *send, const struct iovec *iov,
              unsigned n_iov)
{
    struct stream *s = stream_of(stream);
    if (s->small_writer != NULL) {
        small_writer_send(s->small_writer, send, iov, n_iov);
        return;
    }
    uv_stream_t *tcp = &s->uv.stream;
    uv_write_t *req = (uv_write_t *)(void *)send->impl;
    uv_buf_t bufs[1024];
    for (unsigned i = 0; i < n_iov; i++) {
        bufs[i] = uv_buf_init(iov[i].iov_base, (unsigned)iov[i].iov_len);
    }
    int rc = 0;
    if (s->closing) {
        rc = UV_ECANCELED;
    } else if (s->n_writes > 0) {
        rc = UV_EAGAIN;
    } else if (n_iov > 1 || (n_iov == 1 && iov[0].iov_len > 0)) { /* else it is complete */
        rc = uv_try_write(tcp, bufs, n_iov);
    }
    unsigned first = rc >= 0 ? skip_written(bufs, n_iov, (size_t)rc) : 0;
    if (rc == UV_EAGAIN || (rc >= 0 && first < n_iov)) {
        req->data = send;
        rc = uv_write(req, tcp, bufs + first, n_iov - first, on_write);
        if (rc == 0) {
            s->n_writes++;
            return;
        }
    }
    end_send(s, send, rc);
}

ssize_t net_try_send(struct env_stream *stream, const struct iovec *iov, unsigned n_iov)
{
    struct stream *s = stream_of(stream);
    uv_buf_t bufs[64];
    unsigned n = n_iov < 64 ? n_iov : 64;
    if (s->closing) {
        return WEIR_ECLOSED;
    }
    if (s->small_writer != NULL) {
        ssize_t written = small_writer_try_send(s->small_writer, iov, n_iov);
        return written >= 0 ? written : env_uv_status((int)written);
    }
    for (unsigned i = 0; i < n; i++) {
        bufs[i] = uv_buf_init(iov[i].iov_base, (unsigned)iov[i].iov_len);
    }
    int rc = uv_try_write(&s->uv.stream, bufs, n);
    if (rc == UV_EAGAIN) {
        return 0;
    }
    return rc >= 0 ? rc : env_uv_status(rc);
}

/* An error is 0 here: the next ordinary send reports it. */
size_t net_try_send_file(struct env_stream *stream, const struct iovec *head,
                         const struct env_file_part *part)
{
    struct stream *s = stream_of(stream);
    off_t at = (off_t)part->from;
    uv_os_fd_t socket = -1;
    ssize_t n = 0;
    if (s->closing || s->small_writer != NULL ||
        uv_stream_get_write_queue_size(&s->uv.stream) > 0 ||
        uv_fileno(&s->uv.handle, &socket) != 0) {
        return 0;
    }
    if (head->iov_len > 0) {
        n = send(socket, head->iov_base, head->iov_len, MSG_MORE | MSG_NOSIGNAL);
        if (n < (ssize_t)head->iov_len) {
            return n > 0 ? (size_t)n : 0;
        }
    }
    ssize_t sent = sendfile(socket, part->fd, &at, part->len);
    return (size_t)n + (sent > 0 ? (size_t)sent : 0);
}

size_t net_queued_bytes(const struct env_stream *stream)
{
    const struct stream *s = (const struct stream *)(const void *)stream; /* base is first */
    size_t in_writer = s->small_writer != NULL ? small_writer_queued_bytes(s->small_writer) : 0;
    return in_writer + uv_stream_get_write_queue_size(&s->uv.stream);
}
