#include "clients/cli/log/log.h"

#include "base/address.h"

#define POLL_MS 50

const struct cli_command *const cli_log_commands[] = {
    &log_produce_command,      &log_consume_command,
    &log_describe_command,     &log_verify_command,
    &log_scrub_command,        &log_dump_command,
    &log_topics_command,       &log_groups_command,
    &log_transactions_command, NULL,
};

#define CLI_ARGS struct log_topic_args
const struct cli_option log_topic_options[] = {
    {"[TOPIC]", CLI_TEXT(topic)},
    {CLI_INCLUDE(cluster, cli_login_options)},
    {0},
};

enum cli_exit log_client_open(const struct cli_cluster *cluster,
                              const struct weir_client_options *options,
                              struct weir_client **ret_client)
{
    struct weir_client_options o = *options;
    char addresses[CONFIG_NODES_MAX][ADDRESS_TEXT_MAX];
    const char *seeds[CONFIG_NODES_MAX];
    struct error err = {0};
    if (cluster->n_brokers == 0) {
        return cli_fail(CLI_USAGE, "no broker given: use --config or --brokers");
    }
    for (unsigned i = 0; i < cluster->n_brokers; i++) {
        seeds[i] = address_write(addresses[i], cluster->brokers[i].host, cluster->brokers[i].port);
    }
    o.seeds = seeds;
    o.n_seeds = cluster->n_brokers;
    o.secret = cluster->secret;
    enum cli_exit tls = cli_cluster_sockets(cluster, &o.sockets);
    if (tls != CLI_OK) {
        return tls;
    }
    o.timeout_ms = cluster->timeout_ms;
    int rv = cluster->login != NULL ? weir_client_new_as(blocking_env(), &o, cluster->login,
                                                         cluster->password, ret_client, &err)
                                    : weir_client_new(blocking_env(), &o, ret_client, &err);
    return rv == 0 ? CLI_OK : cli_fail(cli_exit_of(rv), "%s", err.text);
}

struct finding {
    struct weir_topic_req req;
    struct blocking_wait wait;
    bool is_answered;
    int status;
    uint32_t n_partitions;
};

static void on_topic(struct weir_topic_req *req, int status, uint32_t n_partitions)
{
    struct finding *f = req->data;
    f->status = status;
    f->n_partitions = n_partitions;
    f->is_answered = true;
    blocking_done(&f->wait);
}

enum cli_exit log_find_topic(const struct cli_cluster *cluster, struct weir_client *client,
                             const char *topic, const uint64_t *partition, uint32_t *ret_partitions)
{
    struct finding f = {.req.data = &f, .status = WEIR_EAUTH};
    const char *text = NULL;
    weir_topic(client, topic, &f.req, on_topic);
    /* Retrying can't fix a wrong secret, so stop waiting. */
    while (!f.is_answered && weir_client_trouble(client, &text) != WEIR_EAUTH) {
        (void)blocking_wait(&f.wait, POLL_MS);
    }
    if (!f.is_answered) {
        list_remove(&f.req.link);
    }
    int trouble = f.status != 0 ? weir_client_trouble(client, &text) : 0;
    if (trouble != 0) {
        bool is_of_secret = trouble == WEIR_EAUTH && cluster->login == NULL;
        return cli_fail(trouble == WEIR_EAUTH ? CLI_FAILED : cli_exit_of(f.status), "%s%s", text,
                        is_of_secret ? CLI_SECRET_HELP : "");
    }
    if (f.status != 0) {
        return cli_fail(cli_exit_of(f.status), "topic '%s': %s%s", topic, error_name(f.status),
                        f.status == WEIR_ENOTFOUND && cluster->login != NULL
                            ? ", or the user has no right on it"
                            : "");
    }
    if (partition != NULL && *partition >= f.n_partitions) {
        return cli_fail(CLI_USAGE, "topic '%s' has partitions 0 to %u", topic, f.n_partitions - 1);
    }
    *ret_partitions = f.n_partitions;
    return CLI_OK;
}
