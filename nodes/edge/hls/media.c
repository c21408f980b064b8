/* Init segments, segments, parts, thumbnails: from memory at once, else from the store or another
 * node. An answer waiting for the store keeps no reference to the role, so it may complete after
 * the role has stopped. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/crc32c.h"
#include "media/package/cmaf.h"
#include "media/package/rendition.h"
#include "nodes/edge/edge.h"
#include "nodes/edge/hls/demand.h"
#include "nodes/edge/hls/derived.h"
#include "nodes/edge/hls/live_audio.h"
#include "nodes/edge/hls/reload.h"
#include "nodes/edge/hls/text.h"
#include "nodes/services/journal/published.h"
#include "nodes/services/pictures/response.h"
#include "nodes/services/video/reading.h"
#include "nodes/services/video/thumbnail.h"
#include "views/ladder/ladder.h"

#define MP4  "video/mp4"
#define VTT  "text/vtt; charset=utf-8"
#define JPEG "image/jpeg"
/* Players that are further behind watch a recording. */
#define LIVE_WITHIN_MS 30000

struct answer {
    struct http_exchange *ex;
    const char *type, *headers;
    uint64_t tag;
    int64_t append_ms;  /* of its segment; 0: it has none */
    bool is_unrecorded; /* only memory has it, while live playlists list it */
};

static void send_body(struct http_exchange *ex, const char *type, const char *headers, uint64_t tag,
                      struct http_body *body)
{
    if (edge_path_is_split(http_path(ex))) {
        struct http_body *shared = body;
        body = http_body_copy(shared->data, shared->len);
        http_body_unref(shared);
        if (body == NULL) {
            edge_fail(ex, WEIR_ENOMEM, "media");
            return;
        }
        cmaf_hide_sound(body->data, body->len);
    }
    const struct http_entity entity = {
        .body = body, .content_type = type, .headers = headers, .tag = tag};
    http_respond_entity(ex, &entity);
}

/* For bytes whose size and CRC are in the log: the tag needs no read. */
static uint64_t tag_of(uint32_t crc32c, uint64_t size)
{
    return (uint64_t)crc32c << 32 | (uint32_t)size;
}

static void refuse_unrecorded(struct http_exchange *ex)
{
    edge_error(ex, 404, "this video was not recorded\n");
}

static void on_read(void *data, int status, struct http_body *body)
{
    struct answer *a = data;
    if (status == 0) {
        send_body(a->ex, a->type, a->headers, a->tag, http_body_ref(body));
    } else if (a->is_unrecorded) {
        refuse_unrecorded(a->ex);
    } else {
        edge_fail(a->ex, status, "media");
    }
    free(a);
}

/* `append_ms`: of the segment; 0: there is none. */
static bool is_live(const struct edge *e, const struct edge_path *path, int64_t append_ms)
{
    const struct lifecycle_channel *c = published_live(e->node, path->channel);
    if (c == NULL) {
        return false;
    }
    if (path->target == EDGE_INIT) {
        return path->broadcast == c->broadcast.id;
    }
    return append_ms != 0 && lifecycle_active_ms(c) - append_ms < LIVE_WITHIN_MS;
}

/* `segment`: NULL, or what to read unless `o` is all of it and in memory. */
static void send_stored(struct edge *e, struct answer answer, const struct lifecycle_object *o,
                        const struct lifecycle_segment *segment)
{
    bool whole = segment == NULL || segment->n_extents == 1;
    struct http_body *body =
        whole ? store_cached(e->node->store, o->name, o->position, o->size) : NULL;
    answer.tag = o->has_crc ? tag_of(o->crc32c, o->size) : 0;
    metric_add(e->media, 1);
    if (body != NULL) {
        send_body(answer.ex, answer.type, answer.headers, answer.tag, body);
        return;
    }
    struct answer *a = malloc(sizeof(*a));
    struct edge_path path;
    const char *channel = edge_path_parse(http_path(answer.ex), &path) ? path.channel : NULL;
    const struct reader reader = {.node = e->node,
                                  .cb = on_read,
                                  .data = a,
                                  .channel = channel,
                                  .is_unrecorded = answer.is_unrecorded,
                                  .is_live =
                                      channel != NULL && is_live(e, &path, answer.append_ms)};
    int rc = a == NULL         ? WEIR_ENOMEM
             : segment != NULL ? reading_segment(&reader, segment, NULL)
                               : reading_object(&reader, o);
    if (rc != 0) {
        free(a);
        edge_fail(answer.ex, rc, "media");
    } else {
        *a = answer;
    }
}

static void send_object(struct edge *e, struct http_exchange *ex, const struct lifecycle_object *o,
                        const char *type, const char *headers)
{
    send_stored(e, (struct answer){.ex = ex, .type = type, .headers = headers}, o, NULL);
}

static void send_part(struct edge *e, struct http_exchange *ex,
                      const struct lifecycle_segment *segment, unsigned part, const char *headers)
{
    struct lifecycle_object object;
    lifecycle_part_object(segment, part, &object);
    send_stored(
        e,
        (struct answer){ex, MP4, headers, 0, segment->append_ms, segment->unrecorded != GAP_NONE},
        &object, NULL);
}

