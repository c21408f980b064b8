/* Derives other forms from a stored segment, without decoding it: one of its tracks, its first
 * frame, or the same samples at an earlier time. Equal input gives equal bytes. Pure.
 *
 * Errors: those of unpack.h, WEIR_ENOMEM, and those that stick in `out`. */
#ifndef MEDIA_PACKAGE_REPACK_H
#define MEDIA_PACKAGE_REPACK_H

#include "media/package/box.h"
#include "media/package/pending.h"

enum repack_tracks { REPACK_ALL, REPACK_VIDEO, REPACK_AUDIO, REPACK_FIRST_FRAME };

struct repack {
    enum repack_tracks tracks;
    uint32_t sequence; /* of the one fragment that it makes */
    struct box_contents init, segment;
    int64_t back_ticks; /* it is moved back by so much, at CMAF_VIDEO_HZ */
    /* The segment that a playlist lists before it, if they were no neighbours; data NULL: none.
     * Audio frames don't end with a segment's video. So some are dropped, or silent ones added,
     * until the audio begins where that segment's ends. */
    struct box_contents previous;
    int64_t previous_back_ticks;
};

/* WEIR_ENOTFOUND: it lacks the track. WEIR_EINVAL: the time would be negative. */
int repack_init(const struct repack *what, struct bytes *out);
int repack_segment(const struct repack *what, struct bytes *out);
/* Adds the frames of `audio` to the empty `out`, so that they begin at `start` as after `previous`.
 * Only its last frame is never dropped, and may then be late. */
int repack_audio(const struct cmaf_run *audio, int64_t start, const struct codec_audio *codec,
                 struct pending *out);

#endif
