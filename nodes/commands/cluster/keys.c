/* weir cluster keys: how far a change of the cluster secret or of accounts.key has come. */
#include <string.h>

#include "base/address.h"
#include "clients/blocking/wait.h"
#include "clients/cli/admin.h"
#include "clients/cli/json.h"
#include "net/json/grow.h"
#include "nodes/commands/cluster/cluster.h"
#include "nodes/commands/cluster/roster.h"

#define KEYS_PATH "/internal/keys"
#define PAUSE_MS  300
#define IDLE_MAX  200 /* rounds in a row without progress that --wait accepts */

struct arguments {
    struct cli_cluster cluster;
    bool wait;
};

#define CLI_ARGS struct arguments
static const struct cli_option options[] = {
    {"--wait", NULL, "Wait until the old secret and the old key can be removed", CLI_FLAG(wait)},
    {CLI_INCLUDE(cluster, cli_cluster_options)},
    {0},
};

static json_t *ask_nodes(const struct cli_cluster *cluster, const struct roster *roster)
{
    const struct web_ask ask = {.method = "GET", .path = KEYS_PATH};
    json_t *nodes = json_array();
    for (size_t i = 0; i < roster->n; i++) {
        const struct config_address *at = &roster->at[i].internal;
        json_t *report = NULL;
        int status = roster_ask(cluster, &roster->at[i], &ask, &report);
        if (status != 200 || !json_is_object(report)) {
            json_decref(report);
            report = json_pack("{s:s, s:s}", "name", ADDRESS_TEXT(at->host, at->port), "state",
                               status == 401 ? "refused" : "down");
        }
        nodes = json_with_element(nodes, report);
    }
    return nodes;
}

static bool has_state(const json_t *node, const char *state)
{
    return strcmp(admin_text(node, "state"), state) == 0;
}

static bool any_has_state(const json_t *nodes, const char *state)
{
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        if (has_state(json_array_get(nodes, i), state)) {
            return true;
        }
    }
    return false;
}

/* Why the old secret or key is still needed; NULL: it is not. */
static const char *pending(const json_t *nodes)
{
    static const struct {
        const char *state, *text;
    } reasons[] = {
        {"refused", "a node does not accept this cluster.secret"},
        {"down", "a node does not answer, or runs an older version"},
        {"starting", "a node is starting, or not all nodes run this version"},
        {"waiting", "the new key applies when all nodes have it"},
        {"encrypting", "stored data is being encrypted with the new key"},
    };
    for (size_t i = 0; i < sizeof(reasons) / sizeof(reasons[0]); i++) {
        if (any_has_state(nodes, reasons[i].state)) {
            return reasons[i].text;
        }
    }
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const json_t *node = json_array_get(nodes, i);
        if (has_state(node, "misfit") && admin_flag(node, "api")) {
            return "the keys of a node don't fit; its log names the remedy";
        }
        if (strcmp(admin_text(node, "secret"), admin_text(json_array_get(nodes, 0), "secret")) !=
            0) {
            return "the nodes differ in cluster.secret";
        }
    }
    return NULL;
}

static void print_text(const json_t *nodes, const char *reason)
{
    printf("%-8s %-9s %-9s %-9s %s\n", "node", "secret", "key", "in use", "state");
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const json_t *n = json_array_get(nodes, i);
        printf("%-8s %-9s %-9s %-9s %s%s%s\n", admin_text(n, "name"), admin_text(n, "secret"),
               admin_text(n, "key"), admin_text(n, "key_in_use"), admin_text(n, "state"),
               admin_flag(n, "has_other_secret") ? "  cluster.other_secret" : "",
               admin_flag(n, "has_old_key") ? "  accounts.old_key" : "");
    }
    if (reason != NULL) {
        printf("\nKeep cluster.other_secret and accounts.old_key: %s.\n", reason);
    } else {
        printf("\nAll nodes use the same secret, and all data has the present key.\n"
               "cluster.other_secret and accounts.old_key can be removed.\n");
    }
}

static int run_keys(const struct cli_call *call)
{
    struct arguments *a = call->args;
    enum cli_exit rv = cli_cluster_resolve(&a->cluster);
    if (rv == CLI_OK && a->cluster.n_http == 0) {
        rv = cli_fail(CLI_USAGE, "this command needs --config or --http");
    }
    struct roster roster = {0};
    if (rv == CLI_OK) {
        rv = roster_fetch(&a->cluster, &roster);
    }
    if (rv != CLI_OK) {
        return rv;
    }
    json_t *nodes = ask_nodes(&a->cluster, &roster);
    for (unsigned idle = 0; a->wait && pending(nodes) != NULL && idle < IDLE_MAX;) {
        blocking_sleep(PAUSE_MS);
        json_decref(nodes);
        nodes = ask_nodes(&a->cluster, &roster);
        bool progresses = any_has_state(nodes, "encrypting") && !any_has_state(nodes, "down") &&
                          !any_has_state(nodes, "waiting");
        idle = progresses ? 0 : idle + 1;
    }
    roster_close(&roster);
    const char *reason = nodes != NULL ? pending(nodes) : "out of memory";
    if (a->cluster.json) {
        rv = cli_print_json(json_pack("{s:O, s:b, s:s?}", "nodes", nodes, "removable",
                                      reason == NULL, "reason", reason));
    } else {
        print_text(nodes, reason);
    }
    json_decref(nodes);
    return rv == CLI_OK && reason != NULL ? CLI_FAILED : (int)rv;
}

const struct cli_command cluster_keys_command = {
    .name = "keys",
    .summary = "progress of a change of the secret or of accounts.key",
    .doc = "Show which cluster secret and which accounts.key each node uses, as short hashes, and "
           "whether cluster.other_secret and accounts.old_key can be removed.",
    .notes = "Fails while they are needed. --wait gives up after a minute without progress.",
    CLI_OPTIONS(options),
    .run = run_keys,
};
