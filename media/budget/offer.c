#include "media/budget/offer.h"

#include <assert.h>

static uint32_t size_of(const struct rendition *r)
{
    return rendition_bps(r->lines, r->fps);
}

/* The bit of the smallest one that is not among `offered`; 0: there is none. */
static uint32_t smallest_other(const struct rendition *ladder, unsigned n, uint32_t offered)
{
    unsigned best = n;
    for (unsigned i = 0; i < n; i++) {
        if ((offered >> i & 1) == 0 &&
            (best == n || size_of(&ladder[i]) < size_of(&ladder[best]))) {
            best = i;
        }
    }
    return best < n ? 1U << best : 0;
}

static uint32_t shared_bit(const struct rendition *ladder, unsigned n)
{
    unsigned best = n;
    for (unsigned i = 0; i < n; i++) {
        const struct rendition *r = &ladder[i];
        const bool is_small =
            r->kind == RENDITION_ENCODED && r->lines <= OFFER_SHARED_LINES && r->fps <= 30;
        if (is_small && (best == n || r->lines > ladder[best].lines)) {
            best = i;
        }
    }
    return best < n ? 1U << best : 0;
}

uint32_t offer_paused_bits(const struct rendition *ladder, unsigned n, uint64_t viewers)
{
    assert(n <= 32);
    uint32_t offered = 0;
    for (unsigned i = 0; i < n; i++) {
        const bool is_free = ladder[i].kind != RENDITION_ENCODED;
        offered |= (uint32_t)(is_free || viewers >= OFFER_FULL_AUDIENCE) << i;
    }
    offered |= smallest_other(ladder, n, offered) | shared_bit(ladder, n);
    for (uint64_t step = OFFER_SMALL_AUDIENCE; step <= viewers && step < OFFER_FULL_AUDIENCE;
         step *= 2) {
        offered |= smallest_other(ladder, n, offered);
    }
    return offered;
}
