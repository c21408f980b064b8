#include "nodes/broker/placement/fronts.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/logging.h"
#include "config/homes.h"
#include "config/records_only.h"
#include "nodes/broker/placement/priv.h"
#include "nodes/homes/wire.h"

#define NS_PER_MS      UINT64_C(1000000)
#define DOWN_NS        (15000 * NS_PER_MS) /* silence of a joining home until another one joins */
#define TOO_OLD_LOG_NS (60000 * NS_PER_MS)

struct homes_batch {
    struct home_front fronts[FRONTS_PENDING_MAX + CLUSTER_NODES_MAX];
    unsigned n_fronts;
    struct assignment assignment;
};

struct fronts *fronts_new(struct controller *controller)
{
    struct fronts *f = calloc(1, sizeof(*f));
    struct front_pending *pending = calloc(FRONTS_PENDING_MAX, sizeof(*pending));
    if (f == NULL || pending == NULL) {
        free(f);
        free(pending);
        return NULL;
    }
    f->controller = controller;
    f->cluster = &controller->broker->cluster_view.cluster;
    f->config = controller->broker->config;
    f->pending = pending;
    for (unsigned i = 0; i < FRONTS_CACHED; i++) {
        bytes_init(&f->cached[i].packed, HOME_TABLE_BYTES_MAX);
    }
    return f;
}

void fronts_free(struct fronts *f)
{
    if (f != NULL) {
        for (unsigned i = 0; i < FRONTS_CACHED; i++) {
            bytes_close(&f->cached[i].packed);
        }
        fronts_withdraw_usage();
        free(f->pending);
        free(f);
    }
}

bool fronts_are_divided(const struct fronts *f)
{
    return home_table_size(f->cluster->homes) > 0;
}

const struct cluster_node *fronts_member(const struct fronts *f, uint32_t id)
{
    const struct cluster_node *member = cluster_node(f->cluster, id);
    return member != NULL && member->state != CLUSTER_REMOVED ? member : NULL;
}

const struct front_seen *fronts_seen(const struct fronts *f, const struct home_front *front)
{
    const struct front_seen *seen = &f->seen[front->slot];
    bool is_recent = env_now_ns(f->controller->broker->env) < seen->received_ns + FRONTS_UP_NS;
    return seen->id == front->front.node.id && is_recent ? seen : NULL;
}

bool fronts_is_returning(const struct fronts *f, const struct home_front *reported)
{
    const struct config_node *node = &reported->front.node;
    const struct home_front *known = home_table_front(f->cluster->homes, node->id);
    return reported->state == FRONT_ACTIVE && known != NULL && known->state == FRONT_REMOVED &&
           strcmp(known->front.node.name, node->name) == 0 &&
           home_table_named(f->cluster->homes, node->name) == NULL &&
           cluster_node(f->cluster, node->id) == NULL;
}

struct assign_input fronts_input(const struct fronts *f)
{
    return (struct assign_input){f->cluster->homes, f->health, f->readiness, &f->usage};
}

static bool write_batch(struct fronts *f, const struct homes_batch *batch)
{
    const struct home_records records = {batch->fronts, batch->n_fronts, batch->assignment.changed,
                                         batch->assignment.n_changed, NULL};
    return records.n_fronts + records.n_partitions > 0 &&
           controller_write_homes(f->controller, &records) == 0;
}

/* --- The division --- */

/* The largest count of the channel topics; 0: they do not divide it, or one is missing. */
static uint32_t count_partitions(const struct cluster *cluster)
{
    static const char *const names[] = {"chat", "lifecycle", "ledger"};
    uint32_t counts[3];
    uint32_t most = 0;
    for (unsigned i = 0; i < 3; i++) {
        const struct cluster_topic *topic = cluster_topic(cluster, names[i]);
        if (topic == NULL) {
            return 0;
        }
        counts[i] = topic->partitions;
        most = MAX(most, counts[i]);
    }
    bool divide = most % counts[0] == 0 && most % counts[1] == 0 && most % counts[2] == 0;
    return divide && most <= CONFIG_PARTITIONS_MAX ? most : 0;
}

bool fronts_is_too_old(const struct fronts *f, uint32_t id)
{
    const struct node_seen *broker =
        fronts_are_divided(f) ? controller_node(f->controller, id) : NULL;
    if (broker == NULL || broker->knows_more_partitions || fronts_member(f, id) == NULL) {
        return false;
    }
    return !broker->knows_homes || f->cluster->homes->n_partitions > count_partitions(f->cluster);
}

