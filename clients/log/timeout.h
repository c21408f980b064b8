/* The timeout of a client that is about to be freed. */
#ifndef CLIENTS_LOG_TIMEOUT_H
#define CLIENTS_LOG_TIMEOUT_H

#include "clients/log/weir_log.h"

/* Lowers timeout_ms, also for the records that are under way. A shorter timeout stays. */
void client_shorten_timeout(struct weir_client *client, uint32_t timeout_ms);

#endif
