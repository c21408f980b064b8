#include "nodes/chat/link/stream.h"

#include <stdlib.h>

struct link_stream {
    struct env *env;
    struct env_stream *socket;
    struct link_stream_events events;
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
    struct link_stream *s = defer->data;
    if (bytes_error(&s->batch) != 0 || link_stream_unsent(s) > LINK_UNSENT_MAX) {
        s->events.broken(s->events.data, WEIR_ETOOBIG);
        return;
    }
    struct write *w = malloc(sizeof(*w));
    if (w == NULL) {
        s->events.broken(s->events.data, WEIR_ENOMEM);
        return;
    }
    *w = (struct write){.send.data = w, .batch = s->batch};
    bytes_init(&s->batch, LINK_UNSENT_MAX);
    const struct iovec iov = {.iov_base = w->batch.data, .iov_len = w->batch.len};
    env_stream_send(s->socket, &w->send, &iov, 1, on_written);
}

void link_stream_put(struct link_stream *s, const struct link_message *m)
{
    bool is_first = s->batch.len == 0 && bytes_error(&s->batch) == 0;
    link_put(&s->batch, m);
    if (is_first) {
        env_defer(s->env, &s->flush, on_flush);
    }
}

size_t link_stream_unsent(const struct link_stream *s)
{
    return s->batch.len + env_stream_queued_bytes(s->socket);
}

static int take(struct link_stream *s, const uint8_t *data, size_t n)
{
    struct frame frame;
    struct link_message m;
    struct error err;
    int rc = frame_parser_feed(&s->parser, data, n);
    while (rc >= 0 && !s->is_closed && (rc = frame_parser_next(&s->parser, &frame, &err)) > 0) {
        if (!link_parse(&frame, &m)) {
            return WEIR_EPROTO;
        }
        s->events.message(s->events.data, &m);
    }
    return rc;
}

static void on_read(struct env_stream *socket, const uint8_t *data, size_t n, int status)
{
    struct link_stream *s = env_stream_data(socket);
    int rc = status < 0 ? status : take(s, data, n);
    if (rc < 0 && !s->is_closed) {
        s->events.broken(s->events.data, rc);
    }
}

struct link_stream *link_stream_new(struct env *env, struct env_stream *socket, uint32_t frame_max,
                                    const struct link_stream_events *events)
{
    struct link_stream *s = malloc(sizeof(*s));
    if (s == NULL) {
        env_stream_close(socket, NULL, NULL);
        return NULL;
    }
    *s = (struct link_stream){.env = env, .socket = socket, .events = *events, .flush.data = s};
    frame_parser_init(&s->parser, frame_max);
    bytes_init(&s->batch, LINK_UNSENT_MAX);
    env_stream_set_data(socket, s);
    return s;
}

void link_stream_start(struct link_stream *s, const uint8_t *early, size_t n)
{
    env_stream_read_start(s->socket, on_read);
    if (n > 0) {
        on_read(s->socket, early, n, 0);
    }
}

static void on_closed(void *data)
{
    struct link_stream *s = data;
    frame_parser_close(&s->parser);
    bytes_close(&s->batch);
    free(s);
}

void link_stream_close(struct link_stream *s)
{
    s->is_closed = true;
    env_defer_cancel(&s->flush);
    env_stream_close(s->socket, on_closed, s);
}
