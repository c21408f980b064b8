#include "media/input/whip/pictures.h"

#include <string.h>

#include "media/codec/bits.h"

#define SET_MAX          1024
#define FORBIDDEN_BIT    0x80
#define FRAGMENT_START   0x80
#define FRAGMENT_END     0x40
#define RECOVERY_POINT   6
#define PROFILE_BASELINE 66
#define ORDER_AS_DECODED 2
#define SLICE_TYPES      5
#define SLICE_INTRA      2

enum { NAL_SLICE = 1, NAL_IDR = 5, NAL_SEI, NAL_SPS, NAL_PPS, NAL_STAP_A = 24, NAL_FU_A = 28 };
enum { HEVC_FIRST_KEY = 16, HEVC_VPS = 32, HEVC_SPS, HEVC_PPS, HEVC_PREFIX_SEI = 39 };
enum { HEVC_AP = 48, HEVC_FU };
enum set_kind { SET_VPS, SET_SPS, SET_PPS };

struct slice {
    bool is_first, is_key, is_intra, is_field;
};

void pictures_init(struct pictures_state *s, pictures_cb cb, void *data)
{
    *s = (struct pictures_state){.cb = cb, .data = data, .needs_key = true};
    bytes_init(&s->fragments, PICTURES_BYTES_MAX);
    bytes_init(&s->units.bytes, PICTURES_BYTES_MAX);
    bytes_init(&s->prefix.bytes, PICTURES_BYTES_MAX);
    for (unsigned i = 0; i < PICTURES_SETS; i++) {
        bytes_init(&s->sets[i], SET_MAX);
    }
}

void pictures_close(struct pictures_state *s)
{
    bytes_close(&s->fragments);
    bytes_close(&s->units.bytes);
    bytes_close(&s->prefix.bytes);
    for (unsigned i = 0; i < PICTURES_SETS; i++) {
        bytes_close(&s->sets[i]);
    }
}

static void clear(struct pictures_units *units)
{
    bytes_reset(&units->bytes);
    units->set_kinds = 0;
    units->is_key = false;
}

void pictures_lose(struct pictures_state *s)
{
    bytes_reset(&s->fragments);
    clear(&s->units);
    clear(&s->prefix);
    s->has_slice = s->is_marked = false;
    s->needs_key = true;
}

/* --- Pictures --- */

static void prepend(struct bytes *units, const struct bytes *set)
{
    if (bytes_reserve(units, set->len) != NULL) {
        memmove(units->data + set->len, units->data, units->len);
        memcpy(units->data, set->data, set->len);
        units->len += set->len;
    }
}

/* False: a kind of parameter set is unknown. */
static bool complete_sets(struct pictures_state *s)
{
    unsigned needed = (unsigned)s->is_hevc << SET_VPS | 1U << SET_SPS | 1U << SET_PPS;
    if (s->units.set_kinds == needed) {
        return true;
    }
    for (unsigned i = PICTURES_SETS; i-- > 0;) {
        if (s->sets[i].len > 0 && bytes_error(&s->sets[i]) == 0) {
            prepend(&s->units.bytes, &s->sets[i]);
            s->units.set_kinds |= 1U << (i < SET_PPS ? i : SET_PPS);
        }
    }
    s->lacks_sets = s->units.set_kinds != needed;
    return !s->lacks_sets;
}

static void end_picture(struct pictures_state *s)
{
    const struct bytes *bytes = &s->units.bytes;
    if (!s->has_slice) {
        return;
    }
    /* Some cameras send neither IDR pictures nor recovery points. */
    s->open.is_key = s->units.is_key || (s->is_intra && (s->units.set_kinds & 1U << SET_SPS) != 0);
    bool is_usable = !s->is_headless && (s->open.is_key ? complete_sets(s) : !s->needs_key) &&
                     bytes_error(bytes) == 0;
    s->is_too_large |= bytes_error(bytes) == WEIR_ETOOBIG;
    if (is_usable) {
        s->open.data = bytes->data;
        s->open.len = bytes->len;
        s->open.follows_gap = s->needs_key;
        s->lacks_sets = s->is_too_large = false;
        s->cb(s->data, &s->open);
    }
    s->needs_key = !is_usable;
    s->has_slice = false;
    clear(&s->units);
}

/* --- NAL units --- */

static unsigned type_of(bool is_hevc, const uint8_t *unit)
{
    return is_hevc ? unit[0] >> 1 & 63U : unit[0] & 31U;
}

static size_t header_size(const struct pictures_state *s)
{
    return s->is_hevc ? 2 : 1;
}

static bool is_hevc_base_layer(const uint8_t *unit)
{
    return (load_be16(unit) & 0x81f8) == 0;
}

static void put_unit(const struct pictures_state *s, struct bytes *out, const uint8_t *unit,
                     size_t len)
{
    bytes_put_be32(out, s->is_hevc ? 1 : (uint32_t)len);
    bytes_put(out, unit, len);
}

