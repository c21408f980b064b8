#include "clients/cli/plan/encoding.h"

#include <math.h>

#include "media/budget/offer.h"

#define VIDEO_RUNGS 4
#define RUNGS       (VIDEO_RUNGS + 1) /* with audio */
#define SHARED_RUNG 1                 /* 360p */

/* The ladder that the costs describe, the smallest quality first. */
static const struct rendition ladder[VIDEO_RUNGS] = {
    {.kind = RENDITION_ENCODED, .lines = 160, .fps = 30},
    {.kind = RENDITION_ENCODED, .lines = 360, .fps = 30},
    {.kind = RENDITION_ENCODED, .lines = 480, .fps = 30},
    {.kind = RENDITION_ENCODED, .lines = 720, .fps = 30},
};
/* Of the CPU time beyond `ladder_decoding`, which includes the smallest quality. */
static const double work_share[VIDEO_RUNGS] = {0, 0.2, 0.25, 0.55};

/* Viewers come and choose independently.
 * So a quality with v viewers on average has none for e^-v of the time. */
static double time_with(const struct plan_site *site, double viewers)
{
    return site->encodes_always ? 1 : 1 - exp(-viewers);
}

static bool follows_audience(const struct plan_site *site)
{
    return !site->has_no_budget && !site->encodes_always;
}

/* The share of the time for which each rung is encoded. Returns the number of the offered ones.
 * The viewers of any other rung take the next lower one. */
static unsigned share_viewers(const struct plan_site *site, double audience, double viewers_each,
                              double ret_times[VIDEO_RUNGS])
{
    uint32_t offered = UINT32_MAX;
    if (follows_audience(site)) {
        offered = offer_paused_bits(ladder, VIDEO_RUNGS, (uint64_t)fmin(audience, UINT32_MAX));
    }
    unsigned n_offered = 0;
    double viewers = 0;
    for (unsigned i = VIDEO_RUNGS; i-- > 0;) {
        viewers += viewers_each;
        ret_times[i] = 0;
        if ((offered >> i & 1) != 0) {
            ret_times[i] = time_with(site, viewers);
            viewers = 0;
            n_offered++;
        }
    }
    return n_offered;
}

/* The part of a whole ladder's CPU time that the rungs add to the decoding. */
static double work_of(const struct plan_site *site, const double *cost, double audience,
                      const double times[VIDEO_RUNGS])
{
    if (follows_audience(site) && audience < OFFER_SMALL_AUDIENCE) {
        return cost[COST_LADDER_SHARED] * times[SHARED_RUNG];
    }
    double share = 0;
    for (unsigned i = 0; i < VIDEO_RUNGS; i++) {
        share += work_share[i] * times[i];
    }
    return (1 - cost[COST_LADDER_DECODING]) * share;
}

/* The part of a whole ladder's bytes. */
static double bytes_of(const double times[VIDEO_RUNGS])
{
    double encoded = 0, all = 0;
    for (unsigned i = 0; i < VIDEO_RUNGS; i++) {
        double bps = rendition_bps(ladder[i].lines, ladder[i].fps);
        encoded += times[i] * bps;
        all += bps;
    }
    return encoded / all;
}

struct plan_encoding plan_encoding_of(const struct plan_site *site, const double *cost,
                                      double viewers)
{
    /* If the costs have another number of qualities, each rung stands for its share of them. */
    double qualities = fmax(0, cost[COST_LADDER_QUALITIES] - 1);
    double lower_viewers = viewers * site->lower_percent / 100;
    double viewers_each = lower_viewers / fmax(1, qualities);
    double times[VIDEO_RUNGS];
    unsigned n_offered = 1 + share_viewers(site, viewers, viewers_each, times);

    double running = time_with(site, viewers_each); /* audio */
    for (unsigned i = 0; i < VIDEO_RUNGS; i++) {
        running += times[i];
    }
    struct plan_encoding e = {
        .offered = qualities * n_offered / RUNGS,
        .lower_viewers = viewers_each * RUNGS / n_offered,
        .encoded = running / n_offered,
        .decoded = time_with(site, lower_viewers * VIDEO_RUNGS / RUNGS),
        .bytes = cost[COST_LADDER_BYTES] * bytes_of(times),
    };
    double work = cost[COST_LADDER_DECODING] * e.decoded + work_of(site, cost, viewers, times);
    e.cores = work * cost[COST_LADDER_CORES];
    return e;
}
