#include "nodes/api/jobs.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "nodes/api/subject.h"

#define AT_ONCE 2 /* of each kind */

const struct endpoint api_no_route = {.method = "", .path = "", .right = API_OPERATOR};

struct job_queue {
    struct api_jobs *jobs;
    const struct api_job *job;
    struct task_work work;
    struct task_queue *queue;
};

struct api_jobs {
    struct api *api;
    struct job_queue queues[TASK_KINDS];
    size_t n_queues;
    struct view_listener listener;
};

bool api_job_request(struct api_request *req, const struct api_job *job, const char *name,
                     uint64_t id, uint32_t wait_ms)
{
    Weir__TaskStep m = WEIR__TASK_STEP__INIT;
    m.broadcast_id = id;
    m.kind = job->kind;
    m.step = TASK_REQUEST;
    m.wait_ms = wait_ms;
    api_start_submit(req, "task", VIEW_LIFECYCLE, name, &m.base, ACCEPT(EXISTS));
    return api_await(req, "record");
}

/* --- One run --- */

static void handle(struct api_request *req, void *ret_is_done)
{
    const struct job_queue *q = req->task->owner;
    *(bool *)ret_is_done = api_run(req, q->job->run);
}

static int run_job(struct task *t)
{
    const struct job_queue *q = t->owner;
    struct api_request *req = api_request_new(q->jobs->api, &api_no_route);
    bool is_done = false;
    if (req == NULL) {
        return WEIR_ENOMEM;
    }
    req->task = t;
    req->who.role = ACCOUNT_OPERATOR;
    memcpy(req->name, t->channel, sizeof(req->name));
    const int status = api_request_run_here(req, handle, &is_done);
    if (fiber_is_cancelled()) {
        return WEIR_ECLOSED;
    }
    return is_done || (q->job->ends_with_answer && status == 200) ? 0 : WEIR_EUNAVAILABLE;
}

/* --- The queues --- */

static int load(void *owner)
{
    const struct job_queue *q = owner;
    return q->job->offer != NULL ? q->job->offer(q->jobs->api, q->queue) : 0;
}

static bool is_wanted(const struct task *t)
{
    const struct job_queue *q = t->owner;
    return q->job->is_needed != NULL ? q->job->is_needed(q->jobs->api, t) : t->stored.exists;
}

static void on_record(void *data, const struct view_event *event)
{
    struct api_jobs *jobs = data;
    const Weir__LifecycleRecord *record = event->record;
    if (event->verdict != VERDICT_OK || !views_ready(jobs->api->node->views)) {
        return; /* the queues load their tasks when the views are ready */
    }
    for (size_t i = 0; i < jobs->n_queues; i++) {
        const struct api_job *job = jobs->queues[i].job;
        uint64_t id = job->task_of_event != NULL ? job->task_of_event(event) : 0;
        if (id != 0) {
            (void)task_offer(jobs->queues[i].queue, record->channel, id);
        }
    }
}

int api_jobs_new(struct api *api, struct api_jobs **ret_jobs, struct error *err)
{
    struct api_jobs *jobs = calloc(1, sizeof(*jobs));
    if (jobs == NULL) {
        return error_set(err, WEIR_ENOMEM, "api: out of memory");
    }
    jobs->api = api;
    jobs->listener = (struct view_listener){.data = jobs, .event = on_record};
    views_listen(api->node->views, VIEW_LIFECYCLE, &jobs->listener);
    *ret_jobs = jobs;
    API_SUBJECTS_FOREACH(job, jobs)
    {
        assert(jobs->n_queues < TASK_KINDS);
        struct job_queue *q = &jobs->queues[jobs->n_queues++];
        q->jobs = jobs;
        q->job = *job;
        q->work = (struct task_work){.kind = q->job->kind,
                                     .running_max = AT_ONCE,
                                     .writes_outside = q->job->writes_outside,
                                     .load = load,
                                     .wanted = is_wanted,
                                     .run = run_job};
        int rc = task_queue_new(api->node, &q->work, q, &q->queue, err);
        if (rc != 0) {
            return rc;
        }
    }
    return 0;
}

void api_jobs_stop(struct api_jobs *jobs)
{
    if (jobs == NULL) {
        return;
    }
    views_unlisten(&jobs->listener);
    for (size_t i = 0; i < jobs->n_queues; i++) {
        api_stop_queue(jobs->api, jobs->queues[i].queue);
    }
}
