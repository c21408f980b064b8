/* Asks a stream's worker to continue in a new broadcast at the next keyframe. Loop thread. */
#ifndef NODES_SERVICES_VIDEO_DIVISION_H
#define NODES_SERVICES_VIDEO_DIVISION_H

#include "nodes/runtime/role.h"
#include "views/lifecycle/lifecycle.h"

/* It may get lost. It names the running broadcast, so repeating it does no harm. */
void request_division(const struct node *node, const struct lifecycle_channel *live);
/* The same, but the worker postpones it while slow disks would stall the viewers. */
void request_routine_division(const struct node *node, const struct lifecycle_channel *live);

#endif
