/* Runs a short function on another thread, then a callback on the loop. One at a time. */
#ifndef VIEWS_SNAPSHOT_STEP_H
#define VIEWS_SNAPSHOT_STEP_H

#include <pthread.h>
#include <stdatomic.h>

#include "base/env.h"

struct snapshot_step_runner {
    void *data;
    void (*run)(void *data);
    void (*done)(void *data);
    bool running; /* until `done` is called */
    pthread_t thread;
    atomic_bool finished;
    struct env_timer poll;
};

/* WEIR_ENOMEM. */
int step_runner_init(struct env *env, struct snapshot_step_runner *r, void *data);
/* WEIR_ENOMEM: there is no thread for it. */
int step_runner_start(struct snapshot_step_runner *r, void (*run)(void *data),
                      void (*done)(void *data));
/* Waits for a running function; its callback is not called. Safe on a zeroed runner. */
void step_runner_close(struct snapshot_step_runner *r);

#endif
