#include "nodes/broker/cluster/space.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/logging.h"
#include "base/system/period.h"
#include "log/space/reserved.h"
#include "nodes/broker/broker_priv.h"
#include "nodes/broker/cluster/disk_speed.h"
#include "proto/event_topics.h"

#define REPORT_NS  500000000u
#define COUNT_NS   3000000000u
#define HYSTERESIS 4           /* has space again with 1/4 more free than the limit */
#define MOVES_NS   5000000000u /* a leader that can't hand over for this long reports a full disk */

bool space_is_full(bool was, uint64_t free_bytes, uint64_t free_bytes_min)
{
    return free_bytes < free_bytes_min + (was ? free_bytes_min / HYSTERESIS : 0);
}

bool space_reserve_is_for(const char *topic)
{
    return strcmp(topic, CONFIG_TOPIC_META) == 0 || strcmp(topic, "lifecycle") == 0 ||
           strcmp(topic, "accounts") == 0;
}

/* Without snapshots no log is trimmed, so live streams would use up the reserve. The events of
 * `lifecycle` must be stored before their source is trimmed, which then happens early. */
static bool gets_half_reserve(const struct replica *r)
{
    return r->topic->own && (strcmp(r->topic->name, CONFIG_TOPIC_SNAPSHOTS) == 0 ||
                             strcmp(r->topic->name, EVENT_TOPIC_LIFECYCLE) == 0);
}

uint64_t space_free_bytes_min(const struct replica *r)
{
    const uint64_t bytes = (uint64_t)r->broker->config->log_free_mib_min << 20;
    if (r->uses_reserve) {
        return 0;
    }
    return gets_half_reserve(r) ? bytes / 2 : bytes;
}

/* --- This node --- */

void space_check(struct broker *b)
{
    char dir[CONFIG_PATH_MAX + 8];
    uint64_t free_bytes = 0;
    (void)snprintf(dir, sizeof(dir), "%s/log", b->config->data_dir);
    if (env_dir_free_bytes(b->env, dir, &free_bytes, NULL) != 0) {
        return; /* the folder may not exist yet */
    }
    uint64_t free_bytes_min = (uint64_t)b->config->log_free_mib_min << 20;
    bool below = free_bytes < free_bytes_min;
    bool full = space_is_full(b->space.full, free_bytes, free_bytes_min);
    if (full != b->space.full || below != b->space.below) {
        b->space.reported_ns = 0;
        b->reported_ns = 0;
    }
    b->space.below = below;
    b->space.is_tight = free_bytes < 2 * free_bytes_min;
    if (full != b->space.full) {
        b->space.full = full;
        metric_set(b->metrics.disk_full, full);
        log_event(full ? LOG_WARN : LOG_INFO, full ? "disk_full" : "disk_has_room",
                  "free_mib=%llu free_mib_min=%u", (unsigned long long)(free_bytes >> 20),
                  b->config->log_free_mib_min);
    }
}

/* For nodes/runtime/log_allowance.h. */
static void export_reserved(const struct broker *b)
{
    const struct topic *t = broker_topic(b, "lifecycle");
    uint64_t least = UINT64_MAX;
    for (uint32_t i = 0; t != NULL && t->own && i < t->partitions; i++) {
        const struct replica *r = topic_replica(t, i);
        if (r != NULL && r->group != NULL) {
            const uint64_t bytes = partition_reserved_bytes(group_partition(r->group));
            least = MIN(least, bytes);
        }
    }
    metric_set(metric_gauge("weir_broker_reserved_bytes", b->metric_labels,
                            "Least unused space in a lifecycle replica's files; 0: no replica."),
               least == UINT64_MAX ? 0 : (int64_t)MAX(least, 1));
}

/* --- Peers --- */

static const struct space_peer *peer_of(const struct space *space, uint32_t id)
{
    for (unsigned i = 0; i < space->n_peers; i++) {
        if (space->peers[i].id == id) {
            return &space->peers[i];
        }
    }
    return NULL;
}

static bool is_recent(const struct broker *b, const struct space_peer *p)
{
    return p != NULL && env_now_ns(b->env) < p->received_ns + COUNT_NS;
}

/* Drops nodes that no longer report. */
static void drop_silent(struct broker *b)
{
    struct space *space = &b->space;
    unsigned n = 0;
    for (unsigned i = 0; i < space->n_peers; i++) {
        if (is_recent(b, &space->peers[i])) {
            space->peers[n++] = space->peers[i];
        }
    }
    space->n_peers = n;
}

