#include "media/worker/decoding/delayed.h"

#include <string.h>

void delayed_add(struct delayed_frames *delayed, struct delayed_frame frame)
{
    if (delayed->n == DELAYED_FRAMES_MAX) {
        delayed_remove_until(delayed, delayed->frames[0].pts);
    }
    unsigned i = delayed->n++;
    for (; i > 0 && delayed->frames[i - 1].pts > frame.pts; i--) {
        delayed->frames[i] = delayed->frames[i - 1];
    }
    delayed->frames[i] = frame;
}

void delayed_remove_until(struct delayed_frames *delayed, int64_t pts)
{
    unsigned removed = 0;
    while (removed < delayed->n && delayed->frames[removed].pts <= pts) {
        removed++;
    }
    delayed->n -= removed;
    memmove(delayed->frames, delayed->frames + removed, delayed->n * sizeof(delayed->frames[0]));
}

unsigned delayed_count_skipped(const struct delayed_frames *delayed)
{
    unsigned count = 0;
    for (unsigned i = 0; i < delayed->n; i++) {
        count += delayed->frames[i].is_skipped;
    }
    return count;
}

bool delayed_has_same_times(const struct delayed_frames *delayed,
                            const struct delayed_frames *other)
{
    if (delayed->n != other->n) {
        return false;
    }
    for (unsigned i = 0; i < delayed->n; i++) {
        if (delayed->frames[i].pts != other->frames[i].pts) {
            return false;
        }
    }
    return true;
}
