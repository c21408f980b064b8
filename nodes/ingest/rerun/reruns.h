/* Plays the recordings of scheduled events, for the channels that this node serves.
 *
 *   agenda.c    when a channel needs its task
 *   task.c      that task: one session, from a claim to the end of the programme
 *   playout.c   which segment comes next
 *   reel.c      its bytes, as tags
 *
 * Loop thread. */
#ifndef NODES_INGEST_RERUN_RERUNS_H
#define NODES_INGEST_RERUN_RERUNS_H

#include "nodes/ingest/publisher.h"

struct reruns;
int reruns_new(struct node *node, publisher_seat_cb seat, void *data, struct reruns **ret_reruns,
               struct error *err);
/* As task_queue_hand_over. */
bool reruns_hand_over(struct reruns *reruns);
/* cb runs now or later. `reruns` may be NULL. */
void reruns_free(struct reruns *reruns, void (*cb)(void *data), void *data);

#endif
