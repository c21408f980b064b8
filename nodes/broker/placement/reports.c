/* Requests of front nodes, and of commands that show the homes. */
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "nodes/broker/cluster/levels.h"
#include "nodes/broker/placement/priv.h"
#include "nodes/homes/wire.h"

#define JOINING_MS  400  /* between the reports of a node that waits for its record */
#define CHANGES_TAG 0x0a /* field 1 of HomesReply, with a length */

/* --- Who may join --- */

static bool is_same_address(const struct config_address *a, const struct config_address *b)
{
    return a->port == b->port && (a->port == 0 || strcmp(a->host, b->host) == 0);
}

static bool is_same_record(const struct home_front *a, const struct home_front *b)
{
    for (unsigned i = 0; i < NODE_ADDRESSES; i++) {
        if (!is_same_address(node_address(&a->front.node, i), node_address(&b->front.node, i))) {
            return false;
        }
    }
    return a->front.roles == b->front.roles && a->may_be_home == b->may_be_home &&
           a->rules == b->rules && a->down_ms == b->down_ms &&
           strcmp(a->front.zone, b->front.zone) == 0 &&
           strcmp(a->front.node.public_url, b->front.node.public_url) == 0;
}

static int check_identity(const struct config_node *node, const struct config_node *other,
                          struct error *err)
{
    bool is_same_name = strcmp(node->name, other->name) == 0;
    if (node->id == other->id && !is_same_name) {
        return error_set(err, WEIR_EEXISTS,
                         "id %u is already that of node %s: give this node another id", node->id,
                         other->name);
    }
    if (node->id != other->id && is_same_name) {
        return error_set(err, WEIR_EEXISTS,
                         "node %s exists already, with the id %u: give this node another name",
                         other->name, other->id);
    }
    return 0;
}

static int refuse_twin(const struct config_node *running, struct error *err)
{
    return error_set(err, WEIR_EEXISTS,
                     "node %s is already running at %s: give this node another name and id",
                     running->name, ADDRESS_TEXT(running->http.host, running->http.port));
}

static int refuse_removed(const struct config_node *removed, struct error *err)
{
    return error_set(err, WEIR_EEXISTS,
                     "id %u was that of node %s, which was removed: use a new id", removed->id,
                     removed->name);
}

static int check_against_members(const struct fronts *f, const struct config_node *node,
                                 struct error *err)
{
    const struct cluster_node *by_id = cluster_node(f->cluster, node->id);
    const struct cluster_node *by_name = cluster_node_named(f->cluster, node->name);
    if (by_id != NULL && by_id->state == CLUSTER_REMOVED) {
        return refuse_removed(&by_id->node, err);
    }
    if (by_id != NULL) {
        int rc = check_identity(node, &by_id->node, err);
        return rc == 0 && node->no_log != by_id->node.no_log ? refuse_twin(&by_id->node, err) : rc;
    }
    if (by_name != NULL && by_name->state != CLUSTER_REMOVED) {
        return check_identity(node, &by_name->node, err);
    }
    if (strcmp(node->http.host, "0.0.0.0") == 0 || strcmp(node->http.host, "::") == 0) {
        return error_set(err, WEIR_EINVAL,
                         "other nodes can't reach %s: write this machine's address into its "
                         "cluster.node line, and use listen.http",
                         node->http.host);
    }
    return 0;
}

static bool has_room(const struct home_table *table)
{
    for (uint32_t slot = HOMES_NODES_MAX; table != NULL && slot-- > 0;) {
        if (table->fronts[slot] == NULL || table->fronts[slot]->state == FRONT_REMOVED) {
            return true;
        }
    }
    return table == NULL;
}

static int check_against_table(const struct fronts *f, const struct config_node *node,
                               struct error *err)
{
    const struct home_table *table = f->cluster->homes;
    const struct home_front *known = home_table_front(table, node->id);
    if (known == NULL) {
        const struct home_front *named = home_table_named(table, node->name);
        if (named != NULL) {
            return check_identity(node, &named->front.node, err);
        }
        return has_room(table) ? 0
                               : error_set(err, WEIR_ETOOBIG,
                                           "a cluster has at most %d front nodes", HOMES_NODES_MAX);
    }
    if (known->state == FRONT_REMOVED) {
        return refuse_removed(&known->front.node, err);
    }
    int rc = check_identity(node, &known->front.node, err);
    /* A node may move to another address, once it is silent at the old one. */
    if (rc == 0 && fronts_member(f, node->id) == NULL &&
        !is_same_address(&node->http, &known->front.node.http) &&
        (!f->knows_health || fronts_seen(f, known) != NULL)) {
        return refuse_twin(&known->front.node, err);
    }
    return rc;
}

