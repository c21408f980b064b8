/* Joins a rendition to the previous session, so that players need no discontinuity.
 *
 *   video  ... | old |=====| new ...     the first frame begins early
 *   audio  ... | old |..|..| new ...     silence is added, or overlapping frames are dropped
 *
 * Each part reports where its tracks end. The log keeps that, and START brings it to the next
 * session's worker. Pure; one thread at a time. */
#ifndef MEDIA_PACKAGE_JOIN_H
#define MEDIA_PACKAGE_JOIN_H

#include "media/package/packager.h"
#include "media/package/pending.h"

struct join {
    uint32_t init_crc32c;
    struct codec_audio codec;
    /* Of the parts so far, in ticks and in samples; -1: that track has had no frame. */
    int64_t video_end, audio_end;
    bool moves_video, moves_audio;     /* the track's next run must begin at that end */
    struct cmaf_sample *video_samples; /* these two hold the last result */
    struct pending audio;
};

void join_init(struct join *j);
void join_close(struct join *j);
/* For the parts that follow. `audio` may be NULL. */
void join_config(struct join *j, const struct bytes *init, const struct codec_audio *audio);
/* The next part follows that one. Requires a configuration. */
void join_follow(struct join *j, const struct wire_join *previous);
/* Takes each part, and may change its runs. They are valid until the next call. WEIR_ENOMEM,
 * WEIR_ETOOBIG. */
int join_part(struct join *j, struct packager_part *part);
/* Of the part that it has just taken. */
struct wire_ends join_ends(const struct join *j, const struct packager_part *part);

#endif