static bool refuse_removed(struct http_exchange *ex, const struct lifecycle_segment *segment)
{
    if (segment->removed) {
        edge_error(ex, 410, "this video has been removed\n");
    }
    return segment->removed;
}

void edge_media_send_part(struct edge *e, struct http_exchange *ex,
                          const struct lifecycle_segment *segment, unsigned part)
{
    if (refuse_removed(ex, segment)) {
        return;
    }
    const struct lifecycle_part *p = &segment->parts[part];
    const struct lifecycle_extent *x = &segment->extents[p->extent];
    struct http_body *body = store_cached(e->node->store, x->object, p->position, p->size);
    if (body != NULL) {
        metric_add(e->media, 1);
        send_body(ex, MP4, EDGE_IMMUTABLE EDGE_CORS, tag_of(p->crc32c, p->size), body);
        return;
    }
    send_part(e, ex, segment, part, EDGE_IMMUTABLE EDGE_CORS);
}

void edge_media_send_part_briefly(struct edge *e, struct http_exchange *ex,
                                  const struct lifecycle_segment *segment, unsigned part)
{
    if (!refuse_removed(ex, segment)) {
        send_part(e, ex, segment, part, "Cache-Control: public, max-age=1\r\n" EDGE_CORS);
    }
}

/* --- Choosing the rendition --- */

void edge_media_folder(char ret_folder[EDGE_FOLDER_SIZE], const char *up, uint64_t broadcast,
                       const char *rendition, enum edge_form form)
{
    (void)snprintf(ret_folder, EDGE_FOLDER_SIZE, "%s%016" PRIx64 "/%s%s/", up, broadcast, rendition,
                   edge_form_suffix(edge_form_of_media(form)));
}

struct wanted {
    struct edge *e;
    struct http_exchange *ex;
    const struct edge_path *path;
    uint32_t id;
};

/* False: it was answered. */
static bool resolve(struct wanted *w)
{
    const struct edge_path *path = w->path;
    const struct lifecycle_channel *c = published_live(w->e->node, path->channel);
    const struct lifecycle_rendition *r = NULL;
    struct lifecycle_rendition stored;
    if (c != NULL && c->broadcast.id == path->broadcast) {
        r = lifecycle_rendition_find(c, path->rendition);
    } else {
        int rc = edge_vod_rendition(w->e, path, path->broadcast, &stored);
        if (rc != 0 && rc != WEIR_ENOTFOUND) {
            edge_fail(w->ex, rc, "rendition");
            return false;
        }
        r = rc == 0 ? &stored : NULL;
        if (r != NULL && (r->has_paused || ladder_is_added(r->name))) {
            edge_demand_ladder(w->e, w->ex, path);
        }
    }
    if (r == NULL) {
        edge_error(w->ex, 404, "no such rendition\n");
        return false;
    }
    if (path->target != EDGE_INIT && live_audio_has_expired(w->e, path, r)) {
        edge_error(w->ex, 410, "this audio track was only for live viewers\n");
        return false;
    }
    w->id = r->id;
    return true;
}

void edge_media_init(struct edge *e, struct http_exchange *ex, const struct edge_path *path)
{
    struct wanted w = {.e = e, .ex = ex, .path = path};
    struct lifecycle_object object;
    if (!resolve(&w)) {
        return;
    }
    int rc =
        published_init(e->node, path->channel, path->broadcast, w.id, (uint32_t)path->msn, &object);
    if (rc != 0) {
        edge_fail(ex, rc, "init segment");
    } else if (edge_is_derived(path)) {
        edge_derived_init(e, ex, path, &object, is_live(e, path, 0));
    } else {
        send_object(e, ex, &object, MP4, EDGE_IMMUTABLE EDGE_CORS);
    }
}

/* --- Segments --- */

/* Combining those of the parts takes microseconds, so the result is kept. */
static uint32_t checksum_of(const struct wanted *w, const struct lifecycle_segment *s)
{
    const uint64_t broadcast = w->path->broadcast;
    struct edge_checksum *c =
        &w->e->checksums[(broadcast + 37ull * w->id + s->msn) % EDGE_CHECKSUMS];
    if (c->broadcast == broadcast && c->rendition == w->id && c->msn == s->msn &&
        c->size == s->size) {
        return c->crc32c;
    }
    *c = (struct edge_checksum){
        .broadcast = broadcast, .msn = s->msn, .size = s->size, .rendition = w->id};
    for (unsigned i = 0; i < s->n_parts; i++) {
        c->crc32c = crc32c_combine(c->crc32c, s->parts[i].crc32c, s->parts[i].size);
    }
    return c->crc32c;
}

