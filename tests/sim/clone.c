/* With --clone: the disk of a running node is copied, and later a second process starts from the
 * copy, with the same configuration, on a machine of its own. The checks of the cluster go on as
 * usual, and the clone must withdraw. */
#include <stdio.h>

#include "nodes/broker/broker_priv.h"
#include "sim.h"

static struct event copy, boot;
static struct machine *original, *machine;

static void on_boot(struct event *event)
{
    struct process *p = event->data;
    struct error err = {0};
    int rv = sim.n_shards > 1 ? bus_new(sim.n_shards, &p->bus, &err) : 0;
    for (; p->n_shards < sim.n_shards && rv == 0; p->n_shards++) {
        const struct broker_options o = {.sizes = &sim.sizes, .bus = p->bus, .shard = p->n_shards};
        rv = broker_open(&p->env, NULL, &sim.config[original->id], &o, &p->shards[p->n_shards],
                         &err);
    }
    if (rv != 0) {
        sim_violate(SIM_FAILED, "the clone of node %u: %s", original->id, err.text);
    }
    sim_say("machine %u: a clone of node %u runs", machine->id, original->id);
}

static void on_copy(struct event *event)
{
    (void)event;
    disk_copy(&machine->disk, &original->disk);
    struct process *p = process_new(machine);
    event_at(&boot, p, sim.now_ns + sim_between(10, 3000) * SIM_MS, on_boot, p);
}

void clone_init(void)
{
    unsigned id = sim.n_nodes + sim.n_clients + 1;
    original = &sim.machines[sim_between(1, sim.n_nodes)];
    machine = &sim.machines[id];
    machine->id = id;
    (void)snprintf(machine->host, sizeof(machine->host), "10.0.0.%u", id);
    disk_init(&machine->disk, original->disk.capacity);
    for (unsigned i = 1; i < id; i++) {
        sim.delay_ns[id][i] = sim.delay_ns[i][id] = sim.delay_ns[original->id][i];
    }
    event_at(&copy, NULL, sim.now_ns + sim_between(3000, 5000) * SIM_MS, on_copy, NULL);
}

void clone_check_end(void)
{
    const struct process *p = machine->process;
    for (unsigned k = 0; k < p->n_shards; k++) {
        if (!transport_is_duplicate(p->shards[k]->transport)) {
            sim_violate(SIM_STUCK, "the clone of node %u has not withdrawn", original->id);
        }
    }
}
