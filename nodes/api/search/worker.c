#include "nodes/api/search/worker.h"

#include <pthread.h>
#include <stdlib.h>

#define CHANGES_AT_ONCE 64 /* in one commit; a search may wait for it */

struct search_worker {
    struct env *env;
    struct search_file file;
    struct search_worker_events events;
    pthread_t thread;
    pthread_mutex_t lock;
    pthread_cond_t work;
    atomic_bool leaving;  /* running calls of the index end */
    atomic_bool complete; /* the index answers searches */
    /* Under the lock: */
    bool is_stopping;
    struct list jobs, changes;
    unsigned n_jobs, n_changes;
    int failure; /* the last one */
    struct error why;
    /* The thread's, and after it the loop's: */
    struct search_index *index; /* NULL: none, or it failed */
    bool has_stored;            /* the thread leaves these four after `opened` was posted */
    struct search_position stored;
    struct directory_bookmarks bookmarks;
    struct error why_not_stored;
    struct env_post opened, failed, closed;
    /* The loop's: */
    uint64_t n_given;
    void (*on_closed)(void *data); /* not NULL: it is being freed */
    void *closed_data;
};

static void change_free(struct search_change *c)
{
    if (c->kind == SEARCH_SET_POSITION) {
        free(c->position);
    } else if (c->kind == SEARCH_SET_BOOKMARK) {
        free(c->bookmark.bytes.data);
    }
    free(c);
}

/* --- The thread --- */

static void index_close(struct search_worker *w)
{
    atomic_store(&w->complete, false);
    search_index_close(w->index);
    w->index = NULL;
}

static int index_delete(struct search_worker *w, struct error *err)
{
    index_close(w);
    return search_file_delete(&w->file, err);
}

static void on_opened(struct env_post *post)
{
    struct search_worker *w = post->data;
    if (w->on_closed == NULL) {
        w->events.opened(w->events.data, w->has_stored ? &w->stored : NULL, &w->bookmarks,
                         &w->why_not_stored);
    }
}

static void index_open(struct search_worker *w)
{
    int rc = search_index_open(&w->file, &w->leaving, &w->index, &w->why_not_stored);
    if (rc == 0) {
        rc = search_index_position(w->index, &w->stored, &w->why_not_stored);
    }
    if (rc == 0) {
        rc = search_index_bookmarks(w->index, &w->bookmarks, &w->why_not_stored);
    }
    if (rc != 0) {
        index_close(w);
    }
    w->has_stored = rc == 0;
    env_post(w->env, &w->opened, on_opened);
}

static void on_index_failed(struct env_post *post)
{
    struct search_worker *w = post->data;
    (void)pthread_mutex_lock(&w->lock);
    struct error why = w->why;
    int code = w->failure;
    (void)pthread_mutex_unlock(&w->lock);
    if (w->on_closed == NULL) {
        w->events.failed(w->events.data, code, &why);
    }
}

/* A call that the end of the worker has interrupted leaves a file that is still good. */
static void index_fail(struct search_worker *w, int code, const struct error *why)
{
    if (atomic_load(&w->leaving)) {
        index_close(w);
        return;
    }
    (void)index_delete(w, NULL);
    (void)pthread_mutex_lock(&w->lock);
    w->failure = code;
    w->why = *why;
    (void)pthread_mutex_unlock(&w->lock);
    env_post(w->env, &w->failed, on_index_failed);
}

static int index_reset(struct search_worker *w, bool has_file, struct error *err)
{
    const struct search_file in_memory = {.env = w->env};
    (void)index_delete(w, NULL); /* a new file tries again */
    return search_index_create(has_file ? &w->file : &in_memory, &w->leaving, &w->index, err);
}

static int index_complete(struct search_worker *w, struct error *err)
{
    int rc = search_index_complete(w->index, err);
    atomic_store(&w->complete, rc == 0);
    return rc;
}

