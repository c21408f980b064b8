#include "clients/cli/plan/plan.h"

#include <math.h>

#include "config/instance.h"
#include "config/shard.h"

#define BUSY           0.5 /* the other half is for peaks and failures */
#define ENCODERS_BUSY  0.8
#define DISKS_FULL     0.8
#define PARTITIONS_MIN 8
#define PLACES_EACH    4 /* partitions of a home, so that their loads even out */
#define RELAYS_MIN     2
#define CORES_MIN      2
#define ROUNDS_MAX     100
#define LOG_DAYS       9 /* a record leaves the disks, with the default retention */
#define KEPT_S         8 /* of the source, from which a worker starts a paused quality */
#define UNRECORDED_S   3 /* of video in memory, with healthy disks */
#define DAY_S          86400.0
#define MB             1e6
#define RESERVED_BYTES (4 << 20) /* of a replica */
#define PACK_SEGMENTS  256
#define UNPACKED_S     10800.0 /* half a broadcast of 4 hours, and media.pack_after_ms */

static double partitions_for(const struct plan_site *site, double fronts)
{
    if (site->partitions > 0) {
        return site->partitions;
    }
    double wanted = exp2(ceil(log2(fronts * PLACES_EACH / PLAN_HOMES)));
    return fmin(fmax(wanted, PARTITIONS_MIN), CONFIG_PARTITIONS_MAX);
}

/* Each home has its own packs, with its share of the segments: one series for each quality, and
 * one for the pictures. */
static double count_files(const struct plan_site *site, const struct plan_demand *d, double homes)
{
    double renditions = site->streams + d->encoded_qualities;
    double unpacked_s = fmin(DAY_S * site->days, UNPACKED_S);
    double packed_s = DAY_S * site->days - unpacked_s;
    double segments = renditions * fmin(homes, PLAN_MEDIA_COPIES) * unpacked_s / PLAN_SEGMENT_S;
    double packs = (renditions + site->streams) * homes * packed_s / PLAN_SEGMENT_S / PACK_SEGMENTS;
    return segments + packs;
}

static void size_disks(const struct plan_site *site, const double *cost, struct site_plan *p)
{
    const struct plan_demand *d = &p->demand;
    double homes = fmin(p->layout.fronts, PLAN_HOMES);
    double replicas = fmin(p->layout.log_nodes, PLAN_REPLICAS);
    double messages = site->chat_per_minute / 60 * DAY_S * fmax(site->days, 1);
    double kept_s = DAY_S * site->days * fmin(homes, PLAN_MEDIA_COPIES);
    p->disks.recordings = d->stored_bits / 8 * kept_s;
    p->disks.files = count_files(site, d, homes);
    p->disks.log = d->records * cost[COST_RECORD_BYTES] * DAY_S * LOG_DAYS * replicas +
                   plan_replicas(&p->layout) * RESERVED_BYTES;
    p->disks.log += d->picture_bytes * PLAN_UNCOMPACTED * replicas;
    p->disks.pictures = d->picture_bytes * homes;
    p->disks.accounts =
        site->users * cost[COST_USER_BYTES] + d->pictures * cost[COST_REFERENCE_BYTES];
    double follows = site->users * cost[COST_USER_FOLLOWS];
    double divided = messages * cost[COST_MESSAGE_BYTES] + follows * cost[COST_FOLLOW_BYTES];
    p->disks.views = p->layout.fronts * p->disks.accounts + homes * divided;
}

/* The needs of all machines of a kind together. */
static struct plan_group needs_of_log(const double *cost, const struct site_plan *p)
{
    double memory = cost[COST_PROCESS_MEMORY] * p->layout.shards + cost[COST_LOG_BUFFERS];
    return (struct plan_group){
        .kind = PLAN_LOG,
        .cores = p->demand.log_cores / BUSY,
        .memory_bytes = p->layout.log_nodes * memory * MB,
        .bits = p->demand.log_bits / BUSY,
        .disk_bytes = p->disks.log / DISKS_FULL,
    };
}

