#include "nodes/edge/instant/source.h"

#include <assert.h>
#include <string.h>
#include <sys/param.h>

#include "net/ws.h"

#define RING_FRAMES 4096
#define TICKS_MAX   (INT64_MAX / 4) /* so that a false time overflows no sum */
/* Lengths in a frame's second byte that announce a longer field (RFC 6455, section 5.2). */
#define WS_LENGTH_16 126
#define WS_LENGTH_64 127

void instant_source_init(struct instant_source *s, const struct edge_path *path)
{
    memcpy(s->channel, path->channel, sizeof(s->channel));
    memcpy(s->rendition, path->rendition, sizeof(s->rendition));
    s->key = INSTANT_NO_KEY;
    s->expected = INSTANT_NO_KEY;
    ring_init(&s->ring, RING_FRAMES, INSTANT_RING_BYTES, 0);
    instant_cues_init(&s->cues);
}

void instant_source_close(struct instant_source *s)
{
    ring_close(&s->ring);
    instant_cues_clear(&s->cues);
}

bool instant_is_sound(const char *rendition)
{
    return strcmp(rendition, "audio") == 0;
}

bool instant_is_home(const struct node *node, const char *channel)
{
    return node->upstream == NULL && node_serves_channel(node, channel);
}

int64_t instant_source_now_ms(const struct instant_source *s)
{
    return (int64_t)(env_now_ns(s->node->env) / 1000000);
}

void instant_source_relink(struct instant_source *s)
{
    s->expected = INSTANT_NO_KEY;
}

void instant_source_withdraw(struct instant_source *s)
{
    s->is_withdrawn = true;
    instant_cues_clear(&s->cues);
    instant_source_relink(s);
}

static bool is_stored_at(const struct instant_source *s, uint64_t number, const uint8_t *bytes,
                         size_t size)
{
    uint8_t header[10];
    size_t n = 0, n_header = ws_frame_header(header, size, false);
    uint64_t next = 0;
    if (!instant_source_has(s, number)) {
        return false;
    }
    const uint8_t *stored = ring_span(&s->ring, number, 0, &n, &next);
    return n == n_header + size && memcmp(stored + n_header, bytes, size) == 0;
}

/* The ring's head: it is not stored. */
static uint64_t find(const struct instant_source *s, const uint8_t *bytes, size_t size)
{
    uint64_t number = s->ring.tail;
    while (number < s->ring.head && !is_stored_at(s, number, bytes, size)) {
        number++;
    }
    return number;
}

/* Before a new key frame is stored. */
static void drop_old_pictures(struct instant_source *s, int64_t now_ms)
{
    uint64_t key = instant_source_has(s, s->key) ? s->key : INSTANT_NO_KEY;
    while (key != INSTANT_NO_KEY && now_ms - ring_offset(&s->ring, key) < s->keep_ms) {
        key = instant_source_key_before(s, key);
    }
    if (key != INSTANT_NO_KEY) {
        ring_trim(&s->ring, key);
    }
}

int instant_source_take(struct instant_source *s, const struct wire_frame *frame,
                        const uint8_t *bytes, int64_t now_ms)
{
    uint8_t header[10];
    struct wire_chunk chunk;
    if (frame->type != WIRE_CHUNK || wire_get_chunk(frame, &chunk) < 0) {
        return WEIR_EPROTO;
    }
    if (s->expected != s->ring.head && !is_stored_at(s, s->expected, bytes, frame->size)) {
        /* Any other picture would depend on one that viewers lack. */
        s->expected = chunk.key ? find(s, bytes, frame->size) : INSTANT_NO_KEY;
        if (chunk.key && s->is_withdrawn) {
            ring_trim(&s->ring, s->expected);
        }
    }
    if (s->expected == INSTANT_NO_KEY) {
        return 0;
    }
    if (s->expected + 1 >= s->ring.head) { /* false pictures may follow a true key frame */
        s->is_withdrawn = false;
    }
    if (s->expected++ < s->ring.head) {
        return 0;
    }
    s->is_dropped = false;
    if (chunk.key) {
        drop_old_pictures(s, now_ms);
        instant_cues_expire(&s->cues, chunk.dts / (INSTANT_TICKS_PER_S / 1000));
        s->key = s->ring.head;
    }
    return ring_append(&s->ring, now_ms, header, ws_frame_header(header, frame->size, false), bytes,
                       frame->size);
}

