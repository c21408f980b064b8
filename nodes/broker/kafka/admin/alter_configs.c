/* AlterConfigs replaces all settings of a topic. IncrementalAlterConfigs changes single ones. */
#include <string.h>

#include "nodes/broker/broker_priv.h"
#include "nodes/broker/kafka/admin/changes.h"
#include "nodes/broker/kafka/admin/group_configs.h"
#include "nodes/broker/kafka/handlers.h"

/* --- Brokers. Only the defaults of topics can be changed. A refusal names the alternative. --- */

struct counterpart {
    const char *name, *instead;
};

static const struct counterpart node_options[] = {
    {"auto.create.topics.enable", "kafka.auto_partitions"},
    {"num.partitions", "kafka.auto_partitions"},
    {"group.consumer.session.timeout.ms", "kafka.group_session_ms"},
    {"group.consumer.heartbeat.interval.ms", "kafka.group_heartbeat_ms"},
    {"group.consumer.max.session.timeout.ms", "kafka.group_session_ms_max"},
    {"group.max.session.timeout.ms", "kafka.group_session_ms_max"},
    {"group.consumer.max.size", "kafka.group_members_max"},
    {"group.max.size", "kafka.group_members_max"},
    {"offset.metadata.max.bytes", "kafka.offset_metadata_bytes_max"},
    {"group.initial.rebalance.delay.ms", "kafka.group_delay_ms"},
    {"offsets.retention.minutes", "log.group_retain_ms"},
    {"message.max.bytes", "log.batch_kib_max"},
    {"log.segment.bytes", "log.segment_mib"},
    {"transaction.max.timeout.ms", "log.transaction_ms_max"},
    {"transactional.id.expiration.ms", "log.transaction_id_retain_ms"},
    {"leader.replication.throttled.rate", "log.catchup_mib_s"},
    {"follower.replication.throttled.rate", "log.catchup_mib_s"},
    {NULL, NULL},
};

/* NULL: none. */
static const char *counterpart_of(const struct counterpart *row, const char *name)
{
    while (row->name != NULL && strcmp(row->name, name) != 0) {
        row++;
    }
    return row->instead;
}

static void refuse_broker_setting(struct admin_entry entry, const char *name)
{
    const struct cluster *cluster = &entry.request->broker->cluster_view.cluster;
    const char *option = counterpart_of(node_options, name);
    if (option != NULL) {
        admin_refuse(entry, KAFKA_INVALID_REQUEST,
                     "%s can't be changed here: set %s in each node's configuration file", name,
                     option);
    } else if (topic_default_find(name) < 0) {
        admin_refuse(entry, KAFKA_INVALID_REQUEST, "Weir's brokers have no setting '%s' to change",
                     name);
    } else if (!cluster_has_level(cluster, TOPIC_DEFAULTS_LEVEL)) {
        admin_refuse(entry, KAFKA_INVALID_REQUEST, TOPIC_DEFAULTS_MUST_WAIT);
    } else {
        admin_refuse(entry, KAFKA_INVALID_REQUEST,
                     "%s can only be changed for all brokers: use --entity-default, or `weir topic "
                     "defaults`",
                     name);
    }
}

/* Adds a change of a topic, or of all brokers. It leaves out resets of unknown settings, as Kafka
 * does: with each change, MirrorMaker resets all others that the old cluster knows. */
static void add_change(struct admin_entry entry, int8_t type, struct topic_change change,
                       struct topic_setting_change *settings)
{
    bool is_topic = type == ADMIN_RESOURCE_TOPIC;
    unsigned n_kept = 0;
    for (unsigned i = 0; i < change.n_settings; i++) {
        const char *name = settings[i].name;
        bool is_known = is_topic ? topic_setting_find(name) >= 0 || topic_setting_is_obsolete(name)
                                 : topic_default_find(name) >= 0;
        if (!is_known && settings[i].operation == TOPIC_SETTING_RESET) {
            continue;
        }
        if (!is_known && !is_topic) {
            refuse_broker_setting(entry, name);
            return;
        }
        settings[n_kept++] = settings[i];
    }
    change.n_settings = n_kept;
    if (!is_topic) {
        change.action =
            change.action == TOPIC_CONFIGURE ? TOPIC_CONFIGURE_DEFAULTS : TOPIC_REPLACE_DEFAULTS;
    }
    admin_changes_add(entry, change.name, &change);
}

/* --- Requests --- */

/* Room for the resource's `count` settings. NULL: it has none, the entry is refused, or the
 * arena is full. `first_set` is the first that gets a value; without one, a broker is done. */
