#include "media/codec/nal.h"

#include <string.h>

#define AVCC_HEAD        5
#define HVCC_LENGTH_SIZE 21 /* the byte that has it */
#define HVCC_HEAD        22
#define H264_REFERENCE   0x60 /* nal_ref_idc */

enum { H264_SLICE = 1, H264_IDR = 5, H264_SEI, H264_SPS, H264_PPS, H264_DELIMITER };
enum { H264_FILLER = 12 };
enum { HEVC_BLA = 16, HEVC_CRA = 21, HEVC_VPS = 32, HEVC_SPS, HEVC_PPS, HEVC_DELIMITER };

bool nal_next(struct cursor *c, enum codec_video_id codec, struct nal_unit *ret_unit)
{
    size_t len = cursor_be32(c);
    const uint8_t *data = cursor_take(c, len);
    if (!cursor_ok(c) || len == 0) {
        return false;
    }
    *ret_unit =
        (struct nal_unit){data, len, codec == CODEC_H264 ? data[0] & 31u : data[0] >> 1 & 63u};
    return true;
}

bool nal_is_open_key(enum codec_video_id codec, const uint8_t *frame, size_t len)
{
    struct cursor c;
    struct nal_unit unit;
    cursor_init(&c, frame, len);
    while (codec == CODEC_H264 && nal_next(&c, codec, &unit)) {
        if (unit.type == H264_SLICE) {
            return true;
        }
        if (unit.type > H264_SLICE && unit.type <= H264_IDR) {
            break; /* the second field of an IDR picture is an ordinary slice */
        }
    }
    return false;
}

bool nal_is_disposable(enum codec_video_id codec, const uint8_t *frame, size_t len)
{
    struct cursor c;
    struct nal_unit unit;
    bool has_slice = false;
    cursor_init(&c, frame, len);
    while (codec == CODEC_H264 && nal_next(&c, codec, &unit)) {
        if (unit.type == H264_SLICE && (unit.data[0] & H264_REFERENCE) == 0) {
            has_slice = true;
        } else if (unit.type != H264_SEI && unit.type != H264_DELIMITER &&
                   unit.type != H264_FILLER) {
            return false;
        }
    }
    return has_slice;
}

void nal_break_link(enum codec_video_id codec, uint8_t *frame, size_t len)
{
    struct cursor c;
    struct nal_unit unit;
    cursor_init(&c, frame, len);
    while (codec == CODEC_HEVC && nal_next(&c, codec, &unit)) {
        if (unit.type == HEVC_CRA) {
            frame[unit.data - frame] ^= (HEVC_CRA ^ HEVC_BLA) << 1;
        }
    }
}

static bool is_parameter_set(enum codec_video_id codec, unsigned type)
{
    if (codec == CODEC_H264) {
        return type == H264_SPS || type == H264_PPS;
    }
    return type >= HEVC_VPS && type <= HEVC_PPS;
}

enum nal_parameters nal_parameters(const struct codec_video *video, const uint8_t *frame,
                                   size_t len)
{
    enum nal_parameters found = NAL_PARAMETERS_NONE;
    struct cursor c;
    struct nal_unit unit;
    size_t record_len = 0;
    const uint8_t *record = codec_video_record(video, &record_len);
    if (video->id == CODEC_AV1 ||
        (video->id == CODEC_HEVC && (record[HVCC_LENGTH_SIZE] & 3) != 3)) {
        return NAL_PARAMETERS_OTHER;
    }
    cursor_init(&c, frame, len);
    while (nal_next(&c, video->id, &unit)) {
        if (is_parameter_set(video->id, unit.type) &&
            memmem(record, record_len, unit.data, unit.len) == NULL) {
            return NAL_PARAMETERS_OTHER;
        }
        if (unit.type == (video->id == CODEC_H264 ? H264_SPS : HEVC_SPS)) {
            found = NAL_PARAMETERS_SAME;
        }
    }
    return found;
}

/* In a record, each unit has a length of 2 bytes. */
static void copy_units(struct bytes *out, struct cursor *record, unsigned n, bool wanted)
{
    for (; n > 0 && cursor_ok(record); n--) {
        size_t len = cursor_be16(record);
        const uint8_t *unit = cursor_take(record, len);
        if (wanted && cursor_ok(record) && len > 0) {
            bytes_put_be32(out, (uint32_t)len);
            bytes_put(out, unit, len);
        }
    }
}

void nal_put_parameters(struct bytes *out, const struct codec_video *video)
{
    struct cursor c;
    size_t len = 0;
    const uint8_t *record = codec_video_record(video, &len);
    cursor_init(&c, record, len);
    if (video->id == CODEC_H264) {
        (void)cursor_take(&c, AVCC_HEAD);
        copy_units(out, &c, cursor_u8(&c) & 31u, true);
        copy_units(out, &c, cursor_u8(&c), true);
        return;
    }
    (void)cursor_take(&c, HVCC_HEAD);
    for (unsigned arrays = cursor_u8(&c); arrays > 0; arrays--) {
        unsigned type = cursor_u8(&c) & 63u;
        copy_units(out, &c, cursor_be16(&c), is_parameter_set(CODEC_HEVC, type));
    }
}

void nal_put_with_parameters(struct bytes *out, const struct codec_video *video,
                             const uint8_t *frame, size_t len)
{
    struct cursor c;
    struct nal_unit first;
    size_t at = 0;
    cursor_init(&c, frame, len);
    if (video->id == CODEC_HEVC && nal_next(&c, video->id, &first) &&
        first.type == HEVC_DELIMITER) {
        at = len - cursor_left(&c); /* a delimiter stays the first unit */
    }
    bytes_put(out, frame, at);
    nal_put_parameters(out, video);
    bytes_put(out, frame + at, len - at);
}
