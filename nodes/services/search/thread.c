#include "nodes/services/search/thread.h"

#include <sys/param.h>

#define SEARCH_SHARE 2 /* searches get so many times as long as the upkeep that waits */

/* --- The thread --- */

struct list *search_thread_take_change(struct search_thread *t)
{
    const bool is_owed = !t->has_taken_change || env_now_ns(t->env) < t->upkeep_end_ns;
    t->has_taken_change = true;
    (void)pthread_mutex_lock(&t->lock);
    const bool may_take =
        (is_owed || t->n_jobs == 0 || t->is_stopping) && !atomic_load(&t->leaving);
    struct list *change = may_take ? list_pop(&t->changes) : NULL;
    t->n_changes -= change != NULL;
    (void)pthread_mutex_unlock(&t->lock);
    return change;
}

static void answer(struct search_thread *t, struct list *job, bool has_upkeep)
{
    const uint64_t began_ns = env_now_ns(t->env);
    t->work->answer(t->owner, job);
    const int64_t took_ns = (int64_t)(env_now_ns(t->env) - began_ns);
    t->owed_ns = has_upkeep ? t->owed_ns + (took_ns / SEARCH_SHARE) : 0;
}

static void keep_up(struct search_thread *t, bool has_changes, bool is_purging)
{
    const uint64_t began_ns = env_now_ns(t->env);
    const bool purges = is_purging && (t->is_turn_of_purge || !has_changes);
    t->is_turn_of_purge = !purges;
    if (purges) {
        t->work->purge(t->owner);
    } else {
        t->upkeep_end_ns = began_ns + (uint64_t)MAX(t->owed_ns, 0);
        t->has_taken_change = false;
        t->work->apply_changes(t->owner);
    }
    const int64_t took_ns = (int64_t)(env_now_ns(t->env) - began_ns);
    t->owed_ns = t->owed_ns > 0 ? t->owed_ns - took_ns : 0; /* no search has wanted other time */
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
        const bool has_changes = t->n_changes > 0;
        const bool is_purging = !t->is_stopping && t->work->is_purging(t->owner);
        const bool has_upkeep = has_changes || is_purging;
        const bool may_search = !t->is_stopping && (!has_upkeep || t->owed_ns <= 0);
        struct list *job = may_search ? list_pop(&t->jobs) : NULL;
        t->n_jobs -= job != NULL;
        if (job == NULL && !has_upkeep) {
            (void)pthread_cond_wait(&t->has_work, &t->lock);
            continue;
        }
        (void)pthread_mutex_unlock(&t->lock);
        if (job != NULL) {
            answer(t, job, has_upkeep);
        } else {
            keep_up(t, has_changes, is_purging);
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

int search_thread_start(struct search_thread *t, struct env *env,
                        const struct search_thread_work *work, void *owner, struct error *err)
{
    t->work = work;
    t->owner = owner;
    t->env = env;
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

bool search_thread_withdraw(struct search_thread *t, struct list *job)
{
    (void)pthread_mutex_lock(&t->lock);
    const bool is_waiting = !list_empty(job);
    if (is_waiting) {
        list_remove(job);
        t->n_jobs--;
    }
    (void)pthread_mutex_unlock(&t->lock);
    return is_waiting;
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
