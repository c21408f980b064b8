/* Requests of `weir cluster`. Only the controller answers. It rejects changes that would leave the
 * cluster worse off, and says what to do instead. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/address.h"
#include "base/logging.h"
#include "config/origin.h"
#include "config/records_only.h"
#include "config/shard.h"
#include "nodes/broker/broker_priv.h"
#include "nodes/broker/cluster/levels.h"
#include "nodes/broker/cluster/problems.h"
#include "nodes/broker/placement/fronts.h"

#define ATTACHMENT_BYTES_MAX (64U << 10)

static bool is_controller(struct conn *c, uint64_t correlation)
{
    struct broker *b = c->broker;
    if (b->shard > 0) {
        broker_conn_reply_error(c, correlation, WEIR_EUNAVAILABLE,
                                "the first shard of each node answers for the cluster", NULL);
        return false;
    }
    if (b->cluster_view.meta == NULL) {
        broker_conn_reply_error(c, correlation, WEIR_ENOTFOUND,
                                "this cluster has no topic meta: its nodes are fixed", NULL);
        return false;
    }
    if (!controller_ready(&b->controller) || !b->cluster_view.known) {
        broker_conn_reply_error(c, correlation, WEIR_ENOTLEADER, error_name(WEIR_ENOTLEADER),
                                b->cluster_view.meta);
        return false;
    }
    return true;
}

/* --- Changes --- */

/* With fewer nodes than replicas, a group loses a voter without getting another one. It could then
 * lose its quorum, unless all others are up. */
static int check_others_suffice(const struct controller *k, const struct cluster_node *leaving,
                                bool may_shrink, struct error *err)
{
    const struct cluster *c = &k->broker->cluster_view.cluster;
    const char *name = leaving->node.name;
    uint32_t ids[CLUSTER_NODES_MAX];
    unsigned n = cluster_log_nodes(c, ids), left = 0, usable = 0;
    for (unsigned i = 0; i < n; i++) {
        left += ids[i] != leaving->node.id;
        usable += ids[i] != leaving->node.id && controller_usable(k, ids[i]);
    }
    if (left == n || left >= c->replicas) {
        return 0;
    }
    if (left == 0 || !may_shrink) {
        return error_set(err, WEIR_EINVAL,
                         "without %s there would be %u nodes for %u replicas: add a node first%s",
                         name, left, c->replicas, left > 0 ? ", or use --shrink" : "");
    }
    if (usable < left && !controller_settled(k)) {
        return error_set(err, WEIR_EBUSY, "%s", error_name(WEIR_EBUSY)); /* the command retries */
    }
    if (usable < left) {
        return error_set(err, WEIR_EINVAL,
                         "--shrink: all other nodes must be up, with a working disk");
    }
    return 0;
}

static unsigned members_of(const struct cluster *c)
{
    unsigned n = 0;
    for (unsigned i = 0; i < c->n_nodes; i++) {
        n += c->nodes[i].state != CLUSTER_REMOVED;
    }
    return n;
}

static int take_address(const char *what, const char *text, struct config_address *out,
                        struct error *err)
{
    struct error why = {0};
    int rv = config_address_parse(text, out, &why);
    return rv == 0 ? 0 : error_set(err, WEIR_EINVAL, "%s: %s", what, why.text);
}

/* Each address takes a port for every shard. */
static bool shards_meet(const struct cluster *c, const struct config_address *a,
                        const struct config_address *b)
{
    unsigned apart = a->port > b->port ? a->port - b->port : b->port - a->port;
    return c->shards > 1 && strcmp(a->host, b->host) == 0 && apart % SHARD_PORT_STEP == 0 &&
           apart / SHARD_PORT_STEP < c->shards;
}

static int check_shards(const struct cluster *c, const struct config_node *n,
                        const struct config_node *other, struct error *err)
{
    const struct config_address *mine[] = {&n->peer, &n->broker};
    const struct config_address *theirs[] = {&other->peer, &other->broker};
    for (unsigned i = 0; i < 4; i++) {
        const struct config_address *a = mine[i / 2], *b = theirs[i % 2];
        if (a != b && shards_meet(c, a, b)) {
            return error_set(err, WEIR_EEXISTS,
                             "%s and %s of node %s leave no room for %u shards, %u apart",
                             ADDRESS_TEXT(a->host, a->port), ADDRESS_TEXT(b->host, b->port),
                             other->name, c->shards, SHARD_PORT_STEP);
        }
    }
    if (shard_port(n->peer.port, c->shards - 1) == 0 ||
        shard_port(n->broker.port, c->shards - 1) == 0) {
        return error_set(err, WEIR_EINVAL, "no room above ports %u and %u for %u shards",
                         n->peer.port, n->broker.port, c->shards);
    }
    return 0;
}

