/* Limits the reports of one address, and those of the whole node or relay's process.
 *
 * A report costs its address time: a quarter of the viewing time, ten times the stalled time, and
 * at least QUOTA_COST_MIN_MS. Real time pays the debt. So an address counts as at most four
 * viewers, and adds at most six minutes of stalls in an hour, after a first burst.
 *
 * No address is stored. Many addresses share a slot, which holds only a time. Pure. */
#ifndef NODES_EDGE_PLAYBACK_QUOTA_H
#define NODES_EDGE_PLAYBACK_QUOTA_H

#include <stdbool.h>

#include "base/limits/token_bucket.h"
#include "nodes/edge/playback/report.h"

#define QUOTA_SLOTS         65536
#define QUOTA_VIEWERS       4
#define QUOTA_STALL_WEIGHT  10
#define QUOTA_COST_MIN_MS   5000
#define QUOTA_DEBT_MAX_MS   300000
#define QUOTA_REPORTS_PER_S 500
/* For players beyond the node's limit. Those that go on reporting are a sample of all. */
#define QUOTA_NODE_PAUSE_S  600
#define QUOTA_START_COST_MS 600000ULL

/* Zeroed: nothing is used. */
struct playback_quota {
    struct token_bucket reports[QUOTA_SLOTS], starts[QUOTA_SLOTS];
    uint64_t second;
    uint32_t n_reports; /* accepted in that second */
};

/* 0: the report is accepted and charged. Otherwise the player's pause, in seconds. */
uint32_t playback_quota_charge(struct playback_quota *quota, uint32_t address_hash,
                               const struct playback_figures *figures, uint64_t now_ms);
/* Its two parts, for a relay's sums. False: the limit is reached. */
bool playback_quota_charge_node(struct playback_quota *quota, uint64_t now_ms);
bool playback_quota_charge_address(struct playback_quota *quota, uint32_t address_hash,
                                   const struct playback_figures *figures, uint64_t now_ms);
/* True: the start counts for the broadcast's statistics. An address has QUOTA_VIEWERS at once, and
 * then one in QUOTA_START_COST_MS. */
bool playback_quota_charge_start(struct playback_quota *quota, uint32_t address_hash,
                                 uint64_t broadcast, uint64_t now_ms);

#endif
