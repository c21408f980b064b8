#include "base/uv/small_packets.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/bytes.h"

#define SEGMENT_BYTES 536 /* every IPv4 host accepts this size */
#define PACKET_BYTES  512 /* leaves room for TCP's options */

struct small_writer {
    uv_stream_t *stream;
    small_writer_cb ended;
    struct list sends; /* struct queued_send */
    size_t queued_bytes;
    uv_write_t write; /* waits with one packet while the socket is full */
    bool is_waiting;
    int error; /* after one, further bytes would follow a gap */
};

/* In env_send.impl. */
struct queued_send {
    struct list link;
    struct env_send *send;
    struct bytes copy;
    size_t n_written;
};
static_assert(sizeof(((struct env_send *)0)->impl) >= sizeof(struct queued_send), "see above");

int small_packets_open_socket(uv_tcp_t *tcp, int family)
{
    const int segment_bytes = SEGMENT_BYTES;
    int fd = socket(family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0) {
        return uv_translate_sys_error(errno);
    }
    (void)setsockopt(fd, IPPROTO_TCP, TCP_MAXSEG, &segment_bytes, sizeof(segment_bytes));
    int rc = uv_tcp_open(tcp, fd);
    if (rc != 0) {
        (void)close(fd);
    }
    return rc;
}

struct small_writer *small_writer_new(uv_stream_t *stream, small_writer_cb ended)
{
    struct small_writer *w = calloc(1, sizeof(*w));
    if (w != NULL) {
        w->stream = stream;
        w->ended = ended;
        list_init(&w->sends);
    }
    return w;
}

/* Writes until the socket is full or fails, and returns the number of bytes. */
static size_t write_packets(struct small_writer *w, const uint8_t *data, size_t len)
{
    uv_os_fd_t fd = -1;
    if (w->error == 0 && uv_fileno((uv_handle_t *)w->stream, &fd) != 0) {
        w->error = UV_ECANCELED;
    }
    if (w->error != 0 || uv_stream_get_write_queue_size(w->stream) > 0) {
        return 0;
    }
    size_t at = 0;
    while (at < len) {
        ssize_t n = send(fd, data + at, MIN(len - at, PACKET_BYTES), MSG_EOR | MSG_NOSIGNAL);
        if (n < 0) {
            w->error = errno == EAGAIN || errno == EINTR ? 0 : uv_translate_sys_error(errno);
            break;
        }
        at += (size_t)n;
    }
    return at;
}

static void advance(struct small_writer *w, struct queued_send *q, size_t n)
{
    q->n_written += n;
    w->queued_bytes -= n;
}

static void write_queue(struct small_writer *w);

static void on_written(uv_write_t *write, int status)
{
    struct small_writer *w = container_of(write, struct small_writer, write);
    w->is_waiting = false;
    if (status != 0) {
        w->error = status;
    }
    write_queue(w);
}

static void wait_for_room(struct small_writer *w, struct queued_send *q)
{
    size_t n = MIN(q->copy.len - q->n_written, PACKET_BYTES);
    const uv_buf_t packet = uv_buf_init((char *)q->copy.data + q->n_written, (unsigned)n);
    w->error = uv_write(&w->write, w->stream, &packet, 1, on_written);
    w->is_waiting = w->error == 0;
    advance(w, q, n);
}

static void write_queue(struct small_writer *w)
{
    while (!w->is_waiting && !list_empty(&w->sends)) {
        struct queued_send *q = list_entry(w->sends.next, struct queued_send, link);
        size_t left = q->copy.len - q->n_written;
        if (left == 0 || w->error != 0) {
            advance(w, q, left);
            list_remove(&q->link);
            bytes_close(&q->copy);
            w->ended(w->stream, q->send, w->error);
            continue;
        }
        size_t n = write_packets(w, q->copy.data + q->n_written, left);
        advance(w, q, n);
        if (n < left && w->error == 0) {
            wait_for_room(w, q);
        }
    }
}

void small_writer_send(struct small_writer *w, struct env_send *send, const struct iovec *iov,
                       unsigned n_iov)
{
    struct queued_send *q = (struct queued_send *)(void *)send->impl;
    *q = (struct queued_send){.send = send};
    bytes_init(&q->copy, SSIZE_MAX);
    for (unsigned i = 0; i < n_iov; i++) {
        bytes_put(&q->copy, iov[i].iov_base, iov[i].iov_len);
    }
    if (bytes_error(&q->copy) != 0) {
        w->error = UV_ENOMEM;
    }
    w->queued_bytes += q->copy.len;
    list_push_back(&w->sends, &q->link);
    write_queue(w);
}

ssize_t small_writer_try_send(struct small_writer *w, const struct iovec *iov, unsigned n_iov)
{
    size_t total = 0;
    for (unsigned i = 0; i < n_iov && list_empty(&w->sends); i++) {
        size_t n = write_packets(w, iov[i].iov_base, iov[i].iov_len);
        total += n;
        if (n < iov[i].iov_len) {
            break;
        }
    }
    return total > 0 ? (ssize_t)total : w->error;
}

size_t small_writer_queued_bytes(const struct small_writer *w)
{
    return w->queued_bytes;
}
