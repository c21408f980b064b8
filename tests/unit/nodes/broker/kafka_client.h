/* Hand-made requests to the Kafka ports of a harness, over blocking sockets. Responses live until
 * kafka_client_close. Any surprise fails the test. */
#ifndef TESTS_UNIT_NODES_BROKER_KAFKA_CLIENT_H
#define TESTS_UNIT_NODES_BROKER_KAFKA_CLIENT_H

#include "harness.h"
#include "proto/kafka/codec.h"

#define KAFKA_CLIENT_CONFIG                                                                        \
    "kafka.tls = no\nkafka.login = no\nkafka.events = no\nlog.topic = meta partitions=1\n"

struct kafka_client {
    struct harness *h;
    int fd[HARNESS_NODES]; /* -1: not connected */
    int32_t correlation;
    struct kafka_arena arena;
};

void kafka_client_open(struct kafka_client *c, struct harness *h);
void kafka_client_close(struct kafka_client *c);
void kafka_client_disconnect(struct kafka_client *c, unsigned node);
void kafka_client_stop_broker(struct kafka_client *c, unsigned node);

/* Connects if necessary. Returns what kafka_client_receive needs. */
struct kafka_header kafka_client_send(struct kafka_client *c, unsigned node, int key, int version,
                                      const void *request);
/* The next frame, which must be the response to this request. NULL: the broker has closed. */
void *kafka_client_receive(struct kafka_client *c, unsigned node, struct kafka_header header);
void *kafka_client_ask(struct kafka_client *c, unsigned node, int key, int version,
                       const void *request);

/* `settings`: names and values in turn, then NULL; or NULL. Returns the topic's id. */
struct kafka_uuid kafka_client_create(struct kafka_client *c, const char *topic, int32_t partitions,
                                      const char *const *settings);
/* Waits until no running node has the topic. */
void kafka_client_delete(struct kafka_client *c, const char *topic);
/* Waits until a running node names itself as the leader, and returns its index. `ret_epoch` may be
 * NULL. */
unsigned kafka_client_leader(struct kafka_client *c, const char *topic, int32_t partition,
                             int32_t *ret_epoch);
/* Between two looks at a condition. Fails the test after ten minutes of them. */
void kafka_client_pause(unsigned *n_pauses);

#endif