static int check_addresses(const struct cluster *c, const struct cluster_node *n, struct error *err)
{
    int rv = check_shards(c, &n->node, &n->node, err);
    for (unsigned i = 0; i < c->n_nodes; i++) {
        const struct config_node *o = &c->nodes[i].node;
        if (o->id == n->node.id || c->nodes[i].state == CLUSTER_REMOVED) {
            continue;
        }
        if (config_address_equals(&o->peer, &n->node.peer)) {
            return error_set(err, WEIR_EEXISTS, "%s is already the peer address of node %s",
                             ADDRESS_TEXT(o->peer.host, o->peer.port), o->name);
        }
        if (config_address_equals(&o->broker, &n->node.broker)) {
            return error_set(err, WEIR_EEXISTS, "%s is already the broker address of node %s",
                             ADDRESS_TEXT(o->broker.host, o->broker.port), o->name);
        }
        if (config_has_tls(c->config) && config_address_equals(&o->internal, &n->node.internal)) {
            return error_set(err, WEIR_EEXISTS, "%s is already the internal address of node %s",
                             ADDRESS_TEXT(o->internal.host, o->internal.port), o->name);
        }
        rv = rv == 0 ? check_shards(c, &n->node, o, err) : rv;
    }
    return rv;
}

#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-"

/* Adds a node, changes the addresses of a known one, or cancels its draining. */
static int plan_add(const struct cluster *c, const Weir__ClusterChange *m,
                    struct cluster_node *ret_node, struct error *err)
{
    const struct cluster_node *by_id = cluster_node(c, m->id);
    const struct cluster_node *by_name = cluster_node_named(c, m->name);
    struct cluster_node n = {.state = CLUSTER_ACTIVE};
    if (m->id == 0 || m->id > 0x80000000u || m->name[0] == '\0' ||
        strlen(m->name) >= sizeof(n.node.name)) {
        return error_set(err, WEIR_EINVAL, "a node needs a name and an id of 1 to 2147483648");
    }
    /* No configuration could have another name, and it becomes the label of a metric. */
    if (by_id == NULL && m->name[strspn(m->name, NAME_CHARACTERS)] != '\0') {
        return error_set(err, WEIR_EINVAL, "a node's name has only letters, digits, _ and -");
    }
    if (by_id != NULL && by_id->state == CLUSTER_REMOVED) {
        return error_set(err, WEIR_EEXISTS,
                         "id %u was that of node %s, which was removed: use a new id", m->id,
                         by_id->node.name);
    }
    if (by_id != NULL && strcmp(by_id->node.name, m->name) != 0) {
        return error_set(err, WEIR_EEXISTS, "id %u is already that of node %s", m->id,
                         by_id->node.name);
    }
    if (by_name != NULL && by_name->state != CLUSTER_REMOVED && by_name->node.id != m->id) {
        return error_set(err, WEIR_EEXISTS, "node %s has the id %u", m->name, by_name->node.id);
    }
    if (by_id == NULL && members_of(c) >= CONFIG_NODES_MAX) {
        return error_set(err, WEIR_ETOOBIG, "a cluster has at most %d nodes", CONFIG_NODES_MAX);
    }
    if (by_id == NULL && c->n_nodes == CLUSTER_NODES_MAX) {
        return error_set(err, WEIR_ETOOBIG, "%d ids have been used up, removed nodes included",
                         CLUSTER_NODES_MAX);
    }
    n.node.id = m->id;
    n.node.no_log = m->no_log != 0;
    (void)snprintf(n.node.name, sizeof(n.node.name), "%s", m->name);
    int rv = 0;
    for (unsigned i = 0; i < NODE_ADDRESSES && rv == 0; i++) {
        const char *name = node_addresses[i].name, *text = message_get_text(&m->base, name);
        if (text[0] != '\0' || node_addresses[i].use == ADDRESS_REQUIRED) {
            rv = take_address(name, text, node_address_at(&n.node, i), err);
        }
    }
    config_default_internal(&n.node);
    rv = rv == 0 ? check_addresses(c, &n, err) : rv;
    if (rv == 0 && by_id != NULL && by_id->node.no_log != n.node.no_log) {
        rv = error_set(err, WEIR_EINVAL, "node %s can't change its log role", m->name);
    }
    *ret_node = n;
    return rv;
}