static int apply(struct search_worker *w, const struct search_change *c, struct error *err)
{
    struct search_index *index = w->index;
    bool replaces =
        c->kind == SEARCH_RESET || c->kind == SEARCH_RESET_IN_MEMORY || c->kind == SEARCH_DISCARD;
    if (index == NULL && !replaces) {
        return 0;
    }
    switch (c->kind) {
    case SEARCH_RESET:
    case SEARCH_RESET_IN_MEMORY:
        return index_reset(w, c->kind == SEARCH_RESET, err);
    case SEARCH_DISCARD:
        return index_delete(w, err);
    case SEARCH_SET_CHANNEL:
        return search_index_channel(index, &c->channel, err);
    case SEARCH_DELETE_CHANNEL:
        return search_index_remove_channel(index, c->name, err);
    case SEARCH_DELETE_CHANNELS_OF:
        return search_index_remove_channels_of(index, c->name, err);
    case SEARCH_SET_BROADCAST:
        return search_index_broadcast(index, &c->broadcast, err);
    case SEARCH_DELETE_BROADCAST:
        return search_index_remove_broadcast(index, c->broadcast.channel, c->broadcast.id, err);
    case SEARCH_SET_CLIP:
        return search_index_clip(index, &c->clip, err);
    case SEARCH_DELETE_CLIP:
        return search_index_remove_clip(index, c->clip.channel, c->clip.id, err);
    case SEARCH_RESTART:
        return search_index_restart(index, c->partition, err);
    case SEARCH_RESTART_CLIPS:
        return search_index_restart_clips(index, c->name, err);
    case SEARCH_SWEEP:
        return search_index_sweep(index, c->partition, err);
    case SEARCH_COMPLETE:
        return index_complete(w, err);
    case SEARCH_SET_POSITION:
        return search_index_set_position(index, c->position, err);
    case SEARCH_SET_BOOKMARK:
        return search_index_set_bookmark(index, c->bookmark.partition, c->bookmark.bytes, err);
    case SEARCH_PURGE:
        return search_index_begin_purge(index, c->purge.now_ms, c->purge.interval_ms, err);
    }
    return 0;
}

/* NULL: there is none, or a search waits. */
static struct search_change *take_change(struct search_worker *w)
{
    (void)pthread_mutex_lock(&w->lock);
    bool may_take = (w->n_jobs == 0 || w->is_stopping) && !atomic_load(&w->leaving);
    struct list *link = may_take ? list_pop(&w->changes) : NULL;
    w->n_changes -= link != NULL;
    (void)pthread_mutex_unlock(&w->lock);
    return link != NULL ? list_entry(link, struct search_change, link) : NULL;
}

static void apply_changes(struct search_worker *w)
{
    struct error err = {0};
    int rc = 0;
    for (unsigned n = 0; rc == 0 && n < CHANGES_AT_ONCE; n++) {
        struct search_change *c = take_change(w);
        if (c == NULL) {
            break;
        }
        rc = apply(w, c, &err);
        change_free(c);
    }
    if (rc == 0 && w->index != NULL) {
        rc = search_index_commit(w->index, &err);
    }
    if (rc != 0) {
        index_fail(w, rc, &err);
    }
}

static void purge(struct search_worker *w)
{
    struct error err = {0};
    int rc = search_index_purge_step(w->index, &err);
    if (rc != 0) {
        index_fail(w, rc, &err);
    }
}

static void on_answered(struct env_post *post)
{
    struct search_job *job = post->data;
    job->cb(job);
}

static void answer(struct search_worker *w, struct search_job *job)
{
    uint64_t begin_ns = env_now_ns(w->env);
    if (!atomic_load(&w->complete)) {
        job->status = WEIR_EUNAVAILABLE;
    } else if (job->query == NULL) {
        job->status = search_index_names(w->index, &job->page, job->limit, &job->answer, &job->err);
    } else {
        job->status = search_index_query(w->index, job->query, &job->answer, &job->err);
    }
    if (job->status == WEIR_ECORRUPT || job->status == WEIR_EIO) {
        index_fail(w, job->status, &job->err);
    }
    job->took_ns = env_now_ns(w->env) - begin_ns;
    env_post(w->env, &job->post, on_answered);
}

static bool is_purging(const struct search_worker *w)
{
    return w->index != NULL && search_index_is_purging(w->index);
}

/* Under the lock. */
static bool has_ended(struct search_worker *w)
{
    return atomic_load(&w->leaving) || (w->is_stopping && w->n_changes == 0);
}

