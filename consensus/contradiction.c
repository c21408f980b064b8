/* Guard 19: messages that Raft excludes, but that a server sends when it runs from a copy of its
 * data.
 *
 * A leader of libraft that receives entries of its own term stays leader. It stores the sender in
 * the follower's half of a union, over its pointer to the pending membership change. A conflict
 * with committed entries makes libraft reload, and then truncate them. */
#include "base/logging.h"
#include "base/metrics.h"
#include "consensus/group_impl.h"

METRIC_STATIC(counter, contradictions_total, "weir_raft_contradictions_total",
              "Messages dropped because no correct leader can have sent them.");

#define COMPLAIN_NS 10000000000ull

/* After a reload libraft starts again from its snapshot, so the partition may know more. */
static raft_index committed_index(const struct group *g)
{
    raft_index stored = partition_commit_index(g->partition).v;
    return stored > g->raft.commit_index ? stored : g->raft.commit_index;
}

bool guard_contradicts(struct group *g, raft_index index, raft_term term)
{
    if (!guard_on(GUARD_CONTRADICTION) || index > committed_index(g)) {
        return false;
    }
    raft_term own = storage_term(g, index); /* 0: deleted or unreadable */
    return own != 0 && own != term;
}

static bool append_contradicts(struct group *g, const struct raft_append_entries *a)
{
    bool found = guard_contradicts(g, a->prev_log_index, a->prev_log_term);
    for (unsigned i = 0; i < a->n_entries && !found; i++) {
        found = guard_contradicts(g, a->prev_log_index + 1 + i, a->entries[i].term);
    }
    return found;
}

/* NULL: it is plausible. */
static const char *contradiction(struct group *g, const struct raft_message *m)
{
    const struct raft_install_snapshot *s = &m->install_snapshot;
    bool is_append = m->type == RAFT_IO_APPEND_ENTRIES;
    if (!guard_on(GUARD_CONTRADICTION) || (!is_append && m->type != RAFT_IO_INSTALL_SNAPSHOT)) {
        return NULL;
    }
    raft_term term = is_append ? m->append_entries.term : s->term;
    if (term < g->raft.current_term) {
        return NULL; /* a deposed leader: libraft rejects it */
    }
    if (term == g->raft.current_term && g->raft.state == RAFT_LEADER) {
        return "it leads in the same term as this node";
    }
    bool differs = is_append ? append_contradicts(g, &m->append_entries)
                             : guard_contradicts(g, s->last_index, s->last_term);
    return differs ? "its log differs from committed entries" : NULL;
}

bool guard_is_contradiction(struct group *g, const struct group_peer *from,
                            const struct raft_message *m)
{
    const char *why = contradiction(g, m);
    if (why == NULL) {
        return false;
    }
    metric_add(contradictions_total, 1);
    if (log_throttle_pass(&g->contradictions, env_now_ns(g->env), COMPLAIN_NS)) {
        log_error("raft_contradiction",
                  "group=%u peer=%u reason=\"%s; was it started from a copy of its data?\"",
                  g->options.id, from->id, why);
    }
    return true;
}