const char *fronts_obstacle(const struct fronts *f)
{
    if (config_is_records_only(f->config)) {
        return "it is for records only, and has no channels";
    }
    if (f->config->homes_divide == CONFIG_DIVIDE_NO) {
        return "the controller has homes.divide = no";
    }
    if (f->config->homes_divide == CONFIG_DIVIDE_AUTO && !f->cluster->has_new_defaults) {
        return "it was founded by a version without homes; to allow a division, "
               "set homes.divide = yes on all nodes with the log";
    }
    if (count_partitions(f->cluster) == 0) {
        return "the partition counts of chat, lifecycle and ledger do not divide the largest one";
    }
    return NULL;
}

static const struct front_pending *pending_of(const struct fronts *f, uint32_t id)
{
    for (unsigned i = 0; i < f->n_pending; i++) {
        if (f->pending[i].front.front.node.id == id) {
            return &f->pending[i];
        }
    }
    return NULL;
}

static const char *why_members_wait(const struct fronts *f)
{
    for (unsigned i = 0; i < f->cluster->n_nodes; i++) {
        const struct cluster_node *member = &f->cluster->nodes[i];
        const struct node_seen *broker = controller_node(f->controller, member->node.id);
        const struct front_pending *front = pending_of(f, member->node.id);
        if (member->state == CLUSTER_REMOVED) {
            continue;
        }
        if (!member->node.no_log && (broker == NULL || !broker->knows_homes)) {
            return "a node with the log is down, or runs an older version";
        }
        bool has_front = member->node.no_log || broker->has_front;
        if (has_front && (front == NULL || !front->may_divide)) {
            return "a node is down, runs an older version, or has not caught up with the log";
        }
    }
    return NULL;
}

const char *fronts_why_undivided(const struct fronts *f)
{
    unsigned n_allowed = 0;
    bool must_forward = false;
    const char *obstacle = fronts_obstacle(f);
    if (obstacle != NULL) {
        return obstacle;
    }
    for (unsigned i = 0; i < f->n_pending; i++) {
        const struct home_front *front = &f->pending[i].front;
        const struct cluster_node *member = fronts_member(f, front->front.node.id);
        bool has_roles = (front->front.roles & HOME_ROLES) == HOME_ROLES;
        n_allowed += front->may_be_home && (member == NULL || member->state == CLUSTER_ACTIVE);
        must_forward |= member == NULL || (has_roles && !front->may_be_home);
    }
    if (n_allowed == 0) {
        return "no node has the roles ingest, edge, chat and api, and node.home = yes";
    }
    if (n_allowed <= HOMES_EACH && !must_forward) {
        return "it has no more than three nodes that may be homes";
    }
    return why_members_wait(f);
}

/* Members have all views and the media, so they are the first homes. Others get theirs by moves. */
static int assign_to_members(struct fronts *f, struct home_table *table, struct homes_batch *batch)
{
    bool has_member = false;
    int rc = 0;
    for (unsigned i = 0; i < f->n_pending && rc == 0; i++) {
        struct home_front *front = &batch->fronts[batch->n_fronts++];
        const struct cluster_node *member = fronts_member(f, f->pending[i].front.front.node.id);
        *front = f->pending[i].front;
        front->slot = i;
        front->state = member != NULL ? (enum front_state)member->state : FRONT_ACTIVE;
        front->version = 1;
        f->health[i] = member != NULL ? FRONT_UP : FRONT_SILENT;
        has_member |= member != NULL && front->may_be_home && front->state == FRONT_ACTIVE;
        rc = home_table_set_front(table, front);
    }
    for (unsigned i = 0; i < f->n_pending && !has_member; i++) {
        f->health[i] = FRONT_UP;
    }
    const struct assign_input input = {table, f->health, f->readiness, &f->usage};
    return rc == 0 ? assign_first(&input, count_partitions(f->cluster), &batch->assignment) : rc;
}

/* The last report of a removed member would count as a front node without the log, and divide the
 * cluster. */
static void forget_silent_and_removed(struct fronts *f, uint64_t now_ns)
{
    for (unsigned i = f->n_pending; i-- > 0;) {
        uint32_t id = f->pending[i].front.front.node.id;
        bool is_member = fronts_member(f, id) != NULL;
        bool is_removed = !is_member && cluster_node(f->cluster, id) != NULL;
        uint64_t limit_ns = FRONTS_UP_NS + (is_member ? FRONTS_RARE_MS * NS_PER_MS : 0);
        if (is_removed || now_ns > f->pending[i].received_ns + limit_ns) {
            f->pending[i] = f->pending[--f->n_pending];
        }
    }
}

