/* One end of a command link. The messages of one turn of the loop leave in one write. */
#ifndef NODES_CHAT_LINK_STREAM_H
#define NODES_CHAT_LINK_STREAM_H

#include "base/env.h"
#include "nodes/chat/link/wire.h"

#define CHAT_LINK_UNSENT_MAX (32u << 20) /* bytes; more break the link */

struct chat_link;

struct chat_link_events {
    void *data;
    void (*message)(void *data, const struct chat_link_message *m);
    /* The owner must close the stream. Never runs inside chat_link_put. */
    void (*broken)(void *data, int status);
};

/* Owns `socket`. NULL: out of memory, and the socket is closed. */
struct chat_link *chat_link_new(struct env *env, struct env_stream *socket, uint32_t frame_max,
                                const struct chat_link_events *events);
/* Starts to read, beginning with the bytes behind the handshake. Events may run inside it. */
void chat_link_start(struct chat_link *s, const uint8_t *early, size_t n);
void chat_link_put(struct chat_link *s, const struct chat_link_message *m);
/* Bytes that the socket has not accepted yet. */
size_t chat_link_unsent(const struct chat_link *s);
/* Also from inside an event. No event follows. */
void chat_link_close(struct chat_link *s);

#endif
