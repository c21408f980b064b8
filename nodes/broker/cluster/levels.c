#include "nodes/broker/cluster/levels.h"

#include <assert.h>
#include <string.h>
#include <sys/param.h>

#include "base/logging.h"
#include "config/release.h"
#include "nodes/broker/broker_priv.h"
#include "nodes/broker/placement/fronts.h"

#define STEADY_CLOCK_MS 60000 /* after a start or a jump, until a single clock is trusted */

static_assert(CLUSTER_LEVEL == THIS_LOG_LEVEL, "the level marks the finalization");

static const struct cluster *cluster_of(const struct controller *k)
{
    return &k->broker->cluster_view.cluster;
}

/* The links tell that before the first reports. levels_tick adds what they miss. */
uint32_t levels_of_founders(const struct controller *k)
{
    const struct broker *b = k->broker;
    uint32_t ids[CLUSTER_NODES_MAX];
    unsigned n = cluster_log_nodes(cluster_of(k), ids);
    uint32_t level = CLUSTER_LEVEL;
    for (unsigned i = 0; i < n; i++) {
        if (ids[i] != b->self->id) {
            level = MIN(level, transport_peer_level(b->transport, ids[i]));
        }
    }
    return level;
}

static int raise_to(struct controller *k, uint32_t level, const struct controller_reply *reply)
{
    cluster_put_level(&k->record, level, NULL);
    int rv = controller_write(k, &k->record, reply);
    if (rv == 0) {
        log_info("log_level_raised", "level=%u", level);
    }
    return rv;
}

/* A new cluster lacks a level if a founder's link was down at the bootstrap. It has no earlier
 * release to return to. */
static bool is_new(const struct controller *k)
{
    const struct cluster *c = cluster_of(k);
    return c->level == 0 && !c->refounded && (c->id == k->bootstrap_id || c->has_new_defaults);
}

/* The highest level that needs no finalization. */
static uint32_t immediate_level(const struct controller *k)
{
    const struct cluster *c = cluster_of(k);
    uint32_t level = is_new(k) ? CLUSTER_LEVEL : releases[RELEASE_OLDEST].log_level;
    while (level > c->level && controller_older_node(k, level) != NULL) {
        level--;
    }
    return level;
}

/* --- Nodes that prevent the finalization --- */

static struct upgrade_blocker blocker_of(const struct config_node *node, bool is_down)
{
    struct upgrade_blocker blocker = {.is_down = is_down};
    memcpy(blocker.name, node->name, sizeof(blocker.name));
    return blocker;
}

/* A member that is down may be in the middle of its rollback. Older nodes are named first. */
static struct upgrade_blocker find_blocker(const struct controller *k)
{
    const struct cluster *c = cluster_of(k);
    struct upgrade_blocker down = {0};
    for (const struct cluster_node *n = c->nodes; n < c->nodes + c->n_nodes; n++) {
        if (n->state == CLUSTER_REMOVED) {
            continue;
        }
        const struct node_seen *broker = controller_node(k, n->node.id);
        uint32_t rules = fronts_member_rules(k->fronts, n->node.id);
        bool is_down = n->node.no_log ? rules == 0 : broker == NULL;
        if (is_down) {
            down = blocker_of(&n->node, true);
        } else if (n->node.no_log ? rules < THIS_FOLD_RULES : broker->level < CLUSTER_LEVEL) {
            return blocker_of(&n->node, false);
        }
    }
    for (uint32_t slot = 0; c->homes != NULL && slot < c->homes->n_slots; slot++) {
        const struct home_front *front = c->homes->fronts[slot];
        if (front == NULL || front->state == FRONT_REMOVED || front->rules >= THIS_FOLD_RULES ||
            cluster_node(c, front->front.node.id) != NULL) {
            continue;
        }
        if (front->rules != 0) {
            return blocker_of(&front->front.node, false);
        }
        down = blocker_of(&front->front.node, true); /* it is starting */
    }
    return down;
}

static bool is_blocked(const struct controller *k)
{
    return k->upgrade_blocker.name[0] != '\0';
}

static bool has_older_node(const struct controller *k)
{
    return is_blocked(k) && !k->upgrade_blocker.is_down;
}

/* --- The delay --- */

/* The longest one that a node has reported, so that it does not depend on which node is the
 * controller. 0: a node has disabled it. */
static int64_t delay_ms(const struct controller *k)
{
    uint32_t longest_ms = 0;
    for (const struct node_seen *n = k->nodes; n < k->nodes + k->n_nodes; n++) {
        const struct cluster_node *member = cluster_node(cluster_of(k), n->id);
        if (member == NULL || member->state == CLUSTER_REMOVED) {
            continue;
        }
        if (n->finalize_after_ms == 0) {
            return 0;
        }
        longest_ms = MAX(longest_ms, n->finalize_after_ms);
    }
    return longest_ms;
}

