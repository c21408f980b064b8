#include "nodes/api/search/worker.h"

#include <pthread.h>
#include <stdlib.h>

struct search_worker {
    struct env *env;
    struct search_file file;
    struct search_worker_events events;
    struct search_thread thread;
    atomic_bool complete; /* the index answers searches */
    pthread_mutex_t lock; /* of these two: */
    int failure;          /* the last one */
    struct error why;
    /* The thread's, and after it the loop's: */
    struct search_index *index; /* NULL: none, or it failed */
    bool has_stored;            /* the thread leaves these four after `opened` was posted */
    struct search_position stored;
    struct directory_bookmarks bookmarks;
    struct error why_not_stored;
    struct env_post opened, failed, closed;
    /* The loop's: */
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

static void index_close(void *worker)
{
    struct search_worker *w = worker;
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

static void index_open(void *worker)
{
    struct search_worker *w = worker;
    int rc = search_index_open(&w->file, &w->thread.leaving, &w->index, &w->why_not_stored);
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
    if (atomic_load(&w->thread.leaving)) {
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
    const struct search_file in_memory = {.kind = w->file.kind, .env = w->env};
    (void)index_delete(w, NULL); /* a new file tries again */
    return search_index_create(has_file ? &w->file : &in_memory, &w->thread.leaving, &w->index,
                               err);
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

static void apply_changes(void *worker)
{
    struct search_worker *w = worker;
    struct error err = {0};
    int rc = 0;
    for (unsigned n = 0; rc == 0 && n < SEARCH_CHANGES_AT_ONCE; n++) {
        struct list *link = search_thread_take_change(&w->thread);
        if (link == NULL) {
            break;
        }
        struct search_change *c = list_entry(link, struct search_change, link);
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

static void purge(void *worker)
{
    struct search_worker *w = worker;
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

static void answer(void *worker, struct list *link)
{
    struct search_worker *w = worker;
    struct search_job *job = list_entry(link, struct search_job, link);
    uint64_t begin_ns = env_now_ns(w->env);
    if (!atomic_load(&w->complete)) {
        job->status = WEIR_EUNAVAILABLE;
    } else if (job->map != NULL) {
        job->status = search_index_map(w->index, job->map, &job->answer, &job->err);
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

static bool is_purging(const void *worker)
{
    const struct search_worker *w = worker;
    return w->index != NULL && search_index_is_purging(w->index);
}

static const struct search_thread_work work = {.open = index_open,
                                               .answer = answer,
                                               .apply_changes = apply_changes,
                                               .is_purging = is_purging,
                                               .purge = purge,
                                               .close = index_close};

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
    (void)pthread_mutex_init(&w->lock, NULL);
    int rc = search_thread_start(&w->thread, w->env, &work, w, err);
    if (rc != 0) {
        free(w);
        return rc;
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
    return search_thread_changes(&w->thread);
}

uint64_t search_worker_given(const struct search_worker *w)
{
    return w->thread.n_given;
}

void search_worker_change(struct search_worker *w, struct search_change *change)
{
    search_thread_give(&w->thread, &change->link);
}

int search_worker_ask(struct search_worker *w, struct search_job *job)
{
    job->post.data = job;
    return atomic_load(&w->complete) ? search_thread_ask(&w->thread, &job->link)
                                     : WEIR_EUNAVAILABLE;
}

static void on_closed(struct env_post *post)
{
    struct search_worker *w = post->data;
    void (*cb)(void *data) = w->on_closed;
    void *data = w->closed_data;
    directory_bookmarks_clear(&w->bookmarks);
    (void)pthread_mutex_destroy(&w->lock);
    free(w);
    cb(data);
}

void search_worker_free(struct search_worker *w, void (*cb)(void *data), void *data)
{
    struct search_thread *t = &w->thread;
    search_thread_stop(t, atomic_load(&w->complete));
    for (struct list *it = list_pop(&t->changes); it != NULL; it = list_pop(&t->changes)) {
        change_free(list_entry(it, struct search_change, link));
    }
    for (struct list *it = list_pop(&t->jobs); it != NULL; it = list_pop(&t->jobs)) {
        struct search_job *job = list_entry(it, struct search_job, link);
        job->status = WEIR_ECLOSED;
        env_post(w->env, &job->post, on_answered);
    }
    w->on_closed = cb;
    w->closed_data = data;
    env_post(w->env, &w->closed, on_closed); /* behind the answers */
}
