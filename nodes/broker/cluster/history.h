/* Detects that this node runs from an old copy of its data folder, which has forgotten votes and
 * acknowledged entries.
 *
 * A data folder has a random *lineage* and a *step*. The step grows when the node first meets a
 * peer after its start, and then every HISTORY_STEP_NS while it has peers. The node announces both
 * once they are durable. Each peer remembers them, and the lineage before. So a peer never knows a
 * higher step than the folder has, unless the folder is an old copy. Then all replicas become
 * amnesiac (consensus/bootstrap.h), and the folder starts a new lineage.
 *
 * A copy passes if it is younger than one step, or meets only peers that have not seen the original
 * since. The values are in the vote log, as groups that no partition can have:
 *
 *   group                        term                  vote
 *   REPORT_GROUP_ID              step                  lineage
 *   that - 1 - peer id % 1000    peer id << 32 | step  lineage << 32 | the lineage before
 *
 * Loop thread. */
#ifndef NODES_BROKER_CLUSTER_HISTORY_H
#define NODES_BROKER_CLUSTER_HISTORY_H

#include "consensus/vote_log.h"
#include "nodes/broker/cluster/cluster.h"
#include "proto/meta.pb-c.h"

#define HISTORY_STEP_NS 10000000000ULL

struct broker;
struct replica;

struct history_peer {
    uint32_t group; /* 0: not in use */
    struct vote_slot slot;
    uint32_t checked_id; /* the peer whose memory has agreed in this run; 0: none */
};

struct history {
    struct vote_slot own;
    uint32_t lineage, step; /* durable; lineage 0: none yet */
    uint32_t step_at_start;
    uint64_t next_step_ns;
    bool is_old_copy; /* and some replica could not be marked: nothing is announced in this run */
    struct history_peer peers[CLUSTER_NODES_MAX];
};

/* After the vote log is opened. */
int history_open(struct broker *b, struct error *err);
/* Before it is closed. Also for a zeroed one. */
void history_close(struct broker *b);
/* Marks a replica that was closed when the old copy was detected. */
void history_replica_opened(const struct replica *r);
/* Adds what this node tells that peer. */
void history_tell(struct broker *b, uint32_t peer_id, Weir__Room *m);
void history_take(struct broker *b, uint32_t peer_id, const Weir__Room *m);

#endif
