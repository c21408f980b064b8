/* Measures the CPU time that a worker needs for its video, for LOAD. A sample covers only a time in
 * which the same qualities had all frames. Pure. */
#ifndef MEDIA_BUDGET_METER_H
#define MEDIA_BUDGET_METER_H

#include "media/package/cmaf.h"
#include "media/worker_wire.h"

#define METER_SAMPLE_TICKS (2 * CMAF_VIDEO_HZ)

struct meter_reading {
    int64_t cpu_us, wall_us, dts;
};

/* Zeroed: no sample is open. */
struct meter {
    uint32_t moving;
    struct meter_reading start;
};

/* True if this frame ends the open sample. `moving` are bits as in LOAD. */
bool meter_is_due(const struct meter *m, uint32_t moving, int64_t dts);
/* Returns the open sample, and starts the next one. If none was open, all its fields are 0. */
struct wire_load meter_take(struct meter *m, uint32_t moving, const struct meter_reading *now);

#endif
