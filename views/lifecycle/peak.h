/* The peak segment bitrate of RFC 8216, section 4.1: the highest rate of any run of segments that
 * lasts 0.5 to 1.5 target durations. So a short segment, which is mostly its keyframe, counts only
 * with its neighbours. The fold stores the result, which makes this a fold rule. Pure. */
#ifndef VIEWS_LIFECYCLE_PEAK_H
#define VIEWS_LIFECYCLE_PEAK_H

#include "views/lifecycle/lifecycle.h"

struct peak_segment {
    uint64_t bytes, us;
};

/* Bits per second, of the runs that end with the last of the `n` segments. 0: none counts. */
uint32_t peak_ending_with(const struct peak_segment *segments, unsigned n, uint32_t target_ms);
/* The same for the runs that end with r->segments[last]. */
uint32_t peak_in_ring(const struct lifecycle_rendition *r, unsigned last);

#endif
