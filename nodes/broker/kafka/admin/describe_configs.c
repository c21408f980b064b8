/* DescribeConfigs: a topic's settings with their defaults, and a broker's under Kafka's names. */
#include <stdio.h>
#include <string.h>

#include "nodes/broker/groups/coordinator_priv.h"
#include "nodes/broker/groups/settings.h"
#include "nodes/broker/kafka/admin/changes.h"
#include "nodes/broker/kafka/admin/group_configs.h"
#include "nodes/broker/kafka/brokers.h"
#include "nodes/broker/kafka/catch_up.h"
#include "nodes/broker/kafka/handlers.h"
#include "nodes/broker/kafka/slices.h"
#include "nodes/broker/topics/settings_check.h"
#include "nodes/broker/transactions/transactions.h"

#define KEYS_MAX            1024 /* named for one resource; each is compared with every setting */
#define BROKER_SETTINGS_MAX (32 + TOPIC_SETTINGS)
#define NUMBER_SIZE         24
#define MS_PER_MINUTE       60000
/* Tools choose their requests by this release of Kafka, whose versions the port covers. */
#define KAFKA_RELEASE "2.8"

struct setting {
    const char *name, *value, *help;
    enum topic_setting_type type;
    enum admin_source source;
    const char *default_value; /* NULL: `value` is the default, or there is none */
    bool is_read_only;
};

/* One resource of the request, and its result. */
struct listing {
    struct kafka_request *request;
    const struct kafka_describe_configs_request_resource *in;
    struct kafka_describe_configs_response_result *out;
    size_t room; /* in out->configs */
};

static void listing_open(struct listing *l, size_t room)
{
    KAFKA_ALLOC(&l->request->arena, l->out, configs, room);
    l->room = l->out->n_configs;
    l->out->n_configs = 0;
}

static bool is_wanted(const struct listing *l, const char *name)
{
    for (size_t i = 0; i < l->in->n_configuration_keys; i++) {
        if (strcmp(l->in->configuration_keys[i], name) == 0) {
            return true;
        }
    }
    return l->in->n_configuration_keys == 0;
}

/* Copies the values. The synonyms are the value in force, and then the default that it hides. */
static void add(struct listing *l, const struct setting *s)
{
    const struct kafka_describe_configs_request *request = l->request->body;
    struct kafka_arena *arena = &l->request->arena;
    if (l->out->n_configs == l->room || !is_wanted(l, s->name)) {
        return;
    }
    struct kafka_describe_configs_response_config *config = &l->out->configs[l->out->n_configs++];
    config->name = s->name;
    config->value = kafka_arena_strdup(arena, s->value);
    config->read_only = s->is_read_only;
    config->is_default = s->source == ADMIN_SOURCE_DEFAULT;
    config->config_source = (int8_t)s->source;
    config->config_type = (int8_t)s->type;
    config->documentation = request->include_documentation ? s->help : NULL;
    if (!request->include_synonyms ||
        !KAFKA_ALLOC(arena, config, synonyms, s->default_value == NULL ? 1 : 2)) {
        return;
    }
    config->synonyms[0] = (struct kafka_describe_configs_response_synonym){s->name, config->value,
                                                                           config->config_source};
    if (s->default_value != NULL) {
        config->synonyms[1] = (struct kafka_describe_configs_response_synonym){
            s->name, kafka_arena_strdup(arena, s->default_value), ADMIN_SOURCE_DEFAULT};
    }
}

/* --- Topics --- */

/* Those of a topic without settings of its own. */
static struct topic_settings defaults_in_effect(const struct broker *b)
{
    const struct cluster *c = &b->cluster_view.cluster;
    struct topic_settings all = topic_settings_inherit(NULL, &c->created.defaults);
    all.values[TOPIC_MAX_MESSAGE_BYTES] = topic_batch_bytes_max(b, &all);
    return topic_settings_in_effect(c, &all);
}

