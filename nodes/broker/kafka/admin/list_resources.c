/* ListConfigResources: topics, brokers, and the groups that have their own settings. Clients'
 * metrics have none. Version 0 asks only for the latter. */
#include <string.h>

#include "nodes/broker/broker_priv.h"
#include "nodes/broker/kafka/admin/changes.h"
#include "nodes/broker/kafka/admin/group_configs.h"
#include "nodes/broker/kafka/brokers.h"
#include "nodes/broker/kafka/handlers.h"
#include "nodes/broker/kafka/slices.h"

#define TYPES_MAX 64

/* r->data */
struct names {
    const char **topics, **groups;
    size_t n_topics, n_groups;
};

static bool are_types_known(struct kafka_bytes types)
{
    static const uint8_t known[] = {ADMIN_RESOURCE_TOPIC, ADMIN_RESOURCE_BROKER,
                                    ADMIN_RESOURCE_BROKER_LOGGER, ADMIN_RESOURCE_CLIENT_METRICS,
                                    ADMIN_RESOURCE_GROUP};
    for (size_t i = 0; i < types.len; i++) {
        if (i == TYPES_MAX || memchr(known, types.data[i], sizeof(known)) == NULL) {
            return false;
        }
    }
    return true;
}

static bool is_wanted(const struct kafka_request *r, enum admin_resource type)
{
    const struct kafka_list_config_resources_request *request = r->body;
    struct kafka_bytes types = request->resource_types;
    return r->header.api_version > 0 &&
           (types.len == 0 || memchr(types.data, (int)type, types.len) != NULL);
}

static void add(struct kafka_request *r, enum admin_resource type, const char *name)
{
    struct kafka_list_config_resources_response *response = r->response;
    response->config_resources[response->n_config_resources++] =
        (struct kafka_list_config_resources_response_resource){name, (int8_t)type};
}

static void add_brokers(struct kafka_request *r, enum admin_resource type)
{
    const struct broker *b = r->broker;
    const struct cluster *c = &b->cluster_view.cluster;
    struct kafka_broker broker;
    if (r->arena.failed || !is_wanted(r, type)) {
        return;
    }
    for (unsigned i = 0; i < c->n_nodes; i++) {
        for (uint32_t shard = 0; shard < b->n_shards; shard++) {
            if (kafka_broker_of(b, c->nodes[i].node.id, shard, &broker)) {
                add(r, type, kafka_arena_printf(&r->arena, "%d", broker.id));
            }
        }
    }
}

static void add_topic(struct kafka_request *r, size_t i)
{
    const struct names *names = r->data;
    if (kafka_allows(r, ACCESS_DESCRIBE, ACCESS_TOPIC, names->topics[i])) {
        add(r, ADMIN_RESOURCE_TOPIC, names->topics[i]);
    }
}

static void add_group(struct kafka_request *r, size_t i)
{
    const struct names *names = r->data;
    if (kafka_allows(r, ACCESS_DESCRIBE, ACCESS_GROUP, names->groups[i]) ||
        kafka_allows(r, ACCESS_DESCRIBE_CONFIGS, ACCESS_GROUP, names->groups[i])) {
        /* aliases.h renames every resource as if it were a topic. */
        add(r, ADMIN_RESOURCE_GROUP, topic_stored_name(r->broker->topics.names, names->groups[i]));
    }
}

static void add_groups(struct kafka_request *r)
{
    const struct names *names = r->data;
    kafka_each(r, names->n_groups, add_group, kafka_reply);
}

void kafka_handle_list_config_resources(struct kafka_request *r)
{
    const struct kafka_list_config_resources_request *request = r->body;
    struct kafka_list_config_resources_response *response = r->response;
    struct names *names = kafka_arena_alloc(&r->arena, 1, sizeof(*names));
    size_t n_brokers = (size_t)r->broker->cluster_view.cluster.n_nodes * r->broker->n_shards;
    if (!kafka_allows(r, ACCESS_DESCRIBE_CONFIGS, ACCESS_CLUSTER, "")) {
        response->error_code = KAFKA_CLUSTER_AUTHORIZATION_FAILED;
    } else if (!are_types_known(request->resource_types)) {
        response->error_code = KAFKA_UNSUPPORTED_VERSION;
    }
    if (response->error_code != KAFKA_NONE || names == NULL) {
        kafka_reply(r);
        return;
    }
    *names = (struct names){0};
    r->data = names;
    if (is_wanted(r, ADMIN_RESOURCE_TOPIC)) {
        names->topics = kafka_keep_topic_names(r, &names->n_topics);
    }
    if (is_wanted(r, ADMIN_RESOURCE_GROUP)) {
        names->groups = admin_keep_group_names(r, &names->n_groups);
    }
    (void)KAFKA_ALLOC(&r->arena, response, config_resources,
                      names->n_topics + names->n_groups + 2 * n_brokers);
    response->n_config_resources = 0;
    add_brokers(r, ADMIN_RESOURCE_BROKER);
    add_brokers(r, ADMIN_RESOURCE_BROKER_LOGGER);
    kafka_each(r, names->n_topics, add_topic, add_groups);
}
