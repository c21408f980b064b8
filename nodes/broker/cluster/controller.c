#include "nodes/broker/cluster/controller.h"

#include <string.h>

#include "base/logging.h"
#include "base/system/period.h"
#include "config/records_only.h"
#include "nodes/broker/broker_priv.h"
#include "nodes/broker/cluster/levels.h"
#include "nodes/broker/cluster/site.h"
#include "nodes/broker/placement/fronts.h"

#define TICK_NS         200000000u
#define LIVE_NS         3000000000u  /* a node without a report for this long is dead */
#define SETTLE_NS       3000000000u  /* after becoming the controller: until all have reported */
#define BOOTSTRAP_BYTES (128u << 10) /* of a batch of its records */

void controller_open(struct controller *k, struct broker *b)
{
    *k = (struct controller){.broker = b};
    bytes_init(&k->batch, 1u << 20);
    cluster_record_init(&k->record);
}

void controller_close(struct controller *k)
{
    fronts_free(k->fronts);
    k->fronts = NULL;
    bytes_close(&k->batch);
    cluster_record_close(&k->record);
}

/* --- Reports --- */

static struct node_seen *node_seen(struct controller *k, uint32_t id, bool make)
{
    for (unsigned i = 0; i < k->n_nodes; i++) {
        if (k->nodes[i].id == id) {
            return &k->nodes[i];
        }
    }
    if (!make || k->n_nodes == CLUSTER_NODES_MAX) {
        return NULL;
    }
    k->nodes[k->n_nodes] = (struct node_seen){.id = id};
    return &k->nodes[k->n_nodes++];
}

static void take_part(struct controller *k, uint32_t node_id, uint32_t sequence, uint64_t now_ns,
                      const Weir__ReportPartition *m)
{
    struct replica *r = broker_replica_of_group(k->broker, m->group);
    if (r == NULL) {
        return;
    }
    struct part_seen *p = &r->seen;
    if (m->resigned && p->leader == node_id) {
        p->leader = 0;
        p->settled = false;
    }
    if (m->resigned || m->term < p->term) {
        return;
    }
    *p = (struct part_seen){.leader = node_id,
                            .term = m->term,
                            .received_ns = now_ns,
                            .settled = m->settled != 0,
                            .sequence = sequence};
    for (size_t i = 0; i < m->n_members; i++) {
        if (p->n_members == sizeof(p->members) / sizeof(p->members[0])) {
            p->settled = false; /* more than a group can have */
            return;
        }
        p->members[p->n_members++] = (struct part_member){.id = m->members[i]->id,
                                                          .voter = m->members[i]->voter != 0,
                                                          .connected = m->members[i]->connected,
                                                          .lag = m->members[i]->lag};
    }
}

/* The node no longer leads the configured partitions that its report omits. */
static void forget_leads(struct controller *k, uint32_t node_id, uint32_t shard, uint32_t sequence)
{
    for (uint32_t i = 0; i < k->broker->cluster_view.cluster.n_configured; i++) {
        struct replica *r = k->broker->replicas[i];
        if (r->seen.leader == node_id && r->seen.sequence != sequence && r->shard == shard) {
            r->seen.leader = 0;
            r->seen.settled = false;
        }
    }
}

static void set_bit(uint32_t *bits, uint32_t shard, bool is_set)
{
    *bits = (*bits & ~(1u << shard)) | (uint32_t)is_set << shard;
}

static void take_disk(struct node_seen *n, uint32_t shard, const Weir__Report *m)
{
    const Weir__DiskSpeed *speed = m->disk_speed;
    set_bit(&n->disk_bad, shard, m->disk_bad);
    set_bit(&n->disk_full, shard, m->disk_full);
    set_bit(&n->disk_suspect, shard, speed != NULL && speed->is_suspect);
    set_bit(&n->disk_recovering, shard, speed != NULL && speed->grade == DISK_RECOVERING);
    set_bit(&n->disk_slow, shard, speed != NULL && speed->grade == DISK_SLOW);
}

void controller_take(struct controller *k, uint32_t node_id, uint32_t shard, const Weir__Report *m)
{
    struct node_seen *n = k->leading ? node_seen(k, node_id, true) : NULL;
    uint64_t now_ns = env_now_ns(k->broker->env);
    if (n == NULL) {
        return;
    }
    n->received_ns = now_ns;
    n->disk_free_bytes = m->disk_free_bytes;
    n->n_behind[shard] = m->n_behind;
    n->level = m->level;
    n->finalize_after_ms = m->finalize_after_ms;
    n->knows_private = m->knows_private != 0;
    n->knows_snapshots = m->knows_snapshots != 0;
    n->knows_homes = m->knows_homes != 0;
    n->knows_more_partitions = m->knows_more_partitions != 0;
    n->has_front = m->has_front != 0;
    if (shard == 0) {
        n->lines = m->lines;
        n->displaced = m->displaced != 0;
    }
    take_disk(n, shard, m);
    for (size_t i = 0; i < m->n_partitions; i++) {
        take_part(k, node_id, m->sequence, now_ns, m->partitions[i]);
    }
    if (m->last) {
        forget_leads(k, node_id, shard, m->sequence);
        own_line_take(k->broker, node_id, m);
    }
}

