/* Serves the call `path_check`: whether this node reaches all that a channel's parts need. That is
 * the leader of the channel's partition, and enough of its homes. The check writes nothing, so it
 * adds no load to slow disks, and does not fail because of them. Requests for one partition share
 * a check that has just begun. Loop thread. */
#ifndef NODES_SERVICES_ENCODERS_PATH_CHECK_H
#define NODES_SERVICES_ENCODERS_PATH_CHECK_H

#include "nodes/runtime/role.h"

struct path_checks {
    const struct node *node;
    struct list open;
};

/* Several roles may start one. The last one serves the calls. */
void path_checks_start(struct path_checks *all, const struct node *node);
void path_checks_stop(struct path_checks *all);

#endif
