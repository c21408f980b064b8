#include "nodes/transcode/budget/capacity.h"

#include <sys/param.h>

#define LOWERED_PERCENT 90 /* of what was granted */
#define STEP_PERCENT    10 /* of the maximum */
#define STEP_MS         10000
#define SETTLE_MS       2000
#define TRIAL_MS        60000

void capacity_init(struct capacity *c, uint32_t node_millicores)
{
    const uint32_t most = (uint32_t)((uint64_t)node_millicores * CAPACITY_PERCENT / 100);
    *c = (struct capacity){.millicores = most, .max_millicores = most, .rest_ms = CAPACITY_REST_MS};
}

void capacity_lower(struct capacity *c, uint32_t granted_millicores, uint64_t now_ms)
{
    if (now_ms < c->settled_ms) {
        return;
    }
    if (now_ms < c->trial_until_ms) {
        c->rest_ms = MIN(2 * c->rest_ms, CAPACITY_REST_MS_MAX);
    }
    const uint64_t had = MIN(c->millicores, granted_millicores);
    c->millicores = (uint32_t)(had * LOWERED_PERCENT / 100);
    c->trial_until_ms = 0;
    c->settled_ms = now_ms + SETTLE_MS;
    c->raise_ms = now_ms + c->rest_ms;
}

void capacity_advance(struct capacity *c, uint64_t now_ms)
{
    if (c->trial_until_ms != 0 && now_ms >= c->trial_until_ms) {
        c->trial_until_ms = 0;
        c->rest_ms = CAPACITY_REST_MS;
    }
    if (c->millicores == c->max_millicores || now_ms < c->raise_ms) {
        return;
    }
    const uint32_t step = c->max_millicores * STEP_PERCENT / 100 + 1;
    c->millicores = MIN(c->millicores + step, c->max_millicores);
    c->raise_ms = now_ms + STEP_MS;
    c->trial_until_ms = now_ms + TRIAL_MS;
}
