#include "config/kafka.h"

#include <string.h>

bool config_has_kafka_tls(const struct config *config)
{
    return config->listen.kafka.port != 0 && config->kafka_tls != 0;
}

static int check_line(const struct config_node *node, const char *file, struct error *err)
{
    const char *host = node->kafka.host;
    if (node->no_log) {
        return error_set(err, WEIR_ECONFIG,
                         "%s: cluster.node %s has kafka= and log=no; only nodes with the log serve "
                         "Kafka's clients",
                         file, node->name);
    }
    if (strcmp(host, "0.0.0.0") == 0 || strcmp(host, "::") == 0) {
        return error_set(err, WEIR_ECONFIG,
                         "%s: cluster.node %s: kafka= is the address that clients connect to; to "
                         "listen on all addresses, add listen.kafka = *:%u",
                         file, node->name, node->kafka.port);
    }
    if (node->id > CONFIG_KAFKA_ID_MAX) {
        return error_set(err, WEIR_ECONFIG, "%s: cluster.node %s: kafka= needs an id of at most %u",
                         file, node->name, CONFIG_KAFKA_ID_MAX);
    }
    return 0;
}

static void warn_of_risks(struct config *config, const char *file, unsigned n_with, unsigned n_log)
{
    const struct config_address *at = &config->listen.kafka;
    if (n_with > 0 && n_with < n_log) {
        config_warn(config,
                    "%s: only some nodes with the log have kafka=; Kafka's clients can't use the "
                    "partitions that the others lead",
                    file);
    }
    if (at->port != 0 && config->kafka_login == 0 && !config_is_loopback(at->host)) {
        config_warn(config,
                    "%s: kafka.login = no: whoever reaches port %u can read the chat and the "
                    "ledger, and delete topics",
                    file, at->port);
    }
}

static int check_group_timeouts(const struct config *config, const char *file, struct error *err)
{
    if (config->kafka_group_heartbeat_ms >= config->kafka_group_session_ms) {
        return error_set(err, WEIR_ECONFIG,
                         "%s: kafka.group_heartbeat_ms must be less than kafka.group_session_ms",
                         file);
    }
    if (config->kafka_group_session_ms > config->kafka_group_session_ms_max) {
        return error_set(err, WEIR_ECONFIG,
                         "%s: kafka.group_session_ms must not exceed kafka.group_session_ms_max",
                         file);
    }
    return 0;
}

int config_settle_kafka(struct config *config, const char *file, bool has_events_option,
                        struct error *err)
{
    unsigned n_with = 0;
    unsigned n_log = 0;
    for (uint32_t i = 0; i < config->n_nodes; i++) {
        const struct config_node *node = &config->nodes[i];
        int rv = node->kafka.port != 0 ? check_line(node, file, err) : 0;
        if (rv != 0) {
            return rv;
        }
        n_with += node->kafka.port != 0;
        n_log += !node->no_log;
    }
    if (config->listen.kafka.port != 0 && config_self(config)->kafka.port == 0) {
        return error_set(err, WEIR_ECONFIG,
                         "%s: listen.kafka needs kafka=HOST:PORT in this node's cluster.node line: "
                         "the address that clients connect to",
                         file);
    }
    if (!has_events_option) {
        config->kafka_events = n_with > 0;
    }
    warn_of_risks(config, file, n_with, n_log);
    return check_group_timeouts(config, file, err);
}
