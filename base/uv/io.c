/* The io threads. Files with requests are in the ready list. A thread removes the first file,
 * executes one request and puts the file back at the end. That keeps order within a file and
 * fairness between files. Completions gather in one list and wake the loop once.
 *
 * Threads are woken after the lock is released, or they would block on it at once. The thread that
 * worked last is woken first, because its memory is still in the processor's cache. */
#include <assert.h>

#include "base/env_call.h"
#include "base/uv/priv.h"

static void queue_init(struct io_pool *pool, struct env_uv_file *queue)
{
    queue->base.env = &pool->env->base;
    queue->fd = -1;
    list_init(&queue->queue);
    list_init(&queue->ready);
}

void io_pool_init(struct io_pool *pool, struct env_uv *env, unsigned threads_min,
                  unsigned threads_max)
{
    assert(threads_min <= threads_max && threads_max <= IO_THREADS_MAX);
    pool->env = env;
    pool->threads_min = threads_min;
    pool->threads_max = threads_max;
    pthread_mutex_init(&pool->lock, NULL);
    pthread_cond_init(&pool->idle, NULL);
    list_init(&pool->ready);
    list_init(&pool->done);
    queue_init(pool, &pool->dirs);
    queue_init(pool, &pool->names);
    for (unsigned i = 0; i < IO_CALL_QUEUES + CALL_KEYS_SLOW; i++) {
        queue_init(pool, &pool->calls[i]);
        pool->calls[i].has_calls = true;
    }
}

static int perform(struct env_uv_file *file, struct env_io *io, bool is_busy)
{
    if (file->has_calls) {
        struct env_call *call = io->data;
        return call->fn(call);
    }
    return disk_perform(file, io, is_busy);
}

/* Executes the first request of the first ready file. The lock is held, but released during it.
 * True: the caller must wake the loop. */
static bool work_once(struct io_pool *pool)
{
    struct env_uv_file *file = list_entry(list_pop(&pool->ready), struct env_uv_file, ready);
    struct env_io *io = list_entry(list_pop(&file->queue), struct env_io, link);
    file->running = true;
    bool is_busy = pool->n_sleeping == 0;
    pthread_mutex_unlock(&pool->lock);
    int status = perform(file, io, is_busy);
    pthread_mutex_lock(&pool->lock);
    file->running = false;
    if (!list_empty(&file->queue)) {
        list_push_back(&pool->ready, &file->ready); /* this thread stays awake for it */
    } else {
        pthread_cond_broadcast(&pool->idle);
    }
    bool first = list_empty(&pool->done);
    io->status = status;
    list_push_back(&pool->done, &io->link);
    return first;
}

static void wake_loop(struct io_pool *pool)
{
    (void)uv_async_send(&pool->env->async);
}

static void *io_thread(void *arg)
{
    struct io_thread *self = arg;
    struct io_pool *pool = self->pool;
    (void)pthread_setname_np(pthread_self(), "weir-io");
    for (bool ends = false; !ends;) {
        pthread_mutex_lock(&pool->lock);
        bool completed = !list_empty(&pool->ready) && work_once(pool);
        bool sleeps = list_empty(&pool->ready) && !pool->stopping;
        ends = list_empty(&pool->ready) && pool->stopping;
        if (sleeps) {
            pool->sleeping[pool->n_sleeping++] = self;
        }
        pthread_mutex_unlock(&pool->lock);
        if (completed) {
            wake_loop(pool);
        }
        while (sleeps && sem_wait(&self->wake) != 0) {} /* interrupted by a signal */
    }
    direct_thread_end();
    return NULL;
}

/* With fewer threads, requests are only slower. Without any, they run at once on the loop. */
static void start_threads(struct io_pool *pool, unsigned n)
{
    while (pool->n_threads < n) {
        struct io_thread *thread = &pool->threads[pool->n_threads];
        thread->pool = pool;
        (void)sem_init(&thread->wake, 0, 0);
        if (pthread_create(&thread->id, NULL, io_thread, thread) != 0) {
            return;
        }
        pool->n_threads++;
    }
}

