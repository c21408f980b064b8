/* Runs work that waits for a disk on env's io threads. Real env only. */
#ifndef BASE_ENV_CALL_H
#define BASE_ENV_CALL_H

#include "base/env.h"

struct env_call;
/* On an io thread. Of env.h it may use the synchronous functions for the disk, and no others. */
typedef int (*env_call_fn)(struct env_call *call);
/* On the loop, with the function's result. Calls that are left when env is freed run then. */
typedef void (*env_call_cb)(struct env_call *call, int status);
struct env_call {
    void *data; /* the caller's */
    env_call_fn fn;
    env_call_cb cb;
    struct env_io io;
};
/* Calls with the same `key` run one after the other, in the order given. Others mostly run in
 * parallel. */
void env_call_start(struct env *env, uint64_t key, struct env_call *call, env_call_fn fn,
                    env_call_cb cb);

/* After a sync: the kernel need not keep the file up to `end` in memory. */
void env_file_uncache(struct env_file *file, uint64_t end);
/* Frees the blocks of a range, which then reads as zeros. The file keeps its size. Not durable
 * before env_file_sync. -EOPNOTSUPP: the file system can't. */
int env_file_punch(struct env_file *file, uint64_t offset, uint64_t n);

#endif
