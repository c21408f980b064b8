/* The table of requests, and the requests that only read. */
#include <stdlib.h>
#include <sys/param.h>

#include "nodes/broker/access/native.h"
#include "nodes/broker/broker_priv.h"
#include "nodes/broker/scrub.h"

#define STATUS_CREATED_MAX 512 /* replicas of created topics in one reply */

static int handle_ping(struct conn *c, const struct frame *frame, const ProtobufCMessage *head,
                       struct error *err)
{
    Weir__BrokerPing m = WEIR__BROKER_PING__INIT;
    (void)head;
    (void)err;
    broker_conn_reply(c, BROKER_PONG, frame->correlation, &m.base);
    return 0;
}

/* --- Status --- */

/* The cluster gets such a topic when its last node is upgraded. */
static bool is_yet_to_come(const struct broker *b, const struct topic *topic)
{
    const struct cluster *cluster = &b->cluster_view.cluster;
    return topic->own && config_is_late_topic(topic->name) && cluster->id != 0 &&
           cluster_topic(cluster, topic->name) == NULL;
}

static size_t fill_peers(const struct broker *b, const struct replica *r, bool of_leader,
                         Weir__BrokerPeerStatus *peers, Weir__BrokerPeerStatus **list)
{
    const struct cluster *cluster = &b->cluster_view.cluster;
    size_t n = 0;
    for (unsigned i = 0; i < cluster->n_nodes && n < CONFIG_NODES_MAX; i++) {
        const struct cluster_node *node = &cluster->nodes[i];
        uint32_t id = node->node.id;
        if (id == b->self->id || node->node.no_log || node->state == CLUSTER_REMOVED ||
            (of_leader && r != b->cluster_view.meta &&
             !cluster_ids_have(&r->placement->replicas, id))) {
            continue;
        }
        weir__broker_peer_status__init(&peers[n]);
        peers[n].id = id;
        peers[n].connected = transport_connected(b->transport, id);
        peers[n].match_index = of_leader ? group_match_index(r->group, id).v : 0;
        list[n] = &peers[n];
        n++;
    }
    return n;
}

static void fill_replica(Weir__BrokerReplicaStatus *m, const struct replica *r)
{
    weir__broker_replica_status__init(m);
    m->topic = message_text(r->topic->name);
    m->partition = r->partition;
    m->failed = message_text(r->failed);
    m->failed_code = r->failed_code;
    m->absent = !r->wanted;
    if (r->group == NULL) {
        return;
    }
    const struct partition *p = group_partition(r->group);
    m->term = group_term(r->group).v;
    m->leader_id = group_leader(r->group);
    m->leading = group_is_leader(r->group);
    m->first_index = partition_first_index(p).v;
    m->last_index = partition_last_index(p).v;
    m->durable_index = partition_durable_index(p).v;
    m->commit_index = partition_commit_index(p).v;
    m->start_offset = partition_start_offset(p).v;
    m->high_watermark = partition_high_watermark(p).v;
    m->end_offset = partition_end_offset(p).v;
    struct partition_compaction compaction;
    partition_compaction(p, &compaction);
    m->compacted_offset = compaction.upto.v;
    m->tombstones_ms = compaction.tombstones_ms;
    m->compacting = compaction.running;
    m->size_bytes = partition_size_bytes(p);
}

struct status_memory {
    Weir__BrokerReplicaStatus replica;
    char damage[ERROR_TEXT_MAX];
    Weir__BrokerPeerStatus peers[CONFIG_NODES_MAX], *peer_list[CONFIG_NODES_MAX];
};

struct status_page {
    struct status_memory *memory;
    Weir__BrokerReplicaStatus **list;
    size_t n;
};

static void add_replica(struct status_page *page, const struct replica *r)
{
    struct status_memory *s = &page->memory[page->n];
    fill_replica(&s->replica, r);
    if (r->group != NULL && group_damage(r->group, s->damage, sizeof(s->damage)) > 0) {
        s->replica.damage = s->damage;
    }
    if (s->replica.leading) {
        s->replica.peers = s->peer_list;
        s->replica.n_peers = fill_peers(r->broker, r, true, s->peers, s->peer_list);
    }
    page->list[page->n++] = &s->replica;
}

static bool has_trouble(const struct replica *r)
{
    char text[ERROR_TEXT_MAX];
    return r->failed[0] != '\0' ||
           (r->group != NULL && group_damage(r->group, text, sizeof(text)) > 0);
}

/* Pages follow the slots, which a deletion does not shift. Returns where the next one starts. */
static uint64_t add_created(struct status_page *page, const struct broker *b,
                            const Weir__BrokerStatusRequest *request)
{
    size_t n_max = page->n + STATUS_CREATED_MAX;
    for (uint32_t slot = 0; b->topics.created != NULL && slot < CREATED_SLOTS; slot++) {
        const struct topic *t = b->topics.created[slot];
        for (uint32_t i = 0; t != NULL && i < t->partitions; i++) {
            const struct replica *r = t->replicas[i];
            uint64_t position = (uint64_t)slot * TOPIC_PARTITIONS_MAX + i;
            if (r->foreign || position < request->from || !(request->all || has_trouble(r))) {
                continue;
            }
            if (page->n == n_max) {
                return request->all ? position : 0;
            }
            add_replica(page, r);
        }
    }
    return 0;
}

