/* Metadata and DescribeCluster: the brokers, and who leads which partition. */
#include <inttypes.h>
#include <string.h>

#include "nodes/broker/broker_priv.h"
#include "nodes/broker/kafka/brokers.h"
#include "nodes/broker/kafka/catch_up.h"
#include "nodes/broker/kafka/elections.h"
#include "nodes/broker/kafka/handlers.h"
#include "nodes/broker/kafka/slices.h"
#include "nodes/broker/topics/change.h"
#include "nodes/broker/topics/epochs.h"

#define CREATIONS_MAX       64 /* of one request; the client asks again for the others */
#define CREATION_TIMEOUT_MS 5000

/* --- Brokers --- */

static bool is_linked(const struct broker *b, uint32_t node_id)
{
    return node_id == b->self->id || transport_connected(b->transport, node_id);
}

/* The nodes that a client should use: those linked to this one. Clients forget the others. So a
 * node that is cut off names all, or its clients could never leave it. */
struct live_nodes {
    uint32_t ids[CLUSTER_NODES_MAX];
    unsigned n;
};

static void find_log_nodes(const struct broker *b, struct live_nodes *ret_all)
{
    const struct cluster *c = &b->cluster_view.cluster;
    ret_all->n = 0;
    for (unsigned i = 0; i < c->n_nodes; i++) {
        const struct cluster_node *member = &c->nodes[i];
        if (member->state != CLUSTER_REMOVED && !member->node.no_log) {
            ret_all->ids[ret_all->n++] = member->node.id;
        }
    }
}

static void find_live_nodes(const struct broker *b, struct live_nodes *ret_live)
{
    struct live_nodes all = {0};
    find_log_nodes(b, &all);
    ret_live->n = 0;
    for (unsigned i = 0; i < all.n; i++) {
        if (is_linked(b, all.ids[i])) {
            ret_live->ids[ret_live->n++] = all.ids[i];
        }
    }
    if (ret_live->n <= all.n / 2) {
        *ret_live = all;
    }
}

static bool live_nodes_equal(const struct live_nodes *a, const struct live_nodes *b)
{
    return a->n == b->n && memcmp(a->ids, b->ids, a->n * sizeof(a->ids[0])) == 0;
}

/* KAFKA_NO_BROKER: the reply does not list it. */
static int32_t listed_id(const struct broker *b, const struct live_nodes *live, uint32_t node_id,
                         uint32_t shard)
{
    struct kafka_broker broker;
    for (unsigned i = 0; i < live->n; i++) {
        if (live->ids[i] == node_id && kafka_broker_of(b, node_id, shard, &broker)) {
            return broker.id;
        }
    }
    return KAFKA_NO_BROKER;
}

/* NULL: the arena is full. */
static struct kafka_broker *list_brokers(struct kafka_request *r, const struct live_nodes *live,
                                         size_t *ret_n)
{
    const struct broker *b = r->broker;
    struct kafka_broker *brokers =
        kafka_arena_alloc(&r->arena, (size_t)live->n * b->n_shards, sizeof(*brokers));
    *ret_n = 0;
    for (unsigned i = 0; brokers != NULL && i < live->n; i++) {
        for (uint32_t shard = 0; shard < b->n_shards; shard++) {
            *ret_n += kafka_broker_of(b, live->ids[i], shard, &brokers[*ret_n]);
        }
    }
    return brokers;
}

/* Every broker forwards to the controller, so any will do while none is known. */
static int32_t controller_id(struct broker *b, const struct live_nodes *live)
{
    const struct replica *meta = broker_replica(b, CLUSTER_META_TOPIC, 0);
    int32_t id = KAFKA_NO_BROKER;
    if (meta != NULL) {
        struct partition_route route;
        replica_route(meta, &route);
        id = listed_id(b, live, route.leader.node_id, route.shard);
    }
    return id != KAFKA_NO_BROKER ? id : kafka_broker_id(b->self->id, b->shard);
}

/* NULL: the cluster is not founded yet. */
static const char *cluster_id(struct kafka_request *r)
{
    uint64_t id = r->broker->cluster_view.cluster.id;
    return id != 0 ? kafka_arena_printf(&r->arena, "%016" PRIx64, id) : NULL;
}