static bool is_live(const struct controller *k, const struct node_seen *n)
{
    return env_now_ns(k->broker->env) < n->received_ns + LIVE_NS;
}

const struct node_seen *controller_node(const struct controller *k, uint32_t node_id)
{
    for (unsigned i = 0; i < k->n_nodes; i++) {
        if (k->nodes[i].id == node_id && is_live(k, &k->nodes[i])) {
            return &k->nodes[i];
        }
    }
    return NULL;
}

bool controller_live(const struct controller *k, uint32_t node_id)
{
    return controller_node(k, node_id) != NULL;
}

/* The node's own count, or that of its partitions' leaders if it is higher: the node may not know
 * all of its partitions yet. */
unsigned controller_behind(const struct controller *k, uint32_t node_id)
{
    unsigned own = 0, others = 0;
    for (unsigned i = 0; i < k->n_nodes; i++) {
        for (unsigned shard = 0; k->nodes[i].id == node_id && shard < SHARDS_MAX; shard++) {
            own += k->nodes[i].n_behind[shard];
        }
    }
    for (uint32_t i = 0; i < k->broker->n_replicas; i++) {
        const struct part_seen *p = controller_part(k, i);
        for (unsigned m = 0; m < p->n_members; m++) {
            others += p->members[m].id == node_id && p->leader != node_id &&
                      (!p->members[m].connected || p->members[m].lag > RECONCILE_CAUGHT_UP);
        }
    }
    return own > others ? own : others;
}

bool controller_usable(const void *data, uint32_t node_id)
{
    const struct controller *k = data;
    if (k->fronts != NULL && fronts_is_too_old(k->fronts, node_id)) {
        return false;
    }
    for (unsigned i = 0; i < k->n_nodes; i++) {
        if (k->nodes[i].id == node_id) {
            return is_live(k, &k->nodes[i]) && k->nodes[i].disk_bad == 0 &&
                   k->nodes[i].disk_full == 0 &&
                   (k->nodes[i].level > 0 || k->broker->cluster_view.cluster.created.n_topics == 0);
        }
    }
    return false;
}

bool controller_can_found(const struct controller *k, uint32_t node_id)
{
    const struct broker *b = k->broker;
    const struct node_seen *seen = controller_node(k, node_id);
    if (node_id != b->self->id && !transport_connected(b->transport, node_id)) {
        return false;
    }
    return seen == NULL || (seen->disk_bad == 0 && seen->disk_full == 0);
}

const struct cluster_node *controller_older_node(const struct controller *k, uint32_t level)
{
    const struct cluster *c = &k->broker->cluster_view.cluster;
    for (unsigned i = 0; i < c->n_nodes; i++) {
        const struct cluster_node *n = &c->nodes[i];
        const struct node_seen *seen = controller_node(k, n->node.id);
        uint32_t supported = seen != NULL ? seen->level : c->level;
        if (!n->node.no_log && n->state != CLUSTER_REMOVED && supported < level) {
            return n;
        }
    }
    return NULL;
}

bool controller_settled(const struct controller *k)
{
    return k->leading && env_now_ns(k->broker->env) > k->since_ns + SETTLE_NS;
}

const struct part_seen *controller_part(const struct controller *k, uint32_t index)
{
    return &k->broker->replicas[index]->seen;
}

/* A quiet partition of a created topic is reported once in a round. A moving one is never quiet. */
bool controller_part_is_led(const struct controller *k, uint32_t index)
{
    const struct replica *r = k->broker->replicas[index];
    uint64_t age_ns = env_now_ns(k->broker->env) - r->seen.received_ns;
    if (r->seen.leader == 0 || age_ns < LIVE_NS) {
        return r->seen.leader != 0;
    }
    return r->topic->line == NULL && r->placement->leaving.n == 0 &&
           age_ns < 3 * ACTIVITY_ROUND_NS && controller_live(k, r->seen.leader);
}