static void add_set(struct pictures_state *s, enum set_kind kind, const uint8_t *unit, size_t len)
{
    struct bytes *set = &s->sets[kind];
    if (kind == SET_PPS) { /* it may be between the slices of a picture */
        struct bits id = {.data = unit, .n_bits = 8 * len, .pos = 8 * header_size(s)};
        set += bits_ue(&id) % (PICTURES_SETS - SET_PPS);
    } else if (s->timestamp != s->open.timestamp) {
        end_picture(s);
    }
    bytes_reset(set);
    put_unit(s, set, unit, len);
    put_unit(s, &s->prefix.bytes, unit, len);
    s->prefix.set_kinds |= 1U << kind;
}

/* Ends the open picture unless the slice belongs to it, and learns whether markers agree. */
static void find_boundary(struct pictures_state *s, struct slice slice)
{
    bool has_same_time = s->timestamp == s->open.timestamp;
    bool is_second_field = slice.is_field && s->n_fields == 1 && has_same_time;
    if (slice.is_first && !is_second_field) {
        end_picture(s);
        if (s->markers == MARKERS_UNKNOWN && s->is_marked && !s->needs_key) {
            s->markers = MARKERS_RIGHT;
        }
    } else if (s->is_marked && (has_same_time || s->has_slice)) {
        s->markers = MARKERS_WRONG;
    }
    s->is_marked = false;
}

static void add_slice(struct pictures_state *s, struct slice slice, const uint8_t *unit, size_t len)
{
    find_boundary(s, slice);
    if (!s->has_slice) {
        s->has_slice = s->is_intra = true;
        s->is_headless = !slice.is_first;
        s->n_fields = 0;
        s->open.timestamp = s->timestamp;
        s->open.arrival_us = s->arrival_us;
    }
    s->n_fields += slice.is_first && slice.is_field;
    s->is_intra &= slice.is_intra;
    s->units.is_key |= slice.is_key || s->prefix.is_key;
    if (s->prefix.bytes.len > 0 && bytes_error(&s->prefix.bytes) == 0) {
        bytes_put(&s->units.bytes, s->prefix.bytes.data, s->prefix.bytes.len);
        s->units.set_kinds |= s->prefix.set_kinds;
    }
    clear(&s->prefix);
    put_unit(s, &s->units.bytes, unit, len);
}

/* ITU-T H.264, 7.3.3. */
static struct slice read_h264_slice(const struct codec_h264_sps *sps, const uint8_t *unit,
                                    size_t len)
{
    uint8_t header[16];
    struct bits b = {.data = header,
                     .n_bits = 8 * bits_unescape(unit + 1, len - 1, header, sizeof(header))};
    struct slice slice = {.is_key = type_of(false, unit) == NAL_IDR};
    slice.is_first = bits_ue(&b) == 0 && !b.failed;
    slice.is_intra = bits_ue(&b) % SLICE_TYPES == SLICE_INTRA;
    (void)bits_ue(&b); /* the PPS */
    if (sps->separate_planes && bits_read(&b, 2) != 0) {
        slice.is_first = false;
    }
    if (sps->has_fields && sps->num_bits <= 16) {
        (void)bits_read(&b, sps->num_bits);
        slice.is_field = bits_read(&b, 1) != 0;
    }
    return slice;
}

static void add_h264_unit(struct pictures_state *s, const uint8_t *unit, size_t len)
{
    unsigned type = type_of(false, unit);
    if (type == NAL_SLICE || type == NAL_IDR) {
        add_slice(s, read_h264_slice(&s->sps, unit, len), unit, len);
    } else if (type == NAL_SPS) {
        add_set(s, SET_SPS, unit, len);
        s->sps = codec_h264_sps(unit, len);
        s->open.may_reorder = unit[1] != PROFILE_BASELINE && s->sps.order_type != ORDER_AS_DECODED;
    } else if (type == NAL_PPS) {
        add_set(s, SET_PPS, unit, len);
    } else if (type == NAL_SEI) {
        put_unit(s, &s->prefix.bytes, unit, len);
        s->prefix.is_key |= unit[1] == RECOVERY_POINT;
    } else if (s->has_slice) {
        put_unit(s, &s->units.bytes, unit, len);
    }
}

static void add_hevc_unit(struct pictures_state *s, const uint8_t *unit, size_t len)
{
    unsigned type = type_of(true, unit);
    s->open.may_reorder = true;
    if (type < HEVC_VPS) {
        const struct slice slice = {.is_first = unit[2] >> 7, .is_key = type >= HEVC_FIRST_KEY};
        add_slice(s, slice, unit, len);
    } else if (type <= HEVC_PPS) {
        add_set(s, (enum set_kind)(type - HEVC_VPS), unit, len);
    } else if (type == HEVC_PREFIX_SEI) {
        put_unit(s, &s->prefix.bytes, unit, len);
    } else if (s->has_slice && type < HEVC_AP) {
        put_unit(s, &s->units.bytes, unit, len);
    }
}

