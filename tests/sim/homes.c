/* Front nodes in four zones join three real brokers. Then one zone loses power, and the controller
 * with it. With --busy, the partitions get Zipf loads instead, and the controller crashes once.
 *
 * A zone is one simulated machine. Each of its front nodes sends its own reports, but they share a
 * connection and a copy of the table. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "light_front.h"
#include "nodes/broker/broker_priv.h"
#include "nodes/broker/placement/assign.h"
#include "sim.h"

#define NODES       3
#define ZONES       LIGHT_ZONES
#define TICK_US     10000
#define REPORT_NS   SIM_S
#define LOST_MS     10000
#define PATIENCE_NS (300 * SIM_S)
#define FOREVER_NS  (100000 * SIM_S)
#define SECRET      "the secret of the simulation"

struct front {
    struct light_front light;
    uint64_t due_ns;
};

struct zone {
    struct process *process;
    struct weir_client *client;
    struct env_timer timer;
    struct light_table shared;
    struct light_received received;
    struct front *fronts;
    unsigned n_fronts;
};

static struct zone zones[ZONES];
static uint32_t n_partitions;

/* --- Front nodes --- */

static void on_tick(struct env_timer *timer)
{
    struct zone *z = timer->data;
    struct client_controller controller;
    env_timer_start(timer, TICK_US, on_tick);
    bool has_controller = client_find_controller(z->client, &controller) == 0;
    for (struct front *front = z->fronts; front < z->fronts + z->n_fronts; front++) {
        if (sim.now_ns < front->due_ns) {
            continue;
        }
        front->due_ns += REPORT_NS;
        if (has_controller) {
            light_front_report(&front->light, controller.link);
        }
    }
}

static void on_zone_boot(struct event *event)
{
    static const char *seeds[NODES] = {"10.0.0.1:7201", "10.0.0.2:7201", "10.0.0.3:7201"};
    const struct weir_client_options options = {.seeds = seeds, .n_seeds = NODES, .secret = SECRET};
    struct zone *z = event->data;
    unsigned index = (unsigned)(z - zones);
    z->shared.env = &z->process->env;
    z->shared.table = home_table_new();
    z->fronts = sim_alloc((sim.options.fronts / ZONES + 1) * sizeof(*z->fronts));
    for (unsigned number = index; number < sim.options.fronts; number += ZONES) {
        struct front *front = &z->fronts[z->n_fronts++];
        front->light = (struct light_front){.shared = &z->shared, .received = &z->received};
        front->due_ns = sim.now_ns + sim_below(REPORT_NS);
        light_front_describe(&front->light, number);
    }
    if (z->shared.table == NULL ||
        weir_client_new(&z->process->env, &options, &z->client, NULL) != 0 ||
        env_timer_init(&z->process->env, &z->timer) != 0) {
        abort();
    }
    client_be_one_of_many(z->client);
    z->timer.data = z;
    on_tick(&z->timer);
}

/* --- Brokers --- */

static void configure(unsigned id)
{
    struct bytes text;
    struct error err = {0};
    bytes_init(&text, 4096);
    bytes_printf(&text,
                 "node.name = n%u\nnode.data = /n%u\nnode.roles = log\ncluster.secret = " SECRET
                 "\ntls.plain = yes\nlog.segment_mib = 1\nlog.free_mib_min = 1\n"
                 "homes.divide = yes\nhomes.lost_ms = %d\nlog.topic = chat partitions=%u\n"
                 "log.topic = lifecycle partitions=1\nlog.topic = ledger partitions=1\n"
                 "log.topic = meta partitions=1\n",
                 id, id, LOST_MS, n_partitions);
    for (unsigned k = 1; k <= NODES; k++) {
        bytes_printf(&text,
                     "cluster.node = n%u id=%u peer=10.0.0.%u:7101 broker=10.0.0.%u:7201 "
                     "http=10.0.0.%u:80 rtmp=10.0.0.%u:1935\n",
                     k, k, k, k, k, k);
    }
    bytes_put_u8(&text, 0);
    if (config_parse("sim", (const char *)text.data, &sim.config[id], &err) != 0) {
        (void)fprintf(stderr, "sim: configuration: %s\n", err.text);
        abort();
    }
    bytes_close(&text);
}

