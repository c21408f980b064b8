/* The table of requests, and the requests that only read. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/address.h"
#include "nodes/broker/broker_priv.h"
#include "nodes/broker/scrub.h"

#define LEADERS_PER_NEWS 256 /* in one BROKER_LEADERS */
/* With more connections, pushed metadata has only the partitions whose replicas have changed. */
#define WHOLE_PUSH_CONNS_MAX 32

/* protobuf-c's structs want char *; what is packed is only read. */
static char *text(const char *s)
{
    return (char *)(uintptr_t)s;
}

static int handle_ping(struct conn *c, const struct frame *frame, const ProtobufCMessage *head,
                       struct error *err)
{
    Weir__BrokerPing m = WEIR__BROKER_PING__INIT;
    (void)head;
    (void)err;
    broker_conn_reply(c, BROKER_PONG, frame->correlation, &m.base);
    return 0;
}

/* --- Metadata --- */

static void fill_leader(Weir__BrokerLeader *m, const struct replica *r)
{
    weir__broker_leader__init(m);
    m->topic = text(r->topic->name);
    m->partition = r->partition;
    m->leader_id = replica_leader(r);
    m->term = replica_term(r);
}

/* Empty for `meta`: every log node has a replica. */
static void fill_replicas(Weir__BrokerLeader *m, const struct replica *r)
{
    m->replicas = (uint32_t *)(uintptr_t)r->placement->replicas.at;
    m->n_replicas = r == r->broker->cluster_view.meta ? 0 : r->placement->replicas.n;
}

struct node_memory {
    Weir__BrokerNode node;
    char http[ADDRESS_TEXT_MAX], rtmp[ADDRESS_TEXT_MAX], internal[ADDRESS_TEXT_MAX];
};

/* False: the node was removed, or has no address. */
static bool fill_node(struct node_memory *m, const struct cluster_node *n,
                      const struct config_node *at)
{
    if (at == NULL) {
        return false;
    }
    weir__broker_node__init(&m->node);
    (void)address_write(m->http, at->http.host, at->http.port);
    (void)address_write(m->rtmp, at->rtmp.host, at->rtmp.port);
    m->node.id = n->node.id;
    m->node.name = text(n->node.name);
    m->node.host = text(at->broker.host);
    m->node.port = at->broker.port;
    m->node.http = m->http;
    m->node.rtmp = m->rtmp;
    if (at->internal.port != 0) {
        (void)address_write(m->internal, at->internal.host, at->internal.port);
        m->node.internal = m->internal;
    }
    m->node.no_log = n->node.no_log;
    m->node.state = n->state;
    return n->state != CLUSTER_REMOVED;
}

/* The cluster gets such a topic when its last node is upgraded. */
static bool is_yet_to_come(const struct broker *b, const struct topic *topic)
{
    const struct cluster *cluster = &b->cluster_view.cluster;
    return config_is_late_topic(topic->name) && cluster->id != 0 &&
           cluster_topic(cluster, topic->name) == NULL;
}

static bool is_placement_pushed(const struct replica *r)
{
    return cluster_ids_equal(&r->pushed, &r->placement->replicas);
}

/* `leaders` and `list` have room for all replicas. */
struct metadata_request {
    struct conn *to; /* NULL: all that watch */
    uint64_t correlation;
    bool only_changes;
    Weir__BrokerLeader *leaders, **list;
};

static void deliver_metadata(struct broker *b, const struct metadata_request *request,
                             const Weir__BrokerMetadata *m)
{
    if (request->to != NULL) {
        broker_conn_reply(request->to, BROKER_METADATA, request->correlation, &m->base);
        return;
    }
    LIST_FOREACH_SAFE(it, nx, &b->conns)
    {
        struct conn *c = list_entry(it, struct conn, link);
        if (c->watching) {
            broker_conn_reply(c, BROKER_METADATA, 0, &m->base);
        }
    }
}