static int find_node(const struct cluster *c, const char *name, struct cluster_node *ret_node,
                     struct error *err)
{
    const struct cluster_node *n = cluster_node_named(c, name);
    if (n == NULL || n->state == CLUSTER_REMOVED) {
        return error_set(err, WEIR_ENOTFOUND,
                         n == NULL ? "there is no node %.63s" : "node %.63s has been removed",
                         name);
    }
    *ret_node = *n;
    return 0;
}

static int plan_drain(const struct controller *k, const struct cluster *c,
                      const Weir__ClusterChange *m, struct cluster_node *ret_node,
                      struct error *err)
{
    int rv = find_node(c, m->name, ret_node, err);
    if (rv != 0) {
        return rv;
    }
    ret_node->state = CLUSTER_DRAINING;
    return check_others_suffice(k, ret_node, m->shrink != 0, err);
}

/* An ADD without an id keeps the node's addresses. */
static int plan_cancel_drain(const struct cluster *c, const Weir__ClusterChange *m,
                             struct cluster_node *ret_node, struct error *err)
{
    int rv = find_node(c, m->name, ret_node, err);
    if (rv == 0) {
        ret_node->state = CLUSTER_ACTIVE;
    }
    return rv;
}

static int plan_remove(const struct controller *k, const struct cluster *c,
                       const Weir__ClusterChange *m, struct cluster_node *ret_node,
                       struct error *err)
{
    int rv = find_node(c, m->name, ret_node, err);
    if (rv != 0) {
        return rv;
    }
    const char *name = ret_node->node.name;
    uint32_t id = ret_node->node.id;
    bool live = controller_live(k, id);
    rv = check_others_suffice(k, ret_node, m->shrink != 0, err);
    if (rv != 0) {
        return rv;
    }
    if (m->dead && !controller_settled(k)) {
        return error_set(
            err, WEIR_EBUSY,
            "the controller has just started and does not know yet which nodes are up; try again");
    }
    if (m->dead && live) {
        return error_set(err, WEIR_EINVAL, "node %s is alive: drain it, then remove it", name);
    }
    if (!m->dead && !ret_node->node.no_log &&
        (ret_node->state != CLUSTER_DRAINING || !cluster_is_drained(c, id))) {
        return error_set(err, WEIR_EINVAL,
                         live ? "node %s is not drained yet: weir cluster drain %s --wait"
                              : "node %s does not answer and is not drained: if it is gone for "
                                "good, weir cluster remove %s --dead",
                         name, name);
    }
    ret_node->state = CLUSTER_REMOVED;
    return 0;
}

static int plan(const struct broker *b, const Weir__ClusterChange *m, struct cluster_node *ret_node,
                struct error *err)
{
    const struct cluster *c = &b->cluster_view.cluster;
    switch (m->action) {
    case WEIR__CLUSTER_CHANGE__ACTION__ADD:
        return m->id != 0 ? plan_add(c, m, ret_node, err) : plan_cancel_drain(c, m, ret_node, err);
    case WEIR__CLUSTER_CHANGE__ACTION__DRAIN:
        return plan_drain(&b->controller, c, m, ret_node, err);
    case WEIR__CLUSTER_CHANGE__ACTION__REMOVE:
        return plan_remove(&b->controller, c, m, ret_node, err);
    default:
        return error_set(err, WEIR_EINVAL, "unknown cluster change");
    }
}

