#include "nodes/broker/kafka/admin/group_configs.h"

#include <stdlib.h>
#include <string.h>

#include "nodes/broker/access/table.h"
#include "nodes/broker/groups/coordinator_priv.h"
#include "nodes/broker/groups/settings.h"
#include "nodes/broker/kafka/access/submit.h"
#include "nodes/broker/kafka/catch_up.h"
#include "nodes/broker/kafka/slices.h"

/* --- Names. aliases.h renames every resource as if it were a topic. --- */

const char *admin_group_of(struct admin_entry entry, enum access_operation operation,
                           const char *resource_name)
{
    const struct kafka_request *r = entry.request;
    const char *group = r->broker->topics.names == NAMES_OF_RECORDS
                            ? topic_public_name(resource_name)
                            : resource_name;
    if (!kafka_allows(r, operation, ACCESS_GROUP, group)) {
        admin_refuse(entry, KAFKA_GROUP_AUTHORIZATION_FAILED,
                     "the right %s is missing for group '%s'", access_operation_name(operation),
                     group);
        return NULL;
    }
    if (!group_name_valid(group)) {
        admin_refuse(entry, KAFKA_INVALID_REQUEST, "a group's name has 1 to %d bytes of UTF-8",
                     GROUP_NAME_MAX);
        return NULL;
    }
    return group;
}

const char **admin_keep_group_names(struct kafka_request *r, size_t *ret_n)
{
    const struct access_table *t = r->broker->cluster_view.cluster.access;
    size_t n = t != NULL ? t->groups.n : 0;
    const char **names = (const char **)kafka_arena_alloc(&r->arena, n, sizeof(char *));
    for (size_t i = 0; names != NULL && i < n; i++) {
        names[i] = kafka_keep_text(r, t->groups.slots[t->groups.sorted[i]].name);
    }
    *ret_n = names != NULL ? n : 0;
    return names;
}

/* --- Both requests in one form --- */

struct resource {
    bool is_group;
    const char *name;
    size_t n_settings;
    struct admin_entry entry;
};

static bool is_incremental(const struct kafka_request *r)
{
    return r->header.api_key == KAFKA_API_INCREMENTAL_ALTER_CONFIGS;
}

static size_t count_resources(const struct kafka_request *r)
{
    const struct kafka_incremental_alter_configs_response *incremental = r->response;
    const struct kafka_alter_configs_response *whole = r->response;
    return is_incremental(r) ? incremental->n_responses : whole->n_responses;
}

static bool only_validates(const struct kafka_request *r)
{
    const struct kafka_incremental_alter_configs_request *incremental = r->body;
    const struct kafka_alter_configs_request *whole = r->body;
    return is_incremental(r) ? incremental->validate_only : whole->validate_only;
}

static struct resource resource_at(struct kafka_request *r, size_t i)
{
    if (is_incremental(r)) {
        const struct kafka_incremental_alter_configs_request *request = r->body;
        const struct kafka_incremental_alter_configs_request_resource *in = &request->resources[i];
        struct kafka_incremental_alter_configs_response *out = r->response;
        return (struct resource){in->resource_type == ADMIN_RESOURCE_GROUP, in->resource_name,
                                 in->n_configs, ADMIN_ENTRY(r, &out->responses[i])};
    }
    const struct kafka_alter_configs_request *request = r->body;
    const struct kafka_alter_configs_request_resource *in = &request->resources[i];
    struct kafka_alter_configs_response *out = r->response;
    return (struct resource){in->resource_type == ADMIN_RESOURCE_GROUP, in->resource_name,
                             in->n_configs, ADMIN_ENTRY(r, &out->responses[i])};
}

static struct kafka_incremental_alter_configs_request_config
setting_at(const struct kafka_request *r, size_t i, size_t k)
{
    const struct kafka_incremental_alter_configs_request *incremental = r->body;
    const struct kafka_alter_configs_request *whole = r->body;
    if (is_incremental(r)) {
        return incremental->resources[i].configs[k];
    }
    return (struct kafka_incremental_alter_configs_request_config){
        .name = whole->resources[i].configs[k].name,
        .config_operation = TOPIC_SETTING_SET,
        .value = whole->resources[i].configs[k].value,
    };
}

/* --- One group. A function that is false has refused the entry. --- */

struct config_change {
    Weir__AccessGroupChange message;
    Weir__AccessGroup values;
};

static bool read_ms(struct admin_entry entry, const char *name, const char *value, uint32_t least,
                    uint32_t *ret_ms)
{
    uint32_t most = entry.request->broker->config->kafka_group_session_ms_max;
    char *end = NULL;
    long long ms = strtoll(value, &end, 10);
    if (end[strspn(end, " \t")] != '\0' || ms < least || ms > most) {
        admin_refuse(entry, KAFKA_INVALID_CONFIG,
                     "%s must be a number from %u to %u (kafka.group_session_ms_max), not '%s'",
                     name, least, most, value);
        return false;
    }
    *ret_ms = (uint32_t)ms;
    return true;
}