static void send_metadata(struct broker *b, const struct metadata_request *request)
{
    Weir__BrokerMetadata m = WEIR__BROKER_METADATA__INIT;
    const struct cluster *cluster = &b->cluster_view.cluster;
    struct node_memory nodes[CLUSTER_NODES_MAX];
    Weir__BrokerNode *node_list[CLUSTER_NODES_MAX];
    Weir__BrokerTopic topics[CONFIG_TOPICS_MAX], *topic_list[CONFIG_TOPICS_MAX];
    for (unsigned i = 0; i < cluster->n_nodes; i++) {
        const struct cluster_node *n = &cluster->nodes[i];
        if (fill_node(&nodes[m.n_nodes], n, own_line_addresses(b, n))) {
            node_list[m.n_nodes] = &nodes[m.n_nodes].node;
            m.n_nodes++;
        }
    }
    for (uint32_t i = 0; i < b->config->n_topics; i++) {
        const struct topic *t = b->topics.configured[i];
        if (t->served) {
            weir__broker_topic__init(&topics[m.n_topics]);
            topics[m.n_topics].name = text(t->name);
            topics[m.n_topics].partitions = t->partitions;
            topic_list[m.n_topics] = &topics[m.n_topics];
            m.n_topics++;
        }
    }
    for (uint32_t i = 0; i < cluster->n_configured; i++) {
        const struct replica *r = b->replicas[i];
        if (!r->foreign && !(request->only_changes && is_placement_pushed(r))) {
            fill_leader(&request->leaders[i], r);
            fill_replicas(&request->leaders[i], r);
            request->list[m.n_leaders++] = &request->leaders[i];
        }
    }
    m.nodes = node_list;
    m.meta_offset = cluster->next;
    m.topics = topic_list;
    m.leaders = request->list;
    m.shards = b->n_shards;
    deliver_metadata(b, request, &m);
}

static int metadata(struct broker *b, struct metadata_request request)
{
    request.leaders = calloc(b->n_replicas, sizeof(*request.leaders));
    request.list = calloc(b->n_replicas, sizeof(Weir__BrokerLeader *));
    int rv = request.leaders != NULL && request.list != NULL ? 0 : WEIR_ENOMEM;
    if (rv == 0) {
        send_metadata(b, &request);
    }
    free(request.leaders);
    free(request.list);
    return rv;
}

static int handle_metadata(struct conn *c, const struct frame *frame, const ProtobufCMessage *head,
                           struct error *err)
{
    const Weir__BrokerMetadataRequest *m = (const Weir__BrokerMetadataRequest *)head;
    c->watching |= m->watch;
    int rv =
        metadata(c->broker, (struct metadata_request){.to = c, .correlation = frame->correlation});
    return rv == 0 ? 0 : error_set(err, rv, "out of memory");
}

/* Clients keep the partitions that a push omits. With a new topic, they need all of its leaders. */
static void on_send_metadata(struct env_defer *defer)
{
    struct broker *b = defer->data;
    const struct cluster *cluster = &b->cluster_view.cluster;
    bool only_changes = b->n_conns > WHOLE_PUSH_CONNS_MAX && cluster->n_topics == b->pushed_topics;
    if (metadata(b, (struct metadata_request){.only_changes = only_changes}) != 0) {
        env_defer(b->env, &b->send_metadata, on_send_metadata);
        return;
    }
    b->pushed_topics = cluster->n_topics;
    for (uint32_t i = 0; i < b->n_replicas; i++) {
        b->replicas[i]->pushed = b->replicas[i]->placement->replicas;
    }
}

void broker_send_metadata(struct broker *b)
{
    b->send_metadata.data = b;
    env_defer(b->env, &b->send_metadata, on_send_metadata);
}

static void send_leaders(struct broker *b, Weir__BrokerLeader **list, size_t n)
{
    Weir__BrokerLeaders m = WEIR__BROKER_LEADERS__INIT;
    m.leaders = list;
    m.n_leaders = n;
    LIST_FOREACH(it, &b->conns)
    {
        struct conn *c = list_entry(it, struct conn, link);
        if (c->watching) {
            broker_conn_reply(c, BROKER_LEADERS, 0, &m.base);
        }
    }
}

void broker_notify_leaders(struct env_defer *defer)
{
    struct broker *b = defer->data;
    Weir__BrokerLeader leaders[LEADERS_PER_NEWS], *list[LEADERS_PER_NEWS];
    size_t n = 0;
    leaders_announce(b);
    for (struct list *el = list_pop(&b->news); el != NULL; el = list_pop(&b->news)) {
        fill_leader(&leaders[n], list_entry(el, struct replica, news_link));
        list[n] = &leaders[n];
        if (++n == LEADERS_PER_NEWS || list_empty(&b->news)) {
            send_leaders(b, list, n);
            n = 0;
        }
    }
}

/* --- Status --- */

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
    m->topic = text(r->topic->name);
    m->partition = r->partition;
    m->failed = text(r->failed);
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

