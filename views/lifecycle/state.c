#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "views/lifecycle/formats.h"
#include "views/recording/priv.h"
#include "views/text.h"

#define VERSION     1
#define FROM_CAMERA 0x80U /* in the byte of the origin */

enum {
    START_DISCONTINUITY = 1,
    START_SKIPS = 2,
    START_JOINS = 4,
    START_SESSION_JOINS = 8,
    START_FORMATS = 16
};
enum { PART_INDEPENDENT = 1, PART_PENDING = 2 };

/* --- Memory --- */

struct lifecycle_channel *lifecycle_find(struct lifecycle_state *state, uint32_t partition,
                                         const char *channel)
{
    MAP_FIND(it, &state->live, map_hash_text(channel))
    {
        struct lifecycle_channel *c = container_of(it, struct lifecycle_channel, link);
        if (c->partition == partition && strcmp(c->name, channel) == 0) {
            return c;
        }
    }
    return NULL;
}

struct lifecycle_channel *lifecycle_channel_new(struct lifecycle_state *state, const char *name,
                                                uint32_t partition)
{
    struct lifecycle_channel *c = calloc(1, sizeof(*c));
    if (c == NULL) {
        return NULL;
    }
    text_copy(c->name, sizeof(c->name), name);
    c->partition = partition;
    /* Playlists are kept by version, so a channel that is loaded again must repeat none. */
    c->version = views_resets(state->views, VIEW_LIFECYCLE) << 32;
    c->worker_epoch = LIFECYCLE_NO_EPOCH;
    map_add(&state->live, &c->link, map_hash_text(name));
    return c;
}

void lifecycle_channel_close(struct lifecycle_channel *c)
{
    for (unsigned i = 0; i < c->n_renditions; i++) {
        struct lifecycle_rendition *r = c->renditions[i];
        for (unsigned s = 0; s < r->n_segments; s++) {
            lifecycle_segment_free(r->segments[s]);
        }
        free(r);
    }
}

void lifecycle_channel_free(struct lifecycle_state *state, struct lifecycle_channel *c)
{
    map_remove(&state->live, &c->link);
    lifecycle_channel_close(c);
    free(c);
}

struct lifecycle_rendition *lifecycle_rendition_new(struct lifecycle_channel *c, uint32_t id)
{
    assert(c->n_renditions < LIFECYCLE_RENDITIONS_MAX);
    struct lifecycle_rendition *r = calloc(1, sizeof(*r));
    if (r == NULL) {
        return NULL;
    }
    r->id = id;
    r->worker_epoch = LIFECYCLE_NO_EPOCH;
    r->session_epoch = LIFECYCLE_NO_EPOCH;
    unsigned at = c->n_renditions++;
    for (; at > 0 && c->renditions[at - 1]->id > id; at--) {
        c->renditions[at] = c->renditions[at - 1];
    }
    c->renditions[at] = r;
    return r;
}

struct lifecycle_segment *lifecycle_segment_new(void)
{
    return calloc(1, sizeof(struct lifecycle_segment));
}

void lifecycle_segment_free(struct lifecycle_segment *s)
{
    if (s == NULL || s->is_borrowed) {
        return;
    }
    for (unsigned i = 0; i < s->n_extents; i++) {
        free(s->extents[i].text);
    }
    free(s->extents);
    free(s->parts);
    free(s);
}

void lifecycle_ring_push(struct lifecycle_rendition *r, struct lifecycle_segment *s)
{
    if (r->n_segments == LIFECYCLE_RING_SEGMENTS) {
        lifecycle_segment_free(r->segments[0]);
        r->n_segments--;
        memmove(r->segments, r->segments + 1, r->n_segments * sizeof(struct lifecycle_segment *));
    }
    r->segments[r->n_segments++] = s;
}

struct lifecycle_segment *lifecycle_newest(const struct lifecycle_rendition *r)
{
    return r->n_segments == 0 ? NULL : r->segments[r->n_segments - 1];
}

/* Grows an array by doubling: it is full exactly when its count is a power of two. */
static void *grow(void *array, unsigned n, size_t size)
{
    bool full = (n & (n - 1)) == 0;
    return full ? realloc(array, (n == 0 ? 1 : 2 * (size_t)n) * size) : array;
}

