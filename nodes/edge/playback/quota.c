#include "nodes/edge/playback/quota.h"

#include <sys/param.h>

#define ADDRESS_PAUSE_MIN_S 30u

static uint64_t cost_ms(const struct playback_figures *f)
{
    int64_t cost = f->viewing_ms / QUOTA_VIEWERS + f->stalled_ms * QUOTA_STALL_WEIGHT;
    return (uint64_t)MAX(cost, QUOTA_COST_MIN_MS);
}

/* 0: none. It ignores the report's own figures. Otherwise it would prefer those without stalls. */
static uint32_t pause_of_address_s(const struct playback_quota *quota, uint32_t address_hash,
                                   uint64_t now_ms)
{
    const struct token_bucket *bucket = &quota->reports[address_hash % QUOTA_SLOTS];
    uint64_t debt_ms = token_bucket_debt(bucket, QUOTA_DEBT_MAX_MS, now_ms);
    return debt_ms > 0 ? ADDRESS_PAUSE_MIN_S + (uint32_t)(debt_ms / 1000) : 0;
}

bool playback_quota_charge_address(struct playback_quota *quota, uint32_t address_hash,
                                   const struct playback_figures *figures, uint64_t now_ms)
{
    if (pause_of_address_s(quota, address_hash, now_ms) > 0) {
        return false;
    }
    token_bucket_charge(&quota->reports[address_hash % QUOTA_SLOTS], cost_ms(figures), now_ms);
    return true;
}

bool playback_quota_charge_node(struct playback_quota *quota, uint64_t now_ms)
{
    if (quota->second != now_ms / 1000) {
        quota->second = now_ms / 1000;
        quota->n_reports = 0;
    }
    if (quota->n_reports == QUOTA_REPORTS_PER_S) {
        return false;
    }
    quota->n_reports++;
    return true;
}

uint32_t playback_quota_charge(struct playback_quota *quota, uint32_t address_hash,
                               const struct playback_figures *figures, uint64_t now_ms)
{
    uint32_t pause_s = pause_of_address_s(quota, address_hash, now_ms);
    if (pause_s > 0) {
        return pause_s;
    }
    if (!playback_quota_charge_node(quota, now_ms)) {
        return QUOTA_NODE_PAUSE_S;
    }
    (void)playback_quota_charge_address(quota, address_hash, figures, now_ms);
    return 0;
}

bool playback_quota_charge_start(struct playback_quota *quota, uint32_t address_hash,
                                 uint64_t broadcast, uint64_t now_ms)
{
    return token_bucket_take(&quota->starts[(address_hash ^ broadcast) % QUOTA_SLOTS],
                             QUOTA_START_COST_MS, QUOTA_VIEWERS * QUOTA_START_COST_MS, now_ms);
}
