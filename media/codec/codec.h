/* Parses the configurations of codecs: enough to describe a rendition, no decoding. Pure.
 *
 *   H.264   an AVCDecoderConfigurationRecord (ISO/IEC 14496-15, 5.3.3.1)
 *   HEVC    "hvc1", then an HEVCDecoderConfigurationRecord (8.3.3.1)
 *   AV1     "av01", then an AV1CodecConfigurationRecord with its sequence header
 *   AAC     an AudioSpecificConfig (ISO/IEC 14496-3, 1.6.2.1)
 *   Opus    an identification header, which begins with "Opus" (RFC 7845, 5.1)
 *   G.711   "alaw" or "ulaw": 8 kHz, mono; only between ingest and the worker (g711.h) */
#ifndef MEDIA_CODEC_CODEC_H
#define MEDIA_CODEC_CODEC_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/error.h"

#define CODEC_VIDEO_CONFIG_MAX 4096
#define CODEC_AUDIO_CONFIG_MAX 64
#define CODEC_DIMENSION_MAX    8192
#define CODEC_NAME_MAX         32
#define CODEC_TAG_SIZE         4
#define CODEC_SILENCE_MAX      64

enum codec_video_id { CODEC_H264, CODEC_HEVC, CODEC_AV1, CODEC_VIDEO_IDS };
enum codec_audio_id { CODEC_AAC, CODEC_OPUS, CODEC_ALAW, CODEC_ULAW, CODEC_AUDIO_IDS };
/* Their names in Enhanced RTMP and MP4. */
extern const char codec_video_tags[CODEC_VIDEO_IDS][CODEC_TAG_SIZE + 1];
extern const char codec_audio_tags[CODEC_AUDIO_IDS][CODEC_TAG_SIZE + 1];

/* How a picture is shown: first mirrored left to right, then turned. */
struct codec_orientation {
    uint8_t quarters; /* anticlockwise, 0 to 3 */
    bool mirrored;
};
/* With y downwards, a point is shown at (a x + c y, b x + d y), as in the matrix of MP4. */
struct codec_matrix {
    int a, b, c, d;
};
struct codec_matrix codec_orientation_matrix(struct codec_orientation orientation);

struct codec_video {
    enum codec_video_id id;
    uint8_t config[CODEC_VIDEO_CONFIG_MAX];
    size_t config_len;
    uint32_t width, height;               /* after cropping */
    uint32_t sar_width, sar_height;       /* shape of a pixel; 1:1 when the stream omits it */
    uint32_t display_width;               /* in square pixels; the height is unchanged */
    char name[CODEC_NAME_MAX];            /* RFC 6381: avc1.64001f */
    bool interlaced;                      /* H.264: pictures may consist of two fields */
    uint8_t transfer;                     /* H.264: transfer characteristics (H.273); 0: unknown */
    struct codec_orientation orientation; /* from key frames (sei.h); parsing leaves it upright */
};

/* What slices of H.264 need of their sequence parameter set. */
struct codec_h264_sps {
    uint32_t id, macroblocks, references;
    uint32_t num_bits;               /* of frame_num */
    uint32_t order_type, order_bits; /* of the picture order count */
    bool has_chroma, separate_planes;
    bool has_fields, has_pairs; /* pictures may be fields; frames have pairs of macroblocks */
};
/* Zeroed if the NAL unit is malformed. */
struct codec_h264_sps codec_h264_sps(const uint8_t *unit, size_t len);

struct codec_audio {
    enum codec_audio_id id;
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
/* The configuration without its tag. */
const uint8_t *codec_video_record(const struct codec_video *video, size_t *ret_len);
bool codec_video_equal(const struct codec_video *a, const struct codec_video *b);
/* Lines of the shorter side. */
uint32_t codec_video_lines(const struct codec_video *video);
/* The length of a frame; those of Opus differ. 0: it is malformed. */
uint32_t codec_audio_samples(const struct codec_audio *audio, const uint8_t *frame, size_t len);
/* Writes a silent frame of frame_samples, and returns its size; 0: there is none. */
size_t codec_audio_silence(const struct codec_audio *audio, uint8_t ret_frame[CODEC_SILENCE_MAX]);
/* True when every browser decodes it: H.264 with 8 bits and 4:2:0, and AAC. `codecs` starts with
 * the name of the video codec. */
bool codec_is_common(const char *codecs);
/* True for AAC-LC with more than two channels in a numbered layout, such as 5.1. */
bool codec_audio_is_surround(const struct codec_audio *audio);
bool codec_audio_equal(const struct codec_audio *a, const struct codec_audio *b);

#endif
