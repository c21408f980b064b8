/* What Kafka's requests about groups share. The coordinator itself is in nodes/broker/groups.
 *
 *   lookup.c    FindCoordinator; the partition of `groups` for a request
 *   members.c   JoinGroup, SyncGroup, Heartbeat, LeaveGroup
 *   commit.c    OffsetCommit, TxnOffsetCommit
 *   fetch.c     OffsetFetch
 *   delete.c    OffsetDelete, DeleteGroups
 *   describe.c  DescribeGroups, ListGroups
 *   managed_heartbeat.c, managed_describe.c  ConsumerGroupHeartbeat, ConsumerGroupDescribe */
#ifndef NODES_BROKER_KAFKA_GROUPS_LOOKUP_H
#define NODES_BROKER_KAFKA_GROUPS_LOOKUP_H

#include "nodes/broker/groups/coordinator_priv.h"
#include "nodes/broker/kafka/request.h"
#include "proto/kafka/errors.h"

#define KAFKA_GROUPS_PER_REQUEST 16384u

/* Every node folds a batch of `groups` in one piece. No client needs more records in one than this:
 * only a request that repeats partitions has them. */
static inline size_t kafka_group_records_max(const struct kafka_request *r)
{
    return r->broker->n_replicas + TOPIC_PARTITIONS_MAX;
}

/* The partition that coordinates the group, if it is ready here and the client has the right.
 * Otherwise Kafka's error. */
int16_t kafka_group_part(const struct kafka_request *r, const char *group,
                         enum access_operation operation, struct groups_part **ret_part);
/* The same for a group or a transactional id that has passed the checks. */
int16_t kafka_ready_part(const struct kafka_request *r, const char *key,
                         struct groups_part **ret_part);
/* Kafka's error for the status of part_write or part_read. */
int16_t kafka_group_error(int status);
/* False: there are more than KAFKA_GROUPS_PER_REQUEST, and the request has ended. */
bool kafka_groups_fit(struct kafka_request *r, size_t n_groups);
struct classic_sender kafka_group_sender(const char *member_id, const char *instance_id,
                                         int32_t generation);
/* Kafka's form of a member's address, "/127.0.0.1", in the arena. */
const char *kafka_group_host(struct kafka_request *r, const char *peer);
/* Runs the group, and replies once its `version` is stored. The response must not point into the
 * group. If storing fails, the response has only that error, in its member `error_code`. */
void kafka_reply_when_stored(struct kafka_request *r, struct groups_part *part,
                             struct managed_group *g, uint64_t version, int16_t *error_code);

/* Runs part_read for the partitions of these groups, and then `next` as in slices.h. r->data is the
 * struct kafka_confirmed then. If the arena is full, it may end the request instead. */
struct kafka_confirmed;
void kafka_groups_confirm(struct kafka_request *r, const char *const *groups, size_t n_groups,
                          enum access_operation operation, kafka_handler next);
/* kafka_group_part for one of those groups. The view has every commit that was acknowledged before
 * the request. */
int16_t kafka_confirmed_part(const struct kafka_confirmed *confirmed, const char *group,
                             struct groups_part **ret_part);

#endif
