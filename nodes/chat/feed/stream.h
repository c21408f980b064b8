/* One end of a feed's connection. The frames of one turn of the loop leave in one write. */
#ifndef NODES_CHAT_FEED_STREAM_H
#define NODES_CHAT_FEED_STREAM_H

#include "base/env.h"
#include "nodes/chat/feed/wire.h"

#define FEED_BEAT_MS    200
#define FEED_UNSENT_MAX (8u << 20) /* bytes; more end the connection */

struct feed_stream;

/* Events never run inside a call of this header, except in feed_stream_start. Each may close the
 * stream. */
struct feed_stream_events {
    void *data;
    void (*frame)(void *data, const struct feed_frame *frame);
    /* Everything has been written. May be NULL. */
    void (*drained)(void *data);
    /* The owner must close the stream. */
    void (*failed)(void *data, int status);
};

/* Takes ownership of the socket. NULL: out of memory. */
struct feed_stream *feed_stream_new(struct env *env, struct env_stream *socket,
                                    const struct feed_stream_events *events);
/* Starts reading, with bytes that have arrived already. */
void feed_stream_start(struct feed_stream *stream, const uint8_t *early, size_t n);
void feed_stream_close(struct feed_stream *stream);

void feed_stream_send(struct feed_stream *stream, const struct feed_frame *frame);
void feed_stream_beat(struct feed_stream *stream);
size_t feed_stream_unsent(const struct feed_stream *stream);
/* True when bytes have arrived since the last call. */
bool feed_stream_has_read(struct feed_stream *stream);

#endif
