/* The handlers of table.c. request.h has their contract. */
#ifndef NODES_BROKER_KAFKA_HANDLERS_H
#define NODES_BROKER_KAFKA_HANDLERS_H

#include "nodes/broker/kafka/request.h"

/* metadata.c */
void kafka_handle_metadata(struct kafka_request *r);
void kafka_handle_describe_cluster(struct kafka_request *r);

/* records/ */

/* groups/ */

/* admin/ */

/* access/ */

#endif
