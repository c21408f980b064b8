/* The I/O threads of a loop, with the queues and the order of base/uv/io.c. All threads of a
 * machine share a disk that runs only a few syncs at once, so it can be overloaded.
 *
 * A thread carries out a job at once, and then stays busy for each of the job's syncs. A fault may
 * delay only those of the store, as if video had a disk of its own. */
#include <stdlib.h>
#include <sys/param.h>

#include "base/env_call.h"
#include "base/uv/priv.h"
#include "streams.h"

#define DISK_SYNCS_MAX 8
#define JOB_NS         (50 * SIM_US) /* without its syncs */
#define STUCK_POLL_NS  (100 * SIM_MS)

/* The first queue of each kind. A file's address names its queue. */
enum {
    QUEUE_SLOW = IO_CALL_QUEUES,
    QUEUE_LIVE = QUEUE_SLOW + CALL_KEYS_SLOW,
    QUEUE_THREAD = QUEUE_LIVE + CALL_KEYS_LIVE,
    QUEUE_DIRS = QUEUE_THREAD + CALL_THREADS,
    QUEUE_NAMES,
};

struct job {
    struct list link; /* waiting or running */
    struct event event;
    struct process *loop;
    struct env_io *io;
    uintptr_t queue; /* its jobs run one after the other */
    unsigned syncs_left;
    bool is_video;
};

struct io_threads {
    struct list waiting, running;
    unsigned n_busy; /* of the shared threads */
    struct event dispatch;
};

static bool has_own_thread(const struct job *job)
{
    return job->queue >= QUEUE_LIVE && job->queue < QUEUE_DIRS;
}

static struct job *first_in_queue(struct list *jobs, uintptr_t queue)
{
    LIST_FOREACH(it, jobs)
    {
        struct job *job = list_entry(it, struct job, link);
        if (job->queue == queue) {
            return job;
        }
    }
    return NULL;
}

static void perform(struct job *job)
{
    struct env_io *io = job->io;
    if (job->queue >= QUEUE_DIRS) {
        io->status = disk_request_perform(&job->loop->env, io);
        job->syncs_left = io->sync || job->queue == QUEUE_DIRS;
        return;
    }
    struct env_call *call = io->data;
    job->loop->thread_syncs = &job->syncs_left;
    job->loop->has_synced_video = job->queue == QUEUE_THREAD + CALL_THREAD_MEDIA_PROBE;
    io->status = call->fn(call);
    job->is_video = job->loop->has_synced_video;
    job->loop->thread_syncs = NULL;
}

static void on_completed(struct event *event)
{
    struct job *job = event->data;
    job->io->cb(job->io, job->io->status);
    free(job);
}

static void on_dispatch(struct event *event);

static void dispatch_soon(struct process *loop)
{
    event_at(&loop->io_threads->dispatch, loop, sim.now_ns, on_dispatch, NULL);
}

/* Queues take turns, so the rest of this one goes to the end. */
static void finish(struct job *job)
{
    struct io_threads *threads = job->loop->io_threads;
    struct list rest;
    list_init(&rest);
    LIST_FOREACH_SAFE(it, next, &threads->waiting)
    {
        if (list_entry(it, struct job, link)->queue == job->queue) {
            list_remove(it);
            list_push_back(&rest, it);
        }
    }
    list_move_all(&threads->waiting, &rest);
    list_remove(&job->link);
    threads->n_busy -= !has_own_thread(job);
    event_at(&job->event, job->loop, sim.now_ns, on_completed, job);
    dispatch_soon(job->loop);
}

/* Returns when it ends. The disk takes syncs in the order of their arrival. */
static uint64_t start_sync(const struct machine *m, uint64_t arrival_ns)
{
    static uint64_t ends_ns[SIM_NODES_MAX + 1][DISK_SYNCS_MAX];
    uint64_t *slot = ends_ns[m->id];
    for (unsigned i = 1; i < DISK_SYNCS_MAX; i++) {
        if (ends_ns[m->id][i] < *slot) {
            slot = &ends_ns[m->id][i];
        }
    }
    uint64_t ready_ns = MAX(arrival_ns, m->disk.stuck_until_ns);
    *slot = MAX(*slot, ready_ns) + disk_sync_ns(&m->disk);
    return *slot;
}

