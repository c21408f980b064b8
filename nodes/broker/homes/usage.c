/* What front nodes report about their resources. It is in no record: a node gets no partition from
 * a new controller before it has reported to it. */
#include "base/logging.h"
#include "base/metrics.h"
#include "nodes/broker/homes/priv.h"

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

static void take_partitions(struct fronts *f, uint32_t id, const Weir__HomesRequest *m)
{
    for (size_t i = 0; i < m->n_partition_usage; i++) {
        const Weir__HomesPartitionUsage *reported = m->partition_usage[i];
        if (reported->index >= f->cluster->homes->n_partitions) {
            continue;
        }
        struct place_usage *at = entry_of(f, reported->index, id);
        if (at != NULL) {
            *at = (struct place_usage){.id = id, .usage.media_mib = reported->media_mib};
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

void fronts_weigh_usage(struct fronts *f, uint64_t now_ns)
{
    uint32_t indexes[HOME_INDEXES_MAX];
    f->usage.copies = f->config->media_replicas;
    if (now_ns >= f->weighed_ns + WEIGH_NS) {
        f->weighed_ns = now_ns;
        f->planned_version = 0;
    }
    if (f->planned_version != f->cluster->homes->version) {
        metric_set(without_space_gauge, fronts_list_without_space(f, indexes));
    }
}

void fronts_withdraw_usage(void)
{
    metric_set(without_space_gauge, 0);
}
