/* Metadata waits briefly for running elections. A client asks for it as soon as a broker dies, some
 * milliseconds before the partitions have new leaders. After an answer without a leader, librdkafka
 * asks again only at its next scan, up to a second later. */
#ifndef NODES_BROKER_KAFKA_ELECTIONS_H
#define NODES_BROKER_KAFKA_ELECTIONS_H

#include "nodes/broker/kafka/request.h"

/* Zeroed at first. */
struct election_wait {
    struct env_timer timer;
    struct kafka_request *request;
    kafka_handler retry;
    uint64_t deadline_ns;
};

/* Continues with `retry` after a short pause. False: the request must be answered as it is. */
bool elections_await(struct election_wait *wait, struct kafka_request *request,
                     kafka_handler retry);

#endif