static void send_status(struct conn *c, uint64_t correlation, struct status_memory *memory,
                        Weir__BrokerReplicaStatus **list)
{
    struct broker *b = c->broker;
    Weir__BrokerStatus m = WEIR__BROKER_STATUS__INIT;
    Weir__BrokerPeerStatus peers[CONFIG_NODES_MAX], *peer_list[CONFIG_NODES_MAX];
    uint64_t free_bytes = 0;
    (void)env_dir_free_bytes(b->env, b->config->data_dir, &free_bytes, NULL);
    for (uint32_t i = 0; i < b->n_replicas; i++) {
        struct status_memory *s = &memory[i];
        if (b->replicas[i]->foreign || is_yet_to_come(b, b->replicas[i]->topic)) {
            continue;
        }
        fill_replica(&s->replica, b->replicas[i]);
        if (b->replicas[i]->group != NULL &&
            group_damage(b->replicas[i]->group, s->damage, sizeof(s->damage)) > 0) {
            s->replica.damage = s->damage;
        }
        if (s->replica.leading) {
            s->replica.peers = s->peer_list;
            s->replica.n_peers = fill_peers(b, b->replicas[i], true, s->peers, s->peer_list);
        }
        list[m.n_replicas++] = &s->replica;
    }
    m.node_id = b->self->id;
    m.node_name = text(b->self->name);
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
    m.replicas = list;
    m.peers = peer_list;
    m.n_peers = fill_peers(b, NULL, false, peers, peer_list);
    broker_conn_reply(c, BROKER_STATUS, correlation, &m.base);
}

static int handle_status(struct conn *c, const struct frame *frame, const ProtobufCMessage *head,
                         struct error *err)
{
    uint32_t n = c->broker->n_replicas;
    struct status_memory *memory = calloc(n, sizeof(*memory));
    Weir__BrokerReplicaStatus **list = calloc(n, sizeof(Weir__BrokerReplicaStatus *));
    int rv = 0;
    (void)head;
    if (memory != NULL && list != NULL) {
        send_status(c, frame->correlation, memory, list);
    } else {
        rv = error_set(err, WEIR_ENOMEM, "out of memory");
    }
    free(memory);
    free(list);
    return rv;
}

/* --- Hash --- */

static int handle_hash(struct conn *c, const struct frame *frame, const ProtobufCMessage *head,
                       struct error *err)
{
    const Weir__BrokerHashRequest *m = (const Weir__BrokerHashRequest *)head;
    const struct replica *r = broker_replica(c->broker, m->topic, m->partition);
    Weir__BrokerHash reply = WEIR__BROKER_HASH__INIT;
    uint8_t hash[PARTITION_HASH_SIZE];
    struct log_index last = LOG_INDEX(0);
    struct error why = {0};
    (void)err;
    if (r == NULL || r->group == NULL) {
        broker_conn_reply_error(c, frame->correlation,
                                r == NULL ? WEIR_ENOTFOUND : WEIR_EUNAVAILABLE,
                                r == NULL ? "no such topic or partition" : replica_trouble(r), r);
        return 0;
    }
    uint32_t bytes_max =
        m->bytes_max < BROKER_HASH_BYTES_MAX ? m->bytes_max : BROKER_HASH_BYTES_MAX;
    int rv = partition_hash(group_partition(r->group), LOG_INDEX(m->first_index),
                            LOG_INDEX(m->last_index), bytes_max, hash, &last, &why);
    if (rv != 0) {
        broker_conn_reply_error(c, frame->correlation, rv, why.text, r);
        return 0;
    }
    reply.hash = (ProtobufCBinaryData){.len = sizeof(hash), .data = hash};
    reply.last_index = last.v;
    struct partition_compaction compaction;
    partition_compaction(group_partition(r->group), &compaction);
    reply.compacted_offset = compaction.upto.v;
    reply.tombstones_ms = compaction.tombstones_ms;
    reply.compacting =
        !partition_range_compacted(group_partition(r->group), LOG_INDEX(m->first_index), last);
    broker_conn_reply(c, BROKER_HASH, frame->correlation, &reply.base);
    return 0;
}

/* --- The table --- */

static const struct {
    int (*handle)(struct conn *c, const struct frame *frame, const ProtobufCMessage *head,
                  struct error *err);
} requests[MESSAGE_TYPES] = {
    [BROKER_METADATA_REQUEST] = {handle_metadata},
    [BROKER_PRODUCE] = {broker_handle_produce},
    [BROKER_FETCH] = {broker_handle_fetch},
    [BROKER_OFFSETS_REQUEST] = {broker_handle_offsets},
    [BROKER_TRIM] = {broker_handle_trim},
    [BROKER_STATUS_REQUEST] = {handle_status},
    [BROKER_HASH_REQUEST] = {handle_hash},
    [BROKER_PING] = {handle_ping},
    [BROKER_INIT_PRODUCER] = {broker_handle_init_producer},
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
    if (rv == 0) {
        rv = requests[frame->type].handle(c, frame, head, err);
        message_free(head);
    }
    return rv;
}
