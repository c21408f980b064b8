#include "media/worker_wire.h"

#include <string.h>

#include "base/crc32c.h"

/* Limits times, so that products with a time scale can't overflow int64. */
#define TICKS_MAX   (INT64_MAX >> 20)
#define WALL_MS_MAX (INT64_MAX >> 8)
#define SAMPLES_MAX (INT64_MAX >> 20)

#define VIDEO_FIELDS_SIZE 13
#define RANGE_SIZE        ((size_t)12)

enum part_flags { PART_INDEPENDENT = 1, PART_LAST = 2, PART_ENDS = 4 };
enum rendition_state { STATE_PAUSED = 1, STATE_JOINS = 2, STATE_LAST_TRAIT = 4 };
enum start_flags { START_MARKS_ENDS = 1, START_MIXES = 2 };
#define LAST_TRAIT 128 /* the flags have no room for it */

/* --- Frames --- */

static size_t frame_begin(struct bytes *out, enum wire_type type)
{
    size_t at = out->len;
    bytes_put_le32(out, 0);
    bytes_put_le32(out, 0);
    bytes_put_u8(out, WIRE_VERSION);
    bytes_put_u8(out, (uint8_t)type);
    bytes_put_le16(out, 0);
    return at;
}

/* The frame continues with `tail`, which is not copied. */
static void frame_end_with(struct bytes *out, size_t at, const uint8_t *tail, size_t tail_len)
{
    if (bytes_error(out) != 0) {
        return;
    }
    uint8_t *frame = out->data + at;
    size_t size = out->len - at;
    store_le32(frame + 4, (uint32_t)(size + tail_len - WIRE_HEADER_SIZE));
    uint32_t crc = crc32c(0, frame + 4, size - 4);
    store_le32(frame, tail_len > 0 ? crc32c(crc, tail, tail_len) : crc);
}

void wire_seal(struct bytes *out, size_t at)
{
    frame_end_with(out, at, NULL, 0);
}

int wire_peek(const uint8_t *data, size_t len, struct wire_frame *ret_frame, struct error *err)
{
    if (len < WIRE_HEADER_SIZE) {
        return 0;
    }
    uint32_t payload = load_le32(data + 4);
    if (data[8] != WIRE_VERSION) {
        return error_set(err, WEIR_EVERSION, "worker frame of version %u", data[8]);
    }
    if (payload > WIRE_PAYLOAD_MAX) {
        return error_set(err, WEIR_ETOOBIG, "worker frame of %u bytes", payload);
    }
    size_t size = WIRE_HEADER_SIZE + (size_t)payload;
    *ret_frame = (struct wire_frame){.type = data[9],
                                     .payload = data + WIRE_HEADER_SIZE,
                                     .len = payload,
                                     .size = size,
                                     .track = data[10]};
    return 1;
}

int wire_next(const uint8_t *data, size_t len, struct wire_frame *ret_frame, struct error *err)
{
    struct wire_frame f = {0};
    int rc = wire_peek(data, len, &f, err);
    if (rc <= 0) {
        return rc;
    }
    if (len < f.size) {
        return 0;
    }
    if (load_le32(data) != crc32c(0, data + 4, f.size - 4)) {
        return error_set(err, WEIR_ECORRUPT, "worker frame failed its checksum");
    }
    *ret_frame = f;
    return 1;
}

/* --- Encoders --- */

static void put_position(struct bytes *out, const struct wire_start *m, unsigned i)
{
    bytes_put_le64(out, m->first_msn[i]);
    bytes_put_le64(out, m->next[i].msn);
    bytes_put_le32(out, m->next[i].part);
}

static void put_ends(struct bytes *out, const struct wire_ends *ends)
{
    bytes_put_le32(out, ends->init_crc32c);
    bytes_put_le32(out, (uint32_t)ends->video_ticks);
    bytes_put_le32(out, (uint32_t)ends->audio_ticks);
}

static void put_joins(struct bytes *out, const struct wire_start *m)
{
    bytes_put_u8(out, START_MARKS_ENDS | (m->mixes_to_stereo ? START_MIXES : 0));
    for (uint8_t i = 0; i < WIRE_RENDITIONS; i++) {
        if (m->joins[i].ends.init_crc32c != 0) {
            bytes_put_u8(out, i);
            bytes_put_le64(out, (uint64_t)m->joins[i].end);
            put_ends(out, &m->joins[i].ends);
        }
    }
}

