/* Puts sound and pictures on one timeline of 90 kHz. Their RTP clocks start at random values.
 *
 * Sender reports relate the two clocks. Without them, the fastest packets of both tracks are taken
 * to be equally fast. Sound keeps its times, and pictures follow in small steps. Starts zeroed but
 * for `hz`. Pure. */
#ifndef MEDIA_INPUT_WHIP_CLOCKS_H
#define MEDIA_INPUT_WHIP_CLOCKS_H

#include "media/input/whip/rtp.h"

#define CLOCKS_HZ 90000

struct track_clock {
    int64_t hz;
    bool is_started, has_offset, has_report;
    uint32_t timestamp; /* the last one */
    int64_t units;      /* the same, without wraps and jumps */
    int64_t arrival;
    int64_t transits[2], window; /* least arrival - time: in this window, and in the one before */
    struct rtcp_sender_report report;
    int64_t offset;
    bool is_moving;
};

/* The track's own time. */
int64_t clock_time(struct track_clock *c, uint32_t timestamp, int64_t arrival_us);
/* Call it after clock_time, with the frame's decode time. Returns what to add to the track's times.
 * That changes only for the track that `follows` the other. */
int64_t clock_offset(struct track_clock *c, const struct track_clock *other, int64_t time,
                     bool follows);

#endif
