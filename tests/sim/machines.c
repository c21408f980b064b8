/* The machines of a run, and their network. */
#include <stdio.h>

#include "sim.h"

#define DISK_BYTES (256ULL << 20)

static void network_init(unsigned n)
{
    uint64_t base = sim_between(20, 400) * SIM_US;
    for (unsigned a = 1; a <= n; a++) {
        for (unsigned b = 1; b <= n; b++) {
            sim.delay_ns[a][b] = base + sim_below(base);
        }
    }
}

void machines_init(void)
{
    network_init(sim.n_nodes + sim.n_clients);
    for (unsigned i = 1; i <= sim.n_nodes + sim.n_clients; i++) {
        struct machine *m = &sim.machines[i];
        m->id = i;
        m->client = i > sim.n_nodes;
        m->offset_ns = sim_between(1, 1000000) * SIM_MS;
        (void)snprintf(m->host, sizeof(m->host), "10.0.0.%u", i);
        disk_init(&m->disk, DISK_BYTES);
    }
}
