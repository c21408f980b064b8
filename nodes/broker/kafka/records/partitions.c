#include "nodes/broker/kafka/records/partitions.h"

#include <sys/param.h>

#include "nodes/broker/topics/epochs.h"

enum kafka_error records_find_topic(const struct kafka_request *request, const char *name,
                                    enum access_operation operation, const struct topic **ret_topic)
{
    const struct topic *topic = broker_topic(request->broker, name);
    if (!kafka_allows(request, operation, ACCESS_TOPIC, name)) {
        return topic_name_is_hidden(request->broker->topics.names, name)
                   ? KAFKA_UNKNOWN_TOPIC_OR_PARTITION
                   : KAFKA_TOPIC_AUTHORIZATION_FAILED;
    }
    if (topic == NULL) {
        return KAFKA_UNKNOWN_TOPIC_OR_PARTITION;
    }
    *ret_topic = topic;
    return KAFKA_NONE;
}

int32_t records_epoch(const struct replica *r)
{
    return epoch_of_term(r->topic, replica_term(r));
}

enum kafka_error records_find_leader(const struct topic *topic, int32_t partition, int32_t epoch,
                                     struct replica **ret_replica)
{
    struct replica *r = partition >= 0 ? topic_replica(topic, (uint32_t)partition) : NULL;
    if (r == NULL) {
        return KAFKA_UNKNOWN_TOPIC_OR_PARTITION;
    }
    if (r->group == NULL || r->failed[0] != '\0' || !group_is_leader(r->group)) {
        return KAFKA_NOT_LEADER_OR_FOLLOWER;
    }
    if (epoch >= 0 && epoch != records_epoch(r)) {
        return epoch < records_epoch(r) ? KAFKA_FENCED_LEADER_EPOCH : KAFKA_UNKNOWN_LEADER_EPOCH;
    }
    *ret_replica = r;
    return KAFKA_NONE;
}

int32_t records_charge(struct kafka_request *request, enum access_quota quota, size_t bytes)
{
    uint32_t ms = access_charge(request->broker, &request->session->access, quota, bytes);
    if (ms > 0) {
        kafka_pause(request, ms);
    }
    return (int32_t)MIN(ms, INT32_MAX);
}
