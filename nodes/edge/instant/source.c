#include "nodes/edge/instant/source.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "media/worker_wire.h"
#include "net/ws.h"
#include "views/lifecycle/lifecycle.h"

#define RING_FRAMES     4096
#define RING_BYTES      (32u << 20)
#define DIAL_TIMEOUT_MS 1000
#define SILENT_MS       3000
#define LATE_MS         1000

void instant_source_init(struct instant_source *s)
{
    s->key = INSTANT_NO_KEY;
    ring_init(&s->ring, RING_FRAMES, RING_BYTES, 0);
    bytes_init(&s->in, RING_BYTES);
}

static void hang_up(struct instant_source *s)
{
    if (s->dial != NULL) {
        http_call_cancel(s->dial);
    }
    if (s->link != NULL) {
        env_stream_close(s->link, NULL, NULL);
    }
    s->dial = NULL;
    s->link = NULL;
    bytes_reset(&s->in);
}

void instant_source_close(struct instant_source *s)
{
    hang_up(s);
    ring_close(&s->ring);
    bytes_close(&s->in);
}

int64_t instant_source_now_ms(const struct instant_source *s)
{
    return (int64_t)(env_now_ns(s->node->env) / 1000000);
}

static int take(struct instant_source *s, const struct wire_frame *frame, const uint8_t *bytes)
{
    uint8_t header[10];
    struct wire_chunk chunk;
    if (frame->type != WIRE_CHUNK || wire_get_chunk(frame, &chunk) < 0) {
        return WEIR_EPROTO;
    }
    if (chunk.key) {
        ring_trim(&s->ring, s->key);
        s->key = s->ring.head;
    }
    return ring_append(&s->ring, s->heard_ms, header, ws_frame_header(header, frame->size, false),
                       bytes, frame->size);
}

static void on_read(struct env_stream *link, const uint8_t *data, size_t n, int status)
{
    struct instant_source *s = env_stream_data(link);
    struct wire_frame frame;
    size_t at = 0;
    s->heard_ms = instant_source_now_ms(s);
    bytes_put(&s->in, data, n);
    int rc = status < 0 ? status : bytes_error(&s->in);
    while (rc == 0 && (rc = wire_next(s->in.data + at, s->in.len - at, &frame, NULL)) > 0) {
        rc = take(s, &frame, s->in.data + at);
        at += frame.size;
    }
    bytes_consume(&s->in, at);
    if (rc < 0) {
        hang_up(s);
    }
    if (at > 0) {
        s->arrived(s);
    }
}

static void on_dialled(void *data, int status, struct env_stream *stream, const uint8_t *early,
                       size_t n_early)
{
    struct instant_source *s = data;
    (void)status;
    s->dial = NULL;
    s->link = stream;
    if (stream != NULL) {
        env_stream_set_data(stream, s);
        env_stream_read_start(stream, on_read);
    }
    if (stream != NULL && n_early > 0) {
        on_read(stream, early, n_early, 0);
    }
}

static void dial(struct instant_source *s, const struct config_node *worker)
{
    char path[160];
    (void)snprintf(path, sizeof(path),
                   "/internal/transcode/chunks?channel=%s&epoch=%" PRId64 "&rendition=%u",
                   s->channel, s->epoch, s->rendition);
    const struct http_call_options options =
        node_request(s->node, worker, path, DIAL_TIMEOUT_MS, 1024);
    s->heard_ms = instant_source_now_ms(s);
    (void)http_dial_upgrade(s->node->http_client, &options, "weir-chunks", on_dialled, s, &s->dial,
                            NULL);
}

bool instant_source_poll(struct instant_source *s)
{
    const struct config *config = s->node->config;
    const struct lifecycle_channel *c = lifecycle_live(s->node->views, s->channel);
    if (c == NULL || c->broadcast.id != s->broadcast) {
        return false;
    }
    if (s->epoch != c->worker_epoch || instant_source_now_ms(s) - s->heard_ms > SILENT_MS) {
        hang_up(s);
    }
    s->epoch = c->worker_epoch;
    for (unsigned i = 0; s->dial == NULL && s->link == NULL && i < config->n_nodes; i++) {
        if (strcmp(config->nodes[i].name, c->worker_node) == 0) {
            dial(s, &config->nodes[i]);
        }
    }
    return true;
}

bool instant_source_is_cut(const struct instant_source *s)
{
    const struct lifecycle_channel *c = lifecycle_live(s->node->views, s->channel);
    const struct lifecycle_rendition *r =
        c != NULL ? lifecycle_rendition_by_id(c, s->rendition) : NULL;
    return r != NULL && c->cut_us != 0 && r->end_us <= c->cut_us;
}

uint64_t instant_source_next(const struct instant_source *s, uint64_t cursor, int64_t now_ms)
{
    uint64_t key = s->key < s->ring.tail ? INSTANT_NO_KEY : s->key;
    if (cursor == INSTANT_NO_KEY || cursor < s->ring.tail) {
        return key;
    }
    bool late =
        key != INSTANT_NO_KEY && cursor < key && now_ms - ring_offset(&s->ring, cursor) > LATE_MS;
    return late ? key : cursor;
}