static void add_topic_setting(struct listing *l, const struct topic *topic,
                              const struct topic_settings *shown, unsigned id)
{
    const struct topic_setting *row = &topic_setting_table[id];
    char value[TOPIC_SETTING_TEXT_MAX], initial[TOPIC_SETTING_TEXT_MAX];
    struct setting s = {
        .name = row->name,
        .value = topic_setting_text(shown, id, value),
        .help = row->help,
        .type = row->type,
        .source = admin_source_of(shown, id),
        .is_read_only = topic->own || topic->line != NULL,
    };
    if (s.source == ADMIN_SOURCE_TOPIC) {
        const struct topic_settings defaults = defaults_in_effect(l->request->broker);
        s.default_value = topic_setting_text(&defaults, id, initial);
    }
    add(l, &s);
}

static void describe_topic(struct listing *l)
{
    struct admin_entry entry = ADMIN_ENTRY(l->request, l->out);
    const char *name = l->in->resource_name;
    struct error err;
    if (!admin_may(entry, ACCESS_DESCRIBE_CONFIGS, name)) {
        return;
    }
    if (topic_name_check(name, &err) != 0) {
        admin_refuse(entry, KAFKA_INVALID_TOPIC_EXCEPTION, "%s", err.text);
        return;
    }
    const struct topic *topic = broker_topic(l->request->broker, name);
    if (topic == NULL && l->request->may_lack_topics) {
        admin_refuse(entry, KAFKA_REQUEST_TIMED_OUT, KAFKA_NOT_CAUGHT_UP);
        return;
    }
    if (topic == NULL) {
        admin_refuse(entry, KAFKA_UNKNOWN_TOPIC_OR_PARTITION, "no topic '%s'", name);
        return;
    }
    listing_open(l, TOPIC_SETTINGS);
    const struct topic_settings shown =
        topic_settings_in_effect(&l->request->broker->cluster_view.cluster, &topic->settings);
    for (unsigned id = 0; id < TOPIC_SETTINGS; id++) {
        add_topic_setting(l, topic, &shown, id);
    }
}

/* --- Groups --- */

/* `default_ms` is 0 unless the group has its own value. */
static void add_timeout(struct listing *l, const char *name, uint32_t ms, uint32_t default_ms,
                        const char *help)
{
    char value[NUMBER_SIZE], initial[NUMBER_SIZE];
    struct setting s = {name, value, help, TOPIC_TYPE_INT, ADMIN_SOURCE_DEFAULT, NULL, false};
    (void)snprintf(value, sizeof(value), "%u", ms);
    if (default_ms != 0) {
        (void)snprintf(initial, sizeof(initial), "%u", default_ms);
        s.source = ADMIN_SOURCE_GROUP;
        s.default_value = initial;
    }
    add(l, &s);
}

static void describe_group(struct listing *l)
{
    const struct broker *b = l->request->broker;
    const char *group = admin_group_of(ADMIN_ENTRY(l->request, l->out), ACCESS_DESCRIBE_CONFIGS,
                                       l->in->resource_name);
    if (group == NULL) {
        return;
    }
    struct group_timeouts own = group_own_timeouts(b, group);
    struct group_timeouts shown = group_timeouts_in_effect(b, own);
    listing_open(l, 2);
    add_timeout(l, ADMIN_GROUP_SESSION, shown.session_ms,
                own.session_ms != 0 ? b->config->kafka_group_session_ms : 0,
                "A member of KIP-848 is removed after this time without a heartbeat.");
    add_timeout(l, ADMIN_GROUP_HEARTBEAT, shown.heartbeat_ms,
                own.heartbeat_ms != 0 ? b->config->kafka_group_heartbeat_ms : 0,
                "The time between the heartbeats of a member of KIP-848.");
}

/* --- Brokers --- */

static void add_text(struct listing *l, const char *name, enum topic_setting_type type,
                     const char *value, const char *help)
{
    add(l, &(struct setting){name, value, help, type, ADMIN_SOURCE_STATIC_BROKER, NULL, true});
}

static void add_number(struct listing *l, const char *name, int64_t value, const char *help)
{
    char text[NUMBER_SIZE];
    (void)snprintf(text, sizeof(text), "%lld", (long long)value);
    add_text(l, name, TOPIC_TYPE_INT, text, help);
}

