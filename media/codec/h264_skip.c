/* Clauses and tables are those of ISO/IEC 14496-10. */
#include "media/codec/h264_skip.h"

#include "media/codec/bits.h"
#include "media/codec/nal.h"

#define HEAD_MAX        64 /* bytes of a unit that are read */
#define MACROBLOCKS_MAX (4096 / 16 * 2304 / 16)
#define FIELD_BITS_MAX  16
#define PPS_ID_MAX      255
#define QP_MAX          51
#define SLICE_TYPE_P    5

enum { NAL_SLICE = 1, NAL_IDR = 5, NAL_SPS = 7, NAL_PPS = 8 };

/* --- Reading --- */

/* Clause 7.3.2.2. */
static void read_pps(struct h264_skip *s, struct bits *b)
{
    struct h264_pps p = {.id = bits_ue(b)};
    p.sps_id = bits_ue(b);
    p.cabac = bits_read(b, 1) != 0;
    p.has_bottom_order = bits_read(b, 1) != 0;
    bool has_groups = bits_ue(b) != 0;
    (void)bits_ue(b); /* lengths of the two lists */
    (void)bits_ue(b);
    p.weighted = bits_read(b, 1) != 0;
    (void)bits_read(b, 2); /* weights of B-frames */
    int64_t qp = 26 + (int64_t)bits_se(b);
    (void)bits_se(b); /* other quantisers */
    (void)bits_se(b);
    p.has_deblocking = bits_read(b, 1) != 0;
    (void)bits_read(b, 1); /* constrained intra prediction */
    p.has_redundant = bits_read(b, 1) != 0;
    p.known = !b->failed && !has_groups && p.id <= PPS_ID_MAX && qp >= -QP_MAX && qp <= QP_MAX;
    p.qp = (int32_t)qp;
    s->sets[p.id % H264_SKIP_PPS_MAX] = p;
}

static bool is_supported(const struct codec_h264_sps *sps)
{
    return sps->macroblocks > 0 && sps->macroblocks <= MACROBLOCKS_MAX && !sps->separate_planes &&
           sps->num_bits <= FIELD_BITS_MAX && sps->order_bits <= FIELD_BITS_MAX &&
           sps->order_type != 1;
}

/* Clause 7.3.3. False: the picture is not understood. */
static bool read_slice(struct h264_skip *s, struct bits *b, uint8_t header, int64_t pts)
{
    (void)bits_ue(b); /* first macroblock */
    (void)bits_ue(b); /* type */
    s->pps_id = bits_ue(b);
    const struct h264_pps *pps = &s->sets[s->pps_id % H264_SKIP_PPS_MAX];
    if (!is_supported(&s->sps) || !pps->known || pps->id != s->pps_id || pps->sps_id != s->sps.id) {
        return false;
    }
    uint32_t num = bits_read(b, s->sps.num_bits);
    bool is_field = s->sps.has_fields && bits_read(b, 1) != 0;
    if ((header & 31) == NAL_IDR) {
        (void)bits_ue(b); /* its number */
    }
    uint32_t order = bits_read(b, s->sps.order_bits);
    if (header >> 5 != 0) {
        s->reference_num = num;
    }
    if (pts >= s->shown.pts) {
        s->shown.pts = pts;
        s->shown.order = order;
        s->shown.num = s->reference_num;
    }
    return !b->failed && !is_field;
}

/* Up to the first slice. True: there is one, and it is understood. */
static bool read_units(struct h264_skip *s, const uint8_t *units, size_t len, int64_t pts)
{
    struct cursor c;
    struct nal_unit unit;
    cursor_init(&c, units, len);
    while (nal_next(&c, CODEC_H264, &unit)) {
        uint8_t head[HEAD_MAX];
        size_t n = bits_unescape(unit.data + 1, unit.len - 1, head, sizeof(head));
        struct bits b = {.data = head, .n_bits = 8 * n};
        if (unit.type == NAL_SPS) {
            s->sps = codec_h264_sps(unit.data, unit.len);
        } else if (unit.type == NAL_PPS) {
            read_pps(s, &b);
        } else if (unit.type == NAL_SLICE || unit.type == NAL_IDR) {
            return read_slice(s, &b, unit.data[0], pts);
        }
    }
    return false;
}

void h264_skip_config(struct h264_skip *s, const struct codec_video *video)
{
    struct bytes units;
    *s = (struct h264_skip){0};
    bytes_init(&units, 2 * (size_t)CODEC_VIDEO_CONFIG_MAX);
    nal_put_parameters(&units, video);
    (void)read_units(s, units.data, units.len, 0);
    bytes_close(&units);
}

void h264_skip_see(struct h264_skip *s, const uint8_t *frame, size_t len, bool key, int64_t pts)
{
    s->shown.pts = key ? pts : s->shown.pts;
    s->ready = read_units(s, frame, len, pts) && (key || s->ready);
}

/* --- Writing --- */

struct writer {
    struct bytes *out;
    uint8_t byte;
    unsigned n_bits, n_zero_bytes;
};

