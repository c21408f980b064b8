/* The task that converts an upload. Loop thread. */
#ifndef NODES_MAINTENANCE_UPLOADS_CONVERSION_H
#define NODES_MAINTENANCE_UPLOADS_CONVERSION_H

#include "nodes/runtime/task_queue.h"
#include "views/upload/upload.h"

extern const struct task_work upload_conversion_work;

/* Writes an UploadEnd. Returns the result of the run. */
int upload_task_end(struct task *t, enum upload_ending how, const char *reason,
                    const char *message);

#endif
