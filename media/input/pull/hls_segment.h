/* Reads the frames of one segment with libavformat: MPEG-TS, MP4 behind its init segment, or packed
 * sound. Nothing of earlier segments is needed, so any of their properties may change. Only inside
 * the sandbox. */
#ifndef MEDIA_INPUT_PULL_HLS_SEGMENT_H
#define MEDIA_INPUT_PULL_HLS_SEGMENT_H

#include <libavcodec/codec_id.h>

#include "base/list.h"
#include "media/input/tags.h"

struct hls_frame {
    struct list link;
    enum AVCodecID codec;
    bool is_video;
    struct tags_frame frame; /* video has start codes; its pointers lead into `bytes` */
    uint8_t bytes[];
};

size_t hls_frame_size(const struct hls_frame *f);
/* Of the first frame in a list; INT64_MAX: it is empty. */
int64_t hls_frames_next_dts(const struct list *frames);

struct hls_segment {
    struct list frames; /* by their decoding times */
    size_t bytes;
    int64_t start, end; /* ticks of 90 kHz: of the video, if it has any */
    bool has_video, has_audio;
    const char *other_video, *other_audio; /* the name of an unsupported codec; NULL: none */
};

/* `frames` is empty if the bytes are unusable. The caller frees each frame. */
void hls_segment_read(const uint8_t *data, size_t len, bool wants_video, bool wants_sound,
                      struct hls_segment *ret_segment);

#endif
