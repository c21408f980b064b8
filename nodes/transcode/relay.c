#include "nodes/transcode/relay.h"

#include <stdlib.h>
#include <string.h>

struct edge {
    struct list link;
    struct relay *relay;
    struct env_stream *stream;
    uint8_t rendition;
    int64_t dts; /* of the last chunk sent; -1: none */
};

static void on_sent(struct env_send *send, int status)
{
    (void)status; /* the reader detects a broken link */
    free(send);
}

bool relay_send(struct env_stream *link, const uint8_t *bytes, size_t len)
{
    struct env_send *send = malloc(sizeof(*send) + len);
    if (send != NULL) {
        const struct iovec iov = {memcpy(send + 1, bytes, len), len};
        *send = (struct env_send){0};
        env_stream_send(link, send, &iov, 1, on_sent);
    }
    return send != NULL;
}

void relay_init(struct relay *r, void (*watch)(void *data, const struct wire_watch *watch),
                void *data)
{
    *r = (struct relay){.watch = watch, .data = data};
    list_init(&r->edges);
}

static void edge_free(struct edge *e)
{
    list_remove(&e->link);
    env_stream_close(e->stream, NULL, NULL);
    free(e);
}

void relay_close(struct relay *r)
{
    while (!list_empty(&r->edges)) {
        edge_free(list_entry(r->edges.next, struct edge, link));
    }
}

uint32_t relay_wanted(const struct relay *r)
{
    uint32_t wanted = 0;
    LIST_FOREACH(it, &r->edges)
    {
        wanted |= 1u << list_entry(it, struct edge, link)->rendition;
    }
    return wanted;
}

static void report(struct relay *r, uint32_t repeated)
{
    r->watch(r->data, &(struct wire_watch){.wanted = relay_wanted(r), .repeated = repeated});
}

/* Edges send nothing. */
static void on_read(struct env_stream *stream, const uint8_t *data, size_t n, int status)
{
    struct edge *e = env_stream_data(stream);
    struct relay *r = e->relay;
    (void)data;
    (void)n;
    (void)status;
    edge_free(e);
    report(r, 0);
}

void relay_add(struct relay *r, struct env_stream *link, uint8_t rendition)
{
    struct edge *e = malloc(sizeof(*e));
    if (e == NULL) {
        env_stream_close(link, NULL, NULL);
        return;
    }
    *e = (struct edge){.relay = r, .stream = link, .rendition = rendition, .dts = -1};
    list_push_back(&r->edges, &e->link);
    env_stream_set_data(link, e);
    env_stream_read_start(link, on_read);
    report(r, 1u << rendition);
}

int relay_chunk(struct relay *r, const struct wire_frame *frame, const uint8_t *bytes)
{
    struct wire_chunk m;
    if (wire_get_chunk(frame, &m) < 0) {
        return WEIR_EPROTO;
    }
    const bool can_begin = m.key && m.dts >= r->first_pts - m.composition;
    LIST_FOREACH_SAFE(it, next, &r->edges)
    {
        struct edge *e = list_entry(it, struct edge, link);
        /* Chunks are repeated for each new edge. */
        if (e->rendition != m.rendition || (e->dts < 0 ? !can_begin : m.dts <= e->dts)) {
            continue;
        }
        e->dts = m.dts;
        if (env_stream_queued_bytes(e->stream) > RELAY_QUEUED_MAX ||
            !relay_send(e->stream, bytes, frame->size)) {
            edge_free(e);
            report(r, 0);
        }
    }
    return 0;
}
