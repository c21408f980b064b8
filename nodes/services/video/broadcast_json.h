/* A broadcast or an upload, as all lists and pages of the API show it. The caller checks who may
 * see it. Only at a home. NULL: out of memory, or the view can't be read. Loop thread. */
#ifndef NODES_SERVICES_VIDEO_BROADCAST_JSON_H
#define NODES_SERVICES_VIDEO_BROADCAST_JSON_H

#include <jansson.h>

#include "views/lifecycle/lifecycle.h"

/* The shape `Broadcast`. */
json_t *broadcast_json(struct views *views, const char *channel,
                       const struct lifecycle_broadcast *broadcast);
/* The shape `Video`, which adds what only its own page needs. */
json_t *broadcast_details_json(struct views *views, const char *channel,
                               const struct lifecycle_broadcast *broadcast);

#endif
