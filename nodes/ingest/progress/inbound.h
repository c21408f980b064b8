/* Detects that no other node can connect to this one, although it reaches them.
 *
 * A worker here would still publish parts, but no other node would get its instant mode, and no
 * detour helps. So this node asks another one to call back. After a failure it asks the next one.
 * Loop thread. */
#ifndef NODES_INGEST_PROGRESS_INBOUND_H
#define NODES_INGEST_PROGRESS_INBOUND_H

#include "nodes/common/calls/calls.h"

/* The owner sets the first member, and zeroes the others. */
struct inbound {
    const struct node *node;
    uint32_t turn;       /* selects the other node */
    unsigned n_failures; /* in a row */
    uint64_t next_ns;
    struct call *call;
};

/* Call it several times a second while this node has encoders. It asks once a second. */
void inbound_tick(struct inbound *in);
bool inbound_is_blocked(const struct inbound *in);
void inbound_close(struct inbound *in);

#endif
