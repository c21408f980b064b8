/* Shared by the checkers. Each reads a whole history and reports anomalies. They know nothing about
 * the servers: only the history counts. */
#ifndef JEPSEN_CHECK_CHECK_H
#define JEPSEN_CHECK_CHECK_H

#include "jepsen/check/report.h"
#include "jepsen/history/ops.h"

struct checker {
    const char *name;
    const char *about;
    void (*check)(const struct ops *ops, struct report *r);
};

/* kafka.c: sends and polls of a log (jepsen.tests.kafka's anomalies). */
void check_kafka(const struct ops *ops, struct report *r);
/* The same, but undecided without commits, aborts, reads, or offsets in a transaction. */
void check_txn(const struct ops *ops, struct report *r);
/* linear.c: registers, each key separately (Wing and Gong 1993; Lowe 2017). */
void check_linear(const struct ops *ops, struct report *r);
/* bank.c: transfers between accounts. */
void check_bank(const struct ops *ops, struct report *r);
/* ledger.c: bookings with idempotency keys, double entry. */
void check_ledger(const struct ops *ops, struct report *r);
/* set.c: added elements, and reads of all (jepsen.checker/set-full). */
void check_set(const struct ops *ops, struct report *r);
/* chat.c: rooms, as gateways show them. */
void check_chat(const struct ops *ops, struct report *r);
/* lifecycle.c: broadcasts, sessions and playlists, as edges show them; stalls of players. */
void check_lifecycle(const struct ops *ops, struct report *r);
/* stats.c, for every history: successes, longest downtime, and recovery time after faults. */
void check_stats(const struct ops *ops, struct report *r);

#endif