static void add_unit(struct pictures_state *s, const uint8_t *unit, size_t len)
{
    while (len > 0 && unit[len - 1] == 0) {
        len--; /* padding, or the zeros of the next start code */
    }
    if (len <= header_size(s) || (unit[0] & FORBIDDEN_BIT) != 0) {
        return;
    }
    if (!s->is_hevc) {
        add_h264_unit(s, unit, len);
    } else if (is_hevc_base_layer(unit)) {
        add_hevc_unit(s, unit, len);
    }
}

/* Where RTP allows one unit, some cameras send several, with start codes. */
static void add_units(struct pictures_state *s, const uint8_t *data, size_t len)
{
    const uint8_t *end = data + len;
    for (const uint8_t *at = data; (at = memchr(at, 1, (size_t)(end - at))) != NULL; at++) {
        if (at - data >= 2 && at[-1] == 0 && at[-2] == 0) {
            add_unit(s, data, (size_t)(at - data));
            data = at + 1;
        }
    }
    add_unit(s, data, (size_t)(end - data));
}

void pictures_describe(struct pictures_state *s, const uint8_t *sets, size_t len)
{
    add_units(s, sets, len);
    pictures_lose(s);
}

/* --- Packets --- */

static void add_aggregate(struct pictures_state *s, const uint8_t *data, size_t len)
{
    struct cursor c;
    cursor_init(&c, data, len);
    while (cursor_left(&c) > 2) {
        size_t size = cursor_be16(&c);
        const uint8_t *unit = cursor_take(&c, size);
        if (!cursor_ok(&c)) {
            pictures_lose(s);
            return;
        }
        add_units(s, unit, size);
    }
}

static void end_fragments(struct pictures_state *s)
{
    if (s->fragments.len > 0) {
        add_units(s, s->fragments.data, s->fragments.len);
        bytes_reset(&s->fragments);
    }
}

static void add_fragment(struct pictures_state *s, const uint8_t *data, size_t len)
{
    size_t head = header_size(s);
    uint8_t flags = data[head];
    if ((flags & FRAGMENT_START) != 0) {
        int first =
            s->is_hevc ? (data[0] & 0x81) | (flags & 63) << 1 : (data[0] & 0xe0) | (flags & 31);
        bytes_put_u8(&s->fragments, (uint8_t)first);
        bytes_put(&s->fragments, data + 1, head - 1);
    } else if (s->fragments.len == 0) {
        pictures_lose(s);
        return;
    }
    bytes_put(&s->fragments, data + head + 1, len - head - 1);
    if (bytes_error(&s->fragments) != 0) {
        s->is_too_large |= bytes_error(&s->fragments) == WEIR_ETOOBIG;
        pictures_lose(s);
    } else if ((flags & FRAGMENT_END) != 0) {
        end_fragments(s);
    }
}

static struct rtp_packet without_start_code(struct rtp_packet p)
{
    size_t zeros = 0;
    while (zeros < p.len && p.payload[zeros] == 0) {
        zeros++;
    }
    if (zeros >= 2 && zeros < p.len && p.payload[zeros] == 1) {
        p.payload += zeros + 1;
        p.len -= zeros + 1;
    }
    return p;
}

void pictures_add(struct pictures_state *s, const struct rtp_packet *packet, int64_t arrival_us)
{
    const struct rtp_packet p = without_start_code(*packet);
    size_t head = header_size(s);
    if (p.len <= head) {
        return; /* padding, or the end of a sequence */
    }
    unsigned type = type_of(s->is_hevc, p.payload);
    bool is_fragment = s->is_hevc ? type == HEVC_FU : type == NAL_FU_A;
    if (!is_fragment || (p.payload[head] & FRAGMENT_START) != 0) {
        end_fragments(s); /* no packet was lost, so only the end bit can be missing */
        s->timestamp = p.timestamp;
        s->arrival_us = arrival_us;
    }
    if (is_fragment) {
        add_fragment(s, p.payload, p.len);
    } else if (s->is_hevc ? type == HEVC_AP : type == NAL_STAP_A) {
        add_aggregate(s, p.payload + head, p.len - head);
    } else if (s->is_hevc ? type < HEVC_AP : type < NAL_STAP_A) {
        add_units(s, p.payload, p.len);
    }
    if (p.marker && s->has_slice && s->fragments.len == 0) {
        s->is_marked = true;
        if (s->markers == MARKERS_RIGHT) {
            end_picture(s);
        }
    }
}

/* Each of these headers is invalid or unused in the other codec. */
bool pictures_detect_codec(const struct rtp_packet *packet, bool *ret_is_hevc)
{
    const struct rtp_packet p = without_start_code(*packet);
    if (p.len < 2 || (p.payload[0] & FORBIDDEN_BIT) != 0) {
        return false;
    }
    bool is_hevc = is_hevc_base_layer(p.payload) && p.payload[1] != 0;
    unsigned type = type_of(is_hevc, p.payload);
    bool is_certain =
        is_hevc ? type == HEVC_VPS || type == HEVC_AP || type == HEVC_FU
                : type == NAL_SPS || type == NAL_IDR || type == NAL_STAP_A || type == NAL_FU_A;
    if (is_certain) {
        *ret_is_hevc = is_hevc;
    }
    return is_certain;
}