static bool extent_is(const struct lifecycle_extent *e, const char *object,
                      const char *const *nodes, unsigned n_nodes)
{
    bool same = e->n_nodes == n_nodes && strcmp(e->object, object) == 0;
    for (unsigned i = 0; same && i < n_nodes; i++) {
        same = strcmp(e->nodes[i], nodes[i]) == 0;
    }
    return same;
}

static int extent_add(struct lifecycle_segment *s, const char *object, const char *const *nodes,
                      unsigned n_nodes)
{
    size_t size = strlen(object) + 1;
    for (unsigned i = 0; i < n_nodes; i++) {
        size += strlen(nodes[i]) + 1;
    }
    struct lifecycle_extent *extents = grow(s->extents, s->n_extents, sizeof(*extents));
    if (extents == NULL) {
        return WEIR_ENOMEM;
    }
    s->extents = extents;
    char *text = malloc(size);
    if (text == NULL) {
        return WEIR_ENOMEM;
    }
    struct lifecycle_extent *e = &extents[s->n_extents++];
    *e = (struct lifecycle_extent){.n_nodes = n_nodes, .object = text, .text = text};
    memcpy(text, object, strlen(object) + 1);
    text += strlen(object) + 1;
    for (unsigned i = 0; i < n_nodes; i++) {
        memcpy(text, nodes[i], strlen(nodes[i]) + 1);
        e->nodes[i] = text;
        text += strlen(nodes[i]) + 1;
    }
    return 0;
}

int lifecycle_segment_add(struct lifecycle_segment *s, const struct lifecycle_part *part,
                          const char *object, const char *const *nodes, unsigned n_nodes)
{
    struct lifecycle_part *parts = grow(s->parts, s->n_parts, sizeof(*parts));
    if (parts == NULL) {
        return WEIR_ENOMEM;
    }
    s->parts = parts;
    if (s->n_extents == 0 || !extent_is(&s->extents[s->n_extents - 1], object, nodes, n_nodes)) {
        int rc = extent_add(s, object, nodes, n_nodes);
        if (rc != 0) {
            return rc;
        }
    }
    parts[s->n_parts] = *part;
    parts[s->n_parts++].extent = s->n_extents - 1;
    s->duration_us += part->duration_us;
    s->size += part->size;
    return 0;
}

int lifecycle_segment_set_nodes(struct lifecycle_segment *s, unsigned part,
                                const char *const *nodes, unsigned n_nodes)
{
    struct lifecycle_segment *other = lifecycle_segment_new();
    int rc = other != NULL ? 0 : WEIR_ENOMEM;
    for (unsigned i = 0; rc == 0 && i < s->n_parts; i++) {
        const struct lifecycle_extent *e = &s->extents[s->parts[i].extent];
        rc = lifecycle_segment_add(other, &s->parts[i], e->object, i == part ? nodes : e->nodes,
                                   i == part ? n_nodes : e->n_nodes);
    }
    if (rc == 0) {
        const struct lifecycle_segment before = *s;
        s->parts = other->parts;
        s->extents = other->extents;
        s->n_extents = other->n_extents;
        *other = before;
    }
    lifecycle_segment_free(other);
    return rc;
}

/* --- Stored values --- */

static void value_begin(struct bytes *b)
{
    bytes_init(b, LIFECYCLE_VALUE_MAX);
    bytes_put_u8(b, VERSION);
}

static void value_open(struct cursor *c, const uint8_t *value, size_t len)
{
    cursor_init(c, value, len);
    if (cursor_u8(c) != VERSION) {
        c->failed = true;
    }
}

static int value_close(const struct cursor *c)
{
    return cursor_ok(c) && cursor_left(c) == 0 ? 0 : WEIR_ECORRUPT;
}

