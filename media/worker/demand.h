/* Decides which renditions viewers need. A request counts for a while, by the time of the video. A
 * link in instant mode is a lasting request. Pure. */
#ifndef MEDIA_WORKER_DEMAND_H
#define MEDIA_WORKER_DEMAND_H

#include "media/package/cmaf.h"
#include "media/worker_wire.h"

#define DEMAND_LINGER_TICKS ((int64_t)30 * CMAF_VIDEO_HZ) /* unless a GRANT has another time */
/* The most complete segments with which a paused rendition resumes. */
#define DEMAND_PAST_SEGMENTS 3

/* Bits by the renditions' numbers. */
struct demand_bits {
    uint32_t needed;
    uint32_t watched; /* in instant mode, which needs no past */
    bool has_budget;  /* the node has sent a GRANT, with these: */
    uint32_t refused, frugal;
    bool is_busy;
};

struct demand {
    struct demand_bits bits;
    uint32_t on_demand;
    uint32_t held; /* by the GRANT, which counts as a lasting request */
    int64_t dts;   /* of the last picture; -1: none */
    int64_t linger_ticks;
    int64_t left_ticks[WIRE_RENDITIONS];
};

/* A rendition that does not begin paused had viewers at the previous worker. */
void demand_init(struct demand *d, const struct wire_start *start);
void demand_grant(struct demand *d, const struct wire_grant *grant);
/* These return whether `bits.needed` has changed. */
bool demand_watch(struct demand *d, const struct wire_watch *watch);
bool demand_advance(struct demand *d, int64_t dts);

#endif
