/* Real files without threads: a request is carried out at once, and completes as an event. */
#include <stdlib.h>
#include <unistd.h>

#include "base/env_call.h"
#include "base/uv/priv.h"
#include "sim.h"

#define LATENCY_NS (50 * SIM_US)

/* No machine loses power here. These replace the C library's functions, also for RocksDB. */
int fsync(int fd)
{
    (void)fd;
    return 0;
}

int fdatasync(int fd)
{
    return fsync(fd);
}

static void on_completed(struct event *event)
{
    struct env_io *io = event->data;
    free(event);
    io->cb(io, io->status);
}

static void complete(struct env *env, struct env_io *io, int status)
{
    io->status = status;
    event_at(sim_alloc(sizeof(struct event)), process_of(env), sim.now_ns + LATENCY_NS,
             on_completed, io);
}

static int op_open(struct env *env, const char *path, int flags, struct env_file **ret_file,
                   struct error *err)
{
    /* Writes past the page cache would wait for the real disk. */
    return disk_open(env, path, flags & ~ENV_OPEN_APPEND, ret_file, err);
}

static void op_io_start(struct env *env, struct env_file *file, const char *path, struct env_io *io,
                        enum env_io_kind kind)
{
    struct env_uv_file by_name = {.base.env = env, .fd = -1};
    io->impl[0] = (void *)(uintptr_t)kind;
    io->impl[1] = (void *)(uintptr_t)path;
    io->uncache = false;
    complete(env, io,
             disk_perform(file != NULL ? container_of(file, struct env_uv_file, base) : &by_name,
                          io, false));
}

static void op_file_wait(struct env_file *file)
{
    (void)file;
}

static void on_call(struct event *event)
{
    struct env_io *io = event->data;
    struct env_call *call = io->data;
    free(event);
    complete(io->impl[0], io, call->fn(call));
}

/* The event has no owner: its CPU time is not that of a loop. */
static void op_call_start(struct env *env, uint64_t key, struct env_io *io)
{
    (void)key;
    io->impl[0] = env;
    event_at(sim_alloc(sizeof(struct event)), NULL, sim.now_ns, on_call, io);
}

/* tests/sim/env.c builds its operations on these. */
const struct env_ops sim_disk_ops = {
    .file_open = op_open,
    .file_close = disk_close,
    .file_size = disk_size,
    .file_pread = disk_pread,
    .file_pwrite = disk_pwrite,
    .file_sync = disk_sync,
    .file_truncate = disk_truncate,
    .file_allocate = disk_allocate,
    .io_start = op_io_start,
    .file_wait = op_file_wait,
    .call_start = op_call_start,
    .dir_make = disk_dir_make,
    .dir_sync = disk_dir_sync,
    .dir_list = disk_dir_list,
    .dir_free_bytes = disk_dir_free_bytes,
    .dir_total_bytes = disk_dir_total_bytes,
    .rename = disk_rename,
    .unlink = disk_unlink,
};
