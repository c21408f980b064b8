#include "base/env_call.h"

#include <assert.h>
#include <errno.h>

#include "base/env_ops.h"
#include "base/system/blocks.h"

static void on_done(struct env_io *io, int status)
{
    struct env_call *call = io->data;
    call->cb(call, status);
}

void env_call_start(struct env *env, uint64_t key, struct env_call *call, env_call_fn fn,
                    env_call_cb cb)
{
    assert(env->ops->call_start != NULL);
    call->fn = fn;
    call->cb = cb;
    call->io = (struct env_io){.data = call, .cb = on_done};
    env->ops->call_start(env, key, &call->io);
}

void env_file_uncache(struct env_file *file, uint64_t end)
{
    if (file->env->ops->file_uncache != NULL) {
        file->env->ops->file_uncache(file, end);
    }
}

int env_file_punch(struct env_file *file, uint64_t offset, uint64_t n)
{
    const struct env_ops *ops = file->env->ops;
    return ops->file_punch != NULL ? ops->file_punch(file, offset, n) : -EOPNOTSUPP;
}

ssize_t env_file_write_blocks(struct env_file *file, const struct iovec *iov, unsigned n,
                              uint64_t offset)
{
    const struct env_ops *ops = file->env->ops;
    return ops->file_write_blocks != NULL ? ops->file_write_blocks(file, iov, n, offset) : 0;
}
