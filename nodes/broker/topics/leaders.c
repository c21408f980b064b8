#include "nodes/broker/topics/leaders.h"

#include <string.h>

#include "nodes/broker/broker_priv.h"

#define MESSAGE_GROUPS 1024
#define ASK_UNKNOWN_NS 200000000ULL
#define ASK_LAGGING_NS 2000000000ULL
#define ASK_KNOWN_NS   10000000000ULL

/* --- What this shard knows --- */

static struct partition_leader known_leader(const struct replica *r)
{
    uint32_t id = replica_leader(r);
    if (r->gone) {
        return (struct partition_leader){0};
    }
    struct partition_leader leader = {.node_id = id, .term = replica_term(r)};
    if (id == 0 && r->leaders.heard.node_id != 0 && r->leaders.heard.term >= replica_term(r)) {
        leader = r->leaders.heard;
    }
    leader.in_sync = r->leaders.in_sync.nodes;
    return leader;
}

void replica_route(const struct replica *r, struct partition_route *ret_route)
{
    const struct broker *b = r->broker;
    *ret_route = (struct partition_route){
        .leader = r->foreign ? bus_partition_leader(b->bus, r->group_id) : known_leader(r),
        .shard = r->shard,
        .replicas = r->placement->replicas,
    };
    if (ret_route->leader.node_id != 0) {
        cluster_ids_add(&ret_route->replicas, ret_route->leader.node_id); /* it may be leaving */
    }
    for (unsigned i = 0; i < ret_route->replicas.n; i++) {
        uint32_t id = ret_route->replicas.at[i];
        if (id == b->self->id || id == ret_route->leader.node_id ||
            transport_connected(b->transport, id)) {
            cluster_ids_add(&ret_route->reachable, id);
        }
    }
    for (unsigned i = 0; i < ret_route->reachable.n; i++) {
        uint32_t id = ret_route->reachable.at[i];
        if (id == ret_route->leader.node_id || cluster_ids_have(&ret_route->leader.in_sync, id)) {
            cluster_ids_add(&ret_route->in_sync, id);
        }
    }
}

/* Without memory it is tried again while the replica is active. */
static void share(struct replica *r)
{
    struct broker *b = r->broker;
    if (b->n_shards == 1 || r->foreign) {
        return;
    }
    struct partition_leader leader = known_leader(r), *shared = &r->leaders.shared;
    if ((leader.node_id != shared->node_id || leader.term != shared->term ||
         memcmp(&leader.in_sync, &shared->in_sync, sizeof(leader.in_sync)) != 0) &&
        bus_set_partition_leader(b->bus, r->group_id, leader) == 0) {
        *shared = leader;
    }
}

void leaders_changed(struct replica *r)
{
    if (replica_leader(r) != 0) {
        r->leaders.heard = (struct partition_leader){0};
    }
    share(r);
}

/* --- Messages --- */

struct outgoing {
    struct broker *broker;
    uint32_t to; /* 0: all peers */
    Weir__Leaders message;
    uint32_t groups[MESSAGE_GROUPS], asked[MESSAGE_GROUPS];
    uint64_t terms[MESSAGE_GROUPS];
    uint32_t in_sync[MESSAGE_GROUPS * (CLUSTER_REPLICAS_MAX + 1)];
};

static void outgoing_init(struct outgoing *out, struct broker *b, uint32_t to)
{
    out->broker = b;
    out->to = to;
    weir__leaders__init(&out->message);
    out->message.groups = out->groups;
    out->message.terms = out->terms;
    out->message.asked = out->asked;
    out->message.in_sync = out->in_sync;
}

static void flush(struct outgoing *out)
{
    struct broker *b = out->broker;
    const struct cluster *c = &b->cluster_view.cluster;
    Weir__Leaders *m = &out->message;
    for (unsigned i = 0; i < c->n_nodes && m->n_groups + m->n_asked > 0; i++) {
        uint32_t id = c->nodes[i].node.id;
        if ((out->to == 0 || out->to == id) && id != b->self->id &&
            transport_connected(b->transport, id)) {
            report_send(b, id, REPORT_LEADERS, &m->base);
        }
    }
    m->n_groups = m->n_terms = m->n_asked = m->n_in_sync = 0;
}

static void announce(struct outgoing *out, const struct replica *r)
{
    const struct cluster_ids *in_sync = &r->leaders.in_sync.nodes;
    for (unsigned i = 0; i < in_sync->n; i++) {
        out->in_sync[out->message.n_in_sync++] = in_sync->at[i];
    }
    out->in_sync[out->message.n_in_sync++] = 0;
    out->groups[out->message.n_groups++] = r->group_id;
    out->terms[out->message.n_terms++] = replica_term(r);
    if (out->message.n_groups == MESSAGE_GROUPS) {
        flush(out);
    }
}

static bool leads(const struct replica *r)
{
    return r != NULL && r->group != NULL && group_is_leader(r->group);
}

