#include "media/package/unpack.h"

#include <string.h>

#include "media/package/box.h"

#define VIDEO_TRACK       1
#define AUDIO_TRACK       2
#define VIDEO_ENTRY_BYTES 78 /* before its boxes */
#define AUDIO_ENTRY_BYTES 28
#define MATRIX_AT         40 /* in tkhd */
#define AAC_CONFIG_AT     26 /* in esds; its length is the byte before */
#define DOPS_BYTES        11
#define OPUS_HEAD_BYTES   19
#define TICKS_MAX         (1ll << 42)
#define NOT_SYNC          0x00010000u

static bool has_matrix(struct box_contents tkhd, struct codec_matrix m)
{
    return box_number(tkhd, MATRIX_AT) == (uint32_t)m.a << 16 &&
           box_number(tkhd, MATRIX_AT + 4) == (uint32_t)m.b << 16 &&
           box_number(tkhd, MATRIX_AT + 12) == (uint32_t)m.c << 16 &&
           box_number(tkhd, MATRIX_AT + 16) == (uint32_t)m.d << 16;
}

static struct codec_orientation orientation_of(struct box_contents tkhd)
{
    for (unsigned i = 0; i < 8; i++) {
        const struct codec_orientation o = {.quarters = (uint8_t)(i % 4), .mirrored = i >= 4};
        if (has_matrix(tkhd, codec_orientation_matrix(o))) {
            return o;
        }
    }
    return (struct codec_orientation){0};
}

static int read_video(struct box_contents entry, struct codec_video *ret_video)
{
    uint8_t config[CODEC_VIDEO_CONFIG_MAX];
    struct box_contents boxes = box_skip(entry, VIDEO_ENTRY_BYTES);
    const struct box_contents record = box_next(&boxes, NULL);
    const uint8_t *tag = entry.data - CODEC_TAG_SIZE;
    size_t at = memcmp(tag, codec_video_tags[CODEC_H264], CODEC_TAG_SIZE) == 0 ? 0 : CODEC_TAG_SIZE;
    if (record.data == NULL || record.len > sizeof(config) - at) {
        return WEIR_EPROTO;
    }
    memcpy(config, tag, at);
    memcpy(config + at, record.data, record.len);
    return codec_video_parse(config, at + record.len, ret_video, NULL);
}

static int read_opus(struct box_contents dops, struct codec_audio *ret_audio)
{
    uint8_t head[OPUS_HEAD_BYTES] = "OpusHead\1";
    if (dops.len < DOPS_BYTES) {
        return WEIR_EPROTO;
    }
    head[9] = dops.data[1];
    store_le16(head + 10, load_be16(dops.data + 2));
    store_le32(head + 12, load_be32(dops.data + 4));
    store_le16(head + 16, load_be16(dops.data + 8));
    return codec_audio_parse(head, sizeof(head), ret_audio, NULL);
}

static int read_audio(struct box_contents entry, struct codec_audio *ret_audio)
{
    const struct box_contents boxes = box_skip(entry, AUDIO_ENTRY_BYTES);
    const struct box_contents esds = box_find(boxes, "esds");
    if (esds.data == NULL) {
        return read_opus(box_find(boxes, "dOps"), ret_audio);
    }
    if (esds.len < AAC_CONFIG_AT || esds.data[AAC_CONFIG_AT - 1] > esds.len - AAC_CONFIG_AT) {
        return WEIR_EPROTO;
    }
    return codec_audio_parse(esds.data + AAC_CONFIG_AT, esds.data[AAC_CONFIG_AT - 1], ret_audio,
                             NULL);
}

int unpack_init(const uint8_t *data, size_t len, struct codec_video *ret_video,
                struct codec_audio *ret_audio)
{
    struct codec_video video = {0};
    struct codec_audio audio = {0};
    struct box_contents rest = box_find((struct box_contents){data, len}, "moov");
    int rc = rest.data != NULL ? 0 : WEIR_EPROTO;
    for (struct box_contents trak; rc == 0 && (trak = box_next(&rest, "trak")).data != NULL;) {
        const struct box_contents tkhd = box_find(trak, "tkhd");
        struct box_contents entries = box_skip(box_find(trak, "mdia/minf/stbl/stsd"), 8);
        const struct box_contents entry = box_next(&entries, NULL);
        if (entry.data == NULL) {
            return WEIR_EPROTO;
        }
        if (box_number(tkhd, 12) == VIDEO_TRACK) {
            rc = read_video(entry, &video);
            video.orientation = orientation_of(tkhd);
        } else {
            rc = read_audio(entry, &audio);
        }
    }
    if (rc == 0) {
        *ret_video = video;
        *ret_audio = audio;
    }
    return rc;
}

/* `fragment` reaches from the head of its moof to the segment's end. */
static int walk_run(struct box_contents traf, struct box_contents fragment, unpack_cb cb,
                    void *data)
{
    const struct box_contents tfdt = box_find(traf, "tfdt"), trun = box_find(traf, "trun");
    uint32_t id = box_number(box_find(traf, "tfhd"), 4), n = box_number(trun, 4);
    uint64_t time = (uint64_t)box_number(tfdt, 4) << 32 | box_number(tfdt, 8);
    size_t at = box_number(trun, 8), each = id == VIDEO_TRACK ? 16 : 12;
    if ((id != VIDEO_TRACK && id != AUDIO_TRACK) || trun.len != 12 + n * each || time > TICKS_MAX) {
        return WEIR_EPROTO;
    }
    struct unpack_sample s = {.video = id == VIDEO_TRACK, .dts = (int64_t)time};
    int rc = 0;
    for (uint32_t i = 0; rc == 0 && i < n; i++) {
        const struct box_contents row = box_skip(trun, 12 + i * each);
        s.facts = (struct cmaf_sample){.duration = box_number(row, 0),
                                       .size = box_number(row, 4),
                                       .composition = s.video ? (int32_t)box_number(row, 12) : 0,
                                       .sync = (box_number(row, 8) & NOT_SYNC) == 0};
        if (at + s.facts.size > fragment.len || s.dts > TICKS_MAX) {
            return WEIR_EPROTO;
        }
        s.data = fragment.data + at;
        rc = cb(data, &s);
        at += s.facts.size;
        s.dts += s.facts.duration;
    }
    return rc;
}

int unpack_segment(const uint8_t *segment, size_t len, unpack_cb cb, void *data)
{
    struct box_contents rest = {segment, len};
    int rc = 0;
    for (struct box_contents moof; rc == 0 && (moof = box_next(&rest, "moof")).data != NULL;) {
        size_t at = (size_t)(moof.data - segment) - BOX_HEAD;
        const struct box_contents fragment = {segment + at, len - at};
        for (struct box_contents traf; rc == 0 && (traf = box_next(&moof, "traf")).data != NULL;) {
            rc = walk_run(traf, fragment, cb, data);
        }
    }
    return rc == 0 && rest.len != 0 ? WEIR_EPROTO : rc;
}
