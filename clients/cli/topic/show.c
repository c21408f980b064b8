/* weir topic list, weir topic describe */

#include "clients/cli/login.h"
#include "clients/cli/topic/topic.h"
#include "net/json/grow.h"

#define NAME_SIZE 256

struct arguments {
    struct cli_cluster cluster;
    char *name;
};

#define CLI_ARGS struct arguments
static const struct cli_option describe_options[] = {
    {"TOPIC", CLI_TEXT(name), .min = 1},
    {CLI_INCLUDE(cluster, cli_login_options)},
    {0},
};

static const struct cli_option list_options[] = {{CLI_INCLUDE(cluster, cli_login_options)}, {0}};

static enum cli_exit ask_topics(struct ask *ask, const Weir__BrokerTopicDescribe *question,
                                const Weir__BrokerTopics **ret_topics)
{
    const ProtobufCMessage *answer = NULL;
    enum cli_exit rv =
        ask_first(ask, BROKER_TOPIC_DESCRIBE, &question->base, BROKER_TOPICS, NULL, &answer);
    *ret_topics = (const Weir__BrokerTopics *)answer;
    return rv;
}

/* Who decides the topic's settings. */
static const char *origin_of(const Weir__TopicDescription *t)
{
    if (t->own) {
        return "weir";
    }
    return t->number == 0 ? "configuration" : "created";
}

static json_t *topic_json(const Weir__TopicDescription *t)
{
    return json_pack("{s:s, s:o, s:s, s:I, s:o}", "topic", t->name, "id", topic_id_json(t->id),
                     "origin", origin_of(t), "partitions", (json_int_t)t->n_partitions, "settings",
                     topic_settings_json(t->settings, t->n_settings));
}

/* --- list --- */

enum cli_exit topic_list_all(struct ask *ask, json_t *out)
{
    char after[NAME_SIZE] = "";
    Weir__BrokerTopicDescribe question = WEIR__BROKER_TOPIC_DESCRIBE__INIT;
    question.after = after;
    for (;;) {
        const Weir__BrokerTopics *page = NULL;
        enum cli_exit rv = ask_topics(ask, &question, &page);
        if (rv != CLI_OK) {
            return rv;
        }
        for (size_t i = 0; i < page->n_topics; i++) {
            const Weir__TopicDescription *t = page->topics[i];
            if (out != NULL) {
                if (json_array_append_new(out, topic_json(t)) != 0) {
                    return cli_fail(CLI_FAILED, "out of memory");
                }
                continue;
            }
            printf("%-32s %10zu  %-*s", t->name, t->n_partitions, t->n_settings > 0 ? 14 : 0,
                   origin_of(t));
            topic_settings_print(t->settings, t->n_settings);
            printf("\n");
        }
        if (!page->more || page->n_topics == 0) {
            return CLI_OK;
        }
        (void)snprintf(after, sizeof(after), "%s", page->topics[page->n_topics - 1]->name);
    }
}

static enum cli_exit run_list(struct ask *ask, void *args)
{
    const struct arguments *a = args;
    if (!a->cluster.json) {
        printf("%-32s %10s  %-14s %s\n", "topic", "partitions", "origin", "settings");
        return topic_list_all(ask, NULL);
    }
    json_t *out = json_array();
    enum cli_exit rv =
        out == NULL ? cli_fail(CLI_FAILED, "out of memory") : topic_list_all(ask, out);
    if (rv == CLI_OK) {
        rv = cli_print_json(json_incref(out));
    }
    json_decref(out);
    return rv;
}

const struct cli_command topic_list_command = {
    .name = "list",
    .summary = "all topics, with their partitions and settings",
    .doc = "All topics, with the settings that are not built-in defaults.",
    .notes = "The origin is 'weir' for Weir's own topics, 'configuration' for those of log.topic "
             "lines, and 'created' for all others.",
    CLI_OPTIONS(list_options),
    ASK_RUN(run_list),
};

/* --- describe --- */

