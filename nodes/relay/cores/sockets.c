#include "nodes/relay/cores/sockets.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include "base/system/kept_ports.h"
#include "base/system/systemd.h"

/* The processes of a killed parent hold its ports a moment longer. */
#define BUSY_TRIES    20
#define BUSY_PAUSE_MS 50

/* Those of a socket unit. shared_port_open finds the stored ones. */
static int take_from_systemd(struct sockets *sockets, const struct shared *shared,
                             struct error *err)
{
    const int end = SYSTEMD_FIRST_FD + (int)systemd_count_passed();
    for (int fd = SYSTEMD_FIRST_FD; fd < end; fd++) {
        if (systemd_was_stored(fd)) {
            continue;
        }
        uint16_t number = shared_port_of(fd);
        unsigned port = 0;
        while (port < SHARED_PORTS_MAX && shared->ports[port] != number) {
            port++;
        }
        if (number == 0 || port == SHARED_PORTS_MAX || sockets->ports[port].n > 0) {
            return error_set(err, WEIR_ECONFIG,
                             "systemd has passed a socket for port %u; expected at most one TCP "
                             "socket each for listen.http, .https, .irc and .ircs",
                             number);
        }
        (void)fcntl(fd, F_SETFD, FD_CLOEXEC);
        sockets->ports[port] = (struct sockets_port){.n = 1, .fds = {fd}};
    }
    return 0;
}

static int open_port(struct sockets *sockets, struct shared *shared, unsigned port,
                     struct error *err)
{
    const struct config_address *at = shared_address(shared_config(shared), port);
    struct sockets_port *p = &sockets->ports[port];
    struct error why = {0};
    int rc = shared_port_open(at->host, at->port, shared->n_processes, p->fds, &why);
    for (unsigned i = 0; i < BUSY_TRIES && rc == -EADDRINUSE; i++) {
        (void)poll(NULL, 0, BUSY_PAUSE_MS);
        rc = shared_port_open(at->host, at->port, shared->n_processes, p->fds, &why);
    }
    if (rc != 0) {
        const char *advice = "; run as root, or choose a port from 1024 on";
        return error_set(err, rc, "%s: %.160s%s", shared_port_option(port), why.text,
                         rc == -EACCES ? advice : "");
    }
    p->n = shared->n_processes;
    return 0;
}

int sockets_open(struct sockets *sockets, struct shared *shared, struct error *err)
{
    for (unsigned port = 0; port < SHARED_PORTS_MAX; port++) {
        shared->ports[port] = shared_address(shared_config(shared), port)->port;
    }
    int rc = take_from_systemd(sockets, shared, err);
    for (unsigned port = 0; port < SHARED_PORTS_MAX && rc == 0; port++) {
        if (shared->ports[port] != 0 && sockets->ports[port].n == 0) {
            rc = open_port(sockets, shared, port, err);
        }
    }
    while (rc == 0 && sockets->n_queues < shared->n_processes) {
        rc = shared_ports_queue_open(sockets->queues[sockets->n_queues], err);
        sockets->n_queues += rc == 0;
    }
    return rc;
}

int sockets_use_here(const struct sockets *sockets, struct shared *shared, struct error *err)
{
    int rc = 0;
    for (unsigned port = 0; port < SHARED_PORTS_MAX && rc == 0; port++) {
        if (sockets->ports[port].n > 0) {
            const struct config_address *at = shared_address(shared_config(shared), port);
            rc = shared_ports_inherit(sockets->ports[port].fds[0], at->host, err);
        }
    }
    return rc;
}

void sockets_close(struct sockets *sockets)
{
    while (sockets->n_queues > 0) {
        sockets->n_queues--;
        (void)close(sockets->queues[sockets->n_queues][0]);
        (void)close(sockets->queues[sockets->n_queues][1]);
    }
    for (unsigned port = 0; port < SHARED_PORTS_MAX; port++) {
        struct sockets_port *p = &sockets->ports[port];
        while (p->n > 0) {
            kept_ports_forget(p->fds[--p->n]);
            (void)close(p->fds[p->n]);
        }
    }
}

unsigned sockets_list(const struct sockets *sockets, unsigned index,
                      int ret_fds[SOCKETS_INHERITED_MAX])
{
    unsigned n = 0;
    ret_fds[n++] = sockets->queues[index][0];
    for (unsigned i = 0; i < sockets->n_queues; i++) {
        ret_fds[n++] = sockets->queues[i][1];
    }
    for (unsigned port = 0; port < SHARED_PORTS_MAX; port++) {
        const struct sockets_port *p = &sockets->ports[port];
        if (p->n > 0) {
            ret_fds[n++] = p->fds[index % p->n];
        }
    }
    return n;
}
