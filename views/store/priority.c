#include "views/store/priority.h"

#include <pthread.h>
#include <rocksdb/c.h>
#include <sys/resource.h>

/* On Linux, each thread has its own nice value, and passes it to the threads that it creates. */
static void *start_with_lower_priority(void *data)
{
    (void)data;
    (void)setpriority(PRIO_PROCESS, 0, getpriority(PRIO_PROCESS, 0) + BACKGROUND_STORE_NICE);
    rocksdb_env_t *env = rocksdb_create_default_env();
    rocksdb_env_set_background_threads(env, 1);
    rocksdb_env_set_high_priority_background_threads(env, 1);
    rocksdb_env_destroy(env);
    return NULL;
}

static void start(void)
{
    pthread_t starter;
    if (pthread_create(&starter, NULL, start_with_lower_priority, NULL) == 0) {
        (void)pthread_join(starter, NULL);
    }
}

void background_threads_start(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    (void)pthread_once(&once, start);
}