static void send_status(struct conn *c, uint64_t correlation,
                        const Weir__BrokerStatusRequest *request, struct status_page *page)
{
    struct broker *b = c->broker;
    Weir__BrokerStatus m = WEIR__BROKER_STATUS__INIT;
    Weir__BrokerPeerStatus peers[CONFIG_NODES_MAX], *peer_list[CONFIG_NODES_MAX];
    uint64_t free_bytes = 0;
    (void)env_dir_free_bytes(b->env, b->config->data_dir, &free_bytes, NULL);
    for (uint32_t i = 0; request->from == 0 && i < b->cluster_view.cluster.n_configured; i++) {
        if (!b->replicas[i]->foreign && !is_yet_to_come(b, b->replicas[i]->topic)) {
            add_replica(page, b->replicas[i]);
        }
    }
    m.next = add_created(page, b, request);
    m.node_id = b->self->id;
    m.node_name = message_text(b->self->name);
    m.roles = b->config->roles;
    m.uptime_ms = (env_now_ns(b->env) - b->started_ns) / 1000000u;
    m.disk_free_bytes = free_bytes;
    m.produced_bytes = (uint64_t)b->metrics.bytes->value;
    m.fetched_bytes = (uint64_t)b->metrics.fetched_bytes->value;
    m.connections = b->n_conns;
    m.cluster_id = b->cluster_view.cluster_id;
    m.time_ms = env_wall_ms(b->env);
    m.clock_known =
        cluster_clock_skew(&b->clocks.cluster, 0, m.time_ms, env_now_ns(b->env), &m.clock_skew_ms);
    m.replicas = page->list;
    m.n_replicas = page->n;
    m.peers = peer_list;
    m.n_peers = fill_peers(b, NULL, false, peers, peer_list);
    broker_conn_reply(c, BROKER_STATUS, correlation, &m.base);
}

static int handle_status(struct conn *c, const struct frame *frame, const ProtobufCMessage *head,
                         struct error *err)
{
    const struct broker *b = c->broker;
    uint32_t n = MIN(b->n_replicas, b->cluster_view.cluster.n_configured + STATUS_CREATED_MAX);
    struct status_page page = {.memory = calloc(n, sizeof(*page.memory)),
                               .list = calloc(n, sizeof(Weir__BrokerReplicaStatus *))};
    int rv = 0;
    if (page.memory != NULL && page.list != NULL) {
        send_status(c, frame->correlation, (const Weir__BrokerStatusRequest *)head, &page);
    } else {
        rv = error_set(err, WEIR_ENOMEM, "out of memory");
    }
    free(page.memory);
    free(page.list);
    return rv;
}

/* --- The table --- */

static const struct {
    int (*handle)(struct conn *c, const struct frame *frame, const ProtobufCMessage *head,
                  struct error *err);
} requests[MESSAGE_TYPES] = {
    [BROKER_METADATA_REQUEST] = {broker_handle_metadata},
    [BROKER_PRODUCE] = {broker_handle_produce},
    [BROKER_FETCH] = {broker_handle_fetch},
    [BROKER_OFFSETS_REQUEST] = {broker_handle_offsets},
    [BROKER_TRIM] = {broker_handle_trim},
    [BROKER_STATUS_REQUEST] = {handle_status},
    [BROKER_HASH_REQUEST] = {broker_handle_hash},
    [BROKER_PING] = {handle_ping},
    [BROKER_INIT_PRODUCER] = {broker_handle_init_producer},
    [BROKER_END_TRANSACTION] = {broker_handle_end_transaction},
    [BROKER_GROUP_POLL] = {broker_handle_group_poll},
    [BROKER_GROUP_LEAVE] = {broker_handle_group_leave},
    [BROKER_GROUP_COMMIT] = {broker_handle_group_commit},
    [BROKER_GROUP_OFFSETS_REQUEST] = {broker_handle_group_offsets},
    [BROKER_GROUP_DESCRIBE_REQUEST] = {broker_handle_group_describe},
    [BROKER_CLUSTER_CHANGE] = {broker_handle_cluster_change},
    [BROKER_SCRUB_REQUEST] = {broker_handle_scrub},
    [BROKER_CLUSTER_DESCRIBE] = {broker_handle_cluster_describe},
    [BROKER_TOPIC_CHANGE] = {broker_handle_topic_change},
    [BROKER_TOPIC_DESCRIBE] = {broker_handle_topic_describe},
    [BROKER_DELETE_RECORDS] = {broker_handle_delete_records},
    [BROKER_ACCESS_CHANGE] = {broker_handle_access_change},
    [BROKER_ACCESS_DESCRIBE] = {broker_handle_access_describe},
};

int broker_dispatch(struct conn *c, const struct frame *frame, struct error *err)
{
    ProtobufCMessage *head = NULL;
    if (frame->type >= MESSAGE_TYPES || requests[frame->type].handle == NULL) {
        return error_set(err, WEIR_EPROTO, "message type %u (%s) is not a request", frame->type,
                         message_name(frame->type));
    }
    if (frame->head_len > BROKER_REQUEST_HEAD_MAX) {
        return error_set(err, WEIR_ETOOBIG, "request %s with a head of %u bytes, limit %u",
                         message_name(frame->type), frame->head_len, BROKER_REQUEST_HEAD_MAX);
    }
    int rv = message_unpack(frame, &head, err);
    if (rv != 0) {
        return rv;
    }
    if (access_check_request(c, frame->type, head, err) == 0) {
        rv = requests[frame->type].handle(c, frame, head, err);
    } else {
        broker_conn_reply_error(c, frame->correlation, err->code, err->text, NULL);
    }
    message_free(head);
    return rv;
}
