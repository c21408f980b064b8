#include "nodes/ingest/progress/throttle.h"

#include <sys/param.h>

/* A live encoder sends at most this at once, after its connection has stalled. */
#define BURST_MS           15000
#define CONGESTED_BURST_MS 5000
#define LEAD_MAX_MS        30000 /* more is forgotten, so that no pause takes longer */
#define STEP_MAX_MS        10000 /* more is a jump of the timestamps */
#define UNRECORDED_MS      30000 /* a new worker could replay that much */
#define PERCENT            95 /* of its length that video costs; encoders' clocks are not exact */

void throttle_see_media(struct throttle *t, int64_t timeline_ms, uint64_t now_ms)
{
    if (!t->has_media) {
        t->has_media = true;
        t->first_ms = timeline_ms;
        t->sent_ms = timeline_ms + t->resent_ms;
    }
    if (timeline_ms <= t->sent_ms) {
        return;
    }
    const uint64_t cost_ms = (uint64_t)MIN(timeline_ms - t->sent_ms, STEP_MAX_MS) * PERCENT / 100;
    const uint64_t room_ms = LEAD_MAX_MS - token_bucket_used(&t->lead, now_ms);
    token_bucket_charge(&t->lead, MIN(cost_ms, room_ms), now_ms);
    t->sent_ms = timeline_ms;
}

bool throttle_is_ahead(const struct throttle *t, uint64_t now_ms)
{
    return token_bucket_used(&t->lead, now_ms) > CONGESTED_BURST_MS;
}

bool throttle_holds(const struct throttle *t, int64_t recorded_ms, bool is_congested,
                    uint64_t now_ms)
{
    const uint64_t lead_ms = token_bucket_used(&t->lead, now_ms);
    if (is_congested && throttle_is_ahead(t, now_ms)) {
        return true;
    }
    return lead_ms > BURST_MS && t->sent_ms - MAX(recorded_ms, t->first_ms) > UNRECORDED_MS;
}
