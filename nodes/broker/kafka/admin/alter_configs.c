/* AlterConfigs replaces all settings of a topic. IncrementalAlterConfigs changes single ones. */
#include "nodes/broker/kafka/admin/changes.h"
#include "nodes/broker/kafka/handlers.h"

/* Room for the resource's `count` settings. NULL: the entry is refused, or the arena is full. */
static struct topic_setting_change *settings_for(struct admin_entry entry, int8_t type,
                                                 const char *name, size_t count)
{
    struct kafka_request *r = entry.request;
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
    } else {
        admin_refuse(entry, KAFKA_INVALID_REQUEST,
                     "a broker's settings are changed in its node's configuration file");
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
        settings_for(entry, in->resource_type, in->resource_name, in->n_configs);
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
    admin_changes_add(entry, change.name, &change);
}

void kafka_handle_alter_configs(struct kafka_request *r)
{
    const struct kafka_alter_configs_request *request = r->body;
    struct kafka_alter_configs_response *response = r->response;
    KAFKA_ALLOC(&r->arena, response, responses, request->n_resources);
    admin_changes_run(r, (struct admin_plan){.n_entries = response->n_responses,
                                             .add = add_replacement,
                                             .validate_only = request->validate_only});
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
        settings_for(entry, in->resource_type, in->resource_name, in->n_configs);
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
    admin_changes_add(entry, change.name, &change);
}

void kafka_handle_incremental_alter_configs(struct kafka_request *r)
{
    const struct kafka_incremental_alter_configs_request *request = r->body;
    struct kafka_incremental_alter_configs_response *response = r->response;
    KAFKA_ALLOC(&r->arena, response, responses, request->n_resources);
    admin_changes_run(r, (struct admin_plan){.n_entries = response->n_responses,
                                             .add = add_increment,
                                             .validate_only = request->validate_only});
}
