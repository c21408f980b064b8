/* The settings of groups in Kafka's config requests. */
#ifndef NODES_BROKER_KAFKA_ADMIN_GROUP_CONFIGS_H
#define NODES_BROKER_KAFKA_ADMIN_GROUP_CONFIGS_H

#include "nodes/broker/kafka/admin/changes.h"

#define ADMIN_GROUP_SESSION   "consumer.session.timeout.ms"
#define ADMIN_GROUP_HEARTBEAT "consumer.heartbeat.interval.ms"

/* The group that a resource names. NULL: the entry is refused. */
const char *admin_group_of(struct admin_entry entry, enum access_operation operation,
                           const char *resource_name);
/* The names of the groups that have settings, in the arena. */
const char **admin_keep_group_names(struct kafka_request *r, size_t *ret_n);
/* The admin_plan.reply of AlterConfigs and IncrementalAlterConfigs: changes the groups among the
 * resources, and ends the request. */
void admin_alter_groups(struct kafka_request *r);

#endif
