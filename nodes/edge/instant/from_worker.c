/* A home's source: a link to the channel's worker. It follows the view to each new worker. */
#include <stdlib.h>

#include "base/crc32c.h"
#include "media/package/rendition.h"
#include "nodes/edge/edge.h"
#include "nodes/edge/instant/source.h"
#include "nodes/services/journal/published.h"
#include "nodes/services/video/chunk_link.h"

struct from_worker {
    struct instant_source source;
    uint64_t broadcast;
    uint32_t rendition; /* in the view; that of the source for its sound alone */
    int64_t cut_us;     /* the channel's, when the ring was last trimmed for a cut */
    uint64_t version;   /* the channel's, when its cues were last read */
    uint64_t reported_ns;
    struct chunk_link link;
};

/* Older relays and nodes take the sound's own number for a failure of their hop. */
static void renumber_sound(const struct wire_frame *frame, uint8_t *bytes)
{
    const size_t n_crc = sizeof(uint32_t);
    if (frame->len > 0 && bytes[WIRE_HEADER_SIZE] == WIRE_SOUND_CHUNKS) {
        bytes[WIRE_HEADER_SIZE] = 0;
        store_le32(bytes, crc32c(0, bytes + n_crc, frame->size - n_crc));
    }
}

static int on_frame(void *data, const struct wire_frame *frame, uint8_t *bytes)
{
    struct from_worker *w = data;
    renumber_sound(frame, bytes);
    return instant_source_take(&w->source, frame, bytes, w->link.heard_ms);
}

static void on_received(void *data)
{
    struct from_worker *w = data;
    w->source.changed(&w->source);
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
           instant_source_is_silent(&w->source, CHUNK_LINK_SILENT_MS,
                                    instant_source_now_ms(&w->source));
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
    if (s->demand == INSTANT_FOR_STRANGERS) {
        chunk_link_hang_up(&w->link);
        instant_cues_clear(&s->cues); /* they would miss cuts and divisions */
        w->version = 0;
        return;
    }
    if (w->version != c->version && instant_cues_read(&s->cues, s->node->views, c)) {
        s->changed(s);
    }
    w->version = c->version;
    if (w->rendition != 0) {
        edge_demand_audience(&w->reported_ns, s->node, c);
    }
    if (chunk_link_poll(&w->link, c)) {
        instant_source_relink(s);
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
    chunk_link_close(&w->link);
    instant_source_close(s);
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
    const struct chunk_link_options link = {.node = node,
                                            .rendition = is_sound ? WIRE_SOUND_CHUNKS : r->id,
                                            .frame_bytes_max = INSTANT_RING_BYTES,
                                            .frame = on_frame,
                                            .received = on_received,
                                            .data = w};
    chunk_link_init(&w->link, &link);
    return &w->source;
}
