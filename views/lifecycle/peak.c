#include "views/lifecycle/peak.h"

#include <assert.h>
#include <sys/param.h>

/* An upload's fold has only the last two segments, which may last under half a target duration. */
#define INCOMPLETE_RUN_US_MIN 1000000

uint32_t peak_ending_with(const struct peak_segment *segments, unsigned n, uint32_t target_ms)
{
    const uint64_t half_us = MAX(((uint64_t)target_ms + 500) / 1000, 1) * 500000;
    struct peak_segment run = {0};
    uint64_t peak = 0;
    for (unsigned i = n; i-- > 0;) {
        run.bytes += segments[i].bytes;
        run.us += segments[i].us;
        /* One long segment counts, because it raises the target duration of its recording. */
        if (run.us > 3 * half_us && i + 1 < n) {
            break;
        }
        const uint64_t us_min = i == 0 ? MIN(half_us, INCOMPLETE_RUN_US_MIN) : half_us;
        if (run.us >= us_min) {
            peak = MAX(peak, run.bytes * 8000000 / run.us);
        }
    }
    return (uint32_t)MIN(peak, UINT32_MAX);
}

static bool are_neighbours(const struct lifecycle_segment *a, const struct lifecycle_segment *b)
{
    return a->msn + 1 == b->msn && a->earlier_broadcast == b->earlier_broadcast;
}

uint32_t peak_in_ring(const struct lifecycle_rendition *r, unsigned last)
{
    assert(last < r->n_segments);
    struct peak_segment segments[LIFECYCLE_RING_SEGMENTS];
    unsigned first = last + 1;
    do {
        first--;
        segments[first].bytes = r->segments[first]->size;
        segments[first].us = r->segments[first]->duration_us;
    } while (first > 0 && are_neighbours(r->segments[first - 1], r->segments[first]));
    return peak_ending_with(segments + first, last + 1 - first, r->target_duration_ms);
}
