/* Converts AAC from encoders to the form that MP4 and browsers need (ISO/IEC 14496-3): raw frames,
 * and an AudioSpecificConfig with one of the numbered channel layouts. Pure. */
#ifndef MEDIA_CODEC_AAC_H
#define MEDIA_CODEC_AAC_H

#include <stdbool.h>

#include "base/bytes.h"
#include "base/error.h"

#define AAC_SILENCE_MAX     64
#define AAC_ADTS_CONFIG_LEN 2

/* A frame behind an ADTS header (section 1.A.2.2). Frames in FLV must not have one. */
struct aac_frame {
    const uint8_t *data;
    size_t len;
    uint8_t config[AAC_ADTS_CONFIG_LEN]; /* AudioSpecificConfig equivalent to the header */
};

/* 1: the next frame, and *in is behind it. 0: *in does not start with an ADTS header. */
int aac_next_adts(struct cursor *in, struct aac_frame *ret_frame);

/* Appends the configuration. An explicit layout (channel configuration 0 with a program config
 * element) becomes the numbered one with the same elements in the same order, if there is one.
 * Others stay explicit, and must be mixed down for browsers (downmix.h). WEIR_EVERSION, with a text
 * for the streamer, when the layout cannot be read. */
int aac_put_config(struct bytes *out, const uint8_t *config, size_t len, struct error *err);

/* Writes a frame of silence for a channel configuration of 1 to 7. Returns its length, 0 for any
 * other. */
size_t aac_silence(uint32_t channel_config, uint8_t ret_frame[AAC_SILENCE_MAX]);
/* The same for any AudioSpecificConfig. */
size_t aac_silence_for(const uint8_t *config, size_t len, uint8_t ret_frame[AAC_SILENCE_MAX]);
/* The channel configuration of an AudioSpecificConfig. */
uint32_t aac_channel_config(const uint8_t *config, size_t len);

#endif