/* It leads. The first review of a term always announces. */
static void review(struct outgoing *out, struct replica *r, uint64_t now_ns)
{
    struct group_member members[CLUSTER_NODES_MAX];
    const struct partition *p = group_partition(r->group);
    const struct in_sync_leader leader = {
        .id = r->broker->self->id,
        .term = replica_term(r),
        .commit = partition_commit_index(p),
        .has_records = partition_high_watermark(p).v > 0,
        .members = members,
        .n_members = group_members(r->group, members, CLUSTER_NODES_MAX),
    };
    if (in_sync_review(&r->leaders.in_sync, &leader, now_ns)) {
        announce(out, r);
        share(r);
    }
}

void leaders_announce(struct broker *b)
{
    struct outgoing out;
    outgoing_init(&out, b, 0);
    LIST_FOREACH(it, &b->news)
    {
        struct replica *r = list_entry(it, struct replica, news_link);
        if (leads(r)) {
            review(&out, r, env_now_ns(b->env));
        }
    }
    flush(&out);
}

static bool misses_linked_replica(const struct replica *r)
{
    const struct broker *b = r->broker;
    for (unsigned i = 0; i < r->placement->replicas.n; i++) {
        uint32_t id = r->placement->replicas.at[i];
        if (!cluster_ids_have(&r->leaders.in_sync.nodes, id) &&
            (id == b->self->id || transport_connected(b->transport, id))) {
            return true;
        }
    }
    return false;
}

static bool is_time_to_ask(const struct replica *r, uint64_t now_ns)
{
    uint64_t waited_ns = now_ns - r->leaders.asked_ns;
    if (known_leader(r).node_id == 0 || r->leaders.in_sync.nodes.n == 0) {
        return waited_ns >= ASK_UNKNOWN_NS;
    }
    if (replica_leader(r) == 0 && waited_ns >= ASK_KNOWN_NS) {
        return true;
    }
    return waited_ns >= ASK_LAGGING_NS && !r->topic->hidden && misses_linked_replica(r);
}

void leaders_tick(struct broker *b, uint64_t now_ns)
{
    struct outgoing out;
    outgoing_init(&out, b, 0);
    LIST_FOREACH(it, &b->activity.replicas)
    {
        struct replica *r = list_entry(it, struct replica, active_link);
        if (leads(r)) {
            review(&out, r, now_ns);
        }
        share(r);
        if (leads(r) || !r->topic->served) {
            continue;
        }
        if (known_leader(r).node_id == 0) {
            replica_stir(r);
        }
        if (is_time_to_ask(r, now_ns)) {
            r->leaders.asked_ns = now_ns;
            out.asked[out.message.n_asked++] = r->group_id;
        }
        if (out.message.n_asked == MESSAGE_GROUPS) {
            flush(&out);
        }
    }
    flush(&out);
}

/* The list at *at, which is moved behind it. */
static struct cluster_ids next_in_sync(const Weir__Leaders *m, size_t *at)
{
    struct cluster_ids ids = {0};
    for (; *at < m->n_in_sync && m->in_sync[*at] != 0; ++*at) {
        cluster_ids_add(&ids, m->in_sync[*at]);
    }
    ++*at;
    return ids;
}

static void take_leader(struct replica *r, struct partition_leader leader)
{
    if (replica_leader(r) == 0 && leader.term >= r->leaders.heard.term) {
        r->leaders.heard = leader;
    }
    if (!leads(r) && leader.term >= known_leader(r).term) {
        r->leaders.in_sync.nodes = leader.in_sync;
    }
    share(r);
}

bool leaders_take(struct broker *b, uint32_t peer_id, const void *body, size_t len)
{
    struct outgoing out;
    Weir__Leaders *m = weir__leaders__unpack(NULL, len, body);
    if (m == NULL) {
        return false;
    }
    for (size_t i = 0, at = 0; i < m->n_groups && i < m->n_terms; i++) {
        struct replica *r = broker_replica_of_group(b, m->groups[i]);
        struct partition_leader leader = {peer_id, m->terms[i], next_in_sync(m, &at)};
        if (r == NULL) {
            continue;
        }
        if (m->n_in_sync == 0) { /* a leader of 0.3 does not tell */
            leader.in_sync = r->placement->replicas;
        }
        take_leader(r, leader);
    }
    outgoing_init(&out, b, peer_id);
    for (size_t i = 0; i < m->n_asked; i++) {
        const struct replica *r = broker_replica_of_group(b, m->asked[i]);
        if (leads(r)) {
            announce(&out, r);
        }
    }
    flush(&out);
    weir__leaders__free_unpacked(m, NULL);
    return true;
}

void leaders_link(struct broker *b, uint32_t peer_id, bool up)
{
    for (uint32_t i = 0; i < b->n_replicas; i++) {
        struct replica *r = b->replicas[i];
        r->leaders.asked_ns = 0;
        if (!up && r->leaders.heard.node_id == peer_id) {
            r->leaders.heard = (struct partition_leader){0};
        }
        if (!up) {
            in_sync_drop(&r->leaders.in_sync, peer_id);
            share(r);
        }
    }
}
