/* The objects of some channels, for a node that stores only those. */
#ifndef VIEWS_LIFECYCLE_WALK_H
#define VIEWS_LIFECYCLE_WALK_H

#include "views/lifecycle/lifecycle.h"

struct lifecycle_selection {
    /* Runs before each object. False: the channel is skipped. */
    bool (*wants)(void *data, const char *channel);
    bool with_optional;
    bool in_bucket; /* those that have moved there, instead of those on the disks */
};
/* As lifecycle_walk, but it ends with the place's partition. Both callbacks get `data`. */
int lifecycle_walk_selected(struct views *views, const struct lifecycle_selection *selection,
                            struct lifecycle_place *place, unsigned max, lifecycle_stored_cb cb,
                            void *data);

#endif
