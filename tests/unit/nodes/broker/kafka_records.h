/* Batches, and requests for one partition, for the tests of Kafka's Produce and Fetch. */
#ifndef TESTS_UNIT_NODES_BROKER_KAFKA_RECORDS_H
#define TESTS_UNIT_NODES_BROKER_KAFKA_RECORDS_H

#include "kafka_client.h"

#define LATEST   (-1)
#define EARLIEST (-2)
#define HIGHEST  (-3) /* timestamp */

struct target {
    const char *topic;
    int32_t partition;
};

struct batch_spec {
    unsigned records;     /* 0: one */
    size_t value_size;    /* of each */
    const char *key;      /* of each */
    const int64_t *times; /* NULL: now */
    int64_t producer;     /* 0: none */
    int16_t epoch;
    int32_t sequence;
    bool gzip, without_max_time;
};
/* In the client's arena. */
struct kafka_bytes make_batch(struct kafka_client *c, struct batch_spec spec);
int64_t new_producer(struct kafka_client *c, unsigned node);
/* The error that a change of the leader causes. */
bool is_leader_error(int16_t error);

struct kafka_produce_request *produce_request(struct kafka_client *c, struct target to,
                                              int16_t acks, struct kafka_bytes batch);
struct kafka_header send_produce(struct kafka_client *c, unsigned node, struct target to,
                                 int16_t acks, struct kafka_bytes batch);
/* Fails the test if an error comes with an offset. */
struct kafka_produce_response_partition receive_produce(struct kafka_client *c, unsigned node,
                                                        struct kafka_header header);
/* These four go to the leader, and again after an error for which is_leader_error holds. */
struct kafka_produce_response_partition produce(struct kafka_client *c, struct target to,
                                                struct kafka_bytes batch);
struct kafka_fetch_response_partition fetch(struct kafka_client *c, struct target from,
                                            int64_t offset, int32_t bytes_max);
const struct kafka_fetch_response_partition *fetch_with(struct kafka_client *c, struct target from,
                                                        int version,
                                                        const struct kafka_fetch_request *request);
struct kafka_list_offsets_response_partition list_offset(struct kafka_client *c, struct target of,
                                                         int64_t time);
/* Produces the batch once, as a new idempotent producer, and returns its offset. */
int64_t store(struct kafka_client *c, struct target to, struct batch_spec spec);

/* For one partition, without waiting. In the client's arena. */
struct kafka_fetch_request *fetch_request(struct kafka_client *c, struct target from,
                                          int64_t offset, int32_t bytes_max);
struct kafka_list_offsets_response_partition list_offset_at(struct kafka_client *c, unsigned node,
                                                            struct target of, int64_t time);
/* Checks each batch, and that they follow each other. Returns their number. */
unsigned check_batches(struct kafka_bytes records, int64_t *ret_first, int64_t *ret_next);

#endif
