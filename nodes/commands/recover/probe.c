/* Finds the nodes that run while a recovery is about to start. */

#include "base/address.h"
#include "clients/blocking/network.h"
#include "clients/cli/replicas.h"
#include "config/origin.h"
#include "nodes/commands/recover/recover.h"

#define PROBE_MS   3000
#define PROBES_MAX (2 * CONFIG_NODES_MAX)

struct probes {
    struct blocking_probe at[PROBES_MAX];
    const struct config_node *nodes[PROBES_MAX];
    unsigned n;
};

static void add_node(struct probes *all, const struct config_node *node)
{
    for (unsigned i = 0; i < all->n; i++) {
        if (config_address_equals(&all->nodes[i]->broker, &node->broker)) {
            return;
        }
    }
    if (!node->no_log) {
        all->at[all->n].at = &node->broker;
        all->nodes[all->n++] = node;
    }
}

/* False for a copy on other addresses: it must leave the recorded ones alone. */
static bool is_at_recorded_address(const struct survivors *s)
{
    for (unsigned i = 0; i < s->n_members; i++) {
        if (config_address_equals(&s->members[i].broker, &config_self(s->config)->broker)) {
            return true;
        }
    }
    return false;
}

enum cli_exit recover_require_stopped(const struct survivors *s)
{
    struct probes all = {0};
    unsigned running = 0;
    for (uint32_t i = 0; i < s->config->n_nodes; i++) {
        add_node(&all, &s->config->nodes[i]);
    }
    for (unsigned i = 0; i < s->n_members && is_at_recorded_address(s); i++) {
        add_node(&all, &s->members[i]);
    }
    blocking_probe(all.at, all.n, PROBE_MS);
    for (unsigned i = 0; i < all.n; i++) {
        const struct config_node *node = all.nodes[i];
        if (all.at[i].status == 0) {
            running++;
            cli_fail(CLI_FAILED, "%s is running at %s", node->name,
                     ADDRESS_TEXT(node->broker.host, node->broker.port));
        }
    }
    if (2 * running > all.n) {
        return cli_fail(
            CLI_FAILED,
            "a majority of the nodes is running; nothing was changed. If `weir cluster "
            "status` shows a leader for every partition, the cluster needs no recovery. "
            "Otherwise stop all nodes first");
    }
    return running == 0 ? CLI_OK
                        : cli_fail(CLI_FAILED, "stop all nodes first; nothing was changed");
}

static bool has_successor(const struct replicas *r, const struct survivors *s)
{
    for (unsigned k = 0; k < r->ask->n_nodes; k++) {
        const Weir__BrokerStatus *status = replicas_node(r, k);
        uint64_t id = status != NULL ? status->cluster_id : 0;
        if (id != 0 && id != s->cluster.id && id != s->former_id) {
            return true;
        }
    }
    return false;
}

enum cli_exit recover_require_successor(const char *config_path, const struct survivors *s)
{
    struct cli_cluster cluster = {.config_path = config_path};
    struct ask ask;
    bool found = false;
    if (ask_start(&ask, &cluster) == CLI_OK) {
        struct replicas r;
        found = replicas_check(&r, &ask) == 0 && has_successor(&r, s);
        replicas_close(&r);
        ask_close(&ask);
    }
    if (!found) {
        return cli_fail(CLI_FAILED,
                        "no running node belongs to a newer cluster than this one; nothing was "
                        "changed. Start the recovered node first, and use --join on the others");
    }
    return CLI_OK;
}