/* A member's record, or that of a front node that has joined by itself. */
static int plan_record(const struct broker *b, const Weir__ClusterChange *m,
                       struct cluster_node *ret_node, struct cluster_record *ret_record,
                       struct error *err)
{
    const struct fronts *fronts = b->controller.fronts;
    struct home_front front;
    if (fronts_is_own_change(fronts, m)) {
        int rv = fronts_plan_change(fronts, m, &front, err);
        if (rv == 0) {
            *ret_node = (struct cluster_node){front.front.node, (enum cluster_state)front.state};
            cluster_put_front(ret_record, &front);
        }
        return rv;
    }
    int rv = plan(b, m, ret_node, err);
    rv = rv == 0 ? fronts_check_member_change(fronts, m, &ret_node->node, err) : rv;
    if (rv == 0) {
        cluster_put_node(ret_record, ret_node);
    }
    return rv;
}

static void reply_at_once(struct conn *c, uint64_t correlation)
{
    Weir__ClusterChanged reply = WEIR__CLUSTER_CHANGED__INIT;
    broker_conn_reply(c, BROKER_CLUSTER_CHANGED, correlation, &reply.base);
}

static void add_partitions(struct conn *c, uint64_t correlation, uint32_t n)
{
    struct broker *b = c->broker;
    const struct controller_reply reply = {.conn = c, .correlation = correlation};
    struct error why = {0};
    int rv = fronts_add_partitions(b->controller.fronts, n, &reply, &why);
    if (rv == FRONTS_UNCHANGED) {
        reply_at_once(c, correlation);
    } else if (rv != 0) {
        broker_conn_reply_error(c, correlation, rv, why.text, b->cluster_view.meta);
    }
}

static void finalize(struct conn *c, uint64_t correlation, enum release_id release)
{
    const struct controller_reply reply = {.conn = c, .correlation = correlation};
    struct error why = {0};
    int rv = levels_finalize(&c->broker->controller, release, &reply, &why);
    if (rv == LEVELS_UNCHANGED) {
        reply_at_once(c, correlation);
    } else if (rv != 0) {
        broker_conn_reply_error(c, correlation, rv, why.text, c->broker->cluster_view.meta);
    }
}

int broker_handle_cluster_change(struct conn *c, const struct frame *frame,
                                 const ProtobufCMessage *head, struct error *err)
{
    const Weir__ClusterChange *m = (const Weir__ClusterChange *)head;
    struct broker *b = c->broker;
    struct cluster_node node = {0};
    struct error why = {0};
    (void)err;
    if (!is_controller(c, frame->correlation)) {
        return 0;
    }
    if (m->action == WEIR__CLUSTER_CHANGE__ACTION__BALANCE) {
        controller_balance_now(&b->controller);
        reply_at_once(c, frame->correlation);
        return 0;
    }
    if (m->action == WEIR__CLUSTER_CHANGE__ACTION__PARTITIONS) {
        add_partitions(c, frame->correlation, m->partitions);
        return 0;
    }
    if (m->action == WEIR__CLUSTER_CHANGE__ACTION__FINALIZE) {
        finalize(c, frame->correlation, RELEASE_0_5);
        return 0;
    }
    if (m->action == WEIR__CLUSTER_CHANGE__ACTION__FINALIZE_0_6) {
        finalize(c, frame->correlation, RELEASE_0_6);
        return 0;
    }
    int rv = plan_record(b, m, &node, &b->controller.record, &why);
    if (rv == 0) {
        struct controller_reply reply = {.conn = c, .correlation = frame->correlation};
        rv = controller_write(&b->controller, &b->controller.record, &reply);
        (void)error_set(&why, rv, "%s", error_name(rv));
    }
    if (rv != 0) {
        broker_conn_reply_error(c, frame->correlation, rv, why.text, b->cluster_view.meta);
    } else {
        log_info("cluster_change", "node=%s id=%u state=%d by=\"%s\"", node.node.name, node.node.id,
                 (int)node.state, c->name);
    }
    return 0;
}

/* --- Description --- */

static void fill_counts(const struct broker *b, Weir__ClusterNode *m)
{
    const struct cluster *c = &b->cluster_view.cluster;
    for (uint32_t i = 0; i < b->n_replicas; i++) {
        bool meta = b->replicas[i] == b->cluster_view.meta;
        const struct part_seen *p = controller_part(&b->controller, i);
        m->leading += p->leader == m->id;
        m->placed += !meta && cluster_ids_have(&c->placements[i].replicas, m->id);
        m->leaving += !meta && cluster_ids_have(&c->placements[i].leaving, m->id);
        for (unsigned k = 0; k < p->n_members; k++) {
            m->meta_voter |= meta && p->members[k].id == m->id && p->members[k].voter;
            m->member += p->members[k].id == m->id;
        }
    }
}

