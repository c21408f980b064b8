/* For Weir's nodes; not part of the library's interface. */
#ifndef CLIENTS_LOG_TRIM_H
#define CLIENTS_LOG_TRIM_H

#include "clients/log/weir_log.h"

/* Allows the partition's leader to delete expired records below `limit` (BrokerTrim in
 * proto/broker.proto). The request may be lost, so the caller repeats it at intervals. */
void client_trim(struct weir_client *client, const char *topic, uint32_t partition, int64_t limit);

#endif
