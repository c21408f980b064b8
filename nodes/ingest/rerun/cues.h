/* Writes to the log which recording a rerun plays (docs/internals/origins.md). A tag waits until
 * its cue is folded, so no stored video lacks its origin, even if this node dies. Loop thread. */
#ifndef NODES_INGEST_RERUN_CUES_H
#define NODES_INGEST_RERUN_CUES_H

#include "nodes/ingest/publisher.h"
#include "nodes/ingest/rerun/playout.h"

struct cues;

/* Borrows the publisher, and sets its `first_cue`. NULL: out of memory. */
struct cues *cues_new(struct views *views, const char *channel, struct publisher *publisher);
void cues_free(struct cues *c);

/* True: pass the tag to the session now. False: offer the same one again later. */
bool cues_admit(struct cues *c, const struct input_message *tag, struct playout_origin origin);

#endif
