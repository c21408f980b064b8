/* What front nodes report about their resources. It is in no record: a node gets no partition from
 * a new controller before it has reported to it. All waiting times start again there, so an
 * election delays moves for load, and never hastens them. */
#include <string.h>
#include <sys/param.h>

#include "base/logging.h"
#include "base/metrics.h"
#include "nodes/broker/placement/priv.h"

METRIC_STATIC(gauge, without_space_gauge, "weir_homes_without_space",
              "On the controller: partitions that can't store video, because disks are full.");

/* Figures change with each report, and a plan visits all nodes. */
#define WEIGH_NS UINT64_C(10000000000)

/* The node's entry, or one that is free. NULL: it is no home of the partition. */
static struct place_usage *entry_of(struct fronts *f, uint32_t index, uint32_t id)
{
    const struct home_partition *partition = &f->cluster->homes->partitions[index];
    struct place_usage *entries = f->usage.partitions[index].of;
    struct place_usage *unused = NULL;
    if (home_partition_place(partition, id) == NULL) {
        return NULL;
    }
    for (struct place_usage *at = entries; at < entries + HOME_PLACES_MAX; at++) {
        if (at->id == id) {
            return at;
        }
        if (home_partition_place(partition, at->id) == NULL) {
            unused = at;
        }
    }
    return unused;
}

/* One channel may have all the media. So a new partition counts with the size of the old one, until
 * its homes have measured it. */
static void follow_partition_count(struct fronts *f)
{
    const uint32_t before = f->usage_partitions;
    f->usage_partitions = f->cluster->homes->n_partitions;
    for (uint32_t i = before; before > 0 && i < f->usage_partitions; i++) {
        f->usage.partitions[i] = f->usage.partitions[i % before];
    }
}

static void take_partitions(struct fronts *f, uint32_t id, const Weir__HomesRequest *m)
{
    follow_partition_count(f);
    for (size_t i = 0; i < m->n_partition_usage; i++) {
        const Weir__HomesPartitionUsage *reported = m->partition_usage[i];
        if (reported->index >= f->cluster->homes->n_partitions) {
            continue;
        }
        struct place_usage *at = entry_of(f, reported->index, id);
        if (at != NULL) {
            *at =
                (struct place_usage){.id = id,
                                     .usage = {.media_mib = reported->media_mib,
                                               .cpu_permille = MIN(reported->cpu_permille, 1000)}};
        }
    }
}

void fronts_take_usage(struct fronts *f, const struct home_front *front,
                       const Weir__HomesRequest *m)
{
    struct node_usage *node = &f->usage.nodes[front->slot];
    const struct home_usage reported = home_usage_from_message(m->usage);
    if (reported.is_full != node->reported.is_full) {
        log_event(reported.is_full ? LOG_WARN : LOG_INFO,
                  reported.is_full ? "front_full" : "front_has_space", "node=%s",
                  front->front.node.name);
        f->planned_version = 0;
    }
    bool keeps_media = m->kept > 0;
    if (reported.is_full && (keeps_media != node->keeps_media || m->version != node->version)) {
        f->planned_version = 0;
    }
    node->reported = reported;
    node->keeps_media = keeps_media;
    node->version = m->version;
    take_partitions(f, front->front.node.id, m);
}

uint32_t fronts_list_full(const struct fronts *f, uint32_t ret_ids[HOMES_NODES_MAX])
{
    const struct home_table *table = f->cluster->homes;
    uint32_t n = 0;
    for (uint32_t slot = 0; slot < table->n_slots; slot++) {
        const struct home_front *front = table->fronts[slot];
        if (front != NULL && front->state != FRONT_REMOVED && fronts_seen(f, front) != NULL &&
            f->usage.nodes[slot].reported.is_full) {
            ret_ids[n++] = front->front.node.id;
        }
    }
    return n;
}

uint32_t fronts_list_without_space(const struct fronts *f, uint32_t ret_indexes[HOME_INDEXES_MAX])
{
    const struct assign_input input = fronts_input(f);
    uint32_t n = 0;
    for (uint32_t i = 0; i < input.table->n_partitions; i++) {
        if (assign_lacks_space(&input, &input.table->partitions[i])) {
            ret_indexes[n++] = i;
        }
    }
    return n;
}

static uint64_t serving_since_ns(const struct partition_times *times, uint32_t id, uint64_t now_ns)
{
    for (unsigned k = 0; k < HOMES_LIST_MAX; k++) {
        if (times->of[k].id == id) {
            return times->of[k].serving_ns;
        }
    }
    return now_ns;
}

/* A busy partition loads all its homes. Each has its own waiting time, so that the relief of one
 * does not delay that of the others. */
static void note_settled_homes(const struct home_partition *p, uint64_t now_ns,
                               struct partition_times *times, struct partition_usage *usage)
{
    const struct partition_times before = *times;
    memset(times, 0, sizeof(*times));
    memset(usage->settled, 0, sizeof(usage->settled));
    for (unsigned k = 0; k < p->n_places; k++) {
        if (p->places[k].state != HOME_SERVING) {
            continue;
        }
        const uint32_t id = p->places[k].id;
        times->of[k] = (struct place_time){id, serving_since_ns(&before, id, now_ns)};
        if (now_ns >= times->of[k].serving_ns + FRONTS_DWELL_NS) {
            usage->settled[k] = id;
        }
    }
}

static void note_moves(struct fronts *f, uint64_t now_ns)
{
    const struct home_table *table = f->cluster->homes;
    for (uint32_t i = 0; i < table->n_partitions; i++) {
        const struct home_partition *p = &table->partitions[i];
        note_settled_homes(p, now_ns, &f->times.partitions[i], &f->usage.partitions[i]);
        for (unsigned k = 0; k < p->n_places; k++) {
            const struct home_front *front = home_table_front(table, p->places[k].id);
            if (front != NULL && p->places[k].state != HOME_SERVING) {
                f->times.nodes[front->slot].changed_ns = now_ns;
            }
        }
    }
}

static void judge_loads(struct fronts *f, uint64_t now_ns)
{
    for (uint32_t slot = 0; slot < f->cluster->homes->n_slots; slot++) {
        struct node_usage *node = &f->usage.nodes[slot];
        struct node_times *times = &f->times.nodes[slot];
        if (times->changed_ns == 0 || !node->reported.has_cpu || f->health[slot] != FRONT_UP) {
            *times = (struct node_times){.calm_ns = now_ns, .changed_ns = now_ns};
        }
        if (node->reported.cpu_permille < ASSIGN_BUSY_PERMILLE) {
            times->calm_ns = now_ns;
        }
        node->is_steady = now_ns >= times->changed_ns + FRONTS_STEADY_NS;
        node->is_busy = now_ns >= times->calm_ns + FRONTS_STEADY_NS;
    }
}

void fronts_weigh_usage(struct fronts *f, uint64_t now_ns)
{
    uint32_t indexes[HOME_INDEXES_MAX];
    f->usage.copies = f->config->media_replicas;
    follow_partition_count(f);
    if (now_ns >= f->weighed_ns + WEIGH_NS) {
        f->weighed_ns = now_ns;
        f->planned_version = 0;
    }
    if (f->planned_version != f->cluster->homes->version) {
        note_moves(f, now_ns);
        judge_loads(f, now_ns);
        metric_set(without_space_gauge, fronts_list_without_space(f, indexes));
    }
}

void fronts_withdraw_usage(void)
{
    metric_set(without_space_gauge, 0);
}
