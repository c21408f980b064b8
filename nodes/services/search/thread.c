#include "nodes/services/search/thread.h"

/* --- The thread --- */

struct list *search_thread_take_change(struct search_thread *t)
{
    (void)pthread_mutex_lock(&t->lock);
    const bool may_take = (t->n_jobs == 0 || t->is_stopping) && !atomic_load(&t->leaving);
    struct list *change = may_take ? list_pop(&t->changes) : NULL;
    t->n_changes -= change != NULL;
    (void)pthread_mutex_unlock(&t->lock);
    return change;
}

/* Under the lock. */
static bool has_ended(struct search_thread *t)
{
    return atomic_load(&t->leaving) || (t->is_stopping && t->n_changes == 0);
}

static void *run(void *thread)
{
    struct search_thread *t = thread;
    t->work->open(t->owner);
    (void)pthread_mutex_lock(&t->lock);
    while (!has_ended(t)) {
        struct list *job = t->is_stopping ? NULL : list_pop(&t->jobs);
        const bool has_changes = t->n_changes > 0;
        t->n_jobs -= job != NULL;
        if (job == NULL && !has_changes && !t->work->is_purging(t->owner)) {
            (void)pthread_cond_wait(&t->has_work, &t->lock);
            continue;
        }
        (void)pthread_mutex_unlock(&t->lock);
        if (job != NULL) {
            t->work->answer(t->owner, job);
        } else if (has_changes) {
            t->work->apply_changes(t->owner);
        } else {
            t->work->purge(t->owner);
        }
        (void)pthread_mutex_lock(&t->lock);
    }
    (void)pthread_mutex_unlock(&t->lock);
    t->work->close(t->owner);
    return NULL;
}

/* --- The loop --- */

static void destroy_lock(struct search_thread *t)
{
    (void)pthread_cond_destroy(&t->has_work);
    (void)pthread_mutex_destroy(&t->lock);
}

int search_thread_start(struct search_thread *t, const struct search_thread_work *work, void *owner,
                        struct error *err)
{
    t->work = work;
    t->owner = owner;
    list_init(&t->jobs);
    list_init(&t->changes);
    (void)pthread_mutex_init(&t->lock, NULL);
    (void)pthread_cond_init(&t->has_work, NULL);
    const int rc = pthread_create(&t->thread, NULL, run, t);
    if (rc != 0) {
        destroy_lock(t);
        return error_set(err, -rc, "search: no thread could be started");
    }
    return 0;
}

void search_thread_stop(struct search_thread *t, bool finishes_changes)
{
    (void)pthread_mutex_lock(&t->lock);
    t->is_stopping = true;
    atomic_store(&t->leaving, !finishes_changes);
    (void)pthread_cond_signal(&t->has_work);
    (void)pthread_mutex_unlock(&t->lock);
    (void)pthread_join(t->thread, NULL);
    destroy_lock(t);
}

int search_thread_ask(struct search_thread *t, struct list *job)
{
    (void)pthread_mutex_lock(&t->lock);
    const bool has_room = t->n_jobs < SEARCH_JOBS_MAX;
    if (has_room) {
        list_push_back(&t->jobs, job);
        t->n_jobs++;
        (void)pthread_cond_signal(&t->has_work);
    }
    (void)pthread_mutex_unlock(&t->lock);
    return has_room ? 0 : WEIR_EBUSY;
}

void search_thread_give(struct search_thread *t, struct list *change)
{
    t->n_given++;
    (void)pthread_mutex_lock(&t->lock);
    list_push_back(&t->changes, change);
    t->n_changes++;
    (void)pthread_cond_signal(&t->has_work);
    (void)pthread_mutex_unlock(&t->lock);
}

unsigned search_thread_changes(struct search_thread *t)
{
    (void)pthread_mutex_lock(&t->lock);
    const unsigned n = t->n_changes;
    (void)pthread_mutex_unlock(&t->lock);
    return n;
}
