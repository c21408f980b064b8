/* Readers that wait for news of a replica: a commit, another leader, or its closing. For both
 * protocols. Broker's loop only. */
#ifndef NODES_BROKER_WAITERS_H
#define NODES_BROKER_WAITERS_H

#include "base/list.h"

struct replica;
struct replica_waiter;

/* Called once for each replica_wait. It may end other waits. It must not wait again at a replica
 * without a group. */
typedef void (*replica_waiter_cb)(struct replica_waiter *waiter);
struct replica_waiter {
    struct list link;
    replica_waiter_cb cb;
};

void replica_waiter_init(struct replica_waiter *waiter, replica_waiter_cb cb);
/* Ends an earlier wait. */
void replica_wait(struct replica *r, struct replica_waiter *waiter);
/* No effect if it does not wait. */
void replica_wait_end(struct replica_waiter *waiter);

/* Calls the waiters at the end of this turn. */
void replica_serve_soon(struct replica *r);
/* Calls them now. A closing replica, which has no group, so ends their waits. */
void replica_serve_now(struct replica *r);

#endif
