#include "media/rtmp/vod_track.h"

#include "media/codec/codec.h"
#include "media/rtmp/amf0.h"

#define AMF0_TO_AMF3     0x11
#define AMF3_BYTE_ARRAY  0x0c
#define U29_SHORT_BYTES  3 /* with 7 bits each; a fourth one has 8 */
#define SOUND_AAC        10
#define AAC_FRAME        1 /* 0: the configuration; Enhanced RTMP has the same types */
#define MULTITRACK_AUDIO 0x95

/* AMF 3, section 1.3.1. */
static uint32_t read_u29(struct cursor *c)
{
    uint32_t value = 0;
    for (unsigned i = 0; i < U29_SHORT_BYTES; i++) {
        const uint8_t byte = cursor_u8(c);
        value = value << 7 | (byte & 0x7fU);
        if ((byte & 0x80) == 0) {
            return value;
        }
    }
    return value << 8 | cursor_u8(c);
}

/* Stops before the value of `media`. */
static bool find_media(struct cursor *c)
{
    bool is_first_stream = false;
    if (cursor_u8(c) != AMF0_OBJECT) {
        return false;
    }
    for (;;) {
        struct amf0_string name = {.len = cursor_be16(c)};
        name.data = (const char *)cursor_take(c, name.len);
        if (!cursor_ok(c) || name.len == 0) {
            return false;
        }
        if (amf0_equal(name, "media")) {
            return is_first_stream;
        }
        struct amf0_value value;
        amf0_read(c, &value);
        is_first_stream |=
            cursor_ok(c) && amf0_equal(name, "id") && amf0_equal(value.string, "stream0");
    }
}

bool vod_track_convert(struct cursor *object, struct bytes *out)
{
    if (!find_media(object) || cursor_u8(object) != AMF0_TO_AMF3 ||
        cursor_u8(object) != AMF3_BYTE_ARRAY) {
        return false;
    }
    const uint32_t head = read_u29(object);
    const bool is_reference = (head & 1) == 0;
    const size_t len = head >> 1;
    const uint8_t *tag = cursor_take(object, len);
    if (!cursor_ok(object) || is_reference || len <= 2 || tag[0] >> 4 != SOUND_AAC ||
        tag[1] > AAC_FRAME) {
        return false;
    }
    bytes_put_u8(out, MULTITRACK_AUDIO);
    bytes_put_u8(out, tag[1]);
    bytes_put(out, codec_audio_tags[CODEC_AAC], CODEC_TAG_SIZE);
    bytes_put_u8(out, VOD_TRACK);
    bytes_put(out, tag + 2, len - 2);
    return bytes_error(out) == 0;
}
