#include "media/input/whip/pictures.h"

#include <string.h>

#include "media/codec/codec.h"

#define LENGTH_SIZE      4
#define SET_MAX          1024
#define FRAGMENT_START   0x80
#define FRAGMENT_END     0x40
#define RECOVERY_POINT   6
#define PROFILE_BASELINE 66
#define ORDER_AS_DECODED 2

enum { NAL_SLICE = 1, NAL_IDR = 5, NAL_SEI, NAL_SPS, NAL_PPS, NAL_STAP_A = 24, NAL_FU_A = 28 };
enum { HEVC_FIRST_KEY = 16, HEVC_VPS = 32, HEVC_SPS, HEVC_PPS, HEVC_AP = 48, HEVC_FU };

void pictures_init(struct pictures_state *s, pictures_cb cb, void *data)
{
    *s = (struct pictures_state){.cb = cb, .data = data, .needs_key = true};
    bytes_init(&s->units, PICTURES_BYTES_MAX);
    bytes_init(&s->vps, SET_MAX);
    bytes_init(&s->sps, SET_MAX);
    bytes_init(&s->pps, SET_MAX);
}

void pictures_close(struct pictures_state *s)
{
    bytes_close(&s->units);
    bytes_close(&s->vps);
    bytes_close(&s->sps);
    bytes_close(&s->pps);
}

static void clear(struct pictures_state *s)
{
    bytes_reset(&s->units);
    s->in_fragment = s->has_slice = s->has_sps = s->has_pps = s->open.is_key = false;
}

void pictures_lose(struct pictures_state *s)
{
    clear(s);
    s->needs_key = true;
}

/* False: the set is not known, or there is no room. */
static bool prepend(struct bytes *units, const struct bytes *set)
{
    if (set->len == 0 || bytes_reserve(units, set->len) == NULL) {
        return false;
    }
    memmove(units->data + set->len, units->data, units->len);
    memcpy(units->data, set->data, set->len);
    units->len += set->len;
    return true;
}

static void end_picture(struct pictures_state *s)
{
    bool is_usable = !s->in_fragment && !s->is_headless && (s->open.is_key || !s->needs_key);
    if (is_usable && s->open.is_key && !(s->has_sps && s->has_pps)) {
        is_usable = prepend(&s->units, &s->pps) && prepend(&s->units, &s->sps) &&
                    (!s->is_hevc || prepend(&s->units, &s->vps));
    }
    if (is_usable) {
        s->open.data = s->units.data;
        s->open.len = s->units.len;
        s->open.follows_gap = s->needs_key;
        s->cb(s->data, &s->open);
    }
    s->needs_key = !is_usable;
    clear(s);
}

static void keep_set(struct bytes *set, const uint8_t *unit, size_t len)
{
    bytes_reset(set);
    bytes_put(set, unit - LENGTH_SIZE, len + LENGTH_SIZE);
}

static unsigned type_of(const struct pictures_state *s, const uint8_t *unit)
{
    return s->is_hevc ? unit[0] >> 1 & 63U : unit[0] & 31U;
}

/* In both codecs, the first bit of its header marks the first slice of a picture. */
static void note_slice(struct pictures_state *s, uint8_t header)
{
    if (!s->has_slice) {
        s->is_headless = (header & 0x80) == 0;
    }
    if (s->is_marked) {
        s->markers = MARKERS_WRONG;
    }
    s->has_slice = true;
}

static void note_hevc_unit(struct pictures_state *s, const uint8_t *unit, size_t len)
{
    unsigned type = type_of(s, unit);
    s->open.may_reorder = true;
    if (type < HEVC_VPS && len > 2) {
        note_slice(s, unit[2]);
        s->open.is_key |= type >= HEVC_FIRST_KEY;
    } else if (type >= HEVC_VPS && type <= HEVC_PPS) {
        struct bytes *const sets[] = {&s->vps, &s->sps, &s->pps};
        keep_set(sets[type - HEVC_VPS], unit, len);
        s->has_sps |= type == HEVC_VPS; /* a camera that repeats it repeats the SPS too */
        s->has_pps |= type == HEVC_PPS;
    }
}

static void note_h264_unit(struct pictures_state *s, const uint8_t *unit, size_t len)
{
    unsigned type = type_of(s, unit);
    if (type == NAL_SLICE || type == NAL_IDR) {
        note_slice(s, unit[1]);
    } else if (type == NAL_SPS) {
        keep_set(&s->sps, unit, len);
        s->has_sps = true;
        s->open.may_reorder =
            unit[1] != PROFILE_BASELINE && codec_h264_sps(unit, len).order_type != ORDER_AS_DECODED;
    } else if (type == NAL_PPS) {
        keep_set(&s->pps, unit, len);
        s->has_pps = true;
    }
    s->open.is_key |= type == NAL_IDR || (type == NAL_SEI && unit[1] == RECOVERY_POINT);
}