int lifecycle_put_channel(struct fold_txn *txn, const struct lifecycle_channel *c)
{
    struct bytes b;
    value_begin(&b);
    bytes_put_be64(&b, c->broadcast.id);
    bytes_put_be64(&b, (uint64_t)c->session_epoch);
    bytes_put_be64(&b, (uint64_t)c->session_ms);
    text_put(&b, c->session_node);
    text_put(&b, c->encoder);
    bytes_put_be64(&b, (uint64_t)c->worker_epoch);
    bytes_put_be64(&b, (uint64_t)c->worker_ms);
    text_put(&b, c->worker_node);
    if (c->first_broadcast != c->broadcast.id || c->show != c->first_broadcast) {
        bytes_put_be64(&b, c->first_broadcast);
        bytes_put_be64(&b, (uint64_t)c->since_ms);
    }
    if (c->show != c->first_broadcast) {
        bytes_put_be64(&b, c->show);
    }
    return view_put_bytes(txn, KEY(broadcast_sessions, c->name), &b);
}

static int decode_channel(const uint8_t *value, size_t len, struct lifecycle_channel *ret)
{
    struct cursor c;
    value_open(&c, value, len);
    ret->broadcast.id = cursor_be64(&c);
    ret->session_epoch = (int64_t)cursor_be64(&c);
    ret->session_ms = (int64_t)cursor_be64(&c);
    text_take(&c, ret->session_node, sizeof(ret->session_node));
    text_take(&c, ret->encoder, sizeof(ret->encoder));
    ret->worker_epoch = (int64_t)cursor_be64(&c);
    ret->worker_ms = (int64_t)cursor_be64(&c);
    text_take(&c, ret->worker_node, sizeof(ret->worker_node));
    ret->first_broadcast = ret->broadcast.id;
    if (cursor_left(&c) > 0) {
        ret->first_broadcast = cursor_be64(&c);
        ret->since_ms = (int64_t)cursor_be64(&c);
    }
    ret->show = cursor_left(&c) > 0 ? cursor_be64(&c) : ret->first_broadcast;
    return value_close(&c);
}

static void put_nodes(struct bytes *b, unsigned n, const char *const *nodes)
{
    bytes_put_u8(b, (uint8_t)n);
    for (unsigned i = 0; i < n; i++) {
        text_put(b, nodes[i]);
    }
}

static void put_object(struct bytes *b, const struct lifecycle_object *o)
{
    const char *nodes[LIFECYCLE_NODES_MAX];
    for (unsigned i = 0; i < o->n_nodes; i++) {
        nodes[i] = o->nodes[i];
    }
    text_put(b, o->name);
    bytes_put_be64(b, o->position);
    bytes_put_be64(b, o->size);
    bytes_put_u8(b, o->has_crc);
    bytes_put_be32(b, o->crc32c);
    put_nodes(b, o->n_nodes, nodes);
}

static void take_object(struct cursor *c, struct lifecycle_object *o)
{
    text_take(c, o->name, sizeof(o->name));
    o->position = cursor_be64(c);
    o->size = cursor_be64(c);
    o->has_crc = cursor_u8(c) != 0;
    o->crc32c = cursor_be32(c);
    o->n_nodes = cursor_u8(c);
    if (o->n_nodes > LIFECYCLE_NODES_MAX) {
        c->failed = true;
        o->n_nodes = 0;
    }
    for (unsigned i = 0; i < o->n_nodes; i++) {
        text_take(c, o->nodes[i], sizeof(o->nodes[i]));
    }
}

int lifecycle_put_broadcast(struct fold_txn *txn, const char *channel,
                            const struct lifecycle_broadcast *v)
{
    struct bytes b;
    value_begin(&b);
    bytes_put_be64(&b, v->id);
    bytes_put_be64(&b, (uint64_t)v->started_ms);
    bytes_put_be64(&b, (uint64_t)v->ended_ms);
    bytes_put_be64(&b, (uint64_t)v->start_offset);
    bytes_put_be64(&b, (uint64_t)v->duration_us);
    text_put(&b, v->reason);
    bytes_put_be32(&b, v->thumbnail.width);
    bytes_put_be32(&b, v->thumbnail.height);
    bytes_put_be64(&b, v->thumbnail.msn);
    put_object(&b, &v->thumbnail.object);
    const uint8_t input = (uint8_t)(v->origin | (v->is_camera ? FROM_CAMERA : 0));
    bool continues = v->since_ms != v->started_ms || input != ORIGIN_LIVE;
    if (v->trash.offset != 0 || continues) {
        bytes_put_be64(&b, (uint64_t)v->trash.offset);
        bytes_put_be64(&b, (uint64_t)v->trash.since_ms);
        bytes_put_be64(&b, (uint64_t)v->trash.until_ms);
        bytes_put_u8(&b, v->trash.by_staff);
        text_put(&b, v->trash.by);
    }
    if (continues) {
        bytes_put_be64(&b, (uint64_t)v->since_ms);
    }
    if (input != ORIGIN_LIVE) {
        bytes_put_u8(&b, input);
    }
    return view_put_bytes(txn, KEY(broadcast_summaries, channel, v->id), &b);
}

