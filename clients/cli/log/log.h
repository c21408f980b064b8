/* The commands of `weir log`, one file each. */
#ifndef CLIENTS_CLI_LOG_LOG_H
#define CLIENTS_CLI_LOG_LOG_H

#include "clients/blocking/wait.h"
#include "clients/cli/cli.h"
#include "clients/cli/login.h"
#include "clients/log/weir_log.h"

extern const struct cli_command log_produce_command, log_consume_command, log_describe_command,
    log_verify_command, log_scrub_command, log_dump_command, log_topics_command, log_groups_command,
    log_transactions_command;

/* Arguments of a command for one topic or all: [TOPIC], and the cluster. */
struct log_topic_args {
    struct cli_cluster cluster;
    const char *topic; /* NULL: all */
};
extern const struct cli_option log_topic_options[];

/* A client of the cluster, with the cluster's brokers and timeout. */
enum cli_exit log_client_open(const struct cli_cluster *cluster,
                              const struct weir_client_options *options,
                              struct weir_client **ret_client);
/* The number of partitions of the topic. Fails if the topic or the given partition does not
 * exist. */
enum cli_exit log_find_topic(const struct cli_cluster *cluster, struct weir_client *client,
                             const char *topic, const uint64_t *partition,
                             uint32_t *ret_partitions);

#endif
