/* For readers of single records. Not part of the library's interface. */
#ifndef CLIENTS_LOG_BY_BATCH_H
#define CLIENTS_LOG_BY_BATCH_H

#include "clients/log/weir_log.h"

/* As weir_consume, but each fetch brings only one batch. */
int consume_by_batch(struct weir_client *client, const char *topic, uint32_t partition,
                     int64_t from, const struct weir_consumer_events *events,
                     struct weir_consumer **ret_consumer);

#endif