int lifecycle_decode_broadcast(const uint8_t *value, size_t len, struct lifecycle_broadcast *ret)
{
    struct cursor c;
    memset(ret, 0, sizeof(*ret));
    value_open(&c, value, len);
    ret->id = cursor_be64(&c);
    ret->started_ms = (int64_t)cursor_be64(&c);
    ret->ended_ms = (int64_t)cursor_be64(&c);
    ret->start_offset = (int64_t)cursor_be64(&c);
    ret->duration_us = (int64_t)cursor_be64(&c);
    text_take(&c, ret->reason, sizeof(ret->reason));
    ret->thumbnail.width = cursor_be32(&c);
    ret->thumbnail.height = cursor_be32(&c);
    ret->thumbnail.msn = cursor_be64(&c);
    take_object(&c, &ret->thumbnail.object);
    if (cursor_left(&c) > 0) {
        ret->trash.offset = (int64_t)cursor_be64(&c);
        ret->trash.since_ms = (int64_t)cursor_be64(&c);
        ret->trash.until_ms = (int64_t)cursor_be64(&c);
        ret->trash.by_staff = cursor_u8(&c) != 0;
        text_take(&c, ret->trash.by, sizeof(ret->trash.by));
    }
    ret->since_ms = cursor_left(&c) > 0 ? (int64_t)cursor_be64(&c) : ret->started_ms;
    const unsigned input = cursor_left(&c) > 0 ? cursor_u8(&c) : ORIGIN_LIVE;
    ret->origin = (enum lifecycle_origin)(input & ~FROM_CAMERA);
    ret->is_camera = (input & FROM_CAMERA) != 0;
    c.failed = c.failed || ret->origin >= LIFECYCLE_ORIGINS;
    return value_close(&c);
}

/* A rendition is written when it starts or a segment changes its summary; other changes by parts
 * are in its newest segment. */
int lifecycle_put_rendition(struct fold_txn *txn, const struct lifecycle_channel *c,
                            const struct lifecycle_rendition *r)
{
    struct bytes b;
    value_begin(&b);
    bytes_put_u8(&b, (uint8_t)r->id);
    text_put(&b, r->name);
    text_put(&b, r->codecs);
    bytes_put_be32(&b, r->width);
    bytes_put_be32(&b, r->height);
    bytes_put_be32(&b, r->frame_rate_milli);
    bytes_put_be32(&b, r->bandwidth);
    bytes_put_be32(&b, r->part_target_ms);
    bytes_put_be32(&b, r->target_duration_ms);
    bytes_put_be32(&b, r->init);
    text_put(&b, r->init_object);
    bytes_put_be64(&b, (uint64_t)r->worker_epoch);
    bytes_put_be64(&b, (uint64_t)r->session_epoch);
    bytes_put_be64(&b, r->start_msn);
    bytes_put_u8(&b,
                 (uint8_t)((r->start_discontinuity ? START_DISCONTINUITY : 0) |
                           (r->start_skips ? START_SKIPS : 0) | (r->start_joins ? START_JOINS : 0) |
                           (r->session_joins ? START_SESSION_JOINS : 0) |
                           (r->format_msn != 0 ? START_FORMATS : 0)));
    if (r->format_msn != 0) {
        formats_put(&b, r);
    }
    bytes_put_be64(&b, r->next_msn);
    bytes_put_be32(&b, r->peak_bandwidth);
    bytes_put_u8(&b, r->dependent);
    if (r->traits != 0 || r->has_paused) {
        bytes_put_u8(&b, r->traits);
    }
    if (r->has_paused) {
        bytes_put_u8(&b, r->is_paused);
    }
    return view_put_bytes(txn, KEY(broadcast_renditions, c->name, c->broadcast.id, r->id), &b);
}

