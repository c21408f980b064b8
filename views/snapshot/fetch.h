/* Reads the chunks of one snapshot from the log. The client's loop. */
#ifndef VIEWS_SNAPSHOT_FETCH_H
#define VIEWS_SNAPSHOT_FETCH_H

#include "views/snapshot/format.h"

struct snapshot_fetch {
    /* Set by the caller. Both callbacks may call snapshot_fetch_stop, but only `done` may free the
     * memory. */
    void *data;
    /* Borrowed. An error ends the fetch, and is passed to `done`. */
    int (*chunk)(void *data, const uint8_t *chunk, size_t len, struct error *err);
    /* The last call. NULL: all chunks in the log were passed. WEIR_ERANGE: they are trimmed. */
    void (*done)(void *data, const struct error *error);
    struct snapshot snapshot;

    struct weir_consumer *consumer; /* may be paused; NULL: not running */
};

int snapshot_fetch_start(struct snapshot_fetch *fetch, struct weir_client *client,
                         struct error *err);
/* No callback runs after it. Safe when it is not running. */
void snapshot_fetch_stop(struct snapshot_fetch *fetch);

#endif