static bool divide(struct fronts *f, uint64_t now_ns)
{
    forget_silent_and_removed(f, now_ns);
    if (fronts_why_undivided(f) != NULL) {
        return false;
    }
    struct home_table *table = home_table_new();
    struct homes_batch *batch = calloc(1, sizeof(*batch));
    bool is_written = table != NULL && batch != NULL && assign_to_members(f, table, batch) == 0 &&
                      write_batch(f, batch);
    if (is_written) {
        log_info("cluster_divided", "partitions=%u front_nodes=%u", count_partitions(f->cluster),
                 batch->n_fronts);
        f->n_pending = 0;
    }
    home_table_free(table);
    free(batch);
    return is_written;
}

/* --- Front nodes --- */

static enum front_health health_after(const struct fronts *f, uint64_t silent_ns)
{
    if (silent_ns < FRONTS_UP_NS) {
        return FRONT_UP;
    }
    if (silent_ns >= f->config->homes_lost_ms * NS_PER_MS) {
        return FRONT_LOST;
    }
    return silent_ns < DOWN_NS ? FRONT_SILENT : FRONT_DOWN;
}

/* An earlier controller's count goes on. It applies only when this one has waited too, because all
 * nodes may just be starting, and clocks may be wrong. */
static uint64_t silence_of(const struct fronts *f, const struct home_front *front, uint64_t now_ns)
{
    const struct front_seen *seen = &f->seen[front->slot];
    if (seen->id == front->front.node.id) {
        return now_ns - seen->received_ns;
    }
    uint64_t silent_ns = now_ns - f->since_ns;
    int64_t now_ms = env_wall_ms(f->controller->broker->env);
    if (silent_ns < DOWN_NS || front->down_ms <= 0 || front->down_ms >= now_ms) {
        return silent_ns;
    }
    uint64_t recorded_ms = MIN((uint64_t)(now_ms - front->down_ms), f->config->homes_lost_ms);
    return MAX(silent_ns, recorded_ms * NS_PER_MS);
}

/* A node that this controller has not met yet gets no partition, but is not called down. */
static void judge_health(struct fronts *f, uint64_t now_ns)
{
    const struct home_table *table = f->cluster->homes;
    f->n_down = 0;
    for (uint32_t slot = 0; slot < table->n_slots; slot++) {
        const struct home_front *front = table->fronts[slot];
        if (front == NULL || front->state == FRONT_REMOVED) {
            continue;
        }
        bool was_met = f->seen[slot].id == front->front.node.id;
        enum front_health health = health_after(f, silence_of(f, front, now_ns));
        if (health != FRONT_UP) {
            f->down[f->n_down++] = front->front.node.id;
        } else if (!was_met) {
            health = FRONT_SILENT;
        }
        if (health != f->health[slot]) {
            f->health[slot] = health;
            f->planned_version = 0;
        }
    }
    f->down_checksum = home_down_checksum(f->down, f->n_down);
    f->knows_health = true;
    for (uint32_t slot = 0; slot < table->n_slots && now_ns < f->since_ns + FRONTS_UP_NS; slot++) {
        const struct home_front *front = table->fronts[slot];
        f->knows_health &=
            front == NULL || front->state == FRONT_REMOVED || f->health[slot] == FRONT_UP;
    }
}

/* The first unused slot from `*next` on, or else a removed node's. False: the table is full. */
static bool find_slot(const struct home_table *table, uint32_t *next, uint32_t *ret_slot)
{
    for (; *next < 2 * HOMES_NODES_MAX; (*next)++) {
        const struct home_front *front = table->fronts[*next % HOMES_NODES_MAX];
        bool is_second_round = *next >= HOMES_NODES_MAX;
        if (is_second_round ? front != NULL && front->state == FRONT_REMOVED : front == NULL) {
            *ret_slot = (*next)++ % HOMES_NODES_MAX;
            return true;
        }
    }
    return false;
}

static void add_pending(struct fronts *f, struct homes_batch *batch)
{
    const struct home_table *table = f->cluster->homes;
    uint32_t next_slot = 0;
    assert(batch->n_fronts == 0 && f->n_pending <= FRONTS_PENDING_MAX);
    for (unsigned i = 0; i < f->n_pending; i++) {
        struct home_front front = f->pending[i].front;
        const struct home_front *known = home_table_front(table, front.front.node.id);
        const struct home_front *named = home_table_named(table, front.front.node.name);
        front.version = table->version + 1;
        bool returns = fronts_is_returning(f, &front);
        front.state = known != NULL && !returns ? known->state : FRONT_ACTIVE;
        if (known != named && !returns) {
            continue; /* an earlier batch has taken its id or name */
        }
        if (known != NULL) {
            front.slot = known->slot;
        } else if (find_slot(table, &next_slot, &front.slot)) {
            log_info("front_joined", "node=%s id=%u zone=\"%s\"", front.front.node.name,
                     front.front.node.id, front.front.zone);
        } else {
            continue;
        }
        f->seen[front.slot] = (struct front_seen){.id = front.front.node.id,
                                                  .received_ns = f->pending[i].received_ns};
        f->usage.nodes[front.slot] = (struct node_usage){.reported = f->pending[i].usage};
        batch->fronts[batch->n_fronts++] = front;
    }
    f->n_pending = 0;
}