static int32_t cluster_operations(const struct kafka_request *r)
{
    if (!kafka_allows(r, ACCESS_DESCRIBE, ACCESS_CLUSTER, "")) {
        return 0;
    }
    return (int32_t)access_operations(r->broker, &r->session->access, ACCESS_CLUSTER, "");
}

enum { ENDPOINT_BROKERS = 1, ENDPOINT_CONTROLLERS = 2 };

void kafka_handle_describe_cluster(struct kafka_request *r)
{
    const struct kafka_describe_cluster_request *request = r->body;
    struct kafka_describe_cluster_response *response = r->response;
    struct live_nodes live, all;
    size_t n = 0;
    if (request->endpoint_type != ENDPOINT_BROKERS) {
        response->error_code = request->endpoint_type == ENDPOINT_CONTROLLERS
                                   ? KAFKA_MISMATCHED_ENDPOINT_TYPE
                                   : KAFKA_UNSUPPORTED_ENDPOINT_TYPE;
        response->error_message = "Weir has only brokers. Use bootstrap.servers.";
        kafka_reply(r);
        return;
    }
    find_live_nodes(r->broker, &live);
    find_log_nodes(r->broker, &all);
    const struct kafka_broker *brokers =
        list_brokers(r, request->include_fenced_brokers ? &all : &live, &n);
    (void)KAFKA_ALLOC(&r->arena, response, brokers, n);
    for (size_t i = 0; i < response->n_brokers; i++) {
        uint32_t node_id = kafka_broker_node(r->broker, brokers[i].id);
        response->brokers[i].is_fenced = listed_id(r->broker, &live, node_id, 0) == KAFKA_NO_BROKER;
        response->brokers[i].broker_id = brokers[i].id;
        response->brokers[i].host = brokers[i].host;
        response->brokers[i].port = brokers[i].port;
        response->brokers[i].rack = brokers[i].rack;
    }
    response->cluster_id = cluster_id(r);
    response->controller_id = controller_id(r->broker, &live);
    if (request->include_cluster_authorized_operations) {
        response->cluster_authorized_operations = cluster_operations(r);
    }
    kafka_reply(r);
}

/* --- Topics --- */

static void describe_partition(struct kafka_request *r, const struct live_nodes *live,
                               const struct replica *replica,
                               struct kafka_metadata_response_partition *out)
{
    struct partition_route route;
    replica_route(replica, &route);
    out->partition_index = (int32_t)replica->partition;
    out->leader_id = listed_id(r->broker, live, route.leader.node_id, route.shard);
    out->leader_epoch = epoch_of_term(replica->topic, route.leader.term);
    out->error_code = out->leader_id == KAFKA_NO_BROKER ? KAFKA_LEADER_NOT_AVAILABLE : KAFKA_NONE;
    size_t n = route.replicas.n;
    int32_t *ids = out->replica_nodes; /* a waiting request describes it again, in place */
    if (ids == NULL || n > out->n_replica_nodes) {
        ids = kafka_arena_alloc(&r->arena, 3 * n, sizeof(*ids));
    }
    if (ids == NULL) {
        return;
    }
    out->n_replica_nodes = out->n_isr_nodes = out->n_offline_replicas = 0;
    out->replica_nodes = ids;
    out->isr_nodes = ids + n;
    out->offline_replicas = ids + 2 * n;
    for (size_t i = 0; i < n; i++) {
        uint32_t node_id = route.replicas.at[i];
        int32_t id = kafka_broker_id(node_id, route.shard);
        out->replica_nodes[out->n_replica_nodes++] = id;
        if (cluster_ids_have(&route.in_sync, node_id)) {
            out->isr_nodes[out->n_isr_nodes++] = id;
        } else if (!cluster_ids_have(&route.reachable, node_id)) {
            out->offline_replicas[out->n_offline_replicas++] = id;
        }
    }
}

