/* Links running broadcasts to their scheduled events, gives their channels the events' titles, and
 * takes those back afterwards.
 *
 * Each home compares its views with the schedule: at a start, an end or a changed event, and in a
 * round every few seconds. It keeps no state, and the folds ignore repeated and stale records. */
#ifndef NODES_MAINTENANCE_EVENT_TITLES_H
#define NODES_MAINTENANCE_EVENT_TITLES_H

#include "nodes/runtime/role.h"

int event_titles_start(struct node *node, void **ret_state, struct error *err);
void event_titles_stop(void *state);

#endif
