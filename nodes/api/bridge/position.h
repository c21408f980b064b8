/* How far a walk of the bridge has come, as a note of the views (views/store/notes.h). The log has
 * the copies of all events before it. Each node keeps its own, and a missing or older one only
 * makes the walk longer. */
#ifndef NODES_API_BRIDGE_POSITION_H
#define NODES_API_BRIDGE_POSITION_H

#include "views/store/notes.h"

#define BRIDGE_POSITION_STEP 64 /* a position is stored when it has advanced so far */

struct bridge_position {
    char name[VIEW_NOTE_NAME_SIZE]; /* of the note; the caller sets it */
    int64_t stored;
    uint64_t resets; /* of the views, when it was loaded */
};

/* Returns the number at which the walk begins. */
int64_t bridge_position_load(struct bridge_position *position, struct views *views);
bool bridge_position_is_due(const struct bridge_position *position, int64_t next);
/* Returns the number at which the walk goes on: `next`, or an earlier one if a view has been
 * replaced meanwhile. Not in a listener. */
int64_t bridge_position_store(struct bridge_position *position, struct views *views, int64_t next);

#endif
