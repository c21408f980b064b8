/* The port for Kafka's clients on one shard (docs/reference/kafka.md). The broker's loop.
 *
 *   server.c    the listener, and the limits that all connections share
 *   conn.c      the order of requests and replies
 *   input.c     frames
 *   shares.c    the memory of each user or address
 *   table.c     the handlers, and ApiVersions
 *   brokers.c   shards as Kafka's brokers
 *   metadata.c  Metadata and DescribeCluster */
#ifndef NODES_BROKER_KAFKA_SERVER_H
#define NODES_BROKER_KAFKA_SERVER_H

#include "base/env.h"

struct broker;
struct kafka_server;

/* Lists the metrics. Listens if the node has a `kafka` address; else *ret_server is NULL. `tls` is
 * the env of the sockets with kafka.tls. */
int kafka_server_open(struct broker *b, struct env *tls, struct kafka_server **ret_server,
                      struct error *err);
/* The following ones accept NULL. At each sweep. */
void kafka_server_sweep(struct kafka_server *s, uint64_t now_ns);
/* Each connection is one more part for the closing broker to wait for. It then frees `s`. */
void kafka_server_stop(struct kafka_server *s);

#endif
