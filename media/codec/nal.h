/* Reads the NAL units of H.264 and HEVC frames, which have lengths of 4 bytes. Frames of AV1 have
 * none. Pure. */
#ifndef MEDIA_CODEC_NAL_H
#define MEDIA_CODEC_NAL_H

#include "base/bytes.h"
#include "media/codec/codec.h"

struct nal_unit {
    const uint8_t *data;
    size_t len;
    unsigned type;
};
/* False at the end of the frame, and at an empty or truncated unit. */
bool nal_next(struct cursor *c, enum codec_video_id codec, struct nal_unit *ret_unit);

/* Makes an open key frame of HEVC begin a new sequence. Else decoders refuse it a second time. */
void nal_break_link(enum codec_video_id codec, uint8_t *frame, size_t len);

/* True for a key frame of H.264 that is no IDR picture, as with open GOPs and intra refresh. Later
 * pictures refer to earlier ones, so browsers fail when they start there. */
bool nal_is_open_key(enum codec_video_id codec, const uint8_t *frame, size_t len);

/* True for a frame of H.264 that no other frame needs: it is no reference, and has no parameter
 * sets. */
bool nal_is_disposable(enum codec_video_id codec, const uint8_t *frame, size_t len);

enum nal_parameters {
    NAL_PARAMETERS_NONE,  /* the frame has no sequence parameter set */
    NAL_PARAMETERS_SAME,  /* it has one, and all its sets are in the configuration */
    NAL_PARAMETERS_OTHER, /* it has a set that the configuration lacks, or can't have any */
};
enum nal_parameters nal_parameters(const struct codec_video *video, const uint8_t *frame,
                                   size_t len);
/* Appends the configuration's parameter sets. */
void nal_put_parameters(struct bytes *out, const struct codec_video *video);
/* Appends the frame with the configuration's parameter sets. Errors: see bytes_error(out). */
void nal_put_with_parameters(struct bytes *out, const struct codec_video *video,
                             const uint8_t *frame, size_t len);

#endif
