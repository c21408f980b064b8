/* librdkafka's clients, as `log-kafka` and `log-txn` use them. Any thread. */
#ifndef JEPSEN_WORKLOADS_KAFKA_CLIENTS_H
#define JEPSEN_WORKLOADS_KAFKA_CLIENTS_H

#include <librdkafka/rdkafka.h>
#include <stdio.h>

#include "jepsen/workloads/log_driver.h"

#define KAFKA_CONFIG LOG_CONFIG "\nkafka.tls = no\nkafka.login = no\nkafka.group_delay_ms = 0"

struct kafka_clients {
    char brokers[HOSTS_MAX * 32];
    FILE *log;      /* librdkafka's messages, with the history's time */
    double began_s; /* the history, which a stuck client can outlive */
};

int kafka_clients_open(struct kafka_clients *all, struct run *run, struct error *err);
/* After the last client is destroyed. */
void kafka_clients_close(struct kafka_clients *all);
void kafka_clients_log(const struct kafka_clients *all, const rd_kafka_t *kafka, int level,
                       const char *facility, const char *text);

/* Both take `conf`, also on failure. `pairs`: names and values of options, then NULL. */
int kafka_producer_open(const struct kafka_clients *all, rd_kafka_conf_t *conf,
                        const char *const *pairs, rd_kafka_t **ret_kafka, struct error *err);
int kafka_consumer_open(const struct kafka_clients *all, rd_kafka_conf_t *conf, const char *group,
                        rd_kafka_t **ret_kafka, struct error *err);

/* The delivery report gets `data`. The caller destroys the error. */
rd_kafka_error_t *kafka_send(rd_kafka_t *kafka, uint32_t key, const char *text, size_t n,
                             void *data);
/* `mask`: a bit per key. */
int kafka_assign(rd_kafka_t *kafka, unsigned mask, int64_t offset, struct error *err);
int kafka_subscribe(rd_kafka_t *kafka, struct error *err);

#endif
