#include "nodes/relay/cores/rescue.h"

#include "nodes/relay/cores/balance.h"

#define WATCH_US   250000
#define RESCUE_US  10000
#define PASSES_MAX 64 /* for each socket and call */

/* `is_queue`: the descriptor is the silent process's queue, and not a listening socket. */
static void pass_on(struct shared *shared, const struct sockets *sockets, unsigned silent, int fd,
                    bool is_queue, uint64_t now_ns)
{
    for (unsigned n = 0; n < PASSES_MAX; n++) {
        unsigned to = balance_substitute(shared, silent, now_ns);
        if (to == silent) {
            return;
        }
        int to_fd = sockets->queues[to][1];
        int rc = is_queue ? shared_ports_queue_pass_on(fd, to_fd) : shared_port_pass_on(fd, to_fd);
        if (rc == WEIR_ENOTFOUND || rc == WEIR_EBUSY) {
            return;
        }
        shared->slots[silent].n_in_transit -= is_queue;
        if (rc != 0) {
            return;
        }
        shared->slots[to].n_in_transit++;
    }
}

uint64_t rescue_connections(struct shared *shared, const struct sockets *sockets, uint64_t now_ns)
{
    uint64_t next_us = WATCH_US;
    for (unsigned index = 0; index < sockets->n_queues; index++) {
        if (!balance_is_silent(shared, index, now_ns)) {
            continue;
        }
        next_us = RESCUE_US;
        pass_on(shared, sockets, index, sockets->queues[index][0], true, now_ns);
        for (unsigned port = 0; port < SHARED_PORTS_MAX; port++) {
            const struct sockets_port *p = &sockets->ports[port];
            if (p->n > 1) { /* else all processes accept from the same socket */
                pass_on(shared, sockets, index, p->fds[index], false, now_ns);
            }
        }
    }
    return next_us;
}
