/* A child process of this same program, and a socket to it. Isolates code that handles untrusted
 * input. Real env only (libuv); loop thread.
 *
 * Its descriptor PROCESS_FD is one end of a socket pair. It has no others except stderr. */
#ifndef BASE_PROCESS_H
#define BASE_PROCESS_H

#include <stddef.h>
#include <stdint.h>

#include "base/env.h"

#define PROCESS_FD          3
#define PROCESS_SOCKET_FD   4
#define PROCESS_LISTENER_FD 5

struct process;

struct process_events {
    void *data;
    /* Data from the worker; valid during the call. NULL: it is discarded. */
    void (*read)(void *data, const uint8_t *bytes, size_t n);
    /* All that was queued has been written. */
    void (*drained)(void *data); /* bytes that had to be queued are written */
    /* The worker has exited, and all its data has been read. The last callback. */
    void (*exited)(void *data, int status, int signal);
};

/* Descriptors that a child inherits. Each counts only above 0. */
struct process_shared {
    int fd;          /* as PROCESS_SOCKET_FD */
    int listener_fd; /* as PROCESS_LISTENER_FD; needs `fd` */
};
/* For nodes/runtime/children. Runs /proc/self/exe with `verb` as its only argument. Its environment
 * has only those of this process's variables that `variables` names, which ends with NULL or is
 * NULL. Returns the errors of fork and exec. */
int process_spawn(struct env *env, const char *verb, const char *const *variables,
                  struct process_shared shared, const struct process_events *events,
                  struct process **ret_process);
/* Another program, or this one with any arguments. It gets this process's environment and standard
 * output, and `fds` as its descriptors from PROCESS_SOCKET_FD on. */
struct process_program {
    const char *file;
    const char *const *argv; /* ends with NULL */
    const int *fds;
    unsigned n_fds;
};
int process_spawn_program(struct env *env, const struct process_program *program,
                          const struct process_events *events, struct process **ret_process,
                          struct error *err);
/* Has no effect after the exit. */
void process_signal(struct process *p, int signum);
/* A bound UDP socket for that; the caller closes it. `host` as for env_listen. */
int process_udp_socket(const char *host, uint16_t port, int *ret_fd, struct error *err);
/* The same for a TCP socket that listens, and does not block. */
int process_tcp_listener(const char *host, uint16_t port, int *ret_fd, struct error *err);
/* Copies. WEIR_ENOMEM. Has no effect after the worker's exit. */
int process_write(struct process *p, const uint8_t *data, size_t n);
size_t process_queued_bytes(const struct process *p);
struct process_activity {
    size_t unread_bytes; /* of its input; with the kernel's overhead, so never too low */
    uint64_t cpu_us;     /* of all threads so far */
    bool is_stopped;     /* by a signal */
};
struct process_activity process_activity(const struct process *p);
/* True if its main thread runs, or waits for a CPU. False if /proc hides it. */
bool process_is_runnable(const struct process *p);
void process_set_reading(struct process *p, bool is_reading);
long process_pid(const struct process *p);
/* Kills the worker if it runs, and frees `p`. No callback runs after this. NULL is allowed. */
void process_free(struct process *p);

#endif
