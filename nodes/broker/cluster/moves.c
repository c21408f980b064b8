/* The controller's moves of replicas and of leaders (controller.h). */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/logging.h"
#include "nodes/broker/broker_priv.h"

#define BALANCE_NS      1000000000U /* between two rounds of transfers */
#define ENDED_MAX       1024        /* moves whose end is written in one batch */
#define BATCH_BYTES     (512U << 10U)
#define LEAD_LAG_MAX    1024
#define STEPS_PER_PARTS 32 /* one more step at a time for so many created partitions */
#define MORE_STEPS_MAX  60U

static unsigned more_steps(const struct cluster *c)
{
    return MIN(c->created.n_partitions / STEPS_PER_PARTS, MORE_STEPS_MAX);
}

/* --- Drafts: the view with other placements, before they are written --- */

struct draft {
    struct cluster cluster; /* borrows all but its placements */
    struct cluster_placement placements[];
};

static struct draft *draft_new(const struct cluster *c)
{
    struct draft *d = malloc(sizeof(*d) + c->n_placements * sizeof(d->placements[0]));
    if (d != NULL) {
        memcpy(d->placements, c->placements, c->n_placements * sizeof(d->placements[0]));
        d->cluster = *c;
        d->cluster.placements = d->placements;
    }
    return d;
}

static bool is_changed(const struct draft *d, const struct replica *r)
{
    const struct cluster_placement *p = &d->placements[r->index];
    return !cluster_ids_equal(&p->replicas, &r->placement->replicas) ||
           !cluster_ids_equal(&p->leaving, &r->placement->leaving) ||
           !cluster_ids_equal(&p->founders, &r->placement->founders);
}

/* Writes the changed placements, as far as they fit into a batch, and frees the draft. */
static bool draft_write(struct controller *k, struct draft *d)
{
    struct broker *b = k->broker;
    const struct topic *written = NULL;
    controller_batch_begin(k);
    for (uint32_t i = 0; i < b->n_replicas && k->batch.len < BATCH_BYTES; i++) {
        const struct replica *r = b->replicas[i];
        if (r->topic == written || !is_changed(d, r)) {
            continue;
        }
        if (r->topic->line != NULL) {
            cluster_put_placement(&k->record, r->topic->name, r->partition, &d->placements[i]);
        } else {
            const struct created_slot *s = created_numbered(&d->cluster.created, r->topic->number);
            created_put(&k->record, s->topic, s->token, &d->placements[s->first]);
            written = r->topic;
        }
        controller_batch_put(k, &k->record);
    }
    free(d);
    return controller_batch_propose(k) == 0;
}

/* --- Replicas --- */

/* A finished move, or a new group that has a leader. */
static bool has_ended(const struct controller *k, uint32_t index, const struct cluster_placement *p)
{
    if (p->leaving.n > 0 && controller_part_is_placed(k, index)) {
        return true;
    }
    return p->founders.n > 0 && controller_part_is_led(k, index) &&
           controller_part(k, index)->settled;
}

bool controller_end_moves(struct controller *k)
{
    const struct cluster *c = &k->broker->cluster_view.cluster;
    struct draft *d = NULL;
    for (uint32_t i = 0, n = 0; i < c->n_placements && n < ENDED_MAX; i++) {
        if (!has_ended(k, i, &c->placements[i])) {
            continue;
        }
        d = d != NULL ? d : draft_new(c);
        if (d == NULL) {
            return false;
        }
        const struct replica *r = k->broker->replicas[i];
        bool is_new = c->placements[i].founders.n > 0;
        *(is_new ? &d->placements[i].founders : &d->placements[i].leaving) =
            (struct cluster_ids){0};
        log_event(is_new && r->topic->line == NULL ? LOG_DEBUG : LOG_INFO,
                  is_new ? "partition_begun" : "move_ended", "topic=%s partition=%u",
                  r->topic->name, r->partition);
        n++;
    }
    return d != NULL && draft_write(k, d);
}

bool controller_replicas_uneven(const struct controller *k)
{
    struct cluster_placement p;
    return placement_next(&k->broker->cluster_view.cluster, controller_usable, k, &p) >= 0;
}

bool controller_begin_moves(struct controller *k)
{
    const struct cluster *c = &k->broker->cluster_view.cluster;
    struct cluster_placement p;
    unsigned moving = placement_moving(c), moves_max = CONTROLLER_MOVES_MAX + more_steps(c);
    int64_t at = moving < moves_max ? placement_next(c, controller_usable, k, &p) : -1;
    struct draft *d = at >= 0 ? draft_new(c) : NULL;
    if (d == NULL) {
        return false;
    }
    for (unsigned n = 1; at >= 0; n++) {
        const struct replica *r = k->broker->replicas[at];
        d->placements[at] = p;
        log_info("move_begun", "topic=%s partition=%u leaving=%u", r->topic->name, r->partition,
                 p.leaving.n > 0 ? p.leaving.at[p.leaving.n - 1] : 0);
        bool is_enough = n > more_steps(c) || moving + n >= moves_max;
        at = is_enough ? -1 : placement_another(&d->cluster, controller_usable, k, &p);
    }
    return draft_write(k, d);
}

