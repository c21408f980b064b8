/* Reads supplemental messages in frames of H.264 and HEVC: the display orientation, and CEA-608
 * captions, which are part of the CEA-708 data (ATSC A/53 part 4, 6.2.3). Pure. */
#ifndef MEDIA_CODEC_SEI_H
#define MEDIA_CODEC_SEI_H

#include "media/codec/codec.h"

/* Triplets: a byte with the field, and a pair of characters. */
struct sei_captions {
    uint8_t data[3 * 31];
    size_t len;
};

/* Adds those of the first field that are not padding, as far as they fit. */
void sei_captions_add(struct sei_captions *to, const uint8_t *triplets, size_t len);
/* The same with the second field and CEA-708. */
void sei_captions_add_all(struct sei_captions *to, const uint8_t *triplets, size_t len);
/* False: the frame has none. Its NAL units have lengths of 4 bytes. */
bool sei_captions(enum codec_video_id codec, const uint8_t *frame, size_t len,
                  struct sei_captions *ret_captions);
/* Rounded to quarter turns; upright if the frame has none. */
struct codec_orientation sei_orientation(enum codec_video_id codec, const uint8_t *frame,
                                         size_t len);

#endif
