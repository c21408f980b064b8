/* What the requests for records share: finding a partition, and quotas.
 * Results are Kafka's error codes. The broker's loop. */
#ifndef NODES_BROKER_KAFKA_RECORDS_PARTITIONS_H
#define NODES_BROKER_KAFKA_RECORDS_PARTITIONS_H

#include "nodes/broker/broker_priv.h"
#include "nodes/broker/kafka/request.h"

/* A partition can't be read. A damaged range is being repaired from another replica, and a shortage
 * passes. All clients retry after this error; old ones don't know KAFKA_STORAGE_ERROR. */
#define RECORDS_READ_ERROR KAFKA_NOT_LEADER_OR_FOLLOWER

/* The topic, if the client may do this with it. The pointer is valid until the handler waits. */
enum kafka_error records_find_topic(const struct kafka_request *request, const char *name,
                                    enum access_operation operation,
                                    const struct topic **ret_topic);
/* The partition's replica, if this shard leads it. `epoch` is the client's, or -1. */
enum kafka_error records_find_leader(const struct topic *topic, int32_t partition, int32_t epoch,
                                     struct replica **ret_replica);
int32_t records_epoch(const struct replica *r);

/* Counts the bytes against the user's quota, and pauses the connection if it is exceeded. Returns
 * the throttle time of the response. */
int32_t records_charge(struct kafka_request *request, enum access_quota quota, size_t bytes);

#endif
