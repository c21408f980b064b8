#include "nodes/chat/link/stream.h"

#include <stdlib.h>

struct chat_link {
    struct env *env;
    struct env_stream *socket;
    struct chat_link_events events;
    struct frame_parser parser;
    struct bytes batch; /* of this turn */
    struct env_defer flush;
    bool is_closed;
};

struct write {
    struct env_send send;
    struct bytes batch;
};

static void on_written(struct env_send *send, int status)
{
    (void)status; /* the reader detects a broken connection */
    struct write *w = send->data;
    bytes_close(&w->batch);
    free(w);
}

static void on_flush(struct env_defer *defer)
{
    struct chat_link *s = defer->data;
    if (bytes_error(&s->batch) != 0 || chat_link_unsent(s) > CHAT_LINK_UNSENT_MAX) {
        s->events.broken(s->events.data, WEIR_ETOOBIG);
        return;
    }
    struct write *w = malloc(sizeof(*w));
    if (w == NULL) {
        s->events.broken(s->events.data, WEIR_ENOMEM);
        return;
    }
    *w = (struct write){.send.data = w, .batch = s->batch};
    bytes_init(&s->batch, CHAT_LINK_UNSENT_MAX);
    const struct iovec iov = {.iov_base = w->batch.data, .iov_len = w->batch.len};
    env_stream_send(s->socket, &w->send, &iov, 1, on_written);
}

void chat_link_put(struct chat_link *s, const struct chat_link_message *m)
{
    bool is_first = s->batch.len == 0 && bytes_error(&s->batch) == 0;
    chat_link_encode(&s->batch, m);
    if (is_first) {
        env_defer(s->env, &s->flush, on_flush);
    }
}

size_t chat_link_unsent(const struct chat_link *s)
{
    return s->batch.len + env_stream_queued_bytes(s->socket);
}

static int take(struct chat_link *s, const uint8_t *data, size_t n)
{
    struct frame frame;
    struct chat_link_message m;
    struct error err;
    int rc = frame_parser_feed(&s->parser, data, n);
    while (rc >= 0 && !s->is_closed && (rc = frame_parser_next(&s->parser, &frame, &err)) > 0) {
        if (!chat_link_parse(&frame, &m)) {
            return WEIR_EPROTO;
        }
        s->events.message(s->events.data, &m);
    }
    return rc;
}

static void on_read(struct env_stream *socket, const uint8_t *data, size_t n, int status)
{
    struct chat_link *s = env_stream_data(socket);
    int rc = status < 0 ? status : take(s, data, n);
    if (rc < 0 && !s->is_closed) {
        s->events.broken(s->events.data, rc);
    }
}

struct chat_link *chat_link_new(struct env *env, struct env_stream *socket, uint32_t frame_max,
                                const struct chat_link_events *events)
{
    struct chat_link *s = malloc(sizeof(*s));
    if (s == NULL) {
        env_stream_close(socket, NULL, NULL);
        return NULL;
    }
    *s = (struct chat_link){.env = env, .socket = socket, .events = *events, .flush.data = s};
    frame_parser_init(&s->parser, frame_max);
    bytes_init(&s->batch, CHAT_LINK_UNSENT_MAX);
    env_stream_set_data(socket, s);
    return s;
}

void chat_link_start(struct chat_link *s, const uint8_t *early, size_t n)
{
    env_stream_read_start(s->socket, on_read);
    if (n > 0) {
        on_read(s->socket, early, n, 0);
    }
}

static void on_closed(void *data)
{
    struct chat_link *s = data;
    frame_parser_close(&s->parser);
    bytes_close(&s->batch);
    free(s);
}

void chat_link_close(struct chat_link *s)
{
    s->is_closed = true;
    env_defer_cancel(&s->flush);
    env_stream_close(s->socket, on_closed, s);
}
