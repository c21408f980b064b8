/* Caption tracks as the roles `api` and `edge` show them. NULL: out of memory, or unreadable. */
#ifndef NODES_SERVICES_VIDEO_CAPTION_JSON_H
#define NODES_SERVICES_VIDEO_CAPTION_JSON_H

#include <jansson.h>

#include "views/captions/captions.h"

/* Without its number of cues. */
json_t *caption_marks_json(const struct caption_track *track);
json_t *caption_track_json(const struct caption_track *track);
/* The tracks of a recording, or those of a clip with this span. The span may be NULL. */
json_t *caption_tracks_json(struct recording *r, const struct recording_span *clip);
json_t *caption_cue_json(const struct cue *cue);

#endif
