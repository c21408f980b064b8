#include "nodes/broker/topics/leaders.h"

#include "nodes/broker/broker_priv.h"

#define MESSAGE_GROUPS 1024
#define ASK_UNKNOWN_NS 200000000ULL
#define ASK_KNOWN_NS   10000000000ULL

/* --- What this shard knows --- */

static struct partition_leader known_leader(const struct replica *r)
{
    uint32_t id = replica_leader(r);
    if (r->gone) {
        return (struct partition_leader){0};
    }
    if (id == 0 && r->leaders.heard.node_id != 0 && r->leaders.heard.term >= replica_term(r)) {
        return r->leaders.heard;
    }
    return (struct partition_leader){.node_id = id, .term = replica_term(r)};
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
}

/* Without memory it is tried again while the replica is active. */
static void share(struct replica *r)
{
    struct broker *b = r->broker;
    if (b->n_shards == 1 || r->foreign) {
        return;
    }
    struct partition_leader leader = known_leader(r), *shared = &r->leaders.shared;
    if ((leader.node_id != shared->node_id || leader.term != shared->term) &&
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
};

static void outgoing_init(struct outgoing *out, struct broker *b, uint32_t to)
{
    out->broker = b;
    out->to = to;
    weir__leaders__init(&out->message);
    out->message.groups = out->groups;
    out->message.terms = out->terms;
    out->message.asked = out->asked;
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
    m->n_groups = m->n_terms = m->n_asked = 0;
}

static void announce(struct outgoing *out, const struct replica *r)
{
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

void leaders_announce(struct broker *b)
{
    struct outgoing out;
    uint32_t ids[CLUSTER_NODES_MAX];
    unsigned n_nodes = cluster_log_nodes(&b->cluster_view.cluster, ids);
    outgoing_init(&out, b, 0);
    LIST_FOREACH(it, &b->news)
    {
        const struct replica *r = list_entry(it, struct replica, news_link);
        if (leads(r) && r->placement->replicas.n < n_nodes) {
            announce(&out, r);
        }
    }
    flush(&out);
}

static bool is_time_to_ask(const struct replica *r, uint64_t now_ns)
{
    uint64_t every_ns = known_leader(r).node_id == 0 ? ASK_UNKNOWN_NS : ASK_KNOWN_NS;
    return now_ns >= r->leaders.asked_ns + every_ns;
}

void leaders_tick(struct broker *b, uint64_t now_ns)
{
    struct outgoing out;
    outgoing_init(&out, b, 0);
    LIST_FOREACH(it, &b->activity.replicas)
    {
        struct replica *r = list_entry(it, struct replica, active_link);
        share(r);
        if (replica_leader(r) != 0 || !r->topic->served) {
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

bool leaders_take(struct broker *b, uint32_t peer_id, const void *body, size_t len)
{
    struct outgoing out;
    Weir__Leaders *m = weir__leaders__unpack(NULL, len, body);
    if (m == NULL) {
        return false;
    }
    for (size_t i = 0; i < m->n_groups && i < m->n_terms; i++) {
        struct replica *r = broker_replica_of_group(b, m->groups[i]);
        if (r != NULL && replica_leader(r) == 0 && m->terms[i] >= r->leaders.heard.term) {
            r->leaders.heard = (struct partition_leader){.node_id = peer_id, .term = m->terms[i]};
            share(r);
        }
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
            share(r);
        }
    }
}
