/* CreateTopics, DeleteTopics and CreatePartitions. */
#include <string.h>

#include "nodes/broker/broker_priv.h"
#include "nodes/broker/kafka/admin/changes.h"
#include "nodes/broker/kafka/brokers.h"
#include "nodes/broker/kafka/catch_up.h"
#include "nodes/broker/kafka/handlers.h"
#include "nodes/broker/kafka/slices.h"
#include "nodes/broker/topics/plan.h"

#define UNSPECIFIED (-1)

/* --- Assignments. Of a broker only the node counts: a partition's shard is fixed. --- */

/* Sets the nodes of one of `count` new partitions. False: refused, or the arena is full. */
static bool assign(struct admin_entry entry, struct topic_change *change, size_t partition,
                   size_t count, const int32_t *brokers, size_t n_brokers)
{
    if (change->assignment == NULL) {
        change->replicas = (int32_t)n_brokers;
        change->n_assignment = count * n_brokers;
    }
    if (n_brokers == 0 || n_brokers > CLUSTER_REPLICAS_MAX ||
        n_brokers != (size_t)change->replicas) {
        admin_refuse(entry, KAFKA_INVALID_REPLICA_ASSIGNMENT,
                     "an assignment gives all partitions equally many brokers, from 1 to %d",
                     CLUSTER_REPLICAS_MAX);
        return false;
    }
    if (change->assignment == NULL) {
        change->assignment =
            kafka_arena_alloc(&entry.request->arena, change->n_assignment, sizeof(uint32_t));
    }
    for (size_t i = 0; change->assignment != NULL && i < n_brokers; i++) {
        change->assignment[partition * n_brokers + i] =
            kafka_broker_node(entry.request->broker, brokers[i]);
    }
    return change->assignment != NULL;
}

/* --- CreateTopics --- */

static void on_created(struct admin_entry entry, const struct topic_result *result)
{
    struct kafka_request *r = entry.request;
    const struct kafka_create_topics_request *request = r->body;
    struct kafka_create_topics_response_topic *out = entry.item;
    if (!request->validate_only) {
        memcpy(out->topic_id.bytes, result->id, TOPIC_ID_SIZE);
    }
    if (!kafka_allows(r, ACCESS_DESCRIBE_CONFIGS, ACCESS_TOPIC, out->name)) {
        out->topic_config_error_code = KAFKA_TOPIC_AUTHORIZATION_FAILED;
        return;
    }
    out->num_partitions = (int32_t)result->partitions;
    out->replication_factor = (int16_t)result->replicas;
    struct topic_settings settings = result->settings;
    settings.values[TOPIC_MAX_MESSAGE_BYTES] = topic_batch_bytes_max(r->broker, &settings);
    KAFKA_ALLOC(&r->arena, out, configs, TOPIC_SETTINGS);
    for (unsigned i = 0; i < out->n_configs; i++) {
        char text[TOPIC_SETTING_TEXT_MAX];
        struct kafka_create_topics_response_config *config = &out->configs[i];
        config->name = topic_setting_table[i].name;
        config->value = kafka_arena_strdup(&r->arena, topic_setting_text(&settings, i, text));
        config->config_source = (int8_t)admin_source_of(&settings, i);
    }
}

static bool assign_all(struct admin_entry entry, const struct kafka_create_topics_request_topic *in,
                       struct topic_change *change)
{
    if (in->num_partitions != UNSPECIFIED || in->replication_factor != UNSPECIFIED) {
        admin_refuse(entry, KAFKA_INVALID_REQUEST,
                     "with an assignment, the partitions and the replication factor must be -1");
        return false;
    }
    /* A repeated partition leaves another one without nodes, which the controller refuses. */
    for (size_t i = 0; i < in->n_assignments; i++) {
        const struct kafka_create_topics_request_assignment *one = &in->assignments[i];
        size_t partition = (size_t)one->partition_index;
        if (partition >= in->n_assignments) {
            admin_refuse(entry, KAFKA_INVALID_REPLICA_ASSIGNMENT,
                         "the partitions of an assignment count from 0, without gaps");
            return false;
        }
        if (!assign(entry, change, partition, in->n_assignments, one->broker_ids,
                    one->n_broker_ids)) {
            return false;
        }
    }
    change->partitions = (int32_t)in->n_assignments;
    return true;
}

