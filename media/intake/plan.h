/* Chooses the renditions of a stream (rendition.h), from a ladder and from what the encoder has
 * sent so far. Pure. */
#ifndef MEDIA_INTAKE_PLAN_H
#define MEDIA_INTAKE_PLAN_H

#include "media/codec/codec.h"
#include "media/worker_wire.h"

/* Key frames further apart, and further than two segments, make players start slowly. */
#define PLAN_KEYLESS_MS 4500

/* Zeroed: nothing was sent. */
struct plan_input {
    uint32_t lines;
    enum codec_video_id codec;
    bool common, common_track; /* every browser decodes the video of track 0; of another track */
    bool opus, captions;
    bool surround, mixes_to_stereo; /* as in codec.h; the caller sets the second, as in START */
    bool flawed;                    /* track 0 has been interlaced, or has had open GOPs */
    bool fast;                      /* above 40 frames a second */
    unsigned video_tracks, audio_tracks; /* a bit for each, from 1 on */
    uint32_t keyless_ms;                 /* the longest time without a key frame, less pauses */
    int64_t last_dts, open_ticks;        /* since the last key frame */
    int64_t frames, ticks;               /* of the whole stream, less pauses */
};

void plan_see(struct plan_input *in, const struct wire_track *input);

/* True if master playlists need other audio than the source's. */
bool plan_converts_audio(const struct plan_input *in);

struct plan {
    char names[WIRE_RENDITIONS][WIRE_NAME_SIZE]; /* by number; "": none; 0 is the source's */
};

/* The number of that rendition; 0: there is none. */
unsigned plan_find(const struct plan *plan, const char *name);
/* The same, but a new name gets the first free number; 0: all are taken. */
unsigned plan_add(struct plan *plan, const char *name);
/* `ladder` has names with spaces between. `keyless`: the source's segments may lack key frames.
 * Returns whether a rendition replaces the source for that reason. */
bool plan_make(const struct plan_input *in, const char *ladder, bool keyless,
               struct plan *ret_plan);
/* Bits of those in `numbered` that may pause without viewers. `wanted` and `replaces_source` are
 * the results of plan_make. */
uint32_t plan_pausable(const struct plan_input *in, const struct plan *wanted, bool replaces_source,
                       const struct plan *numbered);

#endif
