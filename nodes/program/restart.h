/* Lets the viewers and encoders of a site's only node wait while it restarts
 * (docs/internals/recovery.md). In a cluster, a refused connection sends them to another node
 * sooner. Front loop. */
#ifndef NODES_PROGRAM_RESTART_H
#define NODES_PROGRAM_RESTART_H

#include "nodes/runtime/role.h"

/* Call it once a second, with a counter that starts at 0. It chooses the sockets that systemd
 * keeps. */
void restart_keep_ports(const struct node *node, unsigned *ready_s);
/* Before the node refuses requests. If its ports are kept, players repeat theirs for the next
 * process. */
void restart_leave_ports(const struct node *node);

#endif
