/* Planned moves of coordinators. KafkaJS looks up the coordinator before each command, but never
 * repeats a commit. So a command that meets a move must not fail:
 *
 *   the leadership is moving, or the next leader is loading   the command waits
 *   this shard has just handed over the transaction           the command is forwarded
 *   the node is about to stop                                 it hands over, and serves on briefly
 *
 * Loop thread. */
#ifndef NODES_BROKER_TRANSACTIONS_MOVES_H
#define NODES_BROKER_TRANSACTIONS_MOVES_H

#include "nodes/broker/cluster/meta_request.h"
#include "nodes/broker/transactions/transactions.h"

struct txn_submission {
    struct txn_request request; /* the caller fills it, and zeroes the rest */
    struct broker *broker;
    const char *id;
    txn_request_cb cb;
    uint64_t deadline_ns;
    struct env_timer retry;
    struct meta_request call;
};
/* As txn_submit. The id must live until the callback. */
int txn_submit_across_moves(struct broker *b, const char *id, struct txn_submission *s,
                            txn_request_cb cb);

/* A transactional producer uses this shard's Kafka port. */
void txn_note_request(struct broker *b);

struct txn_drain {
    struct broker *broker;
    struct env_timer timer;
    uint64_t deadline_ns, moving_ns;
    void (*done)(struct txn_drain *drain);
};
/* Before broker_close. Calls `done` later, within 3 s. False: there is nothing to wait for. */
bool txn_drain_start(struct broker *b, struct txn_drain *drain,
                     void (*done)(struct txn_drain *drain));

#endif
