/* Starts, stops and kills `weir node`. This file replaces base/env_loop.c.
 *
 * A node starts on real threads, one at a time, while the simulator waits. Each thread then blocks
 * for good in env_loop_run_until, and the simulator's thread runs the events of its loop. */
#include <fcntl.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/env_loop.h"
#include "nodes/program/node.h"
#include "streams.h"
#include "wrap.h"

#define PATH_SIZE  32
#define RESTART_NS SIM_S

struct env_loop {
    struct process *process;
    struct event first_turn;
    bool is_front;
    /* Of a front loop: */
    env_signal_cb on_signal;
    void *signal_data;
    const bool *is_done;
    struct event signal, alarm;
};

static struct env_loop *front_loops[SIM_NODES_MAX + 1]; /* NULL: the node is down */

static struct {
    struct machine *machine;
    sem_t is_done;
} boot;

/* --- Loops --- */

/* The calls that the start has deferred run behind this event. */
static void on_first_turn(struct event *event)
{
    (void)event;
}

int env_loop_new(struct env_loop **ret_loop, struct error *err)
{
    struct env_loop *loop = sim_alloc(sizeof(*loop));
    struct process *previous = boot.machine->process;
    (void)err;
    loop->process = process_new(boot.machine);
    loop->process->next_loop = previous;
    loop->is_front = previous == NULL;
    if (loop->is_front) {
        sim.running = loop->process;
        front_loops[boot.machine->id] = loop;
    } else {
        loop->process->life = previous->life;
    }
    io_threads_attach(loop->process);
    event_at(&loop->first_turn, loop->process, sim.now_ns, on_first_turn, NULL);
    *ret_loop = loop;
    return 0;
}

struct env *env_loop_env(struct env_loop *loop)
{
    return &loop->process->env;
}

void env_loop_measure_pauses(struct env_loop *loop)
{
    (void)loop;
}

void env_loop_on_signals(struct env_loop *loop, env_signal_cb cb, void *data)
{
    loop->on_signal = cb;
    loop->signal_data = data;
}

void env_loop_on_hangup(struct env_loop *loop, env_signal_cb cb, void *data)
{
    (void)loop, (void)cb, (void)data;
}

void env_loop_on_restart(struct env_loop *loop, env_signal_cb cb, void *data)
{
    (void)loop, (void)cb, (void)data;
}

void env_loop_run_until(struct env_loop *loop, const bool *done)
{
    loop->is_done = done;
    if (loop->is_front) {
        (void)sem_post(&boot.is_done);
    }
    for (;;) {
        (void)pause();
    }
}

void env_loop_free(struct env_loop *loop)
{
    free(loop);
}

/* A node exits when its front loop is done. The log's replicas are checked by the other mode. */
void check_process(struct process *p)
{
    const struct env_loop *front = p->machine->client ? NULL : front_loops[p->machine->id];
    if (front != NULL && *front->is_done) {
        sim_say("n%u has stopped", p->machine->id);
        machine_crash(p->machine, CRASH_KILL, RESTART_NS);
    }
}

/* --- Configuration --- */

static void write_members(int fd, unsigned n_with_log)
{
    for (unsigned id = 1; id <= sim.n_nodes; id++) {
        const char *host = sim.machines[id].host;
        dprintf(fd, "cluster.node = n%u id=%u http=%s:%d rtmp=%s:%d ", id, id, host, PORT_HTTP,
                host, PORT_RTMP);
        dprintf(fd, "peer=%s:%d broker=%s:%d %s\n", host, PORT_PEER, host, PORT_BROKER,
                id <= n_with_log ? "" : "log=no");
    }
}

void nodes_configure(unsigned n_with_log)
{
    for (unsigned id = 1; id <= sim.n_nodes; id++) {
        char path[PATH_SIZE];
        (void)snprintf(path, sizeof(path), "n%u", id);
        require(mkdir(path, 0700) == 0, "making a data folder");
        (void)snprintf(path, sizeof(path), "n%u/store", id);
        require(mkdir(path, 0700) == 0, "making a folder for the probes of the disk");
        (void)snprintf(path, sizeof(path), "n%u.conf", id);
        int fd = creat(path, 0600);
        require(fd >= 0, "writing a configuration");
        /* The path is the same in every run, because the trace includes it. */
        dprintf(fd, "node.name = n%u\nnode.data = /proc/self/cwd/n%u\n", id, id);
        dprintf(fd, "node.roles = %s ingest transcode edge api\n", id <= n_with_log ? "log" : "");
        dprintf(fd, "cluster.secret = " STREAMS_SECRET "\ntls.plain = yes\nmedia.ladder = none\n");
        dprintf(fd, "log.shards = %u\nlog.segment_mib = 1\n", sim.n_shards);
        write_members(fd, n_with_log);
        (void)close(fd);
    }
}

/* --- Starting, stopping and killing --- */

static void *run_node(void *machine)
{
    char name[] = "node", option[] = "--config", path[PATH_SIZE];
    char *argv[] = {name, option, path, NULL};
    (void)snprintf(path, sizeof(path), "n%u.conf", ((struct machine *)machine)->id);
    (void)cli_run(&node_command, 3, argv);
    require(false, "starting a node");
    return NULL;
}

void node_boot(struct machine *m)
{
    char lock[PATH_SIZE];
    pthread_t thread;
    (void)snprintf(lock, sizeof(lock), "n%u/lock", m->id);
    (void)unlink(lock); /* a dead node still holds it */
    boot.machine = m;
    (void)sem_init(&boot.is_done, 0, 0);
    require(pthread_create(&thread, NULL, run_node, m) == 0, "starting a thread");
    while (sem_wait(&boot.is_done) != 0) {} /* interrupted by a signal */
}

static void on_boot_due(struct event *event)
{
    node_boot(event->data);
    free(event);
}

void machine_boot_in(struct machine *m, uint64_t ns)
{
    event_at(sim_alloc(sizeof(struct event)), NULL, sim.now_ns + ns, on_boot_due, m);
}

void machine_crash(struct machine *m, enum crash how, uint64_t back_in_ns)
{
    for (struct process *loop = m->process; loop != NULL; loop = loop->next_loop) {
        loop->dead = true;
        files_abandon(loop);
        net_abandon(loop, how == CRASH_KILL);
    }
    m->process = NULL;
    front_loops[m->id] = NULL;
    if (how == CRASH_POWER) {
        m->power = MACHINE_OFF;
        disk_power_loss(&m->disk);
    }
    machine_boot_in(m, back_in_ns);
}

static void on_signal_due(struct event *event)
{
    const struct env_loop *front = event->data;
    front->on_signal(front->signal_data, SIGTERM);
}

void node_stop(struct machine *m)
{
    struct env_loop *front = front_loops[m->id];
    if (front != NULL && front->signal.fn == NULL) {
        event_at(&front->signal, front->process, sim.now_ns, on_signal_due, front);
    }
}

bool node_is_running(const struct machine *m)
{
    return front_loops[m->id] != NULL && front_loops[m->id]->signal.fn == NULL;
}

static void on_alarm(struct event *event)
{
    const struct process *front = event->data;
    if (!front->dead) {
        sim_say("n%u exits at its alarm", front->machine->id);
        machine_crash(front->machine, CRASH_KILL, RESTART_NS);
    }
}

/* It limits a node's stop. */
WRAP(unsigned, alarm, (unsigned seconds))
{
    struct env_loop *front = front_loops[sim.running->machine->id];
    event_at(&front->alarm, NULL, sim.now_ns + (seconds * SIM_S), on_alarm, front->process);
    return 0;
}
