#include "base/system/cpu_limit.h"

#include <time.h>

uint64_t cpu_thread_time_ns(void)
{
    struct timespec used = {0};
    (void)clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
    return (uint64_t)used.tv_sec * 1000000000U + (uint64_t)used.tv_nsec;
}

struct cpu_limit cpu_limit_start(struct env *env, uint64_t max_ns)
{
    return (struct cpu_limit){.env = env,
                              .end_ns = env_now_ns(env) + max_ns,
                              .cpu_end_ns = cpu_thread_time_ns() + max_ns};
}

bool cpu_limit_is_reached(const struct cpu_limit *limit)
{
    return limit != NULL && env_now_ns(limit->env) >= limit->end_ns &&
           cpu_thread_time_ns() >= limit->cpu_end_ns;
}
