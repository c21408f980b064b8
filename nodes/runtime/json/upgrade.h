/* The state of an upgrade as JSON, for the status and the admin screen. */
#ifndef NODES_RUNTIME_JSON_UPGRADE_H
#define NODES_RUNTIME_JSON_UPGRADE_H

#include <jansson.h>

#include "nodes/homes/upgrade.h"

/* `Upgrade` of answers.shapes. NULL: the state is unknown, or out of memory. */
json_t *upgrade_json(const struct upgrade *upgrade);

#endif
