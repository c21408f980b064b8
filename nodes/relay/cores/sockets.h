/* The sockets that a parent keeps open for its serving processes. A connection waits in them while
 * its process restarts. */
#ifndef NODES_RELAY_CORES_SOCKETS_H
#define NODES_RELAY_CORES_SOCKETS_H

#include "nodes/relay/cores/shared.h"

#define SOCKETS_INHERITED_MAX (1 + CONFIG_PROCESSES_MAX + SHARED_PORTS_MAX)

/* Zeroed: nothing is open. */
struct sockets {
    unsigned n_queues;
    int queues[CONFIG_PROCESSES_MAX][2];
    struct sockets_port {
        unsigned n; /* one for each process, or one from systemd for all */
        int fds[CONFIG_PROCESSES_MAX];
    } ports[SHARED_PORTS_MAX];
};

/* Opens the ports of the shared configuration, or takes them from systemd (sd_listen_fds(3)). Call
 * sockets_close also after a failure. */
int sockets_open(struct sockets *sockets, struct shared *shared, struct error *err);
/* Lets env_listen succeed on the ports in this process (base/system/shared_ports.h). */
int sockets_use_here(const struct sockets *sockets, struct shared *shared, struct error *err);
void sockets_close(struct sockets *sockets);
/* The descriptors of a process, from SHARED_OWN_QUEUE_FD on. Returns their number. */
unsigned sockets_list(const struct sockets *sockets, unsigned index,
                      int ret_fds[SOCKETS_INHERITED_MAX]);

#endif
