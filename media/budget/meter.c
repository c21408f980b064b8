#include "media/budget/meter.h"

#include <sys/param.h>

bool meter_is_due(const struct meter *m, uint32_t moving, int64_t dts)
{
    return moving != m->moving || (moving != 0 && dts - m->start.dts >= METER_SAMPLE_TICKS);
}

static uint32_t difference(int64_t from, int64_t to)
{
    return (uint32_t)MIN(MAX(to - from, 0), UINT32_MAX);
}

struct wire_load meter_take(struct meter *m, uint32_t moving, const struct meter_reading *now)
{
    struct wire_load load = {0};
    if (m->moving != 0) {
        load = (struct wire_load){.moving = m->moving,
                                  .ticks = difference(m->start.dts, now->dts),
                                  .cpu_us = difference(m->start.cpu_us, now->cpu_us),
                                  .wall_us = difference(m->start.wall_us, now->wall_us)};
    }
    *m = (struct meter){moving, *now};
    return load;
}