int lifecycle_decode_rendition(const uint8_t *value, size_t len, struct lifecycle_rendition *ret)
{
    struct cursor c;
    value_open(&c, value, len);
    ret->id = cursor_u8(&c);
    text_take(&c, ret->name, sizeof(ret->name));
    text_take(&c, ret->codecs, sizeof(ret->codecs));
    ret->width = cursor_be32(&c);
    ret->height = cursor_be32(&c);
    ret->frame_rate_milli = cursor_be32(&c);
    ret->bandwidth = cursor_be32(&c);
    ret->part_target_ms = cursor_be32(&c);
    ret->target_duration_ms = cursor_be32(&c);
    ret->init = cursor_be32(&c);
    text_take(&c, ret->init_object, sizeof(ret->init_object));
    ret->worker_epoch = (int64_t)cursor_be64(&c);
    ret->session_epoch = (int64_t)cursor_be64(&c);
    ret->start_msn = cursor_be64(&c);
    const unsigned start = cursor_u8(&c);
    ret->start_discontinuity = (start & START_DISCONTINUITY) != 0;
    ret->start_skips = (start & START_SKIPS) != 0;
    ret->start_joins = (start & START_JOINS) != 0;
    ret->session_joins = (start & START_SESSION_JOINS) != 0;
    ret->format_msn = 0;
    if ((start & START_FORMATS) != 0) {
        formats_take(&c, ret);
    }
    ret->next_msn = cursor_be64(&c);
    ret->peak_bandwidth = cursor_be32(&c);
    ret->dependent = cursor_u8(&c) != 0;
    ret->traits = cursor_left(&c) > 0 ? cursor_u8(&c) : 0;
    ret->has_paused = cursor_left(&c) > 0;
    ret->is_paused = ret->has_paused && cursor_u8(&c) != 0;
    return value_close(&c);
}

int lifecycle_put_object(struct fold_txn *txn, const struct table_key *key,
                         const struct lifecycle_object *object)
{
    struct bytes b;
    value_begin(&b);
    put_object(&b, object);
    return view_put_bytes(txn, key, &b);
}

void lifecycle_encode_object(struct bytes *b, const struct lifecycle_object *object)
{
    bytes_put_u8(b, VERSION);
    put_object(b, object);
}

int lifecycle_decode_object(const uint8_t *value, size_t len, struct lifecycle_object *ret)
{
    struct cursor c;
    memset(ret, 0, sizeof(*ret));
    value_open(&c, value, len);
    take_object(&c, ret);
    return value_close(&c);
}

int lifecycle_read_object(struct fold_txn *txn, const struct table_key *key,
                          struct lifecycle_object *ret_object)
{
    struct cursor value;
    int rc = view_read(txn, key, &value);
    return rc == 0 ? lifecycle_decode_object(value.data, value.len, ret_object) : rc;
}

enum {
    SEGMENT_DISCONTINUITY = 1,
    SEGMENT_COMPLETE = 2,
    SEGMENT_ENDS_PAUSE = 4,
    SEGMENT_LATE_GAP = 8,
    SEGMENT_JOINS = 16,
    SEGMENT_HAS_ENDS = 32
};

