/* A thread's event loop with its env, for the code that starts a process or thread. All other code
 * takes only the env. Call everything here on the thread that runs the loop. */
#ifndef BASE_ENV_LOOP_H
#define BASE_ENV_LOOP_H

#include "base/env.h"

struct env_loop;

/* WEIR_ENOMEM, or the system's error. */
int env_loop_new(struct env_loop **ret_loop, struct error *err);
struct env *env_loop_env(struct env_loop *loop);
/* For the front loop: base/loop_pause.h. */
void env_loop_measure_pauses(struct env_loop *loop);
/* Calls cb for SIGINT and SIGTERM from now on; NULL restores the system's action. They do not keep
 * the loop alive. */
typedef void (*env_signal_cb)(void *data, int signum);
void env_loop_on_signals(struct env_loop *loop, env_signal_cb cb, void *data);
/* The same for SIGHUP, which requests a reload. */
void env_loop_on_hangup(struct env_loop *loop, env_signal_cb cb, void *data);
/* The same for SIGUSR2, which requests that serving processes are replaced. */
void env_loop_on_restart(struct env_loop *loop, env_signal_cb cb, void *data);
/* Runs until *done, which a callback sets. */
void env_loop_run_until(struct env_loop *loop, const bool *done);
/* Everything that uses the env must be closed. */
void env_loop_free(struct env_loop *loop);

#endif
