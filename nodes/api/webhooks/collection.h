/* A run of the collector's task: merges the sources of one partition of the homes by time, and
 * stores a delivery for each webhook that wants an event. Loop thread. */
#ifndef NODES_API_WEBHOOKS_COLLECTION_H
#define NODES_API_WEBHOOKS_COLLECTION_H

#include "nodes/api/api.h"
#include "nodes/api/webhooks/places.h"
#include "nodes/api/webhooks/store.h"
#include "nodes/runtime/task_queue.h"

/* The state of the task. */
struct webhook_collection {
    const struct api *api;
    uint32_t home;
    int64_t from_ms, horizon_ms; /* earlier events are skipped; later ones wait for the next run */
    size_t n_caught_up;
    struct webhook_places places;
    struct source_head *heads; /* one for each source */
    unsigned n_events;

    /* The event that is being stored */
    size_t source;
    json_t *json;
    struct webhook_list hooks;
    unsigned n_stored;
};

/* `horizon_ms`: an append time that the log has reached. task_end follows. */
void webhook_collection_start(struct task *task, const struct api *api, uint32_t home,
                              int64_t horizon_ms);
void webhook_collection_cleanup(struct task *task);

#endif