static void on_step(struct event *event)
{
    struct job *job = event->data;
    if (job->syncs_left == 0) {
        finish(job);
        return;
    }
    const struct disk *d = &job->loop->machine->disk;
    if (job->is_video && d->is_video_stuck) {
        event_at(event, job->loop, sim.now_ns + STUCK_POLL_NS, on_step, job);
        return;
    }
    job->syncs_left--;
    const uint64_t end_ns = job->is_video && d->video_slow != 0
                                ? sim.now_ns + disk_sync_ns(&(struct disk){.slow = d->video_slow})
                                : start_sync(job->loop->machine, sim.now_ns);
    event_at(event, job->loop, end_ns, on_step, job);
}

static void begin(struct job *job)
{
    struct io_threads *threads = job->loop->io_threads;
    list_remove(&job->link);
    list_push_back(&threads->running, &job->link);
    threads->n_busy += !has_own_thread(job);
    perform(job);
    event_at(&job->event, job->loop, sim.now_ns + JOB_NS, on_step, job);
}

static void on_dispatch(struct event *event)
{
    struct io_threads *threads = event->owner->io_threads;
    LIST_FOREACH_SAFE(it, next, &threads->waiting)
    {
        struct job *job = list_entry(it, struct job, link);
        bool finds_thread = has_own_thread(job) || threads->n_busy < IO_THREADS;
        if (finds_thread && first_in_queue(&threads->running, job->queue) == NULL) {
            begin(job);
        }
    }
}

/* --- Operations of the env --- */

static void enqueue(struct env *env, uintptr_t queue, struct env_io *io)
{
    struct job *job = sim_alloc(sizeof(*job));
    *job = (struct job){.loop = process_of(env), .io = io, .queue = queue};
    list_push_back(&job->loop->io_threads->waiting, &job->link);
    dispatch_soon(job->loop);
}

static void op_io_start(struct env *env, struct env_file *file, const char *path, struct env_io *io,
                        enum env_io_kind kind)
{
    uintptr_t by_name = kind == ENV_IO_DIR_SYNC ? QUEUE_DIRS : QUEUE_NAMES;
    io->impl[0] = (void *)(uintptr_t)kind;
    io->impl[1] = (void *)(uintptr_t)path;
    enqueue(env, file != NULL ? (uintptr_t)file : by_name, io);
}

static void op_call_start(struct env *env, uint64_t key, struct env_io *io)
{
    if (key >= CALL_KEY_SLOW_FIRST) {
        enqueue(env, QUEUE_SLOW + (key - CALL_KEY_SLOW_FIRST), io);
    } else if (key >= CALL_KEY_LIVE_FIRST) {
        enqueue(env, QUEUE_LIVE + (key - CALL_KEY_LIVE_FIRST), io);
    } else if (key >= CALL_KEY_THREAD_FIRST) {
        enqueue(env, QUEUE_THREAD + (key - CALL_KEY_THREAD_FIRST), io);
    } else {
        enqueue(env, key % IO_CALL_QUEUES, io);
    }
}

static void block_loop_for(struct job *job)
{
    struct process *loop = job->loop;
    loop->busy_until_ns = MAX(loop->busy_until_ns, job->event.due_ns);
    for (; job->syncs_left > 0; job->syncs_left--) {
        loop->busy_until_ns = start_sync(loop->machine, loop->busy_until_ns);
    }
    finish(job);
}

static void op_file_wait(struct env_file *file)
{
    struct io_threads *threads = process_of(file->env)->io_threads;
    struct job *job = first_in_queue(&threads->running, (uintptr_t)file);
    if (job != NULL) {
        block_loop_for(job);
    }
    while ((job = first_in_queue(&threads->waiting, (uintptr_t)file)) != NULL) {
        begin(job);
        block_loop_for(job);
    }
}

void io_threads_attach(struct process *loop)
{
    static struct env_ops ops;
    ops = *loop->env.ops;
    ops.io_start = op_io_start;
    ops.call_start = op_call_start;
    ops.file_wait = op_file_wait;
    loop->env.ops = &ops;
    loop->io_threads = sim_alloc(sizeof(*loop->io_threads));
    list_init(&loop->io_threads->waiting);
    list_init(&loop->io_threads->running);
}
