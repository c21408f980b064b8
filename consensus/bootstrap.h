/* How a group bootstraps, and how an amnesiac replica rejoins.
 *
 * Raft's safety rests on what a server remembers: its term, its vote, and the entries it has
 * acknowledged. A replica whose disk is empty, or that lost its metadata file or the end of its
 * log, must not vote or acknowledge as if it had never done so. It can't tell whether it did. So a
 * replica whose log is empty, or whose metadata say `recovering`, first asks all peers that it
 * knows of (PEER_STATE_ASK, every BOOTSTRAP_ASK_MS), and libraft does not run:
 *
 *  - All founders reply that they have nothing either, or the first entry alone, in its term and
 *    without a vote: the group is new. The first entry is written. A reply stays valid as long as
 *    this process lives: a peer that had not founded the group by then had received no votes.
 *
 *  - Otherwise the replica takes no part until a leader welcomes it. Conditions: the leader's
 *    newest configuration is committed, this replica is no voter in it, the leader counts nothing
 *    of its log, and an entry proposed after the first request of this run has been committed in
 *    the leader's term.
 *
 * A sole voter that knows of no peer, and has lost only its term and vote, continues at once.
 *
 * A leader removes a member that asks, but only once that member's metadata have the mark.
 * Otherwise the member could still learn that all founders are new, and start as a member although
 * it was removed.
 *
 * The welcomed replica adopts the leader's term, durably, and libraft starts. An old copy of the
 * log is dropped first. Until that log has everything that was committed at the welcome (the
 * floor), the replica accepts entries, but neither votes nor campaigns, nor acknowledges the floor.
 * After a crash it asks again. With the floor on disk the mark is cleared: from then on it
 * remembers its votes and acknowledgements like any replica. It requests its former role (the
 * target role, in the metadata too), learner first, then voter; after a crash it continues, with
 * libraft running.
 *
 * So an amnesiac replica rejoins like a new server under its old id, and this is as safe as single
 * server changes are. The configuration without it is committed by a majority outside of it. That
 * majority intersects every majority that its old vote or acknowledgement could have completed. */
#ifndef CONSENSUS_BOOTSTRAP_H
#define CONSENSUS_BOOTSTRAP_H

#include "consensus/group_impl.h"

#define BOOTSTRAP_ASK_MS 100

/* Opening: starts libraft, writes the first entry, or starts asking the peers. */
int bootstrap_start(struct group *g, struct error *err);
void bootstrap_tick(struct group *g);
void bootstrap_asked(struct group *g, struct group_peer *from, const struct peer_state_ask *ask);
void bootstrap_reported(struct group *g, struct group_peer *from, const struct peer_state *state);
/* The highest entry that may be acknowledged. */
raft_index bootstrap_acknowledged_most(const struct group *g);
/* Hides the configuration while libraft starts, because it would elect a sole voter at once; the
 * log may be too old to show that there are others. */
void bootstrap_hide(struct group *g);
void bootstrap_unhide(struct group *g);

#endif
