/* The videos of one channel whose chapters or captions match a request's `q`. It knows no
 * audiences, so ask only about a video that the visitor may watch. Within one turn of the loop. */
#ifndef NODES_EDGE_LIBRARY_FOUND_H
#define NODES_EDGE_LIBRARY_FOUND_H

#include "nodes/runtime/endpoint.h"
#include "nodes/services/transcripts/transcripts.h"

struct found_videos {
    bool is_incomplete;

    /* Internals */
    struct views *views;
    const char *channel;
    struct transcript_hits *hits;
    struct passage_finder finder;
    unsigned n_checked;
};

/* Borrows `call` and `hits`, and sorts these. Close it also after a failure. WEIR_ENOMEM. */
int found_videos_open(struct found_videos *found, const struct node *node,
                      const struct endpoint_call *call, struct transcript_hits *hits);
void found_videos_close(struct found_videos *found);

/* By the view, if the index may be outdated. */
bool found_videos_have(struct found_videos *found, uint64_t broadcast);
/* Adds the field `passages` to a video, if it has any. Returns `video`, as json_with_field does. */
json_t *found_videos_add_passages(struct found_videos *found, uint64_t broadcast, json_t *video);

#endif
