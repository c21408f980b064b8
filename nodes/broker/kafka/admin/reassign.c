/* AlterPartitionReassignments. The partitions of a topic that pass the checks here are one change,
 * and share its outcome. That is written to a spare element behind the response's partitions. */
#include "nodes/broker/broker_priv.h"
#include "nodes/broker/kafka/admin/changes.h"
#include "nodes/broker/kafka/brokers.h"
#include "nodes/broker/kafka/catch_up.h"
#include "nodes/broker/kafka/handlers.h"
#include "nodes/broker/kafka/slices.h"

static void add_partition(struct admin_entry entry, const struct topic *topic,
                          const struct kafka_alter_partition_reassignments_request_partition *in,
                          struct topic_change *change)
{
    const struct replica *replica = topic_replica(topic, (uint32_t)in->partition_index);
    if (replica == NULL) {
        admin_refuse(entry, KAFKA_UNKNOWN_TOPIC_OR_PARTITION, "no such partition");
    } else if (in->replicas == NULL && replica->placement->leaving.n == 0) {
        admin_refuse(entry, KAFKA_NO_REASSIGNMENT_IN_PROGRESS, "the partition is not moving");
    } else if (in->replicas == NULL) {
        admin_refuse(entry, KAFKA_POLICY_VIOLATION,
                     "a move can't be cancelled: move the partition back when it has ended");
    } else if (in->n_replicas != (size_t)change->replicas) {
        admin_refuse(entry, KAFKA_INVALID_REPLICATION_FACTOR, TOPIC_FIXED_REPLICAS,
                     (unsigned)change->replicas);
    } else {
        change->moved[change->n_moved++] = replica->partition;
        for (size_t i = 0; i < in->n_replicas; i++) {
            change->assignment[change->n_assignment++] =
                kafka_broker_node(entry.request->broker, in->replicas[i]);
        }
    }
}

/* NULL: the entry is refused. */
static const struct topic *find_topic(struct admin_entry entry, const char *name,
                                      size_t n_partitions)
{
    const struct topic *topic = broker_topic(entry.request->broker, name);
    if (topic == NULL && entry.request->may_lack_topics) {
        admin_refuse(entry, KAFKA_REQUEST_TIMED_OUT, KAFKA_NOT_CAUGHT_UP);
    } else if (topic == NULL) {
        admin_refuse(entry, KAFKA_UNKNOWN_TOPIC_OR_PARTITION, "no such topic");
    } else if (topic->own) {
        admin_refuse(entry, KAFKA_TOPIC_AUTHORIZATION_FAILED, "Weir places its own topics");
    } else if (n_partitions > TOPIC_PARTITIONS_MAX) {
        admin_refuse(entry, KAFKA_INVALID_REQUEST, "more partitions than a topic can have");
    } else {
        return topic;
    }
    return NULL;
}

static void add_topic(struct kafka_request *r, size_t at)
{
    const struct kafka_alter_partition_reassignments_request *request = r->body;
    const struct kafka_alter_partition_reassignments_request_topic *in = &request->topics[at];
    struct kafka_alter_partition_reassignments_response *response = r->response;
    struct kafka_alter_partition_reassignments_response_topic *out = &response->responses[at];
    size_t n = in->n_partitions, each = cluster_replicas_now(&r->broker->cluster_view.cluster);
    struct topic_change change = {
        .action = TOPIC_MOVE,
        .name = in->name,
        .replicas = (int32_t)each,
        .assignment = kafka_arena_alloc(&r->arena, n * each, sizeof(uint32_t)),
        .moved = kafka_arena_alloc(&r->arena, n, sizeof(uint32_t)),
    };
    out->name = in->name;
    if (r->arena.failed || !KAFKA_ALLOC(&r->arena, out, partitions, n + 1)) {
        return;
    }
    out->n_partitions = n;
    struct admin_entry shared = ADMIN_ENTRY(r, &out->partitions[n]);
    const struct topic *topic = find_topic(shared, in->name, n);
    for (size_t i = 0; i < n; i++) {
        out->partitions[i].partition_index = in->partitions[i].partition_index;
        if (topic != NULL) {
            add_partition(ADMIN_ENTRY(r, &out->partitions[i]), topic, &in->partitions[i], &change);
        }
    }
    if (change.n_moved > 0) {
        admin_changes_add(shared, in->name, &change);
    }
}

static void share_outcome(struct kafka_request *r, size_t at)
{
    const struct kafka_alter_partition_reassignments_response *response = r->response;
    const struct kafka_alter_partition_reassignments_response_topic *out = &response->responses[at];
    for (size_t i = 0; i < out->n_partitions; i++) {
        if (out->partitions[i].error_code == KAFKA_NONE) {
            out->partitions[i].error_code = out->partitions[out->n_partitions].error_code;
            out->partitions[i].error_message = out->partitions[out->n_partitions].error_message;
        }
    }
}

static void reply(struct kafka_request *r)
{
    const struct kafka_alter_partition_reassignments_response *response = r->response;
    r->cancel = NULL;
    kafka_each(r, response->n_responses, share_outcome, kafka_reply);
}

void kafka_handle_alter_reassignments(struct kafka_request *r)
{
    const struct kafka_alter_partition_reassignments_request *request = r->body;
    struct kafka_alter_partition_reassignments_response *response = r->response;
    if (!kafka_allows(r, ACCESS_ALTER, ACCESS_CLUSTER, "")) {
        response->error_code = KAFKA_CLUSTER_AUTHORIZATION_FAILED;
        response->error_message = "the right Alter is missing for the cluster";
        kafka_reply(r);
        return;
    }
    KAFKA_ALLOC(&r->arena, response, responses, request->n_topics);
    admin_changes_run(r, (struct admin_plan){.n_entries = response->n_responses,
                                             .add = add_topic,
                                             .reply = reply,
                                             .timeout_ms = request->timeout_ms});
}
