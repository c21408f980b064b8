/* The picture for streams without one: two waves, 640x360, as H.264. */
#ifndef MEDIA_INTAKE_STILL_H
#define MEDIA_INTAKE_STILL_H

#include <stddef.h>
#include <stdint.h>

extern const uint8_t still_config[]; /* AVCDecoderConfigurationRecord */
extern const size_t still_config_len;
extern const uint8_t still_frame[]; /* one key frame, length-prefixed */
extern const size_t still_frame_len;

#endif
