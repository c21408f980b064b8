/* The controller raises the log's level (MetaLevel in proto/topics.proto). The levels of 0.4
 * rise once every member with the log supports them. The step to CLUSTER_LEVEL finalizes the
 * upgrade, and waits for the operator or for a delay (docs/internals/upgrades.md). Loop thread. */
#ifndef NODES_BROKER_CLUSTER_LEVELS_H
#define NODES_BROKER_CLUSTER_LEVELS_H

#include "config/release.h"
#include "nodes/broker/cluster/controller.h"
#include "nodes/homes/upgrade.h"

/* The level of a new cluster; 0: it is not known yet. */
uint32_t levels_of_founders(const struct controller *k);
/* Only while the controller can write. True: it has proposed a record. */
bool levels_tick(struct controller *k);
struct upgrade levels_describe_upgrade(const struct controller *k);

/* Finalizes the upgrade to `release`, which is the release of the operator's program.
 * 0: `reply` is answered later. WEIR_EINVAL: a node prevents it. WEIR_EBUSY: try again. */
#define LEVELS_UNCHANGED 1
int levels_finalize(struct controller *k, enum release_id release,
                    const struct controller_reply *reply, struct error *err);

#endif
