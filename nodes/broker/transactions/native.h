/* What the handlers of Weir's own protocol share about transactions. Loop thread. */
#ifndef NODES_BROKER_TRANSACTIONS_NATIVE_H
#define NODES_BROKER_TRANSACTIONS_NATIVE_H

#include "nodes/broker/transactions/transactions.h"
#include "proto/messages.h"

struct conn;
struct replica;

/* The claim borrows the name. False: `m` is NULL or invalid. */
bool txn_native_claim(const Weir__BrokerTransactionId *m, struct txn_claim *ret_claim);
/* Answers with a status of transactions.h. */
void txn_native_refuse(struct conn *c, uint64_t correlation, int status,
                       const struct replica *leader_of);
/* The member has read from the group's current offsets. The commit has passed its other checks. */
int txn_native_check_offsets(struct groups_part *part, const Weir__BrokerGroupCommit *m,
                             struct error *err);
/* Appends a packed BrokerGroups with the id's unfinished transaction, if the client may see it. */
void txn_native_describe(const struct conn *c, struct groups_part *part, const char *id,
                         struct bytes *out);

#endif
