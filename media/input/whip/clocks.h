/* Converts a track's RTP timestamps, which start at a random value, to 90 kHz from the stream's
 * start. It corrects nothing. The node's timeline does that, with the samples that this takes
 * (media/intake/sync.h). Starts zeroed but for `hz`. Pure. */
#ifndef MEDIA_INPUT_WHIP_CLOCKS_H
#define MEDIA_INPUT_WHIP_CLOCKS_H

#include "media/input/tags.h"
#include "media/input/whip/rtp.h"

#define CLOCKS_HZ 90000

struct track_clock {
    int64_t hz;
    bool is_started, has_origin, has_report;
    bool has_leaped;    /* the last timestamp is much further ahead than its arrival explains */
    uint32_t timestamp; /* the last one */
    int64_t units;      /* the same, without wraps */
    int64_t arrival;
    struct rtcp_sender_report report;
    int64_t origin;
    int64_t sampled, transit; /* of the last sample: its arrival, and that minus its time */
};

/* The track's own time. */
int64_t clock_time(struct track_clock *c, uint32_t timestamp, int64_t arrival_us);
/* Call it after clock_time, with the frame's decode time. Returns what to add to the track's times,
 * which the first call decides. */
int64_t clock_origin(struct track_clock *c, const struct track_clock *other, int64_t time);
/* Call it with the same time, after the frame was written to `stream`. */
void clock_sample(struct track_clock *c, int64_t time, bool is_video,
                  const struct tags_stream *stream);

#endif
