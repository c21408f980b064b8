/* Keeps leaders away from slow disks. consensus/disks.h grades them.
 *
 *   report    to every peer with the free space (space.h), and to the controller
 *   restart   the same message tells each peer how long its own recovery still lasts
 *   hand-over by reconcile.c, to a voter with a better grade. Nothing moves while a majority needs
 *             a slow disk: the election would be slow, and commits no faster
 *   unfit     as with a full disk, until the disk is healthy again (space.h)
 *   balance   only among the nodes with the best grade (moves.c). Replicas move to all nodes
 *
 * Loop thread. */
#ifndef NODES_BROKER_CLUSTER_DISK_SPEED_H
#define NODES_BROKER_CLUSTER_DISK_SPEED_H

#include "consensus/group.h"
#include "proto/meta.pb-c.h"

struct broker;

/* At each sweep. */
void disk_speed_tick(struct broker *b, uint64_t now_ns);
void disk_speed_describe(const struct broker *b, Weir__DiskSpeed *ret_message);
/* For Room.your_recovery_ms. */
uint32_t disk_speed_recovery_ms(const struct broker *b, uint32_t peer_id);
void disk_speed_take(struct broker *b, uint32_t peer_id, const Weir__Room *room);
/* Of this node or a peer. One that reports none is healthy. */
enum disk_grade disk_speed_grade(const struct broker *b, uint32_t node_id);
/* The connected voters with fast disks are a majority. */
bool disk_speed_has_fast_majority(const struct broker *b, const struct group_member *members,
                                  unsigned n);

#endif
