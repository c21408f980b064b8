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
void kafka_handle_offset_for_leader_epoch(struct kafka_request *request);

/* groups/ */
void kafka_handle_find_coordinator(struct kafka_request *r);
void kafka_handle_join_group(struct kafka_request *r);
void kafka_handle_sync_group(struct kafka_request *r);
void kafka_handle_heartbeat(struct kafka_request *r);
void kafka_handle_leave_group(struct kafka_request *r);
void kafka_handle_offset_commit(struct kafka_request *r);
void kafka_handle_txn_offset_commit(struct kafka_request *r);
void kafka_handle_offset_fetch(struct kafka_request *r);
void kafka_handle_offset_delete(struct kafka_request *r);
void kafka_handle_describe_groups(struct kafka_request *r);
void kafka_handle_list_groups(struct kafka_request *r);
void kafka_handle_delete_groups(struct kafka_request *r);
void kafka_handle_consumer_group_describe(struct kafka_request *r);
void kafka_handle_consumer_group_heartbeat(struct kafka_request *r);

/* transactions/ */
void kafka_handle_init_producer_id(struct kafka_request *r);
void kafka_handle_add_partitions_to_txn(struct kafka_request *r);
void kafka_handle_add_offsets_to_txn(struct kafka_request *r);
void kafka_handle_end_txn(struct kafka_request *r);
void kafka_handle_describe_producers(struct kafka_request *r);
void kafka_handle_describe_transactions(struct kafka_request *r);
void kafka_handle_list_transactions(struct kafka_request *r);

/* admin/ */
void kafka_handle_create_topics(struct kafka_request *r);
void kafka_handle_delete_topics(struct kafka_request *r);
void kafka_handle_create_partitions(struct kafka_request *r);
void kafka_handle_describe_configs(struct kafka_request *r);
void kafka_handle_alter_configs(struct kafka_request *r);
void kafka_handle_incremental_alter_configs(struct kafka_request *r);
void kafka_handle_delete_records(struct kafka_request *r);
void kafka_handle_describe_log_dirs(struct kafka_request *r);
void kafka_handle_list_config_resources(struct kafka_request *r);
void kafka_handle_alter_reassignments(struct kafka_request *r);
void kafka_handle_list_reassignments(struct kafka_request *r);

/* access/ */
void kafka_handle_sasl_handshake(struct kafka_request *request);
void kafka_handle_sasl_authenticate(struct kafka_request *request);
void kafka_handle_sasl_token(struct kafka_request *request); /* a frame without a header */
void kafka_handle_describe_acls(struct kafka_request *request);
void kafka_handle_create_acls(struct kafka_request *request);
void kafka_handle_delete_acls(struct kafka_request *request);
void kafka_handle_describe_client_quotas(struct kafka_request *request);
void kafka_handle_alter_client_quotas(struct kafka_request *request);
void kafka_handle_describe_user_scram_credentials(struct kafka_request *request);
void kafka_handle_alter_user_scram_credentials(struct kafka_request *request);

#endif