static struct plan_group needs_of_fronts(const struct plan_site *site, const double *cost,
                                         const struct site_plan *p)
{
    const struct plan_demand *d = &p->demand;
    double memory = p->layout.fronts * (cost[COST_PROCESS_MEMORY] + cost[COST_FRONT_CACHES]) +
                    d->decoded_streams * cost[COST_LADDER_MEMORY] +
                    (site->streams - d->decoded_streams) * cost[COST_WORKER_MEMORY];
    memory += d->stored_bits / 8 / MB * UNRECORDED_S * fmin(p->layout.fronts, PLAN_MEDIA_COPIES);
    if (!site->encodes_always) {
        memory += d->ladders * site->mbit / 8 * KEPT_S;
    }
    if (p->layout.relays == 0) {
        memory += site->viewers * cost[COST_VIEWER_MEMORY];
    }
    return (struct plan_group){
        .kind = PLAN_FRONT,
        .cores = d->front_cores / BUSY + (d->worker_cores + d->encoding_cores) / ENCODERS_BUSY,
        .memory_bytes = memory * MB,
        .bits = fmax(d->front_bits, d->encoder_bits) / BUSY,
        .disk_bytes = (p->disks.recordings + p->disks.pictures + p->disks.views) / DISKS_FULL,
    };
}

static struct plan_group needs_of_relays(const struct plan_site *site, const double *cost,
                                         const struct site_plan *p)
{
    struct plan_group needs = {.kind = PLAN_RELAY};
    double each = p->layout.processes * cost[COST_PROCESS_MEMORY] + cost[COST_RELAY_CACHE];
    if (p->layout.relays > 0) {
        needs.cores = p->demand.relay_cores / BUSY;
        needs.memory_bytes =
            (p->layout.relays * each + site->viewers * cost[COST_VIEWER_MEMORY]) * MB;
        needs.bits = p->demand.relay_bits / BUSY;
    }
    return needs;
}

static struct plan_group sum_of(enum plan_kind kind, struct plan_group a, struct plan_group b)
{
    return (struct plan_group){.kind = kind,
                               .cores = a.cores + b.cores,
                               .memory_bytes = a.memory_bytes + b.memory_bytes,
                               .bits = a.bits + b.bits,
                               .disk_bytes = a.disk_bytes + b.disk_bytes};
}

static struct plan_group needs_of_all(const struct plan_site *site, const double *cost,
                                      const struct site_plan *p)
{
    struct plan_group nodes =
        sum_of(PLAN_ALL, needs_of_log(cost, p), needs_of_fronts(site, cost, p));
    return sum_of(PLAN_ALL, nodes, needs_of_relays(site, cost, p));
}

static double machines_for(const struct plan_site *site, struct plan_group needs)
{
    double by_network = needs.bits / (site->gbit * 1e9);
    double by_disk = needs.disk_bytes / (site->disk_tb * 1e12);
    return ceil(fmax(needs.cores / site->cores, fmax(by_network, by_disk)));
}

/* A machine runs one node and its instances, however many cores it has. */
static double machines_for_fronts(const struct plan_site *site, struct plan_group needs,
                                  const struct site_plan *p)
{
    return fmax(machines_for(site, needs), ceil(p->layout.fronts / (1 + CONFIG_INSTANCES_MAX)));
}

static void add_group(const struct plan_site *site, struct plan_group needs, double count,
                      struct site_plan *p)
{
    p->groups[p->n_groups++] = (struct plan_group){
        .kind = needs.kind,
        .count = count,
        .cores = fmax(ceil(needs.cores / count), fmin(CORES_MIN, site->cores)),
        .memory_bytes = needs.memory_bytes / count,
        .bits = needs.bits / count,
        .disk_bytes = needs.disk_bytes / count,
    };
}

static void evaluate(const struct plan_site *site, const struct plan_costs *costs,
                     struct site_plan *p)
{
    p->layout.partitions = partitions_for(site, p->layout.fronts);
    plan_demand_of(site, costs, &p->layout, &p->demand);
    size_disks(site, costs->of, p);
}

static double log_nodes_for(const struct plan_site *site, const double *cost,
                            const struct site_plan *p)
{
    double by_threads = ceil(p->demand.shard_cores / BUSY / SHARDS_MAX);
    double by_syncs = ceil(p->demand.syncs / BUSY / site->syncs);
    return fmax(fmax(by_threads, by_syncs), machines_for(site, needs_of_log(cost, p)));
}

static void grow(double *count, double wanted, double max, bool *has_grown)
{
    wanted = fmin(ceil(wanted), max);
    if (wanted > *count) {
        *count = wanted;
        *has_grown = true;
    }
}

/* More processes cause more work, such as links between them. So the layout grows until it carries
 * its own work. `machines` limits the log nodes and the relays; 0: they have their own machines. */
