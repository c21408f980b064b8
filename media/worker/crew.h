/* Threads that do the jobs of one step side by side. All calls come from one thread,
 * which works, too. */
#ifndef MEDIA_WORKER_CREW_H
#define MEDIA_WORKER_CREW_H

#include <pthread.h>
#include <stdbool.h>

#define CREW_MAX 16

struct crew {
    void (*job)(void *data, unsigned i);
    void *data;
    pthread_t threads[CREW_MAX];
    unsigned n_threads;
    pthread_mutex_t lock;
    pthread_cond_t begun, done;
    unsigned waiting, open; /* jobs that nobody has taken; that are not done */
    bool stop;
};

/* Starts as many of the `helpers` as it can. */
void crew_init(struct crew *c, unsigned helpers, void (*job)(void *data, unsigned i), void *data);
void crew_close(struct crew *c);
/* Returns when the jobs n - 1 down to 0 are done. */
void crew_run(struct crew *c, unsigned n);

#endif
