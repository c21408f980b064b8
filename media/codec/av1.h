/* AV1 as MP4 needs it (AV1 Codec ISO Media File Format Binding, sections 2 and 5). Pure. */
#ifndef MEDIA_CODEC_AV1_H
#define MEDIA_CODEC_AV1_H

#include "media/codec/codec.h"

/* Sets width, height and name. False: the record is malformed, or has no sequence header. */
bool av1_describe(const uint8_t *record, size_t len, struct codec_video *video);
/* Size of the temporal delimiter at the start of a frame, which samples must not have; else 0. */
size_t av1_delimiter_size(const uint8_t *frame, size_t len);

#endif
