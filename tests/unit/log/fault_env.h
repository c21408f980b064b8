/* An env with a disk in memory that can fail: for tests of log/. The test steps the loop and the
 * clock.
 *
 * The disk knows what is durable: a write after a sync of its file, a name after a sync of its
 * folder. Each operation that changes the disk is a `step`, counted from 1; a power loss or an
 * error can hit any step. A failed sync drops the data that it should have written, as Linux does:
 * later syncs succeed without it. There are no sockets. */
#ifndef TESTS_UNIT_LOG_FAULT_ENV_H
#define TESTS_UNIT_LOG_FAULT_ENV_H

#include "base/env.h"

struct env *fault_env_new(uint64_t seed);
void fault_env_free(struct env *env);

/* Runs deferred calls and disk completions until there are none left. */
void fault_env_run(struct env *env);
/* Runs only deferred calls, as if the disk were frozen. */
void fault_env_run_deferred(struct env *env);
/* Advances the clock, firing timers on the way, and runs. */
void fault_env_advance(struct env *env, uint64_t us);
/* While they are held, the calls of base/env_call.h wait for fault_env_run_call. */
void fault_env_hold_calls(struct env *env, bool holds);
/* False: none waits. */
bool fault_env_run_call(struct env *env);

unsigned fault_env_open_files(const struct env *env);
unsigned fault_env_steps(const struct env *env);
/* Power loss at step n: that step may be done in part, later ones have no effect; all return
 * WEIR_EIO. 0: never. */
void fault_env_crash_at(struct env *env, unsigned n);
bool fault_env_crashed(const struct env *env);
/* Step n fails with `status`, a write after its first half. 0: none. */
void fault_env_fail_at(struct env *env, unsigned n, int status);
/* Bytes that env_file_allocate may add to the present files. */
void fault_env_set_free(struct env *env, uint64_t bytes);

enum fault_restart {
    FAULT_KILL,     /* the process died: all writes survive */
    FAULT_LOSE_ALL, /* power loss: all unsynced changes are lost */
    FAULT_TEAR, /* power loss: some unsynced 512-byte sectors survive, and a prefix of name changes */
};
/* Restarts the machine. All files are closed and no callback is pending. */
void fault_env_restart(struct env *env, enum fault_restart how);

/* Contents of a file, for damaging it: changes are durable. NULL: absent. */
uint8_t *fault_env_data(struct env *env, const char *path, size_t *ret_size);
/* The 4096 bytes around that position can't be read, nor written in part, until they are written
 * whole or cut off. */
void fault_env_spoil(struct env *env, const char *path, uint64_t at);
void fault_env_resize(struct env *env, const char *path, size_t size);
void fault_env_remove(struct env *env, const char *path);
/* A copy of the whole disk, for trying many kinds of damage: save once, restore often. */
struct fault_image;
struct fault_image *fault_env_save(struct env *env);
void fault_env_restore(struct env *env, const struct fault_image *image);
void fault_image_free(struct fault_image *image);

#endif
