/* Free disk space. A node with less than log.free_mib_min free refuses records, so it hands its
 * leadership over to replicas whose nodes report enough space. If no majority of a partition's
 * voters has space, nothing moves, and its leader refuses records with WEIR_ENOSPC. Otherwise
 * following would fill the remaining disks, and nothing could be committed.
 *
 *   full      less than the limit is free; until a quarter more than the limit is
 *   report    to every peer, twice a second and when it changes (Room of proto/meta.proto); it
 *             counts for 3 s. A node that sends none, of an earlier version, gets no leadership
 *   hand-over by reconcile.c, at each sweep: to voters with space that have caught up, the
 *             partitions of a node to all of them in turn
 *   unfit     a full node declines leadership, and campaigns last, while another connected voter
 *             of the group has space (group_set_unfit)
 *   balance   the controller gives nothing to a node that reports itself full (controller.c)
 *
 * Leading takes no more space than following, so a hand-over does not fill the target's disk
 * sooner. Loop thread. */
#ifndef NODES_BROKER_CLUSTER_SPACE_H
#define NODES_BROKER_CLUSTER_SPACE_H

#include "consensus/group.h"
#include "nodes/broker/cluster/cluster.h"
#include "proto/meta.pb-c.h"

struct broker;
struct replica;

struct space {
    bool full, below; /* this node's disk */
    bool is_tight;    /* less than twice the limit is free */
    uint64_t reported_ns;
    uint64_t notified; /* checksum of what the groups were told */
    struct space_peer {
        uint32_t id;
        bool full, below;
        uint64_t received_ns;
    } peers[CLUSTER_NODES_MAX];
    unsigned n_peers;
};

/* Whether a disk counts as full with so many bytes free; `was`: it did before. Pure. */
bool space_is_full(bool was, uint64_t free_bytes, uint64_t free_bytes_min);
/* True for the topics that may use the space below the limit, because freeing space needs their
 * records: deletions, the log-in and the staff action that go with them, and new nodes. Pure. */
bool space_reserve_is_for(const char *topic);
/* The free space below which this replica's leader refuses records. */
uint64_t space_free_bytes_min(const struct replica *r);
/* Checks the disk. */
void space_check(struct broker *b);
/* At each sweep: checks the disk, and informs the peers and the groups. */
void space_tick(struct broker *b, uint64_t now_ns);
/* The part of that which visits the active replicas. */
void space_notify_groups(struct broker *b);
/* Accepts a peer's report. */
void space_take(struct broker *b, uint32_t peer_id, const Weir__Room *m);
/* It has recently reported that it has space. */
bool has_space(const struct broker *b, uint32_t node_id);
/* So many voters are below the limit that the others are no majority. */
bool space_is_scarce(const struct broker *b, const struct group_member *members, unsigned n);
/* The error for a batch that this leader's disk has no space for. WEIR_EBUSY, try again, while
 * another voter is about to lead; else WEIR_ENOSPC. */
int space_refusal(struct replica *r);

#endif