void wire_put_start(struct bytes *out, const struct wire_start *m)
{
    size_t at = frame_begin(out, WIRE_START);
    bytes_put_le32(out, m->part_ticks);
    bytes_put_le32(out, m->segment_ticks);
    bytes_put_le32(out, m->low_rendition_height);
    bytes_put_le32(out, m->low_rendition_bps);
    bytes_put_le32(out, m->target_duration_ms);
    put_position(out, m, 0);
    put_position(out, m, 1);
    if (m->low_rendition_started || m->planned) {
        bytes_put_u8(out, m->low_rendition_started);
    }
    if (m->planned) {
        bytes_put_le64(out, (uint64_t)m->wall_ms);
        bytes_put_le32(out, m->first_target_ms);
    }
    for (uint8_t i = 1; m->planned && i < WIRE_RENDITIONS; i++) {
        if (m->names[i][0] != '\0') {
            bytes_put_u8(out, i);
            bytes_put(out, m->names[i], WIRE_NAME_SIZE);
            put_position(out, m, i);
        }
    }
    if (m->planned && (m->on_demand != 0 || m->has_even_parts)) {
        bytes_put_u8(out, 0);
        bytes_put_le32(out, m->on_demand);
        bytes_put_le32(out, m->paused);
    }
    if (m->planned && m->has_even_parts) {
        bytes_put_le32(out, m->gop_ticks);
    }
    if (m->planned && m->has_even_parts && m->marks_ends) {
        put_joins(out, m);
    }
    wire_seal(out, at);
}

static void put_video_fields(struct bytes *out, const struct wire_video *m)
{
    bytes_put_le64(out, (uint64_t)m->dts);
    bytes_put_le32(out, (uint32_t)m->composition);
    bytes_put_u8(out, m->key);
}

void wire_put_track(struct bytes *out, const struct wire_track *m)
{
    size_t at = frame_begin(out, m->type);
    if (m->type == WIRE_VIDEO) {
        put_video_fields(out, &m->video);
        bytes_put(out, m->video.data, m->video.len);
    } else if (m->type == WIRE_AUDIO) {
        bytes_put_le64(out, (uint64_t)m->audio.samples);
        bytes_put(out, m->audio.data, m->audio.len);
    } else {
        bytes_put(out, m->config, m->config_len);
    }
    if (bytes_error(out) == 0) {
        out->data[at + 10] = m->track;
    }
    wire_seal(out, at);
}

void wire_put_config(struct bytes *out, enum wire_type type, const uint8_t *config, size_t len)
{
    wire_put_track(out, &(struct wire_track){.type = type, .config = config, .config_len = len});
}

void wire_put_video(struct bytes *out, const struct wire_video *m)
{
    wire_put_track(out, &(struct wire_track){.type = WIRE_VIDEO, .video = *m});
}

void wire_put_video_head(struct bytes *out, const struct wire_video *m)
{
    size_t at = frame_begin(out, WIRE_VIDEO);
    put_video_fields(out, m);
    frame_end_with(out, at, m->data, m->len);
}

void wire_put_lent(struct bytes *out, const struct wire_video *m, uint32_t offset)
{
    size_t at = frame_begin(out, WIRE_LENT);
    put_video_fields(out, m);
    bytes_put_le32(out, offset);
    bytes_put_le32(out, (uint32_t)m->len);
    wire_seal(out, at);
}

void wire_put_audio(struct bytes *out, const struct wire_audio *m)
{
    wire_put_track(out, &(struct wire_track){.type = WIRE_AUDIO, .audio = *m});
}

void wire_put_watch(struct bytes *out, const struct wire_watch *m)
{
    size_t at = frame_begin(out, WIRE_WATCH);
    bytes_put_le32(out, m->wanted);
    bytes_put_le32(out, m->repeated);
    if (m->requested != 0) {
        bytes_put_le32(out, m->requested);
    }
    wire_seal(out, at);
}

void wire_put_grant(struct bytes *out, const struct wire_grant *m)
{
    size_t at = frame_begin(out, WIRE_GRANT);
    bytes_put_le32(out, m->refused);
    bytes_put_le32(out, m->frugal);
    bytes_put_le32(out, m->linger_ms);
    bytes_put_le32(out, m->held);
    bytes_put_u8(out, m->is_busy);
    wire_seal(out, at);
}

