/* Keeps this node's media replicas complete, in the background. It compares the objects assigned to
 * this node (store/place.h, from the log and the homes) with its disk. Missing or damaged
 * objects are fetched from other nodes and stored. Every node repairs only its own replicas: there
 * is no coordinator and no exchange of lists. Objects that the log does not name are never made.
 *
 * A round walks one share of the lifecycle view, in pages:
 * - the scan asks the disk for sizes after the start, whenever the homes change, and then
 *   repeatedly, resting twenty times as long as it took (2 s to an hour);
 * - the scrub reads at media.scrub_mib_s and checks every CRC, an hour apart;
 * - the handover empties a partition of which this node is no home any more.
 *
 * A much slower scrub reads the recordings in the bucket (bucket_scrub.c).
 *
 * A home that has been down for media.lost_ms is not counted: the others replace it.
 * GET /internal/copies reports the progress; docs/reference/media.md has the overview.
 * Front loop only. */
#ifndef NODES_MAINTENANCE_COPIES_H
#define NODES_MAINTENANCE_COPIES_H

#include "nodes/runtime/role.h"

struct copies;

/* Adds its route. */
int copies_start(struct node *node, struct copies **ret_copies, struct error *err);
/* Cancels fetches; cb once the disk has answered. NULL: cb at once. */
void copies_stop(struct copies *copies, void (*cb)(void *data), void *data);
/* True once this node, which is no home of the partition, has none of its media. NULL: false. */
bool copies_has_handed_over(const struct copies *copies, uint32_t partition);
/* True when the store may have media of the partition, whatever the views have. NULL: false. */
bool copies_may_have(const struct copies *copies, uint32_t partition);

#endif