static void start_machines(void)
{
    sim.n_nodes = sim.n_founders = NODES;
    sim.n_clients = ZONES;
    sim.n_shards = 1;
    sim.sizes = (struct broker_sizes){.segment_bytes = 24 << 10, .tail_bytes = 16 << 10};
    machines_init();
    for (unsigned id = 1; id <= NODES; id++) {
        configure(id);
        machine_boot_in(&sim.machines[id], sim_below(300 * SIM_MS));
    }
    for (unsigned i = 0; i < ZONES; i++) {
        zones[i].process = process_new(&sim.machines[NODES + 1 + i]);
        event_at(sim_alloc(sizeof(struct event)), zones[i].process, sim.now_ns, on_zone_boot,
                 &zones[i]);
    }
}

static struct machine *find_controller(void)
{
    for (unsigned id = 1; id <= NODES; id++) {
        const struct process *p = sim.machines[id].process;
        if (p != NULL && p->broker != NULL && p->broker->controller.leading) {
            return &sim.machines[id];
        }
    }
    return NULL;
}

/* --- Checks --- */

static unsigned zone_of(uint32_t id)
{
    return (id - LIGHT_FIRST_ID) % ZONES;
}

static bool is_up(uint32_t id)
{
    return !zones[zone_of(id)].process->dead;
}

struct census {
    unsigned loads[HOMES_NODES_MAX];
    unsigned least, most; /* of the nodes that are up */
    unsigned n_moving, n_short;
};

/* Short: without three homes that serve, are up, and are in three zones. */
static void take_census(const struct home_table *table, struct census *c)
{
    *c = (struct census){.least = UINT32_MAX, .n_short = n_partitions + 1};
    for (uint32_t i = 0; i < home_table_size(table); i++) {
        const struct home_partition *p = &table->partitions[i];
        unsigned served_in = 0; /* a bit for each zone */
        for (const struct home_place *at = p->places; at < p->places + p->n_places; at++) {
            c->loads[at->id - LIGHT_FIRST_ID] += i < n_partitions;
            served_in |= (unsigned)(at->state != HOME_JOINING && is_up(at->id)) << zone_of(at->id);
        }
        if (served_in == 0) {
            sim_violate(SIM_LOST, "partition %u has no home", i);
        }
        c->n_moving += home_partition_moves(p);
        c->n_short -= __builtin_popcount(served_in) >= HOMES_EACH;
    }
    for (unsigned number = 0; number < sim.options.fronts; number++) {
        if (is_up(LIGHT_FIRST_ID + number)) {
            c->least = MIN(c->least, c->loads[number]);
            c->most = MAX(c->most, c->loads[number]);
        }
    }
}

/* Until the last zone's table is even and at rest. Returns how long that took. */
static double settle(struct census *c, unsigned *ret_most_moving)
{
    const uint64_t start_ns = sim.now_ns;
    *ret_most_moving = 0;
    while (sim.violation == 0) {
        uint64_t end_ns = sim.now_ns + 100 * SIM_MS;
        while (sim.now_ns < end_ns && sim_step()) {}
        const struct home_table *table = zones[ZONES - 1].shared.table;
        take_census(table, c);
        *ret_most_moving = MAX(*ret_most_moving, c->n_moving);
        if (table->n_slots == sim.options.fronts && c->n_moving + c->n_short == 0 &&
            c->most <= c->least + 1) {
            break;
        }
        if (sim.now_ns > start_ns + PATIENCE_NS) {
            sim_violate(SIM_STUCK, "%u partitions move, %u lack homes, nodes have %u to %u",
                        c->n_moving, c->n_short, c->least, c->most);
        }
    }
    return (double)(sim.now_ns - start_ns) / SIM_S;
}

/* Homes that were in the lost zone, and others that have moved. */
static void count_moves(const struct home_partition *before, unsigned *ret_lost,
                        unsigned *ret_others)
{
    const struct home_table *table = zones[ZONES - 1].shared.table;
    *ret_lost = *ret_others = 0;
    for (uint32_t i = 0; i <= n_partitions; i++) {
        for (unsigned k = 0; k < before[i].n_places; k++) {
            uint32_t id = before[i].places[k].id;
            *ret_lost += !is_up(id);
            *ret_others += is_up(id) && home_partition_place(&table->partitions[i], id) == NULL;
        }
    }
}

/* --- Busy nodes --- */

#define HOTTEST_PERMILLE 650
#define OLD_EVERY        7
#define CRASH_AT_S       200
#define QUIET_FROM_S     2100 /* after the new controller's dwell time, and some moves */
#define END_S            2500

