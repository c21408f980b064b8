/* Replaces base/process.h for nodes/runtime/children. The test plays the newest process. Link with
 * ${fake_process}, and include this in one file. */
#ifndef TESTS_UNIT_NODES_FAKE_PROCESS_H
#define TESTS_UNIT_NODES_FAKE_PROCESS_H

#include "base/process.h"

static struct fake_process {
    struct process_events events;
    unsigned n_started, n_freed;
    int spawn_status, write_status;
    size_t unread;   /* bytes of its input */
    size_t overhead; /* of the kernel, added to them */
    uint64_t cpu_us;
    bool is_held, is_stopped, is_runnable;
} process;

#define FAKE(type, name, parameters)                                                               \
    __typeof__(name) __wrap_##name;                                                                \
    type __wrap_##name parameters

FAKE(int, process_spawn,
     (struct env * env, const char *verb, const char *const *variables,
      struct process_shared shared, const struct process_events *events,
      struct process **ret_process))
{
    (void)variables;
    (void)env, (void)verb, (void)shared;
    process.n_started++;
    process.events = *events;
    process.unread = process.cpu_us = 0;
    process.is_stopped = false;
    *ret_process = process.spawn_status == 0 ? (void *)&process : NULL;
    return process.spawn_status;
}

FAKE(int, process_write, (struct process * p, const uint8_t *data, size_t n))
{
    (void)p, (void)data;
    process.unread += n;
    return process.write_status;
}

FAKE(size_t, process_queued_bytes, (const struct process *p))
{
    (void)p;
    return process.unread;
}

FAKE(struct process_activity, process_activity, (const struct process *p))
{
    (void)p;
    size_t unread = process.unread > 0 ? process.unread + process.overhead : 0;
    return (struct process_activity){unread, process.cpu_us, process.is_stopped};
}

FAKE(bool, process_is_runnable, (const struct process *p))
{
    (void)p;
    return process.is_runnable;
}

FAKE(void, process_set_reading, (struct process * p, bool is_reading))
{
    (void)p;
    process.is_held = !is_reading;
}

FAKE(long, process_pid, (const struct process *p))
{
    (void)p;
    return 0;
}

FAKE(void, process_free, (struct process * p))
{
    process.n_freed += p != NULL;
}

#endif
