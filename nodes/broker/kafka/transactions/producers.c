/* DescribeProducers. As in Kafka, every replica answers, with what it has appended. */
#include "log/transactions/stable.h"
#include "nodes/broker/kafka/handlers.h"
#include "nodes/broker/kafka/records/partitions.h"
#include "nodes/broker/kafka/slices.h"

static void add_producer(void *data, const struct partition_producer *producer)
{
    struct kafka_describe_producers_response_partition *out = data;
    out->active_producers[out->n_active_producers++] =
        (struct kafka_describe_producers_response_producer){
            .producer_id = producer->last.id,
            .producer_epoch = producer->last.epoch,
            .last_sequence = producer->last.sequence,
            .last_timestamp = producer->last.append_ms,
            .coordinator_epoch = -1,
            .current_txn_start_offset = producer->transaction_first};
}

static enum kafka_error describe(struct kafka_request *r, const char *name,
                                 struct kafka_describe_producers_response_partition *out)
{
    const struct topic *topic = NULL;
    enum kafka_error error = records_find_topic(r, name, ACCESS_READ, &topic);
    if (error != KAFKA_NONE) {
        return error;
    }
    const struct replica *replica = topic_replica(topic, (uint32_t)out->partition_index);
    if (replica == NULL) {
        return KAFKA_UNKNOWN_TOPIC_OR_PARTITION;
    }
    const struct partition *p = replica->group != NULL ? group_partition(replica->group) : NULL;
    if (p == NULL || replica->failed[0] != '\0') {
        return KAFKA_NOT_LEADER_OR_FOLLOWER;
    }
    size_t n_max = (size_t)partition_producers(p)->n + partition_transactions(p)->n;
    if (KAFKA_ALLOC(&r->arena, out, active_producers, n_max)) {
        out->n_active_producers = 0;
        partition_each_producer(p, add_producer, out);
    }
    return KAFKA_NONE;
}

static bool describe_next(struct kafka_request *r, size_t i, size_t k)
{
    const struct kafka_describe_producers_request *in = r->body;
    struct kafka_describe_producers_response *response = r->response;
    struct kafka_describe_producers_response_topic *out = &response->topics[i];
    if (k == 0) {
        out->name = in->topics[i].name;
        (void)KAFKA_ALLOC(&r->arena, out, partitions, in->topics[i].n_partition_indexes);
    }
    if (k == out->n_partitions) {
        return true;
    }
    out->partitions[k].partition_index = in->topics[i].partition_indexes[k];
    out->partitions[k].error_code = (int16_t)describe(r, out->name, &out->partitions[k]);
    return false;
}

void kafka_handle_describe_producers(struct kafka_request *r)
{
    const struct kafka_describe_producers_request *in = r->body;
    struct kafka_describe_producers_response *out = r->response;
    (void)KAFKA_ALLOC(&r->arena, out, topics, in->n_topics);
    kafka_each_in_parts(r, out->n_topics, describe_next, kafka_reply);
}
