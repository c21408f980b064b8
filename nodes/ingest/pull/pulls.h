/* Keeps the channels' sources connected. Each is a task, which one of its channel's homes holds
 * while it works. A source that keeps failing, or may not stream, has no holder between its
 * attempts (docs/internals/pull.md). Loop thread. */
#ifndef NODES_INGEST_PULL_PULLS_H
#define NODES_INGEST_PULL_PULLS_H

#include "nodes/ingest/publisher.h"

struct pulls;

int pulls_new(struct node *node, publisher_seat_cb seat, void *data, struct pulls **ret_pulls,
              struct error *err);
/* As task_queue_hand_over. */
bool pulls_hand_over(struct pulls *pulls);
/* After their sessions. cb runs now or later. May be NULL. */
void pulls_free(struct pulls *pulls, void (*cb)(void *data), void *data);

#endif
