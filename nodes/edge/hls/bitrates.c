#include "nodes/edge/hls/bitrates.h"

#include <string.h>
#include <sys/param.h>

uint32_t edge_average_bandwidth(int64_t bytes, int64_t us)
{
    const int64_t ms = us / 1000;
    return ms > 0 ? (uint32_t)MIN((uint64_t)bytes * 8000 / (uint64_t)ms, UINT32_MAX) : 0;
}

void bitrate_meter_add(struct bitrate_meter *m, const struct playlist_segment *s)
{
    if (s->gap || s->removed) {
        return;
    }
    if (m->n == BITRATE_METER_SEGMENTS) {
        memmove(m->newest, m->newest + 1, --m->n * sizeof(m->newest[0]));
    }
    m->newest[m->n++] = (struct peak_segment){s->size, s->duration_us};
    m->total.bytes += s->size;
    m->total.us += s->duration_us;
    const uint32_t bps =
        peak_ending_with(m->newest, m->n, m->variant->rendition->target_duration_ms);
    m->peak = MAX(m->peak, bps);
}

void bitrate_meter_finish(const struct bitrate_meter *m)
{
    const uint32_t average = edge_average_bandwidth((int64_t)m->total.bytes, (int64_t)m->total.us);
    if (average > 0) {
        m->variant->average_bandwidth = average;
        m->variant->bandwidth = MAX(m->peak, average);
    }
}
