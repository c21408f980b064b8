/* The serving processes of one machine. One of them owns a key, and fetches it for the others.
 * Loop thread. */
#ifndef NODES_UPSTREAM_SIBLINGS_H
#define NODES_UPSTREAM_SIBLINGS_H

#include "nodes/upstream/upstream.h"

struct upstream_process {
    unsigned index, count;
    bool is_front; /* it serves the ports of a node */
    /* The Unix socket of a sibling, which changes with each restart. False: it does not run. */
    bool (*find)(void *data, unsigned index, struct config_address *ret_address);
    void *data;
};

/* Call it before upstream_new. Without it, this process is the only one. */
void upstream_process_set(const struct upstream_process *process);
/* Never NULL. */
const struct upstream_process *upstream_process(void);
/* A sibling has started or ended. */
void upstream_siblings_changed(struct upstream *u);
bool upstream_is_from_sibling(const struct http_exchange *ex);

#endif
