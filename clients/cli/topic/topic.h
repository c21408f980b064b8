/* The commands of `weir topic`. They send the requests of proto/topics.proto to any broker. */
#ifndef CLIENTS_CLI_TOPIC_TOPIC_H
#define CLIENTS_CLI_TOPIC_TOPIC_H

#include "clients/cli/ask.h"
#include "clients/cli/json.h"

extern const struct cli_command cli_topic_commands[];

int topic_list(int argc, char **argv);
int topic_describe(int argc, char **argv);
int topic_create(int argc, char **argv);
int topic_configure(int argc, char **argv);
int topic_delete(int argc, char **argv);

/* ask_first, for a request about topics. */
enum cli_exit topic_ask(struct ask *ask, enum message_type type, const ProtobufCMessage *question,
                        enum message_type expected, const ProtobufCMessage **ret_answer);

/* 32 hexadecimal digits. */
json_t *topic_id_json(ProtobufCBinaryData id);
/* An object of names and values. */
json_t *topic_settings_json(Weir__TopicSetting *const *settings, size_t n);
/* Prints " name=value" for each. */
void topic_settings_print(Weir__TopicSetting *const *settings, size_t n);

#endif