static void describe_topic(struct kafka_request *r, const struct live_nodes *live,
                           const struct topic *topic, struct kafka_metadata_response_topic *out)
{
    const struct kafka_metadata_request *request = r->body;
    out->error_code = KAFKA_NONE;
    out->name = kafka_keep_text(r, topic->name);
    memcpy(out->topic_id.bytes, topic->id, TOPIC_ID_SIZE);
    if (request->include_topic_authorized_operations) {
        out->topic_authorized_operations =
            (int32_t)access_operations(r->broker, &r->session->access, ACCESS_TOPIC, topic->name);
    }
    (void)KAFKA_ALLOC(&r->arena, out, partitions, topic->partitions);
    for (uint32_t i = 0; i < out->n_partitions; i++) {
        describe_partition(r, live, topic_replica(topic, i), &out->partitions[i]);
    }
}

static bool is_asked_by_id(const struct kafka_metadata_request_topic *asked)
{
    static const struct kafka_uuid none;
    return asked->name == NULL || memcmp(&asked->topic_id, &none, sizeof(none)) != 0;
}

static void describe_topic_with_id(struct kafka_request *r, const struct live_nodes *live,
                                   const struct kafka_uuid *id,
                                   struct kafka_metadata_response_topic *out)
{
    const struct topic *topic = broker_topic_with_id(r->broker, id->bytes);
    out->topic_id = *id;
    if (topic == NULL) {
        out->error_code = r->may_lack_topics ? KAFKA_LEADER_NOT_AVAILABLE : KAFKA_UNKNOWN_TOPIC_ID;
    } else if (!kafka_allows(r, ACCESS_DESCRIBE, ACCESS_TOPIC, topic->name)) {
        out->error_code = KAFKA_TOPIC_AUTHORIZATION_FAILED;
    } else {
        describe_topic(r, live, topic, out);
    }
}

/* --- Topics that are created by asking for them --- */

struct creations {
    struct topic_change changes[CREATIONS_MAX];
    enum topic_outcome outcomes[CREATIONS_MAX];
    unsigned n;
    struct topic_request *running;
};

/* r->data */
struct listing {
    struct creations *creations; /* NULL: none */
    struct live_nodes live;
    const char **all_names;
    bool has_new_nodes; /* `live` has changed since the partitions were described */
    bool lacks_leader;
    struct election_wait wait;
};

/* -1: none. `c` may be NULL. */
static int creation_index(const struct creations *c, const char *name)
{
    for (unsigned i = 0; c != NULL && i < c->n; i++) {
        if (strcmp(c->changes[i].name, name) == 0) {
            return (int)i;
        }
    }
    return -1;
}

/* Why a topic that does not exist is not created. KAFKA_NONE: it is. */
static enum kafka_error creation_refusal(const struct kafka_request *r, const char *name)
{
    const struct kafka_metadata_request *request = r->body;
    if (topic_name_check(name, NULL) != 0) {
        return KAFKA_INVALID_TOPIC_EXCEPTION;
    }
    if (r->may_lack_topics) {
        return KAFKA_LEADER_NOT_AVAILABLE; /* clients ask again */
    }
    if (!request->allow_auto_topic_creation || r->broker->config->kafka_auto_partitions == 0 ||
        topic_name_is_own(r->broker->topics.names, name)) {
        return KAFKA_UNKNOWN_TOPIC_OR_PARTITION;
    }
    if (!kafka_allows(r, ACCESS_CREATE, ACCESS_CLUSTER, "") &&
        !kafka_allows(r, ACCESS_CREATE, ACCESS_TOPIC, name)) {
        return KAFKA_TOPIC_AUTHORIZATION_FAILED;
    }
    const struct refusals *refusals = &r->broker->cluster_view.cluster.created.refusals;
    if (refusals_forbid_first_use(refusals, name, clocks_now_ms(r->broker))) {
        return KAFKA_UNKNOWN_TOPIC_OR_PARTITION;
    }
    return KAFKA_NONE;
}

static enum kafka_error missing_topic_error(const struct kafka_request *r, const char *name)
{
    const struct listing *l = r->data;
    const struct creations *c = l->creations;
    enum kafka_error refusal = creation_refusal(r, name);
    if (refusal != KAFKA_NONE) {
        return refusal;
    }
    int i = creation_index(c, name);
    if (i >= 0 && c->outcomes[i] == TOPIC_FORBIDDEN) {
        return KAFKA_POLICY_VIOLATION;
    }
    if (i >= 0 && c->outcomes[i] == TOPIC_BAD_NAME) {
        return KAFKA_INVALID_TOPIC_EXCEPTION;
    }
    return KAFKA_LEADER_NOT_AVAILABLE; /* clients ask again */
}

