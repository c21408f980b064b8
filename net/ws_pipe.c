#include "net/ws_pipe.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <uv.h>

#include "base/bytes.h"
#include "base/env_uv.h"

#define CHUNK_BYTES  16384
#define SOCKET_BYTES 16384 /* the kernel's buffer: more would hide that a client reads slowly */

struct ws_pipe {
    struct env_stream *stream; /* NULL: closed */
    uv_poll_t poll;            /* of `fd`, this end of the socket */
    int fd;
    unsigned n_sending; /* pieces that the stream has not accepted yet */
    struct bytes rest;  /* for libwebsockets, which does not read */
    struct ws_pipe_events events;
    struct socket_wait *wait; /* NULL: none */
    bool polling_ended, left;
};

/* Polls a duplicate of the stream's socket, because libuv allows one handle for a descriptor. */
struct socket_wait {
    uv_poll_t poll;
    int fd;
};

/* Bytes that the stream did not accept at once. */
struct piece {
    struct env_send send;
    struct ws_pipe *pipe;
    uint8_t data[];
};

static void on_poll(uv_poll_t *poll, int status, int events);
static void end(struct ws_pipe *p);

static void watch(struct ws_pipe *p)
{
    int events = p->n_sending == 0 ? UV_READABLE : 0;
    if (p->rest.len > 0) {
        events |= UV_WRITABLE;
    }
    if (p->polling_ended) {
        return;
    }
    if (p->left && p->n_sending > 0) {
        end(p); /* nobody would disconnect a client that has stopped reading */
    } else if (events != 0) {
        (void)uv_poll_start(&p->poll, events, on_poll);
    } else {
        (void)uv_poll_stop(&p->poll);
    }
}

static void free_if_done(struct ws_pipe *p)
{
    if (p->stream == NULL && p->fd < 0 && p->left) {
        bytes_close(&p->rest);
        free(p);
    }
}

static void on_stream_closed(void *data)
{
    struct ws_pipe *p = data;
    p->stream = NULL;
    free_if_done(p);
}

static void on_poll_closed(uv_handle_t *handle)
{
    struct ws_pipe *p = handle->data;
    (void)close(p->fd); /* libwebsockets sees the end */
    p->fd = -1;
    free_if_done(p);
}

static void on_wait_closed(uv_handle_t *handle)
{
    struct socket_wait *wait = container_of(handle, struct socket_wait, poll);
    (void)close(wait->fd);
    free(wait);
}

static void end_wait(struct ws_pipe *p)
{
    if (p->wait != NULL) {
        uv_close((uv_handle_t *)&p->wait->poll, on_wait_closed);
        p->wait = NULL;
    }
}

static void end(struct ws_pipe *p)
{
    end_wait(p);
    if (!p->polling_ended) {
        p->polling_ended = true;
        uv_close((uv_handle_t *)&p->poll, on_poll_closed);
        env_stream_close(p->stream, on_stream_closed, p);
    }
}

/* --- To the client --- */

static void report_drained(struct ws_pipe *p)
{
    if (p->n_sending == 0 && !p->left && p->events.drained != NULL) {
        p->events.drained(p->events.data);
    }
}

static void on_sent(struct env_send *send, int status)
{
    struct piece *piece = container_of(send, struct piece, send);
    struct ws_pipe *p = piece->pipe;
    free(piece);
    p->n_sending--;
    if (p->polling_ended) {
        return;
    }
    if (status != 0) {
        end(p);
        return;
    }
    watch(p);
    report_drained(p);
}

static bool send_bytes(struct ws_pipe *p, const uint8_t *data, size_t n)
{
    while (n > 0 && p->n_sending == 0) {
        const struct iovec iov = {.iov_base = (void *)(uintptr_t)data, .iov_len = n};
        ssize_t sent = env_stream_try_send(p->stream, &iov, 1);
        if (sent < 0) {
            return false;
        }
        if (sent == 0) {
            break;
        }
        data += sent;
        n -= (size_t)sent;
    }
    if (n == 0) {
        return true;
    }
    struct piece *piece = malloc(sizeof(*piece) + n);
    if (piece == NULL) {
        return false;
    }
    *piece = (struct piece){.pipe = p};
    memcpy(piece->data, data, n);
    const struct iovec iov = {.iov_base = piece->data, .iov_len = n};
    p->n_sending++;
    env_stream_send(p->stream, &piece->send, &iov, 1, on_sent);
    return true;
}

