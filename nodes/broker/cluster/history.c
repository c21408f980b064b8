#include "nodes/broker/cluster/history.h"

#include "base/logging.h"
#include "nodes/broker/broker_priv.h"

#define PEER_GROUPS 1000

/* --- This node's lineage --- */

static void on_own_stored(struct vote_slot *slot, int status)
{
    struct history *h = slot->data;
    if (status == 0) {
        h->lineage = (uint32_t)slot->vote;
        h->step = (uint32_t)slot->term;
        log_debug("history_step", "step=%u", h->step);
    }
}

static void start_lineage(struct broker *b)
{
    struct history *h = &b->history;
    h->lineage = 0;
    h->step = 0;
    h->step_at_start = 0;
    vote_log_put(&h->own, 0, (uint32_t)env_random_u64(b->env) | 1U);
}

int history_open(struct broker *b, struct error *err)
{
    struct history *h = &b->history;
    enum vote_state state = VOTES_NONE;
    h->own = (struct vote_slot){.data = h, .cb = on_own_stored};
    if (vote_log_attach(b->votes, REPORT_GROUP_ID, &h->own, &state) != 0) {
        return error_set(err, WEIR_ENOMEM, "the vote log is full or out of memory");
    }
    if (state == VOTES_KNOWN) {
        h->lineage = (uint32_t)h->own.vote;
        h->step = (uint32_t)h->own.term;
        h->step_at_start = h->step;
    } else {
        start_lineage(b);
    }
    return 0;
}

void history_close(struct broker *b)
{
    vote_log_detach(&b->history.own);
    for (unsigned i = 0; i < CLUSTER_NODES_MAX; i++) {
        vote_log_detach(&b->history.peers[i].slot);
    }
}

/* --- What this node remembers of its peers --- */

static void on_peer_stored(struct vote_slot *slot, int status)
{
    if (status == 0) {
        log_debug("history_noted", "id=%u step=%u", (uint32_t)(slot->term >> 32U),
                  (uint32_t)slot->term);
    }
}

/* NULL: no memory. */
static struct history_peer *peer_of(struct broker *b, uint32_t id)
{
    uint32_t group = REPORT_GROUP_ID - 1 - id % PEER_GROUPS;
    enum vote_state state = VOTES_NONE;
    for (unsigned i = 0; i < CLUSTER_NODES_MAX; i++) {
        struct history_peer *p = &b->history.peers[i];
        if (p->group == 0) {
            p->slot.cb = on_peer_stored;
            if (vote_log_attach(b->votes, group, &p->slot, &state) != 0) {
                return NULL;
            }
            p->group = group;
            if (state == VOTES_LOST) {
                vote_log_put(&p->slot, 0, 0);
            }
        }
        if (p->group == group) {
            return p;
        }
    }
    return NULL;
}

struct memory {
    uint32_t lineage, step, lineage_before;
};

static struct memory memory_of(const struct history_peer *p, uint32_t id)
{
    if (p->slot.term >> 32U != id) {
        return (struct memory){0};
    }
    return (struct memory){.lineage = (uint32_t)(p->slot.vote >> 32U),
                           .step = (uint32_t)p->slot.term,
                           .lineage_before = (uint32_t)p->slot.vote};
}

static void remember(struct history_peer *p, uint32_t id, uint32_t lineage, uint32_t step)
{
    struct memory known = memory_of(p, id);
    if (lineage == 0 || (lineage == known.lineage && step <= known.step)) {
        return;
    }
    uint32_t before = lineage == known.lineage ? known.lineage_before : known.lineage;
    vote_log_put(&p->slot, (uint64_t)id << 32U | step, (uint64_t)lineage << 32U | before);
}

/* An empty folder that has not rejoined has promised nothing, so the former one may still
 * return. */
static bool has_rejoined(const struct broker *b)
{
    for (uint32_t i = 0; i < b->n_replicas; i++) {
        const struct group *g = b->replicas[i]->group;
        struct group_member member;
        if (g != NULL && (group_recovering(g) || group_members(g, &member, 1) == 0)) {
            return false;
        }
    }
    return true;
}

/* Announces nothing before the peer's memory has agreed: that would overwrite the evidence. */
void history_tell(struct broker *b, uint32_t peer_id, Weir__Room *m)
{
    const struct history *h = &b->history;
    const struct history_peer *p = peer_of(b, peer_id);
    if (p == NULL) {
        return;
    }
    struct memory known = memory_of(p, peer_id);
    m->your_lineage = known.lineage;
    m->your_step = known.step;
    m->your_lineage_before = known.lineage_before;
    if (p->checked_id == peer_id && !h->is_old_copy && has_rejoined(b)) {
        m->lineage = h->lineage;
        m->step = h->step;
    }
}

/* --- The check --- */

/* Steps of this run have reached only the peers that were checked. */
static bool contradicts(const struct history *h, bool was_checked, const Weir__Room *m)
{
    uint32_t highest = was_checked ? h->step : h->step_at_start;
    return h->lineage != 0 && (m->your_lineage_before == h->lineage ||
                               (m->your_lineage == h->lineage && m->your_step > highest));
}

/* A group's only member has nobody to rejoin. */
static bool forget_promises_of(const struct replica *r)
{
    struct group_member members[2];
    if (r->group == NULL) {
        return !r->wanted;
    }
    bool is_alone =
        group_members(r->group, members, 2) == 1 && members[0].id == r->broker->self->id;
    return is_alone || group_recover(r->group, NULL) == 0;
}

static bool forget_promises(const struct broker *b)
{
    bool complete = true;
    for (uint32_t i = 0; i < b->n_replicas; i++) {
        complete = forget_promises_of(b->replicas[i]) && complete;
    }
    return complete;
}

void history_replica_opened(const struct replica *r)
{
    if (r->broker->history.is_old_copy) {
        (void)forget_promises_of(r);
    }
}

void history_take(struct broker *b, uint32_t peer_id, const Weir__Room *m)
{
    struct history *h = &b->history;
    struct history_peer *p = peer_of(b, peer_id);
    uint64_t now_ns = env_now_ns(b->env);
    if (p == NULL || h->is_old_copy) {
        return;
    }
    remember(p, peer_id, m->lineage, m->step);
    /* Peers whose ids share a slot share this mark, so it only says that steps were announced. */
    if (contradicts(h, p->checked_id != 0, m)) {
        log_error("old_copy",
                  "reported_by=%u reason=\"this data folder is older than what the node has done "
                  "since; its replicas rejoin as after a lost disk\"",
                  peer_id);
        h->is_old_copy = !forget_promises(b);
        if (!h->is_old_copy) {
            start_lineage(b);
        }
        return;
    }
    p->checked_id = peer_id;
    if (now_ns >= h->next_step_ns && vote_log_settled(&h->own)) {
        h->next_step_ns = now_ns + HISTORY_STEP_NS;
        vote_log_put(&h->own, h->own.term + 1, h->own.vote);
    }
}
