#include "clients/cli/topic/inventory.h"

#include <fnmatch.h>
#include <string.h>

#include "base/text/strbuf.h"
#include "base/text/utf8.h"

#define NAME_SIZE          256
#define TOPICS_PER_REQUEST 100
/* Kafka 1.1 to 4 have these. */
#define METADATA_VERSION         4
#define DESCRIBE_CONFIGS_VERSION 1

enum { RESOURCE_TOPIC = 2, SOURCE_DEFAULT = 5 };

bool word_list_matches(const struct word_list *patterns, const char *name)
{
    for (unsigned i = 0; i < patterns->n; i++) {
        if (fnmatch(patterns->at[i], name, 0) == 0) {
            return true;
        }
    }
    return false;
}

static bool is_selected(const struct topic_filter *filter, const char *name)
{
    static const struct word_list internal = {{"__*", "mm2-*.internal", "*.checkpoints.internal"},
                                              3};
    if (word_list_matches(&filter->excluded, name)) {
        return false;
    }
    return filter->wanted.n > 0 ? word_list_matches(&filter->wanted, name)
                                : !word_list_matches(&internal, name);
}

/* NULL: no memory, or the name is not UTF-8. */
static json_t *add_topic(json_t *topics, const char *name)
{
    json_t *topic = json_pack("{s:{}, s:{}}", "settings", "explicit");
    return json_object_set_new(topics, name, topic) == 0 ? topic : NULL;
}

static bool add_number(json_t *topic, const char *field, json_int_t number)
{
    return json_object_set_new(topic, field, json_integer(number)) == 0;
}

/* Kafka hides the value of a secret setting. Text that is not UTF-8 counts as not reported. False:
 * out of memory. */
static bool add_setting(json_t *topic, const char *name, const char *value, bool is_explicit)
{
    if (!utf8_valid(name, strlen(name))) {
        return true;
    }
    if (value != NULL && utf8_valid(value, strlen(value)) &&
        json_object_set_new(json_object_get(topic, "settings"), name, json_string(value)) != 0) {
        return false;
    }
    return !is_explicit ||
           json_object_set_new(json_object_get(topic, "explicit"), name, json_true()) == 0;
}

/* --- Weir --- */

static enum cli_exit add_weir_topic(struct ask *ask, const struct topic_filter *filter,
                                    const char *stored_name, json_t *topics)
{
    char name[NAME_SIZE]; /* without the + of an alias */
    const Weir__TopicDescription *t = NULL;
    if (stored_name == NULL ||
        !str_copy_n(name, sizeof(name), stored_name, strcspn(stored_name, "+"))) {
        return cli_fail(CLI_FAILED, "the broker lists a topic without a valid name");
    }
    if (!is_selected(filter, name)) {
        return CLI_OK;
    }
    enum cli_exit rv = topic_ask_description(ask, stored_name, &t);
    if (rv != CLI_OK || t->own) {
        return rv;
    }
    json_t *topic = add_topic(topics, name);
    if (topic == NULL) {
        return cli_fail(CLI_FAILED, "out of memory");
    }
    bool is_whole = add_number(topic, "partitions", (json_int_t)t->n_partitions);
    for (size_t i = 0; is_whole && i < t->n_settings; i++) {
        is_whole = add_setting(topic, t->settings[i]->name, t->settings[i]->value,
                               !t->settings[i]->inherited && t->number != 0);
    }
    for (size_t i = 0; is_whole && i < t->n_defaults; i++) {
        is_whole = add_setting(topic, t->defaults[i]->name, t->defaults[i]->value, false);
    }
    return is_whole ? CLI_OK : cli_fail(CLI_FAILED, "out of memory");
}

enum cli_exit inventory_of_weir(struct ask *ask, const struct topic_filter *filter, json_t *topics)
{
    json_t *list = json_array();
    if (list == NULL) {
        return cli_fail(CLI_FAILED, "out of memory");
    }
    enum cli_exit rv = topic_list_all(ask, list);
    for (size_t i = 0; rv == CLI_OK && i < json_array_size(list); i++) {
        const json_t *name = json_object_get(json_array_get(list, i), "topic");
        rv = add_weir_topic(ask, filter, json_string_value(name), topics);
    }
    json_decref(list);
    return rv;
}

/* --- Kafka --- */

static int list_kafka(struct kafka_remote *remote, const struct topic_filter *filter,
                      json_t *topics, struct error *err)
{
    const struct kafka_metadata_request all = {0};
    const struct kafka_metadata_response *response =
        kafka_remote_call(remote, KAFKA_API_METADATA, METADATA_VERSION, &all, err);
    if (response == NULL) {
        return err->code;
    }
    for (size_t i = 0; i < response->n_topics; i++) {
        const struct kafka_metadata_response_topic *t = &response->topics[i];
        if (t->is_internal || !is_selected(filter, t->name)) {
            continue;
        }
        json_t *topic = add_topic(topics, t->name);
        if (topic == NULL) {
            return error_set(err, WEIR_EPROTO, "the broker lists a topic without a valid name");
        }
        if (!add_number(topic, "partitions", (json_int_t)t->n_partitions) ||
            (t->error_code != KAFKA_NONE && !add_number(topic, "error", t->error_code))) {
            return error_set(err, WEIR_ENOMEM, "out of memory");
        }
    }
    return 0;
}

static bool take_result(json_t *topic, const struct kafka_describe_configs_response_result *result)
{
    bool is_whole =
        result->error_code == KAFKA_NONE || add_number(topic, "error", result->error_code);
    for (size_t i = 0; is_whole && i < result->n_configs; i++) {
        const struct kafka_describe_configs_response_config *config = &result->configs[i];
        is_whole = add_setting(topic, config->name, config->value,
                               config->config_source != SOURCE_DEFAULT);
    }
    return is_whole;
}

static int describe_kafka(struct kafka_remote *remote, json_t *topics, struct error *err)
{
    struct kafka_describe_configs_request_resource resources[TOPICS_PER_REQUEST];
    for (void *it = json_object_iter(topics); it != NULL;) {
        struct kafka_describe_configs_request request = {.resources = resources};
        for (; it != NULL && request.n_resources < TOPICS_PER_REQUEST;
             it = json_object_iter_next(topics, it)) {
            resources[request.n_resources++] = (struct kafka_describe_configs_request_resource){
                .resource_type = RESOURCE_TOPIC, .resource_name = json_object_iter_key(it)};
        }
        const struct kafka_describe_configs_response *response = kafka_remote_call(
            remote, KAFKA_API_DESCRIBE_CONFIGS, DESCRIBE_CONFIGS_VERSION, &request, err);
        if (response == NULL) {
            return err->code;
        }
        for (size_t i = 0; i < response->n_results; i++) {
            json_t *topic = json_object_get(topics, response->results[i].resource_name);
            if (topic != NULL && !take_result(topic, &response->results[i])) {
                return error_set(err, WEIR_ENOMEM, "out of memory");
            }
        }
    }
    return 0;
}

int inventory_of_kafka(struct kafka_remote *remote, const struct topic_filter *filter, json_t *weir,
                       json_t *topics, struct error *err)
{
    int rv = list_kafka(remote, filter, topics, err);
    if (rv != 0) {
        return rv;
    }
    for (void *it = json_object_iter(weir); it != NULL; it = json_object_iter_next(weir, it)) {
        const char *name = json_object_iter_key(it);
        if (json_object_get(topics, name) == NULL && add_topic(topics, name) == NULL) {
            return error_set(err, WEIR_ENOMEM, "out of memory");
        }
    }
    return describe_kafka(remote, topics, err);
}