static void *work(void *data)
{
    struct search_worker *w = data;
    index_open(w);
    (void)pthread_mutex_lock(&w->lock);
    while (!has_ended(w)) {
        struct list *job = w->is_stopping ? NULL : list_pop(&w->jobs);
        bool has_changes = w->n_changes > 0;
        w->n_jobs -= job != NULL;
        if (job == NULL && !has_changes && !is_purging(w)) {
            (void)pthread_cond_wait(&w->work, &w->lock);
            continue;
        }
        (void)pthread_mutex_unlock(&w->lock);
        if (job != NULL) {
            answer(w, list_entry(job, struct search_job, link));
        } else if (has_changes) {
            apply_changes(w);
        } else {
            purge(w);
        }
        (void)pthread_mutex_lock(&w->lock);
    }
    (void)pthread_mutex_unlock(&w->lock);
    index_close(w);
    return NULL;
}

/* --- The loop --- */

int search_worker_new(const struct search_file *file, struct search_worker_events events,
                      struct search_worker **ret_worker, struct error *err)
{
    struct search_worker *w = calloc(1, sizeof(*w));
    if (w == NULL) {
        return error_set(err, WEIR_ENOMEM, "search: out of memory");
    }
    w->env = file->env;
    w->file = *file;
    w->events = events;
    w->opened.data = w;
    w->failed.data = w;
    w->closed.data = w;
    list_init(&w->jobs);
    list_init(&w->changes);
    (void)pthread_mutex_init(&w->lock, NULL);
    (void)pthread_cond_init(&w->work, NULL);
    int rc = pthread_create(&w->thread, NULL, work, w);
    if (rc != 0) {
        free(w);
        return error_set(err, -rc, "search: no thread could be started");
    }
    *ret_worker = w;
    return 0;
}

bool search_worker_ready(struct search_worker *w)
{
    return atomic_load(&w->complete);
}

unsigned search_worker_changes(struct search_worker *w)
{
    (void)pthread_mutex_lock(&w->lock);
    unsigned n = w->n_changes;
    (void)pthread_mutex_unlock(&w->lock);
    return n;
}

uint64_t search_worker_given(const struct search_worker *w)
{
    return w->n_given;
}

void search_worker_change(struct search_worker *w, struct search_change *change)
{
    w->n_given++;
    (void)pthread_mutex_lock(&w->lock);
    list_push_back(&w->changes, &change->link);
    w->n_changes++;
    (void)pthread_cond_signal(&w->work);
    (void)pthread_mutex_unlock(&w->lock);
}

int search_worker_ask(struct search_worker *w, struct search_job *job)
{
    int rc = atomic_load(&w->complete) ? 0 : WEIR_EUNAVAILABLE;
    job->post.data = job;
    (void)pthread_mutex_lock(&w->lock);
    if (rc == 0 && w->n_jobs >= SEARCH_JOBS_MAX) {
        rc = WEIR_EBUSY;
    }
    if (rc == 0) {
        list_push_back(&w->jobs, &job->link);
        w->n_jobs++;
        (void)pthread_cond_signal(&w->work);
    }
    (void)pthread_mutex_unlock(&w->lock);
    return rc;
}

static void on_closed(struct env_post *post)
{
    struct search_worker *w = post->data;
    void (*cb)(void *data) = w->on_closed;
    void *data = w->closed_data;
    directory_bookmarks_clear(&w->bookmarks);
    (void)pthread_cond_destroy(&w->work);
    (void)pthread_mutex_destroy(&w->lock);
    free(w);
    cb(data);
}

void search_worker_free(struct search_worker *w, void (*cb)(void *data), void *data)
{
    (void)pthread_mutex_lock(&w->lock);
    w->is_stopping = true;
    atomic_store(&w->leaving, !atomic_load(&w->complete));
    (void)pthread_cond_signal(&w->work);
    (void)pthread_mutex_unlock(&w->lock);
    (void)pthread_join(w->thread, NULL);
    for (struct list *it = list_pop(&w->changes); it != NULL; it = list_pop(&w->changes)) {
        change_free(list_entry(it, struct search_change, link));
    }
    for (struct list *it = list_pop(&w->jobs); it != NULL; it = list_pop(&w->jobs)) {
        struct search_job *job = list_entry(it, struct search_job, link);
        job->status = WEIR_ECLOSED;
        env_post(w->env, &job->post, on_answered);
    }
    w->on_closed = cb;
    w->closed_data = data;
    env_post(w->env, &w->closed, on_closed); /* behind the answers */
}
