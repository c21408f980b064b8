/* A picture's moment is the time that is shown while it is decoded: its decoding time plus the
 * delay for reordering. Moments do not go back within a group of pictures. Pure. */
#ifndef MEDIA_WORKER_MOMENT_H
#define MEDIA_WORKER_MOMENT_H

#include <sys/param.h>

#include "media/worker_wire.h"

struct moment_clock {
    int64_t shown; /* the highest presentation time since the last key frame */
    int32_t delay;
};

/* Call it with each picture of a track. A key frame's composition time is only an upper limit of
 * the delay: it includes a pause before that frame, and the leading pictures of an open group. */
static inline int64_t moment_next(struct moment_clock *c, const struct wire_video *frame)
{
    int64_t pts = frame->dts + frame->composition;
    if (frame->key) {
        *c = (struct moment_clock){pts, frame->composition};
    }
    c->shown = MAX(c->shown, pts);
    c->delay = (int32_t)MIN(c->delay, c->shown - frame->dts);
    return frame->dts + c->delay;
}

#endif
