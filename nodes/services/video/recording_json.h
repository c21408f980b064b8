/* Clips, cuts and exports as the roles `api` and `edge` show them. NULL: out of memory, or unreadable. */
#ifndef NODES_SERVICES_VIDEO_RECORDING_JSON_H
#define NODES_SERVICES_VIDEO_RECORDING_JSON_H

#include <jansson.h>

#include "views/recording/recording.h"

json_t *clip_json(struct views *views, const char *channel, const struct clip *clip);
json_t *recording_cuts_json(const struct recording *r);
json_t *recording_gaps_json(const struct recording *r);
/* The positions of both, in order and joined. */
json_t *recording_missing_json(struct recording *r);
json_t *recording_chapters_json(struct recording *r);
json_t *recording_export_json(struct recording *r);
/* The paths that caches must drop after a cut or a deletion; `*` stands for any ending. */
json_t *recording_purge_json(const char *channel, uint64_t broadcast);
/* Adds the paths of its copies to the response's `purge`, and lists the later recorded reruns whose
 * origins are unknown. Takes `response`, and returns it or NULL. */
json_t *recording_add_copies(json_t *response, struct views *views, const char *channel,
                             const struct lifecycle_broadcast *removed);
/* Only `untraced_reruns`, for removed recordings from this start offset on. */
json_t *recording_add_untraced(json_t *response, struct views *views, const char *channel,
                               int64_t start_offset);

#endif
