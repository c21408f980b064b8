/* The broker's periodic work, eight times a second. On an idle node, it shares the wake-ups of the
 * transport's pings. */
#include <sys/param.h>

#include "consensus/outage.h"
#include "nodes/broker/broker_priv.h"
#include "nodes/broker/cluster/disk_speed.h"
#include "nodes/broker/cluster/packs.h"
#include "nodes/broker/kafka/server.h"
#include "nodes/broker/losses.h"

#define METRICS_SWEEPS 8           /* sweeps between two updates of the gauges */
#define LEADERLESS_NS  3000000000u /* longer than an election */

static void update_replica(struct replica *r, bool may_pack)
{
    struct broker *b = r->broker;
    char text[ERROR_TEXT_MAX];
    uint64_t lag = 0;
    replica_try_again(r, env_now_ns(b->env));
    activity_check(r);
    if (r->group == NULL) {
        return;
    }
    struct partition *p = group_partition(r->group);
    if (may_pack) {
        partition_allow_packs(p);
    }
    uint64_t last = partition_last_index(p).v;
    const struct cluster_ids *ids = &r->placement->replicas;
    for (uint32_t k = 0; k < ids->n && group_is_leader(r->group); k++) {
        uint32_t id = ids->at[k];
        uint64_t match = id == b->self->id ? last : group_match_index(r->group, id).v;
        lag = last > match && last - match > lag ? last - match : lag;
    }
    b->census.leading += group_is_leader(r->group);
    b->census.damaged += group_damage(r->group, text, sizeof(text));
    b->census.beyond_repair += group_is_beyond_repair(r->group) || losses_end_of_view(r) != 0;
    b->census.disputed += r->is_disputed;
    losses_update(r);
    metric_set(r->lag, (int64_t)lag);
    metric_set(r->high_watermark, partition_high_watermark(p).v);
}

/* Each one once a second. Many replicas are spread over the sweeps of that second. */
static void update_replicas(struct broker *b)
{
    struct replica_census *census = &b->census;
    uint32_t end = census->next + MAX(ACTIVITY_SLICE_REPLICAS, b->n_replicas / METRICS_SWEEPS + 1);
    bool may_pack = packs_support(b) == PACKS_EVERYWHERE;
    while (census->next < MIN(end, b->n_replicas)) {
        update_replica(b->replicas[census->next++], may_pack);
    }
    if (census->next < b->n_replicas) {
        return;
    }
    metric_set(b->metrics.damaged, census->damaged);
    metric_set(b->metrics.beyond_repair, census->beyond_repair);
    metric_set(b->metrics.disputed, census->disputed);
    metric_set(b->metrics.leading, census->leading);
    metric_set(b->metrics.inflight_bytes, (int64_t)b->inflight_bytes);
    *census = (struct replica_census){0};
    topic_limits_apply(b);
}

/* Every member with the log has a replica of `meta`, so its leader shows that this node belongs to
 * a working majority. An only replica that waits needs no majority: the node serves the other
 * partitions with the cluster's last known state. */
static void update_membership(struct broker *b, uint64_t now_ns)
{
    const struct replica *meta = b->cluster_view.meta;
    if (meta == NULL || replica_leader(meta) != 0 ||
        (meta->group != NULL && group_outage(meta->group) != OUTAGE_NONE)) {
        b->led_ns = now_ns;
    }
    metric_set(b->metrics.no_controller, b->led_ns == 0 || now_ns - b->led_ns > LEADERLESS_NS);
    metric_set(b->metrics.duplicate, transport_is_duplicate(b->transport));
    transport_set_former(b->transport, b->cluster_view.cluster.former_id);
    metric_set(b->metrics.replaced, transport_is_replaced(b->transport));
    metric_set(b->metrics.displaced, b->own_line.displaced && !b->own_line.pending);
}

static void visit_slice(struct turn *turn);

static void end_slice(struct broker *b)
{
    if (activity_next_slice(&b->activity)) {
        turn_wait(&b->upkeep_share, &b->sweep_turn, visit_slice);
    } else {
        turn_cancel(&b->sweep_turn);
    }
}

/* The parts of on_sweep that visit the active replicas. */
static void visit_slice(struct turn *turn)
{
    struct broker *b = container_of(turn, struct broker, sweep_turn);
    uint64_t now = env_now_ns(b->env);
    space_notify_groups(b);
    reconcile_tick(b, now);
    report_tick(b, now);
    leaders_tick(b, now);
    end_slice(b);
}

static void on_sweep(struct env_timer *timer)
{
    struct broker *b = timer->data;
    uint64_t now = env_now_ns(b->env);
    LIST_FOREACH_SAFE(it, nx, &b->conns)
    {
        broker_conn_sweep(list_entry(it, struct conn, link), now);
    }
    kafka_server_sweep(b->kafka, now);
    coordinator_sweep(b->coordinator, now);
    if (b->sweeps++ % METRICS_SWEEPS == 0 || b->census.next > 0) {
        update_replicas(b);
    }
    lag_tick(b);
    update_membership(b, now);
    cluster_view_tick(&b->cluster_view, now);
    activity_tick(b, now);
    folders_tick(b);
    clocks_tick(b, now);
    disk_speed_tick(b, now);
    space_tick(b, now);
    reconcile_tick(b, now);
    report_tick(b, now);
    controller_tick(&b->controller, now);
    topics_events_tick(b, now);
    meta_requests_tick(b, now);
    leaders_tick(b, now);
    end_slice(b);
    env_timer_start_aligned(&b->sweep, BROKER_SWEEP_US, on_sweep);
}

void broker_sweep_start(struct broker *b)
{
    update_membership(b, env_now_ns(b->env));
    env_timer_start_aligned(&b->sweep, BROKER_SWEEP_US, on_sweep);
}