void space_take(struct broker *b, uint32_t peer_id, const Weir__Room *m)
{
    struct space *space = &b->space;
    unsigned i = 0;
    while (i < space->n_peers && space->peers[i].id != peer_id) {
        i++;
    }
    if (i == CLUSTER_NODES_MAX) {
        drop_silent(b);
        i = space->n_peers;
    }
    if (i == CLUSTER_NODES_MAX) {
        return;
    }
    space->n_peers += i == space->n_peers;
    space->peers[i] = (struct space_peer){
        .id = peer_id,
        .full = m->full != 0,
        .below = m->below != 0,
        .received_ns = env_now_ns(b->env),
    };
}

bool has_space(const struct broker *b, uint32_t node_id)
{
    const struct space_peer *p = peer_of(&b->space, node_id);
    return is_recent(b, p) && !p->full;
}

static bool is_below(const struct broker *b, uint32_t id)
{
    const struct space_peer *p = peer_of(&b->space, id);
    return id == b->self->id ? b->space.below : is_recent(b, p) && p->below;
}

bool space_is_scarce(const struct broker *b, const struct group_member *members, unsigned n)
{
    unsigned voters = 0, below = 0;
    for (unsigned i = 0; i < n; i++) {
        bool votes = members[i].role == GROUP_VOTER;
        voters += votes;
        below += votes && is_below(b, members[i].id);
    }
    return below > 0 && voters - below <= voters / 2;
}

static bool any_below(const struct broker *b)
{
    bool any = b->space.below;
    for (unsigned i = 0; i < b->space.n_peers; i++) {
        any = any || b->space.peers[i].below;
    }
    return any;
}

/* A checksum of the nodes that lack space or have a slow disk; 0: none. */
static uint64_t state_of(const struct broker *b)
{
    uint64_t state = 4U * disk_speed_grade(b, b->self->id) + 2U * b->space.full + b->space.below;
    for (unsigned i = 0; i < b->space.n_peers; i++) {
        const struct space_peer *p = &b->space.peers[i];
        enum disk_grade grade = disk_speed_grade(b, p->id);
        if (is_recent(b, p) && (p->full || p->below || grade != DISK_HEALTHY)) {
            state = state * 1000003U + 16ULL * p->id + 4ULL * grade + 2ULL * p->full + p->below;
        }
    }
    return state;
}

/* Nobody defers to a peer that is being drained: it would hand the leadership on. */
static bool is_unfit(const struct broker *b, const struct space_peer *p)
{
    const struct cluster_node *node = cluster_node(&b->cluster_view.cluster, p->id);
    if (node != NULL && node->state != CLUSTER_ACTIVE) {
        return true;
    }
    return is_recent(b, p) && (p->full || disk_speed_grade(b, p->id) != DISK_HEALTHY);
}

void space_notify_groups(struct broker *b)
{
    struct group_member members[CONFIG_NODES_MAX];
    bool maybe_scarce = any_below(b);
    uint64_t state = state_of(b);
    if (state != b->space.notified) {
        b->space.notified = state;
        activity_stir_all(b);
    }
    LIST_FOREACH(it, &b->activity.replicas)
    {
        const struct replica *r = list_entry(it, struct replica, active_link);
        struct group *g = r->group;
        if (g == NULL || (state == 0 && !replica_is_stirred(r))) {
            continue;
        }
        group_set_unfit(g, b->self->id,
                        b->space.full || disk_speed_grade(b, b->self->id) != DISK_HEALTHY);
        for (unsigned k = 0; k < b->space.n_peers; k++) {
            const struct space_peer *p = &b->space.peers[k];
            group_set_unfit(g, p->id, is_unfit(b, p));
        }
        unsigned n = maybe_scarce ? group_members(g, members, CONFIG_NODES_MAX) : 0;
        group_set_scarce(g, !r->uses_reserve && !gets_half_reserve(r) &&
                                space_is_scarce(b, members, n));
    }
}

void space_tick(struct broker *b, uint64_t now_ns)
{
    space_check(b);
    space_notify_groups(b);
    if (now_ns >= period_end_ns(b->space.reported_ns, REPORT_NS)) {
        b->space.reported_ns = now_ns;
        report_space(b);
        export_reserved(b);
    }
}

/* --- Refused batches --- */

int space_refusal(struct replica *r)
{
    struct broker *b = r->broker;
    uint64_t now_ns = env_now_ns(b->env);
    space_check(b); /* the group may have noticed first */
    if (!b->space.full || reconcile_heir_with_space(r) == 0) {
        return WEIR_ENOSPC;
    }
    if (r->moving_ns == 0) {
        r->moving_ns = now_ns;
    }
    return now_ns < r->moving_ns + MOVES_NS ? WEIR_EBUSY : WEIR_ENOSPC;
}
