/* The message `stage`: what one page may know about its room (docs/internals/stage.md). Pure. */
#ifndef NODES_SERVICES_STAGE_STATE_H
#define NODES_SERVICES_STAGE_STATE_H

#include "nodes/services/stage/roster.h"
#include "nodes/site/shown_name.h"

/* What the stage itself does not say. */
struct stage_facts {
    char host_name[SHOWN_NAME_BYTES_MAX + 1];
    bool is_recorded;
};

/* `ice_servers` is borrowed, and reaches only an active member. NULL: out of memory. */
json_t *stage_state_json(const struct roster *r, const struct roster_member *reader,
                         const struct stage_facts *facts, json_t *ice_servers);

#endif
