/* Partitions whose fold has stopped at a record (docs/internals/views.md#stopped-partitions).
 *
 *     running --the fold fails, or has crashed twice--> stopped
 *        ^---- it has passed that record, and has caught up ---'
 *
 * A stopped partition has the state before that record. It is never caught up, and waits for it
 * fail at once. Reads of `chat` and `ledger` fail too. The other topics stay readable, because
 * other channels depend on them; whoever grants access asks here first.
 *
 * views_ready and views_current ignore a stopped partition of a divided topic. Front loop. */
#ifndef VIEWS_STOP_STOP_H
#define VIEWS_STOP_STOP_H

#include "views/views.h"

#define VIEW_STOP_TEXT_SIZE 128

struct view_stop {
    enum view_topic topic;
    uint32_t partition;
    int64_t offset; /* of the record */
    bool is_local;  /* another node has folded the record, so clients should go there */
    char text[VIEW_STOP_TEXT_SIZE]; /* for clients and operators; it needs no escaping */
};

/* These three accept NULL as `views`. NULL: none. A result is valid in this turn of the loop. */
const struct view_stop *views_stop_of(const struct views *views, enum view_topic topic,
                                      uint32_t partition);
const struct view_stop *views_stop_of_key(const struct views *views, enum view_topic topic,
                                          const char *key);
/* `previous` NULL: the first one. */
const struct view_stop *views_next_stop(const struct views *views,
                                        const struct view_stop *previous);

/* For work on all partitions: it is held, and no stop forbids its reads. When a partition of
 * `lifecycle` becomes readable again, listeners get `skipped`. */
bool views_can_read(const struct views *views, enum view_topic topic, uint32_t partition);

/* It has replaced a wrong state, and is still older than that. It must not be read. */
bool views_partition_is_hidden(const struct views *views, enum view_topic topic,
                               uint32_t partition);

/* True for the request by which a stopped partition asks whether its stop is local. */
bool views_submit_seeks_running(const struct view_submit *req);

/* As views_ready and views_current, without any stopped partition. For the node's health: a bad
 * record stops the same partition on all nodes, and they must go on serving the others. */
bool views_running_are_ready(const struct views *views);
bool views_running_are_current(const struct views *views);

#endif