static bool take_setting(struct admin_entry entry,
                         struct kafka_incremental_alter_configs_request_config in,
                         struct config_change *change)
{
    bool is_session = strcmp(in.name, ADMIN_GROUP_SESSION) == 0;
    bool resets = in.config_operation == TOPIC_SETTING_RESET;
    if (!is_session && strcmp(in.name, ADMIN_GROUP_HEARTBEAT) != 0) {
        if (!resets) {
            admin_refuse(entry, KAFKA_INVALID_CONFIG,
                         "a group has the settings %s and %s, not '%s'", ADMIN_GROUP_SESSION,
                         ADMIN_GROUP_HEARTBEAT, in.name);
        }
        return resets;
    }
    protobuf_c_boolean *is_named =
        is_session ? &change->message.sets_session : &change->message.sets_heartbeat;
    if (*is_named) {
        admin_refuse(entry, KAFKA_INVALID_REQUEST, "%s is named twice", in.name);
        return false;
    }
    *is_named = true;
    uint32_t *ms = is_session ? &change->values.session_ms : &change->values.heartbeat_ms;
    if (resets) {
        *ms = 0;
        return true;
    }
    if (in.config_operation != TOPIC_SETTING_SET || in.value == NULL) {
        admin_refuse(entry, KAFKA_INVALID_CONFIG, "%s can only be set to a number, or deleted",
                     in.name);
        return false;
    }
    return read_ms(entry, in.name, in.value,
                   is_session ? CLASSIC_SESSION_MS_MIN : GROUP_HEARTBEAT_MS_MIN, ms);
}

static bool check_values(struct admin_entry entry, const Weir__AccessGroup *own)
{
    const struct config *config = entry.request->broker->config;
    uint32_t session_ms = own->session_ms != 0 ? own->session_ms : config->kafka_group_session_ms;
    uint32_t heartbeat_ms =
        own->heartbeat_ms != 0 ? own->heartbeat_ms : config->kafka_group_heartbeat_ms;
    if (heartbeat_ms >= session_ms) {
        admin_refuse(entry, KAFKA_INVALID_CONFIG, "%s (%u) must be less than %s (%u)",
                     ADMIN_GROUP_HEARTBEAT, heartbeat_ms, ADMIN_GROUP_SESSION, session_ms);
        return false;
    }
    return true;
}

static bool read_change(struct kafka_request *r, size_t i, struct config_change *change)
{
    struct resource in = resource_at(r, i);
    const char *group = admin_group_of(in.entry, ACCESS_ALTER_CONFIGS, in.name);
    if (group == NULL) {
        return false;
    }
    /* A controller of 0.4 would ignore the change, and report success. */
    if (!cluster_has_level(&r->broker->cluster_view.cluster, ACCESS_GROUPS_LEVEL)) {
        admin_refuse(in.entry, KAFKA_INVALID_REQUEST, ACCESS_GROUPS_MUST_WAIT);
        return false;
    }
    *change = (struct config_change){WEIR__ACCESS_GROUP_CHANGE__INIT, WEIR__ACCESS_GROUP__INIT};
    change->message.group = &change->values;
    change->values.name = message_text(group);
    if (is_incremental(r)) {
        struct group_timeouts own = group_own_timeouts(r->broker, group);
        change->values.session_ms = own.session_ms;
        change->values.heartbeat_ms = own.heartbeat_ms;
    }
    for (size_t k = 0; k < in.n_settings; k++) {
        if (!take_setting(in.entry, setting_at(r, i, k), change)) {
            return false;
        }
    }
    if (!is_incremental(r)) {
        change->message.sets_session = change->message.sets_heartbeat = true;
    }
    return check_values(in.entry, &change->values);
}

/* --- The request --- */

static void build_part(struct kafka_request *r, struct kafka_access_part *part)
{
    Weir__AccessChange *m = &part->change;
    size_t n = part->to - part->from;
    struct config_change *changes = kafka_arena_alloc(&r->arena, n, sizeof(*changes));
    m->groups = (Weir__AccessGroupChange **)kafka_arena_alloc(&r->arena, n, sizeof(void *));
    for (size_t i = part->from; i < part->to && !r->arena.failed; i++) {
        struct config_change *change = &changes[i - part->from];
        if (resource_at(r, i).is_group && read_change(r, i, change) && !only_validates(r)) {
            m->groups[m->n_groups++] = &change->message;
        }
    }
}

static void finish_part(struct kafka_request *r, struct kafka_access_part *part)
{
    for (size_t i = part->from; i < part->to; i++) {
        struct resource resource = resource_at(r, i);
        if (resource.is_group && *resource.entry.error_code == KAFKA_NONE) {
            *resource.entry.error_code = part->outcome.code;
            *resource.entry.error_message = part->outcome.text;
        }
    }
}

static void submit(struct kafka_request *r)
{
    const struct kafka_access_plan plan = {
        .n_items = count_resources(r),
        .part_size = KAFKA_ACCESS_PART_SIZE,
        .build = build_part,
        .finish = finish_part,
    };
    kafka_access_submit(r, plan);
}

void admin_alter_groups(struct kafka_request *r)
{
    r->cancel = NULL;
    for (size_t i = 0; i < count_resources(r) && !r->arena.failed; i++) {
        if (resource_at(r, i).is_group) {
            kafka_catch_up(r, submit); /* the checks need the group's current settings */
            return;
        }
    }
    kafka_reply(r);
}
