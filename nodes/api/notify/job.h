/* Notifies the followers of one broadcast: walks over everybody who wants notifications, in slices.
 *
 * The record PrivateLive has the place of the walk, and who before it is not notified yet. It is
 * written after every change, at most ten times a second. A node that continues for another one
 * therefore repeats only what that one sent since its last record; browsers and mail programs show
 * such a repetition once. Loop thread. */
#ifndef NODES_API_NOTIFY_JOB_H
#define NODES_API_NOTIFY_JOB_H

#include "nodes/api/notify/send.h"
#include "views/lifecycle/lifecycle.h"

#define NOTIFY_OPEN_MAX 256 /* not yet notified, in memory and in the record */

struct notify_job;
/* Continues from `record`, which may be NULL: from the start. NULL: out of memory. */
struct notify_job *notify_job_new(struct api *api, struct notify_send *send,
                                  const struct lifecycle_channel *channel,
                                  const Weir__PrivateLive *record);
/* Only after notify_job_step has returned -1, or after notify_send_free. */
void notify_job_free(struct notify_job *job);

/* Does a slice of the work. 1: there is more to do now; 0: it waits; -1: it is complete, or another
 * node does it. */
int notify_job_step(struct notify_job *job);
/* The broadcast is over: notify_job_step soon returns -1. */
void notify_job_stop(struct notify_job *job);
/* A record about this broadcast is in the log, of this node or another one. Call it for each, in
 * order. Two nodes can claim a broadcast at the same moment: the first record counts. Later, only a
 * node that was silent has to stop. */
void notify_job_seen(struct notify_job *job, bool own);

#endif
