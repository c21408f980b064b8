#include "base/fiber/routine.h"

#include <assert.h>

#define RETRY_US 1000000 /* if no fiber is free */

static _Thread_local struct list running_routines;

static struct list *running(void)
{
    if (running_routines.next == NULL) {
        list_init(&running_routines);
    }
    return &running_routines;
}

static void run_on_fiber(void *data)
{
    struct routine *routine = data;
    routine->fiber = fiber_current();
    routine->started_ns = env_now_ns(routine->env);
    list_push_back(running(), &routine->link);
    routine->run(routine->data);
    list_remove(&routine->link);
    routine->fiber = NULL;
    if (routine->closed != NULL) {
        routine->closed(routine->closed_data);
    } else if (routine->is_due_again) {
        routine_start(routine, 0);
    }
}

static void on_due(struct work *work)
{
    struct routine *routine = container_of(work, struct routine, next_run);
    routine->is_due_again = routine->fiber != NULL;
    if (!routine->is_due_again && fiber_start(routine->env, run_on_fiber, routine) != 0) {
        routine_start(routine, RETRY_US);
    }
}

int routine_init(struct env *env, struct routine *routine, const char *name,
                 void (*run)(void *data), void *data)
{
    *routine = (struct routine){.name = name, .env = env, .run = run, .data = data};
    list_init(&routine->link);
    return work_init(env, &routine->next_run);
}

void routine_start(struct routine *routine, uint64_t delay_us)
{
    if (!routine->is_closed) {
        routine->is_due_again = false;
        work_start(&routine->next_run, delay_us, on_due);
    }
}

void routine_stop(struct routine *routine)
{
    if (!routine->is_closed) {
        routine->is_due_again = false;
        work_stop(&routine->next_run);
    }
}

void routine_close(struct routine *routine, void (*closed)(void *data), void *data)
{
    if (!routine->is_closed) {
        work_close(&routine->next_run);
    }
    routine->is_closed = true;
    if (routine->fiber == NULL) {
        if (closed != NULL) {
            closed(data);
        }
        return;
    }
    routine->closed = closed;
    routine->closed_data = data;
    fiber_cancel(routine->fiber);
    assert(closed != NULL || routine->fiber == NULL);
}

int routines_each(const struct env *env, int (*cb)(void *data, const struct routine *routine),
                  void *data)
{
    LIST_FOREACH(it, running())
    {
        const struct routine *routine = list_entry(it, struct routine, link);
        const int rc = routine->env == env ? cb(data, routine) : 0;
        if (rc != 0) {
            return rc;
        }
    }
    return 0;
}
