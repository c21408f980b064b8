/* The handlers of table.c. request.h has their contract. */
#ifndef NODES_BROKER_KAFKA_HANDLERS_H
#define NODES_BROKER_KAFKA_HANDLERS_H

#include "nodes/broker/kafka/request.h"

/* metadata.c */

/* records/ */

/* groups/ */

/* admin/ */

/* access/ */

#endif
