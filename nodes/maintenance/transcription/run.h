/* One run of a recording's TASK_TRANSCRIBE. On its fiber. */
#ifndef NODES_MAINTENANCE_TRANSCRIPTION_RUN_H
#define NODES_MAINTENANCE_TRANSCRIPTION_RUN_H

#include "nodes/runtime/task_queue.h"

/* As task_work.run. The task's error and its refusal are sentences for the channel's editors. */
int transcriber_run(struct task *t);

#endif
