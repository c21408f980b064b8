/* The part of the timeline that measures the A/V offset, and the speeds of both clocks.
 *
 * A source declares how its tracks relate: by a shared clock, or by RTCP sender reports. Arrival
 * times are a second, less exact measure, because the video's lag behind the audio seldom changes.
 *
 *   DECLARED  a clock has stepped, or the lag keeps changing one way  -> ARRIVAL
 *   ARRIVAL   the declaration gives the usual lag again               -> DECLARED
 *
 * So a track that is only delayed keeps its timestamps. RTP without plausible reports follows
 * arrival times. Samples are judged by the timeline's present mapping, so no fault is corrected
 * twice. Starts zeroed. Pure. */
#ifndef MEDIA_INTAKE_SYNC_H
#define MEDIA_INTAKE_SYNC_H

#include "media/intake/timeline_track.h"

#define SYNC_WINDOWS 5 /* of a second each */

/* A track's timestamp at a time of another clock. Both wrap. */
struct sync_point {
    uint32_t timestamp_ms, time_ms;
};

struct sync_sample {
    bool is_video, has_report;
    struct sync_point arrival;
    struct sync_point report; /* the last sender report */
};

struct sync_track {
    struct sync_point fastest[SYNC_WINDOWS]; /* of each window, newest first */
    unsigned n_samples;                      /* in the open window */
    bool has_report;
    struct sync_point reports[SYNC_WINDOWS]; /* the last one of each window */
};

struct sync {
    bool is_rtp;
    enum { SYNC_DECLARED, SYNC_ARRIVAL } reference;
    struct sync_track video, audio;
    uint32_t window_ms;  /* start of the open window */
    unsigned n_windows;  /* complete ones, up to SYNC_WINDOWS */
    unsigned n_doubtful; /* windows in which a changed lag counts as a step */
    bool has_stepped, knows_first_lag, knows_lag;
    double first_lag_ms, usual_lag_ms;
    double drift_ms;   /* how far the lag has left the usual one ... */
    unsigned n_drifts; /* ... in so many windows */
    double error_ms;   /* the video must become so much later; the timeline works it off */
};

/* Both tracks must have started. True: a window has ended, and error_ms and rates are new. */
bool sync_add(struct sync *s, const struct sync_sample *sample, struct timeline_track *video,
              struct timeline_track *audio);
/* The timeline has removed a step. `is_shared`: both clocks have now made it. */
void sync_note_step(struct sync *s, bool is_shared);
/* An irregular timestamp was kept, but may have been a step. */
void sync_note_doubt(struct sync *s);

#endif