static int send_segment(void *data, const struct lifecycle_segment *s)
{
    const struct wanted *w = data;
    struct lifecycle_object all;
    bool text = rendition_of(w->path->rendition).kind == RENDITION_CAPTIONS;
    if (!s->complete) {
        edge_error(w->ex, 404, "segment %" PRIu64 " is not complete yet\n", s->msn);
    } else if (s->unrecorded == GAP_LOST && !s->removed) {
        refuse_unrecorded(w->ex); /* a cache may have it with more parts */
    } else if (refuse_removed(w->ex, s)) {
        return 0;
    } else if (edge_is_derived(w->path)) {
        edge_derived_segment(w->e, w->ex, w->path, w->id, s, is_live(w->e, w->path, s->append_ms));
    } else {
        lifecycle_part_object(s, 0, &all);
        all.crc32c = checksum_of(w, s);
        all.size = s->size;
        send_stored(w->e,
                    (struct answer){w->ex, text ? VTT : MP4, EDGE_IMMUTABLE EDGE_CORS, 0,
                                    s->append_ms, s->unrecorded != GAP_NONE},
                    &all, s);
    }
    return 0;
}

void edge_media_segment(struct edge *e, struct http_exchange *ex, const struct edge_path *path)
{
    if (rendition_language(path->rendition) != NULL) {
        edge_text_segment(e, ex, path);
        return;
    }
    struct wanted w = {.e = e, .ex = ex, .path = path};
    int rc =
        resolve(&w) ? edge_published_segment(e->node, path, w.id, path->msn, send_segment, &w) : 0;
    if (rc != 0) {
        edge_fail(ex, rc, "segment");
    }
}

/* 1: sent; 0: the segment has no such part (yet). */
static int send_if_there(void *data, const struct lifecycle_segment *s)
{
    struct wanted *w = data;
    if (w->path->part >= s->n_parts) {
        return 0;
    }
    edge_media_send_part(w->e, w->ex, s, w->path->part);
    return 1;
}

void edge_media_part(struct edge *e, struct http_exchange *ex, const struct edge_path *path)
{
    struct wanted w = {.e = e, .ex = ex, .path = path};
    if (!resolve(&w)) {
        return;
    }
    int rc = edge_published_segment(e->node, path, w.id, path->msn, send_if_there, &w);
    if (rc == 0 || rc == WEIR_ENOTFOUND) {
        edge_live_part(e, ex, path);
    } else if (rc < 0) {
        edge_fail(ex, rc, "part");
    }
}

#define THUMBNAIL_HEADERS "Cache-Control: public, max-age=5\r\n" EDGE_CORS

static void send_newest_frame(struct edge *e, struct http_exchange *ex,
                              const struct lifecycle_channel *c)
{
    struct lifecycle_broadcast b = c->broadcast;
    if (b.thumbnail.object.size == 0) {
        uint64_t earlier = edge_vod_before_division(e, c->name, b.id);
        (void)lifecycle_broadcast(e->node->views, c->name, earlier, &b);
    }
    if (b.thumbnail.object.size == 0) {
        edge_error(ex, 404, "no thumbnail yet\n");
        return;
    }
    send_object(e, ex, &b.thumbnail.object, JPEG, THUMBNAIL_HEADERS);
}

static void send_chosen_thumbnail(struct edge *e, struct http_exchange *ex,
                                  const struct edge_path *path)
{
    struct lifecycle_broadcast b;
    struct thumbnail t;
    int rc = lifecycle_broadcast(e->node->views, path->channel, path->broadcast, &b);
    if (rc != 0) {
        edge_fail(ex, rc, "broadcast");
        return;
    }
    rc = thumbnail_find(e->node->views, path->channel, b.id, &t);
    if (rc == WEIR_ENOTFOUND) {
        edge_error(ex, 404, "no thumbnail yet\n");
    } else if (rc != 0) {
        edge_fail(ex, rc, "thumbnail");
    } else if (t.is_image) {
        const struct http_entity entity = {.content_type = "image/webp",
                                           .headers = THUMBNAIL_HEADERS};
        picture_respond(e->node->pictures, ex, &t.image, entity);
    } else {
        send_object(e, ex, &t.frame, JPEG, THUMBNAIL_HEADERS);
    }
}

void edge_media_thumb(struct edge *e, struct http_exchange *ex, const struct edge_path *path)
{
    const struct lifecycle_channel *c = lifecycle_live(e->node->views, path->channel);
    if (c != NULL && (path->target == EDGE_THUMB || path->broadcast == c->broadcast.id) &&
        edge_is_demand(e, ex, path)) {
        edge_live_see_thumbnail(e, published_live(e->node, c->name));
    }
    if (path->target != EDGE_THUMB) {
        send_chosen_thumbnail(e, ex, path);
    } else if (c == NULL) {
        edge_error(ex, 404, "%s is not live\n", path->channel);
    } else {
        send_newest_frame(e, ex, c);
    }
}

void edge_media_preview(struct edge *e, struct http_exchange *ex, const struct edge_path *path)
{
    struct recording r;
    struct lifecycle_object picture;
    int rc = recording_open_listed(e->node->views, path->channel, path->broadcast, &r);
    rc = rc == 0 ? recording_picture(&r, (int64_t)path->msn * 1000, &picture) : rc;
    recording_close(&r);
    if (rc != 0) {
        edge_fail(ex, rc, "preview");
    } else {
        send_object(e, ex, &picture, JPEG, EDGE_REVOCABLE EDGE_CORS);
    }
}
