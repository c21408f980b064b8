#include "media/input/whip/clocks.h"

#include <stdlib.h>
#include <sys/param.h>

#define MS        ((int64_t)CLOCKS_HZ / 1000)
#define WINDOW    (4000 * MS)
#define JUMP      (10000 * MS)
#define PLAUSIBLE (1000 * MS) /* between sender reports and arrivals */
#define TOLERANCE (20 * MS)
#define STEP      (3 * MS) /* for each picture */

static int64_t ticks_of(const struct track_clock *c, int64_t units)
{
    return units * CLOCKS_HZ / c->hz;
}

int64_t clock_time(struct track_clock *c, uint32_t timestamp, int64_t arrival_us)
{
    int64_t arrival = arrival_us * MS / 1000;
    int64_t step = (int32_t)(timestamp - c->timestamp);
    if (c->is_started) {
        int64_t elapsed = arrival - c->arrival;
        c->units += llabs(ticks_of(c, step) - elapsed) > JUMP ? elapsed * c->hz / CLOCKS_HZ : step;
    }
    c->is_started = true;
    c->timestamp = timestamp;
    c->arrival = arrival;
    return ticks_of(c, c->units);
}

static void note_transit(struct track_clock *c, int64_t transit)
{
    if (!c->has_offset || c->arrival / WINDOW != c->window) {
        c->window = c->arrival / WINDOW;
        c->transits[1] = c->has_offset ? c->transits[0] : transit;
        c->transits[0] = transit;
    }
    c->transits[0] = MIN(c->transits[0], transit);
}

static int64_t least_transit(const struct track_clock *c)
{
    return MIN(c->transits[0], c->transits[1]);
}

/* The sender's wall clock at the track's time 0. */
static int64_t reported_origin(const struct track_clock *c)
{
    int64_t wall = (int64_t)((c->report.ntp >> 20) * CLOCKS_HZ >> 12);
    return wall - ticks_of(c, c->units + (int32_t)(c->report.timestamp - c->timestamp));
}

static int64_t wanted_offset(const struct track_clock *c, const struct track_clock *other)
{
    int64_t measured = least_transit(c) - least_transit(other);
    int64_t reported = reported_origin(c) - reported_origin(other);
    bool is_reported = c->has_report && other->has_report && llabs(reported - measured) < PLAUSIBLE;
    return other->offset + (is_reported ? reported : measured);
}

int64_t clock_offset(struct track_clock *c, const struct track_clock *other, int64_t time,
                     bool follows)
{
    note_transit(c, c->arrival - time);
    if (!c->has_offset) {
        c->has_offset = true;
        c->offset = other->has_offset ? wanted_offset(c, other) : 0;
    } else if (follows && other->has_offset) {
        int64_t error = wanted_offset(c, other) - c->offset;
        c->is_moving = llabs(error) > (c->is_moving ? STEP : TOLERANCE);
        if (c->is_moving) {
            c->offset += error > 0 ? STEP : -STEP;
        }
    }
    return c->offset;
}
