/* Keeps a producer's records in order when a batch fails with an error that clients retry.
 *
 * The batches that the client has sent behind it must fail too. Otherwise they would be stored
 * before its second attempt. So the partition is blocked for this connection until that attempt
 * arrives, or until the client must have seen the error. One per connection; pure. */
#ifndef NODES_BROKER_KAFKA_RECORDS_ORDER_H
#define NODES_BROKER_KAFKA_RECORDS_ORDER_H

#include <stdbool.h>
#include <stdint.h>

#include "base/list.h"

#define ORDER_BLOCKS_MAX 1024u
/* A request that arrives this soon after an error was sent may have crossed it. */
#define ORDER_CROSSING_NS 100000000u
/* A block does not end between two requests that follow each other this closely ... */
#define ORDER_BURST_NS 20000000u
/* ... unless the error is this old. */
#define ORDER_BLOCK_MAX_NS 1000000000u

struct order_request {
    struct list link;
    uint64_t serial;
    uint64_t received_ns; /* set by the caller */
};

struct order_batch {
    const struct order_request *request;
    uint64_t partition; /* any number that identifies it */
    uint32_t checksum;
};

struct batch_order {
    struct list unanswered; /* struct order_request.link, the oldest first */
    uint64_t n_requests;
    uint64_t unaware_serial; /* requests below it may have left before the client saw an error */
    struct order_block *blocks;
    unsigned n_blocks;
};

void batch_order_init(struct batch_order *o);
void batch_order_close(struct batch_order *o);
void batch_order_begin(struct batch_order *o, struct order_request *request);
void batch_order_end(struct batch_order *o, struct order_request *request, uint64_t now_ns);
/* False: there is no room for the block, and the connection must not continue. */
bool batch_order_block(struct batch_order *o, const struct order_batch *failed, uint64_t now_ns);
/* False: the batch must fail. */
bool batch_order_admits(struct batch_order *o, const struct order_batch *batch, uint64_t now_ns);
/* An idempotent producer may have sent this request before it saw an earlier error. That does not
 * depend on times, because it has few requests in flight. A gap in its sequence is then no fault of
 * its own. It must not be reported: the producer would number its batches anew, and repeat some. */
bool batch_order_may_have_crossed(const struct batch_order *o, const struct order_request *request);

#endif