bool controller_part_is_placed(const struct controller *k, uint32_t index)
{
    const struct cluster_placement *want = k->broker->replicas[index]->placement;
    const struct part_seen *p = controller_part(k, index);
    if (!controller_part_is_led(k, index) || !p->settled || p->n_members != want->replicas.n) {
        return false;
    }
    for (unsigned i = 0; i < p->n_members; i++) {
        if (!p->members[i].voter || !cluster_ids_have(&want->replicas, p->members[i].id)) {
            return false;
        }
    }
    return true;
}

bool controller_ready(const struct controller *k)
{
    const struct cluster_view *cluster_view = &k->broker->cluster_view;
    return k->leading && k->fronts != NULL && cluster_view->meta->group != NULL &&
           group_is_leader(cluster_view->meta->group) && cluster_view_current(cluster_view);
}

/* --- Writing --- */

static void on_written(struct group_propose *req, int status)
{
    struct controller *k = req->data;
    struct conn *c = k->reply.conn;
    uint64_t correlation = k->reply.correlation;
    k->proposing = false;
    k->reply.conn = NULL;
    if (status != 0) {
        log_warn("meta_not_written", "reason=\"%s\"", error_name(status));
    }
    meta_queue_written(k->broker, status, req->base.v + k->n_proposed);
    if (c == NULL) {
        return;
    }
    c->n_reads--;
    if (status == 0) {
        Weir__ClusterChanged m = WEIR__CLUSTER_CHANGED__INIT;
        m.offset = req->base.v;
        broker_conn_reply(c, BROKER_CLUSTER_CHANGED, correlation, &m.base);
    } else {
        broker_conn_reply_error(c, correlation, status, error_name(status),
                                k->broker->cluster_view.meta);
    }
    broker_conn_settle(c);
}

void controller_batch_begin(struct controller *k)
{
    bytes_reset(&k->batch);
    k->n_proposed = 0;
    batch_begin(&k->builder, &k->batch, env_wall_ms(k->broker->env));
}

void controller_batch_put(struct controller *k, const struct cluster_record *r)
{
    int rv = bytes_error(&r->key) != 0 ? bytes_error(&r->key) : bytes_error(&r->value);
    if (rv != 0) {
        k->batch.error = rv;
        return;
    }
    batch_add(&k->builder, env_wall_ms(k->broker->env), r->key.data, r->key.len, r->value.data,
              r->value.len);
    k->n_proposed++;
}

int controller_batch_propose(struct controller *k)
{
    int size = batch_finish(&k->builder);
    if (size < 0) {
        return size;
    }
    k->propose.data = k;
    k->proposing = true;
    int rv = group_propose(k->broker->cluster_view.meta->group, &k->propose, k->batch.data,
                           (size_t)size, on_written);
    k->proposing = rv == 0;
    return rv;
}

/* `reply` may be NULL. */
static int propose_for(struct controller *k, const struct controller_reply *reply)
{
    int rv = controller_batch_propose(k);
    if (rv == 0 && reply != NULL) {
        k->reply = *reply;
        k->reply.conn->n_reads++;
    }
    return rv;
}

int controller_write(struct controller *k, const struct cluster_record *record,
                     const struct controller_reply *reply)
{
    if (!controller_ready(k)) {
        return WEIR_ENOTLEADER;
    }
    if (k->proposing) {
        return WEIR_EBUSY;
    }
    controller_batch_begin(k);
    controller_batch_put(k, record);
    return propose_for(k, reply);
}

int controller_write_nodes(struct controller *k, const struct cluster_node *nodes, unsigned n)
{
    if (!controller_ready(k)) {
        return WEIR_ENOTLEADER;
    }
    if (k->proposing) {
        return WEIR_EBUSY;
    }
    controller_batch_begin(k);
    for (unsigned i = 0; i < n; i++) {
        cluster_put_node(&k->record, &nodes[i]);
        controller_batch_put(k, &k->record);
    }
    return controller_batch_propose(k);
}

int controller_write_homes(struct controller *k, const struct home_records *records)
{
    if (!controller_ready(k)) {
        return WEIR_ENOTLEADER;
    }
    if (k->proposing) {
        return WEIR_EBUSY;
    }
    controller_batch_begin(k);
    for (unsigned i = 0; i < records->n_fronts; i++) {
        cluster_put_front(&k->record, &records->fronts[i]);
        controller_batch_put(k, &k->record);
    }
    for (unsigned i = 0; i < records->n_partitions; i++) {
        cluster_put_homes(&k->record, &records->partitions[i]);
        controller_batch_put(k, &k->record);
    }
    return propose_for(k, records->reply);
}

/* --- Bootstrap --- */

static const struct replica *replica_at(const struct controller *k, uint32_t index)
{
    return k->broker->replicas[index];
}

