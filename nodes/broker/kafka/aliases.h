/* Translates the names of topics that are stored under an alias (topics/names.h), so that handlers
 * see only stored names. Any thread.
 *
 * These fields of the table count as names of topics: `topic`, `topic_name`, lists whose name ends
 * with `topic_names`, the `name` of a struct whose name ends with `_topic`, and the `resource_name`
 * in messages about settings. */
#ifndef NODES_BROKER_KAFKA_ALIASES_H
#define NODES_BROKER_KAFKA_ALIASES_H

#include "proto/kafka/schema.h"

void kafka_aliases_apply(const struct kafka_type *type, void *request);
void kafka_aliases_remove(const struct kafka_type *type, void *response);

#endif
