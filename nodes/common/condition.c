#include "nodes/common/condition.h"

#include <stdio.h>

#include "nodes/common/keyring.h"

#define NO_MAJORITY_NS 3000000000u
#define RECOVER_HELP   "If most disks are lost for good, see `weir cluster recover`"

struct metric *condition_gauge(enum condition_gauge which)
{
    static const struct {
        const char *name, *help;
    } gauges[CONDITION_GAUGES] = {
        [CONDITION_DATA_MISSING] = {"weir_disk_data_missing",
                                    "1 while the data folder of this running node is gone."},
        [CONDITION_LINE_DIFFERS] = {"weir_cluster_line_differs",
                                    "1 while the cluster has other addresses for a log=no node."},
        [CONDITION_SETTINGS_DIFFER] = {"weir_cluster_settings_differing",
                                       "Site-wide options in which other nodes differ."},
        [CONDITION_VIDEO_FAILING] = {"weir_disk_video_failing",
                                     "1 while video can't be stored, although there is space."},
        [CONDITION_VIDEO_FULL] = {"weir_disk_video_full",
                                  "1 while the disk is too full for video."},
    };
    return metric_gauge(gauges[which].name, "", gauges[which].help);
}

int64_t condition_of_log(const struct config *config, const char *name)
{
    int64_t n = 0;
    for (uint32_t i = 0; i < config->log_shards && (config->roles & CONFIG_ROLE_LOG) != 0; i++) {
        char shard[32] = "";
        if (config->log_shards > 1) {
            (void)snprintf(shard, sizeof(shard), "shard=\"%u\"", i);
        }
        n += metric_value(metric_gauge(name, shard, "")); /* the broker has described it */
    }
    return n;
}

static bool is_set(enum condition_gauge which)
{
    return metric_value(condition_gauge(which)) != 0;
}

const char *condition_hindrance(const struct node *node)
{
    const struct config *config = node->config;
    char problem[KEYRING_PROBLEM_SIZE];
    if (condition_of_log(config, "weir_broker_duplicate") > 0) {
        return "duplicate: another process runs with this node's id; stop one of them, and "
               "restart this one if it is the right one";
    }
    if (condition_of_log(config, "weir_broker_replaced") > 0) {
        return "replaced: this node has data from before a recovery, and stops; run `weir cluster "
               "recover --join` here";
    }
    if ((config->roles & CONFIG_ROLE_API) != 0 && keyring_problem(node, problem)) {
        return "accounts.key does not fit the stored personal data, so this node stops; its log "
               "names the remedy";
    }
    if (is_set(CONDITION_DATA_MISSING)) {
        return "the data folder is gone; mount its disk and restart the node";
    }
    if (condition_of_log(config, "weir_broker_displaced") > 0 || is_set(CONDITION_LINE_DIFFERS)) {
        return "the cluster has other addresses for this node than its cluster.node line; if it "
               "has moved, write that line into every node's file, or run `weir cluster add` with "
               "its words";
    }
    if (node->self->standing == CONFIG_NODE_GONE) {
        return "not a member: this node was removed, or it needs cluster.join = yes and "
               "`weir cluster add`";
    }
    if (node->client != NULL && weir_client_no_majority_ns(node->client) > NO_MAJORITY_NS) {
        return "no majority: most of the log's nodes don't answer; start them. " RECOVER_HELP;
    }
    if (condition_of_log(config, "weir_broker_no_controller") > 0) {
        return "no leader: this node is linked to no majority of the cluster; check the other "
               "nodes and the peer ports. A new node needs cluster.join = yes and "
               "`weir cluster add`. " RECOVER_HELP;
    }
    return NULL;
}

bool condition_settings_differ(const struct node *node)
{
    return is_set(CONDITION_SETTINGS_DIFFER) ||
           condition_of_log(node->config, "weir_broker_topics_differing") > 0;
}