void wire_put_load(struct bytes *out, const struct wire_load *m)
{
    size_t at = frame_begin(out, WIRE_LOAD);
    bytes_put_le32(out, m->moving);
    bytes_put_le32(out, m->ticks);
    bytes_put_le32(out, m->cpu_us);
    bytes_put_le32(out, m->wall_us);
    bytes_put_u8(out, m->is_behind);
    wire_seal(out, at);
}

void wire_put_date(struct bytes *out, const struct wire_date *m)
{
    size_t at = frame_begin(out, WIRE_DATE);
    bytes_put_le64(out, (uint64_t)m->from);
    bytes_put_le64(out, (uint64_t)m->wall_ms);
    wire_seal(out, at);
}

void wire_put_chunk(struct bytes *out, const struct wire_chunk *m)
{
    size_t at = frame_begin(out, WIRE_CHUNK);
    bytes_put_u8(out, m->rendition);
    bytes_put_u8(out, m->key);
    bytes_put_le16(out, (uint16_t)m->codecs.len);
    bytes_put_le16(out, (uint16_t)m->init.len);
    bytes_put_le16(out, (uint16_t)m->caption.len);
    bytes_put_le64(out, (uint64_t)m->dts);
    bytes_put_le32(out, (uint32_t)m->composition);
    bytes_put_le64(out, (uint64_t)m->wall_ms);
    bytes_put(out, m->codecs.data, m->codecs.len);
    bytes_put(out, m->init.data, m->init.len);
    bytes_put(out, m->caption.data, m->caption.len);
    bytes_put(out, m->fragment.data, m->fragment.len);
    wire_seal(out, at);
}

void wire_put_empty(struct bytes *out, enum wire_type type)
{
    wire_seal(out, frame_begin(out, type));
}

void wire_put_rendition(struct bytes *out, const struct wire_rendition *m)
{
    size_t codecs_len = strnlen(m->codecs, sizeof(m->codecs) - 1);
    size_t at = frame_begin(out, WIRE_RENDITION);
    bytes_put_u8(out, m->rendition);
    bytes_put_u8(out, (uint8_t)(m->traits << 1 | m->discontinuity));
    bytes_put_u8(out, (uint8_t)codecs_len);
    bytes_put_u8(out, (uint8_t)((m->paused ? STATE_PAUSED : 0) | (m->joins ? STATE_JOINS : 0) |
                                ((m->traits & LAST_TRAIT) != 0 ? STATE_LAST_TRAIT : 0)));
    bytes_put_le32(out, m->width);
    bytes_put_le32(out, m->height);
    bytes_put_le32(out, m->bandwidth);
    bytes_put_le32(out, m->frame_rate_milli);
    bytes_put_le32(out, m->target_duration_ms);
    bytes_put_le64(out, m->first_msn);
    bytes_put(out, m->codecs, codecs_len);
    bytes_put(out, m->init, m->init_len);
    wire_seal(out, at);
}

void wire_put_range(struct bytes *ranges, const struct wire_range *range)
{
    bytes_put_le32(ranges, range->at);
    bytes_put_le32(ranges, range->offset);
    bytes_put_le32(ranges, range->len);
}

void wire_put_part(struct bytes *out, const struct wire_part *m)
{
    const bool has_ends = m->ends.init_crc32c != 0;
    size_t at = frame_begin(out, WIRE_PART);
    bytes_put_u8(out, m->rendition);
    bytes_put_u8(out, (uint8_t)((m->independent ? PART_INDEPENDENT : 0) |
                                (m->last ? PART_LAST : 0) | (has_ends ? PART_ENDS : 0)));
    bytes_put_le16(out, m->n_ranges);
    bytes_put_le32(out, m->part);
    bytes_put_le64(out, m->msn);
    bytes_put_le64(out, (uint64_t)m->start);
    bytes_put_le32(out, m->duration);
    if (has_ends) {
        put_ends(out, &m->ends);
    }
    bytes_put(out, m->ranges, m->n_ranges * RANGE_SIZE);
    bytes_put(out, m->data, m->len);
    wire_seal(out, at);
}

void wire_put_due(struct bytes *out, int64_t ticks)
{
    size_t at = frame_begin(out, WIRE_DUE);
    bytes_put_le64(out, (uint64_t)ticks);
    wire_seal(out, at);
}

