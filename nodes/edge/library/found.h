/* The videos of one channel whose chapters or captions match a request's `q`. It knows no
 * audiences, so ask only about a video that the visitor may watch.
 *
 * Questions never read the view, because a page's passages can take much longer than a turn of the
 * loop. They note what they lack. The caller has that read in slices, and then asks again. */
#ifndef NODES_EDGE_LIBRARY_FOUND_H
#define NODES_EDGE_LIBRARY_FOUND_H

#include "nodes/runtime/endpoint.h"
#include "nodes/services/transcripts/transcripts.h"

struct found_videos;
/* Owns hits->at, also after a failure. NULL: out of memory. */
struct found_videos *found_videos_new(const struct node *node, const struct endpoint_call *call,
                                      const struct transcript_hits *hits);
void found_videos_free(struct found_videos *found); /* may be NULL */

/* --- Questions --- */

/* By the view, if the index may be outdated. False while that is unread. */
bool found_videos_have(struct found_videos *found, uint64_t broadcast);
void found_videos_need_passages(struct found_videos *found, uint64_t broadcast);
/* Adds the field `passages` to a video, if any were read. Returns `video`, as json_with_field
 * does. */
json_t *found_videos_add_passages(struct found_videos *found, uint64_t broadcast, json_t *video);
bool found_videos_are_incomplete(const struct found_videos *found);

/* --- Reading --- */

bool found_videos_have_unread(const struct found_videos *found);
/* Reads one of these videos. */
void found_videos_read_next(struct found_videos *found);
/* Call it for each event of the channel between two turns. It forgets what may be outdated. */
void found_videos_note_lifecycle(struct found_videos *found, const struct view_event *event);

#endif