static struct topic_setting_change *settings_for(struct admin_entry entry, int8_t type,
                                                 const char *name, size_t count,
                                                 const char *first_set)
{
    struct kafka_request *r = entry.request;
    if (type == ADMIN_RESOURCE_GROUP) {
        return NULL; /* admin_alter_groups follows */
    }
    if (type == ADMIN_RESOURCE_TOPIC) {
        if (!admin_may(entry, ACCESS_ALTER_CONFIGS, name)) {
            return NULL;
        }
        return kafka_arena_alloc(&r->arena, count, sizeof(struct topic_setting_change));
    }
    if (type != ADMIN_RESOURCE_BROKER && type != ADMIN_RESOURCE_BROKER_LOGGER) {
        admin_refuse(entry, KAFKA_INVALID_REQUEST, ADMIN_NO_SETTINGS);
    } else if (!kafka_allows(r, ACCESS_ALTER_CONFIGS, ACCESS_CLUSTER, "")) {
        admin_refuse(entry, KAFKA_CLUSTER_AUTHORIZATION_FAILED,
                     "the right AlterConfigs is missing for the cluster");
    } else if (type == ADMIN_RESOURCE_BROKER && name[0] == '\0' &&
               cluster_has_level(&r->broker->cluster_view.cluster, TOPIC_DEFAULTS_LEVEL)) {
        return kafka_arena_alloc(&r->arena, count, sizeof(struct topic_setting_change));
    } else if (first_set != NULL) {
        refuse_broker_setting(entry, first_set);
    }
    return NULL;
}

static void add_replacement(struct kafka_request *r, size_t at)
{
    const struct kafka_alter_configs_request *request = r->body;
    const struct kafka_alter_configs_request_resource *in = &request->resources[at];
    struct kafka_alter_configs_response *response = r->response;
    struct admin_entry entry = ADMIN_ENTRY(r, &response->responses[at]);
    response->responses[at].resource_type = in->resource_type;
    response->responses[at].resource_name = in->resource_name;
    struct topic_setting_change *settings =
        settings_for(entry, in->resource_type, in->resource_name, in->n_configs,
                     in->n_configs > 0 ? in->configs[0].name : NULL);
    if (settings == NULL) {
        return;
    }
    struct topic_change change = {
        .action = TOPIC_REPLACE_SETTINGS, .name = in->resource_name, .settings = settings};
    for (size_t i = 0; i < in->n_configs; i++) {
        if (in->configs[i].value == NULL) {
            admin_refuse(entry, KAFKA_INVALID_CONFIG, "the setting '%s' has no value",
                         in->configs[i].name);
            return;
        }
        settings[change.n_settings++] = (struct topic_setting_change){
            in->configs[i].name, in->configs[i].value, TOPIC_SETTING_SET};
    }
    add_change(entry, in->resource_type, change, settings);
}

void kafka_handle_alter_configs(struct kafka_request *r)
{
    const struct kafka_alter_configs_request *request = r->body;
    struct kafka_alter_configs_response *response = r->response;
    KAFKA_ALLOC(&r->arena, response, responses, request->n_resources);
    admin_changes_run(r, (struct admin_plan){.n_entries = response->n_responses,
                                             .add = add_replacement,
                                             .reply = admin_alter_groups,
                                             .validate_only = request->validate_only});
}

static const char *first_set_of(const struct kafka_incremental_alter_configs_request_resource *in)
{
    for (size_t i = 0; i < in->n_configs; i++) {
        if (in->configs[i].config_operation != TOPIC_SETTING_RESET) {
            return in->configs[i].name;
        }
    }
    return NULL;
}

static void add_increment(struct kafka_request *r, size_t at)
{
    const struct kafka_incremental_alter_configs_request *request = r->body;
    const struct kafka_incremental_alter_configs_request_resource *in = &request->resources[at];
    struct kafka_incremental_alter_configs_response *response = r->response;
    struct admin_entry entry = ADMIN_ENTRY(r, &response->responses[at]);
    response->responses[at].resource_type = in->resource_type;
    response->responses[at].resource_name = in->resource_name;
    struct topic_setting_change *settings =
        settings_for(entry, in->resource_type, in->resource_name, in->n_configs, first_set_of(in));
    if (settings == NULL) {
        return;
    }
    struct topic_change change = {
        .action = TOPIC_CONFIGURE, .name = in->resource_name, .settings = settings};
    for (size_t i = 0; i < in->n_configs; i++) {
        const struct kafka_incremental_alter_configs_request_config *config = &in->configs[i];
        if (config->config_operation < TOPIC_SETTING_SET ||
            config->config_operation > TOPIC_SETTING_SUBTRACT) {
            admin_refuse(entry, KAFKA_INVALID_REQUEST, "unknown operation %d for the setting '%s'",
                         config->config_operation, config->name);
            return;
        }
        if (config->value == NULL && config->config_operation != TOPIC_SETTING_RESET) {
            admin_refuse(entry, KAFKA_INVALID_REQUEST, "the setting '%s' has no value",
                         config->name);
            return;
        }
        settings[change.n_settings++] = (struct topic_setting_change){
            .name = config->name,
            .value = config->value == NULL ? "" : config->value,
            .operation = (enum topic_setting_operation)config->config_operation,
        };
    }
    add_change(entry, in->resource_type, change, settings);
}

void kafka_handle_incremental_alter_configs(struct kafka_request *r)
{
    const struct kafka_incremental_alter_configs_request *request = r->body;
    struct kafka_incremental_alter_configs_response *response = r->response;
    KAFKA_ALLOC(&r->arena, response, responses, request->n_resources);
    admin_changes_run(r, (struct admin_plan){.n_entries = response->n_responses,
                                             .add = add_increment,
                                             .reply = admin_alter_groups,
                                             .validate_only = request->validate_only});
}
