/* Headers and packet lengths of Opus, mono or stereo (RFC 7845, 5.1; RFC 6716, 3.1). Pure. */
#ifndef MEDIA_CODEC_OPUS_H
#define MEDIA_CODEC_OPUS_H

#include "media/codec/codec.h"

#define OPUS_NAME "opus"

/* WEIR_EPROTO; WEIR_EVERSION: more channels. */
int opus_describe(const uint8_t *head, size_t len, struct codec_audio *ret_audio,
                  struct error *err);
/* At 48 kHz. 0: the packet is malformed. */
uint32_t opus_samples(const uint8_t *packet, size_t len);
/* Writes a silent packet of that length, and returns its size; 0: there is none. */
size_t opus_silence(uint32_t samples, uint8_t ret_packet[CODEC_SILENCE_MAX]);

#endif
