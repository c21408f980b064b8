/* Reads a changed video from the view, one slice at a time, as changes for the worker. Loop
 * thread. */
#ifndef NODES_SERVICES_TRANSCRIPTS_READING_H
#define NODES_SERVICES_TRANSCRIPTS_READING_H

#include "nodes/services/transcripts/catalog.h"
#include "nodes/services/transcripts/worker.h"

/* Begins or continues video->reading. The caller must give *ret_change to the worker. It is NULL if
 * the index has the video as it is. WEIR_ENOTFOUND: the video is gone, or has nothing to index.
 * WEIR_ENOMEM; errors of the views. */
int transcript_read_slice(struct views *views, struct catalog_video *video,
                          struct transcript_change **ret_change);

#endif
