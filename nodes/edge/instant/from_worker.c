/* A home's source: a link to the channel's worker. It follows the view to each new worker. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/crc32c.h"
#include "media/package/rendition.h"
#include "nodes/edge/edge.h"
#include "nodes/edge/instant/source.h"
#include "nodes/services/journal/published.h"
#include "views/lifecycle/lifecycle.h"

#define DIAL_TIMEOUT_MS 2500 /* a detour has two TLS handshakes */
#define SILENT_MS       3000

struct from_worker {
    struct instant_source source;
    uint64_t broadcast;
    uint32_t rendition; /* in the view; that of the source for its sound alone */
    int64_t epoch;      /* of the worker that is dialled or linked */
    int64_t heard_ms;
    int64_t cut_us;   /* the channel's, when the ring was last trimmed for a cut */
    uint64_t version; /* the channel's, when its cues were last read */
    uint64_t reported_ns;
    struct http_call *dial;
    struct env_stream *link;
    struct bytes in;
};

static void hang_up(struct from_worker *w)
{
    if (w->dial != NULL) {
        http_call_cancel(w->dial);
    }
    if (w->link != NULL) {
        env_stream_close(w->link, NULL, NULL);
    }
    w->dial = NULL;
    w->link = NULL;
    bytes_reset(&w->in);
}

/* Older relays and nodes take the sound's own number for a failure of their hop. */
static void renumber_sound(const struct wire_frame *frame, uint8_t *bytes)
{
    const size_t n_crc = sizeof(uint32_t);
    if (frame->len > 0 && bytes[WIRE_HEADER_SIZE] == WIRE_SOUND_CHUNKS) {
        bytes[WIRE_HEADER_SIZE] = 0;
        store_le32(bytes, crc32c(0, bytes + n_crc, frame->size - n_crc));
    }
}

static void on_read(struct env_stream *link, const uint8_t *data, size_t n, int status)
{
    struct from_worker *w = env_stream_data(link);
    struct wire_frame frame;
    size_t at = 0;
    w->heard_ms = instant_source_now_ms(&w->source);
    bytes_put(&w->in, data, n);
    int rc = status < 0 ? status : bytes_error(&w->in);
    while (rc == 0 && at < w->in.len &&
           (rc = wire_next(w->in.data + at, w->in.len - at, &frame, NULL)) > 0) {
        renumber_sound(&frame, w->in.data + at);
        rc = instant_source_take(&w->source, &frame, w->in.data + at, w->heard_ms);
        at += frame.size;
    }
    bytes_consume(&w->in, at);
    if (rc < 0) {
        hang_up(w);
    }
    if (at > 0) {
        w->source.changed(&w->source);
    }
}

static void on_dialled(void *data, int status, struct env_stream *stream, const uint8_t *early,
                       size_t n_early)
{
    struct from_worker *w = data;
    (void)status;
    w->dial = NULL;
    w->link = stream;
    if (stream != NULL) {
        env_stream_set_data(stream, w);
        env_stream_read_start(stream, on_read);
    }
    if (stream != NULL && n_early > 0) {
        on_read(stream, early, n_early, 0);
    }
}

static void dial(struct from_worker *w, const struct config_node *worker)
{
    const struct node *node = w->source.node;
    uint32_t chunks = instant_is_sound(w->source.rendition) ? WIRE_SOUND_CHUNKS : w->rendition;
    char path[160];
    (void)snprintf(path, sizeof(path),
                   "/internal/transcode/chunks?channel=%s&epoch=%" PRId64 "&rendition=%u",
                   w->source.channel, w->epoch, chunks);
    const struct http_call_options options =
        node_request(node, worker, path, DIAL_TIMEOUT_MS, 1024);
    w->heard_ms = instant_source_now_ms(&w->source);
    instant_source_relink(&w->source);
    (void)http_dial_upgrade(node->http_client, &options, "weir-chunks", on_dialled, w, &w->dial,
                            NULL);
}

/* NULL: the broadcast has ended. */
static const struct lifecycle_channel *channel_of(const struct from_worker *w)
{
    const struct lifecycle_channel *c = published_live(w->source.node, w->source.channel);
    return c != NULL && c->first_broadcast == w->broadcast ? c : NULL;
}

