#include "nodes/chat/feed/stream.h"

#include <stdlib.h>

#define IN_MAX      (2 * (size_t)FEED_FRAME_MAX)
#define IN_KEPT_MAX 16384 /* an empty buffer above this size is released */

struct feed_stream {
    struct env *env;
    struct env_stream *socket;
    struct feed_stream_events events;
    struct bytes in, out;
    struct bytes sending; /* not empty: `send` is in progress */
    struct env_send send;
    struct env_defer flush;
    bool has_read, is_closed;
};

/* --- Output --- */

static void on_flush(struct env_defer *defer);

static void on_sent(struct env_send *send, int status)
{
    struct feed_stream *s = send->data;
    bytes_close(&s->sending);
    if (s->is_closed) {
        return;
    }
    if (status < 0) {
        s->events.failed(s->events.data, status);
    } else if (s->out.len > 0) {
        env_defer(s->env, &s->flush, on_flush);
    } else if (s->events.drained != NULL) {
        s->events.drained(s->events.data);
    }
}

static void on_flush(struct env_defer *defer)
{
    struct feed_stream *s = defer->data;
    if (bytes_error(&s->out) != 0) {
        s->events.failed(s->events.data, bytes_error(&s->out));
        return;
    }
    if (s->sending.len > 0 || s->out.len == 0) {
        return;
    }
    s->sending = s->out;
    bytes_init(&s->out, FEED_UNSENT_MAX);
    const struct iovec iov = {.iov_base = s->sending.data, .iov_len = s->sending.len};
    env_stream_send(s->socket, &s->send, &iov, 1, on_sent);
}

void feed_stream_send(struct feed_stream *s, const struct feed_frame *frame)
{
    feed_frame_put(&s->out, frame);
    if (feed_stream_unsent(s) > FEED_UNSENT_MAX) {
        s->out.error = WEIR_ETOOBIG;
    }
    env_defer(s->env, &s->flush, on_flush);
}

void feed_stream_beat(struct feed_stream *s)
{
    struct feed_frame beat = feed_frame(FEED_BEAT, "", 0);
    beat.number = (int64_t)(env_now_ns(s->env) / 1000000);
    feed_stream_send(s, &beat);
}

size_t feed_stream_unsent(const struct feed_stream *s)
{
    return s->out.len + s->sending.len;
}

/* --- Input --- */

static void receive(struct feed_stream *s, const uint8_t *data, size_t n)
{
    struct feed_frame frame;
    size_t at = 0;
    s->has_read = true;
    bytes_put(&s->in, data, n);
    int64_t size = bytes_error(&s->in);
    while (size >= 0 && !s->is_closed && at < s->in.len &&
           (size = feed_frame_take(s->in.data + at, s->in.len - at, &frame)) > 0) {
        at += (size_t)size;
        s->events.frame(s->events.data, &frame);
    }
    if (s->is_closed) {
        return;
    }
    if (size < 0) {
        s->events.failed(s->events.data, (int)size);
        return;
    }
    bytes_consume(&s->in, at);
    if (s->in.len == 0 && s->in.cap > IN_KEPT_MAX) {
        bytes_close(&s->in);
        bytes_init(&s->in, IN_MAX);
    }
}

static void on_read(struct env_stream *socket, const uint8_t *data, size_t n, int status)
{
    struct feed_stream *s = env_stream_data(socket);
    if (status < 0) {
        s->events.failed(s->events.data, status);
    } else {
        receive(s, data, n);
    }
}

bool feed_stream_has_read(struct feed_stream *s)
{
    bool has_read = s->has_read;
    s->has_read = false;
    return has_read;
}

/* --- Start and end --- */

struct feed_stream *feed_stream_new(struct env *env, struct env_stream *socket,
                                    const struct feed_stream_events *events)
{
    struct feed_stream *s = malloc(sizeof(*s));
    if (s == NULL) {
        env_stream_close(socket, NULL, NULL);
        return NULL;
    }
    *s = (struct feed_stream){
        .env = env, .socket = socket, .events = *events, .send.data = s, .flush.data = s};
    bytes_init(&s->in, IN_MAX);
    bytes_init(&s->out, FEED_UNSENT_MAX);
    env_stream_set_data(socket, s);
    return s;
}

void feed_stream_start(struct feed_stream *s, const uint8_t *early, size_t n)
{
    env_stream_read_start(s->socket, on_read);
    if (n > 0) {
        receive(s, early, n);
    }
}

static void on_closed(void *data)
{
    struct feed_stream *s = data;
    bytes_close(&s->in);
    bytes_close(&s->out);
    bytes_close(&s->sending);
    free(s);
}

void feed_stream_close(struct feed_stream *s)
{
    s->is_closed = true;
    env_defer_cancel(&s->flush);
    env_stream_close(s->socket, on_closed, s);
}