static uint64_t own_term(const struct controller *k)
{
    return group_term(k->broker->cluster_view.meta->group).v;
}

/* Every leader appends an entry. 0: the log no longer has the last one of the predecessor. */
static uint64_t predecessor_term(const struct controller *k)
{
    struct partition *p = group_partition(k->broker->cluster_view.meta->group);
    struct log_term term;
    for (struct log_index at = partition_last_index(p); partition_term_at(p, at, &term) == 0;
         at.v--) {
        if (term.v < own_term(k)) {
            return term.v;
        }
    }
    return 0;
}

/* Each controller confirms the wait with its term. A controller of an earlier release does not,
 * which reveals a rollback that no node of this release has seen. */
static struct upgrade_wait next_wait(const struct controller *k)
{
    const struct upgrade_wait *stored = &cluster_of(k)->upgrade_wait;
    uint64_t term = own_term(k);
    if (has_older_node(k)) {
        return (struct upgrade_wait){0};
    }
    if (stored->term != 0 && (stored->term == term || stored->term == predecessor_term(k))) {
        return (struct upgrade_wait){.since_ms = stored->since_ms, .term = term};
    }
    if (is_blocked(k)) {
        return (struct upgrade_wait){0};
    }
    return (struct upgrade_wait){.since_ms = clocks_now_ms(k->broker), .term = term};
}

static bool write_wait(struct controller *k, const struct upgrade_wait *wait)
{
    bool begins = wait->term != 0 && wait->since_ms != cluster_of(k)->upgrade_wait.since_ms;
    cluster_put_level(&k->record, cluster_of(k)->level, wait);
    if (controller_write(k, &k->record, NULL) != 0) {
        return false;
    }
    if (begins) {
        log_info("upgrade_pending", "finalize_after_ms=%lld", (long long)delay_ms(k));
    }
    return true;
}

/* One wrong clock must not end the wait. */
static bool is_due(const struct controller *k)
{
    int64_t delay = delay_ms(k);
    int64_t passed_ms = 0;
    return !is_blocked(k) && delay > 0 && controller_settled(k) &&
           clocks_passed(k->broker, (uint64_t)MIN(delay, STEADY_CLOCK_MS), &passed_ms) &&
           passed_ms - delay >= cluster_of(k)->upgrade_wait.since_ms;
}

/* --- Finalizing --- */

bool levels_tick(struct controller *k)
{
    const struct cluster *c = cluster_of(k);
    if (c->level >= CLUSTER_LEVEL) {
        return false;
    }
    k->upgrade_blocker = find_blocker(k);
    uint32_t level = immediate_level(k);
    if (level > c->level) {
        return raise_to(k, level, NULL) == 0;
    }
    const struct upgrade_wait wait = next_wait(k);
    if (wait.term != c->upgrade_wait.term) {
        return write_wait(k, &wait);
    }
    return is_due(k) && raise_to(k, CLUSTER_LEVEL, NULL) == 0;
}

int levels_finalize(struct controller *k, enum release_id release,
                    const struct controller_reply *reply, struct error *err)
{
    const uint32_t level = releases[release].log_level;
    if (cluster_of(k)->level >= level) {
        return LEVELS_UNCHANGED;
    }
    k->upgrade_blocker = find_blocker(k);
    const char *name = k->upgrade_blocker.name;
    if (has_older_node(k)) {
        return error_set(err, WEIR_EINVAL, "node %s runs an older version: upgrade it first", name);
    }
    if (is_blocked(k) && controller_settled(k)) {
        return error_set(err, WEIR_EINVAL,
                         "node %s is down, so its version is unknown: start it, or remove it with "
                         "`weir cluster remove %s --dead`",
                         name, name);
    }
    int rv = is_blocked(k) ? WEIR_EBUSY : raise_to(k, level, reply);
    return rv == 0 ? 0 : error_set(err, rv, "%s", error_name(rv));
}

struct upgrade levels_describe_upgrade(const struct controller *k)
{
    const struct cluster *c = cluster_of(k);
    if (c->level >= CLUSTER_LEVEL) {
        return UPGRADE_DONE;
    }
    if (is_new(k) && !has_older_node(k)) {
        return (struct upgrade){.phase = UPGRADE_UNKNOWN};
    }
    struct upgrade upgrade = {
        .phase = UPGRADE_ROLLING,
        .release = release_of_log_level(c->level),
        .blocker = k->upgrade_blocker,
    };
    if (c->upgrade_wait.term != 0 && !has_older_node(k)) {
        upgrade.phase = UPGRADE_PENDING;
        upgrade.finalize_ms = delay_ms(k) > 0 ? c->upgrade_wait.since_ms + delay_ms(k) : 0;
    }
    return upgrade;
}
