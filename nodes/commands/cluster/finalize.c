/* weir cluster finalize */
#include "clients/cli/admin.h"
#include "clients/cli/ask.h"
#include "clients/cli/json.h"
#include "config/release.h"
#include "nodes/commands/cluster/cluster.h"
#include "nodes/commands/cluster/roster.h"

/* False also for a node that has no views or is down: it refuses no feature. */
static bool has_previous_rules(const struct cli_cluster *cluster, const struct config_address *at)
{
    json_t *response = NULL;
    bool found = false;
    (void)web_get(cluster, at, "/internal/views", &response);
    const json_t *views = json_object_get(response, "views");
    for (size_t i = 0; i < json_array_size(views); i++) {
        found |= admin_number(json_array_get(views, i), "rules") < THIS_FOLD_RULES;
    }
    json_decref(response);
    return found;
}

/* The nodes raise their levels of fold rules only after the controller has decided. */
static void await_features(const struct cli_cluster *cluster, const struct roster *roster)
{
    const uint64_t deadline_ns = blocking_now_ns() + cluster->timeout_ms * 1000000ULL;
    for (size_t i = 0; i < roster->n;) {
        const struct config_address *at = &roster->at[i].internal;
        if (blocking_now_ns() >= deadline_ns) {
            (void)fprintf(stderr, "%s has not confirmed the new features yet\n",
                          ADDRESS_TEXT(at->host, at->port));
            return;
        }
        if (!roster->at[i].is_silent && has_previous_rules(cluster, at)) {
            blocking_sleep(ASK_RETRY_MS);
        } else {
            i++;
        }
    }
}

static int run(const struct cli_call *call)
{
    struct cli_cluster *cluster = call->args;
    struct ask ask;
    enum cli_exit rv = ask_start(&ask, cluster);
    if (rv != CLI_OK) {
        return rv;
    }
    rv = cluster_request_finalization(&ask);
    ask_close(&ask);
    if (rv != CLI_OK) {
        return rv;
    }
    struct roster roster;
    if (roster_fetch(cluster, &roster) == CLI_OK) {
        await_features(cluster, &roster);
        roster_close(&roster);
    }
    if (cluster->json) {
        return cli_print_json(json_pack("{s:s}", "done", "finalized"));
    }
    printf("The upgrade is finalized. Weir " PREVIOUS_RELEASE " can't run on this data.\n");
    return CLI_OK;
}

#define CLI_ARGS struct cli_cluster
const struct cli_command cluster_finalize_command = {
    .name = "finalize",
    .summary = "make an upgrade permanent",
    .doc = "Make an upgrade permanent, and enable the features that need new data formats. "
           "Afterwards, you can't roll back to " PREVIOUS_RELEASE " or earlier.",
    .notes = "Fails while a node runs an older version, or a member is down. Without this command, "
             "Weir finalizes an upgrade after cluster.finalize_after_ms. Upgrade the backup's "
             "program first.",
    CLI_OPTIONS(cli_cluster_options),
    .run = run,
};
