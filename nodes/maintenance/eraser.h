/* Writes the records that remove deleted data from the views, one at a time:
 *
 * - ChatExpire, when deleted text has reached its age. Later nodes in the cluster's list wait some
 *   seconds for the earlier ones.
 * - ChatEraseUser and Erasure (views/erasure/erasure.h), for what a deletion has missed.
 * - A TASK_ERASE_CHANNEL, for a closed channel that still has video or chat.
 * - ChatDropReplay, for the times that no recording has.
 * - The expiry of entries that have reached their age (views/erasure/age.h).
 *
 * The last four are found by a round: hourly or once per retention of `chat`, and soon after the
 * index of erasure is complete. It visits deleted users, closed channels, rooms with a replay and
 * tables with an age. It stores no state, so any node continues for another one. */
#ifndef NODES_MAINTENANCE_ERASER_H
#define NODES_MAINTENANCE_ERASER_H

#include "nodes/runtime/role.h"

int eraser_start(struct node *node, void **ret_state, struct error *err);
void eraser_stop(void *state);

#endif
