/* Why a channel's video is not being recorded, or soon won't be, as one of its homes sees it.
 * Loop thread. */
#ifndef NODES_API_DISKS_WARNING_H
#define NODES_API_DISKS_WARNING_H

#include <jansson.h>

#include "nodes/api/api.h"

enum warning_kind {
    WARNING_NONE,
    WARNING_LOW_SPACE,
    WARNING_DELAYED, /* video waits in memory */
    WARNING_NO_SPACE,
    WARNING_NO_MEMORY,
    WARNING_KINDS
};

struct recording_warning {
    enum warning_kind kind;
    int64_t full_in_s; /* with WARNING_LOW_SPACE; -1: unknown */
};

/* It uses the other homes' last forecasts, and requests new ones for later calls. */
struct recording_warning recording_warning_check(struct api *api, const char *channel);
/* NULL for WARNING_NONE. */
json_t *recording_warning_json(struct recording_warning warning);
void recording_warnings_start(struct api *api);
void recording_warnings_stop(struct api *api);

#endif
