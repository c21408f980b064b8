/* Shared by agenda.c and task.c. */
#ifndef NODES_INGEST_RERUN_RERUNS_PRIV_H
#define NODES_INGEST_RERUN_RERUNS_PRIV_H

#include "base/fiber/routine.h"
#include "nodes/ingest/rerun/playout.h"
#include "nodes/ingest/rerun/reruns.h"
#include "nodes/runtime/task_queue.h"

#define RERUN_TASK_ID 1 /* a channel has one task for all its events */

struct reruns {
    struct node *node;
    publisher_seat_cb seat;
    void *seat_data;
    struct zones *zones;
    struct task_queue *queue;
    struct map agendas; /* of the channels with a rerun that is not over */
    struct map running; /* the tasks of this node */
    struct view_listener events, recordings, accounts;
    struct routine scan; /* over all events */
};

extern const struct task_work rerun_work;
/* The channel's programme may have changed. */
void rerun_task_notify(struct reruns *r, const char *channel);
/* The `load` of rerun_work. */
int rerun_agendas_load(void *reruns);

#endif
