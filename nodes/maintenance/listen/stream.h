/* One run of TASK_LISTEN: it sends a live stream's utterances to the speech server, one after the
 * other, and writes their cues to the log. Video never waits for it. Loop thread. */
#ifndef NODES_MAINTENANCE_LISTEN_STREAM_H
#define NODES_MAINTENANCE_LISTEN_STREAM_H

#include "nodes/runtime/task_queue.h"
#include "views/lifecycle/lifecycle.h"

/* The live channel, if its stream has this id and its setting asks for live captions. Else NULL. */
const struct lifecycle_channel *listen_channel(const struct node *node, const char *channel,
                                               uint64_t id);

/* On the task's fiber. It returns 0 when listen_channel is NULL. */
int listen_stream_run(struct task *t);

/* The words of `captions` in the stream's health. They are static. */
struct listen_status {
    const char *state;
    const char *reason; /* "": none */
};
/* These two are for a task during its run. */
struct listen_status listen_stream_status(const struct task *t);
bool listen_stream_is_paused(const struct task *t);

#endif