static void add_creation(struct kafka_request *r, size_t at)
{
    const struct kafka_create_topics_request *request = r->body;
    const struct kafka_create_topics_request_topic *in = &request->topics[at];
    struct kafka_create_topics_response *response = r->response;
    struct admin_entry entry = ADMIN_ENTRY(r, &response->topics[at]);
    response->topics[at].name = in->name;
    struct topic_change change = {
        .action = TOPIC_CREATE,
        .name = in->name,
        .partitions = in->num_partitions,
        .replicas = in->replication_factor,
    };
    if (!admin_may(entry, ACCESS_CREATE, in->name) ||
        (in->n_assignments > 0 && !assign_all(entry, in, &change))) {
        return;
    }
    if (change.replicas == 0) {
        admin_refuse(entry, KAFKA_INVALID_REPLICATION_FACTOR,
                     "the replication factor must be positive, or -1 for the cluster's");
        return;
    }
    struct topic_setting_change *settings =
        kafka_arena_alloc(&entry.request->arena, in->n_configs, sizeof(*settings));
    for (size_t i = 0; settings != NULL && i < in->n_configs; i++) {
        if (in->configs[i].value == NULL) {
            admin_refuse(entry, KAFKA_INVALID_CONFIG, "the setting '%s' has no value",
                         in->configs[i].name);
            return;
        }
        settings[change.n_settings++] = (struct topic_setting_change){
            in->configs[i].name, in->configs[i].value, TOPIC_SETTING_SET};
    }
    change.settings = settings;
    admin_changes_add(entry, change.name, &change);
}

/* The controller records its own refusals (refusals.h). These are the ones of this broker. */
struct own_refusals {
    struct topic_change unsent[TOPIC_USER_CHANGES_MAX];
    unsigned n_unsent, n_all;
};

static bool needs_record(const struct kafka_request *r,
                         const struct kafka_create_topics_response_topic *out)
{
    const struct refusals *refusals = &r->broker->cluster_view.cluster.created.refusals;
    /* After a timeout, change.c has sent it. */
    if (out->error_code == KAFKA_NONE || out->error_code == KAFKA_REQUEST_TIMED_OUT) {
        return false;
    }
    /* A user must not block the names of others. */
    if (out->error_code == KAFKA_TOPIC_AUTHORIZATION_FAILED &&
        !kafka_allows(r, ACCESS_WRITE, ACCESS_TOPIC, out->name)) {
        return false;
    }
    return topic_name_is_free(r->broker, out->name) &&
           !refusals_forbid_first_use(refusals, out->name, clocks_now_ms(r->broker));
}

static void collect_refusal(struct kafka_request *r, size_t at)
{
    const struct kafka_create_topics_response *response = r->response;
    struct own_refusals *own = r->data;
    const struct kafka_create_topics_request *request = r->body;
    const struct kafka_create_topics_request_topic *in = &request->topics[at];
    int64_t partitions = in->n_assignments > 0 ? (int64_t)in->n_assignments : in->num_partitions;
    if (own->n_all == REFUSALS_MAX ||
        topics_first_use_suffices(r->broker, partitions, in->n_configs) ||
        !needs_record(r, &response->topics[at])) {
        return;
    }
    own->n_all++;
    own->unsent[own->n_unsent++] =
        (struct topic_change){.action = TOPIC_NOTE_REFUSAL, .name = response->topics[at].name};
    if (own->n_unsent == TOPIC_USER_CHANGES_MAX) {
        topic_refusals_send(r->broker, own->unsent, own->n_unsent);
        own->n_unsent = 0;
    }
}

static void reply_behind_refusals(struct kafka_request *r)
{
    const struct own_refusals *own = r->data;
    topic_refusals_send(r->broker, own->unsent, own->n_unsent);
    if (own->n_all == 0 || r->arena.failed) {
        kafka_reply(r);
    } else {
        kafka_catch_up(r, kafka_reply);
    }
}

static void record_refusals(struct kafka_request *r)
{
    const struct kafka_create_topics_request *request = r->body;
    const struct kafka_create_topics_response *response = r->response;
    r->cancel = NULL;
    r->data = kafka_arena_alloc(&r->arena, 1, sizeof(struct own_refusals));
    if (r->arena.failed || request->validate_only ||
        !cluster_has_level(&r->broker->cluster_view.cluster, REFUSALS_LEVEL)) {
        kafka_reply(r);
        return;
    }
    kafka_each(r, response->n_topics, collect_refusal, reply_behind_refusals);
}

void kafka_handle_create_topics(struct kafka_request *r)
{
    const struct kafka_create_topics_request *request = r->body;
    struct kafka_create_topics_response *response = r->response;
    KAFKA_ALLOC(&r->arena, response, topics, request->n_topics);
    admin_changes_run(r, (struct admin_plan){.n_entries = response->n_topics,
                                             .add = add_creation,
                                             .done = on_created,
                                             .reply = record_refusals,
                                             .validate_only = request->validate_only,
                                             .timeout_ms = request->timeout_ms});
}

/* --- DeleteTopics --- */

