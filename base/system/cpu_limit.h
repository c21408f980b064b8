/* A limit on the processor time of work that can't be done in slices. Time in which the system runs
 * other threads does not count. One thread. */
#ifndef BASE_SYSTEM_CPU_LIMIT_H
#define BASE_SYSTEM_CPU_LIMIT_H

#include "base/env.h"

struct cpu_limit {
    struct env *env;
    uint64_t end_ns;     /* by env_now_ns, which is cheaper to read, and is simulated */
    uint64_t cpu_end_ns; /* by the thread's own clock */
};

/* The processor time of the calling thread. */
uint64_t cpu_thread_time_ns(void);

struct cpu_limit cpu_limit_start(struct env *env, uint64_t max_ns);
/* NULL is no limit. */
bool cpu_limit_is_reached(const struct cpu_limit *limit);

#endif
