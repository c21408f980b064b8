/* weir cluster finalize */
#include "clients/cli/ask.h"
#include "clients/cli/json.h"
#include "config/release.h"
#include "nodes/commands/cluster/cluster.h"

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
           "Afterwards, you can't roll back to " PREVIOUS_RELEASE ".",
    .notes = "Fails while a node runs an older version, or a member is down. Without this command, "
             "Weir finalizes an upgrade after cluster.finalize_after_ms. Upgrade the backup's "
             "program first.",
    CLI_OPTIONS(cli_cluster_options),
    .run = run,
};
