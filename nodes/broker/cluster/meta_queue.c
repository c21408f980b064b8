#include "nodes/broker/cluster/meta_queue.h"

#include <stdlib.h>

#include "nodes/broker/access/change.h"
#include "nodes/broker/broker_priv.h"
#include "nodes/broker/topics/plan.h"
#include "nodes/broker/transactions/priv.h"

#define JOBS_MAX      4096U
#define JOB_BYTES_MAX (32U << 20U)

static int plan_nothing(struct meta_plan *plan, struct error *err)
{
    (void)plan;
    (void)err;
    return 0;
}

static const meta_planner planners[] = {
    [META_CATCH_UP] = plan_nothing,
    [META_TOPICS] = topics_plan,
    [META_ACCESS] = access_plan,
};

struct meta_job {
    struct list link;
    uint32_t node_id;
    Weir__MetaAsk *ask;
    struct bytes reply;
    struct broker *broker;
    struct turn turn;
    struct meta_progress progress;
};

/* --- Answers --- */

static void answer(struct broker *b, const struct meta_job *job, const struct error *err,
                   int64_t offset)
{
    const struct meta_caller caller = {job->node_id, job->ask->shard, job->ask->token};
    meta_request_answer(b, &caller, err, offset, job->reply.data, job->reply.len);
}

static void ask_again(struct broker *b, const struct meta_job *job)
{
    answer(b, job, &(struct error){.code = WEIR_ENOTLEADER}, 0);
}

static void job_free(struct meta_requests *all, struct meta_job *job)
{
    if (job->progress.data != NULL) {
        job->progress.free(job->progress.data);
    }
    turn_cancel(&job->turn);
    list_remove(&job->link);
    all->n_jobs--;
    all->job_bytes -= job->ask->body.len;
    weir__meta_ask__free_unpacked(job->ask, NULL);
    bytes_close(&job->reply);
    free(job);
}

/* --- Planning --- */

bool meta_plan_has_time(struct meta_plan *plan)
{
    return turn_has_time(&plan->broker->own_share);
}

void meta_plan_put(struct meta_plan *plan, const struct cluster_record *record)
{
    controller_batch_put(&plan->broker->controller, record);
    plan->n_records++;
}

size_t meta_plan_room(const struct meta_plan *plan)
{
    size_t used = plan->broker->controller.batch.len;
    return used < META_PLAN_BYTES_MAX ? META_PLAN_BYTES_MAX - used : 0;
}

static int make_plan(struct meta_plan *plan, uint32_t kind, struct error *err)
{
    const struct controller *k = &plan->broker->controller;
    const struct cluster_node *older = controller_older_node(k, 1);
    if (older != NULL) {
        return error_set(err, WEIR_EVERSION,
                         "This needs every node with the log upgraded: %s runs an older version, "
                         "or is down",
                         older->node.name);
    }
    if (kind >= sizeof(planners) / sizeof(planners[0]) || planners[kind] == NULL) {
        return error_set(err, WEIR_EVERSION, "The controller runs an older version");
    }
    int rv = planners[kind](plan, err);
    if (rv != 0) {
        return rv;
    }
    rv = bytes_error(&k->batch) != 0 ? bytes_error(&k->batch) : bytes_error(plan->reply);
    if (rv == WEIR_ENOMEM) {
        return error_set(err, rv, "The controller is out of memory");
    }
    return rv == 0 ? 0 : error_set(err, WEIR_ETOOBIG, "Too many changes in one request");
}

static void run_job(struct broker *b, struct meta_job *job)
{
    struct controller *k = &b->controller;
    struct error err = {0};
    struct meta_plan plan = {.broker = b,
                             .request = job->ask->body.data,
                             .len = job->ask->body.len,
                             .token = job->ask->token,
                             .repeated = job->ask->repeated_ask != 0,
                             .reply = &job->reply,
                             .progress = &job->progress};
    controller_batch_begin(k);
    int rv = make_plan(&plan, job->ask->kind, &err);
    if (rv == META_PLAN_UNFINISHED) {
        return;
    }
    if (rv == 0 && plan.n_records > 0) {
        rv = controller_batch_propose(k);
        if (rv == 0) {
            b->meta_requests.writing = job;
            return;
        }
        (void)error_set(&err, rv == WEIR_EBUSY ? WEIR_ENOTLEADER : rv,
                        "The controller can't write: %s", error_name(rv));
    }
    err.code = err.code != 0 ? err.code : rv;
    answer(b, job, &err, b->cluster_view.cluster.changed_next);
    job_free(&b->meta_requests, job);
}

