/* The commands of `weir topic`. They send the requests of proto/topics.proto to any broker. */
#ifndef CLIENTS_CLI_TOPIC_TOPIC_H
#define CLIENTS_CLI_TOPIC_TOPIC_H

#include "clients/cli/ask.h"
#include "clients/cli/json.h"

extern const struct cli_command topic_list_command, topic_describe_command, topic_create_command,
    topic_configure_command, topic_defaults_command, topic_compare_command, topic_delete_command;

/* The cluster's defaults, from the controller. The broker then knows all earlier changes. */
enum cli_exit topic_ask_defaults(struct ask *ask, json_t **ret_defaults);
/* Appends the objects of `weir topic list --json` to the array. With NULL, it prints the list. */
enum cli_exit topic_list_all(struct ask *ask, json_t *out);
/* Borrowed until the next request. */
enum cli_exit topic_ask_description(struct ask *ask, const char *name,
                                    const Weir__TopicDescription **ret_topic);

/* 32 hexadecimal digits. */
json_t *topic_id_json(ProtobufCBinaryData id);
/* An object of names and values. */
json_t *topic_settings_json(Weir__TopicSetting *const *settings, size_t n);
/* Prints " name=value" for each. */
void topic_settings_print(Weir__TopicSetting *const *settings, size_t n);

#endif
