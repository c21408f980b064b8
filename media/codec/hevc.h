/* Reads an HEVCDecoderConfigurationRecord (ISO/IEC 14496-15, 8.3.3.1). Pure. */
#ifndef MEDIA_CODEC_HEVC_H
#define MEDIA_CODEC_HEVC_H

#include "media/codec/codec.h"

/* Sets width, height and name. False: it is malformed. */
bool hevc_describe(const uint8_t *record, size_t len, struct codec_video *video);

#endif
