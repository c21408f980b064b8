/* Decides when a waiting session may take a channel.
 *
 * Two signs must agree: no new part is published, and the present session's node does not confirm
 * its encoder. The first alone may be a worker that is being replaced, the second alone a broken link
 * between two nodes. A wrong decision costs a discontinuity; the log still orders the claims.
 *
 * A primary that has just connected sends probes. It is mostly the present session's own encoder,
 * so a certain answer is enough: the encoder is gone, or its node does not run. Loop thread. */
#ifndef NODES_INGEST_STANDBY_H
#define NODES_INGEST_STANDBY_H

#include "nodes/ingest/rank.h"
#include "nodes/runtime/calls/calls.h"
#include "views/lifecycle/lifecycle.h"

#define STANDBY_TICK_MS 250

/* The result of the last call to the present session's node. */
enum holder_state {
    HOLDER_UNKNOWN,
    HOLDER_SENDS,
    HOLDER_GONE,    /* its encoder */
    HOLDER_STOPPED, /* the node refuses connections */
    HOLDER_SILENT,
};

struct standby_probe {
    void *data;
    void (*answered)(void *data); /* NULL: the requests are no probes */
};

/* Starts zeroed. The owner may then set `probe`. */
struct standby {
    int64_t epoch, end_us; /* of the channel at the last tick */
    unsigned quiet_ms; /* since they changed; counted in ticks, so a stall of this node is short */
    enum holder_state holder;
    bool has_seen_parts; /* the timeline grew while the encoder was confirmed */
    struct call *call;
    struct standby_probe probe;
};

/* Call it every STANDBY_TICK_MS. True: claim the channel now. `c` NULL: it is not live. */
bool standby_tick(struct standby *w, const struct node *node, const struct lifecycle_channel *c,
                  enum rank rank);
/* The same result between two ticks. */
bool standby_is_due(const struct standby *w, const struct node *node,
                    const struct lifecycle_channel *c, enum rank rank);
/* Cancels its request and zeroes it. */
void standby_reset(struct standby *w);

#endif