/* Passes on what libwebsockets has written. False: it has closed its end, or failed. */
static bool forward(struct ws_pipe *p)
{
    uint8_t data[CHUNK_BYTES];
    while (p->n_sending == 0) {
        ssize_t n = read(p->fd, data, sizeof(data));
        if (n < 0 && (errno == EAGAIN || errno == EINTR)) {
            return true;
        }
        if (n <= 0 || !send_bytes(p, data, (size_t)n)) {
            return false;
        }
    }
    return true;
}

bool ws_pipe_send(struct ws_pipe *p, const void *data, size_t n)
{
    /* The handshake's answer comes first. */
    return !p->polling_ended && forward(p) && send_bytes(p, data, n);
}

bool ws_pipe_is_full(const struct ws_pipe *p)
{
    return p->n_sending > 0;
}

int ws_pipe_socket(const struct ws_pipe *p)
{
    return p->polling_ended ? -1 : (int)env_stream_descriptor(p->stream);
}

static void on_socket_writable(uv_poll_t *poll, int status, int events)
{
    struct ws_pipe *p = poll->data;
    (void)events;
    if (status < 0) {
        end(p);
        return;
    }
    end_wait(p);
    report_drained(p);
}

bool ws_pipe_await_socket(struct ws_pipe *p)
{
    if (p->wait != NULL) {
        return true;
    }
    int fd = fcntl(ws_pipe_socket(p), F_DUPFD_CLOEXEC, 0);
    if (fd < 0) {
        return false;
    }
    struct socket_wait *wait = malloc(sizeof(*wait));
    if (wait == NULL || uv_poll_init(p->poll.loop, &wait->poll, fd) != 0) {
        free(wait);
        (void)close(fd);
        return false;
    }
    wait->fd = fd;
    wait->poll.data = p;
    p->wait = wait;
    (void)uv_poll_start(&wait->poll, UV_WRITABLE, on_socket_writable);
    return true;
}

/* --- From the client --- */

static void on_read(struct env_stream *stream, const uint8_t *data, size_t n, int status)
{
    struct ws_pipe *p = env_stream_data(stream);
    if (status < 0) {
        end(p);
        return;
    }
    ssize_t written = p->rest.len > 0 ? 0 : send(p->fd, data, n, MSG_NOSIGNAL);
    size_t done = written > 0 ? (size_t)written : 0;
    if (done == n) {
        return;
    }
    bytes_put(&p->rest, data + done, n - done);
    if (bytes_error(&p->rest) != 0) {
        end(p);
        return;
    }
    env_stream_read_stop(stream);
    watch(p);
}

static void write_rest(struct ws_pipe *p)
{
    ssize_t n = send(p->fd, p->rest.data, p->rest.len, MSG_NOSIGNAL);
    if (n <= 0) {
        return;
    }
    bytes_consume(&p->rest, (size_t)n);
    if (p->rest.len == 0) {
        bytes_close(&p->rest);
        env_stream_read_start(p->stream, on_read);
    }
}

static void on_poll(uv_poll_t *poll, int status, int events)
{
    struct ws_pipe *p = poll->data;
    if ((events & UV_WRITABLE) != 0 && p->rest.len > 0) {
        write_rest(p);
    }
    if (status < 0 || ((events & UV_READABLE) != 0 && !forward(p))) {
        end(p);
        return;
    }
    watch(p);
}

/* --- Both --- */

int ws_pipe_open(struct env *env, struct env_stream *stream, struct ws_pipe **ret_pipe)
{
    int ends[2], size = SOCKET_BYTES;
    struct ws_pipe *p = calloc(1, sizeof(*p));
    if (p == NULL ||
        socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends) != 0) {
        free(p);
        env_stream_close(stream, NULL, NULL);
        return WEIR_ENOMEM;
    }
    if (uv_poll_init(env_uv_loop(env), &p->poll, ends[0]) != 0) {
        free(p);
        (void)close(ends[0]);
        (void)close(ends[1]);
        env_stream_close(stream, NULL, NULL);
        return WEIR_ENOMEM;
    }
    (void)setsockopt(ends[1], SOL_SOCKET, SO_SNDBUF, &size, sizeof(size));
    bytes_init(&p->rest, SIZE_MAX); /* one read: the stream stops then */
    p->stream = stream;
    p->fd = ends[0];
    p->poll.data = p;
    env_stream_set_data(stream, p);
    env_stream_read_start(stream, on_read);
    watch(p);
    *ret_pipe = p;
    return ends[1];
}

void ws_pipe_listen(struct ws_pipe *p, const struct ws_pipe_events *events)
{
    p->events = *events;
}

void ws_pipe_leave(struct ws_pipe *p)
{
    p->left = true;
    watch(p);
    free_if_done(p);
}
