#include "media/package/part_length.h"

#include <assert.h>
#include <sys/param.h>

#include "media/package/cmaf.h"

#define TICKS_PER_MS   (CMAF_VIDEO_HZ / 1000)
#define ROUNDING_MS    2
#define ROUNDING_TICKS ((int64_t)ROUNDING_MS * TICKS_PER_MS)
/* An even part lies in the middle of the allowed range. */
#define TARGET_PER_MILLE      1075
#define LAST_PART_PERCENT_MIN 55

uint32_t part_even_target_ms(uint32_t part_ms_max, uint32_t segment_ms)
{
    const uint32_t sum_ms = segment_ms * TARGET_PER_MILLE / 1000;
    return sum_ms / howmany(sum_ms, part_ms_max);
}

uint32_t part_limit_of_target(uint32_t target_ms)
{
    return (target_ms - ROUNDING_MS) * TICKS_PER_MS;
}

uint32_t part_target_ms_of_limit(uint32_t limit)
{
    return limit / TICKS_PER_MS + ROUNDING_MS;
}

struct part_length part_even_length(int64_t rest, int64_t frame, uint32_t limit)
{
    assert(rest > 0 && frame > 0);
    if (rest <= limit) {
        return (struct part_length){limit, limit};
    }
    const int64_t target = (int64_t)limit + ROUNDING_TICKS;
    const int64_t allowed = MIN(howmany(target * PART_PERCENT_MIN, 100), limit);
    const int64_t shortest = roundup(allowed, frame), longest = limit / frame * frame;
    if (shortest <= longest) {
        const int64_t n_parts = howmany(rest - (frame / 2), longest);
        const int64_t last = rest - ((n_parts - 1) * shortest);
        if (last * 100 >= target * LAST_PART_PERCENT_MIN) {
            const int64_t share = MIN(rest / n_parts, longest);
            return (struct part_length){MAX(share - (frame / 2), allowed), limit};
        }
    }
    /* Whole frames don't fit. The segment's end may be rounded up. */
    const int64_t n_parts = howmany(rest + ROUNDING_TICKS, limit);
    const int64_t share = MIN(MAX(howmany(rest + ROUNDING_TICKS, n_parts), allowed), limit);
    return (struct part_length){share, share};
}
