/* The state of one channel with its published video, for a session on any node.
 *
 * It comes from this node's view where that has it, and else from a long poll at a home
 * (answers.h). The newer of the two counts. Pointers to the state are valid until the next
 * loop iteration. Loop thread. */
#ifndef NODES_INGEST_TRACKING_TRACKER_H
#define NODES_INGEST_TRACKING_TRACKER_H

#include "nodes/ingest/tracking/channel_copy.h"
#include "nodes/runtime/calls/calls.h"

/* The owner sets the first four members, and zeroes the others. */
struct tracker {
    const struct node *node;
    const char *channel; /* borrowed */
    void *data;
    /* A home has answered. It may close the tracker. */
    void (*answered)(void *data);
    int64_t needed; /* the state must include all records before this offset */
    bool has_copy;
    struct channel_copy copy;
    struct call *call;
    uint32_t age_ms;
};

/* Call it at the start, and several times a second. Claims, workers and ends are seen at once. New
 * parts are seen within `age_ms`. */
void tracker_tick(struct tracker *t, uint32_t age_ms);
void tracker_close(struct tracker *t);

/* A record of the channel was accepted at this offset. The state is not current without it. */
void tracker_require(struct tracker *t, int64_t offset);
/* False: the state is unknown, or older than an earlier one or a required record. */
bool tracker_is_current(const struct tracker *t);

/* NULL: the channel is not live, or its state is unknown. */
const struct lifecycle_channel *tracker_live(const struct tracker *t);
struct recorded_end tracker_recorded(const struct tracker *t);
/* The channel's home has no more space for the records of streams. */
bool tracker_is_log_full(const struct tracker *t);
/* The level of fold rules. */
uint32_t tracker_rules(const struct tracker *t);
void tracker_end(const struct tracker *t, struct channel_end *ret_end);

#endif
