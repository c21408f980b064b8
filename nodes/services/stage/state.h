/* The message `stage`: what one page may know about its room (docs/internals/stage.md). Pure. */
#ifndef NODES_SERVICES_STAGE_STATE_H
#define NODES_SERVICES_STAGE_STATE_H

#include "nodes/services/stage/roster.h"

/* `ice_servers` is borrowed, and reaches only an active member. NULL: out of memory. */
json_t *stage_state_json(const struct roster *r, const struct roster_member *reader,
                         bool is_recorded, json_t *ice_servers);

#endif