void wire_put_thumbnail(struct bytes *out, const struct wire_thumbnail *m)
{
    size_t at = frame_begin(out, WIRE_THUMBNAIL);
    bytes_put_le64(out, m->msn);
    bytes_put_le32(out, m->width);
    bytes_put_le32(out, m->height);
    bytes_put(out, m->data, m->len);
    wire_seal(out, at);
}

static void put_text(struct bytes *out, enum wire_type type, uint32_t code, const char *text)
{
    size_t at = frame_begin(out, type);
    bytes_put_le32(out, code);
    bytes_put(out, text, strlen(text));
    wire_seal(out, at);
}

void wire_put_warning(struct bytes *out, enum wire_warning code, const char *text)
{
    put_text(out, WIRE_WARNING, code, text);
}

void wire_put_error(struct bytes *out, const char *text)
{
    put_text(out, WIRE_ERROR, 0, text);
}

/* --- Decoders --- */

static int get_result(const struct cursor *c)
{
    return cursor_ok(c) ? 0 : WEIR_EPROTO;
}

static void get_rest(struct cursor *c, const uint8_t **data, size_t *len)
{
    *len = cursor_left(c);
    *data = cursor_take(c, *len);
}

static void get_position(struct cursor *c, struct wire_start *m, unsigned i)
{
    m->first_msn[i] = cursor_le64(c);
    m->next[i].msn = cursor_le64(c);
    m->next[i].part = cursor_le32(c);
}

static struct wire_ends get_ends(struct cursor *c)
{
    struct wire_ends ends = {.init_crc32c = cursor_le32(c)};
    ends.video_ticks = (int32_t)cursor_le32(c);
    ends.audio_ticks = (int32_t)cursor_le32(c);
    return ends;
}

static void get_joins(struct cursor *c, struct wire_start *m)
{
    const uint8_t flags = cursor_u8(c);
    m->marks_ends = (flags & START_MARKS_ENDS) != 0;
    m->mixes_to_stereo = (flags & START_MIXES) != 0;
    c->failed |= !m->marks_ends || flags > (START_MARKS_ENDS | START_MIXES);
    while (cursor_ok(c) && cursor_left(c) > 0) {
        const uint8_t i = cursor_u8(c);
        const int64_t end = (int64_t)cursor_le64(c);
        if (i >= WIRE_RENDITIONS || end < 0 || end > TICKS_MAX) {
            c->failed = true;
            return;
        }
        m->joins[i] = (struct wire_join){end, get_ends(c)};
    }
}

static void get_plan(struct cursor *c, struct wire_start *m)
{
    m->planned = true;
    m->wall_ms = (int64_t)cursor_le64(c);
    m->first_target_ms = cursor_le32(c);
    while (cursor_ok(c) && cursor_left(c) > 0) {
        uint8_t i = cursor_u8(c);
        m->has_even_parts = i == 0 && cursor_left(c) >= 3 * sizeof(uint32_t);
        if (m->has_even_parts || (i == 0 && cursor_left(c) == 2 * sizeof(uint32_t))) {
            m->on_demand = cursor_le32(c) & ~1u;
            m->paused = cursor_le32(c) & m->on_demand;
            m->gop_ticks = m->has_even_parts ? cursor_le32(c) : 0;
            return;
        }
        const uint8_t *name = cursor_take(c, WIRE_NAME_SIZE);
        if (name == NULL || i == 0 || i >= WIRE_RENDITIONS) {
            c->failed = true;
            return;
        }
        memcpy(m->names[i], name, WIRE_NAME_SIZE - 1);
        get_position(c, m, i);
    }
}

int wire_get_start(const struct wire_frame *f, struct wire_start *ret)
{
    struct cursor c;
    cursor_init(&c, f->payload, f->len);
    *ret = (struct wire_start){0};
    ret->part_ticks = cursor_le32(&c);
    ret->segment_ticks = cursor_le32(&c);
    ret->low_rendition_height = cursor_le32(&c);
    ret->low_rendition_bps = cursor_le32(&c);
    ret->target_duration_ms = cursor_le32(&c);
    get_position(&c, ret, 0);
    get_position(&c, ret, 1);
    ret->low_rendition_started = cursor_ok(&c) && cursor_left(&c) > 0 && cursor_u8(&c) != 0;
    if (cursor_ok(&c) && cursor_left(&c) > 0) {
        get_plan(&c, ret);
    }
    if (ret->has_even_parts && cursor_ok(&c) && cursor_left(&c) > 0) {
        get_joins(&c, ret);
    }
    bool sane = ret->part_ticks > 0 && ret->segment_ticks >= ret->part_ticks &&
                ret->segment_ticks <= INT32_MAX && ret->low_rendition_height <= 8192;
    return sane ? get_result(&c) : WEIR_EPROTO;
}