struct description_memory {
    Weir__ClusterNode nodes[CLUSTER_NODES_MAX], *list[CLUSTER_NODES_MAX];
};

static void describe(struct conn *c, uint64_t correlation, struct description_memory *memory)
{
    struct broker *b = c->broker;
    const struct cluster *cluster = &b->cluster_view.cluster;
    Weir__ClusterDescription m = WEIR__CLUSTER_DESCRIPTION__INIT;
    uint32_t index, target;
    for (unsigned i = 0; i < cluster->n_nodes; i++) {
        const struct cluster_node *n = &cluster->nodes[i];
        Weir__ClusterNode *out = &memory->nodes[i];
        weir__cluster_node__init(out);
        out->id = n->node.id;
        out->name = (char *)(uintptr_t)n->node.name;
        out->state = n->state;
        out->no_log = n->node.no_log;
        out->live = controller_live(&b->controller, n->node.id);
        out->linked = n->node.id == b->self->id || transport_connected(b->transport, n->node.id);
        out->n_behind = controller_behind(&b->controller, n->node.id);
        fill_counts(b, out);
        memory->list[i] = out;
    }
    for (uint32_t i = 0; i < b->n_replicas; i++) {
        bool meta = b->replicas[i] == b->cluster_view.meta;
        const struct topic *topic = b->replicas[i]->topic;
        if (!topic->served && topic->line != NULL && topic->line->implicit &&
            config_is_site_topic(topic->name)) {
            continue; /* the cluster was made without it */
        }
        /* This topic begins when the last node is upgraded; the upgrade must not wait for it. */
        if (controller_part(&b->controller, i)->term == 0 && b->replicas[i]->topic->own &&
            config_is_late_topic(b->replicas[i]->topic->name)) {
            continue;
        }
        m.misplaced += !meta && !controller_part_is_placed(&b->controller, i);
        m.leaderless += controller_part(&b->controller, i)->leader == 0;
    }
    m.cluster_id = cluster->id;
    m.controller = b->self->id;
    m.replicas = cluster->replicas;
    m.partitions = cluster->n_placements;
    m.moving = placement_moving(cluster);
    m.leaders_uneven = controller_next_lead(&b->controller, &index, &target);
    m.replicas_uneven = controller_replicas_uneven(&b->controller);
    m.nodes = memory->list;
    m.n_nodes = cluster->n_nodes;
    m.complete = true;
    m.settled = controller_settled(&b->controller);
    broker_conn_reply(c, BROKER_CLUSTER, correlation, &m.base);
}

static int handle_attachment(struct conn *c, const struct frame *frame, struct error *err)
{
    Weir__HomesRequest *m = NULL;
    if (frame->attachment_len <= ATTACHMENT_BYTES_MAX) {
        m = weir__homes_request__unpack(NULL, frame->attachment_len, frame->attachment);
    }
    if (m == NULL) {
        return error_set(err, WEIR_EPROTO, "malformed HomesRequest of %u bytes",
                         frame->attachment_len);
    }
    if (m->own_problems != NULL || m->wants_problems) {
        broker_problems_answer(c, frame->correlation, m);
    } else if (is_controller(c, frame->correlation)) {
        fronts_answer(c->broker->controller.fronts, c, frame->correlation, m);
    }
    weir__homes_request__free_unpacked(m, NULL);
    return 0;
}

int broker_handle_cluster_describe(struct conn *c, const struct frame *frame,
                                   const ProtobufCMessage *head, struct error *err)
{
    (void)head;
    if (frame->attachment_len > 0) {
        return handle_attachment(c, frame, err);
    }
    if (!is_controller(c, frame->correlation)) {
        return 0;
    }
    struct description_memory *memory = calloc(1, sizeof(*memory));
    if (memory == NULL) {
        return error_set(err, WEIR_ENOMEM, "out of memory");
    }
    describe(c, frame->correlation, memory);
    free(memory);
    return 0;
}