/* Members are drained and removed by their own records. A recovery can rename them. */
static void follow_members(const struct fronts *f, struct homes_batch *batch)
{
    const struct home_table *table = f->cluster->homes;
    for (unsigned i = 0; i < f->cluster->n_nodes; i++) {
        const struct cluster_node *member = &f->cluster->nodes[i];
        const struct home_front *front = home_table_front(table, member->node.id);
        if (front != NULL && (front->state != (enum front_state)member->state ||
                              strcmp(front->front.node.name, member->node.name) != 0)) {
            struct home_front *next = &batch->fronts[batch->n_fronts++];
            *next = *front;
            memcpy(next->front.node.name, member->node.name, sizeof(member->node.name));
            next->state = (enum front_state)member->state;
            next->version = table->version + 1;
        }
    }
}

/* For the next controller. A node's next report clears the time. */
static void record_down_times(const struct fronts *f, struct homes_batch *batch, uint64_t now_ns)
{
    const struct home_table *table = f->cluster->homes;
    int64_t now_ms = env_wall_ms(f->controller->broker->env);
    for (uint32_t slot = 0; slot < table->n_slots && batch->n_fronts < FRONTS_PENDING_MAX; slot++) {
        const struct home_front *front = table->fronts[slot];
        if (front != NULL && f->health[slot] == FRONT_DOWN && front->down_ms == 0 &&
            front->state != FRONT_REMOVED &&
            home_table_places_of(table, front->front.node.id) > 0) {
            struct home_front *next = &batch->fronts[batch->n_fronts++];
            *next = *front;
            next->down_ms = now_ms - (int64_t)(silence_of(f, front, now_ns) / NS_PER_MS);
            next->version = table->version + 1;
        }
    }
}

static void log_too_old(struct fronts *f, uint64_t now_ns)
{
    for (unsigned i = 0; i < f->cluster->n_nodes && now_ns >= f->too_old_log_ns; i++) {
        const struct config_node *member = &f->cluster->nodes[i].node;
        if (fronts_is_too_old(f, member->id)) {
            f->too_old_log_ns = now_ns + TOO_OLD_LOG_NS;
            log_error("node_too_old", "node=%s what=\"%s\"", member->name, HOME_TOO_OLD);
        }
    }
}

/* --- Homes --- */

static void log_moves(const struct home_table *table, const struct assignment *assignment)
{
    unsigned begun = 0;
    unsigned ended = 0;
    for (unsigned i = 0; i < assignment->n_changed; i++) {
        const struct home_partition *p = &assignment->changed[i];
        begun += p->epoch == p->version;
        ended += home_partition_moves(&table->partitions[p->index]) && !home_partition_moves(p);
    }
    if (begun + ended > 0) {
        log_info("homes_moved", "begun=%u ended=%u", begun, ended);
    }
}

static void move_homes(struct fronts *f, struct homes_batch *batch)
{
    const struct home_table *table = f->cluster->homes;
    const struct assign_input input = fronts_input(f);
    if (!f->knows_health || assign_next(&input, &batch->assignment) != 0) {
        return;
    }
    log_moves(table, &batch->assignment);
    if (batch->assignment.n_changed == 0) {
        f->planned_version = table->version;
    }
}

bool fronts_tick(struct fronts *f, uint64_t now_ns)
{
    if (!fronts_are_divided(f)) {
        return divide(f, now_ns);
    }
    if (f->since_ns == 0) {
        f->since_ns = now_ns;
    }
    judge_health(f, now_ns);
    fronts_weigh_usage(f, now_ns);
    log_too_old(f, now_ns);
    if (f->planned_version == f->cluster->homes->version && f->n_pending == 0 &&
        f->planned_changes == f->cluster->changes) {
        return false;
    }
    struct homes_batch *batch = calloc(1, sizeof(*batch));
    if (batch == NULL) {
        return false;
    }
    add_pending(f, batch);
    follow_members(f, batch);
    if (batch->n_fronts == 0) {
        record_down_times(f, batch, now_ns);
    }
    if (batch->n_fronts == 0) {
        f->planned_changes = f->cluster->changes;
        move_homes(f, batch);
    }
    bool is_written = write_batch(f, batch);
    free(batch);
    return is_written;
}
