/* How one track's timestamps map to the timeline (timeline.h). Pure. */
#ifndef MEDIA_INTAKE_TIMELINE_TRACK_H
#define MEDIA_INTAKE_TIMELINE_TRACK_H

#include <stdbool.h>
#include <stdint.h>

struct timeline_track {
    bool started;
    uint32_t wire_ms;   /* the last timestamp, as received */
    double position_ms; /* its place on the timeline */
    int64_t out_ms;     /* the same in whole ms, and at least 0 */
    double rate;        /* ms of the timeline for each ms of the timestamps */

    /* What tells a step of the clock from a gap or from disorder. */
    int64_t high_ms;         /* the highest out_ms */
    int64_t other_ms;        /* out_ms of the other track at the last frame; -1: it had none */
    int32_t intervals_ms[3]; /* the last positive ones between timestamps */
    unsigned n_regular;      /* frames in a row without a gap or disorder */
    unsigned n_behind;       /* frames in a row far below high_ms */
    int64_t transit_ms;      /* arrival minus out_ms, of the fastest recent frame */
    int pace;                /* rises while frames arrive no faster than real time */
};

/* The place of a recent timestamp, by the present mapping. */
static inline double timeline_track_position(const struct timeline_track *track, uint32_t wire_ms)
{
    return track->position_ms + (int32_t)(wire_ms - track->wire_ms) * track->rate;
}

#endif
