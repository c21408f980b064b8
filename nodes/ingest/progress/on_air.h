/* The task of a camera or a rerun can't renew its lease while the log waits for disks or a quorum.
 * Its video continues, and another node's claim would interrupt it. Loop thread. */
#ifndef NODES_INGEST_PROGRESS_ON_AIR_H
#define NODES_INGEST_PROGRESS_ON_AIR_H

#include "nodes/runtime/task_queue.h"

/* For `must_wait`: the task has a holder, and video of its kind is being published. */
bool on_air_pull(const struct task *t);
bool on_air_rerun(const struct task *t);

#endif
