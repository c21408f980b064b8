/* Writes to a TCP socket one small packet at a time (base/system/socket_options.h).
 *
 * A small maximum segment size is not enough. The kernel joins segments for offloading, and virtual
 * networks and their filters handle those as one large packet. It never joins writes with MSG_EOR,
 * which libuv can't set. */
#ifndef BASE_UV_SMALL_PACKETS_H
#define BASE_UV_SMALL_PACKETS_H

#include <uv.h>

#include "base/env.h"

struct small_writer;
/* Reports the end of a send with libuv's status, possibly inside small_writer_send. */
typedef void (*small_writer_cb)(uv_stream_t *stream, struct env_send *send, int status);

/* Gives `tcp` a socket that announces small segments when it connects. Returns libuv's status. */
int small_packets_open_socket(uv_tcp_t *tcp, int family);

/* NULL: no memory. Release it with free(), after libuv has closed the stream. */
struct small_writer *small_writer_new(uv_stream_t *stream, small_writer_cb ended);
void small_writer_send(struct small_writer *w, struct env_send *send, const struct iovec *iov,
                       unsigned n_iov);
/* Returns the number of bytes written, or libuv's status. */
ssize_t small_writer_try_send(struct small_writer *w, const struct iovec *iov, unsigned n_iov);
/* Without the bytes that libuv holds. */
size_t small_writer_queued_bytes(const struct small_writer *w);

#endif
