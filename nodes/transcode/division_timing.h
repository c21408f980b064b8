/* Decides when a stream is divided. LL-HLS stands still from the boundary until the log has all
 * earlier video and the new broadcast, so a division avoids slow disks. An urgent one accepts the
 * stall, but only once the log has shown that it works. Storage limits need a routine one in the
 * end. So after half an hour, it gets one try on disks that are slow but keep up. Pure.
 *
 *   IDLE     a request, and the recorder is prompt       -> TRYING
 *            an urgent request otherwise                 -> PROBING
 *   TRYING   the recorder is slow after all              -> IDLE, or PROBING if urgent
 *   PROBING  the log answers                             -> FORCING, or IDLE if nobody asks
 *   FORCING  the recorder takes too long even so         -> PROBING
 *
 * Zeroed at first, and after the log's verdict on a division. */
#ifndef NODES_TRANSCODE_DIVISION_TIMING_H
#define NODES_TRANSCODE_DIVISION_TIMING_H

#include <stdbool.h>
#include <stdint.h>

enum timing_state { TIMING_IDLE, TIMING_TRYING, TIMING_PROBING, TIMING_FORCING };

struct division_timing {
    enum timing_state state;
    bool is_asked, is_urgent;
    uint64_t beats, asked_beat; /* since the first request; at the latest one */
    unsigned stalled_beats;
};

struct timing_facts {
    bool is_prompt;
    uint64_t lag_ms;     /* of the recorder */
    bool is_at_boundary; /* all renditions wait there */
    bool awaits_log;     /* for the probe, or for the division itself */
};

void division_timing_request(struct division_timing *t, bool is_routine, struct timing_facts facts);
/* Call it every WIRE_BEAT_MS. */
void division_timing_beat(struct division_timing *t, struct timing_facts facts);

#endif