static void put_nodes(struct controller *k)
{
    const struct cluster *c = &k->broker->cluster_view.cluster;
    for (unsigned i = 0; i < c->n_nodes; i++) {
        cluster_put_node(&k->record, &c->nodes[i]);
        controller_batch_put(k, &k->record);
    }
}

/* Writes as much as fits into a batch; the last batch has the cluster's id. */
static void bootstrap_more(struct controller *k)
{
    const struct cluster *c = &k->broker->cluster_view.cluster;
    uint32_t at = k->bootstrap_next;
    while (k->bootstrap_id == 0) {
        k->bootstrap_id = env_random_u64(k->broker->env);
    }
    controller_batch_begin(k);
    if (at == 0) {
        put_nodes(k);
    }
    for (; at < c->n_placements && k->batch.len < BOOTSTRAP_BYTES; at++) {
        if ((int64_t)at != cluster_meta_index(c->config) && c->placements[at].replicas.n > 0) {
            cluster_put_placement(&k->record, replica_at(k, at)->topic->name,
                                  replica_at(k, at)->partition, &c->placements[at]);
            controller_batch_put(k, &k->record);
        }
    }
    if (at == c->n_placements && levels_of_founders(k) > 0) {
        cluster_put_level(&k->record, levels_of_founders(k), NULL);
        controller_batch_put(k, &k->record);
    }
    if (at == c->n_placements) {
        cluster_put_cluster(&k->record, c, k->bootstrap_id, NULL);
        controller_batch_put(k, &k->record);
    }
    if (controller_batch_propose(k) == 0) {
        k->bootstrap_next = at < c->n_placements ? at : 0;
        log_info("cluster_founded", "nodes=%u partitions=%u of=%u", c->n_nodes, at,
                 c->n_placements);
    }
}

/* --- New topics --- */

/* Nodes with an older program can't have replicas of a late topic. */
static bool all_know(const struct controller *k, const char *topic)
{
    uint32_t ids[CLUSTER_NODES_MAX];
    unsigned n = cluster_log_nodes(&k->broker->cluster_view.cluster, ids), known = 0;
    bool is_private = strcmp(topic, CONFIG_TOPIC_PRIVATE) == 0;
    for (unsigned i = 0; i < n; i++) {
        for (const struct node_seen *seen = k->nodes; seen < k->nodes + k->n_nodes; seen++) {
            known +=
                seen->id == ids[i] && (is_private ? seen->knows_private : seen->knows_snapshots);
        }
    }
    return known == n;
}

/* The line waits until the created topic is deleted. That is logged once. */
static bool is_taken(struct controller *k, const char *name)
{
    const struct topic *t = broker_topic(k->broker, name);
    bool taken = (t != NULL && t->line == NULL) ||
                 created_has_groups_of(&k->broker->cluster_view.cluster.created, name);
    if (taken && !k->line_ignored) {
        k->line_ignored = true;
        log_warn("topic_line_ignored",
                 "topic=%s reason=\"a topic created at run time has this name or its group ids\"",
                 name);
    }
    return taken;
}

/* A cluster that was made without some of Weir's own topics gets them only when a log.topic line
 * names them. */
static bool is_wanted(struct controller *k, const struct config_topic *t)
{
    const struct cluster *c = &k->broker->cluster_view.cluster;
    if (config_is_site_topic(t->name) && !cluster_is_site(c) &&
        (t->implicit || cluster_site_obstacle(c) != NULL)) {
        if (!k->line_ignored) {
            log_warn("topic_line_ignored",
                     "topic=%s reason=\"this cluster is for records only: write "
                     "log.own_topics = no\"",
                     t->name);
        }
        k->line_ignored = true;
        return false;
    }
    if (config_is_late_topic(t->name)) {
        return all_know(k, t->name);
    }
    return !t->implicit || strcmp(t->name, CONFIG_TOPIC_GROUPS) == 0;
}

static const struct config_topic *next_topic(struct controller *k)
{
    const struct cluster *c = &k->broker->cluster_view.cluster;
    for (uint32_t i = 0; i < c->config->n_topics; i++) {
        const struct config_topic *t = &c->config->topics[i];
        if (cluster_topic(c, t->name) == NULL && is_wanted(k, t) && !is_taken(k, t->name)) {
            return t;
        }
    }
    return NULL;
}

