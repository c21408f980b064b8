/* The brokers of a node, one per shard (config/shard.h), each on a loop thread of its own. Start and
 * stop are called from another thread and block. */
#ifndef NODES_BROKER_BROKER_THREAD_H
#define NODES_BROKER_BROKER_THREAD_H

#include "config/config.h"

struct broker_threads;
struct detour_table;

/* The files of the certificate that Kafka's clients see. */
struct broker_certificate {
    char cert[CONFIG_PATH_MAX + 32], key[CONFIG_PATH_MAX + 32];
};

/* Calls broker_open for each of log.shards and waits for it; all or none start. `config` must
 * outlive the threads. */
int broker_start(const struct config *config, struct broker_threads **ret_threads,
                 struct error *err);
/* The same for a whole node. The certificate is copied, and the table of detours is borrowed. Each
 * may be NULL. */
int broker_start_with(const struct config *config, const struct broker_certificate *certificate,
                      struct detour_table *detours, struct broker_threads **ret_threads,
                      struct error *err);
/* For new connections of Kafka's clients. Does not block. */
void broker_use_certificate(struct broker_threads *threads,
                            const struct broker_certificate *certificate);
/* Reloads the brokers' TLS files (tls_net_reload) and logs the result. Does not block. */
void broker_reload(struct broker_threads *threads);
/* Blocks until all brokers are drained and closed and their threads have ended. */
void broker_stop(struct broker_threads *threads);

#endif
