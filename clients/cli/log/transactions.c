/* weir log transactions */
#include <inttypes.h>
#include <string.h>

#include "clients/cli/json.h"
#include "clients/cli/log/groups.h"
#include "clients/cli/log/log.h"
#include "net/json/grow.h"

#define CLI_ARGS struct log_topic_args

static bool has_topic(const Weir__BrokerTransaction *t, const char *topic)
{
    for (size_t i = 0; i < t->n_topics; i++) {
        if (strcmp(t->topics[i]->topic, topic) == 0) {
            return true;
        }
    }
    return false;
}

static void print_line(const Weir__BrokerTransaction *t)
{
    printf("%-32s %-10s age %.1f s, timeout %g s", group_shown(t->transaction->name), t->state,
           (double)t->age_ms / 1000, (double)t->timeout_ms / 1000);
    for (size_t i = 0; i < t->n_topics; i++) {
        const Weir__BrokerGroupTopic *topic = t->topics[i];
        printf("  %s", topic->topic);
        for (size_t k = 0; k < topic->n_partitions; k++) {
            printf("%c%u", k == 0 ? '-' : ',', topic->partitions[k]);
        }
    }
    printf("\n");
}

static json_t *json_of(const Weir__BrokerTransaction *t)
{
    char producer[sizeof("-9223372036854775808")]; /* too large for many readers of JSON */
    json_t *partitions = json_array();
    for (size_t i = 0; i < t->n_topics; i++) {
        const Weir__BrokerGroupTopic *topic = t->topics[i];
        for (size_t k = 0; k < topic->n_partitions; k++) {
            partitions = json_with_element(partitions, json_pack("{s:s, s:I}", "topic",
                                                                 topic->topic, "partition",
                                                                 (json_int_t)topic->partitions[k]));
        }
    }
    (void)snprintf(producer, sizeof(producer), "%" PRId64, t->transaction->id);
    return json_pack("{s:s, s:s, s:I, s:I, s:s, s:I, s:o}", "id", t->transaction->name, "state",
                     t->state, "age_ms", (json_int_t)t->age_ms, "timeout_ms",
                     (json_int_t)t->timeout_ms, "producer_id", producer, "epoch",
                     (json_int_t)t->transaction->epoch, "partitions", partitions);
}

/* A node before 0.4 answers with its groups instead. Its cluster has no transactions. */
static enum cli_exit list_partition(struct ask *ask, uint32_t partition, const char *topic,
                                    json_t *out)
{
    Weir__BrokerGroupDescribeRequest m = WEIR__BROKER_GROUP_DESCRIBE_REQUEST__INIT;
    const struct ask_node *node = NULL;
    m.partition = partition;
    m.transactions = true;
    if (group_ask_coordinator(ask, BROKER_GROUP_DESCRIBE_REQUEST, &m.base, BROKER_GROUPS, &node) !=
        0) {
        return cli_fail(CLI_UNAVAILABLE, "partition %u of topic groups: %s", partition,
                        node != NULL ? node->text : "it has no coordinator now");
    }
    const Weir__BrokerGroups *all = (const Weir__BrokerGroups *)node->answer;
    for (size_t i = 0; i < all->n_transactions; i++) {
        const Weir__BrokerTransaction *t = all->transactions[i];
        if (t->transaction == NULL || (topic != NULL && !has_topic(t, topic))) {
            continue;
        }
        if (!ask->cluster->json) {
            print_line(t);
        } else if (json_array_append_new(out, json_of(t)) != 0) {
            return cli_fail(CLI_FAILED, "out of memory");
        }
    }
    return CLI_OK;
}

static enum cli_exit run_transactions(struct ask *ask, void *args)
{
    const struct log_topic_args *a = args;
    uint32_t n = group_topic_partitions(ask, CONFIG_TOPIC_GROUPS);
    if (n == 0) {
        return cli_fail(CLI_UNAVAILABLE, "the cluster has no topic groups");
    }
    if (a->topic != NULL && group_topic_partitions(ask, a->topic) == 0) {
        return cli_fail(CLI_FAILED, "no topic '%s'", a->topic);
    }
    json_t *out = json_array();
    enum cli_exit rv = CLI_OK;
    for (uint32_t p = 0; p < n && rv == CLI_OK; p++) {
        rv = list_partition(ask, p, a->topic, out);
    }
    if (rv == CLI_OK && a->cluster.json) {
        return cli_print_json(out);
    }
    json_decref(out);
    return rv;
}

const struct cli_command log_transactions_command = {
    .name = "transactions",
    .summary = "open transactions",
    .doc = "The unfinished transactions of the cluster, or those in TOPIC: producer, state, age "
           "and partitions. Consumers of these partitions wait for them.",
    CLI_OPTIONS(log_topic_options),
    ASK_RUN(run_transactions),
};
