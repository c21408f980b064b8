/* The controller's part of the homes (docs/internals/homes.md). Front nodes and homes are records
 * of `meta`. Which nodes are up and ready is known only here, and the next controller collects it
 * again. Loop thread.
 *
 *   reports.c     answers front nodes and commands
 *   fronts.c      divides the cluster, and writes the changes of nodes and homes
 *   changes.c     checks drains and removals
 *   partitions.c  adds partitions
 *   usage.c       keeps what nodes report about their resources
 *   assign.c      decides the homes */
#ifndef NODES_BROKER_PLACEMENT_FRONTS_H
#define NODES_BROKER_PLACEMENT_FRONTS_H

#include "nodes/homes/table.h"
#include "proto/homes.pb-c.h"
#include "proto/messages.h"

struct conn;
struct controller;
struct controller_reply;
struct fronts;

/* The records of one batch. */
struct home_records {
    const struct home_front *fronts;
    unsigned n_fronts;
    const struct home_partition *partitions;
    unsigned n_partitions;
    const struct controller_reply *reply; /* answered when they are committed; may be NULL */
};

/* NULL: no memory. */
struct fronts *fronts_new(struct controller *controller);
/* May be NULL. */
void fronts_free(struct fronts *f);
/* Only while the controller can write. True: it has proposed records. */
bool fronts_tick(struct fronts *f, uint64_t now_ns);
/* Answers a ClusterDescribe with a HomesRequest attached. */
void fronts_answer(struct fronts *f, struct conn *c, uint64_t correlation,
                   const Weir__HomesRequest *m);

/* The cluster is divided, and this member runs a version that can't read its homes. */
bool fronts_is_too_old(const struct fronts *f, uint32_t id);

/* The newest fold rules of a member, by its last report. 0: it has not reported in the last
 * seconds. Members report that often only until the upgrade is finalized. */
uint32_t fronts_member_rules(const struct fronts *f, uint32_t id);

/* Raises the number of partitions to `n`. 0: `reply` is answered later. */
#define FRONTS_UNCHANGED 1
int fronts_add_partitions(struct fronts *f, uint32_t n, const struct controller_reply *reply,
                          struct error *err);

/* The change is about a front node that is no member of the log. */
bool fronts_is_own_change(const struct fronts *f, const Weir__ClusterChange *m);
/* The node's next record. */
int fronts_plan_change(const struct fronts *f, const Weir__ClusterChange *m,
                       struct home_front *ret_front, struct error *err);
/* Whether the homes allow this change of a member. */
int fronts_check_member_change(const struct fronts *f, const Weir__ClusterChange *m,
                               const struct config_node *member, struct error *err);

#endif
