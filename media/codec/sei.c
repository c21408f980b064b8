#include "media/codec/sei.h"

#include <string.h>

#include "base/bytes.h"
#include "media/codec/bits.h"

#define H264_SEI     6
#define HEVC_SEI     39
#define REGISTERED   4 /* type of the message: user data of ITU-T T.35 */
#define ORIENTATION  47
#define QUARTER_TURN 0x4000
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

void sei_captions_add_all(struct sei_captions *to, const uint8_t *t, size_t len)
{
    for (; len >= 3 && to->len < sizeof(to->data); t += 3, len -= 3) {
        bool is_valid = (t[0] & 4) != 0, is_708 = (t[0] & 2) != 0;
        if (is_valid && (is_708 || ((t[1] | t[2]) & 0x7f) != 0)) {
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

typedef void (*message_cb)(void *data, size_t type, const uint8_t *message, size_t len);

static void read_messages(const uint8_t *unit, size_t len, message_cb cb, void *data)
{
    uint8_t raw[SEARCHED_MAX];
    struct cursor c;
    cursor_init(&c, raw, bits_unescape(unit, len, raw, sizeof(raw)));
    while (cursor_ok(&c)) {
        size_t type = read_number(&c), n = read_number(&c);
        const uint8_t *m = cursor_take(&c, n);
        if (cursor_ok(&c)) {
            cb(data, type, m, n);
        }
    }
}

static void read_frame(enum codec_video_id codec, const uint8_t *frame, size_t len, message_cb cb,
                       void *data)
{
    struct cursor c;
    cursor_init(&c, frame, len);
    while (codec != CODEC_AV1 && cursor_ok(&c)) {
        size_t n = cursor_be32(&c), head = codec == CODEC_H264 ? 1 : 2;
        const uint8_t *unit = cursor_take(&c, n);
        if (cursor_ok(&c) && n > head &&
            (codec == CODEC_H264 ? (unit[0] & 0x1f) == H264_SEI : unit[0] >> 1 == HEVC_SEI)) {
            read_messages(unit + head, n - head, cb, data);
        }
    }
}

static void take_captions(void *data, size_t type, const uint8_t *m, size_t n)
{
    static const uint8_t atsc[] = {0xb5, 0, 0x31, 'G', 'A', '9', '4', 3};
    const size_t head = sizeof(atsc) + 2;
    if (type == REGISTERED && n > head && memcmp(m, atsc, sizeof(atsc)) == 0) {
        size_t declared = 3 * (m[sizeof(atsc)] & 0x1fu);
        sei_captions_add(data, m + head, declared < n - head ? declared : n - head);
    }
}

bool sei_captions(enum codec_video_id codec, const uint8_t *frame, size_t len,
                  struct sei_captions *ret)
{
    ret->len = 0;
    read_frame(codec, frame, len, take_captions, ret);
    return ret->len > 0;
}

/* H.264, D.1.27. A flip from top to bottom equals one from left to right and half a turn. */
static void take_orientation(void *data, size_t type, const uint8_t *m, size_t n)
{
    struct bits b = {.data = m, .n_bits = 8 * n};
    if (type != ORIENTATION || bits_read(&b, 1) != 0) { /* or it is cancelled */
        return;
    }
    uint32_t horizontal = bits_read(&b, 1), vertical = bits_read(&b, 1);
    uint32_t quarters = (bits_read(&b, 16) + QUARTER_TURN / 2) / QUARTER_TURN + 2 * vertical;
    if (!b.failed) {
        *(struct codec_orientation *)data =
            (struct codec_orientation){(uint8_t)(quarters % 4), horizontal != vertical};
    }
}

struct codec_orientation sei_orientation(enum codec_video_id codec, const uint8_t *frame,
                                         size_t len)
{
    struct codec_orientation orientation = {0};
    read_frame(codec, frame, len, take_orientation, &orientation);
    return orientation;
}
