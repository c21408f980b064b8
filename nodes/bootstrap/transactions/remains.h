/* What the survivors of a cluster know of its transactions. Their partitions end at different
 * moments. A transaction commits if any of them shows its commit. Synchronous. */
#ifndef NODES_BOOTSTRAP_TRANSACTIONS_REMAINS_H
#define NODES_BOOTSTRAP_TRANSACTIONS_REMAINS_H

#include "nodes/bootstrap/survivors.h"
#include "nodes/bootstrap/transactions/coordinators.h"

struct remains;

/* After survivors_scan; `s` outlives the result. Errors: WEIR_ENOMEM, those of survivors_read. */
int remains_read(const struct survivors *s, struct remains **ret_remains, struct error *err);
void remains_free(struct remains *r); /* NULL is allowed */

struct txn_judge remains_judge(const struct remains *r);
struct coordinators *remains_coordinators(const struct remains *r);
const struct transaction_scan *remains_scan(const struct remains *r,
                                            const struct survivor_partition *p);

/* Transactions of one producer that may lack records or offsets. */
struct torn_range {
    const char *id; /* "": unknown */
    int64_t producer_id;
    uint64_t first, last; /* serials */
};
/* Iterates from *cursor = 0. False: the end. */
bool remains_next_torn(const struct remains *r, size_t *cursor, struct torn_range *ret_range);

#endif
