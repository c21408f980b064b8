/* How long a channel was live and watched, per broadcast and per month. The lifecycle view sums it
 * from rules level 10 on. The sums outlive the recordings, and hold no text.
 *
 * A count of viewers holds until the next one. Time is counted up to the newest claim or part, so
 * the wait for a lost encoder at the end is left out.
 *
 * Queries: 0, WEIR_ENOTFOUND for an invalid name, WEIR_EUNAVAILABLE, or an error of the store. Loop
 * thread of the views. */
#ifndef VIEWS_STATISTICS_STATISTICS_H
#define VIEWS_STATISTICS_STATISTICS_H

#include "views/statistics/playback.h"
#include "views/views.h"

struct statistics_sums {
    uint64_t live_ms;
    uint64_t watch_ms; /* of all viewers together */
    uint32_t peak_viewers;
    struct statistics_playback playback;
};

struct statistics_broadcast {
    uint64_t id;
    int64_t start_offset;
    int64_t started_ms, ended_ms; /* ended_ms 0: still running */
    int64_t counted_ms;           /* the sums reach up to this time */
    uint32_t viewers;             /* since then */
    uint64_t views;               /* different persons */
    struct statistics_sums sums;
};

struct statistics_month {
    uint32_t broadcasts; /* that began in it */
    int64_t video_views; /* of recordings; only a query fills it in */
    struct statistics_sums sums;
};

/* Months are numbered 12 * year + (0 to 11), in UTC. Pure. */
uint32_t statistics_month_of(int64_t ms);
int64_t statistics_month_start_ms(uint32_t month);

/* Newest first, those with a lower start_offset. A non-zero result of cb ends the walk and is
 * returned. */
typedef int (*statistics_broadcast_cb)(void *data, const struct statistics_broadcast *broadcast);
int statistics_broadcasts(struct views *views, const char *channel, int64_t start_offset,
                          statistics_broadcast_cb cb, void *data);
/* All zero for a month without a broadcast. */
int statistics_month(struct views *views, const char *channel, uint32_t month,
                     struct statistics_month *ret_month);
/* The count of viewers that the log has for the running broadcast; 0 without one. */
uint32_t statistics_viewers_now(struct views *views, const char *channel);

#endif