static void enqueue(struct io_pool *pool, struct env_uv_file *f, struct env_io *io)
{
    bool is_first = pool->n_threads == 0;
    if (is_first) {
        start_threads(pool, pool->threads_min);
    }
    pthread_mutex_lock(&pool->lock);
    struct io_thread *woken = NULL;
    bool waiting = f->running || !list_empty(&f->queue);
    list_push_back(&f->queue, &io->link);
    if (!waiting) {
        list_push_back(&pool->ready, &f->ready);
        woken = pool->n_sleeping > 0 ? pool->sleeping[--pool->n_sleeping] : NULL;
    }
    if (pool->n_threads == 0 && work_once(pool)) {
        wake_loop(pool);
    }
    pthread_mutex_unlock(&pool->lock);
    if (woken != NULL) {
        (void)sem_post(&woken->wake);
    } else if (!waiting && !is_first && pool->n_threads < pool->threads_max) {
        start_threads(pool, pool->n_threads + 1);
    }
}

void io_pool_start(struct env *env, struct env_file *file, const char *path, struct env_io *io,
                   enum env_io_kind kind)
{
    struct io_pool *pool = &env_uv_of(env)->pool;
    struct env_uv_file *queue = kind == ENV_IO_DIR_SYNC ? &pool->dirs : &pool->names;
    io->impl[0] = (void *)(uintptr_t)kind;
    io->impl[1] = (void *)(uintptr_t)path;
    enqueue(pool, file != NULL ? container_of(file, struct env_uv_file, base) : queue, io);
}

void io_pool_call(struct env *env, uint64_t key, struct env_io *io)
{
    static_assert(IO_THREADS_MAX <= IO_CALL_QUEUES, "live keys share no queue");
    bool is_slow = key >= CALL_KEY_SLOW_FIRST;
    bool is_live = key >= CALL_KEY_THREAD_FIRST && !is_slow;
    struct io_pool *pool = is_live ? &env_uv_of(env)->live_pool : &env_uv_of(env)->pool;
    uint64_t queue = is_slow ? IO_CALL_QUEUES + (key - CALL_KEY_SLOW_FIRST) : key % IO_CALL_QUEUES;
    enqueue(pool, &pool->calls[queue], io);
}

void io_pool_wait(struct env_file *file)
{
    struct io_pool *pool = &env_uv_of(file->env)->pool;
    struct env_uv_file *f = container_of(file, struct env_uv_file, base);
    pthread_mutex_lock(&pool->lock);
    while (f->running || !list_empty(&f->queue)) {
        pthread_cond_wait(&pool->idle, &pool->lock);
    }
    pthread_mutex_unlock(&pool->lock);
}

void io_pool_reap(struct io_pool *pool)
{
    struct list done;
    list_init(&done);
    pthread_mutex_lock(&pool->lock);
    list_move_all(&done, &pool->done);
    pthread_mutex_unlock(&pool->lock);
    for (struct list *it; (it = list_pop(&done)) != NULL;) {
        struct env_io *io = list_entry(it, struct env_io, link);
        io->cb(io, io->status);
    }
}

void io_pool_close(struct io_pool *pool)
{
    pthread_mutex_lock(&pool->lock);
    pool->stopping = true;
    while (pool->n_sleeping > 0) {
        (void)sem_post(&pool->sleeping[--pool->n_sleeping]->wake);
    }
    pthread_mutex_unlock(&pool->lock);
    for (unsigned i = 0; i < pool->n_threads; i++) {
        pthread_join(pool->threads[i].id, NULL);
        (void)sem_destroy(&pool->threads[i].wake);
    }
    assert(list_empty(&pool->ready));
    if (pool->n_threads == 0) {
        direct_thread_end(); /* the loop's own thread did the work */
    }
    pthread_cond_destroy(&pool->idle);
    /* The last reap still uses the lock; a pthread mutex needs no destruction on Linux. */
}
