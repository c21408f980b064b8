#include "nodes/broker/topics/activity.h"

#include "nodes/broker/broker_priv.h"

#define STIRRED_NS  4000000000ULL /* a new controller takes reports by then */
#define VISITED_NS  700000000ULL  /* longer than from one report to the next */
#define PASS_NS_MAX 500000000ULL  /* then it ends at once: a node without reports counts as dead */
#define ROUND_TICKS (ACTIVITY_ROUND_NS / (BROKER_SWEEP_US * 1000ULL))

void activity_init(struct activity *a)
{
    list_init(&a->replicas);
    list_init(&a->visited);
    list_init(&a->unvisited);
}

static void activate(struct replica *r, uint64_t for_ns)
{
    struct activity *a = &r->broker->activity;
    if (r->foreign || r->gone) {
        return;
    }
    if (a->now_ns + for_ns > r->active_until_ns) {
        r->active_until_ns = a->now_ns + for_ns;
    }
    if (list_empty(&r->active_link)) {
        list_push_back(a->slice > 0 ? &a->visited : &a->replicas, &r->active_link);
    }
}

void replica_stir(struct replica *r)
{
    activate(r, STIRRED_NS);
}

void activity_stir_all(struct broker *b)
{
    b->activity.stirs_all = true;
}

bool replica_is_stirred(const struct replica *r)
{
    const struct activity *a = &r->broker->activity;
    return a->stirs_all || a->now_ns < r->active_until_ns || r->topic->line == NULL;
}

static bool has_work_as_leader(const struct replica *r)
{
    const struct cluster_node *self = cluster_view_self(&r->broker->cluster_view);
    const struct cluster_placement *p = r->placement;
    struct group_member members[CLUSTER_REPLICAS_MAX + 1];
    unsigned n = group_members(r->group, members, CLUSTER_REPLICAS_MAX + 1);
    uint64_t last = partition_last_index(group_partition(r->group)).v;
    bool has_work = p->leaving.n > 0 || p->founders.n > 0 || n != p->replicas.n ||
                    r->broker->space.full || (self != NULL && self->state != CLUSTER_ACTIVE);
    for (unsigned i = 0; i < n && !has_work; i++) {
        bool lags = members[i].match.v < last || members[i].is_unconfirmed;
        has_work = members[i].role != GROUP_VOTER || (members[i].connected && lags);
    }
    return has_work;
}

void activity_check(struct replica *r)
{
    if (r->topic->line != NULL || !r->wanted) {
        return;
    }
    if (replica_is_behind(r) || group_disk_stalls(r->group) ||
        (group_is_leader(r->group) && has_work_as_leader(r))) {
        replica_stir(r);
    }
}

static void continue_round(struct broker *b)
{
    struct activity *a = &b->activity;
    for (a->round_credit += b->n_replicas; a->round_credit >= ROUND_TICKS;
         a->round_credit -= ROUND_TICKS) {
        a->round_at = a->round_at + 1 < b->n_replicas ? a->round_at + 1 : 0;
        activate(b->replicas[a->round_at], VISITED_NS);
    }
}

static void take_slice(struct activity *a)
{
    for (unsigned n = 0; n < ACTIVITY_SLICE_REPLICAS && !list_empty(&a->unvisited); n++) {
        list_push_back(&a->replicas, list_pop(&a->unvisited));
    }
}

static void start_pass(struct broker *b, uint64_t now_ns)
{
    struct activity *a = &b->activity;
    /* By the time of the last pass: after a stalled loop, the work has not seen them yet. */
    LIST_FOREACH_SAFE(it, nx, &a->replicas)
    {
        const struct replica *r = list_entry(it, struct replica, active_link);
        if (r->topic->line == NULL && a->now_ns >= r->active_until_ns) {
            list_remove(it);
        }
    }
    a->now_ns = now_ns;
    for (uint32_t i = 0; a->stirs_all && i < b->n_replicas; i++) {
        replica_stir(b->replicas[i]);
    }
    a->stirs_all = false;
    continue_round(b);
    list_move_all(&a->unvisited, &a->replicas);
    take_slice(a);
}

void activity_tick(struct broker *b, uint64_t now_ns)
{
    struct activity *a = &b->activity;
    if (a->slice == 0) {
        start_pass(b, now_ns);
        return;
    }
    continue_round(b);
    if (now_ns >= a->now_ns + PASS_NS_MAX) {
        list_move_all(&a->replicas, &a->unvisited);
    }
}

bool activity_next_slice(struct activity *a)
{
    list_move_all(&a->visited, &a->replicas);
    if (list_empty(&a->unvisited)) {
        list_move_all(&a->replicas, &a->visited);
        a->slice = 0;
        return false;
    }
    take_slice(a);
    a->slice++;
    return true;
}
