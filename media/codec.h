/* Parses the configuration records of H.264 and AAC: enough to describe a rendition, no decoding.
 * ISO/IEC 14496-15 section 5.3.3.1 (AVCDecoderConfigurationRecord), 14496-10 section 7.3.2.1.1
 * (SPS), 14496-3 section 1.6.2.1. Pure. */
#ifndef MEDIA_CODEC_H
#define MEDIA_CODEC_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/error.h"

#define CODEC_VIDEO_CONFIG_MAX 1024
#define CODEC_AUDIO_CONFIG_MAX 64
#define CODEC_DIMENSION_MAX    8192
#define CODEC_NAME_MAX         32

struct codec_video {
    uint8_t config[CODEC_VIDEO_CONFIG_MAX]; /* the record itself */
    size_t config_len;
    uint32_t width, height;         /* after cropping */
    uint32_t sar_width, sar_height; /* shape of a pixel; 1:1 when the stream omits it */
    uint32_t display_width;         /* in square pixels; the height is unchanged */
    char name[CODEC_NAME_MAX];      /* RFC 6381: avc1.64001f */
};

struct codec_audio {
    uint8_t config[CODEC_AUDIO_CONFIG_MAX];
    size_t config_len;
    uint32_t sample_rate; /* of the core: SBR doubles it on output, timestamps count core samples */
    uint32_t channels, frame_samples;
    char name[CODEC_NAME_MAX]; /* mp4a.40.2 */
};

/* WEIR_EPROTO: malformed; WEIR_ETOOBIG; WEIR_EVERSION: not supported. */
int codec_video_parse(const uint8_t *data, size_t len, struct codec_video *ret_avc,
                      struct error *err);
int codec_audio_parse(const uint8_t *data, size_t len, struct codec_audio *ret_aac,
                      struct error *err);
/* True when every browser decodes it. `codecs` starts with the name of the video codec. False for
 * H.264 profiles with more than 8 bits or with 4:2:2 or 4:4:4 chroma, which few decode. */
bool codec_is_common(const char *codecs);

#endif