static void grow_layout(const struct plan_site *site, const struct plan_costs *costs,
                        double machines, struct site_plan *p)
{
    struct plan_layout *layout = &p->layout;
    bool has_grown = true;
    for (unsigned round = 0; has_grown && round < ROUNDS_MAX; round++) {
        has_grown = false;
        evaluate(site, costs, p);
        struct plan_group relays = needs_of_relays(site, costs->of, p);
        grow(&layout->fronts, p->demand.front_cores / BUSY, PLAN_HOMES_MAX, &has_grown);
        if (machines == 0) {
            double front_machines = machines_for(site, needs_of_fronts(site, costs->of, p));
            double log_nodes = log_nodes_for(site, costs->of, p);
            grow(&layout->fronts, front_machines, PLAN_HOMES_MAX, &has_grown);
            grow(&layout->log_nodes, log_nodes, CONFIG_NODES_MAX, &has_grown);
            grow(&layout->relays, machines_for(site, relays), INFINITY, &has_grown);
        }
        grow(&layout->shards, p->demand.shard_cores / BUSY / layout->log_nodes,
             fmin(site->cores, SHARDS_MAX), &has_grown);
        grow(&layout->processes, relays.cores / fmax(1, layout->relays), site->cores, &has_grown);
    }
    evaluate(site, costs, p);
}

static void start_layout(double fronts, double relays, struct site_plan *p)
{
    *p = (struct site_plan){
        .layout = {.fronts = fronts, .relays = relays, .shards = 1, .processes = 1}};
    p->layout.log_nodes = fmin(fronts, PLAN_REPLICAS);
}

/* Every machine runs everything. `relay.processes` lets it serve viewers on several cores. */
static bool fit_shared(const struct plan_site *site, const struct plan_costs *costs,
                       double machines, bool has_relays, struct site_plan *p)
{
    start_layout(machines, has_relays ? machines : 0, p);
    grow_layout(site, costs, machines, p);
    struct plan_group needs = needs_of_all(site, costs->of, p);
    bool may_add_fronts = has_relays && machines >= PLAN_HOMES;
    if (p->layout.fronts > machines && !may_add_fronts) {
        return false;
    }
    add_group(site, needs, machines, p);
    return fmax(machines_for_fronts(site, needs, p), log_nodes_for(site, costs->of, p)) <= machines;
}

static bool fit_few(const struct plan_site *site, const struct plan_costs *costs, double machines,
                    struct site_plan *p)
{
    return fit_shared(site, costs, machines, false, p) ||
           fit_shared(site, costs, machines, true, p);
}

static void fit_separate(const struct plan_site *site, const struct plan_costs *costs,
                         struct site_plan *p)
{
    start_layout(PLAN_HOMES, RELAYS_MIN, p);
    grow_layout(site, costs, 0, p);
    struct plan_group fronts = needs_of_fronts(site, costs->of, p);
    struct plan_group log = needs_of_log(costs->of, p);
    struct plan_group both = sum_of(PLAN_LOG_AND_FRONT, log, fronts);
    if (fmax(machines_for_fronts(site, both, p), p->layout.log_nodes) <= PLAN_HOMES) {
        add_group(site, both, PLAN_HOMES, p);
    } else {
        /* at the cost of the reserve */
        log.cores = fmin(log.cores, site->cores * p->layout.log_nodes);
        add_group(site, log, p->layout.log_nodes, p);
        add_group(site, fronts, fmax(machines_for_fronts(site, fronts, p), PLAN_HOMES), p);
    }
    add_group(site, needs_of_relays(site, costs->of, p), p->layout.relays, p);
}

/* One node or relay on each machine. A relay gets the processes that it needs. */
static void fit_given(const struct plan_site *site, const struct plan_costs *costs,
                      struct site_plan *p)
{
    const double *cost = costs->of;
    start_layout(site->nodes, site->relays, p);
    evaluate(site, costs, p);
    if (site->relays == 0) {
        add_group(site, needs_of_all(site, cost, p), site->nodes, p);
        return;
    }
    for (bool has_grown = true; has_grown;) {
        has_grown = false;
        grow(&p->layout.processes, needs_of_relays(site, cost, p).cores / site->relays, site->cores,
             &has_grown);
        evaluate(site, costs, p);
    }
    struct plan_group nodes =
        sum_of(PLAN_LOG_AND_FRONT, needs_of_log(cost, p), needs_of_fronts(site, cost, p));
    add_group(site, nodes, site->nodes, p);
    add_group(site, needs_of_relays(site, cost, p), site->relays, p);
}

void site_plan_make(const struct plan_site *site, const struct plan_costs *costs,
                    struct site_plan *ret_plan)
{
    if (site->nodes > 0) {
        fit_given(site, costs, ret_plan);
        return;
    }
    if (!site->is_redundant && fit_few(site, costs, 1, ret_plan)) {
        return;
    }
    if (!fit_few(site, costs, PLAN_HOMES, ret_plan)) {
        fit_separate(site, costs, ret_plan);
    }
}
