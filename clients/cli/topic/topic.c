#include "clients/cli/topic/topic.h"

#include <sodium.h>

#define ID_SIZE 16

const struct cli_command cli_topic_commands[] = {
    {"list", "all topics, with their partitions and settings", topic_list},
    {"describe", "the settings, leaders and replicas of a topic", topic_describe},
    {"create", "create a topic", topic_create},
    {"configure", "change a topic's settings, or add partitions", topic_configure},
    {"delete", "delete a topic and its records", topic_delete},
    {0},
};

enum cli_exit topic_ask(struct ask *ask, enum message_type type, const ProtobufCMessage *question,
                        enum message_type expected, const ProtobufCMessage **ret_answer)
{
    const struct ask_node *failed = NULL;
    for (unsigned i = 0; i < ask->n_nodes; i++) {
        if (!ask->nodes[i].ready) {
            continue;
        }
        if (ask_node(ask, i, type, question, expected, ret_answer) == 0) {
            return CLI_OK;
        }
        failed = &ask->nodes[i];
        if (type == BROKER_TOPIC_CHANGE || cli_exit_of(failed->status) != CLI_UNAVAILABLE) {
            break;
        }
    }
    if (failed == NULL) {
        return cli_fail(CLI_UNAVAILABLE, "no node answered");
    }
    enum cli_exit status = cli_exit_of(failed->status);
    bool is_unknown = type == BROKER_TOPIC_CHANGE && status == CLI_UNAVAILABLE;
    return cli_fail(status, "%s: %s%s", failed->address, failed->text,
                    is_unknown ? "; `weir topic list` shows whether the change has happened" : "");
}

json_t *topic_id_json(ProtobufCBinaryData id)
{
    char text[2 * ID_SIZE + 1];
    if (id.len != ID_SIZE) {
        return json_null();
    }
    return json_string(sodium_bin2hex(text, sizeof(text), id.data, id.len));
}

json_t *topic_settings_json(Weir__TopicSetting *const *settings, size_t n)
{
    json_t *object = json_object();
    for (size_t i = 0; i < n; i++) {
        json_object_set_new(object, settings[i]->name, json_string(settings[i]->value));
    }
    return object;
}

void topic_settings_print(Weir__TopicSetting *const *settings, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        printf(" %s=%s", settings[i]->name, settings[i]->value);
    }
}
