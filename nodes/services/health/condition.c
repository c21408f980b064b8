#include "nodes/services/health/condition.h"

#include "base/system/damage_count.h"
#include "base/system/lost_records.h"
#include "net/proxy/watch.h"
#include "nodes/homes/homes.h"
#include <stdio.h>
#include <sys/param.h>

#include "base/system/time_gauge.h"
#include "base/timing/timing.h"
#include "nodes/detour/monitor.h"
#include "nodes/runtime/children/child.h"
#include "nodes/services/forwarding/isolation.h"
#include "nodes/services/speech/speech.h"
#include "nodes/site/secrets/keyring.h"
#include "views/snapshot/snapshots.h"
#include "views/stop/stop.h"

#define GRADE_HEALTHY 0 /* enum disk_grade */
#define GRADE_SLOW    2
#define STALLED_MS    1000
#define FROZEN_MS     15000
#define DISK_HINDRANCE                                                                             \
    "slow disk: the log waits for this node's data disk; check the disk, and what else uses it"
#define RECOVER_HELP "If most disks are lost for good, see `weir cluster recover`"

struct metric *condition_gauge(enum condition_gauge which)
{
    static const struct {
        const char *name, *help;
    } gauges[CONDITION_GAUGES] = {
        [CONDITION_COPIES_LACKING] =
            {"weir_copies_lacking", "Media objects here that lack copies, because homes are down."},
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
        [CONDITION_READY_FOR_VIEWERS] = {"weir_ready_viewers",
                                         "1 while /readyz/viewers answers 200."},
    };
    return metric_gauge(gauges[which].name, "", gauges[which].help);
}

static uint32_t count_shards(const struct config *config)
{
    return (config->roles & CONFIG_ROLE_LOG) != 0 ? config->log_shards : 0;
}

struct shard_label {
    char text[32];
};

static struct shard_label label_of(const struct config *config, uint32_t shard)
{
    struct shard_label label = {""};
    if (config->log_shards > 1) {
        (void)snprintf(label.text, sizeof(label.text), "shard=\"%u\"", shard);
    }
    return label;
}

/* The broker has described its gauges. */
int64_t condition_of_log(const struct config *config, const char *name)
{
    int64_t n = 0;
    for (uint32_t i = 0; i < count_shards(config); i++) {
        n += metric_value(metric_gauge(name, label_of(config, i).text, ""));
    }
    return n;
}

uint64_t condition_log_reserved_bytes(const struct config *config)
{
    uint64_t least = UINT64_MAX;
    for (uint32_t i = 0; i < count_shards(config); i++) {
        const int64_t bytes =
            metric_value(metric_gauge("weir_broker_reserved_bytes", label_of(config, i).text, ""));
        if (bytes > 0) {
            least = MIN(least, (uint64_t)bytes);
        }
    }
    return least;
}

struct log_disk condition_log_disk(const struct config *config)
{
    struct log_disk worst = {0};
    for (uint32_t i = 0; i < count_shards(config); i++) {
        const struct shard_label shard = label_of(config, i);
        int64_t ms =
            metric_value(metric_time_gauge("weir_broker_sync_delay_seconds", shard.text, ""));
        int64_t grade = metric_value(metric_gauge("weir_broker_disk_grade", shard.text, ""));
        worst.delay_ms = MAX(worst.delay_ms, ms);
        worst.is_slower_than_peers = worst.is_slower_than_peers || grade == GRADE_SLOW;
        worst.avoids_leading = worst.avoids_leading || grade != GRADE_HEALTHY;
    }
    return worst;
}

/* --- Disks --- */

static const char *const disk_labels[CONDITION_DISKS] = {
    [CONDITION_DATA_DISK] = "disk=\"data\"", [CONDITION_MEDIA_DISK] = "disk=\"media\""};

const char *condition_disk_name(enum condition_disk disk)
{
    return disk == CONDITION_DATA_DISK ? "data" : "media";
}

struct metric *condition_disk_delay_ms(enum condition_disk disk)
{
    return metric_time_gauge("weir_disk_delay_seconds", disk_labels[disk],
                             "Duration of the last fsync, or of a pending one.");
}

struct metric *condition_disk_slow_ms(enum condition_disk disk)
{
    return metric_time_gauge("weir_disk_slow_seconds", disk_labels[disk],
                             "While the disk is slow or frozen, its longest recent fsync; else 0.");
}

bool condition_data_disk_is_slow(void)
{
    return metric_value(condition_disk_slow_ms(CONDITION_DATA_DISK)) > 0 ||
           metric_value(condition_disk_delay_ms(CONDITION_DATA_DISK)) > STALLED_MS;
}

/* With more than two nodes, the others would be a majority without this one. */
static bool disk_explains_silence(const struct config *config)
{
    unsigned n_with_log = 0;
    for (uint32_t i = 0; i < config->n_nodes; i++) {
        n_with_log += !config->nodes[i].no_log && config->nodes[i].standing != CONFIG_NODE_GONE;
    }
    return count_shards(config) > 0 && n_with_log <= 2 && condition_data_disk_is_slow();
}

uint64_t condition_silent_ns(const struct node *node)
{
    if (node->client == NULL || disk_explains_silence(node->config)) {
        return 0;
    }
    return weir_client_silent_ns(node->client);
}

