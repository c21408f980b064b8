/* Leaders change their groups to match the placement in `meta`. Each compares its group's members
 * with the placement and takes one next step. It adds a missing replica as a learner, makes it a
 * voter once it has caught up, and removes other members once all wanted ones vote. A leader that
 * must go hands over first. There is no plan that could be lost: after a leader dies, the next one
 * computes the remaining steps. Loop thread. */
#ifndef NODES_BROKER_CLUSTER_RECONCILE_H
#define NODES_BROKER_CLUSTER_RECONCILE_H

#include "consensus/group.h"
#include "nodes/broker/cluster/cluster.h"

#define RECONCILE_CAUGHT_UP 1024 /* a learner lacking at most so many entries becomes a voter */

struct broker;
struct replica;

/* The members that a group should have. */
struct reconcile_want {
    uint32_t voters[CLUSTER_NODES_MAX];
    unsigned n_voters;
    uint32_t learners[CLUSTER_NODES_MAX];
    unsigned n_learners;
    uint32_t unfit[CLUSTER_NODES_MAX]; /* unfit to lead (space.h) */
    unsigned n_unfit;
    bool incomplete; /* a wanted voter can't be reached: remove no voter */
};

enum reconcile_kind { RECONCILE_NOTHING, RECONCILE_CHANGE, RECONCILE_TRANSFER };
struct reconcile_step {
    enum reconcile_kind kind;
    uint32_t id;
    enum group_role role; /* of a change */
};
/* The next step; pure. `last` is the end of the leader's log. A server that is not connected is
 * neither added nor promoted. */
struct reconcile_step reconcile_next(const struct reconcile_want *want,
                                     const struct group_member *members, unsigned n_members,
                                     uint32_t self, uint64_t last);
/* The voters of `meta`: an odd number of active log nodes, five at most, current voters first. All
 * other log nodes are learners. Pure. */
void reconcile_meta_want(const struct cluster *c, const struct group_member *members,
                         unsigned n_members, struct reconcile_want *ret_want);

/* A fit voter other than `self` that has caught up; `turn` rotates among several. 0: none; pure. */
typedef bool (*reconcile_fit_cb)(const void *data, uint32_t id);
uint32_t reconcile_heir(const struct group_member *members, unsigned n_members, uint32_t self,
                        uint64_t last, uint64_t turn, reconcile_fit_cb fit, const void *data);

/* At each sweep. */
void reconcile_tick(struct broker *b, uint64_t now_ns);
/* The group, which is led here, has no pending change or transfer, and its configuration is
 * committed. */
bool reconcile_settled(const struct replica *r);
/* The voter that should lead instead, when this node's disk is full; 0: none can. */
uint32_t reconcile_heir_with_space(const struct replica *r);
/* Hands the group over, if it is led here and the target is one of its members. 0: any voter. */
void reconcile_hand_over(struct replica *r, uint32_t target);

#endif