/* --- Leaders --- */

struct leads {
    uint32_t usable[CLUSTER_NODES_MAX];
    unsigned n_usable;
    uint32_t n;
    struct placement_lead at[];
};

static bool is_usable(const struct leads *leads, uint32_t id)
{
    for (unsigned i = 0; i < leads->n_usable; i++) {
        if (leads->usable[i] == id) {
            return true;
        }
    }
    return false;
}

/* The worst of its shards. */
static enum disk_grade grade_of(const struct controller *k, uint32_t id)
{
    const struct node_seen *seen = controller_node(k, id);
    if (seen == NULL) {
        return DISK_HEALTHY;
    }
    if (seen->disk_slow != 0) {
        return DISK_SLOW;
    }
    return seen->disk_recovering != 0 ? DISK_RECOVERING : DISK_HEALTHY;
}

/* Its leader has a slow disk, and decides by itself whether a transfer helps (disk_speed.h). */
static bool has_slow_leader(const struct controller *k, const struct part_seen *p)
{
    return grade_of(k, p->leader) == DISK_SLOW;
}

/* The next seconds show whether its disk is slow. */
static bool is_suspect(const struct controller *k, uint32_t id)
{
    const struct node_seen *seen = controller_node(k, id);
    return seen != NULL && seen->disk_suspect != 0;
}

/* The usable nodes with the best grade. */
static void find_usable(const struct controller *k, struct leads *leads)
{
    uint32_t ids[CLUSTER_NODES_MAX];
    unsigned n = cluster_log_nodes(&k->broker->cluster_view.cluster, ids);
    for (enum disk_grade grade = DISK_HEALTHY; grade < DISK_SLOW && leads->n_usable == 0; grade++) {
        for (unsigned i = 0; i < n; i++) {
            if (controller_usable(k, ids[i]) && grade_of(k, ids[i]) == grade) {
                leads->usable[leads->n_usable++] = ids[i];
            }
        }
    }
}

static void fill_lead(const struct controller *k, struct leads *leads, uint32_t index)
{
    const struct part_seen *p = controller_part(k, index);
    struct placement_lead *lead = &leads->at[index];
    lead->leader = controller_part_is_led(k, index) ? p->leader : 0;
    lead->movable = p->settled && !has_slow_leader(k, p);
    lead->coordinates = strcmp(k->broker->replicas[index]->topic->name, CONFIG_TOPIC_GROUPS) == 0;
    for (unsigned i = 0; i < p->n_members; i++) {
        const struct part_member *m = &p->members[i];
        if (m->id != p->leader && m->voter && m->connected && m->lag < LEAD_LAG_MAX &&
            is_usable(leads, m->id)) {
            cluster_ids_add(&lead->candidates, m->id);
        }
    }
}

/* NULL: no memory. */
static struct leads *leads_new(const struct controller *k)
{
    const struct broker *b = k->broker;
    struct leads *leads = calloc(1, sizeof(*leads) + b->n_replicas * sizeof(leads->at[0]));
    if (leads == NULL) {
        return NULL;
    }
    find_usable(k, leads);
    for (; leads->n < b->n_replicas; leads->n++) {
        fill_lead(k, leads, leads->n);
    }
    return leads;
}

static bool next_lead(const struct leads *leads, uint32_t *ret_index, uint32_t *ret_target)
{
    return leads != NULL && placement_lead_next(leads->at, leads->n, leads->usable, leads->n_usable,
                                                1, ret_index, ret_target);
}

bool controller_next_lead(const struct controller *k, uint32_t *ret_index, uint32_t *ret_target)
{
    struct leads *leads = leads_new(k);
    bool found = next_lead(leads, ret_index, ret_target);
    free(leads);
    return found;
}

void controller_balance(struct controller *k, uint64_t now_ns)
{
    struct broker *b = k->broker;
    unsigned more = more_steps(&b->cluster_view.cluster);
    uint32_t index = 0, target = 0;
    if (now_ns < k->balance_ns) {
        return;
    }
    if (more > 0) {
        k->balance_ns = now_ns + BALANCE_NS; /* even looking takes time */
    }
    struct leads *leads = leads_new(k);
    for (unsigned n = 0; n <= more && next_lead(leads, &index, &target); n++) {
        struct replica *r = b->replicas[index];
        k->balance_ns = now_ns + BALANCE_NS;
        if (is_suspect(k, target) || is_suspect(k, r->seen.leader)) {
            break;
        }
        log_info("lead_moves", "topic=%s partition=%u from=%u to=%u", r->topic->name, r->partition,
                 r->seen.leader, target);
        report_hand_over(b, r->seen.leader, r->group_id, target);
        r->seen.settled = false; /* until the next report */
        leads->at[index] = (struct placement_lead){.leader = target};
    }
    free(leads);
}

void controller_balance_now(struct controller *k)
{
    k->balance_ns = 0;
}
