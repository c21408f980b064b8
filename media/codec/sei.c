#include "media/codec/sei.h"

#include <string.h>

#include "base/bytes.h"
#include "media/codec/bits.h"

#define H264_SEI     6
#define HEVC_SEI     39
#define REGISTERED   4 /* type of the message: user data of ITU-T T.35 */
#define VALID_FIRST  4 /* low bits of a triplet */
#define SEARCHED_MAX 2048

void sei_captions_add(struct sei_captions *to, const uint8_t *t, size_t len)
{
    for (; len >= 3 && to->len < sizeof(to->data); t += 3, len -= 3) {
        if ((t[0] & 7) == VALID_FIRST && ((t[1] | t[2]) & 0x7f) != 0) {
            memcpy(to->data + to->len, t, 3);
            to->len += 3;
        }
    }
}

static size_t read_number(struct cursor *c)
{
    size_t n = 0, byte = 0;
    do {
        n += byte = cursor_u8(c);
    } while (byte == 0xff);
    return n;
}

static void read_messages(const uint8_t *unit, size_t len, struct sei_captions *to)
{
    static const uint8_t atsc[] = {0xb5, 0, 0x31, 'G', 'A', '9', '4', 3};
    const size_t head = sizeof(atsc) + 2;
    uint8_t raw[SEARCHED_MAX];
    struct cursor c;
    cursor_init(&c, raw, bits_unescape(unit, len, raw, sizeof(raw)));
    while (cursor_ok(&c)) {
        size_t type = read_number(&c), n = read_number(&c);
        const uint8_t *m = cursor_take(&c, n);
        if (cursor_ok(&c) && type == REGISTERED && n > head && memcmp(m, atsc, sizeof(atsc)) == 0) {
            size_t declared = 3 * (m[sizeof(atsc)] & 0x1fu);
            sei_captions_add(to, m + head, declared < n - head ? declared : n - head);
        }
    }
}

bool sei_captions(enum codec_video_id codec, const uint8_t *frame, size_t len,
                  struct sei_captions *ret)
{
    struct cursor c;
    ret->len = 0;
    cursor_init(&c, frame, len);
    while (codec != CODEC_AV1 && cursor_ok(&c)) {
        size_t n = cursor_be32(&c), head = codec == CODEC_H264 ? 1 : 2;
        const uint8_t *unit = cursor_take(&c, n);
        if (cursor_ok(&c) && n > head &&
            (codec == CODEC_H264 ? (unit[0] & 0x1f) == H264_SEI : unit[0] >> 1 == HEVC_SEI)) {
            read_messages(unit + head, n - head, ret);
        }
    }
    return ret->len > 0;
}
