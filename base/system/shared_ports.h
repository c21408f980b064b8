/* Ports that several processes serve. A parent opens them, and its children inherit the sockets.
 *
 * The state belongs to the process. Real env only; one loop thread. */
#ifndef BASE_SYSTEM_SHARED_PORTS_H
#define BASE_SYSTEM_SHARED_PORTS_H

#include "base/env.h"

#define SHARED_PORTS_MAX 4

/* --- The parent --- */

/* Opens n listening sockets on one port; the kernel divides new connections among them. The caller
 * closes them. `host` as for env_listen. -EADDRINUSE also if the port's owner shares it. */
int shared_port_open(const char *host, uint16_t port, unsigned n, int *ret_fds, struct error *err);
/* The port of a listening TCP socket; 0: the descriptor is something else. */
uint16_t shared_port_of(int fd);
/* A queue of connections between processes. [0] receives, [1] sends. The caller closes both. */
int shared_ports_queue_open(int ret_fds[2], struct error *err);

/* For a child that does not run. Each moves one waiting connection to the sending end of another
 * child's queue: from a listening socket, or from the receiving end of a queue. WEIR_ENOTFOUND:
 * none waits. WEIR_EBUSY: the queue has no room, and nothing was taken. After other errors, the
 * connection may be closed. */
int shared_port_pass_on(int listening_fd, int to_fd);
int shared_ports_queue_pass_on(int receiving_fd, int to_fd);

/* --- A child --- */

/* From now on, env_listen with this host and the socket's port uses a duplicate of the socket.
 * WEIR_EINVAL. */
int shared_ports_inherit(int fd, const char *host, struct error *err);

/* Divides connections among the processes. */
struct shared_ports_balancer {
    void *data;
    /* For each accepted connection: the sending end of the queue of the process that should serve
     * it; -1: this process. */
    int (*choose)(void *data);
    /* The chosen queue has refused the connection, so this process serves it. */
    void (*refused)(void *data);
    /* A connection has arrived through this process's queue. */
    void (*received)(void *data);
    /* The number of open connections on shared ports has changed. */
    void (*counted)(void *data, uint32_t n_connections);
};
/* Until this call, connections wait. The listeners also get those from `queue_fd`. */
int shared_ports_start_accepting(struct env *env, int queue_fd,
                                 const struct shared_ports_balancer *balancer, struct error *err);
/* Leaves new connections to other processes. Those that are accepted already go on, also in the
 * middle of a TLS handshake. Call it before the env is freed. */
void shared_ports_stop_accepting(void);
/* Adds to the number of open connections. For a library that has taken over a descriptor. */
void shared_ports_count(int change);

#endif
