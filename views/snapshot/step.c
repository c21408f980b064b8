#include "views/snapshot/step.h"

#include <assert.h>

/* The loop polls, because a posted call could not be cancelled when the runner is closed. */
#define POLL_US 2000

int step_runner_init(struct env *env, struct snapshot_step_runner *r, void *data)
{
    r->data = data;
    r->running = false;
    int rc = env_timer_init(env, &r->poll);
    r->poll.data = r;
    return rc;
}

static void *thread_main(void *data)
{
    struct snapshot_step_runner *r = data;
    r->run(r->data);
    atomic_store(&r->finished, true);
    return NULL;
}

static void join(struct snapshot_step_runner *r)
{
    if (r->running) {
        (void)pthread_join(r->thread, NULL);
        r->running = false;
    }
}

static void on_poll(struct env_timer *timer)
{
    struct snapshot_step_runner *r = timer->data;
    if (!atomic_load(&r->finished)) {
        env_timer_start(timer, POLL_US, on_poll);
        return;
    }
    join(r);
    r->done(r->data);
}

int step_runner_start(struct snapshot_step_runner *r, void (*run)(void *data),
                      void (*done)(void *data))
{
    assert(!r->running);
    r->run = run;
    r->done = done;
    atomic_store(&r->finished, false);
    if (pthread_create(&r->thread, NULL, thread_main, r) != 0) {
        return WEIR_ENOMEM;
    }
    r->running = true;
    env_timer_start(&r->poll, POLL_US, on_poll);
    return 0;
}

void step_runner_close(struct snapshot_step_runner *r)
{
    join(r);
    env_timer_close(&r->poll);
}