void lifecycle_encode_segment(struct bytes *b, const struct lifecycle_segment *s)
{
    bytes_put_u8(b, VERSION);
    bytes_put_be64(b, (uint64_t)s->start_us);
    bytes_put_be64(b, (uint64_t)s->wall_ms);
    bytes_put_be64(b, (uint64_t)s->append_ms);
    bytes_put_be64(b, (uint64_t)s->us_before);
    bytes_put_be64(b, (uint64_t)s->bytes_before);
    bytes_put_be32(b, s->init);
    bytes_put_be32(b, s->discontinuities);
    bytes_put_u8(
        b,
        (uint8_t)((s->discontinuity ? SEGMENT_DISCONTINUITY : 0) |
                  (s->complete ? SEGMENT_COMPLETE : 0) | (s->ends_pause ? SEGMENT_ENDS_PAUSE : 0) |
                  (s->is_late_gap ? SEGMENT_LATE_GAP : 0) | (s->joins ? SEGMENT_JOINS : 0) |
                  (s->ends.init_crc32c != 0 ? SEGMENT_HAS_ENDS : 0)));
    if (s->ends.init_crc32c != 0) {
        bytes_put_be32(b, s->ends.init_crc32c);
        bytes_put_be32(b, (uint32_t)s->ends.video_ticks);
        bytes_put_be32(b, (uint32_t)s->ends.audio_ticks);
    }
    bytes_put_be16(b, (uint16_t)s->n_extents);
    for (unsigned i = 0; i < s->n_extents; i++) {
        text_put(b, s->extents[i].object);
        put_nodes(b, s->extents[i].n_nodes, s->extents[i].nodes);
    }
    bytes_put_be16(b, (uint16_t)s->n_parts);
    for (unsigned i = 0; i < s->n_parts; i++) {
        const struct lifecycle_part *p = &s->parts[i];
        bytes_put_be32(b, p->duration_us);
        bytes_put_be32(b, p->size);
        bytes_put_be32(b, p->crc32c);
        bytes_put_be64(b, p->position);
        bytes_put_be16(b, (uint16_t)p->extent);
        bytes_put_u8(b, (uint8_t)((p->independent ? PART_INDEPENDENT : 0) |
                                  (p->is_pending ? PART_PENDING : 0)));
    }
    if (s->unrecorded != GAP_NONE || s->waited_ms != 0) {
        bytes_put_u8(b, (uint8_t)s->unrecorded);
        bytes_put_be32(b, s->waited_ms);
    }
}

int lifecycle_put_segment(struct fold_txn *txn, const struct lifecycle_channel *c,
                          uint32_t rendition, const struct lifecycle_segment *s)
{
    struct bytes b;
    bytes_init(&b, LIFECYCLE_VALUE_MAX);
    lifecycle_encode_segment(&b, s);
    return view_put_bytes(txn, KEY(broadcast_segments, c->name, c->broadcast.id, rendition, s->msn),
                          &b);
}

struct extents {
    unsigned n;
    struct {
        const char *object, *nodes[LIFECYCLE_NODES_MAX];
        unsigned n_nodes;
    } e[LIFECYCLE_PARTS_MAX];
};

static void take_extents(struct cursor *c, struct extents *x)
{
    x->n = cursor_be16(c);
    c->failed = c->failed || x->n > LIFECYCLE_PARTS_MAX;
    for (unsigned i = 0; cursor_ok(c) && i < x->n; i++) {
        x->e[i].object = text_borrow(c);
        x->e[i].n_nodes = cursor_u8(c);
        c->failed = c->failed || x->e[i].n_nodes > LIFECYCLE_NODES_MAX;
        for (unsigned n = 0; cursor_ok(c) && n < x->e[i].n_nodes; n++) {
            x->e[i].nodes[n] = text_borrow(c);
        }
    }
}

static int take_parts(struct cursor *c, const struct extents *x, struct lifecycle_segment *s)
{
    unsigned n = cursor_be16(c);
    for (unsigned i = 0; i < n; i++) {
        struct lifecycle_part p = {0};
        p.duration_us = cursor_be32(c);
        p.size = cursor_be32(c);
        p.crc32c = cursor_be32(c);
        p.position = cursor_be64(c);
        unsigned extent = cursor_be16(c);
        const unsigned flags = cursor_u8(c);
        p.independent = (flags & PART_INDEPENDENT) != 0;
        p.is_pending = (flags & PART_PENDING) != 0;
        if (!cursor_ok(c) || extent >= x->n) {
            return WEIR_ECORRUPT;
        }
        /* NOLINTNEXTLINE(clang-analyzer-core.CallAndMessage): take_extents has set x->n extents */
        int rc = lifecycle_segment_add(s, &p, x->e[extent].object, x->e[extent].nodes,
                                       x->e[extent].n_nodes);
        if (rc != 0) {
            return rc;
        }
    }
    if (cursor_left(c) > 0) {
        s->unrecorded = (enum lifecycle_gap_reason)cursor_u8(c);
        s->waited_ms = cursor_be32(c);
    }
    return s->unrecorded < LIFECYCLE_GAP_REASONS ? value_close(c) : WEIR_ECORRUPT;
}

