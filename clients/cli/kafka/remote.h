/* A blocking connection to one broker of another cluster, for Kafka 1.1 and later.
 *
 * It does not use librdkafka, because the version of Debian 12 can't log in to Kafka 4 with
 * SCRAM. */
#ifndef CLIENTS_CLI_KAFKA_REMOTE_H
#define CLIENTS_CLI_KAFKA_REMOTE_H

#include "clients/cli/kafka/properties.h"
#include "config/config.h"
#include "proto/kafka/codec.h"

struct kafka_remote;

/* Connects and logs in. The timeout is for each step. WEIR_EUNAVAILABLE, WEIR_ETIMEOUT, WEIR_EAUTH,
 * WEIR_EPROTO, WEIR_ENOMEM. */
int kafka_remote_open(const struct config_address *address, const struct kafka_security *security,
                      uint32_t timeout_ms, struct kafka_remote **ret_remote, struct error *err);
void kafka_remote_close(struct kafka_remote *remote);
/* The response is borrowed until the next call. NULL: `err` says why. */
const void *kafka_remote_call(struct kafka_remote *remote, int16_t key, int16_t version,
                              const void *request, struct error *err);

#endif
