#include "nodes/detour/stall.h"

#define SILENT_TICKS  4 /* longer than the log's connections pause between pings */
#define WAITING_TICKS 2 /* at least one whole tick */
#define FLOWING_TICKS 3 /* then it is a stream, such as that of instant mode */

void stall_note_connected(struct stall_detector *d)
{
    *d = (struct stall_detector){.is_connected = true};
}

void stall_note_sent(struct stall_detector *d)
{
    d->awaits_response = true;
    d->flowing_ticks = 0;
}

void stall_note_received(struct stall_detector *d)
{
    d->has_received = true;
    d->awaits_response = false;
    d->waiting_ticks = 0;
}

enum detour_sign stall_tick(struct stall_detector *d)
{
    if (d->awaits_response || !d->is_connected) {
        d->waiting_ticks++;
    }
    if (!d->is_connected) {
        return d->waiting_ticks == WAITING_TICKS ? DETOUR_STALLED : DETOUR_IDLE;
    }
    if (d->has_received) {
        d->has_received = false;
        d->silent_ticks = 0;
        d->flowing_ticks++;
        return DETOUR_RECEIVING;
    }
    bool expects_data = d->waiting_ticks >= WAITING_TICKS || d->flowing_ticks >= FLOWING_TICKS;
    if (++d->silent_ticks < SILENT_TICKS || !expects_data) {
        return DETOUR_IDLE;
    }
    stall_note_connected(d);
    return DETOUR_STALLED;
}

bool stall_is_waiting(const struct stall_detector *d)
{
    return d->waiting_ticks > 0;
}