static int decode_segment(struct lifecycle_segment *s, const uint8_t *value, size_t len)
{
    struct cursor c;
    struct extents *x = malloc(sizeof(*x));
    if (x == NULL) {
        return WEIR_ENOMEM;
    }
    value_open(&c, value, len);
    s->start_us = (int64_t)cursor_be64(&c);
    s->wall_ms = (int64_t)cursor_be64(&c);
    s->append_ms = (int64_t)cursor_be64(&c);
    s->us_before = (int64_t)cursor_be64(&c);
    s->bytes_before = (int64_t)cursor_be64(&c);
    s->init = cursor_be32(&c);
    s->discontinuities = cursor_be32(&c);
    unsigned flags = cursor_u8(&c);
    s->discontinuity = (flags & SEGMENT_DISCONTINUITY) != 0;
    s->complete = (flags & SEGMENT_COMPLETE) != 0;
    s->ends_pause = (flags & SEGMENT_ENDS_PAUSE) != 0;
    s->is_late_gap = (flags & SEGMENT_LATE_GAP) != 0;
    s->joins = (flags & SEGMENT_JOINS) != 0;
    if ((flags & SEGMENT_HAS_ENDS) != 0) {
        s->ends.init_crc32c = cursor_be32(&c);
        s->ends.video_ticks = (int32_t)cursor_be32(&c);
        s->ends.audio_ticks = (int32_t)cursor_be32(&c);
    }
    take_extents(&c, x);
    int rc = cursor_ok(&c) ? take_parts(&c, x, s) : WEIR_ECORRUPT;
    free(x);
    return rc;
}

int lifecycle_decode_segment(uint64_t msn, const uint8_t *value, size_t len,
                             struct lifecycle_segment **ret)
{
    struct lifecycle_segment *s = lifecycle_segment_new();
    if (s == NULL) {
        return WEIR_ENOMEM;
    }
    s->msn = msn;
    int rc = decode_segment(s, value, len);
    if (rc != 0) {
        lifecycle_segment_free(s);
        return rc;
    }
    *ret = s;
    return 0;
}

int lifecycle_stored_segment(const struct stored_key *kv, struct lifecycle_segment **ret)
{
    return lifecycle_decode_segment((uint64_t)stored_number(kv, "msn"), kv->value, kv->value_len,
                                    ret);
}

/* --- Loading --- */

struct load {
    struct lifecycle_state *state;
    struct fold_txn *txn;
    uint32_t partition;
    struct lifecycle_channel *channel;
    struct lifecycle_rendition *rendition;
    bool only_newest; /* segment */
};

static void drop_partition(struct lifecycle_state *state, uint32_t partition)
{
    MAP_FOREACH(it, &state->live)
    {
        struct lifecycle_channel *c = container_of(it, struct lifecycle_channel, link);
        if (c->partition == partition) {
            lifecycle_channel_free(state, c);
        }
    }
}

void lifecycle_timeline_update(struct lifecycle_channel *c)
{
    c->end_us = 0;
    for (unsigned i = 0; i < c->n_renditions; i++) {
        struct lifecycle_rendition *r = c->renditions[i];
        const struct lifecycle_segment *s = lifecycle_newest(r);
        r->end_us = s == NULL ? 0 : s->start_us + (int64_t)s->duration_us;
        c->end_us = r->end_us > c->end_us ? r->end_us : c->end_us;
    }
}

/* Loads newest first; the caller reverses the order. */
static int load_segment(void *data, const struct stored_key *kv)
{
    struct load *l = data;
    struct lifecycle_rendition *r = l->rendition;
    int rc = lifecycle_stored_segment(kv, &r->segments[r->n_segments]);
    if (rc != 0) {
        return rc;
    }
    r->n_segments++;
    return l->only_newest || r->n_segments == LIFECYCLE_RING_SEGMENTS ? 1 : 0;
}

