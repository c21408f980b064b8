#include "media/worker/demand.h"

#include <sys/param.h>

static bool update(struct demand *d, uint32_t requested, int64_t elapsed_ticks)
{
    const uint32_t before = d->bits.needed;
    d->bits.needed = ~d->on_demand;
    for (unsigned id = 1; id < WIRE_RENDITIONS; id++) {
        d->left_ticks[id] = MAX(d->left_ticks[id] - elapsed_ticks, 0);
        if (((requested | d->bits.watched | d->held) >> id & 1) != 0) {
            d->left_ticks[id] = d->linger_ticks;
        }
        if (d->left_ticks[id] > 0) {
            d->bits.needed |= 1U << id;
        }
    }
    return d->bits.needed != before;
}

void demand_init(struct demand *d, const struct wire_start *start)
{
    *d = (struct demand){
        .on_demand = start->on_demand, .dts = -1, .linger_ticks = DEMAND_LINGER_TICKS};
    (void)update(d, ~start->paused, 0);
}

void demand_grant(struct demand *d, const struct wire_grant *grant)
{
    d->bits.has_budget = true;
    d->bits.refused = grant->refused;
    d->bits.frugal = grant->frugal;
    d->bits.is_busy = grant->is_busy;
    d->held = grant->held;
    d->linger_ticks = (int64_t)grant->linger_ms * (CMAF_VIDEO_HZ / 1000);
    for (unsigned id = 1; id < WIRE_RENDITIONS; id++) {
        d->left_ticks[id] = MIN(d->left_ticks[id], d->linger_ticks);
    }
}

bool demand_watch(struct demand *d, const struct wire_watch *watch)
{
    d->bits.watched = watch->wanted;
    return update(d, watch->requested, 0);
}

bool demand_advance(struct demand *d, int64_t dts)
{
    int64_t elapsed_ticks = d->dts < 0 ? 0 : MAX(dts - d->dts, 0);
    d->dts = dts;
    return update(d, 0, elapsed_ticks);
}