int wire_resolve_lent(struct wire_frame *f, const struct pool_view *pool)
{
    struct cursor c;
    cursor_init(&c, f->payload, f->len);
    (void)cursor_take(&c, VIDEO_FIELDS_SIZE);
    uint32_t offset = cursor_le32(&c);
    uint32_t len = cursor_le32(&c);
    if (!cursor_ok(&c) || pool->base == NULL || (uint64_t)offset + len > POOL_BYTES) {
        return WEIR_EPROTO;
    }
    f->type = WIRE_VIDEO;
    f->lent = (struct wire_span){pool->base + offset, len};
    return 0;
}

int wire_get_video(const struct wire_frame *f, struct wire_video *ret)
{
    struct cursor c;
    cursor_init(&c, f->payload, f->len);
    ret->dts = (int64_t)cursor_le64(&c);
    ret->composition = (int32_t)cursor_le32(&c);
    ret->key = cursor_u8(&c) != 0;
    get_rest(&c, &ret->data, &ret->len);
    if (f->lent.data != NULL) {
        ret->data = f->lent.data;
        ret->len = f->lent.len;
    }
    return ret->dts < 0 || ret->dts > TICKS_MAX ? WEIR_EPROTO : get_result(&c);
}

int wire_get_audio(const struct wire_frame *f, struct wire_audio *ret)
{
    struct cursor c;
    cursor_init(&c, f->payload, f->len);
    ret->samples = (int64_t)cursor_le64(&c);
    get_rest(&c, &ret->data, &ret->len);
    return ret->samples < 0 || ret->samples > SAMPLES_MAX ? WEIR_EPROTO : get_result(&c);
}

int wire_get_watch(const struct wire_frame *f, struct wire_watch *ret)
{
    struct cursor c;
    cursor_init(&c, f->payload, f->len);
    ret->wanted = cursor_le32(&c);
    ret->repeated = cursor_le32(&c);
    ret->requested = cursor_left(&c) > 0 ? cursor_le32(&c) : 0;
    return get_result(&c);
}

int wire_get_grant(const struct wire_frame *f, struct wire_grant *ret)
{
    struct cursor c;
    cursor_init(&c, f->payload, f->len);
    ret->refused = cursor_le32(&c);
    ret->frugal = cursor_le32(&c);
    ret->linger_ms = cursor_le32(&c);
    ret->held = cursor_le32(&c);
    ret->is_busy = cursor_u8(&c) != 0;
    return get_result(&c);
}

int wire_get_load(const struct wire_frame *f, struct wire_load *ret)
{
    struct cursor c;
    cursor_init(&c, f->payload, f->len);
    ret->moving = cursor_le32(&c);
    ret->ticks = cursor_le32(&c);
    ret->cpu_us = cursor_le32(&c);
    ret->wall_us = cursor_le32(&c);
    ret->is_behind = cursor_u8(&c) != 0;
    return get_result(&c);
}

int wire_get_date(const struct wire_frame *f, struct wire_date *ret)
{
    struct cursor c;
    cursor_init(&c, f->payload, f->len);
    ret->from = (int64_t)cursor_le64(&c);
    ret->wall_ms = (int64_t)cursor_le64(&c);
    return ret->wall_ms < 0 || ret->wall_ms > WALL_MS_MAX ? WEIR_EPROTO : get_result(&c);
}

int wire_get_chunk(const struct wire_frame *f, struct wire_chunk *ret)
{
    struct cursor c;
    cursor_init(&c, f->payload, f->len);
    ret->rendition = cursor_u8(&c);
    ret->key = cursor_u8(&c) != 0;
    ret->codecs.len = cursor_le16(&c);
    ret->init.len = cursor_le16(&c);
    ret->caption.len = cursor_le16(&c);
    ret->dts = (int64_t)cursor_le64(&c);
    ret->composition = (int32_t)cursor_le32(&c);
    ret->wall_ms = (int64_t)cursor_le64(&c);
    ret->codecs.data = cursor_take(&c, ret->codecs.len);
    ret->init.data = cursor_take(&c, ret->init.len);
    ret->caption.data = cursor_take(&c, ret->caption.len);
    ret->fragment.len = cursor_left(&c);
    ret->fragment.data = cursor_take(&c, ret->fragment.len);
    return ret->rendition > WIRE_SOUND_CHUNKS ? WEIR_EPROTO : get_result(&c);
}

