/* weir cluster status */
#include <jansson.h>
#include <string.h>
#include <sys/param.h>

#include "base/text/utf8.h"
#include "clients/cli/ask.h"
#include "clients/cli/json.h"
#include "clients/cli/replicas.h"
#include "config/table.h"
#include "net/json/grow.h"
#include "nodes/commands/cluster/cluster.h"
#include "nodes/commands/cluster/homes.h"
#include "nodes/commands/cluster/problems.h"
#include "nodes/commands/cluster/upgrade.h"
#include "nodes/commands/restore/hold.h"
#include "nodes/runtime/json/upgrade.h"

#define CLOCK_SLACK_MS 1000
#define STRANGER       "it runs, but is no member; it needs cluster.join = yes and weir cluster add"

/* Why node k is not a working member although it may answer; NULL: it is one. The other nodes
 * reject a node with another cluster's data. */
static const char *failure_of(const struct replicas *r, unsigned k)
{
    return replicas_node(r, k) == NULL ? r->down[k]
           : replicas_foreign(r, k)    ? "its data folder belongs to another cluster"
           : replicas_cut_off(r, k)    ? "it has no link to the other nodes"
                                       : NULL;
}

/* Entries that the leader has and the slowest other replica lacks. */
static uint64_t lag_of(const Weir__BrokerReplicaStatus *leader)
{
    uint64_t lag = 0;
    for (size_t i = 0; i < leader->n_peers; i++) {
        uint64_t match = leader->peers[i]->match_index;
        uint64_t behind = leader->last_index > match ? leader->last_index - match : 0;
        lag = behind > lag ? behind : lag;
    }
    return lag;
}

/* Of partition i on node k; NULL: none. */
static const Weir__BrokerReplicaStatus *replica_of(const struct replicas *r, unsigned k, size_t i)
{
    const Weir__BrokerReplicaStatus *s = replicas_foreign(r, k) ? NULL : replicas_status(r, k, i);
    return s != NULL && !s->absent ? s : NULL;
}

/* --- As text --- */

static void print_roles(uint32_t bits)
{
    bool first = true;
    for (size_t i = 0; i < role_names_len; i++) {
        if ((bits & role_names[i].bit) != 0) {
            printf("%s%s", first ? "" : ",", role_names[i].name);
            first = false;
        }
    }
}

static void print_clock(const Weir__BrokerStatus *s)
{
    int64_t ms = s->clock_skew_ms;
    if (!s->clock_known) {
        return;
    }
    if (ms <= CLOCK_SLACK_MS && ms >= -CLOCK_SLACK_MS) {
        printf("  clock ok");
    } else {
        printf("  CLOCK %.1f s %s", (double)(ms < 0 ? -ms : ms) / 1e3, ms < 0 ? "BEHIND" : "AHEAD");
    }
}

static void print_node(const struct replicas *r, unsigned k)
{
    const struct ask_node *n = &r->ask->nodes[k];
    const Weir__BrokerStatus *s = replicas_node(r, k);
    const char *trouble = failure_of(r, k);
    if (trouble != NULL) {
        printf("%-8s %-22s %-7s %s\n", n->name[0] != '\0' ? n->name : "?", n->address,
               s == NULL                ? "down"
               : replicas_foreign(r, k) ? "foreign"
                                        : "cut off",
               trouble);
        return;
    }
    unsigned leading = 0, failed = 0, held = 0;
    for (size_t i = 0; i < s->n_replicas; i++) {
        held += !s->replicas[i]->absent;
        leading += s->replicas[i]->leading ? 1 : 0;
        failed += s->replicas[i]->failed[0] != '\0';
    }
    printf("%-8s %-22s up      %llus  leads %u of %u  free %llu MiB  ", s->node_name, n->address,
           (unsigned long long)(s->uptime_ms / 1000), leading, held,
           (unsigned long long)(s->disk_free_bytes >> 20));
    print_roles(s->roles);
    print_clock(s);
    printf(failed > 0 ? "  %u REPLICAS FAILED\n" : "\n", failed);
}

