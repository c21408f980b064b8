#include "media/input/whip/decode_times.h"

#include <string.h>
#include <sys/param.h>

#define USUAL_DEPTH    2    /* of B-frames in a pyramid */
#define USUAL_TICKS    3000 /* between pictures */
#define TRIAL_PICTURES 20   /* without a B-frame: the encoder makes none */

void decode_times_restart(struct decode_times *d)
{
    d->n = 0;
}

int64_t decode_times_next(struct decode_times *d, int64_t pts, bool is_key, bool may_reorder)
{
    if (is_key && !d->has_reordered) {
        d->depth = may_reorder && d->n_pictures < TRIAL_PICTURES ? USUAL_DEPTH : 0;
    }
    d->n_pictures++;
    unsigned place = 0;
    while (place < d->n && d->highest[place] > pts) {
        place++;
    }
    /* A pyramid of B-frames deepens by one level at a time. */
    bool is_too_deep = place > DECODE_DEPTH_MAX || place > MAX(d->depth + 1, USUAL_DEPTH);
    if (is_too_deep || (place > 0 && !may_reorder)) { /* the clock was set back */
        d->n = place = 0;
    }
    d->has_reordered |= place > 0;
    d->depth = MAX(d->depth, place);
    d->n = MIN(d->n + 1, DECODE_DEPTH_MAX + 1);
    memmove(d->highest + place + 1, d->highest + place, (d->n - 1 - place) * sizeof(pts));
    d->highest[place] = pts;
    if (d->depth < d->n) {
        return d->highest[d->depth];
    }
    return d->highest[d->n - 1] - (int64_t)(d->depth + 1 - d->n) * USUAL_TICKS;
}
