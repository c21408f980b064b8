/* Judges whether this node can store video. A full disk is reported elsewhere. Pure. */
#ifndef STORE_VIDEO_HEALTH_H
#define STORE_VIDEO_HEALTH_H

#include <stdbool.h>
#include <stdint.h>

#define VIDEO_SILENT_TICKS  30
#define VIDEO_FAILURE_TICKS 300 /* a failed write counts this long, unless another one succeeds */

/* The store's totals. */
struct video_writes {
    int64_t bytes, errors;
    bool is_full;
};

struct video_health {
    struct video_writes before;
    int folder_errno;
    unsigned silent_ticks, failure_ticks_left;
};

/* The folder was looked at. `folder_errno` 0: it may be written. */
void video_health_probed(struct video_health *h, int folder_errno);
/* Once a second. Returns what is wrong; NULL: nothing. */
const char *video_health_tick(struct video_health *h, const struct video_writes *now);

#endif