/* Live nodes to found groups on. False: too few, which is logged once. */
static bool find_founders(struct controller *k, const char *topic, uint32_t *ids, unsigned *ret_n)
{
    const struct cluster *c = &k->broker->cluster_view.cluster;
    unsigned n = cluster_log_nodes(c, ids), live = 0;
    unsigned wanted = n < c->replicas ? n : c->replicas;
    for (unsigned i = 0; i < n; i++) {
        if (controller_live(k, ids[i])) {
            ids[live++] = ids[i];
        }
    }
    if (live < wanted || c->n_topics == CLUSTER_TOPICS_MAX) {
        if (!k->topic_waits) {
            log_warn("topic_waits", "topic=%s live_nodes=%u wanted=%u topics=%u of=%d", topic, live,
                     wanted, c->n_topics, CLUSTER_TOPICS_MAX);
        }
        k->topic_waits = true;
        return false;
    }
    *ret_n = live;
    return true;
}

/* Keeps placements that an earlier version wrote without recording the topic. */
static void put_new_placements(struct controller *k, const struct config_topic *t,
                               const uint32_t *ids, unsigned n)
{
    const struct cluster *c = &k->broker->cluster_view.cluster;
    for (uint32_t i = 0; i < t->partitions; i++) {
        int64_t at = cluster_index(c->config, t->name, strlen(t->name), i);
        struct cluster_placement p = {0};
        if (at >= 0 && !c->placements[at].written) {
            placement_initial(ids, n, i, c->replicas, &p.replicas);
            p.founders = p.replicas;
            cluster_put_placement(&k->record, t->name, i, &p);
            controller_batch_put(k, &k->record);
        }
    }
}

static bool add_topic(struct controller *k)
{
    const struct cluster *c = &k->broker->cluster_view.cluster;
    const struct config_topic *t = next_topic(k);
    uint32_t ids[CLUSTER_NODES_MAX];
    unsigned n = 0;
    if (t == NULL || !find_founders(k, t->name, ids, &n)) {
        return false;
    }
    controller_batch_begin(k);
    put_new_placements(k, t, ids, n);
    cluster_put_cluster(&k->record, c, c->id, t);
    controller_batch_put(k, &k->record);
    bool proposed = controller_batch_propose(k) == 0;
    if (proposed) {
        k->topic_waits = false;
        log_info("topic_added", "topic=%s partitions=%u nodes=%u", t->name, t->partitions, n);
    }
    return proposed;
}

/* --- The loop --- */

static void change_leading(struct controller *k, bool leading, uint64_t now_ns)
{
    fronts_free(k->fronts);
    k->fronts = NULL;
    for (uint32_t i = 0; i < k->broker->n_replicas; i++) {
        k->broker->replicas[i]->seen = (struct part_seen){0};
    }
    k->n_nodes = 0;
    k->upgrade_blocker = (struct upgrade_blocker){0};
    k->bootstrap_id = 0;
    k->bootstrap_next = 0;
    k->topic_waits = false;
    k->leading = leading;
    k->since_ns = now_ns;
    k->balance_ns = now_ns + SETTLE_NS;
    k->broker->reported_ns = 0; /* send this node's report at once */
    if (leading) {
        log_info("controller_started", "node=%s", k->broker->self->name);
    }
}

static void decide(struct controller *k, uint64_t now_ns)
{
    const struct cluster_view *cluster_view = &k->broker->cluster_view;
    k->is_turn_owed = !controller_ready(k) || k->proposing;
    if (k->is_turn_owed) {
        return;
    }
    /* Takes at most every second turn from the moves of replicas. */
    k->homes_wrote = !k->homes_wrote && cluster_view->known && fronts_tick(k->fronts, now_ns);
    if (k->homes_wrote) {
        return;
    }
    if (!cluster_view->known) {
        bootstrap_more(k);
    } else if (!levels_tick(k) && controller_settled(k) && !controller_end_moves(k) &&
               !add_topic(k) && !controller_begin_moves(k) &&
               placement_moving(&cluster_view->cluster) == 0) {
        controller_balance(k, now_ns);
    }
}

void controller_catch_up(struct controller *k)
{
    if (k->is_turn_owed) {
        decide(k, env_now_ns(k->broker->env));
    }
}

void controller_tick(struct controller *k, uint64_t now_ns)
{
    const struct cluster_view *cluster_view = &k->broker->cluster_view;
    bool leading = cluster_view->meta != NULL && cluster_view->meta->group != NULL &&
                   group_is_leader(cluster_view->meta->group);
    if (leading != k->leading) {
        change_leading(k, leading, now_ns);
    }
    if (!leading || now_ns < k->next_ns) {
        return;
    }
    k->next_ns = period_end_ns(now_ns, TICK_NS);
    if (k->fronts == NULL) {
        k->fronts = fronts_new(k);
    }
    decide(k, now_ns);
}
