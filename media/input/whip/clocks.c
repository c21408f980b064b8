#include "media/input/whip/clocks.h"

#include <stdlib.h>

#define MS           ((int64_t)CLOCKS_HZ / 1000)
#define LEAP         (1000 * MS)
#define PLAUSIBLE    (1000 * MS) /* between sender reports and arrivals */
#define SAMPLE_EVERY (250 * MS)
#define FASTER       (4 * MS) /* than the last sample: the frame is sampled at once */

static int64_t ticks_of(const struct track_clock *c, int64_t units)
{
    return units / c->hz * CLOCKS_HZ + units % c->hz * CLOCKS_HZ / c->hz;
}

int64_t clock_time(struct track_clock *c, uint32_t timestamp, int64_t arrival_us)
{
    int64_t arrival = arrival_us * MS / 1000;
    int64_t step = c->is_started ? (int32_t)(timestamp - c->timestamp) : 0;
    c->has_leaped = ticks_of(c, step) - (arrival - c->arrival) > LEAP;
    /* Only endless jumps get to 2^32 s. Tags wrap there too. */
    c->units = (c->units + step) % (c->hz << 32);
    c->is_started = true;
    c->timestamp = timestamp;
    c->arrival = arrival;
    return ticks_of(c, c->units);
}

static int64_t reported_wall(const struct track_clock *c)
{
    return (int64_t)((c->report.ntp >> 20) * CLOCKS_HZ >> 12);
}

static int64_t reported_time(const struct track_clock *c)
{
    return ticks_of(c, c->units + (int32_t)(c->report.timestamp - c->timestamp));
}

int64_t clock_origin(struct track_clock *c, const struct track_clock *other, int64_t time)
{
    if (c->has_origin) {
        return c->origin;
    }
    c->has_origin = true;
    c->transit = c->arrival - time;
    if (!other->has_origin) {
        return c->origin;
    }
    int64_t measured = c->transit - other->transit;
    int64_t reported =
        reported_wall(c) - reported_time(c) - (reported_wall(other) - reported_time(other));
    bool is_reported = c->has_report && other->has_report && llabs(reported - measured) < PLAUSIBLE;
    c->origin = is_reported ? reported : measured;
    return c->origin;
}

void clock_sample(struct track_clock *c, int64_t time, bool is_video,
                  const struct tags_stream *stream)
{
    int64_t transit = c->arrival - time;
    if (c->arrival - c->sampled < SAMPLE_EVERY && transit > c->transit - FASTER) {
        return;
    }
    c->sampled = c->arrival;
    c->transit = transit;
    if (stream->sample == NULL || !stream->started) {
        return;
    }
    const struct sync_sample sample = {
        .is_video = is_video,
        .has_report = c->has_report,
        .arrival = {tags_timestamp_ms(stream, time + c->origin), (uint32_t)(c->arrival / MS)},
        .report = {tags_timestamp_ms(stream, reported_time(c) + c->origin),
                   (uint32_t)(reported_wall(c) / MS)}};
    stream->sample(stream->data, &sample);
}