static const Weir__BrokerReplicaStatus *leader_of(const struct replicas *r, size_t i,
                                                  const struct ask_node **ret_node)
{
    const Weir__BrokerReplicaStatus *leader = NULL;
    for (unsigned k = 0; k < r->ask->n_nodes; k++) {
        const Weir__BrokerReplicaStatus *s = replica_of(r, k, i);
        /* A deposed leader may still report itself: the highest term counts. */
        if (s != NULL && s->leading && (leader == NULL || s->term > leader->term)) {
            leader = s;
            *ret_node = &r->ask->nodes[k];
        }
    }
    return leader;
}

static bool all_are_led(const struct replicas *r)
{
    for (size_t i = 0; i < r->n_partitions; i++) {
        const struct ask_node *node = NULL;
        if (leader_of(r, i, &node) == NULL) {
            return false;
        }
    }
    return true;
}

static void print_partition(const struct replicas *r, size_t i)
{
    const struct ask_node *node = NULL;
    const Weir__BrokerReplicaStatus *leader = leader_of(r, i, &node);
    char name[WEIR_TOPIC_NAME_SIZE + 16];
    (void)snprintf(name, sizeof(name), "%s-%u", r->partitions[i].topic, r->partitions[i].partition);
    if (leader == NULL) {
        printf("%-20s NO LEADER", name);
    } else {
        printf("%-20s leader %-8s term %-4llu records %-10lld lag %llu", name, node->name,
               (unsigned long long)leader->term, (long long)leader->high_watermark,
               (unsigned long long)lag_of(leader));
    }
    for (unsigned k = 0; k < r->ask->n_nodes; k++) {
        const Weir__BrokerReplicaStatus *s = replica_of(r, k, i);
        if (s != NULL && s->failed[0] != '\0') {
            printf("  FAILED on %s: %s", r->ask->nodes[k].name, s->failed);
        }
    }
    printf("\n");
}

static void print_text(const struct replicas *r, const json_t *restore)
{
    if (restore_state_warning(restore) != NULL) {
        printf("%s\n\n", restore_state_warning(restore));
    }
    for (unsigned k = 0; k < r->ask->n_nodes; k++) {
        print_node(r, k);
    }
    const struct ask_strangers *strangers = &r->ask->strangers;
    for (unsigned k = 0; k < strangers->n; k++) {
        printf("%-8s %-22s %-7s %s\n", strangers->at[k].name, strangers->at[k].address, "outside",
               STRANGER);
    }
    printf("\n");
    for (size_t i = 0; i < r->n_partitions; i++) {
        print_partition(r, i);
    }
    if (!all_are_led(r)) {
        printf("\nA partition needs most of its replicas. If their disks are lost for good, see "
               "`weir cluster recover --help`.\n");
    }
}

static void print_upgrade(const struct cluster_homes *homes)
{
    const struct upgrade upgrade = cluster_homes_upgrade(homes);
    struct upgrade_words words;
    if (cluster_upgrade_words(&upgrade, &words)) {
        printf("\nNote: %s.\n%s\n", words.state, words.next);
    }
}

/* --- As JSON --- */

