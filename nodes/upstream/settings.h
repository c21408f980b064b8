/* The options that are the same for the whole site. A relay takes them from its node. */
#ifndef NODES_UPSTREAM_SETTINGS_H
#define NODES_UPSTREAM_SETTINGS_H

#include <jansson.h>

#include "config/config.h"

/* An object by the options' names. NULL: out of memory. */
json_t *relay_settings_json(const struct config *config);
/* Skips absent members, and values that the option does not accept. */
void site_settings_apply(const json_t *settings, struct config *config);

#endif