static void plan_creation(struct kafka_request *r, size_t i)
{
    const struct kafka_metadata_request *request = r->body;
    const char *name = request->topics[i].name;
    struct listing *l = r->data;
    struct creations *c = l->creations;
    if ((c != NULL && c->n == CREATIONS_MAX) || is_asked_by_id(&request->topics[i]) ||
        broker_topic(r->broker, name) != NULL || creation_refusal(r, name) != KAFKA_NONE ||
        !kafka_allows(r, ACCESS_DESCRIBE, ACCESS_TOPIC, name) || creation_index(c, name) >= 0) {
        return;
    }
    if (c == NULL) {
        c = l->creations = kafka_arena_alloc(&r->arena, 1, sizeof(*c));
    }
    if (c != NULL) {
        c->changes[c->n++] = (struct topic_change){
            .action = TOPIC_CREATE,
            .name = name,
            .partitions = (int32_t)r->broker->config->kafka_auto_partitions,
        };
    }
}

/* --- Metadata --- */

static void describe_named_topic(struct kafka_request *r, const struct live_nodes *live,
                                 const char *name, struct kafka_metadata_response_topic *out)
{
    const struct topic *topic = broker_topic(r->broker, name);
    out->name = name;
    if (!kafka_allows(r, ACCESS_DESCRIBE, ACCESS_TOPIC, name)) {
        out->error_code = KAFKA_TOPIC_AUTHORIZATION_FAILED;
    } else if (topic == NULL) {
        out->error_code = (int16_t)missing_topic_error(r, name);
    } else {
        describe_topic(r, live, topic, out);
    }
}

static void describe_asked_topic(struct kafka_request *r, size_t i)
{
    const struct kafka_metadata_request *request = r->body;
    const struct kafka_metadata_request_topic *asked = &request->topics[i];
    struct kafka_metadata_response *response = r->response;
    const struct listing *l = r->data;
    if (is_asked_by_id(asked)) {
        describe_topic_with_id(r, &l->live, &asked->topic_id, &response->topics[i]);
    } else {
        describe_named_topic(r, &l->live, asked->name, &response->topics[i]);
    }
}

static void describe_if_visible(struct kafka_request *r, size_t i)
{
    struct kafka_metadata_response *response = r->response;
    const struct listing *l = r->data;
    const struct topic *topic = broker_topic(r->broker, l->all_names[i]);
    if (topic != NULL && kafka_allows(r, ACCESS_DESCRIBE, ACCESS_TOPIC, topic->name)) {
        describe_topic(r, &l->live, topic, &response->topics[response->n_topics++]);
    }
}

static void describe_brokers(struct kafka_request *r, const struct live_nodes *live)
{
    struct kafka_metadata_response *response = r->response;
    size_t n = 0;
    const struct kafka_broker *brokers = list_brokers(r, live, &n);
    (void)KAFKA_ALLOC(&r->arena, response, brokers, n);
    for (size_t i = 0; i < response->n_brokers; i++) {
        response->brokers[i].node_id = brokers[i].id;
        response->brokers[i].host = kafka_keep_text(r, brokers[i].host);
        response->brokers[i].port = brokers[i].port;
        response->brokers[i].rack = kafka_keep_text(r, brokers[i].rack);
    }
}

/* Describes the partitions without a leader again, and all of them after a change of nodes. */
static void update_leaders(struct kafka_request *r, size_t i)
{
    const struct kafka_metadata_response *response = r->response;
    const struct kafka_metadata_response_topic *out = &response->topics[i];
    const struct topic *topic = out->n_partitions > 0 ? broker_topic(r->broker, out->name) : NULL;
    struct listing *l = r->data;
    if (topic == NULL || memcmp(out->topic_id.bytes, topic->id, TOPIC_ID_SIZE) != 0) {
        return;
    }
    for (uint32_t k = 0; k < out->n_partitions; k++) {
        struct kafka_metadata_response_partition *partition = &out->partitions[k];
        if (l->has_new_nodes || partition->leader_id == KAFKA_NO_BROKER) {
            describe_partition(r, &l->live, topic_replica(topic, k), partition);
            l->lacks_leader |= partition->leader_id == KAFKA_NO_BROKER;
        }
    }
}