static json_t *node_json(const struct replicas *r, unsigned k)
{
    const struct ask_node *n = &r->ask->nodes[k];
    const Weir__BrokerStatus *s = replicas_node(r, k);
    const char *trouble = failure_of(r, k);
    if (s == NULL) {
        char error[ERROR_TEXT_MAX];
        utf8_printable(error, sizeof(error), r->down[k], strlen(r->down[k]));
        return json_pack("{s:s, s:s, s:b, s:s}", "name", n->name, "broker", n->address, "up", 0,
                         "error", error);
    }
    json_t *names = json_array();
    for (size_t i = 0; i < role_names_len; i++) {
        if ((s->roles & role_names[i].bit) != 0) {
            names = json_with_element(names, json_string(role_names[i].name));
        }
    }
    json_t *node = json_pack(
        "{s:s, s:I, s:s, s:b, s:o, s:I, s:I, s:I, s:I, s:I, s:o}", "name", s->node_name, "id",
        (json_int_t)s->node_id, "broker", n->address, "up", trouble == NULL, "roles", names,
        "uptime_ms", (json_int_t)s->uptime_ms, "disk_free_bytes", (json_int_t)s->disk_free_bytes,
        "produced_bytes", (json_int_t)s->produced_bytes, "fetched_bytes",
        (json_int_t)s->fetched_bytes, "connections", (json_int_t)s->connections, "clock_skew_ms",
        s->clock_known ? json_integer(s->clock_skew_ms) : json_null());
    if (trouble != NULL) {
        node = json_with_field(node, "error", json_string(trouble));
    }
    return node;
}

static json_t *partition_json(const struct replicas *r, size_t i)
{
    const struct ask_node *node = NULL;
    const Weir__BrokerReplicaStatus *leader = leader_of(r, i, &node);
    json_t *replicas = json_array();
    for (unsigned k = 0; k < r->ask->n_nodes; k++) {
        const Weir__BrokerReplicaStatus *s = replica_of(r, k, i);
        if (s != NULL) {
            replicas = json_with_element(
                replicas,
                json_pack("{s:s, s:b, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:s}", "node",
                          r->ask->nodes[k].name, "leading", s->leading, "term", (json_int_t)s->term,
                          "first_index", (json_int_t)s->first_index, "last_index",
                          (json_int_t)s->last_index, "durable_index", (json_int_t)s->durable_index,
                          "commit_index", (json_int_t)s->commit_index, "start_offset",
                          (json_int_t)s->start_offset, "high_watermark",
                          (json_int_t)s->high_watermark, "failed", s->failed));
        }
    }
    return json_pack("{s:s, s:I, s:s?, s:I, s:I, s:I, s:o}", "topic", r->partitions[i].topic,
                     "partition", (json_int_t)r->partitions[i].partition, "leader",
                     node != NULL ? node->name : NULL, "term",
                     (json_int_t)(leader != NULL ? leader->term : 0), "high_watermark",
                     (json_int_t)(leader != NULL ? leader->high_watermark : 0), "lag_entries",
                     (json_int_t)(leader != NULL ? lag_of(leader) : 0), "replicas", replicas);
}

static enum cli_exit print_json(const struct replicas *r, json_t *restore,
                                const struct cluster_homes *homes, json_t *problems)
{
    json_t *nodes = json_array(), *partitions = json_array();
    for (unsigned k = 0; k < r->ask->n_nodes; k++) {
        nodes = json_with_element(nodes, node_json(r, k));
    }
    const struct ask_strangers *strangers = &r->ask->strangers;
    for (unsigned k = 0; k < strangers->n; k++) {
        nodes = json_with_element(
            nodes, json_pack("{s:s, s:s, s:b, s:s}", "name", strangers->at[k].name, "broker",
                             strangers->at[k].address, "up", 0, "error", STRANGER));
    }
    for (size_t i = 0; i < r->n_partitions; i++) {
        partitions = json_with_element(partitions, partition_json(r, i));
    }
    json_t *json =
        json_pack("{s:o, s:o, s:O*}", "nodes", nodes, "partitions", partitions, "restore", restore);
    json_t *table = cluster_homes_json(homes);
    if (!json_is_null(table)) {
        json = json_with_field(json, "homes", table);
    }
    json = json_with_field(json, "problems", json_incref(problems));
    const struct upgrade upgrade = cluster_homes_upgrade(homes);
    if (upgrade.phase != UPGRADE_UNKNOWN) {
        json = json_with_field(json, "upgrade", upgrade_json(&upgrade));
    }
    return cli_print_json(json);
}

static bool all_nodes_work(const struct replicas *r)
{
    for (unsigned k = 0; k < r->ask->n_nodes; k++) {
        if (failure_of(r, k) != NULL) {
            return false;
        }
    }
    return true;
}

