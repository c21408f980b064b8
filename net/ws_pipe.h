/* Connects a stream that has no descriptor of its own, such as one of net/tls.h, to a socket that
 * libwebsockets can use. What libwebsockets writes is small: handshake, pongs, close frames. Larger
 * output goes straight to the stream with ws_pipe_send. Loop thread only. */
#ifndef NET_WS_PIPE_H
#define NET_WS_PIPE_H

#include "base/env.h"

struct ws_pipe;
struct ws_pipe_events {
    /* Everything given to ws_pipe_send has left. */
    void (*drained)(void *data);
    void *data;
};
/* Takes ownership of the stream, also on failure. Returns the socket; negative: an error. The pipe
 * ends when the socket is closed. */
int ws_pipe_open(struct env *env, struct env_stream *stream, struct ws_pipe **ret_pipe);
/* The socket will be closed; no event follows. */
void ws_pipe_leave(struct ws_pipe *pipe);
void ws_pipe_listen(struct ws_pipe *pipe, const struct ws_pipe_events *events);
/* Copies what the stream does not accept at once. False: the connection is broken. */
bool ws_pipe_send(struct ws_pipe *pipe, const void *data, size_t n);
/* True while something of an earlier ws_pipe_send is waiting. */
bool ws_pipe_is_full(const struct ws_pipe *pipe);
/* The socket below the stream. Negative: the pipe has ended. */
int ws_pipe_socket(const struct ws_pipe *pipe);
/* Calls `drained` when that socket is writable. False: no memory or descriptor. */
bool ws_pipe_await_socket(struct ws_pipe *pipe);

#endif