/* --- Reports --- */

/* The log has the addresses of its members. The zone is the node's host by default. */
static void complete(const struct fronts *f, struct home_front *front)
{
    struct config_node *node = &front->front.node;
    const struct cluster_node *member = fronts_member(f, node->id);
    for (unsigned i = 0; member != NULL && i < NODE_ADDRESSES; i++) {
        if (node_address(&member->node, i)->port != 0) {
            *node_address_at(node, i) = *node_address(&member->node, i);
        }
    }
    front->down_ms = 0;
    if (front->front.zone[0] == '\0') {
        (void)snprintf(front->front.zone, sizeof(front->front.zone), "%.63s", node->http.host);
    }
}

static int add_pending(struct fronts *f, const struct front_pending *next, struct error *err)
{
    const struct config_node *node = &next->front.front.node;
    unsigned at = f->n_pending;
    for (unsigned i = 0; i < f->n_pending; i++) {
        const struct config_node *other = &f->pending[i].front.front.node;
        int rc = check_identity(node, other, err);
        if (rc != 0) {
            return rc;
        }
        at = other->id == node->id ? i : at;
    }
    bool is_member = fronts_member(f, node->id) != NULL;
    if (at < f->n_pending && !is_member &&
        !is_same_address(&node->http, &f->pending[at].front.front.node.http)) {
        return refuse_twin(&f->pending[at].front.front.node, err);
    }
    /* Members always find room: the division waits for them. Others report again. */
    if (at < f->n_pending || at < FRONTS_PENDING_MAX - (is_member ? 0 : CONFIG_NODES_MAX)) {
        f->pending[at] = *next;
        f->n_pending += at == f->n_pending;
    }
    return 0;
}

static void take_ready(struct fronts *f, uint32_t id, const Weir__HomesReady *m)
{
    const struct home_table *table = f->cluster->homes;
    if (m->index >= home_table_size(table)) {
        return;
    }
    const struct home_partition *partition = &table->partitions[m->index];
    struct home_ready *entries = f->readiness[m->index].of;
    struct home_ready *at = NULL;
    for (struct home_ready *it = entries; it < entries + HOME_PLACES_MAX; it++) {
        if (it->id == id || (at == NULL && home_partition_place(partition, it->id) == NULL)) {
            at = it;
        }
    }
    if (at != NULL && (at->id != id || at->epoch != m->epoch || at->duties != m->duties)) {
        *at = (struct home_ready){.id = id, .duties = m->duties, .epoch = m->epoch};
        f->planned_version = 0;
    }
}

/* It gets the table, but no record. A removed node learns from the table that it serves nothing. */
static bool stays_outside(const struct fronts *f, const struct config_node *node)
{
    const struct home_front *known = home_table_front(f->cluster->homes, node->id);
    if (known != NULL && known->state == FRONT_REMOVED) {
        return strcmp(known->front.node.name, node->name) == 0;
    }
    bool needs_adding = !node->no_log || (!fronts_are_divided(f) && fronts_obstacle(f) != NULL);
    return known == NULL && fronts_member(f, node->id) == NULL && needs_adding;
}

static bool is_drained(const struct fronts *f, const struct home_front *front, uint64_t version)
{
    const struct home_table *table = f->cluster->homes;
    const struct front_seen *before = &f->seen[front->slot];
    uint32_t id = front->front.node.id;
    return front->state == FRONT_DRAINING && home_table_places_of(table, id) == 0 &&
           (version == table->version || (before->id == id && before->is_drained));
}

static void note_member(struct fronts *f, const Weir__HomesFront *sender, uint64_t now_ns)
{
    const struct cluster_node *member = fronts_member(f, sender->id);
    if (member != NULL && strcmp(member->node.name, sender->name) == 0) {
        f->members[member - f->cluster->nodes] =
            (struct member_seen){.id = sender->id, .rules = sender->rules, .received_ns = now_ns};
    }
}