int wire_get_rendition(const struct wire_frame *f, struct wire_rendition *ret)
{
    struct cursor c;
    cursor_init(&c, f->payload, f->len);
    ret->rendition = cursor_u8(&c);
    uint8_t flags = cursor_u8(&c);
    ret->discontinuity = (flags & 1) != 0;
    ret->traits = flags >> 1;
    size_t codecs_len = cursor_u8(&c);
    const uint8_t state = cursor_u8(&c);
    ret->paused = (state & STATE_PAUSED) != 0;
    ret->traits |= (state & STATE_LAST_TRAIT) != 0 ? LAST_TRAIT : 0;
    ret->joins = (state & STATE_JOINS) != 0;
    ret->width = cursor_le32(&c);
    ret->height = cursor_le32(&c);
    ret->bandwidth = cursor_le32(&c);
    ret->frame_rate_milli = cursor_le32(&c);
    ret->target_duration_ms = cursor_le32(&c);
    ret->first_msn = cursor_le64(&c);
    const uint8_t *codecs = cursor_take(&c, codecs_len);
    get_rest(&c, &ret->init, &ret->init_len);
    if (!cursor_ok(&c) || codecs_len >= sizeof(ret->codecs) || ret->rendition >= WIRE_RENDITIONS) {
        return WEIR_EPROTO;
    }
    memcpy(ret->codecs, codecs, codecs_len);
    ret->codecs[codecs_len] = 0;
    return 0;
}

struct wire_range wire_part_range(const struct wire_part *m, unsigned i)
{
    const uint8_t *p = m->ranges + i * RANGE_SIZE;
    return (struct wire_range){load_le32(p), load_le32(p + 4), load_le32(p + 8)};
}

uint64_t wire_part_size(const struct wire_part *m)
{
    uint64_t size = m->len;
    for (unsigned i = 0; i < m->n_ranges; i++) {
        size += wire_part_range(m, i).len;
    }
    return size;
}

int wire_get_part(const struct wire_frame *f, struct wire_part *ret)
{
    struct cursor c;
    cursor_init(&c, f->payload, f->len);
    ret->rendition = cursor_u8(&c);
    uint8_t flags = cursor_u8(&c);
    ret->independent = (flags & PART_INDEPENDENT) != 0;
    ret->last = (flags & PART_LAST) != 0;
    ret->n_ranges = cursor_le16(&c);
    ret->part = cursor_le32(&c);
    ret->msn = cursor_le64(&c);
    ret->start = (int64_t)cursor_le64(&c);
    ret->duration = cursor_le32(&c);
    ret->ends = (flags & PART_ENDS) != 0 ? get_ends(&c) : (struct wire_ends){0};
    ret->ranges = cursor_take(&c, ret->n_ranges * RANGE_SIZE);
    get_rest(&c, &ret->data, &ret->len);
    bool sane = cursor_ok(&c) && ret->rendition < WIRE_RENDITIONS &&
                wire_part_size(ret) <= WIRE_PAYLOAD_MAX;
    return sane ? 0 : WEIR_EPROTO;
}

int wire_get_due(const struct wire_frame *f, int64_t *ret_ticks)
{
    struct cursor c;
    cursor_init(&c, f->payload, f->len);
    *ret_ticks = (int64_t)cursor_le64(&c);
    return get_result(&c);
}

int wire_get_thumbnail(const struct wire_frame *f, struct wire_thumbnail *ret)
{
    struct cursor c;
    cursor_init(&c, f->payload, f->len);
    ret->msn = cursor_le64(&c);
    ret->width = cursor_le32(&c);
    ret->height = cursor_le32(&c);
    get_rest(&c, &ret->data, &ret->len);
    return get_result(&c);
}

int wire_get_text(const struct wire_frame *f, struct wire_text *ret)
{
    struct cursor c;
    cursor_init(&c, f->payload, f->len);
    ret->code = cursor_le32(&c);
    const uint8_t *text;
    get_rest(&c, &text, &ret->len);
    ret->text = (const char *)text;
    return get_result(&c);
}
