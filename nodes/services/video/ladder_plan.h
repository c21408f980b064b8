/* Which renditions a recording lacks (views/ladder/ladder.h). Loop thread. */
#ifndef NODES_SERVICES_VIDEO_LADDER_PLAN_H
#define NODES_SERVICES_VIDEO_LADDER_PLAN_H

#include <jansson.h>

#include "nodes/runtime/role.h"
#include "views/ladder/ladder.h"

/* A rendition or segment that is shorter than the source's by up to this counts as complete. */
#define LADDER_SHORTER_US 100000

struct ladder_plan {
    unsigned n_missing, n_added, n_incomplete;
    /* Qualities. The source's video with AAC comes first, so that no master playlist mixes audio
     * codecs. The smallest video follows, because it helps the most viewers. */
    struct ladder_name missing[LIFECYCLE_RENDITIONS_MAX], added[LIFECYCLE_RENDITIONS_MAX];
    struct ladder_name incomplete[LIFECYCLE_RENDITIONS_MAX]; /* added ones that lack frames */
    uint32_t free_id; /* the lowest one that no published rendition has */
    struct lifecycle_rendition source;
};

/* False if the operator has turned it off, and until the upgrade is finalized. */
bool ladder_is_enabled(const struct node *node, const char *channel);
/* WEIR_EUNAVAILABLE: the channel's settings are unknown. */
int ladder_plan(const struct node *node, struct recording *r, struct ladder_plan *ret_plan);
/* Requests the missing renditions, unless the fold would reject that, and keeps the cached ones
 * from being evicted. Best effort. */
void ladder_note_viewer(const struct node *node, const char *channel, uint64_t broadcast);
/* The shape `RecordingLadder` of the API. */
int ladder_json(const struct node *node, struct recording *r, json_t **ret_json);

#endif