static void complete_leaders(struct kafka_request *r);

static void reply_or_wait(struct kafka_request *r)
{
    struct listing *l = r->data;
    if (!l->lacks_leader || !elections_await(&l->wait, r, complete_leaders)) {
        kafka_reply(r);
    }
}

/* Links open and close while a request waits. With the earlier nodes, it would miss a leader that
 * has just connected, and send the client to one that has just died. */
static void complete_leaders(struct kafka_request *r)
{
    struct kafka_metadata_response *response = r->response;
    struct listing *l = r->data;
    struct live_nodes live;
    find_live_nodes(r->broker, &live);
    l->has_new_nodes = !live_nodes_equal(&live, &l->live);
    if (l->has_new_nodes) {
        l->live = live;
        describe_brokers(r, &live);
    }
    response->controller_id = controller_id(r->broker, &live);
    l->lacks_leader = false;
    kafka_each(r, response->n_topics, update_leaders, reply_or_wait);
}

static void answer(struct kafka_request *r)
{
    const struct kafka_metadata_request *request = r->body;
    struct kafka_metadata_response *response = r->response;
    struct listing *l = r->data;
    size_t n = 0;
    if (kafka_client_left(r)) {
        kafka_reply_none(r);
        return;
    }
    find_live_nodes(r->broker, &l->live);
    describe_brokers(r, &l->live);
    response->cluster_id = cluster_id(r);
    if (request->include_cluster_authorized_operations) {
        response->cluster_authorized_operations = cluster_operations(r);
    }
    /* Version 0 has no null, and asks for all topics with an empty list. */
    if (request->topics == NULL || (r->header.api_version == 0 && request->n_topics == 0)) {
        l->all_names = kafka_keep_topic_names(r, &n);
        (void)KAFKA_ALLOC(&r->arena, response, topics, n);
        response->n_topics = 0;
        kafka_each(r, n, describe_if_visible, complete_leaders);
    } else {
        (void)KAFKA_ALLOC(&r->arena, response, topics, request->n_topics);
        kafka_each(r, request->n_topics, describe_asked_topic, complete_leaders);
    }
}

static void on_created(void *data, const struct topic_result *results, unsigned n)
{
    struct kafka_request *r = data;
    const struct listing *l = r->data;
    r->cancel = NULL;
    for (unsigned i = 0; i < n; i++) {
        l->creations->outcomes[i] = results[i].outcome;
    }
    kafka_continue(r, answer);
}

static void cancel_creations(struct kafka_request *r)
{
    const struct listing *l = r->data;
    topic_request_cancel(l->creations->running);
    kafka_reply_none(r);
}

static void create(struct kafka_request *r)
{
    const struct topic_request_options options = {.first_use = true,
                                                  .timeout_ms = CREATION_TIMEOUT_MS};
    const struct listing *l = r->data;
    struct creations *c = r->arena.failed ? NULL : l->creations;
    if (c != NULL && topic_request_start(r->broker, c->changes, c->n, &options, &c->running,
                                         on_created, r) == 0) {
        r->cancel = cancel_creations;
    } else {
        answer(r);
    }
}

static void create_and_answer(struct kafka_request *r)
{
    const struct kafka_metadata_request *request = r->body;
    r->data = kafka_arena_alloc(&r->arena, 1, sizeof(struct listing));
    if (r->data == NULL) {
        kafka_reply(r);
        return;
    }
    kafka_each(r, request->n_topics, plan_creation, create);
}

static bool names_unknown_topic(const struct kafka_request *r)
{
    const struct kafka_metadata_request *request = r->body;
    for (size_t i = 0; i < request->n_topics; i++) {
        const struct kafka_metadata_request_topic *asked = &request->topics[i];
        const struct topic *topic = is_asked_by_id(asked)
                                        ? broker_topic_with_id(r->broker, asked->topic_id.bytes)
                                        : broker_topic(r->broker, asked->name);
        if (topic == NULL) {
            return true;
        }
    }
    return false;
}

void kafka_handle_metadata(struct kafka_request *r)
{
    if (names_unknown_topic(r)) {
        kafka_catch_up(r, create_and_answer);
    } else {
        create_and_answer(r);
    }
}
