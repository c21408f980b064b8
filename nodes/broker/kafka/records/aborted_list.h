/* The aborted transactions of a Fetch response, in the order in which its batches show them.
 *
 * KafkaJS takes at most one entry per record, and only the list's head. In another order, it would
 * deliver aborted records. franz-go needs each producer's entries in ascending order. Java,
 * librdkafka and sarama sort the list themselves. */
#ifndef NODES_BROKER_KAFKA_RECORDS_ABORTED_LIST_H
#define NODES_BROKER_KAFKA_RECORDS_ABORTED_LIST_H

#include "log/transactions/aborted.h"
#include "proto/kafka/codec.h"

/* `aborted` is not empty, and `ret_list` has room for all of it. WEIR_ENOMEM. */
int aborted_list_fill(const struct aborted_ranges *aborted, const uint8_t *batches, size_t len,
                      struct kafka_fetch_response_aborted_transaction *ret_list);

#endif
