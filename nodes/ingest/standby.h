/* Decides when a waiting session may take a channel.
 *
 * Two signs must agree: the log shows no new part, and the present session's node does not confirm
 * its encoder. The first alone may be a worker that is being replaced, the second alone a broken link
 * between two nodes. A wrong decision costs a discontinuity; the log still orders the claims.
 *
 * GET /internal/standby?channel=&rank= is answered with 200 while the encoder sends, else with
 * STANDBY_GONE. It also tells that node that an encoder waits. Loop thread. */
#ifndef NODES_INGEST_STANDBY_H
#define NODES_INGEST_STANDBY_H

#include "nodes/common/role.h"
#include "nodes/ingest/rank.h"
#include "views/lifecycle/lifecycle.h"

#define STANDBY_PATH    "/internal/standby"
#define STANDBY_GONE    410
#define STANDBY_TICK_MS 250

/* Starts zeroed. */
struct standby {
    int64_t epoch, end_us; /* of the channel at the last tick */
    unsigned quiet_ms; /* since they changed; counted in ticks, so a stall of this node is short */
    int answer;        /* the last status; 0: none yet */
    struct http_call *call;
};

/* Call it every STANDBY_TICK_MS. True: claim the channel now. `c` NULL: it is not live. */
bool standby_tick(struct standby *w, const struct node *node, const struct lifecycle_channel *c,
                  enum rank rank);
/* Cancels its request and zeroes it. */
void standby_reset(struct standby *w);

#endif
