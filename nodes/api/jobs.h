/* Jobs: tasks (nodes/runtime/task_queue.h) whose work is the handler of a request. The request has
 * no client, and an operator's rights. req->name is the task's channel. An answer before the
 * handler has returned is a failure, and the job runs again. Loop thread. */
#ifndef NODES_API_JOBS_H
#define NODES_API_JOBS_H

#include "nodes/api/request.h"
#include "nodes/runtime/task_queue.h"

struct api_job {
    enum task_kind kind;
    api_handler run;
    bool writes_outside;   /* as in struct task_work */
    bool ends_with_answer; /* such an answer with 200 is a success, too */
    /* For a job that follows from other state; both are NULL for one that is requested. */
    int (*offer)(struct api *api, struct task_queue *queue);
    bool (*is_needed)(struct api *api, const struct task *task);
    /* For a job that a fold requests: its id under the record's name, or 0. May be NULL. */
    uint64_t (*task_of_event)(const struct view_event *event);
};
extern const struct api_job job_delete_user, job_refund_trial, job_erase_channel,
    job_stop_plans_of_user, job_fetch_payments, job_deliver_follows, job_check_follower,
    job_sweep_follows, job_forget_follows, job_erase_thumbnail;

int api_jobs_new(struct api *api, struct api_jobs **ret_jobs, struct error *err);
void api_jobs_stop(struct api_jobs *jobs); /* may be NULL; the role frees it later */

/* Submits the record that makes a job run after `wait_ms`. */
bool api_job_request(struct api_request *req, const struct api_job *job, const char *name,
                     uint64_t id, uint32_t wait_ms);

#endif