/* Prevents start codes, clause 7.4.1. */
static void put_byte(struct writer *w)
{
    if (w->n_zero_bytes == 2 && w->byte <= 3) {
        bytes_put_u8(w->out, 3);
        w->n_zero_bytes = 0;
    }
    bytes_put_u8(w->out, w->byte);
    w->n_zero_bytes = w->byte == 0 ? w->n_zero_bytes + 1 : 0;
    w->n_bits = 0;
}

/* The n lowest bits. */
static void put_bits(struct writer *w, uint32_t value, unsigned n)
{
    while (n-- > 0) {
        w->byte = (uint8_t)((uint32_t)w->byte << 1 | (value >> n & 1));
        if (++w->n_bits == 8) {
            put_byte(w);
        }
    }
}

static void put_ue(struct writer *w, uint32_t value)
{
    unsigned zeros = 31 - (unsigned)__builtin_clz(value + 1);
    put_bits(w, 0, zeros);
    put_bits(w, value + 1, zeros + 1);
}

static void align(struct writer *w, uint32_t bit)
{
    while (w->n_bits != 0) {
        put_bits(w, bit, 1);
    }
}

/* A list of one picture. With B-frames, the last reference picture may not be shown last. */
static void put_reference(struct writer *w, const struct h264_skip *s)
{
    uint32_t back = (s->reference_num - s->shown.num) % (1u << s->sps.num_bits);
    bool is_moved = back > 0 && back < s->sps.references;
    put_bits(w, 1, 1); /* its length follows */
    put_ue(w, 0);
    put_bits(w, is_moved, 1);
    if (is_moved) {
        put_ue(w, 0); /* subtract from the picture's number */
        put_ue(w, back);
        put_ue(w, 3); /* end */
    }
}

static void put_header(struct writer *w, const struct h264_skip *s, const struct h264_pps *pps)
{
    const struct codec_h264_sps *sps = &s->sps;
    put_bits(w, NAL_SLICE, 8);
    put_ue(w, 0); /* first macroblock */
    put_ue(w, SLICE_TYPE_P);
    put_ue(w, pps->id);
    put_bits(w, s->reference_num + 1, sps->num_bits);
    put_bits(w, 0, sps->has_fields); /* a frame */
    put_bits(w, s->shown.order + 1, sps->order_bits);
    if (sps->order_type == 0 && pps->has_bottom_order) {
        put_ue(w, 0);
    }
    if (pps->has_redundant) {
        put_ue(w, 0);
    }
    put_reference(w, s);
    if (pps->weighted) {
        unsigned planes = sps->has_chroma ? 2 : 1;
        put_bits(w, 3, planes); /* denominators of 1 */
        put_bits(w, 0, planes); /* no weights */
    }
    if (pps->cabac) {
        put_ue(w, 2); /* cabac_init_idc */
    }
    put_ue(w, pps->qp < QP_MAX ? (uint32_t)(2 * (QP_MAX - pps->qp) - 1) : 0);
    if (pps->has_deblocking) {
        put_ue(w, 1); /* off */
    }
}

static uint32_t renormalise(struct writer *w, uint32_t range)
{
    for (; range < 256; range *= 2) {
        put_bits(w, 0, 1);
    }
    return range;
}

/* Clause 9.3.4. All skip flags have context 11, in which they are the more probable symbol. So the
 * lower end of the interval stays 0 until the slice ends. */
static void put_cabac_skips(struct writer *w, const struct codec_h264_sps *sps)
{
    /* rangeTabLPS from state 44 on, where the header's values start that context. */
    static const uint8_t less_probable[][4] = {
        {14, 18, 21, 24}, {14, 17, 20, 23}, {13, 16, 19, 22}, {12, 15, 18, 21}, {12, 14, 17, 20},
        {11, 14, 16, 19}, {11, 13, 15, 18}, {10, 12, 15, 17}, {10, 12, 14, 16}, {9, 11, 13, 15},
        {9, 11, 12, 14},  {8, 10, 12, 14},  {8, 9, 11, 13},   {7, 9, 11, 12},   {7, 9, 10, 12},
        {7, 8, 10, 11},   {6, 8, 9, 11},    {6, 7, 9, 10},    {6, 7, 8, 9},
    };
    const uint32_t last_state = sizeof(less_probable) / sizeof(less_probable[0]) - 1;
    uint32_t range = 510;
    align(w, 1);
    for (uint32_t i = 0; i < sps->macroblocks; i++) {
        range = renormalise(w, range);
        range -= less_probable[i < last_state ? i : last_state][range >> 6 & 3];
        if (!sps->has_pairs || i % 2 == 1) {
            range = renormalise(w, range) - 2; /* end_of_slice_flag */
        }
    }
    put_bits(w, range >> 1, 8); /* the stop bit is the ninth */
}

void h264_skip_put(const struct h264_skip *s, struct bytes *out)
{
    const struct h264_pps *pps = &s->sets[s->pps_id % H264_SKIP_PPS_MAX];
    struct writer w = {.out = out};
    size_t at = out->len;
    bytes_put_be32(out, 0);
    put_header(&w, s, pps);
    if (pps->cabac) {
        put_cabac_skips(&w, &s->sps);
    } else {
        put_ue(&w, s->sps.macroblocks);
    }
    put_bits(&w, 1, 1);
    align(&w, 0);
    if (bytes_error(out) == 0) {
        store_be32(out->data + at, (uint32_t)(out->len - at - 4));
    }
}
