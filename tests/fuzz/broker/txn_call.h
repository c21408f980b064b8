/* The real server of TransactionCall, in a broker with one id and partition 0 of any topic. */
#ifndef TESTS_FUZZ_BROKER_TXN_CALL_H
#define TESTS_FUZZ_BROKER_TXN_CALL_H

#include "nodes/broker/transactions/state.h"

/* Serves the body as a verification of `t`, and as a marker. Each must get one valid answer. */
void serve_as_calls(struct txn *t, const uint8_t *body, size_t len);

#endif
