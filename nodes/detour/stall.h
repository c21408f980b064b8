/* Decides from the traffic of one connection whether it may have stalled.
 *
 * A stall only causes a probe, so a long poll or a slow disk may look like one. Time is counted in
 * ticks of DETOUR_TICK_US: a pause of the own loop is then no silence. Pure. */
#ifndef NODES_DETOUR_STALL_H
#define NODES_DETOUR_STALL_H

#include "nodes/detour/table.h"

/* Zeroed: a connection that is being dialled. */
struct stall_detector {
    bool is_connected;
    bool has_received;      /* since the last tick */
    bool awaits_response;   /* it has sent something since it last received */
    unsigned waiting_ticks; /* for that response, or for the connection */
    unsigned silent_ticks;
    unsigned flowing_ticks; /* with received data, since it last sent */
};

void stall_note_connected(struct stall_detector *d);
void stall_note_sent(struct stall_detector *d);
void stall_note_received(struct stall_detector *d);
/* Reports each stall once. */
enum detour_sign stall_tick(struct stall_detector *d);
/* The connection has waited across a tick. If its owner closes it now, that is likely a timeout. */
bool stall_is_waiting(const struct stall_detector *d);

#endif
