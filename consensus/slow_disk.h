/* Guard 14 for disks that are slow or stuck: who should lead, and how long elections may take. It
 * only changes when libraft's timers run, so safety does not depend on it. */
#ifndef CONSENSUS_SLOW_DISK_H
#define CONSENSUS_SLOW_DISK_H

#include <stdbool.h>
#include <stdint.h>

struct group;

/* This node's disk stalls, and that of another connected voter works. */
bool slow_disk_has_fitter_voter(const struct group *g);
/* The same, and those voters are a majority. Fewer could neither elect nor commit any sooner. */
bool slow_disk_has_fitter_majority(const struct group *g);
/* The time that slow disks add to an election or a transfer; 0 with ordinary disks. */
uint64_t slow_disk_allowance_ms(const struct group *g);
/* The time that the peer needs to sync a vote; 0 with an ordinary disk. */
uint64_t slow_disk_vote_ms(const struct group *g, uint32_t peer_id);
/* Votes are still being synced. A new campaign would discard them. */
bool slow_disk_awaits_votes(const struct group *g);

#endif
