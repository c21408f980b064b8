/* The thread that owns an index, so that neither a long search nor a long change delays the loop.
 * Searches come first. But while *upkeep* waits, which is changes and a purge, it gets a third of
 * the thread's time, and its two kinds take turns. The owner's searches and changes embed the links
 * of the two queues. Loop thread, unless a function says otherwise. */
#ifndef NODES_SERVICES_SEARCH_THREAD_H
#define NODES_SERVICES_SEARCH_THREAD_H

#include <pthread.h>
#include <stdatomic.h>

#include "base/env.h"
#include "base/error.h"
#include "base/list.h"

#define SEARCH_JOBS_MAX        64 /* waiting searches */
#define SEARCH_CHANGES_AT_ONCE 64 /* in one commit; a search may wait for it */

/* These run on the thread. */
struct search_thread_work {
    void (*open)(void *owner); /* first */
    void (*answer)(void *owner, struct list *job);
    void (*apply_changes)(void *owner); /* with search_thread_take_change */
    bool (*is_purging)(const void *owner);
    void (*purge)(void *owner); /* one step */
    void (*close)(void *owner); /* last */
};

struct search_thread {
    atomic_bool leaving; /* running calls of the index end */
    uint64_t n_given;    /* all changes so far; the thread takes them in that order */
    /* After search_thread_stop, the owner takes what is left in them. */
    struct list jobs, changes;

    /* Internals */
    const struct search_thread_work *work;
    void *owner;
    struct env *env;
    pthread_t thread;
    /* The thread's: */
    int64_t owed_ns;        /* to the upkeep; negative if that has had more than its share */
    uint64_t upkeep_end_ns; /* of the running turn, if a search waits */
    bool has_taken_change;  /* in that turn */
    bool is_turn_of_purge;

    pthread_mutex_t lock; /* of the queues, and of the members below */
    pthread_cond_t has_work;
    bool is_stopping;
    unsigned n_jobs, n_changes;
};

/* `t` is zeroed. */
int search_thread_start(struct search_thread *t, struct env *env,
                        const struct search_thread_work *work, void *owner, struct error *err);
/* Waits for its end. With `finishes_changes`, it applies the waiting changes first. */
void search_thread_stop(struct search_thread *t, bool finishes_changes);

/* WEIR_EBUSY. */
int search_thread_ask(struct search_thread *t, struct list *job);
/* True: the search had not begun, and is the caller's again. False: it is answered as usual. */
bool search_thread_withdraw(struct search_thread *t, struct list *job);
void search_thread_give(struct search_thread *t, struct list *change);
/* Changes that wait. The owner limits them. */
unsigned search_thread_changes(struct search_thread *t);
/* On the thread. NULL: there is none, or it is the turn of a search. */
struct list *search_thread_take_change(struct search_thread *t);

#endif