static void on_deleted(struct admin_entry entry, const struct topic_result *result)
{
    struct kafka_delete_topics_response_topic *out = entry.item;
    memcpy(out->topic_id.bytes, result->id, TOPIC_ID_SIZE);
}

static void add_deletion_by_id(struct kafka_request *r,
                               struct kafka_delete_topics_response_topic *out)
{
    struct admin_entry entry = ADMIN_ENTRY(r, out);
    const struct topic *topic = broker_topic_with_id(r->broker, out->topic_id.bytes);
    if (topic == NULL && r->may_lack_topics) {
        admin_refuse(entry, KAFKA_REQUEST_TIMED_OUT, KAFKA_NOT_CAUGHT_UP);
        return;
    }
    if (topic == NULL || topic->hidden) {
        admin_refuse(entry, KAFKA_UNKNOWN_TOPIC_ID, "no topic has this id");
        return;
    }
    if (admin_may(entry, ACCESS_DELETE, topic->name)) {
        struct topic_change change = {.action = TOPIC_DELETE};
        memcpy(change.id, topic->id, TOPIC_ID_SIZE);
        admin_changes_add(entry, kafka_keep_text(r, topic->name), &change);
    } else if (!kafka_allows(r, ACCESS_DESCRIBE, ACCESS_TOPIC, topic->name)) {
        out->error_message = "the right Delete is missing"; /* without the topic's name */
        return;
    }
    out->name = kafka_arena_strdup(&r->arena, topic->name);
}

/* `out` has the name and the id of the request. */
static void add_deletion(struct kafka_request *r, struct kafka_delete_topics_response_topic *out)
{
    static const struct kafka_uuid no_id;
    struct admin_entry entry = ADMIN_ENTRY(r, out);
    bool has_id = memcmp(&out->topic_id, &no_id, sizeof(no_id)) != 0;
    if (has_id == (out->name != NULL)) {
        admin_refuse(entry, KAFKA_INVALID_REQUEST, "give either the topic's name or its id");
    } else if (has_id) {
        add_deletion_by_id(r, out);
    } else if (admin_may(entry, ACCESS_DELETE, out->name)) {
        admin_changes_add(entry, out->name,
                          &(struct topic_change){.action = TOPIC_DELETE, .name = out->name});
    }
}

static void take_deletion(struct kafka_request *r, size_t i)
{
    const struct kafka_delete_topics_request *request = r->body;
    struct kafka_delete_topics_response *response = r->response;
    struct kafka_delete_topics_response_topic *out = &response->responses[i];
    if (request->n_topics > 0) { /* a version has one of the two lists */
        out->name = request->topics[i].name;
        out->topic_id = request->topics[i].topic_id;
    } else {
        out->name = request->topic_names[i];
    }
    add_deletion(r, out);
}

void kafka_handle_delete_topics(struct kafka_request *r)
{
    const struct kafka_delete_topics_request *request = r->body;
    struct kafka_delete_topics_response *response = r->response;
    KAFKA_ALLOC(&r->arena, response, responses, request->n_topics + request->n_topic_names);
    admin_changes_run(r, (struct admin_plan){.n_entries = response->n_responses,
                                             .add = take_deletion,
                                             .done = on_deleted,
                                             .timeout_ms = request->timeout_ms});
}

/* --- CreatePartitions --- */

static void add_enlargement(struct kafka_request *r, size_t at)
{
    const struct kafka_create_partitions_request *request = r->body;
    const struct kafka_create_partitions_request_topic *in = &request->topics[at];
    struct kafka_create_partitions_response *response = r->response;
    struct admin_entry entry = ADMIN_ENTRY(r, &response->results[at]);
    response->results[at].name = in->name;
    if (!admin_may(entry, ACCESS_ALTER, in->name)) {
        return;
    }
    struct topic_change change = {
        .action = TOPIC_ENLARGE, .name = in->name, .partitions = in->count};
    for (size_t i = 0; i < in->n_assignments; i++) {
        if (!assign(entry, &change, i, in->n_assignments, in->assignments[i].broker_ids,
                    in->assignments[i].n_broker_ids)) {
            return;
        }
    }
    admin_changes_add(entry, change.name, &change);
}

void kafka_handle_create_partitions(struct kafka_request *r)
{
    const struct kafka_create_partitions_request *request = r->body;
    struct kafka_create_partitions_response *response = r->response;
    KAFKA_ALLOC(&r->arena, response, results, request->n_topics);
    admin_changes_run(r, (struct admin_plan){.n_entries = response->n_results,
                                             .add = add_enlargement,
                                             .validate_only = request->validate_only,
                                             .timeout_ms = request->timeout_ms});
}