/* The message of a stored frame, without its WebSocket header. */
static const uint8_t *message_at(const struct ring *ring, uint64_t number, size_t *ret_size)
{
    size_t n = 0, n_header = 2;
    uint64_t next = 0;
    const uint8_t *frame = ring_span(ring, number, 0, &n, &next);
    if (frame[1] == WS_LENGTH_16) {
        n_header += sizeof(uint16_t);
    } else if (frame[1] == WS_LENGTH_64) {
        n_header += sizeof(uint64_t);
    }
    *ret_size = n - n_header;
    return frame + n_header;
}

struct instant_picture instant_source_picture(const struct instant_source *s, uint64_t number)
{
    assert(instant_source_has(s, number));
    struct wire_frame frame = {.type = WIRE_CHUNK};
    struct wire_chunk chunk;
    frame.payload = message_at(&s->ring, number, &frame.size) + WIRE_HEADER_SIZE;
    frame.len = frame.size - WIRE_HEADER_SIZE;
    (void)wire_get_chunk(&frame, &chunk); /* it was checked when it arrived */
    int64_t dts = MIN(chunk.dts, TICKS_MAX);
    dts = MAX(dts, -TICKS_MAX);
    return (struct instant_picture){
        .dts = dts, .pts = dts + chunk.composition, .is_key = chunk.key};
}

uint64_t instant_source_key_before(const struct instant_source *s, uint64_t end)
{
    if (s->key < end) {
        return instant_source_has(s, s->key) ? s->key : INSTANT_NO_KEY;
    }
    for (uint64_t number = end; number > s->ring.tail; number--) {
        if (instant_source_picture(s, number - 1).is_key) {
            return number - 1;
        }
    }
    return INSTANT_NO_KEY;
}

bool instant_source_is_silent(const struct instant_source *s, int64_t span_ms, int64_t now_ms)
{
    return s->ring.tail == s->ring.head ||
           now_ms - ring_offset(&s->ring, s->ring.head - 1) > span_ms;
}

static bool has_picture_of(const struct instant_source *s, const struct ring *other,
                           uint64_t number)
{
    size_t size = 0;
    if (number < other->tail || number >= other->head) {
        return false;
    }
    const uint8_t *bytes = message_at(other, number, &size);
    return find(s, bytes, size) < s->ring.head;
}

bool instant_source_has_reached(const struct instant_source *s, const struct instant_source *old)
{
    return !s->is_withdrawn && has_picture_of(s, &old->ring, old->ring.head - 1);
}

/* As if a new link sent them. */
static void take_from(struct instant_source *s, const struct ring *received, uint64_t first)
{
    for (uint64_t number = first; number < received->head; number++) {
        struct wire_frame frame;
        size_t size = 0;
        const uint8_t *bytes = message_at(received, number, &size);
        if (wire_next(bytes, size, &frame, NULL) <= 0 ||
            instant_source_take(s, &frame, bytes, ring_offset(received, number)) < 0) {
            instant_source_relink(s);
        }
    }
}

void instant_source_succeed(struct instant_source *s, struct instant_source *old)
{
    const struct instant_source before = *s;
    s->ring = old->ring;
    old->ring = before.ring;
    s->key = old->key;
    s->keep_ms = old->keep_ms;
    s->is_withdrawn = before.is_withdrawn || old->is_withdrawn || old->ops->is_cut(old);
    s->is_protected = before.is_protected || (old->is_protected && !s->is_from_worker);
    s->changed = old->changed;
    s->data = old->data;
    instant_source_relink(s);
    if (!before.is_withdrawn) {
        bool has_key = has_picture_of(s, &before.ring, before.key);
        take_from(s, &before.ring, has_key ? before.key : before.ring.tail);
    }
    if (before.expected != before.ring.head) {
        instant_source_relink(s); /* the link's next picture does not follow those */
    }
}

uint64_t instant_source_next(const struct instant_source *s, uint64_t cursor, int64_t patience_ms,
                             int64_t now_ms)
{
    uint64_t key = s->key < s->ring.tail ? INSTANT_NO_KEY : s->key;
    if (cursor == INSTANT_NO_KEY || cursor < s->ring.tail) {
        return key;
    }
    bool late = key != INSTANT_NO_KEY && cursor < key &&
                now_ms - ring_offset(&s->ring, cursor) > patience_ms;
    return late ? key : cursor;
}
