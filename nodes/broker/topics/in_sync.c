#include "nodes/broker/topics/in_sync.h"

#include "consensus/group.h"

static bool qualifies(const struct in_sync *s, const struct in_sync_leader *leader,
                      const struct group_member *m, bool is_due)
{
    if (!m->connected || m->role != GROUP_VOTER) {
        return false;
    }
    if (cluster_ids_have(&s->nodes, m->id)) {
        return !is_due || m->match.v >= s->due.v || !leader->has_records;
    }
    return (m->match.v >= s->reviewed.v && !m->is_unconfirmed) || !leader->has_records;
}

bool in_sync_review(struct in_sync *s, const struct in_sync_leader *leader, uint64_t now_ns)
{
    struct cluster_ids nodes = {.at = {leader->id}, .n = 1};
    bool is_new = s->term != leader->term, is_due = !is_new && now_ns >= s->due_ns;
    bool has_grown = false;
    if (is_new) {
        s->term = leader->term;
        s->reviewed = leader->commit;
    }
    for (unsigned i = 0; i < leader->n_members; i++) {
        const struct group_member *m = &leader->members[i];
        if (qualifies(s, leader, m, is_due)) {
            cluster_ids_add(&nodes, m->id);
            has_grown |= !cluster_ids_have(&s->nodes, m->id);
        }
    }
    bool has_changed = is_new || has_grown || s->has_dropped || nodes.n != s->nodes.n;
    s->has_dropped = false;
    s->nodes = nodes;
    s->reviewed = leader->commit;
    if (is_new || is_due) {
        s->due = leader->commit;
        s->due_ns = now_ns + IN_SYNC_LAG_NS;
    }
    /* The announcement that a member has left may have been lost. */
    return has_changed || (is_due && nodes.n < leader->n_members);
}

void in_sync_drop(struct in_sync *s, uint32_t node_id)
{
    s->has_dropped |= cluster_ids_have(&s->nodes, node_id);
    cluster_ids_remove(&s->nodes, node_id);
}
