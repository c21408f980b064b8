/* The handlers of table.c. request.h has their contract. */
#ifndef NODES_BROKER_KAFKA_HANDLERS_H
#define NODES_BROKER_KAFKA_HANDLERS_H

#include "nodes/broker/kafka/request.h"

/* metadata.c */
void kafka_handle_metadata(struct kafka_request *r);
void kafka_handle_describe_cluster(struct kafka_request *r);

/* records/ */
void kafka_handle_produce(struct kafka_request *request);
void kafka_handle_fetch(struct kafka_request *request);
void kafka_handle_list_offsets(struct kafka_request *request);
void kafka_handle_init_producer_id(struct kafka_request *request);
void kafka_handle_offset_for_leader_epoch(struct kafka_request *request);

/* groups/ */

/* admin/ */
void kafka_handle_create_topics(struct kafka_request *r);
void kafka_handle_delete_topics(struct kafka_request *r);
void kafka_handle_create_partitions(struct kafka_request *r);
void kafka_handle_describe_configs(struct kafka_request *r);
void kafka_handle_alter_configs(struct kafka_request *r);
void kafka_handle_incremental_alter_configs(struct kafka_request *r);
void kafka_handle_delete_records(struct kafka_request *r);
void kafka_handle_describe_log_dirs(struct kafka_request *r);
void kafka_handle_list_reassignments(struct kafka_request *r);

/* access/ */

#endif
