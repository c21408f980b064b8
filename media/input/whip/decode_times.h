/* RTP has only presentation times. If pictures come up to N places early, the N+1st highest one so
 * far is a valid decode time. N is measured, because few streams declare it. Times have 90 kHz.
 * Starts zeroed. Pure. */
#ifndef MEDIA_INPUT_WHIP_DECODE_TIMES_H
#define MEDIA_INPUT_WHIP_DECODE_TIMES_H

#include <stdbool.h>
#include <stdint.h>

#define DECODE_DEPTH_MAX 8

struct decode_times {
    int64_t highest[DECODE_DEPTH_MAX + 1]; /* descending */
    unsigned n, depth;
    uint64_t n_pictures;
    bool has_reordered;
};

/* Before the first picture, and before a key frame that does not continue the times. */
void decode_times_restart(struct decode_times *d);
/* The result is at most `pts`. It rises, except when the stream reorders more than before. */
int64_t decode_times_next(struct decode_times *d, int64_t pts, bool is_key, bool may_reorder);

#endif
