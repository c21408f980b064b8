/* Cuts another video into the source's parts: the same numbers, starts and durations, and the sound
 * that comes with them. A part is complete when the first frame behind it has come. Pure; one
 * thread at a time. */
#ifndef MEDIA_PACKAGE_FOLLOWER_H
#define MEDIA_PACKAGE_FOLLOWER_H

#include "base/list.h"
#include "media/package/packager.h"
#include "media/package/pending.h"

#define FOLLOWER_PARTS_MAX 2048 /* without their frames */

/* A part of the source without its pictures, in one allocation. */
struct follower_part {
    struct list link;
    struct packager_part part;
    struct codec_audio audio; /* sample_rate 0: none */
    size_t video_bytes;       /* of the source's frames */
    bool announces;           /* the source has a new configuration from here on ... */
    bool again;               /* ... behind a discontinuity */
    bool seen;                /* for the owner */
};
/* NULL: out of memory. Release it with free. */
struct follower_part *follower_part_copy(const struct follower_part *part);
/* The same with these pictures, of which none is lent. */
struct follower_part *follower_part_copy_with(const struct follower_part *part,
                                              const struct cmaf_run *video);
/* Its pictures are shown from `begin` on; one at `end` or later is of the next part. */
int64_t follower_part_begin(const struct packager_part *part);
int64_t follower_part_end(const struct packager_part *part);

struct follower {
    struct packager_events events;
    struct list parts;
    unsigned n_parts;
    struct pending frames;
    int32_t composition;               /* of the last key frame */
    struct codec_video config, coming; /* config_len 0: none */
    int64_t coming_pts;
};

void follower_init(struct follower *f, const struct packager_events *events);
void follower_close(struct follower *f);
/* These return WEIR_ENOMEM, WEIR_ETOOBIG, WEIR_EPROTO, or the result of an event. */
int follower_part(struct follower *f, const struct follower_part *part);
/* Key frames need their `config`. Frames before the first one are dropped. */
int follower_video(struct follower *f, const struct wire_video *frame,
                   const struct codec_video *config);
/* Completes all parts with the frames that have come. */
int follower_flush(struct follower *f);

#endif
