/* The frames that a decoder has taken but not yet returned, in the order in which they are shown.
 * Pure. */
#ifndef MEDIA_WORKER_DECODING_DELAYED_H
#define MEDIA_WORKER_DECODING_DELAYED_H

#include <stdbool.h>
#include <stdint.h>

#define DELAYED_FRAMES_MAX 32 /* decoders hold back 16 frames at most, and one for each thread */

struct delayed_frame {
    int64_t pts;
    bool is_key;
    bool is_skipped; /* it is not decoded, and only keeps its place */
};

/* Starts zeroed. */
struct delayed_frames {
    struct delayed_frame frames[DELAYED_FRAMES_MAX];
    unsigned n;
};

/* When it is full, it forgets its first frame. */
void delayed_add(struct delayed_frames *delayed, struct delayed_frame frame);
/* Removes the frames up to and including `pts`. */
void delayed_remove_until(struct delayed_frames *delayed, int64_t pts);
unsigned delayed_count_skipped(const struct delayed_frames *delayed);
bool delayed_has_same_times(const struct delayed_frames *delayed,
                            const struct delayed_frames *other);

#endif