uint32_t fronts_member_rules(const struct fronts *f, uint32_t id)
{
    uint64_t now_ns = env_now_ns(f->controller->broker->env);
    for (unsigned i = 0; i < f->cluster->n_nodes; i++) {
        if (f->members[i].id == id && now_ns < f->members[i].received_ns + FRONTS_UP_NS) {
            return f->members[i].rules;
        }
    }
    return 0;
}

static int take_report(struct fronts *f, const Weir__HomesRequest *m, Weir__HomesReply *reply,
                       struct error *err)
{
    struct front_pending next = {.received_ns = env_now_ns(f->controller->broker->env),
                                 .may_divide = m->may_divide != 0,
                                 .usage = home_usage_from_message(m->usage)};
    const struct config_node *node = &next.front.front.node;
    if (home_front_from_message(m->front, &next.front) != 0) {
        return error_set(err, WEIR_EINVAL, "the node's name, zone or addresses are invalid");
    }
    complete(f, &next.front);
    note_member(f, m->front, next.received_ns);
    if (fronts_is_returning(f, &next.front) && check_against_members(f, node, NULL) == 0) {
        reply->report_ms = JOINING_MS;
        reply->is_pending = true;
        return add_pending(f, &next, err);
    }
    if (stays_outside(f, node)) {
        if (node->no_log && !fronts_are_divided(f)) {
            reply->undivided = message_text(fronts_obstacle(f));
        }
        reply->report_ms = FRONTS_REPORT_MS;
        return 0;
    }
    /* No division can come, so nothing about a member is a reason to refuse it. */
    if (!fronts_are_divided(f) && fronts_obstacle(f) != NULL) {
        reply->report_ms = FRONTS_RARE_MS;
        return 0;
    }
    int rc = check_against_members(f, node, err);
    rc = rc == 0 ? check_against_table(f, node, err) : rc;
    if (rc != 0) {
        return rc;
    }
    const struct home_front *known = home_table_front(f->cluster->homes, node->id);
    bool is_member = fronts_member(f, node->id) != NULL;
    if (known != NULL) {
        uint64_t version = m->cluster_id == f->cluster->id ? m->version : 0;
        f->seen[known->slot] = (struct front_seen){.id = node->id,
                                                   .received_ns = next.received_ns,
                                                   .version = version,
                                                   .kept = m->kept,
                                                   .is_drained = is_drained(f, known, version)};
        for (size_t i = 0; i < m->n_ready && version != 0; i++) {
            take_ready(f, node->id, m->ready[i]);
        }
        fronts_take_usage(f, known, m);
        reply->report_ms = FRONTS_REPORT_MS;
    } else {
        reply->report_ms = is_member && !fronts_are_divided(f) ? FRONTS_RARE_MS : JOINING_MS;
        reply->is_pending = !is_member;
    }
    return known != NULL && is_same_record(known, &next.front) ? 0 : add_pending(f, &next, err);
}

/* --- Replies --- */

struct description_memory {
    uint32_t keeping[HOMES_NODES_MAX];
    uint32_t full[HOMES_NODES_MAX];
    uint32_t without_space[HOME_INDEXES_MAX];
    char *too_old[CLUSTER_NODES_MAX];
};

static bool is_held_back(const struct fronts *f, uint32_t id)
{
    return f->cluster->level > 0 && fronts_member(f, id) != NULL &&
           transport_peer_is_held_back(f->controller->broker->transport, id);
}

static void describe(const struct fronts *f, Weir__HomesReply *reply,
                     struct description_memory *memory)
{
    const struct home_table *table = f->cluster->homes;
    reply->too_old = memory->too_old;
    for (unsigned i = 0; i < f->cluster->n_nodes; i++) {
        const struct config_node *member = &f->cluster->nodes[i].node;
        if (fronts_is_too_old(f, member->id) || is_held_back(f, member->id)) {
            reply->too_old[reply->n_too_old++] = message_text(member->name);
        }
    }
    if (!fronts_are_divided(f)) {
        const char *why = fronts_why_undivided(f);
        reply->undivided = message_text(why != NULL ? why : "the division is beginning");
        return;
    }
    reply->full = memory->full;
    reply->n_full = fronts_list_full(f, memory->full);
    reply->without_space = memory->without_space;
    reply->n_without_space = fronts_list_without_space(f, memory->without_space);
    reply->keeping = memory->keeping;
    for (uint32_t slot = 0; slot < table->n_slots; slot++) {
        const struct home_front *front = table->fronts[slot];
        if (front != NULL && front->state == FRONT_DRAINING && fronts_may_keep_media(f, front)) {
            reply->keeping[reply->n_keeping++] = front->front.node.id;
        }
    }
    reply->is_settled = f->planned_version == table->version && f->n_pending == 0 &&
                        f->planned_changes == f->cluster->changes;
    for (uint32_t i = 0; i < home_table_size(table); i++) {
        reply->is_settled = reply->is_settled && !home_partition_moves(&table->partitions[i]);
    }
    for (uint32_t slot = 0; slot < table->n_slots; slot++) {
        const struct home_front *front = table->fronts[slot];
        const struct front_seen *seen = front != NULL ? fronts_seen(f, front) : NULL;
        reply->is_settled = reply->is_settled && (seen == NULL || seen->version == table->version);
    }
}

