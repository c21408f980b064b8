/* One end of a command link. The messages of one turn of the loop leave in one write. */
#ifndef NODES_CHAT_LINK_STREAM_H
#define NODES_CHAT_LINK_STREAM_H

#include "base/env.h"
#include "nodes/chat/link/wire.h"

#define LINK_UNSENT_MAX (32u << 20) /* bytes; more break the link */

struct link_stream;

struct link_stream_events {
    void *data;
    void (*message)(void *data, const struct link_message *m);
    /* The owner must close the stream. Never runs inside link_stream_put. */
    void (*broken)(void *data, int status);
};

/* Owns `socket`. NULL: out of memory, and the socket is closed. */
struct link_stream *link_stream_new(struct env *env, struct env_stream *socket, uint32_t frame_max,
                                    const struct link_stream_events *events);
/* Starts to read, beginning with the bytes behind the handshake. Events may run inside it. */
void link_stream_start(struct link_stream *s, const uint8_t *early, size_t n);
void link_stream_put(struct link_stream *s, const struct link_message *m);
/* Bytes that the socket has not accepted yet. */
size_t link_stream_unsent(const struct link_stream *s);
/* Also from inside an event. No event follows. */
void link_stream_close(struct link_stream *s);

#endif
