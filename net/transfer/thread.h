/* A thread that runs tries of transfers with one multi handle of libcurl. Internals of
 * net/transfer.c; all functions are for the loop. */
#ifndef NET_TRANSFER_THREAD_H
#define NET_TRANSFER_THREAD_H

#include <pthread.h>

#include "net/transfer/curl.h"

struct transfer_thread {
    struct env *env;
    void (*tried)(struct env_post *done); /* with `done` of the transfer */
    struct env_post ended;
    void (*ended_cb)(struct env_post *ended);
    CURLM *multi;
    pthread_t thread;
    pthread_mutex_t lock; /* of the members below */
    struct list queue;
    bool any_aborted, stopping;
};

/* False: it can't be started. */
bool transfer_thread_start(struct transfer_thread *thread, struct env *env,
                           void (*tried)(struct env_post *done));
void transfer_thread_add(struct transfer_thread *thread, struct transfer *transfer);
/* After `aborted` of a transfer was set. */
void transfer_thread_check_aborted(struct transfer_thread *thread);
/* For a thread without transfers: it closes its connections and ends. cb may be NULL. */
void transfer_thread_stop(struct transfer_thread *thread, void (*cb)(struct env_post *ended),
                          void *data);
/* Waits for its end. */
void transfer_thread_join(struct transfer_thread *thread);

#endif