static const struct bytes *pack_changes(struct fronts *f, uint64_t since)
{
    uint64_t version = home_table_version(f->cluster->homes);
    struct packed_changes *at = &f->cached[since == 0 ? 0 : 1 + since % (FRONTS_CACHED - 1)];
    if (at->packed.len == 0 || bytes_error(&at->packed) != 0 || at->since != since ||
        at->version != version) {
        bytes_reset(&at->packed);
        home_changes_put(f->cluster->homes, f->cluster->id, since, &at->packed);
        at->since = since;
        at->version = version;
    }
    return &at->packed;
}

static void put_changes(struct fronts *f, uint64_t since, struct bytes *out)
{
    const struct bytes *packed = pack_changes(f, since);
    if (bytes_error(packed) != 0) {
        out->error = bytes_error(packed);
        return;
    }
    bytes_put_u8(out, CHANGES_TAG);
    size_t len = packed->len;
    for (; len >= 0x80; len >>= 7) {
        bytes_put_u8(out, (uint8_t)(len | 0x80));
    }
    bytes_put_u8(out, (uint8_t)len);
    bytes_put(out, packed->data, packed->len);
}

/* Before the division, the log alone decides about its members. A wrong report of one only delays
 * the division. */
static bool may_refuse(const struct fronts *f, const Weir__HomesFront *sender)
{
    const struct cluster_node *member = cluster_node(f->cluster, sender->id);
    bool is_member = member != NULL && strcmp(member->node.name, sender->name) == 0;
    return fronts_are_divided(f) || (!is_member && (sender->roles & CONFIG_ROLE_LOG) == 0);
}

void fronts_answer(struct fronts *f, struct conn *c, uint64_t correlation,
                   const Weir__HomesRequest *m)
{
    Weir__ClusterDescription head = WEIR__CLUSTER_DESCRIPTION__INIT;
    Weir__HomesReply reply = WEIR__HOMES_REPLY__INIT;
    struct description_memory memory;
    struct error why = {0};
    if (m->front == NULL) {
        describe(f, &reply, &memory);
    } else if (take_report(f, m, &reply, &why) != 0) {
        if (may_refuse(f, m->front)) {
            broker_conn_reply_error(c, correlation, why.code, why.text, NULL);
            return;
        }
        reply.report_ms = FRONTS_RARE_MS;
    }
    const struct upgrade upgrade = levels_describe_upgrade(f->controller);
    Weir__UpgradeState upgrade_message = upgrade_to_message(&upgrade);
    reply.upgrade = &upgrade_message;
    if (upgrade.phase != UPGRADE_FINALIZED) {
        reply.report_ms = MIN(reply.report_ms, FRONTS_REPORT_MS);
    }
    uint64_t since = m->cluster_id == f->cluster->id ? m->version : 0;
    if (f->knows_health && !reply.is_pending &&
        (since == 0 || m->down_checksum != f->down_checksum)) {
        reply.has_down = true;
        reply.down = f->down;
        reply.n_down = f->n_down;
    }
    struct bytes *out = broker_conn_out(c);
    size_t start = message_begin(out, &head.base);
    if (!reply.is_pending && (since == 0 || since < home_table_version(f->cluster->homes))) {
        put_changes(f, since, out);
    }
    message_pack(out, &reply.base);
    message_end(out, start, BROKER_CLUSTER, correlation, 0);
    broker_conn_wrote(c);
}