/* The broker's names for the defaults of topics. */
static void add_topic_defaults(struct listing *l, bool only_changed)
{
    const struct topic_settings defaults = defaults_in_effect(l->request->broker);
    for (unsigned id = 0; id < TOPIC_SETTINGS; id++) {
        const struct topic_setting *row = &topic_setting_table[id];
        char text[TOPIC_SETTING_TEXT_MAX];
        bool is_changed = topic_setting_is_given(&defaults, id);
        if (row->broker_name == NULL ||
            (!is_changed && (only_changed || id == TOPIC_MAX_MESSAGE_BYTES))) {
            continue;
        }
        add(l,
            &(struct setting){row->broker_name, topic_setting_text(&defaults, id, text), row->help,
                              row->type, admin_source_of(&defaults, id), NULL, !is_changed});
    }
}

static void add_transaction_settings(struct listing *l)
{
    const struct broker *b = l->request->broker;
    int64_t replicas = cluster_replicas_now(&b->cluster_view.cluster);
    add_number(l, "transaction.max.timeout.ms", txn_timeout_ms_max(b),
               "Follows log.transaction_ms_max.");
    add_number(l, "transactional.id.expiration.ms", b->config->log_transaction_id_retain_ms,
               "Follows log.transaction_id_retain_ms.");
    add_number(l, "producer.id.expiration.ms", PRODUCER_EXPIRY_MS,
               "A partition forgets an idle producer after this time.");
    add_number(l, "transaction.state.log.num.partitions", b->coordinator->n_parts,
               "The partitions of Weir's topic groups.");
    add_number(l, "transaction.state.log.replication.factor", replicas,
               "Follows log.replicas, up to the number of nodes.");
    add_number(l, "transaction.state.log.min.isr", replicas / 2 + 1, "A majority of the replicas.");
    add_text(l, "transaction.partition.verification.enable", TOPIC_TYPE_BOOLEAN, "true",
             "A partition asks the coordinator before a transaction's first batch.");
}

static void add_group_limits(struct listing *l)
{
    const struct broker *b = l->request->broker;
    add_number(l, "group.consumer.session.timeout.ms", b->config->kafka_group_session_ms,
               "Follows kafka.group_session_ms.");
    add_number(l, "group.consumer.heartbeat.interval.ms", b->config->kafka_group_heartbeat_ms,
               "Follows kafka.group_heartbeat_ms.");
    add_number(l, "group.consumer.max.session.timeout.ms", b->config->kafka_group_session_ms_max,
               "Follows kafka.group_session_ms_max.");
    add_number(l, "group.max.session.timeout.ms", b->config->kafka_group_session_ms_max,
               "Follows kafka.group_session_ms_max.");
    add_number(l, "group.consumer.max.size", group_members_max(b),
               "Follows kafka.group_members_max.");
    add_number(l, "group.max.size", group_members_max(b), "Follows kafka.group_members_max.");
    add_number(l, "offset.metadata.max.bytes", group_metadata_bytes_max(b),
               "Follows kafka.offset_metadata_bytes_max.");
}

