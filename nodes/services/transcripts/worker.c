#include "nodes/services/transcripts/worker.h"

#include <stdlib.h>

#include "nodes/services/search/thread.h"

#define RANGE_BYTES_MAX (1u << 20)

struct transcript_worker {
    struct search_file file;
    struct transcript_worker_events events;
    struct search_thread thread;
    /* The thread's: */
    struct transcript_index *index; /* NULL: it is empty, or has failed */
    bool has_failed;
    uint64_t n_applied;
    /* The thread sets these before it posts their event. It does not fail twice unless the loop
     * has let it resume. */
    struct transcript_video *stored;
    size_t n_stored;
    bool has_refused_file;
    struct error why_refused, why_failed;
    struct env_post opened, failed, closed;
    /* The loop's: */
    void (*on_closed)(void *data); /* not NULL: it is being freed */
    void *closed_data;
};

struct transcript_change *transcript_change_new(enum transcript_change_kind kind)
{
    struct transcript_change *c = calloc(1, sizeof(*c));
    if (c != NULL) {
        c->kind = kind;
        bytes_init(&c->range.rows, RANGE_BYTES_MAX);
    }
    return c;
}

void transcript_change_free(struct transcript_change *change)
{
    bytes_close(&change->range.rows);
    free(change);
}

/* --- Events --- */

static void on_opened(struct env_post *post)
{
    struct transcript_worker *w = post->data;
    if (w->on_closed != NULL) {
        free(w->stored);
        return;
    }
    w->events.opened(w->events.data, w->stored, w->n_stored,
                     w->has_refused_file ? &w->why_refused : NULL);
}

static void on_failed(struct env_post *post)
{
    struct transcript_worker *w = post->data;
    if (w->on_closed == NULL) {
        w->events.failed(w->events.data, &w->why_failed);
    }
}

static void on_answered(struct env_post *post)
{
    struct transcript_job *job = post->data;
    job->cb(job);
}

/* --- The thread --- */

static void index_close(void *worker)
{
    struct transcript_worker *w = worker;
    transcript_index_close(w->index);
    w->index = NULL;
}

/* Its words could not be erased any more. */
static void index_delete(struct transcript_worker *w)
{
    index_close(w);
    (void)search_file_delete(&w->file, NULL);
}

static void index_open(void *worker)
{
    struct transcript_worker *w = worker;
    int rc = transcript_index_open(&w->file, &w->index, &w->why_refused);
    if (rc == 0) {
        rc = transcript_index_videos(w->index, &w->stored, &w->n_stored, &w->why_refused);
    }
    if (rc != 0) {
        index_delete(w);
    }
    w->has_refused_file = rc != 0 && rc != WEIR_ENOTFOUND;
    env_post(w->file.env, &w->opened, on_opened);
}

static void index_fail(struct transcript_worker *w, const struct error *why)
{
    index_delete(w);
    w->has_failed = true;
    w->why_failed = *why;
    env_post(w->file.env, &w->failed, on_failed);
}

static int apply(struct transcript_worker *w, const struct transcript_change *c, struct error *err)
{
    if (c->kind == TRANSCRIPT_RESUME) {
        index_delete(w);
        w->has_failed = false;
        return 0;
    }
    if (w->has_failed || (w->index == NULL && c->kind != TRANSCRIPT_PUT)) {
        return 0;
    }
    if (c->kind == TRANSCRIPT_PURGE) {
        return transcript_index_begin_purge(w->index, c->now_ms, c->interval_ms, err);
    }
    if (c->kind == TRANSCRIPT_REMOVE) {
        return transcript_index_remove(w->index, &c->video, err);
    }
    const int rc = w->index == NULL ? transcript_index_create(&w->file, &w->index, err) : 0;
    return rc == 0 ? transcript_index_put(w->index, &c->video, &c->range, err) : rc;
}