static void begin_unit(struct pictures_state *s)
{
    if (s->in_fragment) {
        pictures_lose(s);
    }
    s->unit_at = s->units.len;
    bytes_put_be32(&s->units, 0);
}

/* Some cameras send parameter sets and their key frame as one unit, with start codes inside. */
static size_t first_unit_len(const struct pictures_state *s, const uint8_t *unit, size_t len)
{
    bool is_slice = type_of(s, unit) < (s->is_hevc ? (unsigned)HEVC_VPS : (unsigned)NAL_SEI);
    const uint8_t *next = is_slice ? NULL : memmem(unit + 2, len - 2, "\0\0\0\1", LENGTH_SIZE);
    return next != NULL ? (size_t)(next - unit) : len;
}

static void end_unit(struct pictures_state *s)
{
    s->in_fragment = false;
    if (bytes_error(&s->units) != 0) {
        pictures_lose(s);
        return;
    }
    while (s->units.len - s->unit_at >= LENGTH_SIZE + 2) {
        uint8_t *unit = s->units.data + s->unit_at + LENGTH_SIZE;
        size_t len = first_unit_len(s, unit, s->units.len - s->unit_at - LENGTH_SIZE);
        store_be32(unit - LENGTH_SIZE, s->is_hevc ? 1 : (uint32_t)len);
        (s->is_hevc ? note_hevc_unit : note_h264_unit)(s, unit, len);
        s->unit_at += LENGTH_SIZE + len;
    }
    s->units.len = s->unit_at; /* the length of a shorter unit would look like a start code */
}

static void add_unit(struct pictures_state *s, const uint8_t *unit, size_t len)
{
    begin_unit(s);
    bytes_put(&s->units, unit, len);
    end_unit(s);
}

void pictures_describe(struct pictures_state *s, const uint8_t *sets, size_t len)
{
    if (len > LENGTH_SIZE) {
        add_unit(s, sets + LENGTH_SIZE, len - LENGTH_SIZE);
        clear(s);
    }
}

static void add_aggregate(struct pictures_state *s, const uint8_t *data, size_t len)
{
    struct cursor c;
    cursor_init(&c, data, len);
    while (cursor_left(&c) > 0) {
        size_t size = cursor_be16(&c);
        const uint8_t *unit = cursor_take(&c, size);
        if (!cursor_ok(&c)) {
            pictures_lose(s);
            return;
        }
        add_unit(s, unit, size);
    }
}

static void add_fragment(struct pictures_state *s, const uint8_t *data, size_t len)
{
    size_t head = s->is_hevc ? 3 : 2;
    uint8_t flags = data[head - 1];
    if ((flags & FRAGMENT_START) != 0) {
        begin_unit(s);
        int first =
            s->is_hevc ? (data[0] & 0x81) | (flags & 63) << 1 : (data[0] & 0xe0) | (flags & 31);
        bytes_put_u8(&s->units, (uint8_t)first);
        bytes_put(&s->units, data + 1, head - 2);
        s->in_fragment = true;
    }
    if (!s->in_fragment) {
        pictures_lose(s);
        return;
    }
    bytes_put(&s->units, data + head, len - head);
    if ((flags & FRAGMENT_END) != 0) {
        end_unit(s);
    }
}

/* Units without a slice stay for the next picture, whatever their time stamp. */
static void begin_timestamp(struct pictures_state *s, uint32_t timestamp, int64_t arrival_us)
{
    if (s->has_slice || s->in_fragment) {
        end_picture(s);
    }
    if (s->markers == MARKERS_UNKNOWN && s->is_marked && !s->needs_key) {
        s->markers = MARKERS_RIGHT;
    }
    s->is_marked = false;
    s->open.timestamp = timestamp;
    s->open.arrival_us = arrival_us;
}

void pictures_add(struct pictures_state *s, const struct rtp_packet *packet, int64_t arrival_us)
{
    size_t head = s->is_hevc ? 2 : 1;
    if (packet->len <= head) {
        return; /* padding, or the end of a sequence */
    }
    if (packet->timestamp != s->open.timestamp || s->open.arrival_us == 0) {
        begin_timestamp(s, packet->timestamp, arrival_us);
    }
    unsigned type = type_of(s, packet->payload);
    if (s->is_hevc ? type == HEVC_FU : type == NAL_FU_A) {
        add_fragment(s, packet->payload, packet->len);
    } else if (s->is_hevc ? type == HEVC_AP : type == NAL_STAP_A) {
        add_aggregate(s, packet->payload + head, packet->len - head);
    } else if (s->is_hevc ? type < HEVC_AP : type > 0 && type < NAL_STAP_A) {
        add_unit(s, packet->payload, packet->len);
    }
    if (packet->marker && s->has_slice && !s->in_fragment) {
        s->is_marked = true;
        if (s->markers == MARKERS_RIGHT) {
            end_picture(s);
        }
    }
}
