#include "media/codec/hevc.h"

#include "base/bytes.h"
#include "base/text/strbuf.h"
#include "media/codec/bits.h"

#define HEAD_SIZE     22
#define NAL_SPS       33
#define SPS_BYTES_MAX 256 /* the size is near the start */
#define PROFILE_BITS  88
#define LEVEL_BITS    8

static void skip(struct bits *b, unsigned n)
{
    for (; n > 0; n -= 8) {
        bits_read(b, 8);
    }
}

/* ITU-T H.265, 7.3.3. */
static void skip_profiles(struct bits *b, unsigned sub_layers)
{
    skip(b, PROFILE_BITS + LEVEL_BITS);
    uint32_t present = sub_layers > 0 ? bits_read(b, 16) : 0;
    for (unsigned i = 0; i < sub_layers; i++, present <<= 2) {
        skip(b, (present & 0x8000) != 0 ? PROFILE_BITS : 0);
        skip(b, (present & 0x4000) != 0 ? LEVEL_BITS : 0);
    }
}

/* 7.3.2.2. */
static bool read_size(const uint8_t *sps, size_t len, struct codec_video *v)
{
    uint8_t raw[SPS_BYTES_MAX];
    struct bits b = {.data = raw, .n_bits = 8 * bits_unescape(sps, len, raw, sizeof(raw))};
    uint64_t crop[2] = {0, 0};
    skip_profiles(&b, bits_read(&b, 24) >> 1 & 7);
    bits_ue(&b);
    uint32_t chroma = bits_ue(&b);
    bits_read(&b, chroma == 3 ? 1 : 0);
    uint32_t width = bits_ue(&b), height = bits_ue(&b);
    for (unsigned i = 0, n = 4 * bits_read(&b, 1); i < n; i++) {
        bool halved = chroma == 1 || (chroma == 2 && i < 2);
        crop[i / 2] += (uint64_t)bits_ue(&b) * (halved ? 2 : 1);
    }
    v->width = width - (uint32_t)crop[0];
    v->height = height - (uint32_t)crop[1];
    return !b.failed && crop[0] < width && crop[1] < height;
}

/* ISO/IEC 14496-15, annex E.3: hvc1.1.6.L93.B0 */
static void put_name(const uint8_t *head, char name[CODEC_NAME_MAX])
{
    static const char *const spaces[] = {"", "A", "B", "C"};
    uint32_t flags = load_be32(head + 2), reversed = 0;
    unsigned constraints = 6;
    for (unsigned i = 0; i < 32; i++) {
        reversed = reversed << 1 | (flags >> i & 1);
    }
    while (constraints > 0 && head[5 + constraints] == 0) {
        constraints--;
    }
    struct strbuf b = strbuf_over(name, CODEC_NAME_MAX);
    strbuf_printf(&b, "hvc1.%s%u.%X.%c%u", spaces[head[1] >> 6], head[1] & 0x1fu, reversed,
                  (head[1] & 0x20) != 0 ? 'H' : 'L', head[12]);
    for (unsigned i = 0; i < constraints; i++) { /* the last ones are optional */
        strbuf_printf(&b, ".%02X", head[6 + i]);
    }
}

bool hevc_describe(const uint8_t *record, size_t len, struct codec_video *video)
{
    struct cursor c;
    cursor_init(&c, record, len);
    const uint8_t *head = cursor_take(&c, HEAD_SIZE);
    for (unsigned arrays = cursor_u8(&c); arrays > 0; arrays--) {
        unsigned type = cursor_u8(&c) & 0x3fu;
        for (unsigned units = cursor_be16(&c); units > 0 && cursor_ok(&c); units--) {
            size_t n = cursor_be16(&c);
            const uint8_t *unit = cursor_take(&c, n);
            if (type == NAL_SPS && cursor_ok(&c)) {
                put_name(head, video->name);
                return read_size(unit, n, video);
            }
        }
    }
    return false;
}
