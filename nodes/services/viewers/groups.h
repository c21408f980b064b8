/* The lists of viewers in calls between nodes. Pure. */
#ifndef NODES_SERVICES_VIEWERS_GROUPS_H
#define NODES_SERVICES_VIEWERS_GROUPS_H

#include "nodes/upstream/sketch.h"
#include "proto/calls/lists.pb-c.h"

/* Zeroed: empty. */
struct viewer_groups {
    Weir__ViewerGroup **at;
    size_t n, cap;
};

/* Both copy their arguments. Out of memory: the group is left out. */
void viewer_groups_add(struct viewer_groups *groups, const char *key, const uint64_t *values,
                       size_t n);
void viewer_groups_add_sketch(struct viewer_groups *groups, const char *key,
                              const struct sketch *sketch, uint64_t limit);
void viewer_groups_close(struct viewer_groups *groups);

void viewer_group_read(const Weir__ViewerGroup *group, struct sketch *into);

#endif