static void load_position(struct lifecycle_channel *c, struct lifecycle_rendition *r)
{
    for (unsigned i = 0; i < r->n_segments / 2; i++) {
        struct lifecycle_segment *s = r->segments[i];
        r->segments[i] = r->segments[r->n_segments - 1 - i];
        r->segments[r->n_segments - 1 - i] = s;
    }
    const struct lifecycle_segment *newest = lifecycle_newest(r);
    if (newest != NULL) {
        uint64_t next = newest->complete ? newest->msn + 1 : newest->msn;
        r->next_msn = next > r->next_msn ? next : r->next_msn;
        r->next_part = newest->complete ? 0 : newest->n_parts;
        c->part_ms = newest->append_ms > c->part_ms ? newest->append_ms : c->part_ms;
    }
}

static int load_rendition(void *data, const struct stored_key *kv)
{
    struct load *l = data;
    struct lifecycle_channel *c = l->channel;
    if (c->n_renditions == LIFECYCLE_RENDITIONS_MAX) {
        return WEIR_ECORRUPT;
    }
    l->rendition = lifecycle_rendition_new(c, (uint32_t)stored_number(kv, "rendition"));
    if (l->rendition == NULL) {
        return WEIR_ENOMEM;
    }
    int rc = lifecycle_decode_rendition(kv->value, kv->value_len, l->rendition);
    if (rc != 0) {
        return rc;
    }
    const struct view_range range = {
        KEY(broadcast_segments, c->name, c->broadcast.id, l->rendition->id), .reverse = true};
    rc = view_scan_range(l->txn, range, load_segment, l);
    if (rc == 0 && !l->only_newest) {
        rc = lifecycle_tail_load(l->txn, c, l->rendition);
    }
    load_position(c, l->rendition);
    return rc > 0 ? 0 : rc;
}

static int load_broadcast(struct load *l)
{
    struct lifecycle_channel *c = l->channel;
    int rc = lifecycle_read_broadcast(l->txn, c->name, c->broadcast.id, &c->broadcast);
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? WEIR_ECORRUPT : rc;
    }
    if (c->first_broadcast == c->broadcast.id) {
        c->since_ms = c->broadcast.started_ms;
    }
    rc = view_scan(l->txn, KEY(broadcast_renditions, c->name, c->broadcast.id), load_rendition, l);
    lifecycle_timeline_update(c);
    if (rc != 0 || l->only_newest) {
        return rc;
    }
    rc = lifecycle_journal_load(l->txn, c);
    if (rc != 0) {
        return rc;
    }
    rc = lifecycle_tail_mark_removed(l->txn, c);
    return rc == 0 ? recording_apply_live(l->txn, c) : rc;
}

int lifecycle_channel_read(struct fold_txn *txn, const char *channel, uint64_t broadcast,
                           struct lifecycle_channel *ret_channel)
{
    struct load l = {.txn = txn, .channel = ret_channel, .only_newest = true};
    *ret_channel = (struct lifecycle_channel){.broadcast.id = broadcast};
    text_copy(ret_channel->name, sizeof(ret_channel->name), channel);
    return load_broadcast(&l);
}

static int load_channel(void *data, const struct stored_key *kv)
{
    struct load *l = data;
    const char *name = stored_text(kv, "channel");
    if (!name_valid(name)) {
        return WEIR_ECORRUPT;
    }
    l->channel = lifecycle_channel_new(l->state, name, l->partition);
    if (l->channel == NULL) {
        return WEIR_ENOMEM;
    }
    int rc = decode_channel(kv->value, kv->value_len, l->channel);
    return rc == 0 ? load_broadcast(l) : rc;
}

int lifecycle_load(void *state, uint32_t partition, struct fold_txn *txn, struct error *err)
{
    struct load l = {.state = state, .txn = txn, .partition = partition};
    drop_partition(state, partition);
    int rc = view_scan(txn, KEY(broadcast_sessions), load_channel, &l);
    if (rc != 0) {
        return error_set(err, rc, "lifecycle view: %s: %s",
                         l.channel != NULL ? l.channel->name : "", error_name(rc));
    }
    return 0;
}
