/* The bytes of the channels that this node serves, in memory. A record marks its channel as
 * changed, and the next reader measures only those. So a sum over a partition costs what has
 * happened since the last one. A node that nobody asks keeps nothing. Loop thread. */
#ifndef NODES_MAINTENANCE_RECORDINGS_TALLY_H
#define NODES_MAINTENANCE_RECORDINGS_TALLY_H

#include "nodes/runtime/role.h"
#include "views/recording/use.h"

struct tally;
/* NULL: out of memory. */
struct tally *tally_new(const struct node *node);
/* May be NULL. */
void tally_free(struct tally *t);

/* Reads one partition of the homes. The other members start zeroed. */
struct tally_reading {
    uint32_t partition;
    const char *owner;
    bool wants_all; /* else `all` is complete only for uploads */
    struct storage_use own, all;
    uint64_t mark; /* changes up to this number must be measured */
};
/* Does a little work. 1: call it again; 0: the sums are set. WEIR_EUNAVAILABLE: this node does not
 * serve the partition. WEIR_ENOMEM, or an error of the views. */
int tally_read(struct tally *t, struct tally_reading *reading);

#endif
