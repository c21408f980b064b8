/* Only the homes of a channel fold its cuts and deletions. If there are other front nodes, each
 * home copies these into `accounts` as CachePurge records, which every node folds.
 *
 * A home that begins to serve a partition does not know what has been copied. It asks the other
 * homes, and purges everything unless one of them has served without a gap. Loop thread. */
#ifndef NODES_SERVICES_RELAYS_PURGE_COPIES_H
#define NODES_SERVICES_RELAYS_PURGE_COPIES_H

#include "nodes/runtime/role.h"

struct confirmation;
struct purge_copies;

/* `confirmation` is the node's, and is borrowed. WEIR_ENOMEM. */
int purge_copies_new(const struct node *node, struct confirmation *confirmation,
                     struct purge_copies **ret_copies);
/* After the confirmation is closed. May be NULL. */
void purge_copies_free(struct purge_copies *copies);

/* False: every front node folds this partition of `lifecycle`, and purges by itself. */
bool purge_copies_are_needed(const struct purge_copies *copies, uint32_t partition);
/* This record of `lifecycle` has removed something of the channel, or changed one of its files. */
void purge_copies_add(struct purge_copies *copies, const struct view_event *event,
                      const char *channel, bool is_of_files);
/* Records of this partition of `lifecycle` were skipped. */
void purge_copies_skip(struct purge_copies *copies, uint32_t partition);
/* Repeats failed copies, and looks for new partitions. Call it about twice a second. */
void purge_copies_tend(struct purge_copies *copies);

#endif
