/* Kafka's errors about transactions. Clients end at an error that they don't expect for a request,
 * so the code depends on the request and its version. The coordinator is nodes/broker/transactions.
 *
 *   commands.c   InitProducerId, AddPartitionsToTxn, AddOffsetsToTxn, EndTxn
 *   describe.c   DescribeTransactions, ListTransactions
 *   producers.c  DescribeProducers
 *
 * Produce is in records/produce.c, and TxnOffsetCommit in groups/commit.c. */
#ifndef NODES_BROKER_KAFKA_TRANSACTIONS_ERRORS_H
#define NODES_BROKER_KAFKA_TRANSACTIONS_ERRORS_H

#include "nodes/broker/kafka/request.h"
#include "nodes/broker/transactions/transactions.h"

#define KAFKA_TXN_NOT_UPGRADED                                                                     \
    "Transactions are available once all nodes of the log run 0.4 or later."

/* For a status of transactions.h. */
int16_t kafka_txn_error(const struct kafka_header *header, int status);
/* Checks the right, the id, and the level. Without `meta`, the coordinator refuses new ids.
 * A request that passes counts for txn_note_request. */
int16_t kafka_txn_check(const struct kafka_request *r, const char *id,
                        enum access_operation operation);
/* Logs a reason that the response has no room for; at most one in ten seconds. */
void kafka_txn_complain(const struct kafka_request *r, const char *id, const char *reason);

#endif
