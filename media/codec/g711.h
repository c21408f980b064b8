/* G.711, the sound of most cameras: a byte for each sample. Encoders send pieces of any length.
 * Ingest makes frames of 20 ms, and the worker converts them to AAC. A shorter frame ends in
 * silence. Pure. */
#ifndef MEDIA_CODEC_G711_H
#define MEDIA_CODEC_G711_H

#include "media/codec/codec.h"

#define G711_HZ            8000
#define G711_FRAME_SAMPLES 160

static inline bool codec_is_g711(unsigned id)
{
    return id == CODEC_ALAW || id == CODEC_ULAW;
}

#endif
