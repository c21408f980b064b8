/* Tells the operator and readers about records that a replica has lost. The broker's thread. */
#ifndef NODES_BROKER_LOSSES_H
#define NODES_BROKER_LOSSES_H

#include "nodes/broker/broker_priv.h"

/* The following take an open replica. */

/* It is the only replica, and ends before this node's view: the view's offset. Else 0. */
int64_t losses_end_of_view(const struct replica *r);
/* It serves nothing until the operator recovers it. */
bool losses_partition_waits(const struct replica *r);
/* WEIR_EUNAVAILABLE: it can't be compared with this node's view yet. */
int losses_check_known(const struct replica *r, struct error *err);
/* The same, or new records would get offsets that the view has folded. */
int losses_check_append(const struct replica *r, struct error *err);

/* Updates the entry in base/system/lost_records.h, and logs a new loss. */
void losses_update(const struct replica *r);
/* Fails a fetch, if that offset is in a gap or the partition waits. False: it has not replied. It
 * may close the connection. */
bool losses_refuse_fetch(struct conn *c, uint64_t correlation, const struct replica *r,
                         struct log_offset offset);

#endif