static bool all_is_well(const struct replicas *r)
{
    for (size_t i = 0; i < r->n_partitions; i++) {
        for (unsigned k = 0; k < r->ask->n_nodes; k++) {
            const Weir__BrokerReplicaStatus *s = replica_of(r, k, i);
            if (s != NULL && s->failed[0] != '\0') {
                return false;
            }
        }
    }
    return all_nodes_work(r) && all_are_led(r) && r->ask->strangers.n == 0;
}

static bool is_electing(const struct replicas *r)
{
    return all_nodes_work(r) && !all_are_led(r);
}

static int await_leaders(struct replicas *r)
{
    uint32_t patience_ms = MIN(r->ask->cluster->timeout_ms, ASK_ELECTION_MS);
    int rv = 0;
    for (uint32_t ms = 0; rv == 0 && ms < patience_ms && is_electing(r); ms += ASK_RETRY_MS) {
        blocking_sleep(ASK_RETRY_MS);
        rv = replicas_check_again(r);
    }
    return rv;
}

static int run_status(const struct cli_call *call)
{
    struct cli_cluster *cluster = call->args;
    struct ask a;
    cluster->skips_silent_minority = cluster->timeout_ms == 0;
    enum cli_exit rv = ask_start(&a, cluster);
    if (rv != CLI_OK) {
        return rv;
    }
    struct replicas r;
    json_t *restore = NULL;
    json_t *problems = NULL;
    struct cluster_homes homes = {0};
    int status = replicas_check(&r, &a);
    if (status == 0) {
        status = await_leaders(&r);
    }
    if (status == 0) {
        (void)restore_state_ask(cluster, &restore); /* the nodes' own lines show what is wrong */
        (void)cluster_homes_ask(&a, &homes);        /* without a controller, `meta` shows that */
        problems = cluster_problems_ask(&a);
        status = problems != NULL ? 0 : WEIR_ENOMEM;
    }
    if (status != 0) {
        rv = status == WEIR_ENOMEM ? cli_fail(CLI_FAILED, "out of memory")
                                   : cli_fail(CLI_UNAVAILABLE, "no node answered");
    } else if (cluster->json) {
        rv = print_json(&r, restore, &homes, problems);
    } else {
        print_text(&r, restore);
        cluster_homes_print(&homes);
        cluster_problems_print(problems);
        print_upgrade(&homes);
    }
    if (rv == CLI_OK && (!all_is_well(&r) || !cluster_homes_are_well(&homes) ||
                         cluster_problems_have_failure(problems))) {
        rv = CLI_FAILED;
    }
    cluster_homes_close(&homes);
    json_decref(restore);
    json_decref(problems);
    replicas_close(&r);
    ask_close(&a);
    return rv;
}

#define CLI_ARGS struct cli_cluster
static const struct cli_command cluster_status_command = {
    .name = "status",
    .summary = "nodes, roles, partitions, leaders, lag",
    .doc =
        "Nodes up and down, roles, clocks, partitions, leaders, how far replicas lag, and homes.",
    .notes =
        "Fails when a node is down, rejected by the others or cut off from them, a partition "
        "has no leader or no home, a replica failed, a disk is frozen, or a fold has stopped. Slow "
        "disks and bad links are warnings. While all nodes are up, it waits up to 5 s for an "
        "election. Without --timeout, it waits only 3 s for a silent minority of the nodes.",
    CLI_OPTIONS(cli_cluster_options),
    .run = run_status,
};

const struct cli_command *const cli_cluster_commands[] = {
    &cluster_status_command,
    &cluster_homes_command,
    &cluster_invite_command,
    &cluster_add_command,
    &cluster_drain_command,
    &cluster_remove_command,
    &cluster_balance_command,
    &cluster_partitions_command,
    &cluster_finalize_command,
    &cluster_keys_command,
    &cluster_recover_command,
    &cluster_certs_command,
    NULL,
};
