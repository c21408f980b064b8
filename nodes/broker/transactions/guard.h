/* Keeps a delayed commit or abort from ending a later transaction of the same epoch. A client that
 * gives up a request repeats it on a new connection, or at another coordinator. After a sign of
 * that, the older connections can't end a transaction.
 *
 * A connection is known by the env_now_ns at which it was accepted. One guard for each id, in the
 * shard's memory; all zero at first. Pure. */
#ifndef NODES_BROKER_TRANSACTIONS_GUARD_H
#define NODES_BROKER_TRANSACTIONS_GUARD_H

#include <stdbool.h>
#include <stdint.h>

/* A connection whose request is delayed for so long has been closed as idle. */
#define END_GUARD_DELAY_MAX_NS UINT64_C(900000000000)

struct end_guard {
    uint64_t oldest_ns;  /* older connections are refused, except the adder */
    uint64_t adder_ns;   /* the newest connection that has added to the transaction; 0: none */
    uint64_t begun_ns;   /* when the newest transaction that this shard knows began */
    bool has_missed_end; /* another coordinator has ended that transaction */
    /* When this shard stopped coordinating */
    uint64_t left_serial; /* of the transaction; 0: none, or the shard coordinates it again */
    uint64_t left_ns;
    bool was_planned;
};

bool end_guard_admits(const struct end_guard *g, uint64_t connected_ns);
/* For each successful command. `connected_ns` 0: it came from another broker. */
void end_guard_add(struct end_guard *g, uint64_t connected_ns, bool begins, uint64_t now_ns);
void end_guard_end(struct end_guard *g, uint64_t connected_ns);

void end_guard_leave(struct end_guard *g, uint64_t serial, bool is_planned, uint64_t now_ns);
/* Before the commands of a shard that coordinates since `since_ns`. `open_serial` 0: none. */
void end_guard_resume(struct end_guard *g, uint64_t open_serial, uint64_t since_ns);

#endif