static void add_disk_problem(struct problems *list, enum condition_disk disk)
{
    int64_t slow_ms = metric_value(condition_disk_slow_ms(disk));
    if (slow_ms > 0) {
        bool is_frozen = metric_value(condition_disk_delay_ms(disk)) >= FROZEN_MS;
        problems_add_disk(list, condition_disk_name(disk), slow_ms, is_frozen);
    }
}

/* While the disk is still reported as slow, that is the explanation. */
static void add_recovery(struct problems *list, const struct config *config)
{
    bool is_slow = metric_value(condition_disk_slow_ms(CONDITION_DATA_DISK)) > 0;
    if (!is_slow && condition_log_disk(config).avoids_leading) {
        problems_add_recovery(list, condition_disk_name(CONDITION_DATA_DISK));
    }
}

/* --- The node --- */

static void add_link_problem(void *list, const struct bad_link *bad)
{
    problems_add_link(list, bad->peer, bad->port, bad->state);
}

static void add_copies_problem(struct problems *list)
{
    const int64_t n_files = metric_value(condition_gauge(CONDITION_COPIES_LACKING));
    if (n_files > 0) {
        problems_add_copies(list, n_files);
    }
}

struct metric *condition_bucket_losses(void)
{
    return metric_counter("weir_bucket_scrub_lost_total", "",
                          "Wrong or missing objects in the bucket of which no node had a copy.");
}

static void add_damage_problems(struct problems *list, const struct node *node)
{
    struct lost_records lost;
    for (unsigned i = 0; lost_records_get(i, &lost); i++) {
        problems_add_lost_records(list, lost.text);
    }
    const int64_t n_disputed = condition_of_log(node->config, "weir_broker_partitions_disputed");
    if (n_disputed > 0) {
        problems_add_disputed_replicas(list, n_disputed);
    }
    if (snapshots_disputed(node->views) > 0) {
        problems_add_disputed_views(list, snapshots_disputed(node->views));
    }
    for (enum damaged_files files = 0; files < DAMAGED_FILES_KINDS; files++) {
        const int64_t n_found = damage_counted(files);
        if (n_found > 0 && files == DAMAGED_BUCKET) {
            problems_add_bucket_damage(list, n_found, metric_value(condition_bucket_losses()));
        } else if (n_found > 0) {
            problems_add_damage(list, damaged_files_name(files), n_found);
        }
    }
}

static void add_proxy_problems(struct problems *list, uint64_t now_ns)
{
    for (enum proxy_fault fault = 0; fault < PROXY_FAULTS; fault++) {
        const char *address = proxy_watch_address(fault, now_ns);
        if (address != NULL) {
            problems_add_proxy(list, address, proxy_fault_id(fault), proxy_fault_text(fault),
                               proxy_fault_advice(fault));
        }
    }
}

void condition_problems(const struct node *node, struct problems *list)
{
    add_damage_problems(list, node); /* first, because it may be the cause of others */
    detour_monitor_each_bad_link(node->links, add_link_problem, list);
    for (const struct view_stop *s = NULL; (s = views_next_stop(node->views, s)) != NULL;) {
        problems_add_fold(list, view_topic_names[s->topic], s->partition, s->offset);
    }
    add_disk_problem(list, CONDITION_DATA_DISK);
    if (node->store != NULL) {
        add_disk_problem(list, CONDITION_MEDIA_DISK);
        add_copies_problem(list);
    }
    if (child_keeps_failing(CHILD_HASHER)) {
        problems_add_hasher(list);
    }
    add_recovery(list, node->config);
    add_proxy_problems(list, env_now_ns(node->env));
    speech_add_problem(node, list);
}

static bool is_set(enum condition_gauge which)
{
    return metric_value(condition_gauge(which)) != 0;
}

const char *condition_defect(const struct node *node)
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
    return NULL;
}

const char *condition_hindrance(const struct node *node)
{
    const struct config *config = node->config;
    const char *defect = condition_defect(node);
    if (defect != NULL) {
        return defect;
    }
    if (node->client != NULL &&
        weir_client_no_majority_ns(node->client) > timing_ns(TIMING_NO_MAJORITY)) {
        if (disk_explains_silence(config)) {
            return DISK_HINDRANCE;
        }
        return "no majority: most of the log's nodes don't answer; start them. " RECOVER_HELP;
    }
    if (condition_of_log(config, "weir_broker_no_controller") > 0) {
        if (condition_data_disk_is_slow()) {
            return DISK_HINDRANCE;
        }
        return "no leader: this node is linked to no majority of the cluster; check the other "
               "nodes and the peer ports. A new node needs cluster.join = yes and "
               "`weir cluster add`. " RECOVER_HELP;
    }
    if (isolation_is_evident(node)) {
        return "isolated: the other nodes run, but this node reaches none of them over HTTP; check "
               "its firewall";
    }
    return NULL;
}

bool condition_settings_differ(const struct node *node)
{
    return is_set(CONDITION_SETTINGS_DIFFER) ||
           condition_of_log(node->config, "weir_broker_topics_differing") > 0;
}

bool condition_is_only_node(const struct node *node)
{
    return node->config->n_nodes == 1 && homes_fronts(node->homes) <= 1;
}