static void add_broker_settings(struct listing *l, int32_t id)
{
    const struct broker *b = l->request->broker;
    const struct config *config = b->config;
    uint32_t auto_partitions = config->kafka_auto_partitions;
    listing_open(l, BROKER_SETTINGS_MAX);
    add_number(l, "broker.id", id, "The node's id times 16, plus the shard.");
    add_number(l, "node.id", id, "The same as broker.id.");
    add_text(l, "broker.rack", TOPIC_TYPE_STRING, b->self->name, "The node's name.");
    add_text(l, "inter.broker.protocol.version", TOPIC_TYPE_STRING, KAFKA_RELEASE,
             "The release of Kafka whose requests Weir serves.");
    add_text(l, "auto.create.topics.enable", TOPIC_TYPE_BOOLEAN,
             auto_partitions > 0 ? "true" : "false", "Follows kafka.auto_partitions.");
    add_text(l, "delete.topic.enable", TOPIC_TYPE_BOOLEAN, "true", "Clients can delete topics.");
    add_number(l, "num.partitions", auto_partitions > 0 ? auto_partitions : 1,
               "Follows kafka.auto_partitions.");
    add_number(l, "default.replication.factor", cluster_replicas_now(&b->cluster_view.cluster),
               "Follows log.replicas, up to the number of nodes.");
    add_group_limits(l);
    add_number(l, "group.initial.rebalance.delay.ms", config->kafka_group_delay_ms,
               "Follows kafka.group_delay_ms.");
    add_number(l, "offsets.retention.minutes", config->log_group_retain_ms / MS_PER_MINUTE,
               "Follows log.group_retain_ms.");
    if (!topic_setting_is_given(&b->cluster_view.cluster.created.defaults,
                                TOPIC_MAX_MESSAGE_BYTES)) {
        add_number(l, "message.max.bytes", topic_batch_bytes_max(b, NULL),
                   "Follows log.batch_kib_max.");
    }
    add_number(l, "socket.request.max.bytes", KAFKA_FRAME_MAX, "The largest request.");
    add_transaction_settings(l);
    add_topic_defaults(l, false);
}

static void describe_broker(struct listing *l)
{
    struct admin_entry entry = ADMIN_ENTRY(l->request, l->out);
    const struct broker *b = l->request->broker;
    const char *name = l->in->resource_name;
    int32_t id = kafka_broker_id(b->self->id, b->shard);
    char id_text[NUMBER_SIZE];
    (void)snprintf(id_text, sizeof(id_text), "%d", id);
    /* The empty name stands for settings that were changed at run time for all brokers. There are
     * no loggers. */
    if (!kafka_allows(l->request, ACCESS_DESCRIBE_CONFIGS, ACCESS_CLUSTER, "")) {
        admin_refuse(entry, KAFKA_CLUSTER_AUTHORIZATION_FAILED,
                     "the right DescribeConfigs is missing for the cluster");
    } else if (name[0] != '\0' && strcmp(name, id_text) != 0) {
        admin_refuse(entry, KAFKA_INVALID_REQUEST, "this is broker %d, not '%s'", id, name);
    } else if (name[0] != '\0' && l->in->resource_type == ADMIN_RESOURCE_BROKER) {
        add_broker_settings(l, id);
    } else if (l->in->resource_type == ADMIN_RESOURCE_BROKER) {
        listing_open(l, TOPIC_SETTINGS);
        add_topic_defaults(l, true);
    }
}

static void describe_resource(struct kafka_request *r, size_t i)
{
    const struct kafka_describe_configs_request *request = r->body;
    struct kafka_describe_configs_response *response = r->response;
    struct listing l = {r, &request->resources[i], &response->results[i], 0};
    int8_t type = l.in->resource_type;
    l.out->resource_type = type;
    l.out->resource_name = l.in->resource_name;
    if (l.in->n_configuration_keys > KEYS_MAX) {
        admin_refuse(ADMIN_ENTRY(r, l.out), KAFKA_INVALID_REQUEST,
                     "a request names at most %d settings of a resource", KEYS_MAX);
    } else if (type == ADMIN_RESOURCE_TOPIC) {
        describe_topic(&l);
    } else if (type == ADMIN_RESOURCE_GROUP) {
        describe_group(&l);
    } else if (type == ADMIN_RESOURCE_BROKER || type == ADMIN_RESOURCE_BROKER_LOGGER) {
        describe_broker(&l);
    } else {
        admin_refuse(ADMIN_ENTRY(r, l.out), KAFKA_INVALID_REQUEST, ADMIN_NO_SETTINGS);
    }
}

void kafka_handle_describe_configs(struct kafka_request *r)
{
    const struct kafka_describe_configs_request *request = r->body;
    struct kafka_describe_configs_response *response = r->response;
    KAFKA_ALLOC(&r->arena, response, results, request->n_resources);
    kafka_each(r, response->n_results, describe_resource, kafka_reply);
}
