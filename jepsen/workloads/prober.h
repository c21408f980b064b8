/* Asks all nodes and relays at once for a segment whose cut or deletion was acknowledged. The
 * editor has put that segment into the relays' caches before. Loop thread.
 *
 *   :probe {:channel 0, :broadcast "63f5..", :msn 4} -> and :served ["r1"], the relays that sent
 *     it; :nodes-refuse true: every node answered that it is gone */
#ifndef JEPSEN_WORKLOADS_PROBER_H
#define JEPSEN_WORKLOADS_PROBER_H

#include "jepsen/workloads/editor.h"

struct prober;

struct prober_request {
    struct prober *prober;
    const struct host *host;
    int status;
};

struct prober {
    struct stage *stage;
    struct process *p;
    unsigned n_settled; /* removals, the oldest first, that need no more probes in a row */
    unsigned n_rounds;  /* probes of the next one */
    unsigned removal;   /* of the open operation */
    struct prober_request requests[HOSTS_MAX + RELAYS_MAX];
    unsigned n_requests, n_open;
};

/* The caller has set `stage` and `p`; the rest is zero at first. */
void prober_next(struct prober *pr);

#endif