/* A node that is down has no name here. */
static const char *node_name(struct ask *ask, uint32_t id, char ret_name[CONFIG_NAME_MAX])
{
    const struct ask_node *node = ask_find(ask, id);
    if (node != NULL && node->name[0] != '\0') {
        return node->name;
    }
    (void)snprintf(ret_name, CONFIG_NAME_MAX, "#%u", id);
    return ret_name;
}

static json_t *partition_json(struct ask *ask, const Weir__TopicPartition *p, size_t number)
{
    char name[CONFIG_NAME_MAX];
    json_t *replicas = json_array();
    for (size_t i = 0; i < p->n_replicas; i++) {
        replicas = json_with_element(replicas, json_string(node_name(ask, p->replicas[i], name)));
    }
    return json_pack("{s:I, s:s?, s:o}", "partition", (json_int_t)number, "leader",
                     p->leader_id == 0 ? NULL : node_name(ask, p->leader_id, name), "replicas",
                     replicas);
}

static json_t *description_json(struct ask *ask, const Weir__TopicDescription *t)
{
    json_t *out = topic_json(t), *placements = json_array();
    for (size_t i = 0; i < t->n_partitions; i++) {
        placements = json_with_element(placements, partition_json(ask, t->partitions[i], i));
    }
    out = json_with_field(out, "defaults", topic_settings_json(t->defaults, t->n_defaults));
    out = json_with_field(out, "placements", placements);
    return out;
}

static void print_description(struct ask *ask, const Weir__TopicDescription *t)
{
    char name[CONFIG_NAME_MAX];
    printf("topic   %s\norigin  %s\n\n%-9s  %-12s replicas\n", t->name, origin_of(t), "partition",
           "leader");
    for (size_t i = 0; i < t->n_partitions; i++) {
        const Weir__TopicPartition *p = t->partitions[i];
        printf("%-9zu  %-12s", i, p->leader_id == 0 ? "none" : node_name(ask, p->leader_id, name));
        for (size_t k = 0; k < p->n_replicas; k++) {
            printf(" %s", node_name(ask, p->replicas[k], name));
        }
        printf("\n");
    }
    printf("\n%-40s value\n", "setting");
    for (size_t i = 0; i < t->n_settings; i++) {
        printf("%-40s %s%s\n", t->settings[i]->name, t->settings[i]->value,
               t->settings[i]->inherited ? " (default of the cluster)" : "");
    }
    for (size_t i = 0; i < t->n_defaults; i++) {
        printf("%-40s %s (default)\n", t->defaults[i]->name, t->defaults[i]->value);
    }
}

enum cli_exit topic_ask_description(struct ask *ask, const char *name,
                                    const Weir__TopicDescription **ret_topic)
{
    Weir__BrokerTopicDescribe question = WEIR__BROKER_TOPIC_DESCRIBE__INIT;
    const Weir__BrokerTopics *answer = NULL;
    question.name = message_text(name);
    enum cli_exit rv = ask_topics(ask, &question, &answer);
    if (rv != CLI_OK) {
        return rv;
    }
    if (answer->n_topics == 0) {
        return cli_fail(CLI_FAILED, "the broker's answer lacks the topic");
    }
    *ret_topic = answer->topics[0];
    return CLI_OK;
}

static enum cli_exit describe(struct ask *ask, void *args)
{
    const struct arguments *a = args;
    const Weir__TopicDescription *topic = NULL;
    enum cli_exit rv = topic_ask_description(ask, a->name, &topic);
    if (rv != CLI_OK) {
        return rv;
    }
    if (a->cluster.json) {
        return cli_print_json(description_json(ask, topic));
    }
    print_description(ask, topic);
    return CLI_OK;
}

const struct cli_command topic_describe_command = {
    .name = "describe",
    .summary = "the settings, leaders and replicas of a topic",
    .doc = "The leaders, replicas and settings of TOPIC, with the defaults.",
    .notes = "`weir log describe TOPIC` shows its offsets and sizes.",
    CLI_OPTIONS(describe_options),
    ASK_RUN(describe),
};