static uint32_t cpu_permille[CONFIG_PARTITIONS_MAX];

static void start_loads(void)
{
    for (uint32_t i = 0; i < n_partitions; i++) {
        uint32_t other = (uint32_t)sim_below(i + 1);
        cpu_permille[i] = cpu_permille[other];
        cpu_permille[other] = HOTTEST_PERMILLE / (i + 1);
    }
    for (struct zone *z = zones; z < zones + ZONES; z++) {
        z->shared.cpu_permille = cpu_permille;
        for (struct front *front = z->fronts; front < z->fronts + z->n_fronts; front++) {
            front->light.is_old = front->light.self.front.node.id % OLD_EVERY == 0;
        }
    }
}

/* The sum of what the nodes that report their load have beyond the limit. */
static uint32_t excess_permille(void)
{
    uint32_t sum = 0;
    for (uint32_t id = LIGHT_FIRST_ID; id < LIGHT_FIRST_ID + sim.options.fronts; id++) {
        uint32_t load = light_cpu_permille(&zones[ZONES - 1].shared, id);
        sum += id % OLD_EVERY != 0 ? load - MIN(load, ASSIGN_BUSY_PERMILLE) : 0;
    }
    return sum;
}

static void run_busy(struct census *census)
{
    const struct home_table *table = zones[ZONES - 1].shared.table;
    const uint64_t first_version = table->version;
    uint64_t version = first_version;
    start_loads();
    const uint32_t excess = excess_permille();
    for (unsigned second = 0; second < END_S && sim.violation == 0; second++) {
        uint64_t end_ns = sim.now_ns + SIM_S;
        while (sim.now_ns < end_ns && sim_step()) {}
        if (second == CRASH_AT_S && find_controller() != NULL) {
            machine_crash(find_controller(), CRASH_POWER, FOREVER_NS);
        }
        take_census(table, census);
        if (census->n_short > 0) {
            sim_violate(SIM_ORDER, "%u partitions have lost a zone", census->n_short);
        }
        if (table->version != version && second >= QUIET_FROM_S) {
            sim_violate(SIM_STUCK, "homes still move after %u s", second);
        }
        version = table->version;
    }
    printf("homes: loads beyond the limit fall from %u to %u thousandths, in %u changes\n", excess,
           excess_permille(), (unsigned)(version - first_version));
    if (excess > 0 && excess_permille() >= excess) {
        sim_violate(SIM_STUCK, "no busy node was relieved");
    }
}

void homes_run(void)
{
    static struct census census;
    static struct home_partition before[HOME_INDEXES_MAX];
    unsigned most_moving = 0;
    unsigned lost = 0;
    unsigned others = 0;
    for (n_partitions = 8; n_partitions < MIN(sim.options.fronts / 2, CONFIG_PARTITIONS_MAX);) {
        n_partitions *= 2;
    }
    n_partitions *= sim.options.busy && n_partitions < CONFIG_PARTITIONS_MAX ? 2 : 1;
    start_machines();
    double seconds = settle(&census, &most_moving);
    printf("homes: %u front nodes in %d zones have %u to %u of %u partitions after %.1f s\n",
           sim.options.fronts, ZONES, census.least, census.most, n_partitions, seconds);
    struct machine *controller = find_controller();
    if (sim.violation != 0 || controller == NULL) {
        sim_violate(SIM_STUCK, "there is no controller");
        return;
    }
    if (sim.options.busy) {
        run_busy(&census);
        return;
    }
    memcpy(before, zones[ZONES - 1].shared.table->partitions, sizeof(before));
    machine_crash(controller, CRASH_POWER, FOREVER_NS);
    machine_crash(zones[0].process->machine, CRASH_POWER, FOREVER_NS);
    seconds = settle(&census, &most_moving);
    count_moves(before, &lost, &others);
    printf("homes: a zone with %u front nodes and the controller is lost: its %u homes and %u "
           "others have moved after %.1f s, at most %u at a time (homes.lost_ms is %d s, a copy "
           "takes %d s); nodes have %u to %u partitions\n",
           zones[0].n_fronts, lost, others, seconds, most_moving, LOST_MS / 1000,
           (int)(LIGHT_COPY_NS / SIM_S), census.least, census.most);
    if (others > lost / 10) {
        sim_violate(SIM_ORDER, "%u homes have moved without need", others);
    }
}
