/* What a rendition contains, which its name says. Pure.
 *
 *   source           track 0 of the encoder, unchanged
 *   720p, 720p60     H.264 and AAC with that many lines on the shorter side, at up to 30 or 60 fps
 *   full             the same at the source's size, up to 1080p60
 *   track1           that video track of the encoder, with AAC
 *   audio, audio1    sound alone, of track 0 or that track
 *   audiolive        the encoder's first audio track, if another one is recorded as track 0
 *   captions         WebVTT of the captions within the video
 *   live-de, text-de WebVTT of the cues in that language, as shown live and in the recording */
#ifndef MEDIA_PACKAGE_RENDITION_H
#define MEDIA_PACKAGE_RENDITION_H

#include <stdbool.h>
#include <stdint.h>

#define RENDITION_LIVE_TEXT  "live-"
#define RENDITION_TEXT       "text-"
#define RENDITION_LIVE_AUDIO "audiolive"
#define RENDITION_WITH_AAC   "track0" /* the source's video, with stereo AAC */
/* That one processor decodes in a second. */
#define RENDITION_DECODED_PIXELS 400000000

enum rendition_kind {
    RENDITION_SOURCE, /* also any unknown name */
    RENDITION_ENCODED,
    RENDITION_TRACK,
    RENDITION_SOUND,
    RENDITION_CAPTIONS,
};

/* What its name and its codecs don't say. The bits are stored in records. */
enum rendition_trait {
    RENDITION_PQ = 1,
    RENDITION_HLG = 2,
    RENDITION_OPEN_GOP = 4, /* browsers can't start at its key frames (media/codec/nal.h) */
    RENDITION_INTERLACED = 8,
    /* The codecs of its pictures, without the placeholder's. */
    RENDITION_COMMON = 16, /* as codec_is_common */
    RENDITION_HEVC = 32,
    RENDITION_RARE = 64,      /* AV1, or a higher profile of H.264 */
    RENDITION_SURROUND = 128, /* its audio has more than two channels; from rules level 16 on */
};

struct rendition {
    enum rendition_kind kind;
    uint32_t lines, fps; /* ENCODED */
    uint8_t track;       /* TRACK, SOUND; as in media/worker_wire.h */
};

struct rendition rendition_of(const char *name);
/* The end of `name`, if edges make this rendition of cues. Else NULL. */
const char *rendition_language(const char *name);
bool rendition_has_video(const char *name);
/* Bit rate of an encoded one, for a picture with this many lines. */
uint32_t rendition_bps(uint32_t lines, uint32_t fps);
/* An estimate of its CPU time, in thousandths of a processor. */
uint32_t rendition_cost(const struct rendition *r);

#endif
