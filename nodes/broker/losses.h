/* Tells the operator and readers about records that a replica has lost. The broker's thread. */
#ifndef NODES_BROKER_LOSSES_H
#define NODES_BROKER_LOSSES_H

#include "nodes/broker/broker_priv.h"

/* Updates the entry of an open replica in base/system/lost_records.h, and logs a new loss. */
void losses_update(const struct replica *r);
/* Fails a fetch from an open replica, if that offset is in a gap or the partition waits for the
 * operator. False: it has not replied. It may close the connection. */
bool losses_refuse_fetch(struct conn *c, uint64_t correlation, const struct replica *r,
                         struct log_offset offset);

#endif