/* A switch or a patient viewer could reach cut pictures before the newest key frame. */
static void trim_after_cut(struct from_worker *w, const struct lifecycle_channel *c)
{
    struct instant_source *s = &w->source;
    if (w->cut_us != c->cut_us && !s->ops->is_cut(s)) {
        w->cut_us = c->cut_us;
        ring_trim(&s->ring, s->key);
    }
}

/* The pictures of a rendition that returns arrive before the view shows it. */
static bool is_dropped(const struct from_worker *w, const struct lifecycle_channel *c)
{
    const struct lifecycle_rendition *r = lifecycle_rendition_by_id(c, w->rendition);
    return r != NULL && edge_rendition_stale(c, r) &&
           instant_source_is_silent(&w->source, SILENT_MS, instant_source_now_ms(&w->source));
}

static void poll_link(struct instant_source *s)
{
    struct from_worker *w = container_of(s, struct from_worker, source);
    const struct lifecycle_channel *c = channel_of(w);
    if (c == NULL) {
        return;
    }
    trim_after_cut(w, c);
    s->is_dropped = is_dropped(w, c);
    if (w->epoch != c->worker_epoch || instant_source_now_ms(s) - w->heard_ms > SILENT_MS) {
        hang_up(w);
    }
    if (s->demand == INSTANT_FOR_STRANGERS) {
        hang_up(w);
        instant_cues_clear(&s->cues); /* they would miss cuts and divisions */
        w->version = 0;
        return;
    }
    if (w->version != c->version && instant_cues_read(&s->cues, s->node->views, c)) {
        s->changed(s);
    }
    w->version = c->version;
    w->epoch = c->worker_epoch;
    if (w->rendition != 0) {
        edge_demand_audience(&w->reported_ns, s->node, c);
    }
    const struct config_node *worker =
        w->dial == NULL && w->link == NULL ? node_named(s->node, c->worker_node) : NULL;
    if (worker != NULL) {
        dial(w, worker);
    }
}

static enum instant_state state(const struct instant_source *s)
{
    return channel_of((const struct from_worker *)s) != NULL ? INSTANT_LIVE : INSTANT_ENDED;
}

static bool is_cut(const struct instant_source *s)
{
    const struct from_worker *w = (const struct from_worker *)s;
    const struct lifecycle_channel *c = channel_of(w);
    const struct lifecycle_rendition *r =
        c != NULL ? lifecycle_rendition_by_id(c, w->rendition) : NULL;
    return r != NULL && c->cut_us != 0 && r->end_us <= c->cut_us;
}

static void destroy(struct instant_source *s)
{
    struct from_worker *w = container_of(s, struct from_worker, source);
    hang_up(w);
    instant_source_close(s);
    bytes_close(&w->in);
    free(w);
}

struct instant_source *instant_from_worker(struct node *node, const struct edge_path *path)
{
    static const struct instant_source_ops ops = {poll_link, state, is_cut, destroy};
    const struct lifecycle_channel *c = published_live(node, path->channel);
    bool is_sound = instant_is_sound(path->rendition);
    if (c == NULL || !(is_sound || rendition_has_video(path->rendition))) {
        return NULL;
    }
    if (is_sound && views_rules(node->views, VIEW_LIFECYCLE, c->partition) < VIEW_RULES_10) {
        return NULL; /* the worker may be too old to make it */
    }
    const struct lifecycle_rendition *r =
        is_sound ? lifecycle_rendition_by_id(c, 0) : lifecycle_rendition_find(c, path->rendition);
    struct from_worker *w = r != NULL ? malloc(sizeof(*w)) : NULL;
    if (w == NULL) {
        return NULL;
    }
    *w = (struct from_worker){.source = {.ops = &ops, .node = node, .is_from_worker = true},
                              .broadcast = c->first_broadcast,
                              .rendition = r->id};
    instant_source_init(&w->source, path);
    bytes_init(&w->in, INSTANT_RING_BYTES);
    return &w->source;
}
