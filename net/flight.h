/* Limits the unacknowledged bytes of a TCP connection whose line has just become slower. Pure.
 *
 * TCP notices that only when the router's queue overflows, and then delivers nothing for a while.
 * This notices bytes that are overdue. It then allows what the line carries in a little more than a
 * round trip, which keeps the line busy. The limit ends soon, and the round trip of that moment
 * counts as normal: the delay may come from other traffic, which must not starve the video. */
#ifndef NET_FLIGHT_H
#define NET_FLIGHT_H

#include <stdbool.h>
#include <stdint.h>

#define FLIGHT_SAMPLES 8

struct flight_sample {
    int64_t at_ms;
    int64_t sent, delivered; /* bytes so far; selective acknowledgements count */
};

/* Starts as zero. */
struct flight {
    struct flight_sample samples[FLIGHT_SAMPLES]; /* the newest first */
    unsigned n_samples;
    bool is_limited;
    int64_t limited_ms; /* since when */
    int64_t normal_rtt_ms;
};

/* Records the connection's state, with its smoothed round trip. False: write nothing now. */
bool flight_admit(struct flight *f, const struct flight_sample *now, int64_t rtt_ms);

#endif