static void apply_changes(void *worker)
{
    struct transcript_worker *w = worker;
    struct error err = {0};
    int rc = 0;
    for (unsigned n = 0; rc == 0 && n < SEARCH_CHANGES_AT_ONCE; n++) {
        struct list *link = search_thread_take_change(&w->thread);
        if (link == NULL) {
            break;
        }
        struct transcript_change *c = list_entry(link, struct transcript_change, link);
        rc = apply(w, c, &err);
        transcript_change_free(c);
        w->n_applied++;
    }
    if (rc == 0 && w->index != NULL) {
        rc = transcript_index_commit(w->index, &err);
    }
    if (rc != 0) {
        index_fail(w, &err);
    }
}

static void answer(void *worker, struct list *link)
{
    struct transcript_worker *w = worker;
    struct transcript_job *job = list_entry(link, struct transcript_job, link);
    struct error err = {0};
    const uint64_t began_ns = env_now_ns(w->file.env);
    job->status = w->has_failed ? WEIR_EUNAVAILABLE : 0;
    if (w->index != NULL) {
        job->status = transcript_index_find(w->index, &job->query, &job->hits, &err);
    }
    if (job->status == WEIR_ECORRUPT || job->status == WEIR_EIO) {
        index_fail(w, &err);
    }
    job->n_applied = w->n_applied;
    job->took_ns = env_now_ns(w->file.env) - began_ns;
    env_post(w->file.env, &job->post, on_answered);
}

static bool is_purging(const void *worker)
{
    const struct transcript_worker *w = worker;
    return w->index != NULL && transcript_index_is_purging(w->index);
}

static void purge(void *worker)
{
    struct transcript_worker *w = worker;
    struct error err = {0};
    if (transcript_index_purge_step(w->index, &err) != 0) {
        index_fail(w, &err);
    }
}

static const struct search_thread_work work = {.open = index_open,
                                               .answer = answer,
                                               .apply_changes = apply_changes,
                                               .is_purging = is_purging,
                                               .purge = purge,
                                               .close = index_close};

/* --- The loop --- */

int transcript_worker_new(const struct search_file *file, struct transcript_worker_events events,
                          struct transcript_worker **ret_worker, struct error *err)
{
    struct transcript_worker *w = calloc(1, sizeof(*w));
    if (w == NULL) {
        return error_set(err, WEIR_ENOMEM, "search: out of memory");
    }
    w->file = *file;
    w->events = events;
    w->opened.data = w;
    w->failed.data = w;
    w->closed.data = w;
    const int rc = search_thread_start(&w->thread, file->env, &work, w, err);
    if (rc != 0) {
        free(w);
        return rc;
    }
    *ret_worker = w;
    return 0;
}

unsigned transcript_worker_changes(struct transcript_worker *w)
{
    return search_thread_changes(&w->thread);
}

uint64_t transcript_worker_change(struct transcript_worker *w, struct transcript_change *change)
{
    search_thread_give(&w->thread, &change->link);
    return w->thread.n_given;
}

int transcript_worker_ask(struct transcript_worker *w, struct transcript_job *job)
{
    job->post.data = job;
    return search_thread_ask(&w->thread, &job->link);
}

bool transcript_worker_withdraw(struct transcript_worker *w, struct transcript_job *job)
{
    return search_thread_withdraw(&w->thread, &job->link);
}

static void on_closed(struct env_post *post)
{
    struct transcript_worker *w = post->data;
    void (*cb)(void *data) = w->on_closed;
    void *data = w->closed_data;
    free(w);
    cb(data);
}

void transcript_worker_free(struct transcript_worker *w, void (*cb)(void *data), void *data)
{
    search_thread_stop(&w->thread, true);
    for (struct list *it = list_pop(&w->thread.jobs); it != NULL; it = list_pop(&w->thread.jobs)) {
        struct transcript_job *job = list_entry(it, struct transcript_job, link);
        job->status = WEIR_ECLOSED;
        env_post(w->file.env, &job->post, on_answered);
    }
    w->on_closed = cb;
    w->closed_data = data;
    env_post(w->file.env, &w->closed, on_closed); /* behind the answers */
}
