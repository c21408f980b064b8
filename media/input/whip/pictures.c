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

void pictures_init(struct pictures_state *s, pictures_cb cb, void *data)
{
    *s = (struct pictures_state){.cb = cb, .data = data, .needs_key = true};
    bytes_init(&s->units, PICTURES_BYTES_MAX);
    bytes_init(&s->sps, SET_MAX);
    bytes_init(&s->pps, SET_MAX);
}

void pictures_close(struct pictures_state *s)
{
    bytes_close(&s->units);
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
        is_usable = prepend(&s->units, &s->pps) && prepend(&s->units, &s->sps);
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

static void keep_set(const struct pictures_state *s, struct bytes *set)
{
    bytes_reset(set);
    bytes_put(set, s->units.data + s->unit_at, s->units.len - s->unit_at);
}

static void note_unit(struct pictures_state *s, const uint8_t *unit, size_t len)
{
    unsigned type = unit[0] & 31U;
    if (type == NAL_SLICE || type == NAL_IDR) {
        if (!s->has_slice) {
            s->is_headless = (unit[1] & 0x80) == 0; /* first_mb_in_slice is not 0 */
        }
        if (s->is_marked) {
            s->markers = MARKERS_WRONG;
        }
        s->has_slice = true;
    } else if (type == NAL_SPS) {
        keep_set(s, &s->sps);
        s->has_sps = true;
        s->open.may_reorder =
            unit[1] != PROFILE_BASELINE && codec_h264_sps(unit, len).order_type != ORDER_AS_DECODED;
    } else if (type == NAL_PPS) {
        keep_set(s, &s->pps);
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

static void end_unit(struct pictures_state *s)
{
    s->in_fragment = false;
    if (bytes_error(&s->units) != 0) {
        pictures_lose(s);
        return;
    }
    size_t len = s->units.len - s->unit_at - LENGTH_SIZE;
    store_be32(s->units.data + s->unit_at, (uint32_t)len);
    if (len >= 2) {
        note_unit(s, s->units.data + s->unit_at + LENGTH_SIZE, len);
    } else {
        s->units.len = s->unit_at; /* its length would look like a start code */
    }
}

static void add_unit(struct pictures_state *s, const uint8_t *unit, size_t len)
{
    begin_unit(s);
    bytes_put(&s->units, unit, len);
    end_unit(s);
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
    if ((data[1] & FRAGMENT_START) != 0) {
        begin_unit(s);
        bytes_put_u8(&s->units, (uint8_t)((data[0] & 0xe0) | (data[1] & 31)));
        s->in_fragment = true;
    }
    if (!s->in_fragment) {
        pictures_lose(s);
        return;
    }
    bytes_put(&s->units, data + 2, len - 2);
    if ((data[1] & FRAGMENT_END) != 0) {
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
    if (packet->len < 2) {
        return; /* padding, or the end of a sequence */
    }
    if (packet->timestamp != s->open.timestamp || s->open.arrival_us == 0) {
        begin_timestamp(s, packet->timestamp, arrival_us);
    }
    unsigned type = packet->payload[0] & 31U;
    if (type == NAL_FU_A) {
        add_fragment(s, packet->payload, packet->len);
    } else if (type == NAL_STAP_A) {
        add_aggregate(s, packet->payload + 1, packet->len - 1);
    } else if (type > 0 && type < NAL_STAP_A) {
        add_unit(s, packet->payload, packet->len);
    }
    if (packet->marker && s->has_slice && !s->in_fragment) {
        s->is_marked = true;
        if (s->markers == MARKERS_RIGHT) {
            end_picture(s);
        }
    }
}