static bool leads_meta(const struct broker *b)
{
    const struct replica *meta = b->cluster_view.meta;
    return meta != NULL && meta->group != NULL && group_is_leader(meta->group);
}

/* Without the level, waits until it is written, or until every live node has reported. */
static bool can_plan(const struct broker *b)
{
    const struct controller *k = &b->controller;
    return controller_ready(k) && !k->proposing && b->cluster_view.known &&
           (cluster_has_open_log(&b->cluster_view.cluster) ||
            (controller_settled(k) && controller_older_node(k, 1) != NULL));
}

/* Of the first job. */
static void on_turn(struct turn *turn)
{
    struct meta_job *job = container_of(turn, struct meta_job, turn);
    struct broker *b = job->broker;
    if (!leads_meta(b)) {
        ask_again(b, job);
        job_free(&b->meta_requests, job);
    } else if (can_plan(b)) {
        run_job(b, job);
    } else {
        return;
    }
    meta_queue_wake(b);
}

static void on_run(struct env_defer *defer)
{
    struct broker *b = defer->data;
    struct meta_requests *all = &b->meta_requests;
    controller_catch_up(&b->controller);
    if (all->writing == NULL && !list_empty(&all->jobs)) {
        turn_run(&b->own_share, &list_entry(all->jobs.next, struct meta_job, link)->turn, on_turn);
    }
}

void meta_queue_wake(struct broker *b)
{
    if (!b->stopping && b->meta_requests.n_jobs > 0) {
        env_defer(b->env, &b->meta_requests.run, on_run);
    }
}

void meta_queue_written(struct broker *b, int status, int64_t next)
{
    struct meta_job *job = b->meta_requests.writing;
    b->meta_requests.writing = NULL;
    if (job != NULL && status == 0) {
        answer(b, job, &(struct error){0}, next);
    } else if (job != NULL) {
        ask_again(b, job);
    }
    if (job != NULL) {
        job_free(&b->meta_requests, job);
    }
    meta_queue_wake(b);
}

/* --- The queue --- */

static bool is_queued(const struct meta_requests *all, uint64_t token)
{
    LIST_FOREACH(it, &all->jobs)
    {
        if (list_entry(it, struct meta_job, link)->ask->token == token) {
            return true;
        }
    }
    return false;
}

/* A request that is dropped here is sent again. */
bool meta_queue_take(struct broker *b, uint32_t node_id, const void *body, size_t len)
{
    struct meta_requests *all = &b->meta_requests;
    Weir__MetaAsk *ask = weir__meta_ask__unpack(NULL, len, body);
    if (ask == NULL) {
        return false;
    }
    if (ask->kind == META_TXN_VERIFY || ask->kind == META_TXN_MARKER) {
        const struct meta_caller caller = {node_id, ask->shard, ask->token};
        txn_serve_call(b, &caller, ask->kind, ask->body.data, ask->body.len);
        weir__meta_ask__free_unpacked(ask, NULL);
        return true;
    }
    bool fits = !b->stopping && all->n_jobs < JOBS_MAX && all->job_bytes + len <= JOB_BYTES_MAX;
    struct meta_job *job = fits && !is_queued(all, ask->token) ? calloc(1, sizeof(*job)) : NULL;
    if (job == NULL) {
        weir__meta_ask__free_unpacked(ask, NULL);
        return true;
    }
    job->node_id = node_id;
    job->ask = ask;
    job->broker = b;
    turn_init(&job->turn);
    bytes_init(&job->reply, META_REQUEST_BYTES_MAX);
    list_push_back(&all->jobs, &job->link);
    all->n_jobs++;
    all->job_bytes += ask->body.len;
    meta_queue_wake(b);
    return true;
}

void meta_queue_close(struct broker *b)
{
    struct meta_requests *all = &b->meta_requests;
    env_defer_cancel(&all->run);
    all->writing = NULL;
    for (struct list *el = list_pop(&all->jobs); el != NULL; el = list_pop(&all->jobs)) {
        job_free(all, list_entry(el, struct meta_job, link));
    }
}
